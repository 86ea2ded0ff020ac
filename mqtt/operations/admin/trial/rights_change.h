// Compares a client's present rights with those after a planned change of roles or users.
//
// Pure, and too slow for each message. A client loses only what it may do at present, so one that
// is refused already loses nothing. An HTTP service for permissions is not asked.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/directory.h"

namespace skald::admin {

class RightsChange {
 public:
  struct Loss {
    std::string subject;  ///< the role or user whose change causes it; see subject_of()
    std::string topic{};  ///< or a filter
  };

  /// Both directories, and the rules of the identity's login, must outlive this object.
  /// `is_tolerated`: it is anonymous, and is admitted only while there are no users.
  RightsChange(const auth::Directory& before, const auth::Directory& after,
               const auth::Identity& identity, std::string_view client_id, std::uint64_t now_ms,
               bool is_tolerated);

  /// False if the client is sure to lose nothing.
  bool matters() const { return is_barred_ || old_; }
  /// The rules that were compiled for the client, as a measure of the work.
  std::size_t rules() const { return rules_; }
  /// The client may no longer connect. It then has no other losses.
  std::optional<Loss> of_login() const;
  /// The client has no role, and the first one takes all its permissions.
  std::optional<Loss> of_default_role() const;
  std::optional<Loss> of(auth::Action action, std::string_view topic) const;
  /// The client may no longer make this subscription, or no longer receive some of its topics.
  std::optional<Loss> of_subscription(std::string_view subscription) const;

 private:
  /// Limits the work for a subscription that very many changed rules overlap.
  static constexpr std::size_t kRulesTriedMax = 64;

  std::vector<std::string> subjects_;  // the changed records that apply to the client
  bool is_barred_ = false;
  bool is_shut_out_ = false;
  std::size_t rules_ = 0;
  std::optional<auth::Rights> old_, new_;  // set if they differ
  std::vector<std::string> filters_;       // of the changed rules about receiving
};

}  // namespace skald::admin
