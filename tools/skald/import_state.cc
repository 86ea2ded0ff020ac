#include "tools/skald/import_state.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include "config/file.h"
#include "config/keys.h"
#include "mqtt/access/auth/load_directory.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/operations/users.h"
#include "mqtt/protocol/codec/reasons.h"
#include "tools/skald/ctl.h"
#include "tools/skald/local_client.h"
#include "tools/skald/private_node.h"
#include "tools/skald/service_user.h"

namespace skald::tools {

namespace {

namespace fs = std::filesystem;
using mosquitto::Database;
using mosquitto::QueuedMessage;
using mosquitto::StoredMessage;
using mosquitto::StoredSession;

/// The number of sessions imported in parallel, so that they can share disk syncs. Each uses a
/// connection to the admin socket, so this must be below admin::Socket::kConnectionsMax.
constexpr std::size_t kAtOnce = 12;
/// The maximum numbers of unanswered SUBSCRIBE and PUBLISH packets on one connection.
constexpr std::size_t kSubscribesOpen = 100;
constexpr std::size_t kPublishesOpen = 500;

codec::PublishHead head_of(const StoredMessage& message, codec::QoS qos, bool retain) {
  return {.topic = message.topic,
          .forward_properties = message.properties,
          .subscription_ids = {},
          .message_expiry_s = {},
          .qos = qos,
          .retain = retain};
}

struct Counts {
  std::size_t retained = 0;
  std::size_t sessions = 0;
  std::size_t subscriptions = 0;
  std::size_t queued = 0;
  std::size_t open = 0;     // QoS 2 publishes from clients that still await PUBREL
  std::size_t expired = 0;  // messages and sessions skipped because they have expired
  std::size_t refused = 0;  // messages and subscriptions that the node refused
  std::size_t newer = 0;    // retained messages skipped because the node has one for the topic
  std::size_t met = 0;      // sessions whose client has already connected to the node
  std::size_t clean = 0;    // of those, clients that have reconnected with a clean session

  void add(const Counts& other) {
    for (const auto count : {&Counts::sessions, &Counts::subscriptions, &Counts::queued,
                             &Counts::expired, &Counts::refused, &Counts::met, &Counts::clean}) {
      this->*count += other.*count;
    }
  }
};

/// The state that clients have created on the running node. It is newer than the imported state.
struct Present {
  std::set<std::string> topics;  // the default tenant's topics with a retained message
  // The sessions that exist on the node. The value is true if the session is persistent.
  std::map<admin::ClientName, bool> sessions;
};

template <class Page>
Result<Page> ask(const std::string& data_dir, admin::Question question) {
  return admin::expect<Page>(ask_by_socket(data_dir, std::move(question)));
}

Result<Present> look_at(const std::string& data_dir) {
  Present present;
  admin::ListRetained retained{
      .tenant = std::string(auth::kDefaultTenant), .filter = {}, .after = {}, .limit = 0};
  for (bool more = true; more;) {
    const auto page = ask<admin::Retained>(data_dir, retained);
    SKALD_RETURN_IF_ERROR(page);
    for (const admin::RetainedMessage& one : page->messages) present.topics.insert(one.topic);
    more = page->more && !page->messages.empty();
    if (more) retained.after = page->messages.back().topic;
  }
  admin::ListClients clients;
  clients.limit = admin::kRowsMax;
  for (bool more = true; more;) {
    const auto page = ask<admin::Clients>(data_dir, clients);
    SKALD_RETURN_IF_ERROR(page);
    for (const admin::ClientInfo& one : page->clients) present.sessions[one.name] = one.persistent;
    more = page->more && !page->clients.empty();
    if (more) clients.after = page->clients.back().name;
  }
  return present;
}

class StateMover {
 public:
  StateMover(const Database& database, const config::Options& options, const auth::Directory& users,
             const Present& present)
      : database_(database), options_(options), users_(users), present_(present) {}

  Status run() {
    SKALD_RETURN_IF_ERROR(publish_retained());
    SKALD_RETURN_IF_ERROR(at_once(&StateMover::move));
    // Finally, resend the QoS 2 publishes that still await PUBREL. This step comes last so that
    // they reach the imported subscriptions.
    SKALD_RETURN_IF_ERROR(each(&StateMover::send_again, 0, 1));
    for (const auto& [id, session] : database_.sessions) counts_.expired += expiry_of(session) == 0;
    return {};
  }

