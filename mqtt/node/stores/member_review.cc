#include "mqtt/node/stores/member_review.h"

#include "mqtt/access/auth/authorizer.h"
#include "mqtt/access/records/state.h"

namespace skald::stores {
namespace {

/// A disabled user may come back, so its messages wait.
bool is_barred(auth::Authorizer& authorizer, const auth::Identity& who, const queue::Member& member,
               std::string_view queue) {
  const auth::User user = authorizer.directory()->resolve(who.tenant, who.user);
  if (user.is_disabled) return user.state == auth::User::deleted;
  return authorizer.decide(who, auth::Action::subscribe, member.client_id,
                           queue::subscription_of(queue, member)) == auth::Decision::denied;
}

}  // namespace

bool MemberReview::are_new(const Node::Users& users) const {
  return users.files &&
         (users.files != files_ || records::revision_of(*users.records) != revision_);
}

bool MemberReview::is_busy(const queue::Machine& queues, Node& node) const {
  return !queues.usages().empty() && (after_ || are_new(node.users()));
}

std::vector<inbox::Operation> MemberReview::step(const queue::Machine& queues, Node& node) {
  std::vector<inbox::Operation> found;
  if (queues.usages().empty()) return found;
  const Node::Users users = node.users();
  if (!users.files) return found;
  if (!after_) {
    takes_all_ = are_new(users);
    if (!takes_all_ && node.now_us() < began_us_ + kAgainUs) return found;
    files_ = users.files;
    revision_ = records::revision_of(*users.records);
    began_us_ = node.now_us();
  }
  auth::Authorizer authorizer;
  authorizer.set_directory(users.files->with(users.records));
  std::size_t judged = 0;
  queues.visit(std::exchange(after_, std::nullopt).value_or(""), [&](const std::string& tenant,
                                                                     const queue::Queue& queue) {
    if (!takes_all_ && queue.backlog().segments().parked() == 0) return true;
    for (const auto& [rest, known] : queue.members()) {
      const queue::Member member = queue::member_at(rest, known.incarnation);
      if (known.user &&
          known.is_barred !=
              is_barred(authorizer, auth::stored_identity(tenant, *known.user), member, queue.id()))
        found.emplace_back(inbox::QueueCall{{tenant, queue::inbox_of(queue.id())},
                                            queue::Bar{member, !known.is_barred}});
    }
    if ((judged += queue.members().size()) >= kStepMembers) after_ = queue.prefix();
    return !after_;
  });
  return found;
}

}  // namespace skald::stores
