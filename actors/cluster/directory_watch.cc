#include "actors/cluster/directory_watch.h"

#include <spdlog/spdlog.h>

#include <sstream>
#include <string>

#include "kv/timing.h"

namespace skald::actors {

namespace {

// The file: "skald-counters STATE COUNT", then "NODE COUNT PROCESS" for each other node, in hex.
constexpr const char* kCurrent = "current";
constexpr const char* kOutdated = "outdated";

}  // namespace

Status DirectoryWatch::open() {
  const Result<std::string> text = data_.read_counters();
  if (!text) return text.error();
  std::istringstream words(*text);
  std::string title, state;
  if (!(words >> title >> state >> std::hex >> written_.count)) written_.count = 1;
  if (state == kOutdated) return outdated("an earlier start has found that out");
  written_.at_start = written_.count;
  NodeId node;
  for (gossip::Counters::Seen seen; words >> node.value >> seen.count >> seen.process;) {
    written_.seen[node] = seen;
  }
  for (const landscape::KnownNode& removed : node_.removed) written_.seen.erase(removed.node);
  node_.counters.change([this](gossip::Counters& counters) { counters = written_; });
  return {};
}

Status DirectoryWatch::look() {
  if (const std::string proof = node_.counters.outdated(); !proof.empty()) {
    write(written_, kOutdated);  // the next start may meet only nodes that do not know
    return outdated(proof);
  }
  const std::uint64_t now_us = Clock::monotonic_us();
  gossip::Counters counters = node_.counters.get();
  const bool counts = now_us >= count_at_us_ && now_us < node_.act_until_us();
  if (counts) ++counters.count;
  if (counters == written_ || now_us < retry_at_us_) return {};
  if (!write(counters, kCurrent) || !counts) return {};
  count_at_us_ = now_us + timing::kCountDirectoryUs;
  node_.counters.change([this](gossip::Counters& told) { told.count = written_.count; });
  node_.network->counted();
  return {};
}

bool DirectoryWatch::write(const gossip::Counters& counters, const char* state) {
  std::string text = fmt::format("skald-counters {} {:x}\n", state, counters.count);
  for (const auto& [node, seen] : counters.seen) {
    text += fmt::format("{:016x} {:x} {:016x}\n", node.value, seen.count, seen.process);
  }
  if (const Status stored = data_.write_counters(std::move(text)); !stored) {
    spdlog::warn("{}; trying again in a minute", stored.error().message);
    retry_at_us_ = Clock::monotonic_us() + timing::kCountDirectoryUs;
    return false;
  }
  written_ = counters;
  return true;
}

Error DirectoryWatch::outdated(const std::string& proof) const {
  return Error{
      node_.options.node.data_dir + " is an outdated data directory: " + proof +
      ". With its vote the cluster could lose acknowledged messages. Choices: start this node with "
      "its newest directory; or with an empty one, and it gets copies from the others; or, if all "
      "nodes were set back on purpose, stop them and delete the file COUNTERS on each"};
}

}  // namespace skald::actors
