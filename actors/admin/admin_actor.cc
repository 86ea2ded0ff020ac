#include "actors/admin/admin_actor.h"

#include <utility>

#include "actors/admin/spawn.h"
#include "actors/messages/admin.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/loop.h"
#include "actors/messages/sockets.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/setup/edits.h"
#include "mqtt/state/dist/route_snapshot.h"

namespace skald::actors {

void AdminActor::open() {
  host_.emplace(node_, loop().base(), [this] { input([] {}); });
  dispatcher_.emplace(view_, *host_);
  jobs_.emplace(node_, address());
  backups_.emplace(node_,
                   asking_as(address(), {admin::Origin::own_thread, "the schedule of [backup]"}));
  ticker_.emplace(loop().base(), 1000, [this] { input([this] { tick(); }); });
  const auto wake = [](evutil_socket_t, short, void* self) {
    auto& actor = *static_cast<AdminActor*>(self);
    actor.input([&actor] { actor.dispatcher_->wake(); });
  };
  pause_.reset(event_new(loop().base(), -1, 0, wake, this));
  if (fd_ < 0) return;
  socket_.emplace(loop().base(), fd_, node_.ctl,
                  [this](std::uint64_t connection, const std::string& bytes) {
                    input([&] { on_socket(connection, bytes); });
                  });
}

/// Ends all but the dispatcher, which other nodes may ask until this actor exits.
void AdminActor::close() {
  jobs_.reset();
  backups_.reset();
  socket_.reset();
  ticker_.reset();
  pause_.reset();
}

void AdminActor::on_exit() {
  close();
  dispatcher_.reset();
}

Handlers AdminActor::make_handlers() {
  open();
  const auto take = [this](auto& answer) { input([&] { dispatcher_->take(std::move(answer)); }); };
  return {[take](Commanded& done) { take(done); },
          [take](PartInfo& info) { take(info); },
          [take](ClusterInfo& info) { take(info); },
          [take](RangesInfo& info) { take(info); },
          [this](JournalWritten done) {
            input([&] { dispatcher_->on_journal_written(done.is_stored); });
          },
          [this](const setup::Edits& edits) { input([&] { dispatcher_->on_edits(edits); }); },
          [this](ApiAsked& asked) {
            const auto reply = [this, to = caf::actor_cast<caf::actor>(current_sender()),
                                number = asked.number](admin::Answer answer) {
              send(to, ApiAnswered{number, std::move(answer)});
            };
            const admin::Origin origin{admin::Origin::http, asked.by, asked.tenant};
            input([&] { dispatcher_->ask(std::move(asked.question), origin, reply); });
          },
          [this](ConsoleAsked& asked) {
            const auto reply = [answer = std::move(asked.answer)](admin::Answer one) {
              answer(admin::encode(std::move(one)));
            };
            input([&] {
              dispatcher_->ask(admin::decode_question(asked.question), asked.origin, reply);
            });
          },
          [this](ConsoleOpened& opened) {
            if (jobs_) jobs_->console_opened(opened.answer);
          },
          [this](const PeerFrames& frames) {
            for (const std::string& frame : frames.frames)
              input([&] { dispatcher_->on_frame(frames.from, frame); });
          },
          [this](const PeerChanged& change) {
            input([&] { dispatcher_->on_peer(change.node, change.connected); });
          },
          [this](Stop) {
            input([&] { dispatcher_->stop(); });
            close();
            return Stopped{name()};
          }};
}

void AdminActor::input(const std::function<void()>& what) {
  enter();
  // The network is created after this actor.
  if (node_.state().has_stores() && !std::exchange(listens_, true) && node_.network != nullptr)
    node_.network->listen(Port::admin, caf::actor_cast<caf::actor>(ctrl()));
  what();
  carry_out();
}

void AdminActor::tick() {
  if (socket_) socket_->tick();
  backups_->tick();
  jobs_->tick();
  host_->tick();
  dispatcher_->tick();
}

void AdminActor::on_socket(std::uint64_t connection, const std::string& bytes) {
  Result<admin::Question> question = admin::decode_question(bytes);
  const auto* client = question ? question->get_if<admin::OpenClient>() : nullptr;
  if (client != nullptr && dispatcher_->admits(*client)) return lend(connection, *client);
  dispatcher_->ask(std::move(question), {admin::Origin::socket, "skald ctl on this machine"},
                   [this, connection](admin::Answer answer) {
                     if (socket_) socket_->answer(connection, admin::encode(std::move(answer)));
                   });
}

/// Turns a connection of the socket into one for MQTT, and hands it to the acceptor.
void AdminActor::lend(std::uint64_t connection, const admin::OpenClient& client) {
  const int fd = socket_->hand_over(connection, admin::encode(admin::Done{"speak MQTT"}));
  OwnClient own{fd, auth::own_identity(auth::ClientKind::importer, client.tenant, client.user)};
  const auto id = static_cast<std::uint32_t>(client.subscription_id);
  if (!client.queue.empty()) own.queue = dist::InboxMatches::named(client.queue, id);
  if (fd >= 0) send(node_.acceptor, std::move(own));
}

/// Null unless the executor is an actor.
caf::actor AdminActor::actor_of(admin::Executor one) const {
  if (one.kind == admin::Executor::loop) return node_.loop_actors[one.index];
  if (one.kind == admin::Executor::store) return node_.stores[one.index];
  return one.kind == admin::Executor::cluster ? node_.cluster : nullptr;
}

void AdminActor::carry_out() {
  for (admin::Ready ready; !(ready = dispatcher_->take_ready()).empty();) {
    for (const std::string& line : ready.audit_lines) log_audit(line);
    if (ready.journal) send(node_.loop_actors.front(), WriteJournal{std::move(*ready.journal)});
    for (auto& [to, command] : ready.commands) {
      if (const caf::actor actor = actor_of(to)) {
        send(actor, std::move(command));
      } else if (jobs_) {
        jobs_->run(to.kind, std::move(command));
      }
    }
    for (auto& [to, wanted] : ready.parts) send(actor_of(to), std::move(wanted));
    for (const auto& [to, wanted] : ready.statuses) send(actor_of(to), wanted);
    for (auto& [changes, done] : ready.commits) {
      send(actor_of(admin::Executor::of(StoreKind::dist)),
           RecordsWanted{std::move(changes), address(), std::move(done)});
    }
    for (auto& [to, bytes] : ready.frames) {
      if (!node_.network->send(to, Channel::bulk, Port::admin, std::move(bytes)))
        dispatcher_->not_sent(to);
    }
    constexpr timeval kPause{0, 1000 * admin::Ready::kPauseMs};
    if (ready.pauses && pause_) event_add(pause_.get(), &kPause);
  }
}

caf::actor spawn_admin(Loop& control, NodeState& node) {
  if (node.options.node.data_dir.empty()) return spawn_pinned<AdminActor>(control, node, -1);
  const Result<int> fd = admin::Socket::listen_in(node.options.node.data_dir);
  if (!fd) log_warning("`skald ctl` cannot reach this node: {}", fd.error().message);
  return spawn_pinned<AdminActor>(control, node, fd ? *fd : -1);
}

}  // namespace skald::actors
