// Tells a client's answers to commands (mqtt/state/inbox/receipt.h) from those to other messages.
//
// A command's id is its Correlation Data, and any publisher may send the same. So of the commands
// and the other messages on one connection, the kind that uses a value second gets kSuffix behind
// it. The client's answer loses the suffix again. Nothing is secret, and nothing is stored.
//
// Does no I/O. Bound: kMost values; beyond that, all values count as used by other messages.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <optional>
#include <string>
#include <string_view>

#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::session {

/// Finds a text or binary property among those that a publish forwards.
std::optional<std::string_view> find_property(std::string_view properties, codec::Property wanted);

class Correlations {
 public:
  static constexpr std::string_view kSuffix = "~skald";
  static constexpr std::size_t kMost = 200;
  /// It must outlast broker::DirectMessages::kAnswerMs.
  static constexpr mqtt::TimeMs kKeepMs = 120'000;

  /// Returns the properties with which the client must get the message; empty: its own.
  std::string to_send(const mqtt::PublicationView& message, mqtt::TimeMs now_ms);
  /// Removes the suffix from a publish of the client, whose properties are then in `buffer`.
  /// Returns false if it may answer another message than a command. `topic` is the client's.
  bool take_answer(mqtt::PublicationView& publish, std::string_view topic,
                   std::string& buffer) const;

 private:
  enum class Use : std::uint8_t { by_command, by_other, response_topic };

  static std::size_t key_of(Use use, std::string_view value);
  bool is_used(Use use, std::string_view value) const;
  void note(Use use, std::string_view value, mqtt::TimeMs now_ms);

  absl::flat_hash_map<std::size_t, mqtt::TimeMs> until_ms_;  // by key_of()
  mqtt::TimeMs crowded_until_ms_ = 0;
  mqtt::TimeMs swept_ms_ = 0;
};

}  // namespace skald::session
