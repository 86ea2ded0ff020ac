#include "actors/broker/loop_actor.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "actors/broker/connection_actor.h"
#include "actors/broker/spawn.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/logins.h"
#include "actors/messages/requests.h"
#include "actors/messages/rules.h"
#include "actors/net/listener.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "config/base/assert.h"
#include "kv/host/requests.h"
#include "mqtt/broker/definitions/file_edits.h"
#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/broker/wire/loop_codec.h"
#include "mqtt/node/stores/ready.h"
#include "mqtt/operations/admin/loop/loop_queries.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::actors {

namespace {

broker::Node node_of(NodeState& node, std::uint16_t loop, broker::Shared& shared,
                     broker::ClientLog& client_log) {
  return {.options = node.options,
          .epoch = node.epoch,
          .seed = node.seed,
          .loops = static_cast<std::uint16_t>(node.connections.size()),
          .queue_memory_bytes = node.queue_memory_bytes,
          .users = node.users,
          .inbox_ranges = node.ranges[static_cast<std::size_t>(StoreKind::inbox)],
          .retain_ranges = node.ranges[static_cast<std::size_t>(StoreKind::retain)],
          .receivers = node.receivers,
          .usage = node.usage,
          .budgets = node.budgets,
          .shared = shared,
          .client_log = client_log,
          .in_memory_sessions = node.network == nullptr ? &node.in_memory_sessions : nullptr,
          .stories = node.stories[loop]};
}

}  // namespace

LoopActor::LoopActor(caf::actor_config& config, NodeState& node)
    : Pinned(config),
      node_(node),
      broker_(node_of(node, loop().index(), *this, log_), loop().index(), node.clock.now_ms()) {
  node.stories[loop().index()] = broker_.stories();
}

void LoopActor::open() {
  loop().set_client(this);
  ticker_.emplace(loop().base(), broker_.tick_period_ms(), [this] {
    enter();
    new_burst();
    broker_.tick(Clock::cluster_us());
  });
  throttle_event_ = evtimer_new(loop().base(), &LoopActor::on_throttle, this);
  SKALD_ASSERT(throttle_event_ != nullptr);
  const std::size_t loops = node_.connections.size();
  for (std::size_t channel = loop().index();
       node_.network != nullptr && channel < kDeliveryChannels; channel += loops) {
    node_.network->listen(port_of_loop(static_cast<std::uint16_t>(channel)),
                          caf::actor_cast<caf::actor>(ctrl()));
  }
}

Handlers LoopActor::make_handlers() {
  open();
  return {
      [this](const AcceptedSockets& accepted) { input([&] { accept(accepted); }); },
      [this](const RangeReplies& replies) {
        input([&] {
          if (replies.store == StoreKind::retain) {
            broker_.on_retain_replies(replies.replies);
          } else {
            broker_.on_inbox_replies(replies.replies);
          }
        });
      },
      [this](const InboxBatch& inbox_batch) {
        input([&] { broker_.on_inbox_batch(inbox_batch); });
      },
      [this](const Evicted& evicted) { input([&] { broker_.on_gone(evicted); }); },
      [this](const EpochsLapsed& lapsed) { input([&] { broker_.on_lapsed(lapsed.epochs); }); },
      [this](const SessionStateFound& found) { input([&] { broker_.on_state(found); }); },
      [this](const MessagesFetched& fetched) { input([&] { broker_.on_fetched(fetched); }); },
      [this](RetainedRead& read) { input([&] { broker_.on_retained_read(std::move(read)); }); },
      [this](const RouteAnswers& answers) { input([&] { broker_.on_routes(answers); }); },
      [this](const Handover& handover) { input([&] { broker_.on_batch(*handover.batch); }); },
      [this](const PeerFrames& frames) { input([&] { hear(frames); }); },
      [this](const PeerChanged& change) {
        if (change.connected) input([&] { broker_.on_connected(change.node); });
      },
      [this](const CreditReturn& returned) {
        for (const dispatch::Credit& credit : returned.credits) broker_.on_credit(credit);
      },
      [this](const CredentialVerdict& verdict) { input([&] { broker_.on_verdict(verdict); }); },
      [this](const LoginVerdict& verdict) { input([&] { broker_.on_login_verdict(verdict); }); },
      [this](const RightsResponse& told) { input([&] { broker_.on_told(told); }); },
      [this](const NewRules& rules) {
        input([&] { broker_.on_rules(rules.users, *rules.options); });
        return RulesTaken{};
      },
      [this](const Commanded& stored) {
        broker_.file_edits().on_stored(stored.answer.is<admin::Done>());
      },
      [this](admin::ReportWanted) { return report(); },
      [this](const PartWanted& wanted) { query(wanted); },
      [this](const WriteJournal& write) { input([&] { write_journal(write); }); },
      [this](const Announce& one) {
        input([&] { broker_.announce(node_.options.admin.tenant, one.topic, one.payload); });
      },
      [this](const StoreDeadLetter& one) {
        input([&] {
          broker_.declared_queues().add_dead_letter(one.queue, one.message, one.reason, one.done);
        });
      },
      [this](const OperatorCommand& command) { input([&] { execute(command); }); },
      [this](const SysUpdate& update) { input([&] { broker_.on_sys(update); }); },
      [this](FeedMore) { input([&] { broker_.feed(); }); },
      [this](Stop) {
        stop_asked_by_ = current_sender();
        for (auto* line : {&tls_line_, &plain_line_}) {
          line->clear([this](const Accepted& socket) { drop(socket); });
        }
        input([&] { broker_.stop(); });
      }};
}

