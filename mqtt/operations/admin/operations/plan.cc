#include "mqtt/operations/admin/operations/plan.h"

#include <absl/strings/str_join.h>
#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "config/base/hex.h"
#include "config/base/units.h"
#include "config/base/utf8.h"
#include "config/definition.h"
#include "config/keys.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::admin {
namespace {

std::string full_name(const Difference& effect) {
  const bool shows_tenant = !effect.tenant.empty() && effect.tenant != auth::kDefaultTenant;
  return config::escaped((shows_tenant ? effect.tenant + "/" : "") + effect.name);
}

/// Covers only the definitions, and no count: traffic changes those at any moment.
std::string id_of(const Differences& plan) {
  constexpr std::size_t kIdBytes = 8;
  std::string all;
  for (const Difference& one : plan.differences) {
    if (std::ranges::count(config::kDefinitionSections, one.kind) > 0)
      all += one.title() + "\n" + absl::StrJoin(one.keys, "\n") + "\n";
  }
  return hex_text(auth::digest_of(all).substr(0, kIdBytes));
}

/// All but the title.
std::string details_of(const Difference& effect) {
  std::vector<std::string> parts = effect.keys;
  if (!effect.loss.empty()) parts.push_back("this " + effect.loss);
  return absl::StrJoin(parts, "; ");
}

void add_lines(const std::string& title, std::string_view details, std::size_t most,
               std::vector<std::string>& lines) {
  if (title.size() + details.size() <= most)
    return lines.push_back(title + (details.empty() ? "" : ": ") + std::string(details));
  const std::string head(whole_characters(title, most / 2));
  for (int part = 1; part == 1 || !details.empty(); ++part) {
    const std::string_view piece = whole_characters(details, most - head.size());
    lines.push_back(head + " (part " + std::to_string(part) + "): " + std::string(piece));
    details.remove_prefix(std::max<std::size_t>(piece.size(), !details.empty()));
  }
}

}  // namespace

std::string Difference::title() const {
  return action + " " + kind + (name.empty() ? "" : " " + full_name(*this));
}

std::string Differences::text() const {
  std::string text = differences.empty() ? "no change\n" : "";
  for (const Difference& one : differences) {
    text += one.title() + (one.loss.empty() ? "" : ": this ") + one.loss + "\n";
    for (const std::string& key : one.keys) text += "    " + key + "\n";
  }
  for (const std::string& note : notes) text += "note: " + note + "\n";
  return text;
}

bool compare(const std::optional<Values>& before, const std::optional<Values>& after,
             Difference& effect) {
  effect.action = !before ? "add" : after ? "change" : "delete";
  const Values old = before.value_or(Values{}), now = after.value_or(Values{});
  const auto value_in = [](const Values& all, const std::string& key) {
    return all.contains(key) ? all.at(key) : "none";
  };
  Values keys = old;
  keys.insert(now.begin(), now.end());
  for (const auto& [key, ignored] : keys) {
    const std::string was = value_in(old, key), is = value_in(now, key);
    if (was == is) continue;
    effect.keys.push_back(key + (after ? " = " + is : "") +
                          (before ? (after ? ", was " : " was ") + was : ""));
  }
  return before != after;
}

Status check_seen(const std::vector<std::string>& seen, const Values& present) {
  std::vector<std::string> changed;
  for (const std::string& one : seen) {
    const std::string key = one.substr(0, one.find('='));
    if (key == one || !present.contains(key)) {
      return Error{
          "seen: " + config::quoted(one) + " must be KEY=VALUE, with one of the keys " +
          absl::StrJoin(present | std::views::keys | std::ranges::to<std::vector>(), ", ")};
    }
    std::string value = one.substr(key.size() + 1);
    if (const auto number = quantity_in(value, unit_in_name(key))) value = std::to_string(*number);
    if (value == present.at(key)) continue;
    changed.push_back(key + " is " + config::quoted(present.at(key)) + ", not " +
                      config::quoted(value));
  }
  if (changed.empty()) return {};
  return Error{"nothing is done, because it has changed: " + absl::StrJoin(changed, "; ")};
}

std::optional<Answer> answer_instead(Differences plan, const Consent& consent) {
  plan.id = id_of(plan);
  if (consent.dry_run) return Answer(std::move(plan));
  if (!consent.plan.empty() && consent.plan != plan.id)
    return Refused{plan.text() + "nothing is done: a definition has changed since that plan"};
  if (!plan.needs_yes || consent.yes) return std::nullopt;
  std::erase_if(plan.differences, [](const Difference& one) { return one.loss.empty(); });
  return Refused{plan.text() + Refused::kNeedsYes};
}

std::vector<std::string> lines_of(const std::vector<Difference>& effects, std::size_t most) {
  std::vector<std::string> lines;
  for (auto one = effects.begin(); one != effects.end();) {
    const Difference& first = *one;
    const std::string details = details_of(first);
    std::string title = first.title();
    while (++one != effects.end() && one->kind == first.kind && one->action == first.action &&
           details_of(*one) == details &&
           title.size() + full_name(*one).size() + details.size() < most)
      title += ", " + full_name(*one);
    add_lines(title, details, most, lines);
  }
  return lines;
}

Error lack_of(std::string_view kind, const std::string& name) {
  return {fmt::format("there is no {0} {1}; `{0}s` lists them", kind, config::quoted(name))};
}

std::string count_text(std::uint64_t count, const char* noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

}  // namespace skald::admin