  const Counts& counts() const { return counts_; }

 private:
  using Step = Status (StateMover::*)(const std::string& id, const StoredSession& session);

  /// Runs `step` on the unexpired sessions at the indexes `first`, `first` + `every`, and so on.
  Status each(Step step, std::size_t first, std::size_t every) {
    std::size_t number = 0;
    for (const auto& [id, session] : database_.sessions) {
      if (number++ % every != first || expiry_of(session) == 0) continue;
      if (Status done = (this->*step)(id, session); !done) {
        return Error{"session " + config::escaped(id) + ": " + done.error().message};
      }
    }
    return {};
  }

  Status at_once(Step step) {
    std::vector<std::unique_ptr<StateMover>> movers;
    std::vector<Status> results(kAtOnce);
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < kAtOnce; ++i) {
      movers.push_back(std::make_unique<StateMover>(database_, options_, users_, present_));
      threads.emplace_back([mover = movers.back().get(), result = &results[i], step, i] {
        *result = mover->each(step, i, kAtOnce);
      });
    }
    for (std::thread& thread : threads) thread.join();
    for (std::size_t i = 0; i < kAtOnce; ++i) {
      if (!results[i]) return results[i];
      counts_.add(movers[i]->counts_);
    }
    return {};
  }

  /// The session's remaining lifetime in seconds; 0 if it has expired.
  std::uint32_t expiry_of(const StoredSession& session) const {
    if (session.expires_at_s != 0) {
      return static_cast<std::uint32_t>(std::max<std::int64_t>(session.expires_at_s - now_s_, 0));
    }
    if (session.expiry_s != mosquitto::kNeverExpires) return session.expiry_s;
    const std::int64_t configured = options_.mqtt.v3_session_expiry_s;
    return configured <= 0 ? mosquitto::kNeverExpires : static_cast<std::uint32_t>(configured);
  }

  /// Looks up a stored message by key. If it has expired, counts that and returns null.
  const StoredMessage* message_of(std::uint64_t key) {
    const StoredMessage& message = database_.messages.at(key);
    if (message.expires_s == 0 || message.expires_s > now_s_) return &message;
    ++counts_.expired;
    return nullptr;
  }

  /// Looks up a user that an operator has added. Returns null if there is none with this name.
  auth::IdentityRef stored_user(const std::string& login) const {
    const auto identity = auth::make_identity(auth::claims_of_login(login));
    const auto found = admin::expect<admin::Users>(
        ask_by_socket(options_.node.data_dir, admin::ListUsers{{{.prefix = login, .limit = 1}}}));
    const bool exists = identity && found && !found->users.empty() &&
                        found->users[0].name == auth::spelled_out(login);
    return exists ? std::make_shared<const auth::Identity>(*identity) : nullptr;
  }

  /// The identity under which the node knows the session's owner.
  auth::IdentityRef owner_of(const StoredSession& session) const {
    const auto is_on = [&](config::Anonymous kind) {
      return std::ranges::any_of(options_.listeners, [&](const config::Listener& listener) {
        return listener.port == session.port && listener.anonymous == kind;
      });
    };
    if (is_on(config::Anonymous::unrestricted)) return users_.unrestricted();
    if (session.user.empty() || is_on(config::Anonymous::always)) return users_.anonymous();
    const auth::Account* account = users_.by_login(session.user);
    auth::IdentityRef identity = account != nullptr ? account->identity : nullptr;
    if (!identity) identity = stored_user(session.user);
    for (const auth::Voucher voucher : {auth::kByCertificate, auth::kByKey, auth::kByToken,
                                        auth::kByService, auth::kByDatabase}) {
      if (!identity) identity = users_.identify({.credential = voucher, .user = session.user});
    }
    // Treat the user as anonymous if no account, certificate, token or HTTP service identifies it.
    return identity != nullptr ? identity : users_.anonymous();
  }

