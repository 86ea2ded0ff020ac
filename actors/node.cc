#include "actors/node.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <caf/send.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <functional>
#include <thread>

#include "actors/acceptor.h"
#include "actors/admin/admin_actor.h"
#include "actors/bridge/bridges.h"
#include "actors/capacity.h"
#include "actors/certificates_in_force.h"
#include "actors/cluster/membership.h"
#include "actors/core_actors.h"
#include "actors/entropy.h"
#include "actors/gatekeeper.h"
#include "actors/logging.h"
#include "actors/loop/post_office.h"
#include "actors/loop/ticker.h"
#include "actors/monitor/monitor.h"
#include "actors/node_lines.h"
#include "actors/route_keeper_actor.h"
#include "actors/rules_in_force.h"
#include "actors/signals.h"
#include "actors/store/background.h"
#include "actors/store/disk_watch.h"
#include "actors/store/log_writer.h"
#include "actors/store/node_files.h"
#include "actors/store/open_stores.h"
#include "actors/store/store_actor.h"
#include "config/file.h"
#include "kv/store/data_directory.h"
#include "kv/store/files.h"
#include "kv/timing.h"
#include "mqtt/auth/load_directory.h"

namespace skald::actors {

namespace {

caf::actor_system_config& configure(caf::actor_system_config& config, std::size_t workers) {
  config.add_message_types<caf::id_block::skald>();
  // The default `stealing` policy polls: 33 % of a core at 100 messages/s (design.md section 3).
  config.set("scheduler.policy", caf::atom("sharing"));
  config.set("scheduler.max-threads", workers);
  config.set("scheduler.max-throughput", std::size_t{64});
  return config;
}

/// For main to return; with a log that nobody takes, the end itself.
int ended(int exit_code) {
  if (!write_last_lines()) std::_Exit(exit_code);
  return exit_code;
}

class Node {
 public:
  explicit Node(const config::Options& options)
      : capacity_(capacity_for(options)),
        system_(configure(config_, capacity_.workers)),
        core_(system_) {
    state_.options = options;
    state_.life = {NodeId{random_u64()}, LifeNumber{state_.clock.now_ms()}};
    state_.seed = random_u64();
    state_.receivers.seed(state_.seed);
    state_.connections = std::vector<std::atomic<std::uint64_t>>(capacity_.loops);
    state_.retained_held = std::vector<std::atomic<std::uint64_t>>(capacity_.loops);
    for (auto& held : state_.retained_held) held = ~std::uint64_t{0};
    state_.queue_memory.max = capacity_.queue_bytes_max;
    state_.connections_max = capacity_.connections_max;
  }

  Status start() {
    auto users = load_users(state_.options);
    if (!users) return users.error();
    state_.users = std::move(*users);
    rules_.begin();
    log_warnings(state_.users->warnings());
    log_who_is_let_in(*state_.users, state_.options);
    if (Status made = certificates_.begin(); !made) return made;
    auto sockets = state_.listeners.open();
    if (!sockets) return sockets.error();
    auto admin = state_.listeners.open_admin();
    if (!admin) return admin.error();
    if (Status opened = open_directory(); !opened) return opened;
    const bool clustered = state_.options.cluster.port != 0;
    if (clustered) {
      // They can be opened. Clients that connect while this node waits are better off elsewhere.
      for (const net::ListeningSocket& socket : *sockets) net::close_listening(socket);
      start_monitor(std::move(*admin));
      if (Status found = membership_.find(*control_loop_, *data_, certificates_.of_cluster());
          !found) {
        return found;
      }
    }
    if (Status opened = open_stores(); !opened) return opened;
    if (!begin_life() || !wait_for_voters()) {
      // Nobody was served, nothing acknowledged: there is nothing to end in order.
      const bool told = told_to_end();
      if (told) spdlog::warn("told to end before this node served; {}", state_.waits_for.get());
      std::_Exit(ended(told ? 0 : 1));
    }
    watch_disk();
    if (clustered) sockets = open_again();
    if (!sockets) return sockets.error();
    const std::vector<net::ListeningSocket> named = *sockets;
    spawn_all(std::move(*sockets));
    state_.answered_us = Clock::monotonic_us();
    if (!monitor_) start_monitor(std::move(*admin));
    state_.waits_for.set({});
    for (auto& loop : loops_) loop->start();
    state_.all_up = true;
    for (const net::ListeningSocket& socket : named) {
      spdlog::info(
          "Skald listens on {} for {} (node {}, pid {}, {} loops, {} workers, at most {} "
          "connections: {} file descriptors)",
          net::name_of(socket), socket.listener->speaks(), state_.options.node.name, getpid(),
          loops_.size(), capacity_.workers, state_.connections_max, capacity_.descriptors);
    }
    return {};
  }

