#include "mqtt/access/auth/owners.h"

#include <algorithm>
#include <utility>

#include "config/base/fields.h"
#include "mqtt/access/records/cost.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/access/records/state.h"

namespace skald::auth {
namespace {

using Standing = Owners::Standing;

constexpr Format kOwners{1, "owners of a name"};
constexpr std::size_t kPeriodsMax = 16;
constexpr std::size_t kDroppedMax = 8;

/// A record that cannot be read holds everything for an operator.
Owners owners_in(std::string_view value, const records::Table& table) {
  Owners owners;
  const std::uint64_t version = records::version_of(table);
  if (!value.empty() && !kOwners.read(value, owners))
    owners = {.periods = {{version, Standing::held}}};
  owners.next = std::max(version, owners.generation()) + 1;
  return owners;
}

bool is_for(const Owners::Period& period, const Proofs& proofs) {
  return std::ranges::find_first_of(period.proofs, proofs) != period.proofs.end();
}

void add_once(Proofs& proofs, Proof proof) {
  if (!std::ranges::contains(proofs, proof)) proofs.push_back(proof);
}

}  // namespace

Proof proof_of(std::uint64_t digest, Source source) {
  constexpr std::uint64_t kValues = number_of(UINT32_MAX);
  return static_cast<Proof>(with_source(digest == 0 ? 0 : 1 + digest % kValues, source));
}

std::string Owner::name() const {
  std::string name = std::string(tenant).append("/").append(user);
  if (source_of(generation) == Source::row_of_client) name.append(1, '\0').append(client_id);
  return name;
}

Owner Owner::of_name(std::string_view name) {
  const std::size_t slash = name.find('/');
  const std::size_t nul = std::min(name.find('\0'), name.size());
  const bool has_id = nul < name.size();
  return {name.substr(0, slash), name.substr(slash + 1, nul - slash - 1),
          has_id ? name.substr(nul + 1) : "",
          with_source(0, has_id ? Source::row_of_client : Source::row)};
}

/// A device with a certificate keeps its session when a file no longer has a password for it.
Standing Owners::standing(Generation of, Source claimant) const {
  const auto period = std::ranges::upper_bound(periods, number_of(of), {}, &Period::end);
  if (period == periods.end()) return Standing::own;
  const bool has_stayed = claimant >= Source::stored && claimant == source_of(of);
  return period->standing == Standing::held && has_stayed ? Standing::own : period->standing;
}

bool Owners::holds() const {
  return std::ranges::contains(periods, Standing::held, &Period::standing);
}

bool Owners::awaits(const Proofs& proofs) const {
  return std::ranges::any_of(periods, [&](const Period& one) { return is_for(one, proofs); });
}

std::uint64_t Owners::lister() const {
  const auto found = std::ranges::find(listings, Source::file,
                                       [](const Listing& one) { return source_of(one.proof); });
  return found == listings.end() ? 0 : found->node;
}

void Owners::follow(std::uint64_t node, const Proofs& listed,
                    absl::FunctionRef<bool(std::uint64_t)> is_former) {
  const bool returns = awaits(listed);
  bool is_renewed = false;  // the same owner has another credential
  std::erase_if(listings, [&](const Listing& one) {
    if (one.node == node ? std::ranges::contains(listed, one.proof) : !is_former(one.node))
      return false;
    if (!returns && std::ranges::contains(listed, source_of(one.proof), source_of)) {
      is_renewed = true;
    } else {
      add_once(dropped, one.proof);
    }
    return true;
  });
  if (dropped.size() > kDroppedMax) dropped.erase(dropped.begin(), dropped.end() - kDroppedMax);
  if (listings.empty() && !is_renewed) {
    if (!dropped.empty()) end_period(Standing::held);
    for (Period& one : periods) {
      if (is_for(one, listed)) one = {one.end};
    }
    merge_periods();
  } else if (returns) {
    return;  // an earlier owner must wait until the present one has left everywhere
  }
  for (const Proof proof : listed) {
    if (!std::ranges::contains(retired, proof) &&
        !std::ranges::contains(listings, proof, &Listing::proof))
      listings.push_back({proof, node});
  }
}

void Owners::follow(const Row& now) {
  if (now.is_id && row.is_id && now.proof != row.proof && lister() == 0)
    end_period(Standing::ended);
  if (now.proof != 0) row = now;
  follow(kDatabase, now.proof == 0 ? Proofs() : Proofs{now.proof}, [](auto) { return false; });
}

void Owners::end_period(Standing standing) {
  std::erase_if(dropped, [](Proof one) { return number_of(one) == 0; });
  periods.push_back({next++});
  if (standing == Standing::ended) {
    for (const Listing& one : std::exchange(listings, {})) dropped.push_back(one.proof);
    for (const Period& one : periods) dropped.append_range(one.proofs);
    for (const Proof one : std::exchange(dropped, {})) {
      if (source_of(one) == Source::key) add_once(retired, one);
    }
    row = {};
  }
  for (Period& one : periods) {
    if (one.standing == Standing::own || standing == Standing::ended)
      one = {one.end, standing, dropped};
  }
  dropped.clear();
  is_settled = false;
  merge_periods();
}

void Owners::decide(Standing standing) {
  for (Period& one : periods) {
    if (one.standing == Standing::held) one = {one.end, standing};
  }
  is_settled = false;
  merge_periods();
}

/// Of too many owners, the oldest become one, for which only an operator can decide.
void Owners::merge_periods() {
  if (periods.size() > kPeriodsMax) {
    for (std::size_t i = 1; i < 3; ++i) periods[i] = {periods[i].end, Standing::held};
  }
  for (std::size_t i = periods.size(); i-- > 1;) {
    if (periods[i - 1] == Period{periods[i - 1].end, periods[i].standing, periods[i].proofs})
      periods.erase(periods.begin() + static_cast<std::ptrdiff_t>(i) - 1);
  }
}

std::string owners_key(std::string_view name) {
  return records::key_of(records::Kind::listed, records::kOwners).append(name);
}

Owners owners_of(const records::Table& table, std::string_view name) {
  return owners_in(table.find(owners_key(name)), table);
}

bool store_owners(const records::Table& table, std::string_view name, const Owners& owners,
                  records::Changes& changes) {
  std::string key = owners_key(name);
  const std::string_view old = table.find(key);
  const bool is_empty = owners.periods.empty() && owners.listings.empty() && owners.retired.empty();
  std::string value = is_empty ? "" : kOwners.encode(kNoLevel, owners);
  if (value == old) return false;
  const Owners before = owners_in(old, table);
  const bool is_news =
      !is_empty && (before.periods != owners.periods || before.is_settled > owners.is_settled ||
                    (!old.empty() && before.listings != owners.listings));
  if (is_news && !std::ranges::contains(changes, owners_key(""), &records::Change::key)) {
    changes.insert(changes.begin(), records::note(owners_key(""), records::version_of(table)));
    changes.front().value += name;  // two commands may have seen the same version
  }
  changes.push_back({std::move(key), std::move(value), std::string(old)});
  return true;
}

std::string scan_owners(const records::Table& table, std::string_view prefix, std::string_view from,
                        absl::FunctionRef<bool(std::string_view, Owners&)> visit) {
  const std::size_t skipped = owners_key("").size() - 1;
  std::string stop;
  table.scan(owners_key(prefix), owners_key(from), [&](std::string_view name, auto value) {
    name.remove_prefix(skipped);
    if (name.empty()) return true;
    if (Owners owners = owners_in(value, table); !visit(name, owners)) stop = name;
    return stop.empty();
  });
  return stop;
}

}  // namespace skald::auth