void LoopActor::query(const PartWanted& wanted) {
  const auto done = [to = caf::actor_cast<caf::actor>(current_sender()), question = wanted.question,
                     actor = wanted.actor](admin::Part part) {
    send_to(to, PartInfo{question, actor, std::move(part)});
  };
  loop().run_between_io([this, wanted, done] {
    enter();
    input([&] { admin::LoopQueries(broker_, view_, loop().index()).query(wanted, done); });
  });
}

void LoopActor::write_journal(const WriteJournal& write) {
  broker_.journal().write(write.batch, [to = current_sender()->address()](bool is_stored) {
    send_to(caf::actor_cast<caf::actor>(to), JournalWritten{is_stored});
  });
}

void LoopActor::on_exit() {
  loop().set_client(nullptr);
  ticker_.reset();
  if (throttle_event_ != nullptr) event_free(std::exchange(throttle_event_, nullptr));
}

void LoopActor::new_burst() {
  broker_.set_time(node_.clock.now_ms());
  broker_.set_cannot_commit(node_.state().cannot_commit);
  broker_.set_drain(node_.state().drain_rate, node_.state().drain_cause());
  broker_.new_burst();
}

void LoopActor::on_throttle(evutil_socket_t, short, void* self) noexcept {
  auto* loop_actor = static_cast<LoopActor*>(self);
  loop_actor->enter();
  loop_actor->new_burst();
  loop_actor->broker_.tick_throttle(Clock::cluster_us());
}

void LoopActor::take_issuer_keys() {
  if (const auto keys = node_.issuer_keys.newer(issuer_keys_version_))
    broker_.on_issuer_keys(*keys);
}

void LoopActor::on_round() noexcept {
  enter();
  new_burst();
  take_issuer_keys();
  begin_handshakes();
  if (const std::uint64_t us = broker_.end_round(Clock::cluster_us(), node_.clock.now_us()))
    loop().wake_within(us);
  carry_out();
  ticker_->set_period(broker_.tick_period_ms());
  if (stop_asked_by_ != nullptr) maybe_stopped();
}

// -- queries from the broker

std::string_view LoopActor::intern(std::string_view tenant) {
  return node_.tenants.intern(std::string(tenant));
}

std::shared_ptr<const retain::RetainSnapshot> LoopActor::newer_retained(std::uint64_t& version) {
  return node_.retained.newer(version);
}

void LoopActor::set_retained_writes(std::uint16_t loop, broker::RetainedWrites writes) {
  node_.retained_writes[loop].taken.store(writes.taken, std::memory_order_release);
  node_.retained_writes[loop].done.store(writes.done, std::memory_order_release);
}

broker::RetainedWrites LoopActor::retained_writes(std::uint16_t loop) const {
  return {node_.retained_writes[loop].taken, node_.retained_writes[loop].done};
}

session::Stuck LoopActor::stuck_of(const inbox::Name& name, inbox::Incarnation birth) {
  return node_.stuck.of(name, birth);
}

broker::Leases LoopActor::leases() const {
  if (node_.network == nullptr) return {};
  return {Clock::cluster_us(), node_.act_until_us(), node_.epoch_until_us,
          node_.serve_until(StoreKind::retain)};
}

std::uint64_t LoopActor::delay_us(NodeId node) const {
  if (node_.network == nullptr) return 0;
  if (node) return node_.network->link(node, Port::loops).delay_us;
  std::uint64_t longest_us = 0;
  for (const PeerStats& peer : node_.network->stats())
    longest_us = std::max(longest_us, peer.delay_us);
  return longest_us / Clock::time_scale();
}

std::uint64_t LoopActor::silent_us(NodeId node) const {
  return node_.network == nullptr ? ~std::uint64_t{0} : node_.network->silent_us(node);
}

EpochNumber LoopActor::ended(NodeId node) const {
  if (auto newer = node_.ended_epochs.newer(ended_version_)) ended_ = std::move(newer);
  if (!ended_) return {};
  const auto found = ended_->find(node);
  return found == ended_->end() ? EpochNumber{} : found->second;
}

