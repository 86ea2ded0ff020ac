// The plan of a run lists the clients, their topics and their expected deliveries. It is computed
// from the options before any socket is opened.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/bench/numbering.h"
#include "tools/bench/options.h"

namespace skald::bench {

inline constexpr std::uint32_t kNone = 0xFFFFFFFF;

struct ClientPlan {
  std::string id;
  std::string filter;               // the filter to subscribe to; empty if there is none
  std::uint32_t publisher = kNone;  // index into Plan::topics
  std::uint32_t receiver = kNone;   // index into Plan::receivers
  std::uint32_t worker = 0;
  // Index of this client's first extra filter (Options::more_filters).
  std::uint32_t first_more = 0;
  std::uint32_t more = 0;
};

/// The expected deliveries of one receiver; members of a shared group count as one.
struct ReceiverPlan {
  std::uint32_t first_publisher = 0;
  std::uint32_t publishers = 0;
  bool learns = false;  // in mode sub, publishers are discovered from their messages
};

struct Plan {
  std::vector<ClientPlan> clients;
  std::vector<std::string> topics;     // one per publisher, with zeros in place of %t
  std::vector<std::size_t> digits_at;  // offset of the digits that replace %t in each topic
  Numbering numbering;                 // generates the values of %t
  std::vector<ReceiverPlan> receivers;
  std::uint32_t copies = 0;  // expected deliveries per message

  bool checks_order = true;  // false for a shared group
};

Plan make_plan(const Options& options);

}  // namespace skald::bench