  /// Takes all settings that can change without a restart, or none of them when anything is wrong.
  /// Returns when it holds everywhere.
  void reload(const Reload& read) {
    auto config = read();
    auto users = config ? load_users(config->options) : Result<auth::DirectoryRef>(config.error());
    if (!users) {
      log_errors("reload: the old configuration is kept: ", users.error().message);
      return;
    }
    if (const Status renewed = certificates_.renew(config->options); !renewed) {
      log_errors("reload: the old configuration is kept: ", renewed.error().message);
      return;
    }
    log_warnings(config->warnings);
    log_waiting_for_restart(state_.options, config->options);
    const NewRules rules{std::move(*users),
                         std::make_shared<const config::Options>(std::move(config->options))};
    set_log_level(rules.options->log.level);
    log_warnings(rules.users->warnings());
    core_.send(monitor_, rules);
    rules_.set(rules.users, rules.options);
    bridges_.set(*rules.options, acceptor_);
    spdlog::info("reload: {} users, {} tenants", rules.users->size(),
                 rules.options->tenants.size());
    log_who_is_let_in(*rules.users, state_.options);  // its listeners are those of the start
  }

  bool lives() const { return state_.lives(); }

  /// start() has failed, but will not when the node begins anew.
  bool left_own_cluster() const { return membership_.left_own_cluster(); }

  /// Ends the actors that run while a node waits for others.
  bool stop_waiting() {
    std::vector<caf::actor> running = observers();
    running.push_back(state_.cluster);
    if (!core_.stop(running, [] {})) return false;
    for (const caf::actor& actor : running) {
      caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    }
    if (!core_.wait_for_end()) return false;
    membership_.close();
    monitor_ = nullptr;
    state_.admin = nullptr;
    control_loop_->stop();
    return true;
  }

  /// The cluster has ended this node's life, or surely will.
  bool must_begin_anew() const {
    const std::uint64_t until_us = state_.life_until_us;
    return state_.life_ended ||
           (until_us != 0 && Clock::monotonic_us() > until_us + timing::kKeepClientsUs);
  }

  /// For the log.
  const char* why_anew() const {
    if (state_.life_ended) return "the cluster has ended this life of the node";
    return "this node has stood still, or reaches no majority of its cluster; if most nodes are "
           "lost for good, see `skald ctl recover`";
  }