std::uint64_t LoopActor::advance_time(std::size_t index, NextTime next) {
  std::atomic<std::uint64_t>& time = node_.last_times[index];
  for (std::uint64_t last = time;;) {
    if (const std::uint64_t made = next(last); time.compare_exchange_weak(last, made)) return made;
  }
}

void LoopActor::ended_behind(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) {
  node_.stuck.ended(name, birth, seq);
}

// -- carrying out the broker's output (broker::Ready)

void LoopActor::send_all(broker::Ready ready) {
  enter();
  ask_authenticator(ready);
  send_to_loops(ready);
  if (node_.network != nullptr) send_to_nodes(ready);
  if (!ready.route_requests.route_requests.empty()) {
    send_to(node_.route_keeper, std::move(ready.route_requests));
  }
  ask_stores(ready);
  for (const inbox::Evict& evict : ready.evictions) {
    InboxBatch inbox_batch;
    inbox_batch.evictions.push_back(evict);
    send_to(node_.loop_actors[stores::loop_of(evict.owner.session)], std::move(inbox_batch));
  }
  for (Evicted& evicted : ready.gone_for) {
    // If the session's owner is on another node, send the message to the inbox store, which
    // forwards it.
    const bool here = evicted.owner.epoch == node_.epoch;
    const caf::actor& to = here ? node_.loop_actors[stores::loop_of(evicted.owner.session)]
                                : node_.stores[static_cast<std::size_t>(StoreKind::inbox)];
    send_to(to, std::move(evicted));
  }
  for (const Notice& notice : ready.notices) log_notice(notice);
  if (ready.file_outcome) {
    send_to(node_.admin, broker_.file_edits().take_edits());  // before a reload is answered
    node_.file_outcome.publish(ready.file_outcome);
  }
  if (ready.feed) send(caf::actor_cast<caf::actor>(ctrl()), FeedMore{});
  if (ready.watch_throttle && !evtimer_pending(throttle_event_, nullptr)) {
    const timeval period{0, inbox::InsertThrottle::kTickUs};
    event_add(throttle_event_, &period);
  }
}

void LoopActor::ask_stores(broker::Ready& ready) {
  if (!ready.records.empty()) {
    send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
         RecordsWanted{std::move(ready.records), address(), {0, admin::Done{}}});
  }
  if (!ready.other_records.empty()) {
    send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
         RecordsWanted{std::move(ready.other_records), {}, {}});
  }
  if (!ready.retain.empty()) {
    send_requests(node_.stores[static_cast<std::size_t>(StoreKind::retain)], ready.retain);
  }
  for (RetainedRead& read : ready.retained_reads)
    send(node_.stores[static_cast<std::size_t>(StoreKind::retain)], std::move(read));
  const caf::actor& inboxes = node_.stores[static_cast<std::size_t>(StoreKind::inbox)];
  for (broker::InboxRequest& inbox_request : ready.inbox) {
    if (auto* requests = std::get_if<broker::Requests>(&inbox_request)) {
      send_requests(inboxes, *requests);
    } else if (auto* state = std::get_if<SessionStateWanted>(&inbox_request)) {
      send(inboxes, std::move(*state));
    } else if (auto* fetch = std::get_if<FetchMessages>(&inbox_request)) {
      send(inboxes, std::move(*fetch));
    } else if (auto* read = std::get_if<StreamQuestion>(&inbox_request)) {
      send(inboxes, std::move(*read));
    } else if (auto* pass = std::get_if<PassOn>(&inbox_request)) {
      send(inboxes, std::move(*pass));
    } else {
      send(inboxes, std::move(std::get<IntentsDone>(inbox_request)));
    }
  }
}

void LoopActor::send_requests(const caf::actor& store, broker::Requests& requests) {
  const Loop::Deferral deferral(store, host::weight(requests));
  send(store, RangeRequests{std::move(requests)});
}

void LoopActor::ask_authenticator(broker::Ready& ready) {
  for (auth::Login& login : ready.logins) {
    send_to(node_.authenticator, Credentials{std::move(login)});
  }
  for (TokenCheck& token : ready.tokens) send_to(node_.authenticator, std::move(token));
  for (ServiceQuestion& question : ready.questions) {
    send_to(node_.authenticator, std::move(question));
  }
  for (const ClientLeft& left : ready.left) send_to(node_.authenticator, left);
  if (ready.failed_logins > 0) {
    node_.auth_counters.failures.fetch_add(ready.failed_logins, std::memory_order_relaxed);
  }
}

