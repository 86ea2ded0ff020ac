// Reads and writes the golden files tests/golden/mqtt/*.txt, which hold MQTT packets and the
// expected results of decoding them.
//
// A file begins with comments. The cases follow, separated by empty lines:
//   case: the name of the case
//   clause: the relevant clause of the MQTT specification
//   version: the connection's MQTT version (a CONNECT states its own)
//   from: server            omitted if a client sends the packet
//   hex: 10 0c 0004 'MQTT'  pairs of hex digits, or text in quotes; 78*20 repeats 78 twenty times
//     + ...                 continues the hex line
//   decoded: the output of print() for the packet or the error
//   encoded: "same", or the bytes that the decoded packet encodes to; omitted after an error
#pragma once

#include <string>
#include <vector>

#include "mqtt/protocol/codec/types.h"
#include "tests/mqtt/protocol/codec/oracle.h"

namespace skald::codec {

struct GoldenCase {
  std::string where;  // file, case name and version, for error messages
  std::vector<std::string> input_lines;
  Version version = Version::v311;
  Side side = Side::client;
  std::string bytes;
  std::string decoded;
  std::string encoded;
};

struct GoldenFile {
  std::string path;
  std::vector<std::string> comments;
  std::vector<GoldenCase> cases;
};

/// Loads all golden files in name order. Aborts with a message if a file cannot be read.
std::vector<GoldenFile> load_golden_files();

/// Rewrites the file with the current `decoded` and `encoded` values of its cases.
void save_golden_file(const GoldenFile& file);

}  // namespace skald::codec
