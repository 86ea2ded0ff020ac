#include "config/problems/symptoms.h"

#include <utility>

#include "config/base/utf8.h"
#include "config/keys.h"

namespace skald::problem {
namespace {

constexpr std::size_t kNameBytes = 160;
constexpr std::size_t kDetailBytes = 600;

std::string safe(std::string_view text, std::size_t bytes_max) {
  return std::string(whole_characters(config::escaped(text.substr(0, 2 * bytes_max)), bytes_max));
}

}  // namespace

Symptom& Symptoms::find(Kind kind, std::string_view tenant, std::string_view subject) {
  const std::string_view name = subject = whole_characters(subject, kNameBytes);
  auto& tenants = seen_[kind];
  auto found = tenants.find(tenant);
  if (found == tenants.end()) {
    const bool has_room = tenants.size() < kTenantsMax;
    found = tenants.try_emplace(std::string(has_room ? tenant : "")).first;
    if (!has_room) subject = kOthers;
  }
  std::vector<Symptom>& all = found->second;
  for (Symptom& one : all) {
    if (one.key.subject == subject) return one;
  }
  if (all.size() > kSubjectsMax) return all.back();
  if (all.size() == kSubjectsMax) subject = kOthers;
  all.push_back(
      {{kind, found->first, std::string(subject)}, subject == name ? "" : for_example(name)});
  return all.back();
}

void Symptoms::add(Kind kind, std::string_view tenant, std::string_view subject,
                   std::string_view detail, std::uint64_t count) {
  add(
      kind, tenant, subject, [detail] { return detail; }, count);
}

std::vector<Symptom> Symptoms::take() {
  std::vector<Symptom> all;
  for (const auto& [kind, tenants] : std::exchange(seen_, {})) {
    for (const auto& [tenant, symptoms] : tenants) {
      for (const Symptom& one : symptoms) {
        all.push_back({{kind, tenant, safe(one.key.subject, kNameBytes)},
                       safe(one.detail, kDetailBytes),
                       one.count});
      }
    }
  }
  return all;
}

std::string shown(std::string_view name) {
  return config::quoted(whole_characters(name, kNameBytes));
}

std::string for_example(std::string_view subject) { return "such as " + shown(subject) + ": "; }

}  // namespace skald::problem