  /// Connects in place of the session's real client. This connection receives at most one message
  /// and never acknowledges it, so all messages stay queued.
  LocalClient open(const std::string& id, const StoredSession& session) const {
    codec::Connect connect;
    connect.version = codec::Version::v5;
    connect.client_id = id;
    connect.clean_start = false;
    connect.session_expiry_s = expiry_of(session);
    connect.receive_maximum = 1;
    const auth::IdentityRef owner = owner_of(session);
    return {options_.node.data_dir, {.tenant = owner->tenant, .user = owner->user}, connect};
  }

  /// Connects with a clean session; the node assigns the client id.
  LocalClient open(const admin::OpenClient& as) const {
    codec::Connect connect;
    connect.version = codec::Version::v5;
    return {options_.node.data_dir, as, connect};
  }

  void publish(LocalClient& client, const StoredMessage& message, codec::QoS qos, bool retain) {
    codec::PublishHead head = head_of(message, qos, retain);
    if (message.expires_s != 0) {
      head.message_expiry_s = static_cast<std::uint32_t>(message.expires_s - now_s_);
    }
    client.mqtt().request(head, message.payload);
    client.await_room(kPublishesOpen - 1);
  }

  /// Waits for all answers and disconnects the client. Requests that the node refused are
  /// subtracted from `count` and added to counts_.refused.
  Status finish(LocalClient& client, std::uint32_t expiry_s, std::size_t& count) {
    const Status status = client.finish(expiry_s);
    count -= client.refused();
    counts_.refused += client.refused();
    return status;
  }

  Status publish_retained() {
    LocalClient client = open({});
    for (const std::uint64_t key : database_.retained) {
      const StoredMessage* message = message_of(key);
      if (message == nullptr) continue;
      const bool is_newer = present_.topics.contains(std::string(message->topic));
      if (!is_newer) publish(client, *message, message->qos, true);
      ++(is_newer ? counts_.newer : counts_.retained);
    }
    return finish(client, 0, counts_.retained);
  }

  static bool is_due(const QueuedMessage& queued, const StoredMessage& message) {
    return queued.progress != mosquitto::Progress::received && !message.topic.starts_with('$');
  }

  /// Imports one session. If the client already has a persistent session on the node, imports only
  /// the queued messages. If it has a transient one, imports nothing.
  Status move(const std::string& id, const StoredSession& session) {
    const std::string tenant = owner_of(session)->tenant;
    const auto here = present_.sessions.find({tenant, id});
    if (here != present_.sessions.end()) {
      ++counts_.met;
      if (here->second) return fill(tenant, id, session);
      ++counts_.clean;
      return {};
    }
    LocalClient client = open(id, session);
    if (!client.status()) return client.status();
    // The session already exists if its real client has connected since the import began.
    const bool is_new = client.mqtt().link.fresh;
    SKALD_RETURN_IF_ERROR(fill(tenant, id, session));
    for (std::size_t i = 0; is_new && i < session.subscriptions.size(); ++i) {
      client.mqtt().request(session.subscriptions[i]);
      client.await_room(kSubscribesOpen - 1);
      ++counts_.subscriptions;
    }
    ++(is_new ? counts_.sessions : counts_.met);
    return finish(client, expiry_of(session), counts_.subscriptions);
  }

  /// Fills the session's queue. Uses one connection for each run of messages with the same
  /// subscription identifier.
  Status fill(const std::string& tenant, const std::string& id, const StoredSession& session) {
    for (auto at = session.queue.begin(); at != session.queue.end();) {
      const auto end = std::find_if(at, session.queue.end(), [at](const QueuedMessage& one) {
        return one.subscription_id != at->subscription_id;
      });
      SKALD_RETURN_IF_ERROR(put(tenant, id, std::span(at, end)));
      at = end;
    }
    return {};
  }

  Status put(const std::string& tenant, const std::string& id, std::span<const QueuedMessage> row) {
    LocalClient client =
        open({.tenant = tenant, .queue = id, .subscription_id = row.front().subscription_id});
    for (const QueuedMessage& queued : row) {
      const StoredMessage* message = message_of(queued.message);
      if (message == nullptr || !is_due(queued, *message)) continue;
      // Publish with at least QoS 1, because QoS 0 is not queued for an offline client.
      publish(client, *message, std::max(queued.qos, codec::QoS::at_least_once), false);
      ++counts_.queued;
    }
    return finish(client, 0, counts_.queued);
  }