  /// True when everyone ended in time.
  bool stop() {
    const std::vector<caf::actor> bridges = bridges_.actors();
    if (!stop_and_wait(bridges) || !stop_and_wait(observers())) return false;
    for (const caf::actor& one : bridges) {
      caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    }
    // The order is the design: no new clients, then the clients, then the actors that they need.
    if (!stop_and_wait({acceptor_})) return false;
    hand_over();
    if (!stop_post_offices()) return false;
    caf::anon_send_exit(state_.gatekeeper, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(state_.route_keeper, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(acceptor_, caf::exit_reason::user_shutdown);
    for (const caf::actor& one : observers()) {
      caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    }
    for (const caf::actor& office : state_.post_offices) {
      caf::anon_send_exit(office, caf::exit_reason::user_shutdown);
    }
    if (!stop_and_wait(stores())) return false;
    for (const caf::actor& store : stores()) {
      caf::anon_send_exit(store, caf::exit_reason::user_shutdown);
    }
    if (state_.cluster) {
      if (!stop_and_wait({state_.cluster})) return false;
      caf::anon_send_exit(state_.cluster, caf::exit_reason::user_shutdown);
    }
    if (!core_.wait_for_end()) return false;
    membership_.close();
    bridges_.close();
    acceptor_ = nullptr;
    state_.acceptor = nullptr;
    monitor_ = nullptr;
    state_.admin = nullptr;
    state_.post_offices.clear();
    state_.route_keeper = nullptr;
    state_.gatekeeper = nullptr;
    state_.stores = {};
    background_.stop();
    control_loop_->stop();
    for (auto& loop : loops_) loop->stop();
    for (auto& loop : store_loops_) loop->stop();
    log_writer_->stop();
    const store::LogCounters log = log_writer_->log().counters();
    spdlog::info("log: {} synced writes, {} entries, {} bytes", log.commits, log.entries,
                 log.bytes);
    return true;
  }

  /// The unexpected end of a core actor, if there was one: its name, or empty. Call five times a
  /// second.
  std::string look() {
    caf::anon_send(state_.route_keeper, Tick{});
    watch_disk();
    membership_.watch_directory();
    rules_.look();
    certificates_.look();
    queue_watch_.look(state_.queue_memory);
    return core_.look([this](const MembersMet& members) { membership_.keep(members); },
                      [this](const NodesRemoved& removed) { membership_.keep(removed); });
  }

 private:
  Result<auth::DirectoryRef> load_users(const config::Options& options) {
    return auth::load_directory(options, config::read_account_file, state_.seed, ++rules_version_);
  }

  std::vector<caf::actor> stores() const {
    std::vector<caf::actor> all;
    for (const StoreKind kind : kStoreKinds) all.push_back(state_.stores[index(kind)]);
    return all;
  }
  static std::size_t index(StoreKind kind) { return static_cast<std::size_t>(kind); }

  Status open_directory() {
    if (state_.options.node.data_dir.empty()) return {};
    auto opened =
        store::DataDirectory::open(files_, state_.options.node.data_dir, NodeId{random_u64()});
    if (!opened) return opened.error();
    data_ = std::move(*opened);
    state_.life.node = data_->node();
    return {};
  }

  /// Certificates may have been renewed while this node waited for its cluster.
  Result<std::vector<net::ListeningSocket>> open_again() {
    if (Status renewed = certificates_.renew(state_.options); !renewed) return renewed.error();
    return state_.listeners.open();
  }

  void start_monitor(std::optional<net::ListeningSocket> admin) {
    control_loop_ = std::make_unique<Loop>(system_, 0, "control");
    if (admin) {
      spdlog::info("{}://{}/ for operators, /metrics",
                   admin->listener->has_tls() ? "https" : "http", net::name_of(*admin));
    }
    monitor_ = spawn_pinned<Monitor>(*control_loop_, state_, std::move(admin));
    core_.watch(monitor_);
    state_.admin = spawn_admin(*control_loop_, state_);
    core_.watch(state_.admin);
    control_loop_->start();
  }

  /// Those that run from the start of the control loop on.
  std::vector<caf::actor> observers() const { return {monitor_, state_.admin}; }

  /// A node of a cluster begins anew when its disk has failed. It must not end then, because no
  /// service manager starts a node that has refused its data. False: waiting does not help.
  bool wait_for_disk(const Error& error) {
    if (!store::is_refusal_of_disk(error) || told_to_end()) return false;
    if (state_.waits_for.set("waiting for a disk that accepts writes")) {
      spdlog::error("{}; trying again every second", error.message);
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
    return true;
  }

  Status open_stores() {
    auto opened = actors::open_stores(state_, data_.get(), background_);
    while (!opened && state_.network != nullptr && wait_for_disk(opened.error())) {
      opened = actors::open_stores(state_, data_.get(), background_);
    }
    if (!opened) return opened.error();
    log_writer_ = std::move(opened->log);
    log_writer_->start();
    background_.start();
    for (const auto& setup : opened->setups) {
      setup->main = core_.address();
      const StoreKind kind = setup->service->kind();
      const auto number = static_cast<std::uint16_t>(kind);
      store_loops_.push_back(
          std::make_unique<Loop>(system_, number, std::string("store ") + store_name(kind)));
      caf::actor& store = state_.stores[number];
      store = spawn_pinned<StoreActor>(*store_loops_.back(), state_, setup);
      core_.watch(store);
    }
    for (auto& loop : store_loops_) loop->start();
    state_.stores_up = true;
    return {};
  }

  /// Waits until every range leads. The earlier life of this node ends everywhere before this one
  /// serves. As long as the disk refuses, this waits, for a disk with room or for a signal to end.
  bool begin_life() {
    LifeNumber ended;
    std::uint64_t stamp_us = 0;
    const bool ready = wait_for_stores<StoreReady>([&](StoreReady& store) {
      stamp_us = std::max(stamp_us, store.stamp_us);
      ended = std::max(ended, store.ended);
      state_.ranges[index(store.store)] = std::move(store.ranges);
    });
    if (!ready) return false;
    if (state_.founds.exchange(false) && state_.network != nullptr) {
      if (const Status settled = membership_.settle(); !settled) {
        log_errors("", settled.error().message);
        return false;
      }
    }
    // Stamps only grow: with a clock behind them nothing would expire until it had caught up.
    if (const std::uint64_t behind_us = state_.clock.not_before(stamp_us); behind_us > 1'000'000) {
      spdlog::warn(
          "the clock is {} s behind the newest stored time; continuing from the stored time",
          behind_us / 1'000'000);
    }
    state_.clock.settle();
    state_.life.number = LifeNumber{std::max(state_.clock.now_ms(), ended.value + 2)};
    const Life before{state_.life.node, LifeNumber{state_.life.number.value - 1}};
    for (const caf::actor& store : stores()) core_.send(store, EndLifeEverywhere{before});
    return wait_for_stores<EndLifeEverywhere>([](EndLifeEverywhere&) {});
  }

  /// What a client is told is kept has to survive the loss of a node, also in the first second of a
  /// cluster. A removed node waits for ever: with other removed ones it could have a majority.
  bool wait_for_voters() {
    const std::uint64_t give_up_us = Clock::monotonic_us() + timing::kWaitForVotersUs;
    while (state_.network != nullptr && (!state_.ranges_have_voters || state_.is_removed)) {
      membership_.watch_directory();
      if (told_to_end()) return false;
      if (Clock::monotonic_us() > give_up_us && !state_.is_removed) {
        spdlog::warn(
            "cluster: some ranges still have too few voters after {} s; this node serves, but no "
            "other node may stop or lose its disk now (`skald ctl ranges` shows the voters)",
            timing::kWaitForVotersUs / 1'000'000);
        return true;
      }
      core_.take_mail(
          std::chrono::milliseconds(20),
          [this](const MembersMet& members) { membership_.keep(members); },
          [this](const NodesRemoved& removed) { membership_.keep(removed); });
    }
    return true;
  }

  template <class Message>
  bool wait_for_stores(const std::function<void(Message&)>& each) {
    for (std::size_t left = std::size(kStoreKinds); left > 0;) {
      core_.take_mail(
          std::chrono::milliseconds(200),
          [&](Message& message) {
            --left;
            each(message);
          },
          [this](const MembersMet& members) { membership_.keep(members); },
          [this](const NodesRemoved& removed) { membership_.keep(removed); });
      membership_.watch_directory();
      if (told_to_end()) return false;
    }
    return true;
  }

  void watch_disk() { disk_watch_.look(state_, *log_writer_); }

  void spawn_all(std::vector<net::ListeningSocket> sockets) {
    state_.gatekeeper = system_.spawn(gatekeeper, &state_);
    core_.watch(state_.gatekeeper);
    state_.route_keeper = system_.spawn(route_keeper, &state_);
    core_.watch(state_.route_keeper);
    for (std::size_t i = 0; i < state_.connections.size(); ++i) {
      loops_.push_back(std::make_unique<Loop>(system_, static_cast<std::uint16_t>(i)));
      state_.post_offices.push_back(spawn_pinned<PostOffice>(*loops_.back(), state_));
      core_.watch(state_.post_offices.back());
    }
    acceptor_ = spawn_pinned<Acceptor>(*loops_.front(), state_, std::move(sockets));
    core_.watch(acceptor_);
    state_.acceptor = acceptor_;
    bridges_.set(state_.options, acceptor_);
    for (const caf::actor& store : stores()) {
      core_.send(store, NodeServes{state_.life, state_.post_offices, state_.route_keeper});
    }
  }

  /// Other nodes lead the ranges from now on. So their clients do not wait for elections, and those
  /// here detach as usual.
  void hand_over() {
    if (state_.network == nullptr) return;
    core_.send(state_.cluster, HandOver{});
    for (const caf::actor& store : stores()) core_.send(store, HandOver{});
    const std::uint64_t give_up_us = Clock::monotonic_us() + timing::kAwaitHandOverUs;
    for (std::size_t left = std::size(kStoreKinds) + 1;
         left > 0 && Clock::monotonic_us() < give_up_us;) {
      core_.take_mail(std::chrono::milliseconds(20), [&left](HandedOver) { --left; });
    }
  }

  /// Sessions detach from their inboxes on the way out. The node waits for that only while it can
  /// be committed; otherwise the state is as after a crash. Nothing of an ended life is committed.
  bool stop_post_offices() {
    const std::uint64_t patience_us = must_begin_anew() ? 0 : timing::kKeepClientsUs;
    const std::uint64_t give_up_us = Clock::monotonic_us() + patience_us;
    return core_.stop(state_.post_offices, [this, give_up_us] {
      watch_disk();
      if (state_.network != nullptr && Clock::monotonic_us() > give_up_us) {
        state_.disk_failing = true;
      }
    });
  }

  bool stop_and_wait(const std::vector<caf::actor>& actors) {
    return core_.stop(actors, [this] { watch_disk(); });
  }

  const Capacity capacity_;
  NodeFiles files_;
  std::unique_ptr<store::DataDirectory> data_;  // absent: everything in memory
  caf::actor_system_config config_;
  caf::actor_system system_;
  NodeState state_;
  std::vector<std::unique_ptr<Loop>> loops_;
  std::vector<std::unique_ptr<Loop>> store_loops_;
  std::unique_ptr<LogWriter> log_writer_;
  Background background_;
  std::unique_ptr<Loop> control_loop_;
  caf::actor acceptor_;
  caf::actor monitor_;
  std::uint64_t rules_version_ = 0;
  CertificatesInForce certificates_{state_};
  DiskWatch disk_watch_;
  QueueWatch queue_watch_;
  CoreActors core_;
  RulesInForce rules_{state_, core_};
  Membership membership_{system_, state_, core_};
  Bridges bridges_{system_, state_, core_};
};

/// Serves until a signal ends it (false), or until the node has to begin anew.
bool serve(Node& node, const Reload& reload, ServiceManager& manager) {
  while (!node.must_begin_anew()) {
    const int signal = next_signal(std::chrono::milliseconds(until_beat_us(200) / 1000 + 1));
    if (signal == SIGTERM || signal == SIGINT) return false;
    if (signal == SIGHUP) {
      manager.reloading();
      reopen_log();
      node.reload(reload);
      manager.ready();
    } else if (signal == SIGRTMIN) {
      reopen_log();
      spdlog::info("SIGRTMIN: log file reopened");
    } else if (signal > 0) {
      spdlog::info("{}: ignored; use SIGHUP to reload the configuration and reopen the log file",
                   signal == SIGUSR1 ? "SIGUSR1" : "SIGUSR2");
    }
    if (node.lives()) manager.alive();
    const std::string dead = node.look();
    if (dead.empty()) continue;
    spdlog::critical("{} ended unexpectedly", dead);
    write_last_lines();
    std::abort();
  }
  return true;
}

}  // namespace

int run_node(const config::Loaded& config, const Reload& reload, const Supervision& supervision) {
  hold_signals();
  config::Options options = config.options;
  if (const Status logs = start_logging(options.log, options.node.name); !logs) {
    std::fprintf(stderr, "%s\n", logs.error().message.c_str());
    return 1;
  }
  log_warnings(config.warnings);
  ServiceManager manager(supervision);
  for (bool again = true; again;) {
    Node node(options);
    if (const Status started = node.start(); !started) {
      if (node.left_own_cluster() && node.stop_waiting()) continue;
      log_errors("", started.error().message);
      const int code = ended(told_to_end() ? 0 : 1);  // to end is no failure
      // Nobody was served: threads that wait for other nodes need no orderly end.
      if (options.cluster.port != 0) std::_Exit(code);
      return code;
    }
    manager.ready();
    again = serve(node, reload, manager);
    if (again) {
      spdlog::warn("closing all clients, to begin anew: {}", node.why_anew());
    } else {
      manager.stopping();
      spdlog::info("stopping");
    }
    if (!node.stop()) {
      spdlog::critical("did not stop in time");
      write_last_lines();
      std::abort();
    }
    if (!again) break;
    if (auto fresh = reload()) options = std::move(fresh->options);
  }
  spdlog::info("stopped");
  return ended(0);
}

}  // namespace skald::actors
