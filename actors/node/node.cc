#include "actors/node/node.h"

#include <unistd.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <functional>
#include <memory>
#include <vector>

#include "actors/admin/spawn.h"
#include "actors/bridge/bridges.h"
#include "actors/broker/spawn.h"
#include "actors/cluster/membership.h"
#include "actors/cluster/spawn.h"
#include "actors/loop/envelope.h"
#include "actors/loop/loop.h"
#include "actors/loop/ticker.h"
#include "actors/messages/cluster.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/listen.h"
#include "actors/messages/sockets.h"
#include "actors/monitor/spawn.h"
#include "actors/node/certificates_in_force.h"
#include "actors/node/clock_watch.h"
#include "actors/node/config_warnings.h"
#include "actors/node/rules_in_force.h"
#include "actors/node/start_wait.h"
#include "actors/process/allocator.h"
#include "actors/process/background.h"
#include "actors/process/capacity.h"
#include "actors/process/entropy.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "actors/process/signals.h"
#include "actors/rpc/open_network.h"
#include "actors/sink/sinks.h"
#include "actors/state/core_actors.h"
#include "actors/state/node_state.h"
#include "actors/state/node_view.h"
#include "actors/store/ballasted_disk.h"
#include "actors/store/disk_watch.h"
#include "actors/store/log_writer.h"
#include "actors/store/open_stores.h"
#include "actors/store/spawn.h"
#include "config/base/release.h"
#include "config/changes.h"
#include "config/file.h"
#include "config/keys.h"
#include "kv/store/data_directory.h"
#include "kv/store/files.h"
#include "kv/timing.h"
#include "mqtt/access/auth/load_directory.h"
#include "mqtt/access/tenant/free_disk.h"
#include "mqtt/node/lifecycle.h"
#include "mqtt/operations/admin/file_reads.h"
#include "mqtt/operations/admin/health.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::actors {

namespace {

caf::actor_system_config& configure(caf::actor_system_config& config, std::size_t workers) {
  // Avoid the default `stealing` policy. It polls, which costs 33 % of a core at 100 messages/s
  // (design.md section 3).
  config.set("scheduler.policy", caf::atom("sharing"));
  config.set("scheduler.max-threads", workers);
  config.set("scheduler.max-throughput", std::size_t{64});
  return config;
}

/// Flushes the log and returns `exit_code` for main. If the log is blocked, exits the process here.
int ended(int exit_code) {
  if (!write_last_lines()) std::_Exit(exit_code);
  return exit_code;
}

class Node {
 public:
  Node(const config::Loaded& config, WatchedFiles& watched, ServiceManager& manager,
       std::string occasion)
      : occasion_(std::move(occasion)),
        capacity_(capacity_for(config.options)),
        watched_(watched),
        system_(configure(config_, capacity_.workers)),
        core_(system_, mail()),
        wait_(state_.waits_for, manager, [this] { lifecycle_ ? watch() : void(); }) {
    state_.options = config.options;
    watched_.watch(config.options, config.options);
    state_.reloads.set({digests_of(config), {}, {}});
    state_.epoch = {NodeId{random_u64()}, EpochNumber{state_.clock.now_ms()}};
    state_.seed = random_u64();
    state_.records.publish(std::make_shared<const records::Table>());
    state_.receivers.seed(state_.seed);
    state_.connections = std::vector<std::atomic<std::uint64_t>>(capacity_.loops);
    state_.retained_writes = std::vector<SharedRetainedWrites>(capacity_.loops);
    state_.queue_memory_bytes = capacity_.queue_bytes_max;
    state_.hash_threads = capacity_.hashers;
    state_.descriptors = capacity_.descriptors;
    divide_descriptors(config.options);
  }

