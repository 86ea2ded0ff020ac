#include "actors/http/client.h"

#include <curl/curl.h>

#include <algorithm>
#include <utility>

#include "actors/http/trust.h"
#include "actors/process/clock.h"
#include "config/base/assert.h"

namespace skald::actors::http {

namespace {

/// The extra time that a request may stay queued after its timeout, provided that the service is
/// still answering other requests. After that, the MQTT client has probably given up. This limit
/// does not apply to renewals.
constexpr std::uint64_t kInLineMs = 30'000;
constexpr int kWakeMs = 200;  // interval between checks of the queued requests

std::uint64_t now_ms() { return Clock::monotonic_us() / 1000; }

std::size_t index_of(Client::Kind kind) { return static_cast<std::size_t>(kind); }

void* make_multi() {
  static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
  SKALD_ASSERT(ready == CURLE_OK);
  CURLM* multi = curl_multi_init();
  SKALD_ASSERT(multi != nullptr);
  return multi;
}

}  // namespace

/// One request in flight.
struct Client::Exchange {
  Exchange() : handle(curl_easy_init()) { SKALD_ASSERT(handle != nullptr); }
  ~Exchange() { curl_easy_cleanup(handle); }
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  static std::size_t take(char* data, std::size_t, std::size_t size, void* self) {
    std::string& answer = static_cast<Exchange*>(self)->answer;
    if (answer.size() + size > kAnswerMax) return 0;  // ends the request with an error
    answer.append(data, size);
    return size;
  }