  /// Resends the client's unreleased QoS 2 publishes with their original packet ids, so that its
  /// own retransmissions are recognised as duplicates.
  Status send_again(const std::string& id, const StoredSession& session) {
    if (session.incoming.empty()) return {};
    if (present_.sessions.contains({owner_of(session)->tenant, id}))
      return {};  // the client resends them itself
    LocalClient client = open(id, session);
    for (const QueuedMessage& queued : session.incoming) {
      const StoredMessage* message = message_of(queued.message);
      if (message == nullptr || queued.packet_id == 0) continue;
      codec::PublishHead head = head_of(*message, codec::QoS::exactly_once, message->retain);
      head.packet_id = queued.packet_id;
      client.mqtt().send(head, message->payload);
      const client::Event answer = client.await(client::Event::Kind::ack);
      ++(codec::is_error(answer.reason) ? counts_.refused : counts_.open);
    }
    return client.finish(expiry_of(session));
  }

  const Database& database_;
  const config::Options& options_;
  const auth::Directory& users_;
  const Present& present_;
  const std::int64_t now_s_ = std::time(nullptr);
  Counts counts_;
};

void print_counts(const Counts& counts, const Database& database, double seconds) {
  std::fprintf(stderr,
               "%zu retained messages, %zu sessions with %zu subscriptions and %zu queued messages "
               "were imported in %.1f s\n",
               counts.retained, counts.sessions, counts.subscriptions, counts.queued, seconds);
  const std::pair<std::size_t, const char*> others[] = {
      {counts.open, "QoS 2 publishes wait for the PUBREL of their client"},
      {counts.expired, "messages or sessions had expired"},
      {counts.newer, "retained messages were left out: the node has newer ones on their topics"},
      {counts.met,
       "clients had already reconnected and keep their new sessions; their queued messages were "
       "added"},
      {counts.clean, "of these have clean sessions, so their messages were left out"},
      {counts.refused, "messages or subscriptions WERE REFUSED by the node"},
      {database.skipped, "entries of the database are invalid, and were left out"}};
  for (const auto& [count, what] : others) {
    if (count > 0) std::fprintf(stderr, "%zu %s\n", count, what);
  }
  if (!database.damage.empty()) {
    std::fprintf(stderr, "THE DATABASE IS DAMAGED, and was read up to %s\n",
                 database.damage.c_str());
  }
}

Status move_all(const Database& database, const config::Options& options) {
  const auto users = auth::load_directory(options, config::read_account_file, 0, 0);
  SKALD_RETURN_IF_ERROR(users);
  const auto begun = std::chrono::steady_clock::now();
  const Result<Present> present = look_at(options.node.data_dir);
  SKALD_RETURN_IF_ERROR(present);
  StateMover mover(database, options, **users, *present);
  SKALD_RETURN_IF_ERROR(mover.run());
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  print_counts(mover.counts(), database, took.count());
  if (mover.counts().refused > 0) return Error{"not everything could be imported"};
  return {};
}

}  // namespace

Status import_state(const Database& database, const config::Options& options) {
  const std::string& directory = options.node.data_dir;
  if (directory.empty())
    return Error{"the configuration has no [node] data_dir to import into; say --data"};
  if (ask_by_socket(directory, admin::ShowStatus{})) return move_all(database, options);
  std::error_code failed;
  if (fs::exists(directory, failed) && !fs::is_empty(directory, failed)) {
    return Error{
        directory +
        ": holds data already. Start its node, and import again while it runs; or move the "
        "directory away"};
  }
  const FutureOwner owner = owner_of(directory);
  PrivateNode node;
  SKALD_RETURN_IF_ERROR(node.start(directory, options.node.founding_level));
  const Status moved = move_all(database, options);
  const Status stopped = node.stop();
  if (!moved)
    return Error{moved.error().message + "\n" + directory + " is not complete: delete it"};
  return stopped ? give_to(owner, directory) : stopped;
}

}  // namespace skald::tools
