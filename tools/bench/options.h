// The options of one run of `skald bench`. Filled by cli.cc, never changed afterwards.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/protocol/codec/types.h"

namespace skald::bench {

/// The arrangement of publishers and subscribers. Modes that also exist in emqtt_bench have the
/// same names here.
enum class Mode : std::uint8_t {
  conn,    // only connect; if a topic is given, each client also subscribes
  pub,     // only publishers; another process subscribes
  sub,     // only subscribers; a separate run in mode `pub` publishes
  pair,    // publisher i sends to subscriber i, on a topic of their own
  fanin,   // each publisher has its own topic; each subscriber (usually one) gets them all
  fanout,  // a few publishers send to many subscribers on one topic
  shared,  // all publishers send to one shared group
};

const char* mode_name(Mode mode);

struct Options {
  Mode mode = Mode::pair;
  std::string host = "127.0.0.1";
  std::uint16_t port = 1883;
  // Local addresses to connect from, used in turn. If there are none, the system chooses.
  std::vector<std::string> sources;
  codec::Version version = codec::Version::v311;

  std::uint32_t publishers = 50;   // 0 in the modes `conn` and `sub`
  std::uint32_t subscribers = 50;  // in mode conn, the number of connections
  std::string prefix = "skald-bench";
  // The topic pattern. %c stands for the client id, and %i for the publisher's number. In the modes
  // `conn` and `sub`, %i is the client's number.
  std::string topic;
  // The number of distinct values for the placeholder %t in `topic`. Each message uses one of them,
  // in scattered order.
  std::uint32_t topics = 0;
  // Pattern of the extra filters, each sent in its own SUBSCRIBE; %t stands for a number.
  std::string more_filter = "more/%t";
  // The total number of extra filters. They are divided among the publishers, or among all
  // connections in mode `conn`.
  std::uint32_t more_filters = 0;
  std::string filter;  // the subscribers' filter; empty: derived from the topic
  std::string group = "bench";
  bool clean_start = true;
  std::uint32_t session_expiry_s = 0;
  std::uint16_t keep_alive_s = 300;
  bool no_delay = true;
  std::uint32_t reconnects = 0;  // in mode conn, how often each client reconnects
  bool new_clients = false;      // each reconnect uses a new client id and new `more_filters`
  // The Topic Alias Maximum that subscribers announce (v5). If it is not 0, publishers with a
  // constant topic use an alias, too.
  std::uint16_t topic_aliases = 0;

  codec::QoS qos = codec::QoS::at_most_once;
  codec::QoS subscribe_qos = codec::QoS::at_most_once;
  bool retain = false;
  std::uint32_t payload_bytes = 64;
  double rate = 0;             // messages/s of all publishers together; 0: full speed
  std::uint32_t window = 100;  // limit on unacknowledged QoS 1 and 2 messages per publisher
  std::uint32_t burst_bytes = 32 * 1024;  // maximum bytes that a publisher writes at once

  double warmup_s = 1;
  // Length of the measured window; in modes conn and sub, how long the connections stay open.
  double duration_s = 5;
  // The number of messages that each publisher sends, or in mode `sub` the total number to receive.
  // If it is not 0, the run has no fixed duration and no warm-up.
  std::uint64_t messages = 0;
  std::uint32_t drain_ms = 2000;         // stop waiting for messages after this much silence
  std::uint32_t linger_ms = 100;         // keep listening this long after the last expected message
  std::uint32_t connect_timeout_s = 30;  // give up after this long without progress
  double connect_rate = 0;               // connections/s; 0: as fast as they are answered
  std::uint32_t connect_burst = 64;      // maximum concurrent handshakes per thread

  std::uint32_t threads = 1;
  int broker_pid = 0;  // process whose CPU time and memory are measured; 0: none
  // Identifies the run, and is written into every payload. If it is 0 in mode `sub`, the id is
  // taken from the first message received.
  std::uint32_t run_id = 0;
  std::string json_path;  // file for the JSON report; "-" means standard output
  bool quiet = false;     // suppresses the progress lines
};

}  // namespace skald::bench
