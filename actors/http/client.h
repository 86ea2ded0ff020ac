// Sends requests to HTTP services on its own thread, and passes the responses to callbacks.
//
// Designed for services that authorize clients. A slow service does not block requests to others,
// requests time out, and answers are cached for a while. Every failure gets status 0, including a
// timeout and a full queue. Each kind of request has its own tenant::FairQueue, so a flood of one
// kind or tenant delays no other. While the service keeps answering, queued requests may wait
// beyond their timeout; otherwise a busy service would look like a failed one.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "actors/process/published.h"
#include "mqtt/access/auth/answer_memory.h"
#include "mqtt/access/tenant/fair_queue.h"

struct curl_slist;

namespace skald::actors::http {

/// Counters for metrics. Any thread may read them.
struct Counters {
  std::atomic<std::uint64_t> requests{0};  // requests sent
  std::atomic<std::uint64_t> failures{0};  // requests that got no answer, or an unusable one
  std::atomic<std::uint64_t> remembered{0};
  std::atomic<std::uint64_t> refused{0};  // requests that found the queue full, or expired in it
  std::atomic<std::uint64_t> waiting{0};
  std::atomic<std::uint64_t> running{0};
  /// The running requests of each Client::Kind. Null while no service is configured.
  std::array<Published<tenant::BudgetUse>, 3> budgets;
};

class Client {
 public:
  struct Options {
    // The timeout of one request. If the service is not answering, it also limits the time that a
    // request waits in the queue.
    std::uint32_t timeout_ms = 3000;
    std::uint32_t requests = 32;   // maximum number of concurrent requests of each kind
    std::uint32_t remember_s = 0;  // how long answers with status 200 or 204 are cached
    std::string ca_file{};         // empty: use the system's trusted CAs
    std::vector<std::string> headers{};

    bool operator==(const Options&) const = default;
  };
  enum class Kind : std::uint8_t { login, packet, renewal };
  struct Response {
    long status = 0;  // HTTP status; 0: no answer
    std::string body{};
    std::uint64_t lasts_ms = 0;  // how much longer the answer may be reused
    const char* error = "too many requests are waiting";  // a literal that explains status 0
  };
  /// Receives the response. It is called on the HTTP client's thread.
  using Done = std::function<void(const Response&)>;
  struct Request {
    Kind kind = Kind::login;
    std::string url;
    std::string body;  // the JSON to POST; if empty, the request is a GET
    Done done;
    std::string tenant{};  // empty: not known
    std::string source{};  // within the tenant: the user or address that has caused it
    std::string scope{};   ///< a cached answer counts only for requests with the same scope
  };

  static constexpr std::size_t kAnswerMax = 64 * 1024;

  /// `secret`: random bytes for the answer cache. `counters` must outlive the client.
  Client(const Options& options, const std::string& secret, Counters& counters);
  /// Drops open requests without calling their callbacks.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  /// Queues the request without blocking. Thread-safe.
  void post(Request request);
  /// Applies new options and clears the answer cache.
  void set_options(const Options& options);

 private:
  struct Exchange;
  struct Waiting {
    Request request;
    std::uint64_t until_ms = 0;
  };

  static constexpr std::size_t kKinds = 3;

  void run();
  void take_news();
  void start_some(Kind kind);
  std::size_t waiting() const;
  void start(Request request);
  bool finish_some();
  void refuse(const Request& request);
  bool answer_from_memory(const Request& request);

  Counters& counters_;
  void* const multi_;  // libcurl's multi handle

  std::mutex mutex_;  // guards the next three members
  std::vector<Waiting> news_;
  std::unique_ptr<Options> new_options_;
  std::uint32_t timeout_ms_;

  // Used only by the client's thread.
  Options options_;
  auth::AnswerMemory memory_;
  std::array<tenant::FairQueue<Waiting>, kKinds> waiting_;
  std::array<std::uint64_t, kKinds> answered_ms_{};  // when the service last answered
  std::vector<std::unique_ptr<Exchange>> running_;
  curl_slist* headers_ = nullptr;

  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace skald::actors::http