  Status start(bool trusts_clock) {
    auto users = load_users(state_.options);
    SKALD_RETURN_IF_ERROR(users);
    state_.users = std::move(*users);
    rules_.begin();
    log_warnings(state_.users->warnings());
    log_who_is_let_in(*state_.users, state_.options);
    SKALD_RETURN_IF_ERROR(certificates_.begin());
    SKALD_RETURN_IF_ERROR(open_client_ports());
    SKALD_RETURN_IF_ERROR(open_admin_port());
    SKALD_RETURN_IF_ERROR(open_directory());
    SKALD_RETURN_IF_ERROR(clock_watch_.begin(
        data_.get(),
        {.is_trusted = trusts_clock, .time_scale = state_.options.cluster.time_scale}));
    if (state_.options.cluster.port == 0) {
      lifecycle_.emplace(node::Start{});
    } else if (Status opened = open_cluster(); !opened) {
      return opened;
    }
    return await_service();
  }

  /// Closes all clients and starts serving again in a new liveness epoch. Requires:
  /// why_begin_anew() returns a reason.
  Status begin_anew() {
    if (!stop_clients(&node::Lifecycle::begin_anew))
      return Error{"did not close its clients in time"};
    SKALD_RETURN_IF_ERROR(open_admin_port());
    lifecycle_->clients_gone();
    watch();
    start_monitor();
    return await_service();
  }

  /// True if an operator has asked for a reload, or a file has changed. It answers ReadFiles.
  bool wants_reload(const Reload& read) {
    reload_requesters_ = state_.reloads.take_requesters();
    std::erase_if(reload_requesters_, [&](const ReloadStatus::Requester& one) {
      const auto* plan = one.command.get_if<admin::ReadFiles>();
      if (plan == nullptr) return false;
      if (!plan->is_dry_run) watched_.note();  // an edit that the operator declines must wait
      const Result<admin::FilesRead> files = check_files(read);
      if (!files && !plan->is_dry_run) return false;  // the reload reports it
      one.reply(files ? admin::Answer(*files) : admin::Refused{files.error().message});
      return true;
    });
    if (!reload_requesters_.empty() || certificates_.take_retry()) return true;
    if (!state_.options.node.watch_files) return false;
    const std::string file = watched_.changed(Clock::monotonic_us());
    if (!file.empty()) log_info("{} has changed", config::escaped(file));
    return !file.empty();
  }

  void reload(const Reload& read) {
    Result<ReloadStatus::Outcome> outcome = take_files(read);
    if (!outcome) log_errors("reload: the old configuration is kept: ", outcome.error().message);
    state_.reloads.set(
        outcome
            ? *outcome
            : ReloadStatus::Outcome{state_.reloads.outcome().digests, outcome.error().message, {}});
    for (const auto& requester : std::exchange(reload_requesters_, {}))
      requester.reply(state_.reloads.outcome().answer());
  }

  /// Starts disconnecting the clients before a stop. has_left() returns true when that is done.
  void leave() {
    std::uint64_t clients = 0;
    for (const auto& count : state_.connections) clients += count;
    const std::uint64_t grace_us = state_.options.node.stop_grace_s * std::uint64_t{1'000'000};
    lifecycle_->leave(grace_us, clients);
    state_.lifecycle = lifecycle_->state();
  }
  bool has_left() const { return lifecycle_->has_left(); }

  bool is_alive() { return admin::is_alive(NodeView(state_)); }

  /// Set if the node has failed only in order to start again, as a new Node. It has then emptied
  /// its data directory to join another cluster, or has a permit() to do so.
  bool starts_again() const { return starts_again_; }
  const std::optional<NodeDirectory::Permit>& permit() const { return permit_; }
  Error with_choices(Error error) const { return data_.with_choices(std::move(error)); }
  bool has_threads() const { return network_ || log_writer_; }

  const char* why_begin_anew() const { return lifecycle_->why_begin_anew(); }

