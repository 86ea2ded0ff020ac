#include "mqtt/operations/admin/trial/trial_part.h"

#include <cstdlib>
#include <set>

#include "config/base/utf8.h"

namespace skald::admin {

TrialPart::TrialPart(const TryOnTraffic& question, const Node& node, const std::string& resume)
    : node_(node),
      before_(node.users()),
      until_us_(resume.empty() ? node.cluster_us() + kWalkUs
                               : std::strtoull(resume.c_str(), nullptr, 10)),
      position_(resume.substr(resume.find(' ') + 1)) {
  const auto table = std::make_shared<records::Table>(*before_->records());
  for (std::size_t i = 0; i < question.keys.size(); ++i)
    table->set(question.keys[i], question.values[i]);
  after_ = before_->with(table);
}

Part TrialPart::finish(const std::string& position) {
  Trial found;
  for (auto& [key, one] : findings_) {
    one.trim();
    found.findings.push_back(std::move(one));
  }
  found.more = !position.empty() && node_.cluster_us() >= until_us_;
  const bool ends = position.empty() || found.more;
  return {std::move(found), ends ? "" : std::to_string(until_us_) + " " + position};
}

RightsChange TrialPart::change_of(const auth::Identity& identity, std::string_view client_id,
                                  bool is_welcome) {
  constexpr std::size_t kRulesLikeAClient = 16;
  RightsChange change(*before_, *after_, identity, client_id, node_.now_ms(),
                      !is_welcome && identity.user.empty() && before_->admits_anonymous(true));
  spend(change.rules() / kRulesLikeAClient);
  return change;
}

std::vector<RightsChange> TrialPart::changes_of_absent(const ClientName& name,
                                                       std::string_view user) {
  auth::Identity identity = auth::stored_identity(name.tenant, user);
  std::set<std::string_view> roles;
  if (before_->policy_of_user(identity).by_default) {
    const auth::DefaultRoles& defaults = before_->default_roles();
    roles.insert(defaults.listeners.begin(), defaults.listeners.end());
    if (before_->tokens()) roles.insert(defaults.token);
    if (before_->has_login_service()) roles.insert(defaults.service);
  }
  if (roles.empty()) roles.emplace();
  std::vector<RightsChange> all;
  for (const std::string_view role : roles) {
    identity.listener_role = role;
    if (RightsChange one = change_of(identity, name.id); one.matters())
      all.push_back(std::move(one));
  }
  return all;
}

bool TrialPart::add(const char* kind, const std::optional<RightsChange::Loss>& loss,
                    std::uint64_t count, const ClientName* client) {
  constexpr std::size_t kTopicBytes = 256;
  if (!loss) return false;
  Finding& sum =
      findings_.try_emplace({loss->subject, kind}, Finding{loss->subject, kind}).first->second;
  sum.count += count;
  if (client) sum.clients.push_back(std::hash<std::string>()(client->tenant + "/" + client->id));
  if (!loss->topic.empty()) sum.topics.emplace_back(whole_characters(loss->topic, kTopicBytes));
  return true;
}

}  // namespace skald::admin
