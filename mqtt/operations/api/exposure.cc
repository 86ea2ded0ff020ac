#include "mqtt/operations/api/exposure.h"

#include "config/base/release.h"

namespace skald::api {

static bool keeps_old_defaults(const records::Table& table) {
  return table.level != 0 && !allows(table.level, Feature::closed_admin);
}

bool trusts_network(const config::AdminOptions& options, const records::Table& table) {
  return options.sets_trusted_network ? options.trusted_network : keeps_old_defaults(table);
}

/// The operators' own tenant does not count. A client's token can bring a tenant that no record
/// names, so those in the metrics count, too.
bool has_public_metrics(const config::AdminOptions& options, const auth::Directory& users,
                        const std::function<Response()>& metrics) {
  constexpr std::string_view kLabel = "tenant=\"";
  if (options.sets_public_metrics) return options.public_metrics;
  if (keeps_old_defaults(*users.records())) return true;
  std::set<std::string> tenants = users.some_tenants(3);
  if (tenants.size() > 2) return false;
  const auto text = metrics().text;
  for (std::size_t at = 0; (at = text->find(kLabel, at)) != text->npos;) {
    at += kLabel.size();
    const std::string name = text->substr(at, text->find('"', at) - at);
    if (auth::is_tenant_name(name)) tenants.insert(name);
  }
  tenants.erase(options.tenant);
  return tenants.size() < 2;
}

}  // namespace skald::api