  /// Shuts the node down in order: clients, stores, cluster, then threads. Returns true if all
  /// actors ended in time.
  bool stop() {
    is_stopping_ = true;
    if (starts_again_) membership_.reset();  // it must not write into an emptied directory
    if (state_.state().has_loops() ? !stop_clients(&node::Lifecycle::stop)
                                   : !stop_and_wait(observers()) || !core_.end(observers()))
      return false;
    if (!stop_and_wait(stores()) || !core_.end(stores())) return false;
    if (state_.cluster && (!stop_and_wait({state_.cluster}) || !core_.end({state_.cluster}))) {
      return false;
    }
    close_network();
    monitor_ = nullptr;
    state_.admin = nullptr;
    state_.acceptor = nullptr;
    state_.loop_actors.clear();
    state_.route_keeper = nullptr;
    state_.authenticator = nullptr;
    state_.stores = {};
    background_.stop();
    control_loop_->stop();
    for (auto& loop : store_loops_) loop->stop();
    if (!log_writer_) return true;
    log_writer_->stop();
    const store::LogCounters log = log_writer_->log().counters();
    log_info("log: {} synced writes, {} entries, {} bytes", log.commits, log.entries, log.bytes);
    return true;
  }

  /// Does the main thread's periodic work, and handles its messages. Returns the name of a core
  /// actor that has ended unexpectedly, or an empty string. Call it five times a second.
  std::string look() {
    send_to(state_.route_keeper, Tick{});
    const std::uint32_t level = state_.level;
    if (const bool is_raised = std::exchange(level_, level) != level; rules_.look() || is_raised) {
      rules_.await_queues_of_sinks();
      run_sinks_and_bridges();
    }
    state_.revision_in_force = rules_.revision();
    certificates_.look();
    while (core_.take_mail({})) {
    }
    return core_.ended();
  }

  /// Carries out the lifecycle's steps that are due.
  Status go_on() {
    for (;;) {
      watch();
      const std::optional<node::Step> step = lifecycle_->next_step();
      if (!step) return {};
      SKALD_RETURN_IF_ERROR(take(*step));
    }
  }

 private:
  Result<admin::FilesRead> check_files(const Reload& read) {
    const auto config = read();
    SKALD_RETURN_IF_ERROR(config);
    const auto users = load_users(config->options);
    SKALD_RETURN_IF_ERROR(users);
    if (const auto sound = certificates_.renew(config->options, true); !sound) return sound.error();
    return admin::FilesRead{config->options, *users, state_.author(), *digests_of(*config),
                            *state_.reloads.outcome().digests};
  }

  /// Applies the reloaded settings, except those that need a restart. On an error, nothing changes.
  /// Returns once the settings are in effect on the whole node.
  Result<ReloadStatus::Outcome> take_files(const Reload& read) {
    watched_.note();
    auto config = read();
    SKALD_RETURN_IF_ERROR(config);
    watched_.watch(state_.options, config->options);
    auto users = load_users(config->options);
    SKALD_RETURN_IF_ERROR(users);
    const auto changes = certificates_.renew(config->options);
    SKALD_RETURN_IF_ERROR(changes);
    // New clients wait until the loops have the users and roles that go with the new listeners.
    if (!changes->empty()) listen(false);
    log_warnings(config->warnings);
    log_waiting_for_restart(state_.options, config->options);
    ReloadStatus::Outcome outcome{
        digests_of(*config), {}, config::waiting_for_restart(state_.options, config->options)};
    set_log_level(config->options.log.level);
    log_warnings((*users)->warnings());
    rules_.set(*users, std::move(config->options));
    if (!changes->empty()) listen(true);
    for (const std::string& line : *changes) log_info("reload: {}", config::escaped(line));
    if (!changes->empty()) log_listeners();
    outcome.listeners = *changes;
    core_.send(monitor_, rules_.configured());
    outcome.skipped = rules_.await_edits();
    rules_.await_queues_of_sinks();
    run_sinks_and_bridges();
    log_info("reload: {} users, {} tenants in files", (*users)->size(),
             rules_.file().tenants.size());
    log_who_is_let_in(*(*users)->with(state_.records.newest()), rules_.file());
    return outcome;
  }

  void listen(bool accepts) {
    core_.send(state_.acceptor, Listen{state_.listeners.sockets(), accepts});
    core_.await<Listens>(1);
  }

  void divide_descriptors(const config::Options& in_force) {
    state_.connections_max = state_.descriptors.clients(capacity_.loops, state_.options, in_force);
    state_.usage.set_connections_max(state_.connections_max);
  }

  void run_sinks_and_bridges() {
    divide_descriptors(rules_.options());
    bridges_.set(rules_.options(), state_.acceptor);
    sinks_.set(rules_.options(), sink_host());
  }

