// A problem: a symptom (config/problems/symptoms.h) that has lasted, or has come often enough.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "config/base/ids.h"
#include "config/problems/kinds.h"
#include "config/problems/symptoms.h"
#include "mqtt/state/journal/entry.h"

namespace skald::problem {

/// Its times are wall time, in ms since 1970.
struct Problem {
  Key key;
  std::string detail{};
  std::uint64_t since_ms = 0;
  std::uint64_t count = 0;           ///< of its events; 0 for a state
  std::uint64_t last_ms = 0;         ///< of the latest event
  std::vector<NodeId> nodes{};       ///< those that see it
  std::uint64_t muted_until_ms = 0;  ///< 0: not muted

  const KindInfo& info() const { return info_of(key.kind); }
  /// Lists have the errors first, and muted problems last.
  auto rank() const {
    return std::tuple<bool, Severity, const Key&>(muted_until_ms != 0, info().severity, key);
  }
};

/// The start or the end of a problem.
struct Change {
  Problem problem;
  bool begins = true;
  std::uint64_t at_ms = 0;  ///< wall time
};

/// `receiver_slow "viewer" (tenant red)`; the default tenant is left out.
std::string title_of(std::string_view kind, std::string_view tenant, std::string_view subject);
/// The place of a kind in the documents.
std::string reference_of(std::string_view kind);
/// One line, for the log and the journal.
std::string text_of(const Change& change);
journal::Event event_of(const Change& change);
/// Its message under config::kProblemsRoot (docs/guides/monitoring.md).
std::string topic_of(const Change& change);
std::string payload_of(const Change& change, std::string_view node);

}  // namespace skald::problem
