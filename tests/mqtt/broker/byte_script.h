// Interprets arbitrary bytes as a script that drives two honest clients and a hostile one against a
// real broker on a small node.
//
// The bytes choose the MQTT versions, the limits, the packets and their timing, and which clients
// read. They also control the hostile client, which may send raw bytes. Scripts come from the
// fuzzer, or from a random generator in unit tests. Each run checks the following:
//
// - The checker of tests/chaos judges what the honest clients see: QoS 1 and 2 exactly once, in
//   order, within their Receive Maximum.
// - The honest clients are never disconnected, and never blocked for longer than the hostile client
//   is allowed to block them.
// - The hostile client gets well-formed packets, none above its Maximum Packet Size.
#pragma once

#include <string>
#include <string_view>

namespace skald::broker {

/// Runs the script. Returns a description of the first fault found, or an empty string if there was
/// none.
std::string run_byte_script(std::string_view script);

}  // namespace skald::broker
