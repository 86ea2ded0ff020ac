// Writes rows in the line protocol that InfluxDB, VictoriaMetrics and QuestDB all read alike
// (docs/guides/time-series.md).
//
// Every number and boolean is a float, so that no two devices disagree about the type of a field.
// For the same reason, text has a field of its own, NAME_text. So have the digits of a number that
// the float has rounded.
// Names are reduced to letters, digits and `_`, and differ even if their case is ignored.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "mqtt/connectors/sink/value.h"

namespace skald::sink {

/// Builds one line at a time: call begin(), add its values, and then line().
class LineWriter {
 public:
  static constexpr std::size_t kMaxFields = 1000;
  /// QuestDB allows 127, and a name that clashes gets a suffix.
  static constexpr std::size_t kMaxNameBytes = 120;

  /// Unless `has_all_text`, it writes only the text that `text_fields` names.
  LineWriter(const config::SinkOptions& options, bool has_all_text);

  void begin();
  /// An empty name leaves the configured one.
  void set_measurement(std::string_view name);
  /// Adds a value only if `tags` or `text_fields` has its name. Of several values for one tag, the
  /// first counts.
  void add_if_named(std::string_view name, const Value& value);
  /// Adds a column. JSON is flattened below its name.
  void add(std::string_view name, const Value& value);
  /// Adds the values of a JSON payload. A bare one has the name `value`.
  void add_payload(std::string_view payload);

  /// May exceed kMaxFields; the line is then incomplete.
  std::size_t field_count() const { return field_count_; }
  /// The names of the texts that were left out, each in backticks, up to about 500 bytes.
  const std::string& left_out() const { return left_out_; }
  /// The measurement and the tags.
  std::string series() const;
  /// With its line break. Requires: field_count() > 0.
  std::string line(std::string series, std::uint64_t time_ns) const;

 private:
  struct Tag {
    std::string name;
    std::optional<std::string> value{};  // escaped; an empty one is not written
  };

  void add_leaf(std::string_view name, const Value& value);
  bool add_named(const std::string& name, const Value& value);
  void add_text(const std::string& name, std::string_view suffix, std::string_view text);
  void add_field(std::string name, std::string_view text);

  const std::string default_measurement_;
  const bool has_all_text_;
  std::vector<Tag> tags_;  // sorted by name, as InfluxDB prefers
  std::vector<std::string> text_fields_;
  // Of the current line.
  std::string measurement_;
  std::string fields_;
  std::size_t field_count_ = 0;
  absl::flat_hash_map<std::string, unsigned> uses_;  // of each name in lower case
  std::string left_out_;
};

}  // namespace skald::sink