  Status await_service() {
    for (;; core_.take_mail(std::chrono::milliseconds(node::kStartPollMs))) {
      if (Status done = go_on(); !done || state_.state().has_loops()) return done;
      if (!monitor_ && !state_.waits_for.get().empty()) start_monitor();  // for an operator
      wait_.go_on();
    }
  }

  /// Stops serving clients, and returns false on timeout. The order matters: stop accepting, then
  /// close the clients, then end the actors that they need.
  bool stop_clients(void (node::Lifecycle::*why)()) {
    sinks_.stop(is_stopping_);  // after the end of an epoch, their acks no longer count
    std::vector<caf::actor> all = bridges_.actors();
    if (!stop_and_wait(all) || !stop_and_wait(observers()) || !core_.end(all)) return false;
    if (!stop_and_wait({state_.acceptor})) return false;
    watch();
    std::invoke(why, *lifecycle_);
    while (go_on() && state_.state().phase == node::Phase::handing_over) {
      core_.take_mail(std::chrono::milliseconds(20));
    }
    all = state_.loop_actors;
    all.insert(all.end(), {state_.authenticator, state_.route_keeper, state_.acceptor, monitor_,
                           state_.admin});
    if (!are_clients_gone_ || !core_.end(all)) return false;
    bridges_.close();
    for (auto& loop : loops_) loop->stop();
    return true;
  }

  /// Handles the messages that drive the lifecycle.
  Handlers mail() {
    return {[this](const ClusterChanged& told) {
              const Status kept = membership_ ? membership_->keep(told.news) : Status{};
              if (told.news.status) lifecycle_->on_status(*told.news.status);
              state_.lifecycle = lifecycle_->state();
              if (told.then) told.then(kept);
            },
            [this](StoreReady& store) {
              state_.ranges[index(store.store)] = std::move(store.ranges);
              clock_watch_.core().on_stamp(store.stamp_us);
              lifecycle_->store_started(store.ended);
            },
            [this](StoreUntimed& store) {
              clock_watch_.core().on_stamp(store.stamp_us);
              if (store.store == StoreKind::dist)
                clock_watch_.core().on_voters(std::move(store.voters));
            },
            [this](const EndEpochEverywhere&) { lifecycle_->last_epoch_ended(); },
            [this](EpochEnded) { lifecycle_->epoch_ended(); },
            [this](HandedOver) { lifecycle_->handed_over(); }};
  }

  /// Passes the time and the state of leases, disks and quorums to the lifecycle.
  void watch() {
    if (!starts_again_ && clock_watch_.look(lifecycle_->have_stores_started()) && network_)
      network_->counted();  // sends a new hello
    const node::StartClock& clock = clock_watch_.core();
    if (log_writer_ && !is_stopping_) files_.look();
    if (log_writer_) state_.disk.note(log_writer_->log().soundness());
    if (!is_stopping_) data_.look();
    // watch_counters() writes a file, so skip it during a stop: a hung disk would block the stop.
    if (network_ && !is_stopping_) membership_->watch_counters();
    // Keep the route keeper ticking during a stop, when look() no longer does so. A closing session
    // may be waiting for the route keeper to retry a request.
    if (is_stopping_) send_to(state_.route_keeper, Tick{});
    lifecycle_->tick(
        Clock::cluster_us(),
        {.leases_until_us = std::min(state_.act_until_us(), state_.serve_until(StoreKind::retain)),
         .disk_fails = (log_writer_ && log_writer_->failing()) || state_.stores_failing > 0,
         .disk_is_low = disk_watch_.is_low(state_.options.node, files_.free_bytes()),
         .quorums_stay = state_.margin >= 0,
         .is_damaged = state_.disk.get().is_damaged(),
         .is_apart = state_.disk.get().is_apart(),
         .has_time = clock.is_settled(),
         .clock_in_doubt = clock.is_in_doubt() || Clock::is_contradicted(),
         .has_uncounted_gap = clock.has_uncounted_gap()});
    for (const Notice& notice : lifecycle_->take_notices()) log_notice(notice);
    state_.lifecycle = lifecycle_->state();
    for (const Notice& notice : state_.budgets.measure(
             {state_.options.node.name, free_disk(), state_.queue_memory_bytes,
              lifecycle_->state().limits_room(), files_.room().is_full(), state_.level}))
      log_notice(notice);
    unused_memory_.tick(Clock::monotonic_us());
  }

