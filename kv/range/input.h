// The inputs of one replica of a range: ticks, messages of its peers, requests, commands.
//
// The StoreHost groups incoming inputs by range. Once per event loop iteration, each replica's
// owner feeds the replica its inputs.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "kv/range/messages.h"
#include "kv/range/requests.h"

namespace skald::range {

class Range;

struct Ticked {
  std::uint64_t now_us = 0;
};
struct Received {
  StoreId from;
  raft::Message message;
};
struct Disconnected {
  StoreId store;
};
/// A request together with its arrival time, which becomes the timestamp of the resulting command.
template <class Request>
struct Timed {
  Request request;
  std::uint64_t wall_us = 0;
};

using Input = std::variant<Ticked, Received, Disconnected, VisibleReport, LeaseGrant, ReadRequest,
                           Timed<DataRequest>, Timed<ManageRequest>>;
/// A replica's inputs, in order of arrival.
using Inputs = std::vector<Input>;

void step(Range& range, const Input& input);

/// Describes the command for operators: "transfer at epoch 3.1". Balancers and replicas share this
/// wording.
std::string describe(const ManageRequest& command);

}  // namespace skald::range
