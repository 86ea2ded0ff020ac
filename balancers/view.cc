#include "balancers/view.h"

#include <algorithm>
#include <utility>

#include "config/base/hex.h"

namespace skald::balancers {

bool View::is_alive(range::StoreId store) const {
  const auto seen = std::ranges::find(stores, store, &StoreInfo::store);
  return seen != stores.end() && seen->silent_us == 0;
}

bool View::is_in_leader_zone(range::StoreId store) const {
  const auto seen = std::ranges::find(stores, store, &StoreInfo::store);
  return seen == stores.end() || !seen->is_outside_leader_zone;
}

std::int32_t View::learner_count() const {
  const bool is_pair =
      settings.voter_count == 0 && std::ranges::count_if(stores, &StoreInfo::may_vote) == 2;
  return is_pair && settings.learner_count == 0 ? 1 : settings.learner_count;
}

range::StoreId View::leader_of(RangeId range) const {
  const landscape::RangeView* view = landscape->view(range);
  return view == nullptr ? range::StoreId{} : view->leader;
}

range::StoreId View::leader_at(std::string_view key) const {
  const range::Descriptor* range = landscape->find(key);
  return range == nullptr ? range::StoreId{} : leader_of(range->id);
}

landscape::Weight View::weight_of(RangeId range) const {
  const landscape::RangeView* view = landscape->view(range);
  return view == nullptr ? landscape::Weight{} : view->weight;
}

void View::count_held() {
  for (const auto& [id, range] : ranges()) {
    const landscape::Size size = weight_of(id).size;
    const Membership now = membership_of(range);
    for (StoreInfo& seen : stores) {
      if (now.voters.contains(seen.store))
        seen.held = {seen.held.disk + size.disk, seen.held.memory + size.memory};
    }
  }
}

bool View::is_moving(const range::Descriptor& range) const {
  const Membership now = membership_of(range);
  return now.is_changing || (learner_count() >= 0 && std::ssize(now.learners) > learner_count());
}

std::string View::name_of(range::StoreId store) const {
  const auto name = names.find(store);
  return name == names.end() ? hex_id(store.value) : name->second;
}

range::ManageRequest request_of(const Command& command) {
  range::ManageRequest request{0, command.epoch, {}};
  std::visit(
      [&request](const auto& body) {
        if constexpr (requires { request.body = body; }) request.body = body;
      },
      command.body);
  return request;
}

std::string describe(const Command& command, const View& view) {
  if (const auto* change = std::get_if<range::ChangeReplicas>(&command.body)) {
    return "has " + std::to_string(change->voters.size()) + " voters and " +
           std::to_string(change->learners.size()) + " learners";
  }
  if (std::holds_alternative<range::SplitAt>(command.body)) return "will be split";
  if (std::holds_alternative<MembershipRequest>(command.body)) return "needs no replica here";
  return "will be led by " + view.name_of(std::get<range::TransferTo>(command.body).store);
}

void change_replicas(std::vector<Command>& commands, const range::Descriptor& range,
                     range::ChangeReplicas members, std::string reason) {
  commands.push_back({range.id, range.epoch, std::move(members), std::move(reason)});
}

Membership membership_of(const range::Descriptor& range) {
  using Role = range::Replica::Role;
  Membership membership;
  for (const range::Replica& replica : range.replicas) {
    if (replica.role == Role::kVoter) {
      membership.voters.insert(replica.store);
    } else if (replica.role == Role::kLearner) {
      membership.learners.insert(replica.store);
    } else {
      membership.is_changing = true;
    }
  }
  return membership;
}

}  // namespace skald::balancers
