#include "mqtt/access/auth/authorizer.h"

#include <absl/hash/hash.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "mqtt/protocol/topic/streams.h"

namespace skald::auth {

void Authorizer::set_directory(DirectoryRef directory) {
  directory_ = std::move(directory);
  version_ = directory_ ? directory_->version() : 0;
  by_user_.clear();
  by_rows_ = {};
  verdicts_.clear();
}

RightsRef Authorizer::compile(const Identity& identity, const Policy& policy,
                              std::string_view client_id) {
  const std::vector<const RuleSet*>& rules = policy.sets;
  const bool own = std::any_of(rules.begin(), rules.end(), [client_id](const RuleSet* set) {
    return depends_on_client(*set, client_id);
  });
  const auto make = [&] {
    ++counters_.compiled;
    return std::make_shared<const Rights>(rules, identity.user, client_id, version_,
                                          ++last_serial_);
  };
  // Clients of the same user can share compiled rights only if the rights depend on nothing but the
  // name. If the user has no file-based account, they also depend on how the client logged in.
  const bool by_name = identity.credential == 0 ||
                       (directory_ && directory_->by_user(identity.tenant, identity.user));
  const bool by_rows = identity.given && identity.lookup;
  if (own || (!by_rows && (identity.given || !by_name))) return make();
  std::string key = identity.tenant;
  key.append(1, '\0').append(identity.user).append(1, '\0').append(policy.roles);
  if (by_rows) {
    key.append(1, '\0').append(std::to_string(std::bit_cast<std::uintptr_t>(identity.given.get())));
    RightsRef rights = by_rows_.find(key);
    if (!rights) by_rows_.put(key, rights = make());
    return rights;
  }
  RightsRef& shared = by_user_[key];
  if (!shared) shared = make();
  return shared;
}

const Rights& Authorizer::rights_of(Access& access, std::string_view client_id) {
  if (!access.rights || access.rights->version() != version_) {
    const Policy policy = directory_ ? directory_->policy_of(*access.identity) : Policy{};
    access.rights = compile(*access.identity, policy, client_id);
  }
  return *access.rights;
}

bool Authorizer::look_up(Access& access, Action action, std::string_view client_id,
                         std::string_view topic, std::optional<Traits> traits) {
  const Rights& rights = rights_of(access, client_id);
  if (rights.everything()) return true;
  if (topic.size() > kMaxCachedTopic || (traits && rights.has_conditions())) {
    ++counters_.judged;
    return rights.check(action, topic, traits).allowed;
  }
  if (verdicts_.empty()) verdicts_.resize(kVerdicts);
  const std::size_t slot =
      absl::HashOf(rights.serial(), static_cast<int>(action), topic) % kVerdicts;
  Verdict& verdict = verdicts_[slot];
  if (verdict.serial != rights.serial() || verdict.action != action || verdict.topic != topic) {
    ++counters_.judged;
    verdict.allowed = rights.allows(action, topic);
    verdict.serial = rights.serial();
    verdict.action = action;
    verdict.topic.assign(topic);
  }
  return verdict.allowed;
}

Decision Authorizer::decide_slowly(Access& access, Action action, std::string_view client_id,
                                   std::string_view topic, std::uint64_t now_ms,
                                   std::optional<Traits> traits) {
  const auto by_rules = [&] { return look_up(access, action, client_id, topic, traits); };
  if (!access.service) return by_rules() ? Decision::allowed : Decision::denied;
  if (action != Action::subscribe) return access.service->decide(action, topic, now_ms, by_rules);
  // The service is not told the group, so the group rules hold beside its answer.
  if (!may_consume(access, client_id, topic)) return Decision::denied;
  return access.service->decide(action, topic::topics_of(topic), now_ms, by_rules);
}

Decision Authorizer::decide(const Identity& identity, Action action, std::string_view client_id,
                            std::string_view topic) {
  if (!directory_) return Decision::denied;
  if (directory_->has_outside_rights()) {
    if (identity.is_own()) return Decision::unknown;
    const auto user = action == Action::publish
                          ? directory_->stored_user(identity.tenant, identity.user)
                          : std::nullopt;
    const bool is_out =
        (user && user->disabled) || directory_->is_deleted(identity.tenant, identity.user);
    return is_out ? Decision::denied : Decision::unknown;
  }
  const Policy policy = directory_->policy_of(identity);
  if (policy.by_default && directory_->default_roles().depend_on_listener())
    return Decision::unknown;
  if (policy.sets.size() == 1 && policy.sets.front()->everything) return Decision::allowed;
  return compile(identity, policy, client_id)->allows(action, topic) ? Decision::allowed
                                                                     : Decision::denied;
}

bool Authorizer::may_consume(Access& access, std::string_view client_id,
                             std::string_view subscription) {
  const Rights& rights = rights_of(access, client_id);
  if (access.service) return rights.denies_group(subscription) == nullptr;
  // A member that may read nothing stays, and passes each message. Otherwise the group would keep
  // messages for it, as for an absent member.
  return rights.allows(Action::subscribe, subscription) ||
         (topic::is_shared(subscription) &&
          !rights.receives_any(topic::parse_filter(subscription).filter).allowed);
}

bool Authorizer::knows_absent_clients() const {
  return !directory_ ||
         (!directory_->has_outside_rights() && !directory_->default_roles().depend_on_listener());
}

}  // namespace skald::auth
