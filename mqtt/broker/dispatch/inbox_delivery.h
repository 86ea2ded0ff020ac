// The inboxes of persistent sessions, on any node, that must get one publication.
//
// Created by the dispatch core (Dispatch::inserts, take_unlogged) and consumed by
// broker::InboxInserts. All publications on a topic share one list of inboxes.
//
// Deliveries with an effective QoS of 1 or 2 are *inserts*: the publisher's ack waits until the
// inbox ranges have committed them. QoS 0 deliveries are *unlogged*: they go to connected sessions,
// and nobody waits for them.
//
// For No Local [MQTT-3.8.3-3], the publisher is recognised by an id derived from its tenant and
// client id (mqtt::persistent_epoch). The message itself carries that id, so this also works for
// wills, delayed publishes and publishes from other loops, even when the session is gone.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "mqtt/protocol/publication.h"
#include "mqtt/state/dist/route_snapshot.h"

namespace skald::dispatch {

/// A topic with very many persistent subscribers (a fleet) is served in slices; see
/// mqtt/broker/publishing/fleet_slices.h.
struct FleetOptions {
  // A topic that matches more inbox routes than this is served in slices.
  std::size_t above = 10'000;
  std::size_t slice = 1000;  // inboxes per slice
};

/// One inbox that gets the publication. The views are valid as long as the InboxDelivery lives.
struct InboxTarget {
  std::string_view client_id;                 // in the publication's tenant
  std::uint64_t route = 0;                    // the route's incarnation
  codec::QoS qos = codec::QoS::at_most_once;  // minimum of published and granted QoS
  bool retain = false;                        // the RETAIN flag to send
  std::span<const std::uint32_t> subscription_ids;
};

class InboxDelivery {
 public:
  mqtt::PublicationRef publication;

  const dist::InboxMatches& matches() const { return *matches_; }
  bool is_logged() const { return logged_; }

  /// Calls visit(const InboxTarget&) for each target. Visits nothing if the inboxes are too many to
  /// list (InboxMatches::is_fleet); those are served in slices.
  template <class F>
  void for_each(F&& visit) const {
    const mqtt::PublicationInfo& info = publication->info();
    const auto give = [&](InboxTarget target, codec::QoS granted, bool retain_as_published) {
      target.qos = std::min(info.qos, granted);
      target.retain = retain_as_published && info.retain;
      if ((target.qos != codec::QoS::at_most_once) == logged_) visit(std::as_const(target));
    };
    for (std::size_t i = 0; i < matches_->inboxes.size(); ++i) {
      const dist::InboxMatches::Inbox* inbox = &matches_->inboxes[i];
      if (own_ != nullptr && own_->inbox == i) {
        if (!own_->instead) continue;
        inbox = &*own_->instead;
      }
      give({.client_id = inbox->inbox,
            .route = inbox->incarnation,
            .subscription_ids = matches_->ids_of(*inbox)},
           inbox->qos, inbox->retain_as_published);
    }
  }

 private:
  friend class Dispatch;

  InboxDelivery(mqtt::PublicationRef of, std::shared_ptr<const dist::InboxMatches> matches,
                const dist::InboxMatches::NoLocal* own, bool logged)
      : publication(std::move(of)), matches_(std::move(matches)), own_(own), logged_(logged) {}

  std::shared_ptr<const dist::InboxMatches> matches_;
  // The publisher's own inbox, if it has a matching No Local subscription; points into matches_.
  const dist::InboxMatches::NoLocal* own_ = nullptr;
  bool logged_;
};

}  // namespace skald::dispatch