  std::optional<std::uint64_t> free_disk() {
    if (state_.options.node.data_dir.empty()) return std::nullopt;
    return tenant::free_disk(files_.room(), state_.budgets);
  }

  Status take(node::Step step) {
    switch (step) {
      case node::Step::empty_directory:
        return empty_directory();
      case node::Step::rebuild:
        permit_ = data_.permit(lifecycle_->successor(), lifecycle_->cluster());
        starts_again_ = true;
        return Error{std::string("the cluster can do without this ") +
                     (permit_->sets_aside ? "outdated node: it sets its data aside"
                                          : "damaged node: it empties its data directory") +
                     ", and gets new copies"};
      case node::Step::give_up:
        if (!network_) return store::damage(state_.disk.get().damage);
        return Error{state_.waits_for.get()};
      case node::Step::begin_founding:
        return data_->begin_founding(lifecycle_->cluster());
      case node::Step::settle:
        return settle();
      case node::Step::open_stores:
        return open_stores();
      case node::Step::begin_epoch:
        begin_epoch();
        break;
      case node::Step::open_listeners:
        return open_listeners();
      case node::Step::serve:
        start_loops();
        break;
      case node::Step::hand_over:
        core_.send(state_.cluster, HandOver{});
        for (const caf::actor& store : stores()) core_.send(store, HandOver{});
        break;
      case node::Step::close_clients:
        are_clients_gone_ = stop_and_wait(state_.loop_actors);
        break;
      case node::Step::end_loops:
        tell_of({LivenessEpoch{state_.epoch.node, {}}, {}, {}});
        break;
    }
    return {};
  }

  Result<auth::DirectoryRef> load_users(const config::Options& options) {
    return auth::load_directory(options, config::read_account_file, state_.seed, ++rules_version_,
                                rules_.configured().users.get());
  }

  std::vector<caf::actor> stores() const {
    std::vector<caf::actor> all;
    std::ranges::copy_if(state_.stores, std::back_inserter(all),
                         [](const auto& one) { return !!one; });
    return all;
  }
  static std::size_t index(StoreKind kind) { return static_cast<std::size_t>(kind); }

  Status open_client_ports() {
    return wait_.retry([this] { return state_.listeners.open(); });
  }

  Status open_admin_port() {
    auto admin = wait_.retry([this] { return state_.listeners.open_admin(); });
    SKALD_RETURN_IF_ERROR(admin);
    admin_socket_ = std::move(*admin);
    return {};
  }

  Status open_directory() {
    const config::NodeOptions& node = state_.options.node;
    if (node.data_dir.empty()) {
      log_info("keeps everything in memory: a restart loses all sessions and messages");
      return {};
    }
    files_.begin(node.data_dir, node.disk_reserve_bytes);
    state_.disk_room = [this] { return files_.room(); };
    const Status opened = data_.open();
    if (opened || opened.error().is_damage || node.data_dir != config::default_data_dir(node.name))
      return opened;
    return Error{opened.error().message + "; " + config::kDataDirAdvice};
  }

  Status open_cluster() {
    // The client ports were opened only to check that they are available. Close them while this
    // node waits for its cluster, so that clients try another node.
    std::ranges::for_each(state_.listeners.sockets(), net::close_listening);
    start_monitor();
    Result<cluster::Start> start = membership_.emplace(state_, *data_.get()).read();
    SKALD_RETURN_IF_ERROR(start);
    lifecycle_.emplace(node::Start{true, start->self.cluster, data_->in_use(),
                                   state_.options.cluster.time_scale,
                                   data_.inspection().lacks_log});
    const config::ClusterOptions& cluster = state_.options.cluster;
    const auto open = [&] {
      wait_.resolve(cluster.bind.empty() ? cluster.host : cluster.bind);
      return open_network(system_, state_.options, state_.epoch.node, state_.clock, state_.counters,
                          certificates_.of_cluster());
    };
    auto network = wait_.retry(open);
    SKALD_RETURN_IF_ERROR(network);
    network_ = std::move(*network);
    state_.network = network_.get();
    state_.cluster = spawn_cluster(*control_loop_, state_, std::move(*start), core_.address());
    core_.watch(state_.cluster);
    return {};
  }