void LoopActor::send_to_loops(broker::Ready& ready) {
  for (auto& [to, batch] : ready.batches) {
    send_to(node_.loop_actors[to],
            Handover{std::make_shared<const dispatch::LoopBatch>(std::move(batch))});
  }
  if (!ready.credits.empty()) {
    std::vector<std::vector<dispatch::Credit>> by_loop(node_.loop_actors.size());
    for (const dispatch::Credit& credit : ready.credits) by_loop[credit.loop].push_back(credit);
    for (std::size_t to = 0; to < by_loop.size(); ++to) {
      if (by_loop[to].empty()) continue;
      send_to(node_.loop_actors[to], CreditReturn{std::move(by_loop[to])});
    }
  }
}

void LoopActor::send_to_nodes(const broker::Ready& ready) {
  for (const wire::DeliveryBatch& batch : ready.delivery_batches) {
    node_.network->send(batch.to.node, Channel::bulk, port_of_loop(batch.channel),
                        wire::encode(batch));
  }
  const auto send_back = [this](const auto& answers) {
    for (const auto& one : answers) {
      node_.network->send(one.from.node, Channel::bulk, port_of_loop(one.channel),
                          wire::encode(one));
    }
  };
  send_back(ready.held_lists);
  send_back(ready.delivery_acks);
}

void LoopActor::hear(const PeerFrames& frames) {
  for (const std::string& bytes : frames.frames) {
    const Result<wire::LoopFrame> frame = wire::decode_loop_frame(bytes);
    if (!frame) {
      log_warning("node {:x}: {}", frames.from.value, frame.error().message);
      continue;
    }
    broker_.on_frame(*frame);
  }
}

// -- accepting connections, reporting stats, stopping

void LoopActor::accept(const AcceptedSockets& accepted) {
  for (const Accepted& socket : accepted.sockets) {
    auto& line = socket.listener->has_tls() ? tls_line_ : plain_line_;
    if (socket.from.own || line.enter(socket, broker_.now_ms())) serve(socket);
  }
}

void LoopActor::begin_handshakes() {
  const auto if_gone = [this](const Accepted& socket) { return end_if_gone(socket); };
  for (auto* line : {&tls_line_, &plain_line_}) {
    for (const Accepted& socket : line->end_round(broker_.now_ms(), if_gone)) serve(socket);
  }
  if (tls_line_.empty() && plain_line_.empty()) return;
  // More handshakes are waiting. Send ourselves an empty message to trigger another round, so that
  // open sockets are served in between.
  send(caf::actor_cast<caf::actor>(ctrl()), AcceptedSockets{});
}

bool LoopActor::end_if_gone(const Accepted& socket) {
  pollfd hang_up{.fd = socket.fd, .events = POLLRDHUP, .revents = 0};
  if (poll(&hang_up, 1, 0) != 1) return false;
  char sent[4096];
  const std::size_t size =
      socket.listener->has_tls()
          ? 0
          : std::max<ssize_t>(0, recv(socket.fd, sent, sizeof sent, MSG_PEEK | MSG_DONTWAIT));
  const bool is_all = size != sizeof sent;
  if (is_all && broker::is_only_connect({sent, size})) {
    ++abandoned_;
    drop(socket);
  } else {
    serve(socket);
  }
  return true;
}

void LoopActor::drop(const Accepted& socket) {
  close(socket.fd);
  closed();
}

void LoopActor::serve(const Accepted& socket) {
  const caf::actor made =
      spawn_pinned<ConnectionActor, caf::hidden + caf::lazy_init>(loop(), *this, socket);
  auto* session = static_cast<ConnectionActor*>(caf::actor_cast<caf::abstract_actor*>(made));
  session->start();
  broker_.add(session->connection());
}

void LoopActor::execute(const OperatorCommand& command) {
  const auto from = caf::actor_cast<caf::actor>(current_sender());
  admin::LoopQueries(broker_, view_, loop().index())
      .execute(command.command, [from, requester = command.requester](admin::Answer answer) {
        send_to(from, Commanded{requester, std::move(answer)});
      });
}

broker::LoopReport LoopActor::report() {
  log_.events().tell_left_out(node_.clock.now_ms());
  broker::LoopReport report = broker_.report(true);
  report.stats.push_back({"skald_handshakes_waiting",
                          "new sockets that wait for their turn to be read",
                          tls_line_.size() + plain_line_.size()});
  report.stats.push_back({"skald_handshakes_abandoned_total",
                          "new sockets whose clients gave up before their turn", abandoned_});
  report.events = log_.events().counts();
  return report;
}

void LoopActor::maybe_stopped() {
  if (!broker_.is_idle()) return;
  const auto asked = caf::actor_cast<caf::actor>(std::exchange(stop_asked_by_, nullptr));
  send_to(asked, Stopped{"loop actor " + std::to_string(loop().index())});
}

caf::actor spawn_loop_actor(Loop& loop, NodeState& node) {
  return spawn_pinned<LoopActor>(loop, node);
}

}  // namespace skald::actors
