#include "mqtt/access/tenant/storage_budgets.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "config/base/fields.h"
#include "mqtt/access/tenant/budget_guards.h"

namespace skald::tenant {

namespace {

constexpr Format kBudgetsReport{1, "budgets of a node"};

/// The allowance is an eighth of what is free, but at least this much. On a full disk it comes out
/// of the reserve.
constexpr Amount kLeastAllowance{1 << 20, 64 << 10};

std::uint64_t above(std::uint64_t high, std::uint64_t low) { return high - std::min(high, low); }

void use_fields(auto& f, BudgetUse& use) {
  std::vector<std::pair<std::string, std::uint64_t>> held(use.held.begin(), use.held.end());
  f(use.size, use.free, held);
  f.check(use.free <= StorageBudgets::kUnlimited);
  if (f.reads()) use.held.insert(held.begin(), held.end());
}

void node_fields(auto& f, StorageBudgets::NodeBudgets& node) {
  bool has_disk = node.disk.has_value();
  f(node.name, node.has_inboxes, node.is_in_reserve, has_disk);
  if (has_disk) use_fields(f, f.reads() ? node.disk.emplace() : *node.disk);
  use_fields(f, node.memory);
  std::vector<std::pair<std::pair<std::string, std::string>, Amount>> backlogs(
      node.backlogs.begin(), node.backlogs.end());
  const bool lists = f.reads() || !backlogs.empty();
  if ((lists || node.is_behind) && f.since(3)) f(node.is_behind);
  if (lists && f.since(5)) f(backlogs);
  if (f.reads()) node.backlogs.insert(backlogs.begin(), backlogs.end());
}

/// The most bytes of names in the backlogs of one report.
constexpr std::size_t kReportedNameBytes = 16 << 10;

/// Keeps the six highest bits.
std::uint64_t coarse(std::uint64_t bytes) {
  return bytes - bytes % std::bit_floor(std::max<std::uint64_t>(bytes / 32, 1));
}

void add_full(const StorageBudgets::Backlogs& backlogs, std::string_view tenant, Room& room) {
  if (backlogs.empty()) return;
  for (auto at = backlogs.lower_bound({std::string(tenant), {}});
       at != backlogs.end() && at->first.first == tenant; ++at) {
    if (const std::uint64_t percent = room.percent_used_by(at->second); percent >= 100)
      room.full.push_back({at->first.second, percent, at->second});
  }
}

/// Reports are rounded down in steps of about a hundredth of what is free.
std::uint64_t step_of(const BudgetUse& use) {
  return std::bit_floor(std::max<std::uint64_t>(use.free / 64, 4096));
}

/// All below the least step share a class, so that small changes move nobody.
std::size_t size_class(std::uint64_t bytes) { return std::bit_width(bytes / 4096); }

/// The memory that a tenant holds beyond the largest share of a node's `memory`.
std::uint64_t excess_of(Amount held, std::uint64_t memory) {
  return SKALD_GUARD(budget::Guard::kExcessApart) ? above(held.memory, room_of(0, memory)) : 0;
}

/// Changes `use` as another node's has changed from `before` to `now`.
void follow(BudgetUse& use, const BudgetUse& before, const BudgetUse& now) {
  use.free = above(use.free + above(before.size, before.free), above(now.size, now.free));
  for (const auto& [tenant, held] : now.held) use.held[tenant] += held;
  for (const auto& [tenant, held] : before.held) use.held[tenant] = above(use.held[tenant], held);
}

}  // namespace

std::uint64_t Room::percent_used_by(Amount backlog) const {
  constexpr std::uint64_t kLeastPart = 20;
  const auto percent = [&](std::uint64_t Amount::* budget) {
    const std::uint64_t most =
        std::max(room_of(0, backlog.*budget + share.*budget), held.*budget / kLeastPart);
    return 100 * backlog.*budget / std::max<std::uint64_t>(most, 1);
  };
  return std::max(percent(&Amount::disk), percent(&Amount::memory));
}

struct StorageBudgets::Standing {
  std::uint64_t held = 0;
  std::uint64_t free = kUnlimited;
  std::uint64_t unseen = 0;  // the tenant's growth that `free` may not show yet

