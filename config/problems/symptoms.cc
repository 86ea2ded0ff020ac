#include "config/problems/symptoms.h"

#include <algorithm>
#include <utility>

#include "config/base/utf8.h"
#include "config/keys.h"

namespace skald::problem {
namespace {

constexpr std::size_t kDetailBytes = 600;

std::string safe(std::string_view text, std::size_t bytes_max) {
  return std::string(whole_characters(config::escaped(text.substr(0, 2 * bytes_max)), bytes_max));
}

}  // namespace

Symptom& Symptoms::find(Kind kind, std::string_view tenant, Subject subject) {
  const std::string_view name = whole_characters(subject.name, kNameBytes);
  std::string_view cause = whole_characters(subject.cause, kNameBytes);
  auto& tenants = seen_[kind];
  auto found = tenants.find(tenant);
  const bool has_room = found != tenants.end() || tenants.size() < kTenantsMax;
  if (found == tenants.end())
    found = tenants.try_emplace(std::string(has_room ? tenant : "")).first;
  std::vector<Symptom>& all = found->second;
  const auto named = [&](std::string_view one) {
    return std::ranges::find_if(all, [&](const Symptom& symptom) {
      return symptom.key.subject == one && symptom.cause == cause;
    });
  };
  const auto append = [&](std::string_view one, std::string detail) {
    return all.insert(
        all.end(),
        {{kind, found->first, std::string(one)}, std::move(detail), 0, std::string(cause)});
  };
  if (has_room) {
    if (const auto own = named(name); own != all.end()) return *own;
    if (all.size() < kSubjectsMax) return *append(name, {});
  }
  if (!has_room || (all.size() >= 2 * kSubjectsMax && named(kOthers) == all.end())) cause = {};
  auto sum = named(kOthers);
  if (sum == all.end()) sum = append(kOthers, for_example(name));
  if (!cause.empty() && sum->others.size() < kAffectedMax)
    sum->others.insert(std::hash<std::string_view>()(name));
  return *sum;
}

void Symptoms::add(Kind kind, std::string_view tenant, std::string_view subject,
                   std::string_view detail, std::uint64_t count) {
  add(kind, tenant, subject, [detail] { return detail; }, count);
}

std::vector<Symptom> Symptoms::take() {
  std::vector<Symptom> all;
  for (auto& [kind, tenants] : std::exchange(seen_, {})) {
    for (auto& [tenant, symptoms] : tenants) {
      for (Symptom& one : symptoms) {
        all.push_back({{kind, tenant, safe(one.key.subject, kNameBytes)},
                       safe(one.detail, kDetailBytes),
                       one.count,
                       safe(one.cause, kNameBytes),
                       std::move(one.others)});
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
