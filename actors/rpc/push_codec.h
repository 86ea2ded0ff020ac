// The three messages of Cap'n Proto's RPC protocol (capnp/rpc.capnp) that make up one call of
// Link.push (node.capnp): Call, Return and Finish. They are what the library would write.
//
// Each function appends one message to `out`, with its table of segments.
#pragma once

#include <capnp/rpc.capnp.h>

#include <cstdint>
#include <span>
#include <string>

#include "gossip/frame_queue.h"
#include "gossip/open_calls.h"

namespace skald::actors {

struct PushCall {
  gossip::QuestionId question = 0;
  std::uint32_t link = 0;  ///< the number under which the other node has exported its Link
  std::span<const gossip::Piece> pieces;
  bool is_pressing = false;
  std::uint32_t delay_ms = 0;
};

void put_call(std::string& out, const PushCall& call);
void put_return(std::string& out, gossip::QuestionId question);
void put_finish(std::string& out, gossip::QuestionId question);

/// True for a call of any method of Link.
bool is_for_link(capnp::rpc::Call::Reader call);
bool is_push(capnp::rpc::Call::Reader call);

}  // namespace skald::actors
