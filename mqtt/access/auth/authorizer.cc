#include "mqtt/access/auth/authorizer.h"

#include <absl/hash/hash.h>

#include <algorithm>
#include <utility>

#include "mqtt/protocol/topic/streams.h"

namespace skald::auth {

void Authorizer::set_directory(DirectoryRef directory, bool keeps_rights) {
  directory_ = std::move(directory);
  if (!keeps_rights) ++version_;
}

/// It copies no rule, so it is cheap enough for each check of an absent client.
RightsRef Authorizer::compile(const Identity& identity, const Policy& policy,
                              std::string_view client_id) {
  return std::make_shared<const Rights>(policy.sets, identity.user, client_id, version_,
                                        ++last_serial_);
}

const Rights& Authorizer::rights_of(Access& access, std::string_view client_id) {
  if (!access.rights || access.rights->version() != version_) {
    const Policy policy = directory_ ? directory_->policy_of(*access.identity) : Policy{};
    const RightsRef made = compile(*access.identity, policy, client_id);
    access.rights = shared_.share(made->digest(), made);
    counters_.compiled += access.rights == made ? 1 : 0;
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
    const User user = directory_->resolve(identity.tenant, identity.user);
    const bool may_not_act =
        user.state == User::withdrawn || (user.stored && user.stored->disabled);
    return user.state == User::deleted || (action == Action::publish && may_not_act)
               ? Decision::denied
               : Decision::unknown;
  }
  const Policy policy = directory_->policy_of(identity);
  if (policy.by_default && directory_->default_roles().depend_on_listener())
    return Decision::unknown;
  if (policy.sets.size() == 1 && policy.sets.front()->everything) return Decision::allowed;
  if (compile(identity, policy, client_id)->allows(action, topic)) return Decision::allowed;
  return action != Action::publish &&
                 directory_->resolve(identity.tenant, identity.user).is_missing()
             ? Decision::unknown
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
