#include "balancers/view.h"

#include <algorithm>
#include <utility>

namespace skald::balancers {

bool View::is_alive(range::StoreId store) const {
  const auto seen = std::ranges::find(stores, store, &StoreInfo::store);
  return seen != stores.end() && seen->silent_us == 0;
}

range::StoreId View::leader_of(RangeId range) const {
  const landscape::RangeView* view = landscape->view(range);
  return view == nullptr ? range::StoreId{} : view->leader;
}

range::StoreId View::leader_of_first() const {
  const range::Descriptor* first = landscape->find("");
  return first == nullptr ? range::StoreId{} : leader_of(first->id);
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
  const range::StoreId to = std::get<range::TransferTo>(command.body).store;
  const auto name = view.names.find(to);
  return "will be led by " + (name == view.names.end() ? std::to_string(to.value) : name->second);
}

/// Builds the command in place, because GCC 12 wrongly warns that a temporary's moved variant is
/// uninitialised.
void change_replicas(std::vector<Command>& commands, const range::Descriptor& range,
                     range::ChangeReplicas members) {
  Command& command = commands.emplace_back();
  command.range = range.id;
  command.epoch = range.epoch;
  std::get<range::ChangeReplicas>(command.body) = std::move(members);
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