  /// Destroys the network to the other nodes. Requires: the cluster actor has ended.
  void close_network() {
    network_.reset();
    state_.network = nullptr;
    state_.cluster = nullptr;
  }

  Status empty_directory() {
    log_info("{} held no client data and was emptied to join the cluster",
             state_.options.node.data_dir);
    SKALD_RETURN_IF_ERROR(data_->empty(NodeId{random_u64()}));
    starts_again_ = true;
    return Error{"restarting as a node of that cluster"};
  }

  Status settle() {
    SKALD_RETURN_IF_ERROR(data_->join(lifecycle_->cluster()));
    network_->set_cluster(lifecycle_->cluster().value);
    core_.send(state_.cluster, ClusterSettled{});
    return {};
  }

  void start_monitor() {
    std::optional<net::ListeningSocket> admin = std::move(admin_socket_);
    const bool is_first = !control_loop_;
    if (is_first) {
      control_loop_ = std::make_unique<Loop>(system_, 0, "control");
      const std::string& name = state_.options.node.name;
      state_.problems = std::make_shared<problem::Watch>(state_.epoch.node, name, Clock::wall_ms());
      state_.journal = std::make_shared<journal::Buffer>(name);
      state_.journal->add({journal::Kind::node,
                           std::string("Skald ") + kRelease.version + " has started" + occasion_},
                          Clock::wall_ms());
    }
    if (admin) {
      log_info("{}://{}/ for operators, /metrics", admin->listener->has_tls() ? "https" : "http",
               net::name_of(*admin));
    }
    monitor_ = spawn_monitor(*control_loop_, state_, std::move(admin));
    core_.watch(monitor_);
    if (!is_first) core_.send(monitor_, rules_.configured());
    state_.admin = spawn_admin(*control_loop_, state_);
    core_.watch(state_.admin);
    if (is_first) control_loop_->start();
  }

  /// The actors that run as soon as the control loop starts.
  std::vector<caf::actor> observers() const { return {monitor_, state_.admin}; }

  Status open_stores() {
    const auto open = [this] { return actors::open_stores(state_, data_, background_); };
    auto opened = network_
                      ? wait_.retry(open, store::is_refusal_of_disk, "a disk that accepts writes")
                      : open();
    SKALD_RETURN_IF_ERROR(opened);
    log_writer_ = std::move(opened->log);
    log_writer_->start();
    background_.start();
    for (const auto& [kind, setup] : opened->setups) {
      const auto number = static_cast<std::uint16_t>(kind);
      store_loops_.push_back(
          std::make_unique<Loop>(system_, number, std::string("store ") + store_name(kind)));
      store_loops_.back()->add_alarm();
      caf::actor& store = state_.stores[number];
      store = spawn_store(*store_loops_.back(), state_, setup, core_.address());
      core_.watch(store);
    }
    for (auto& loop : store_loops_) loop->start();
    lifecycle_->stores_opened();
    return {};
  }

  void begin_epoch() {
    state_.epoch.number = lifecycle_->begin_epoch(state_.clock.now_ms());
    const LivenessEpoch before{state_.epoch.node, EpochNumber{state_.epoch.number.value - 1}};
    for (const caf::actor& store : stores()) core_.send(store, EndEpochEverywhere{before});
  }

  Status open_listeners() {
    if (network_) {  // certificates may have been renewed while this node waited for its cluster
      if (const auto renewed = certificates_.renew(rules_.file()); !renewed)
        log_errors("the old certificates are kept: ", renewed.error().message);
      SKALD_RETURN_IF_ERROR(open_client_ports());
    }
    spawn_all();
    watch();  // the wait for the lease begins now
    lifecycle_->listens();
    return {};
  }

