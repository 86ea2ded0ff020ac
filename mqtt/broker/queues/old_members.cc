#include "mqtt/broker/queues/old_members.h"

#include "mqtt/dist/keys.h"
#include "mqtt/queue/names.h"

namespace skald::broker {

using dist::OldMember;

bool OldMembers::convert() {
  if (is_done_) return false;
  const bool is_current = loop_.node.shared.leases().may_act();
  const dist::RouteSet* routes = loop_.dispatch.routes_of(OldMember::kTenant, OldMember::kFilter);
  is_done_ = routes == nullptr && is_current;
  if (routes != nullptr && loop_.index == 0 && under_way_ == 0) {
    routes->inboxes.for_each([this](const auto& entry) {
      if (under_way_ < kAtOnce) convert({std::string(entry.key()), entry.value.incarnation});
    });
  }
  return routes != nullptr;
}

void OldMembers::convert(const dist::InboxReceiver& route) {
  const OldMember member = *dist::decode_old_member(route.inbox);
  const std::string id = queue::id_of(member.group, member.filter);
  ++under_way_;
  calls_.call(member.tenant, id, queue::Join{{}, {member.client_id, false, route.incarnation}},
              [this, tenant = member.tenant, id, route](const queue::Answer& answer) {
                if (answer.result == queue::Answer::Result::fenced) return;
                if (answer.result == queue::Answer::Result::done)
                  calls_.change_route(RouteRequest::Kind::add, tenant, id, answer.route);
                calls_.change_route({.kind = RouteRequest::Kind::remove,
                                     .tenant = OldMember::kTenant,
                                     .filter = std::string(OldMember::kFilter),
                                     .receiver = route},
                                    [this] { --under_way_; });
              });
}

}  // namespace skald::broker
