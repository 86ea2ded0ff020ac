#include "mqtt/operations/problems/refutations.h"

#include <algorithm>

#include "config/base/fields.h"
#include "mqtt/operations/problems/problem.h"

namespace skald::problem {
namespace {

constexpr Format kRefutationsFormat{1, "refutations of a node"};
using Titles = std::vector<std::string>;  // sorted

bool can_be_refuted(const Symptom& one) { return one.key.kind == Kind::filter_misses; }

std::string title_in(const Symptom& one) {
  return title_of(info_of(one.key.kind).name, one.key.tenant, one.key.subject);
}

}  // namespace

std::string Refutations::take(std::vector<Symptom>& symptoms, std::uint64_t now_ms) {
  std::erase_if(until_ms_, [now_ms](const auto& one) { return now_ms >= one.second; });
  for (const Symptom& one : symptoms) {
    if (one.refutes) until_ms_[title_in(one)] = now_ms + kHoldsMs;
  }
  std::erase_if(symptoms, [](const Symptom& one) { return one.refutes; });
  if (until_ms_.size() > kTenantsMax) return {};
  Titles titles;
  for (const auto& [title, until_ms] : until_ms_) titles.push_back(title);
  return kRefutationsFormat.encode(kNoLevel, titles);
}

void Refutations::apply(const std::vector<std::string_view>& reports,
                        std::vector<Symptom>& symptoms) {
  if (std::ranges::none_of(symptoms, can_be_refuted)) return;
  for (const std::string_view report : reports) {
    const auto titles = kRefutationsFormat.decode<Titles>(report);
    std::erase_if(symptoms, [&titles](const Symptom& one) {
      return can_be_refuted(one) && (!titles || std::ranges::binary_search(*titles, title_in(one)));
    });
  }
}

}  // namespace skald::problem
