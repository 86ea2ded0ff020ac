// The monitor asks every loop and store for its stats once a second, and publishes them.
//
// There is one per node, pinned to a loop without clients. Each complete round of answers
// (mqtt/operations/admin/statistics.h) yields the metrics, the values of $SYS, the events about
// dropped messages and disks, and the health state. The monitor also drives the list of problems
// (mqtt/operations/problems/watch.h), which waits for no round.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/http/client.h"
#include "actors/http/server.h"
#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages/admin.h"
#include "actors/messages/logins.h"
#include "actors/messages/loop.h"
#include "actors/messages/rules.h"
#include "actors/monitor/live_messages.h"
#include "actors/net/listening_socket.h"
#include "actors/process/background.h"
#include "actors/process/event_log.h"
#include "actors/state/node_view.h"
#include "mqtt/access/auth/token_uses.h"
#include "mqtt/operations/admin/node_readings.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/statistics.h"
#include "mqtt/operations/admin/sys_topics.h"
#include "mqtt/operations/api/api_handler.h"
#include "mqtt/operations/api/cross_origin.h"
#include "mqtt/operations/api/turns.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::actors {

class Monitor final : public Pinned {
 public:
  /// The number of API requests that the admin actor gets at a time; further ones wait. Publishes
  /// have more places, and their own, because they are cheap and their answers are small. So do
  /// the questions about receipts, which may wait for a device.
  static constexpr std::size_t kQuestionsMax = 16;
  static constexpr std::size_t kPublishesMax = 512;

  /// `http` is the listening socket of the admin port. If it is nullopt, no HTTP is served.
  Monitor(caf::actor_config& config, NodeState& node, std::optional<net::ListeningSocket> http);

  const char* name() const override { return "monitor"; }
  Handlers make_handlers() override;
  void on_exit() override { close(); }

 private:
  /// The figures of $SYS. They become messages only for the tenants that read them.
  struct Sys {
    /// Loops call it, too. Only the monitor changes the figures, under the lock.
    SysUpdate::Values values_of(std::string_view tenant, const admin::SysValues& unless = {});

    std::mutex mutex;
    std::map<std::string, admin::SysTopics, std::less<>> by_tenant;
    std::uint64_t stamp_ms = 0;
  };

  /// From the thread of in_background() to the monitor.
  struct Coded {
    std::function<void()> go_on;
  };

  struct OpenQuestion {
    config::ApiToken token;
    std::string line;  // of `turns`
    api::Turns* turns = nullptr;
    ApiAsked asked;  // moved out when its turn comes
    std::uint64_t since_us = 0;
    bool is_ctl = false;
  };

  void tick();
  void close();
  void complete();
  void watch();
  void note_elections(const admin::StoreReport& now);
  void note_refusal(const http::Request& request, const std::optional<http::Response>& response,
                    const std::optional<config::ApiToken>& token = {});
  std::string most_affected(std::string_view tenant) const;
  void note_drops(const std::string& name, const admin::TenantSummary& before,
                  const admin::TenantSummary& now);
  void note_disks();
  void note_lost_sessions(const admin::StoreReport& store);
  void publish_sys(const admin::TenantsBefore& changed);
  void take_sys(std::string_view tenant, const admin::TenantSummary& summary,
                std::uint64_t passed_ms, SysUpdate::Values& news);
  admin::Statistics::Process measure_process() const;
  std::optional<http::Response> answer(std::uint64_t number, const http::Request& request);
  std::optional<http::Response> screen(std::uint64_t number, const http::Request& head);
  std::optional<http::Response> ask(std::uint64_t number, const http::Request& request,
                                    const Result<api::Arguments>* parsed = nullptr);
  void ask_large(std::uint64_t number, http::Request request);
  void in_background(std::function<std::function<void()>()> work);
  api::Turns& turns_of(const admin::Question& question);
  std::size_t waiting_questions() const;
  void begin_turns(api::Turns& turns);
  void answered(ApiAnswered& answered);
  void drop_overdue_questions();
  std::optional<http::Response> follow(std::uint64_t number, const admin::FollowTopic& question,
                                       const config::ApiToken& token);
  void follow_stored_tokens();
  void set_tokens(const NewRules& rules);
  void tick_tokens();
  void take_keys(const KeysFetched& fetched);
  http::Response metrics_or_health(std::string_view path);
  StatList own_stats(bool is_ready) const;
  /// Reasons why the node is not ready, one per line; empty when it is ready.
  std::string not_ready() const;

  NodeState& node_;
  const NodeView view_{node_};
  const std::uint64_t started_ms_;  // by the monotonic clock
  std::optional<net::ListeningSocket> socket_;
  std::unique_ptr<http::Server> http_;
  std::unique_ptr<LiveMessages> live_;
  api::ApiHandler api_handler_;
  api::CrossOrigin cross_origin_;
  auth::TokenUses token_uses_;
  http::Counters key_counters_;
  std::unique_ptr<http::Client> key_client_;         // for `[admin] login_jwks_url`
  bool lacks_keys_ = false;                          // its last fetch has failed
  std::map<std::uint64_t, OpenQuestion> questions_;  // open API questions
  api::Turns question_turns_{kQuestionsMax};
  api::Turns publish_turns_{kPublishesMax};
  api::Turns receipt_turns_{kPublishesMax};
  std::uint64_t busy_ = 0;  // API requests that have waited in vain
  std::optional<Ticker> ticker_;
  admin::NodeReadings readings_{view_};
  admin::Statistics statistics_{view_};
  std::vector<bool> failing_;  // for each store, whether its disk was failing at the last report
  std::shared_ptr<const std::string> metrics_;  // of this round; 5 MiB with 1,000 tenants
  bool metrics_ready_ = false;
  EventLog events_;
  const std::shared_ptr<Sys> sys_ = std::make_shared<Sys>();
  std::set<std::string, std::less<>> sys_readers_;  // tenants
  std::uint64_t sys_told_us_ = 0;  // when $SYS values were last published; 0: never
  // Its queue is bounded, because each task has a place of the server or of `question_turns_`.
  std::optional<Background> coder_;
};

}  // namespace skald::actors