  std::uint64_t share() const {
    return SKALD_GUARD(budget::Guard::kTenantShare) ? room_of(held, free) : free;
  }
  std::uint64_t allowance(std::uint64_t least) const { return std::max(free / 8, least); }
  /// New bytes count twice, because they are in the log as well as in the tables.
  std::uint64_t certain(std::uint64_t least_allowance) const {
    return above(share() + allowance(least_allowance) / 4, 2 * unseen);
  }
};

void StorageBudgets::charge(std::string_view tenant, Amount before, Amount now) {
  auto found = holders_.find(tenant);
  if (found == holders_.end()) {
    found = holders_.emplace(tenant, Holder{}).first;
    sizes_[0][found->first] = &*found;
  }
  Amount& held = found->second.held;
  excess_memory_ -= excess_of(held, node_.memory);
  auto& from = sizes_[size_class(held.disk + held.memory)];
  held = held + now - before;
  if (auto& to = sizes_[size_class(held.disk + held.memory)]; &to != &from)
    to.insert(from.extract(tenant));
  excess_memory_ += excess_of(held, node_.memory);
  total_ = total_ + now - before;
  watch(*found);
}

void StorageBudgets::watch(Holders::value_type& one) {
  if (!std::exchange(one.second.is_watched, true)) watched_.push_back(&one);
}

/// Visits at least those that hold so much of any budget.
void StorageBudgets::each_large(std::uint64_t least, auto visit) const {
  for (std::size_t size = size_class(least); size < sizes_.size(); ++size) {
    for (const auto& [tenant, one] : sizes_[size]) visit(*one);
  }
}

StorageBudgets::Holder StorageBudgets::holder_of(std::string_view tenant) const {
  const auto found = holders_.find(tenant);
  return found == holders_.end() ? Holder{} : found->second;
}

std::pair<Amount, Amount> StorageBudgets::free_and_held(std::string_view tenant) const {
  const Holder holder = holder_of(tenant);
  const Standing disk = own_standing(holder, &Amount::disk),
                 memory = own_standing(holder, &Amount::memory);
  return {{disk.free, memory.free}, {disk.held, memory.held}};
}

std::uint64_t StorageBudgets::disk_held(std::uint64_t most) const {
  std::uint64_t sum = total_.disk;
  each_large(most, [&](const auto& one) { sum -= above(one.second.held.disk, most); });
  return sum;
}

StorageBudgets::Standing StorageBudgets::own_standing(const Holder& holder,
                                                      std::uint64_t Amount::* budget) const {
  const Amount& held = holder.held;
  if (!node_.free_disk)
    return {held.memory + held.disk, above(node_.memory, total_.memory + total_.disk)};
  if (budget == &Amount::memory)
    return {held.memory, above(node_.memory, above(total_.memory, excess_memory_))};
  return {held.disk, *node_.free_disk, above(held.disk, holder.measured.front().disk)};
}

void StorageBudgets::set_backlog(const std::string& tenant, const std::string& inbox, Amount held) {
  if (held == Amount{}) {
    backlogs_.erase({tenant, inbox});
  } else {
    backlogs_[{tenant, inbox}] = held;
  }
}

Room StorageBudgets::room(std::string_view tenant, Place place) {
  Room room;
  for (const auto budget : {&Amount::disk, &Amount::memory}) find_room(tenant, place, budget, room);
  if (place != Place::inboxes) return room;
  add_full(backlogs_, tenant, room);
  for (const auto& [id, other] : others_) {
    if (other.budgets && !other.absence) add_full(other.budgets->backlogs, tenant, room);
  }
  return room;
}

void StorageBudgets::find_room(std::string_view tenant, Place place, std::uint64_t Amount::* budget,
                               Room& room) {
  const Holder holder = holder_of(tenant);
  const std::uint64_t least = node_.free_disk ? kLeastAllowance.*budget : kLeastAllowance.memory;
  std::optional<Standing> fullest;
  std::uint64_t certain = kUnlimited, most_held = 0;
  const auto weigh = [&](const Standing& one) {
    if (!fullest || std::pair(one.share(), one.free) < std::pair(fullest->share(), fullest->free))
      fullest = one;
    certain = std::min(certain, one.certain(least));
    most_held = std::max(most_held, one.held);
  };

  // What the tenant has lately added here, it has most likely added on the other nodes, too.
  std::uint64_t unseen = 0;
  for (const Amount& earlier : holder.measured)
    unseen = std::max(unseen, (holder.held - earlier).*budget);
  for (const auto& [id, other] : others_) {
    if (!other.budgets || (place == Place::inboxes && !other.budgets->has_inboxes)) continue;
    const NodeBudgets& node = *other.budgets;
    const BudgetUse& use = budget == &Amount::disk && node.disk ? *node.disk : node.memory;
    const auto held = use.held.find(tenant);
    weigh({held == use.held.end() ? 0 : held->second, use.free, unseen});
    room.is_in_reserve |= node.is_in_reserve;
    room.is_behind |= node.is_behind;
  }
  const Standing here = own_standing(holder, budget);
  if (!fullest || (node_.works && (place == Place::everywhere || inbox_replicas_ > 0))) {
    weigh(here);
    room.is_in_reserve |= node_.is_in_reserve;
    room.is_behind |= stores_behind_ > 0;
  }

  room.share.*budget = fullest->share();
  room.certain.*budget = certain;
  room.held.*budget = most_held;
  room.allowance.*budget = fullest->allowance(least);
  auto& full_at = full_at_[budget == &Amount::memory ? 1 : 0];
  auto full = full_at.find(tenant);
  if (fullest->share() > 0) {
    if (full != full_at.end() && place == Place::everywhere) full_at.erase(full);
    return;
  }
  most_held = std::max(most_held, here.held);
  if (full == full_at.end()) full = full_at.emplace(tenant, most_held).first;
  full->second = std::min(full->second, most_held);
  room.allowance.*budget = above(room.allowance.*budget, most_held - full->second);
}

std::vector<Notice> StorageBudgets::measure(const Measurement& now) {
  node_ = now;
  node_.works |= !SKALD_GUARD(budget::Guard::kDrainedLeftOut);
  excess_memory_ = 0;
  each_large(room_of(0, node_.memory), [this](const auto& one) {
    excess_memory_ += excess_of(one.second.held, node_.memory);
  });
  estimate_absent();
  const Amount free = StorageBudgets::free_and_held({}).first;
  each_large(std::min(free.disk, free.memory), [this](auto& one) { watch(one); });
  std::vector<Notice> notices;
  for (Holders::value_type* const one : std::exchange(watched_, {})) {
    Holder& holder = one->second;
    holder.measured = {holder.held, holder.measured[0], holder.measured[1]};
    tell_if_full(one->first, holder, notices);
    holder.is_watched = false;
    if (holder.held == Amount{}) holder = {};
    if (holder.is_told_full ||
        std::ranges::count(holder.measured, holder.held) < std::ssize(holder.measured))
      watch(*one);
  }
  for (const auto& full_at : std::array(full_at_)) {  // forget those that have a share again
    for (const auto& [tenant, held] : full_at) StorageBudgets::room(tenant, Place::everywhere);
  }
  return notices;
}

/// A share counts as used up while less than a 32nd of it is left, and until an eighth is.
void StorageBudgets::tell_if_full(const std::string& tenant, Holder& holder,
                                  std::vector<Notice>& notices) const {
  for (const auto budget : {&Amount::memory, &Amount::disk}) {
    const Standing here = own_standing(holder, budget);
    if (here.held == 0 && here.share() == 0 && holder.is_told_full) return;  // it has no room yet
    if (here.share() >= here.held / (holder.is_told_full ? 7 : 31)) continue;
    if (std::exchange(holder.is_told_full, true)) return;
    notices.push_back({Notice::Level::warning,
                       "the tenant " + tenant + " has used up its share of this node's " +
                           (budget == &Amount::disk ? "disk" : "memory (node.queue_memory_bytes)") +
                           ", with " + std::to_string(here.held >> 10) +
                           " KiB; see `skald ctl usage`"});
    return;
  }
  if (std::exchange(holder.is_told_full, false))
    notices.push_back({Notice::Level::warning, "the tenant " + tenant + " has room again"});
}

/// Without tenants.
StorageBudgets::NodeBudgets StorageBudgets::own() const {
  const auto use_of = [this](std::uint64_t Amount::* budget, std::uint64_t size) {
    return BudgetUse{size, own_standing({}, budget).free};
  };
  NodeBudgets node{node_.name, inbox_replicas_ > 0, {}, use_of(&Amount::memory, node_.memory)};
  node.is_in_reserve = node_.is_in_reserve;
  node.is_behind = stores_behind_ > 0;
  if (node_.free_disk) node.disk = use_of(&Amount::disk, *node_.free_disk + total_.disk);
  return node;
}

std::string StorageBudgets::report() const {
  if (!node_.works || !SKALD_GUARD(budget::Guard::kFullestNode)) return {};
  NodeBudgets node = own();
  const auto list_rounded = [this](BudgetUse& use, std::uint64_t Amount::* budget) {
    const std::uint64_t step = step_of(use);
    use.size -= use.size % step;
    use.free -= use.free % step;
    each_large(step, [&](const auto& one) {
      if (const std::uint64_t held = own_standing(one.second, budget).held; held >= step)
        use.held[one.first] = held - held % step;
    });
  };
  if (node.disk) list_rounded(*node.disk, &Amount::disk);
  list_rounded(node.memory, &Amount::memory);
  std::size_t left = kReportedNameBytes;
  for (const auto& [name, held] : backlogs_) {
    if (name.first.size() + name.second.size() > left) continue;
    left -= name.first.size() + name.second.size();
    node.backlogs[name] = {coarse(held.disk), coarse(held.memory)};
  }
  return kBudgetsReport.encode(node_.level, [&](auto& f) { node_fields(f, node); });
}

void StorageBudgets::hear(const std::map<NodeId, std::string_view>& reports) {
  for (auto& [id, other] : others_) {
    if (reports.contains(id) || other.absence) continue;
    other.absence = 0;
    // A node that has gone with a full disk must not keep the others from serving.
    if (other.budgets && (!other.budgets->has_inboxes || other.budgets->is_in_reserve))
      other.budgets.reset();
    if (other.budgets) other.budgets->is_behind = false;
  }
  for (const auto& [id, bytes] : reports) {
    Other& other = others_[id];
    if (other.bytes == bytes && !other.absence) continue;
    other = {std::string(bytes), NodeBudgets{}};
    if (!kBudgetsReport.read(bytes, [&other](auto& f) { node_fields(f, *other.budgets); }))
      other.budgets.reset();
  }
}

void StorageBudgets::await_only(const std::set<NodeId>& awaited) {
  std::erase_if(others_, [&awaited](const auto& one) {
    return one.second.absence && !awaited.contains(one.first);
  });
}

/// A node whose growth the absent ones will repeat: this one, if it has inboxes.
std::optional<StorageBudgets::NodeBudgets> StorageBudgets::present_node() const {
  constexpr std::uint64_t kLeastListed = 16 << 10;
  if (inbox_replicas_ == 0) {
    for (const auto& [id, other] : others_) {
      if (!other.absence && other.budgets && other.budgets->has_inboxes) return other.budgets;
    }
    return std::nullopt;
  }
  NodeBudgets node = own();
  each_large(kLeastListed, [&](const auto& one) {
    if (node.disk) node.disk->held[one.first] = one.second.held.disk;
    node.memory.held[one.first] = own_standing(one.second, &Amount::memory).held;
  });
  return node;
}

void StorageBudgets::estimate_absent() {
  bool is_any_absent = false;
  for (auto next = others_.begin(); next != others_.end();) {
    Other& other = next->second;
    const bool ends = other.absence && (!other.budgets || ++*other.absence > kAbsenceMax);
    is_any_absent |= other.absence && !ends;
    next = ends ? others_.erase(next) : std::next(next);
  }
  const auto before = std::exchange(followed_, is_any_absent ? present_node() : std::nullopt);
  if (!before || !followed_ || before->name != followed_->name) return;
  for (auto& [id, other] : others_) {
    if (!other.absence) continue;
    follow(other.budgets->memory, before->memory, followed_->memory);
    if (other.budgets->disk && before->disk && followed_->disk)
      follow(*other.budgets->disk, *before->disk, *followed_->disk);
  }
}

std::vector<StorageBudgets::NodeBudgets> StorageBudgets::nodes() const {
  std::vector<NodeBudgets> all{own()};
  BudgetUse::Holdings disk, memory;
  for (const auto& [tenant, holder] : holders_) {
    if (holder.held.disk > 0) disk.emplace_back(holder.held.disk, &tenant);
    if (const std::uint64_t held = own_standing(holder, &Amount::memory).held)
      memory.emplace_back(held, &tenant);
  }
  if (all.front().disk) all.front().disk->list(std::move(disk));
  all.front().memory.list(std::move(memory));
  for (const auto& [id, other] : others_) {
    if (other.budgets) all.push_back(*other.budgets);
  }
  return all;
}

}  // namespace skald::tenant