  CURL* handle;
  Request request;
  std::string answer;
};

Client::Client(const Options& options, const std::string& secret, Counters& counters)
    : counters_(counters),
      multi_(make_multi()),
      timeout_ms_(options.timeout_ms),
      memory_(secret),
      thread_([this] { run(); }) {
  set_options(options);
}

Client::~Client() {
  stopping_ = true;
  curl_multi_wakeup(multi_);
  thread_.join();
  for (const auto& exchange : running_) curl_multi_remove_handle(multi_, exchange->handle);
  running_.clear();
  curl_multi_cleanup(multi_);
  curl_slist_free_all(headers_);
  counters_.waiting = 0;
  counters_.running = 0;
}

void Client::set_options(const Options& options) {
  const std::lock_guard lock(mutex_);
  timeout_ms_ = options.timeout_ms;
  new_options_ = std::make_unique<Options>(options);
  curl_multi_wakeup(multi_);
}

void Client::post(Request request) {
  const std::lock_guard lock(mutex_);
  news_.push_back({std::move(request), now_ms() + timeout_ms_});
  if (news_.size() == 1) curl_multi_wakeup(multi_);
}

void Client::refuse(const Request& request) {
  ++counters_.refused;
  request.done({});
}

void Client::run() {
  for (auto& queue : waiting_) queue.set_running_max(options_.requests);
  while (!stopping_) {
    take_news();
    for (const Kind kind : {Kind::login, Kind::packet, Kind::renewal}) start_some(kind);
    counters_.waiting = waiting();
    counters_.running = running_.size();
    int left = 0;
    curl_multi_perform(multi_, &left);
    // A slot is free, so start queued requests without waiting.
    if (finish_some() && waiting() > 0) continue;
    curl_multi_poll(multi_, nullptr, 0, waiting() == 0 ? 5 * kWakeMs : kWakeMs, nullptr);
  }
}

void Client::take_news() {
  std::vector<Waiting> news;
  std::unique_ptr<Options> options;
  {
    const std::lock_guard lock(mutex_);
    news.swap(news_);
    options.swap(new_options_);
  }
  if (options) {
    options_ = std::move(*options);
    for (auto& queue : waiting_) queue.set_running_max(options_.requests);
    memory_.set_period(std::uint64_t{options_.remember_s} * 1000);
    curl_slist* headers = curl_slist_append(nullptr, "Content-Type: application/json");
    headers = curl_slist_append(headers, "Accept: application/json");
    for (const std::string& header : options_.headers) {
      headers = curl_slist_append(headers, header.c_str());
    }
    // Requests in flight still point to the old headers, which are freed below.
    for (const auto& exchange : running_) {
      curl_easy_setopt(exchange->handle, CURLOPT_HTTPHEADER, headers);
    }
    curl_slist_free_all(std::exchange(headers_, headers));
  }
  for (Waiting& one : news) {
    if (answer_from_memory(one.request)) continue;
    tenant::FairQueue<Waiting>& queue = waiting_[index_of(one.request.kind)];
    const std::string tenant = one.request.tenant, source = one.request.source;
    const std::size_t bytes = one.request.body.size();
    for (const Waiting& gone : queue.push(tenant, source, bytes, std::move(one)))
      refuse(gone.request);
  }
}

std::size_t Client::waiting() const {
  std::size_t count = 0;
  for (const auto& queue : waiting_) count += queue.size();
  return count;
}

void Client::start_some(Kind kind) {
  tenant::FairQueue<Waiting>& queue = waiting_[index_of(kind)];
  const std::uint64_t now = now_ms();
  const bool is_silent = now >= answered_ms_[index_of(kind)] + options_.timeout_ms;
  const auto is_late = [&](const Waiting& one) {
    return (is_silent && now >= one.until_ms) ||
           (kind != Kind::renewal && now >= one.until_ms + kInLineMs);
  };
  for (const Waiting& late : queue.take_late(is_late)) {
    if (!answer_from_memory(late.request)) refuse(late.request);
  }
  while (std::optional<Waiting> next = queue.start()) {
    if (answer_from_memory(next->request)) {
      queue.finished(next->request.tenant);
    } else {
      start(std::move(next->request));
    }
  }
  counters_.budgets[index_of(kind)].publish(
      std::make_shared<const tenant::BudgetUse>(queue.running().use()));
}

bool Client::answer_from_memory(const Request& request) {
  const std::uint64_t now = now_ms();
  const auth::RememberedAnswer* answer =
      memory_.find(request.url + request.scope, request.body, now);
  if (answer == nullptr) return false;
  ++counters_.remembered;
  request.done({answer->status, answer->body, answer->until_ms - now});
  return true;
}

void Client::start(Request request) {
  auto exchange = std::make_unique<Exchange>();
  exchange->request = std::move(request);
  CURL* handle = exchange->handle;
  const auto set = [handle](CURLoption option, auto value) {
    SKALD_ASSERT(curl_easy_setopt(handle, option, value) == CURLE_OK);
  };
  set(CURLOPT_URL, exchange->request.url.c_str());
  if (!exchange->request.body.empty()) {
    set(CURLOPT_POSTFIELDSIZE, static_cast<long>(exchange->request.body.size()));
    set(CURLOPT_POSTFIELDS, exchange->request.body.c_str());
  }
  set(CURLOPT_HTTPHEADER, headers_);
  set(CURLOPT_WRITEFUNCTION, &Exchange::take);
  set(CURLOPT_WRITEDATA, exchange.get());
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(options_.timeout_ms));
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_USERAGENT, "skald");
  // Ignore proxies from environment variables: passwords must not pass through them.
  set(CURLOPT_PROXY, "");
  trust_only(handle, options_.ca_file);
  ++counters_.requests;
  SKALD_ASSERT(curl_multi_add_handle(multi_, handle) == CURLM_OK);
  running_.push_back(std::move(exchange));
}

/// Passes the responses of finished requests to their callbacks. Returns true if there were any.
bool Client::finish_some() {
  bool ended = false;
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    ended = true;
    const CURLcode result = message->data.result;
    const auto found = std::find_if(
        running_.begin(), running_.end(),
        [message](const auto& exchange) { return exchange->handle == message->easy_handle; });
    SKALD_ASSERT(found != running_.end());
    std::swap(*found, running_.back());
    const std::unique_ptr<Exchange> exchange = std::move(running_.back());
    running_.pop_back();
    curl_multi_remove_handle(multi_, exchange->handle);  // invalidates `message`
    long status = 0;
    if (result == CURLE_OK) {
      curl_easy_getinfo(exchange->handle, CURLINFO_RESPONSE_CODE, &status);
      answered_ms_[index_of(exchange->request.kind)] = now_ms();
    } else {
      ++counters_.failures;
      exchange->answer.clear();
    }
    const Request& request = exchange->request;
    waiting_[index_of(request.kind)].finished(request.tenant);
    if (status == 200 || status == 204) {
      memory_.add(request.url + request.scope, request.body, status, exchange->answer, now_ms(),
                  request.tenant, request.source);
    }
    request.done({status, exchange->answer, std::uint64_t{options_.remember_s} * 1000,
                  curl_easy_strerror(result)});
  }
  return ended;
}

}  // namespace skald::actors::http
