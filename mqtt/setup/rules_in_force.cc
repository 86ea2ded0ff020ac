#include "mqtt/setup/rules_in_force.h"

#include <utility>

#include "mqtt/access/records/state.h"

namespace skald::setup {

void RulesInForce::set_files(auth::DirectoryRef users, config::Options options,
                             const records::Table& table, const Author& author) {
  if (rules_->file) options.node.role = rules_->file->options.node.role;  // that needs a restart
  const auto file = std::make_shared<const File>(std::move(options), *users);
  rules_ = std::make_shared<const Rules>(
      Rules{users, std::make_shared<const config::Options>(in_force(*file, table, author)), file});
}

RulesInForce::News RulesInForce::take(const records::Table& table, const Author& author) {
  const std::uint64_t revision = records::revision_of(table);
  if (std::exchange(revision_, revision) == revision) return {};
  config::Options options = in_force(*rules_->file, table, author);
  tenant::Changes changes = tenant::changes_in(table.all(records::Kind::limit));
  const News news{!(options == *rules_->options), changes != changes_};
  changes_ = std::move(changes);
  if (!news.has_options) return news;
  rules_ = std::make_shared<const Rules>(Rules{
      rules_->users, std::make_shared<const config::Options>(std::move(options)), rules_->file});
  return news;
}

config::Options RulesInForce::with_changes() const {
  config::Options options = *rules_->options;
  options.tenants = tenant::with_changes(std::move(options.tenants), changes_);
  return options;
}

}  // namespace skald::setup