  void start_loops() {
    state_.answered_us = Clock::monotonic_us();
    if (!monitor_) start_monitor();
    wait_.end();
    // New loops have the startup users and limits. Only now, with the lease, are the records
    // current.
    rules_.take_records();
    rules_.tell();
    run_sinks_and_bridges();
    for (auto& loop : loops_) loop->start();
    lifecycle_->serves();
    state_.lifecycle = lifecycle_->state();
    log_listeners();
  }

  void log_listeners() {
    log_how_to_let_in(*rules_.configured().users->with(state_.records.newest()), rules_.file());
    for (const net::ListeningSocket& socket : state_.listeners.sockets()) {
      log_info(
          "Skald listens on {} for {} (node {}, pid {}, {} loops, {} workers, at most {} "
          "connections: {} file descriptors)",
          net::name_of(socket), socket.listener->speaks(), state_.options.node.name, getpid(),
          loops_.size(), capacity_.workers, state_.connections_max.load(),
          capacity_.descriptors.limit);
    }
  }

  void spawn_all() {
    state_.authenticator = spawn_authenticator(system_, state_);
    core_.watch(state_.authenticator);
    const auto dist = std::ranges::find(store_loops_, index(StoreKind::dist), &Loop::index);
    state_.route_keeper = spawn_route_keeper(**dist, state_);
    core_.watch(state_.route_keeper);
    state_.loops_past_wills = 0;  // the loops of an earlier epoch have stopped
    state_.loop_actors.resize(capacity_.loops);
    std::vector<std::unique_ptr<Loop>> loops;
    for (std::size_t i = 0; i < capacity_.loops; ++i) {
      loops.push_back(std::make_unique<Loop>(system_, static_cast<std::uint16_t>(i)));
      loops.back()->add_alarm();
      state_.loop_actors[i] = spawn_loop_actor(*loops.back(), state_);
      core_.watch(state_.loop_actors[i]);
    }
    state_.acceptor = spawn_acceptor(*loops.front(), state_);
    send_to(state_.acceptor, Listen{state_.listeners.sockets()});
    core_.watch(state_.acceptor);
    loops_ = std::move(loops);
    tell_of({state_.epoch, state_.loop_actors, state_.route_keeper});
  }

  /// Returns the interface through which sinks use this node.
  SinkHost sink_host() {
    return {&state_.sinks,
            [this](const std::string& name, std::string_view key) {
              return state_.runs({setup::Kind::sink, {}, name}, key);
            },
            [acceptor = state_.acceptor](int fd, auth::IdentityRef identity) {
              send_to(acceptor, OwnClient{fd, std::move(identity)});
            },
            &state_.budgets};
  }

  void tell_of(const NodeServes& serves) {
    for (const caf::actor& store : stores()) core_.send(store, serves);
    if (network_) core_.send(state_.cluster, serves);
  }

  bool stop_and_wait(const std::vector<caf::actor>& actors) {
    return core_.stop(actors, [this] { watch(); });
  }

