#include "mqtt/operations/admin/node_readings.h"

#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/access/records/state.h"

namespace skald::admin {

problem::Readings NodeReadings::take() {
  problem::Readings now{.now = {node_.monotonic_us() / 1000, node_.wall_ms()},
                        .node_ms = node_.now_ms(),
                        .state = node_.state(),
                        .waits_for = node_.waits_for(),
                        .budgets = node_.outlook(),
                        .records = node_.records()};
  now.has_lease = now.state.has_loops() && node_.has_lease();
  if (now.state.has_loops()) now.role_warnings = role_warnings(now.records);
  if (now.has_lease) follow_tokens(*now.records, static_cast<std::int64_t>(now.now.wall_ms / 1000));
  now.tokens = tokens_;
  if (const auto outcome = node_.file_outcome()) {
    for (const auto& one : outcome->conflicts) now.conflicts[one.title] = one.detail;
  }
  return now;
}

const std::vector<std::string>& NodeReadings::role_warnings(const records::TableRef& records) {
  const auto files = node_.rules();
  const std::uint64_t revision = records::revision_of(*records);
  if (files != files_ || revision != revision_)
    role_warnings_ = auth::role_warnings(*files->users->with(records));
  files_ = files;
  revision_ = revision;
  return role_warnings_;
}

void NodeReadings::follow_tokens(const records::Table& records, std::int64_t now_s) {
  const auto files = node_.rules();
  const std::uint64_t revision = records::revision_of(records);
  if (files == token_files_ && revision == token_revision_) return;
  token_files_ = files;
  token_revision_ = revision;
  problem::Readings::Tokens all;
  const auto add = [&](const Result<config::ApiToken>& token) {
    if (!token || token->expires_s == 0) return;
    const auto ends_s = static_cast<std::int64_t>(token->expires_s);
    const bool is_known =
        tokens_ && tokens_->contains(token->name) && tokens_->at(token->name).ends_s == ends_s;
    all[token->name] = is_known ? tokens_->at(token->name)
                                : problem::Readings::Token{token->tenant, ends_s, now_s, !!tokens_};
  };
  for (const std::string& entry : files->options->admin.tokens) add(config::read_api_token(entry));
  for (const auto& [name, value] : records.all(records::Kind::token)) {
    if (!value.starts_with(auth::kTokenDisabled)) add(auth::restrictions_of(name, value));
  }
  tokens_ = std::make_shared<const problem::Readings::Tokens>(std::move(all));
}

}  // namespace skald::admin