  const std::string occasion_;  // of this start, for the journal
  const Capacity capacity_;
  WatchedFiles& watched_;
  BallastedDisk files_;
  caf::actor_system_config config_;
  caf::actor_system system_;
  NodeState state_;
  NodeDirectory data_{state_, files_};
  std::vector<std::unique_ptr<Loop>> loops_;
  std::vector<std::unique_ptr<Loop>> store_loops_;
  std::unique_ptr<LogWriter> log_writer_;
  Background background_;
  UnusedMemory unused_memory_;
  std::unique_ptr<Loop> control_loop_;
  caf::actor monitor_;
  std::optional<net::ListeningSocket> admin_socket_;
  std::optional<node::Lifecycle> lifecycle_;
  bool starts_again_ = false;
  std::optional<NodeDirectory::Permit> permit_;
  bool is_stopping_ = false;
  bool are_clients_gone_ = false;
  std::uint64_t rules_version_ = 0;
  std::vector<ReloadStatus::Requester> reload_requesters_;
  CertificatesInForce certificates_{state_};
  ClockWatch clock_watch_{state_.clock};
  DiskWatch disk_watch_;
  CoreActors core_;
  StartWait wait_;
  RulesInForce rules_{state_, core_};
  std::optional<Membership> membership_;
  std::unique_ptr<Network> network_;
  Bridges bridges_{system_, state_, core_};
  std::uint32_t level_ = 0;  // at the last look()
  Sinks sinks_;
};

/// Serves until a stop signal has arrived and the clients have left. A second signal ends the wait
/// for the clients.
Status serve(Node& node, const Reload& reload, ServiceManager& manager) {
  for (bool is_leaving = false; !is_leaving || !node.has_left();) {
    if (const char* why = node.why_begin_anew()) {
      log_warning("closing all clients to start a new liveness epoch: {}", why);
      SKALD_RETURN_IF_ERROR(node.begin_anew());
      if (!is_leaving) manager.ready();
    }
    const int signal =
        next_signal(std::chrono::milliseconds(until_beat_us(timing::kClusterTickMs) / 1000 + 1));
    if (signal == SIGTERM || signal == SIGINT) {
      if (std::exchange(is_leaving, true)) break;
      manager.stopping();
      log_info("stopping");
      node.leave();
      continue;
    }
    if (signal == SIGHUP && is_leaving) {
      reopen_log();
    } else if (signal == SIGHUP || (signal == 0 && !is_leaving && node.wants_reload(reload))) {
      manager.reloading();
      reopen_log();
      node.reload(reload);
      manager.ready();
    } else if (signal == SIGRTMIN) {
      reopen_log();
      log_info("SIGRTMIN: log file reopened");
    } else if (signal > 0) {
      log_info("{}: ignored; use SIGHUP to reload the configuration and reopen the log file",
               signal == SIGUSR1 ? "SIGUSR1" : "SIGUSR2");
    }
    if (node.is_alive()) manager.alive();
    const std::string dead = node.look();
    SKALD_RETURN_IF_ERROR(node.go_on());
    if (dead.empty()) continue;
    log_critical("{} ended unexpectedly", dead);
    write_last_lines();
    std::abort();
  }
  return {};
}

}  // namespace

int run_node(const config::Loaded& config, const Reload& reload, WatchedFiles& files,
             const Supervision& supervision, bool trusts_clock) {
  hold_signals();
  const config::Options& options = config.options;
  if (const Status logs = start_logging(options.log, options.node.name); !logs) {
    std::fprintf(stderr, "%s\n", logs.error().message.c_str());
    return 1;
  }
  log_warnings(config.warnings);
  Clock::set_time_scale(options.cluster.time_scale);
  ServiceManager manager(supervision);
  std::optional<config::Loaded> newer;
  for (std::string occasion;;) {
    std::optional<Node> node(std::in_place, newer ? *newer : config, files, manager, occasion);
    Status outcome = node->start(std::exchange(trusts_clock, false));
    if (outcome) {
      manager.ready();
      outcome = serve(*node, reload, manager);
    }
    if (!outcome && !node->starts_again()) {
      log_errors("", node->with_choices(outcome.error()).message);
      const int code = ended(told_to_end() ? 0 : 1);  // a requested stop is not a failure
      if (node->has_threads()) std::_Exit(code);      // they may wait for other nodes
      return code;
    }
    const std::optional<NodeDirectory::Permit> permit = node->permit();
    if (permit) log_warning("{}", outcome.error().message);
    if (!node->stop()) {
      log_critical("did not stop in time");
      write_last_lines();
      std::abort();
    }
    if (outcome) break;
    if (!permit) continue;
    occasion = " with an empty data directory, because of " + permit->cause;
    node.reset();
    // Like a new process, it reads its files. Those of its start may have wider rights.
    Result<config::Loaded> read = reload();
    if (const Status done = read ? NodeDirectory::rebuild(*permit) : read.error(); !done) {
      log_errors("", done.error().message);
      return ended(1);
    }
    newer = std::move(*read);
    Clock::set_time_scale(newer->options.cluster.time_scale);
  }
  log_info("stopped");
  return ended(ServiceManager::exit_code);
}

}  // namespace skald::actors
