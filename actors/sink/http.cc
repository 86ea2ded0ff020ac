// The sink target that sends each batch to an HTTP server in one POST request, as JSON or in line
// protocol. mqtt/connectors/sink/http_exchange.h decides what is sent, and what the answer means.
#include <curl/curl.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "actors/http/trust.h"
#include "actors/process/clock.h"
#include "actors/sink/target.h"
#include "config/base/assert.h"
#include "config/base/hex.h"
#include "config/base/text.h"
#include "mqtt/connectors/sink/http_exchange.h"

namespace skald::actors {
namespace {

class HttpTarget final : public Target {
 public:
  HttpTarget() { SKALD_ASSERT(easy_ != nullptr && multi_ != nullptr); }
  ~HttpTarget() override {
    curl_easy_cleanup(easy_);
    curl_multi_cleanup(multi_);
  }

 private:
  static constexpr std::size_t kAnswerKept = 16 << 10;

  static std::size_t on_answer(char* data, std::size_t, std::size_t size, void* to) {
    auto& answer = *static_cast<std::string*>(to);
    answer.append(data, std::min(size, kAnswerKept - answer.size()));
    return size;
  }

  Outcome deliver(const sink::Rows& rows) override {
    if (rows.empty() && options().type == config::SinkType::http)
      return request({}, CURLOPT_CONNECT_ONLY);
    if (options().type == config::SinkType::influxdb) return write_lines(rows);
    if (!sink::sends_bare_payloads(options())) return request(rows, CURLOPT_POST);
    for (std::size_t i = 0;; ++i) {
      Outcome outcome = request({rows[i]}, CURLOPT_POST);
      outcome.taken.assign(i, true);
      if (outcome.kind != Outcome::Kind::taken || i + 1 == rows.size()) return outcome;
    }
  }

  /// VictoriaMetrics ends each connection after two minutes, and says so. The next one is then made
  /// at once, because a later one would look like a restart (Outcome::is_new_connection).
  Outcome write_lines(const sink::Rows& rows) {
    const Outcome outcome = request(rows, CURLOPT_POST);
    if (outcome.kind == Outcome::Kind::taken && is_last_answer_ && !outcome.is_new_connection)
      request({}, CURLOPT_POST);
    return outcome;
  }

  /// A server of bare payloads would take an empty POST for a message.
  Outcome probe_like(const sink::Row& row) override {
    return sink::sends_bare_payloads(options()) ? Target::probe_like(row)
                                                : request({}, CURLOPT_POST);
  }

  /// Tests the server with an empty batch. With `format = "payload"`, sends HEAD instead of POST,
  /// because the server would take an empty POST for a message.
  Outcome examine() override {
    const bool is_bare = sink::sends_bare_payloads(options());
    const Outcome outcome = request({}, is_bare ? CURLOPT_NOBODY : CURLOPT_POST);
    const bool lacks_head = is_bare && (answer_.status == 405 || answer_.status == 501);
    if (outcome.kind == Outcome::Kind::failed && !lacks_head) return outcome;
    if (outcome.kind == Outcome::Kind::refused)
      return failed("to a request without messages, " + outcome.why, outcome.remote_text);
    return {.why = "the server answers " + std::to_string(answer_.status) +
                   (is_bare ? " to HEAD; no POST was tried" : " to an empty batch")};
  }

  std::string signature_of(const std::string& body) const {
    const std::string time = std::to_string(Clock::wall_ms() / 1000);
    const std::string text = time + "." + body;
    const std::string& key = options().signing_secret;
    unsigned char mac[32];
    SKALD_ASSERT(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                      reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac,
                      nullptr) != nullptr);
    return "t=" + time + ",v1=" + hex_text({reinterpret_cast<char*>(mac), sizeof mac});
  }

  curl_slist* headers_of(const sink::HttpRequest& request) const {
    curl_slist* list = curl_slist_append(nullptr, "Expect:");
    for (const std::string& one : request.headers) list = curl_slist_append(list, one.c_str());
    if (options().signing_secret.empty()) return list;
    return curl_slist_append(list, ("Skald-Signature: " + signature_of(request.body)).c_str());
  }

  Outcome request(const sink::Rows& rows, CURLoption method) {
    if (const auto refusal = sink::refusal_before_sending(rows, options())) return *refusal;
    const sink::HttpRequest request = sink::http_request(rows, options());
    const std::string& body = request.body;
    curl_slist* const headers = headers_of(request);
    curl_easy_reset(easy_);
    const auto set = [this](CURLoption option, auto value) {
      curl_easy_setopt(easy_, option, value);
    };
    for (const auto& [option, text] : {std::pair(CURLOPT_URL, &options().url),
                                       {CURLOPT_USERNAME, &options().user},
                                       {CURLOPT_PASSWORD, &options().password},
                                       {CURLOPT_SSLCERT, &options().certificate_file},
                                       {CURLOPT_SSLKEY, &options().key_file}}) {
      if (!text->empty()) set(option, text->c_str());
    }
    http::trust_only(easy_, options().ca_file);
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS, body.data());
    set(method, 1L);
    set(CURLOPT_HTTPHEADER, headers);
    set(CURLOPT_WRITEFUNCTION, &on_answer);
    set(CURLOPT_WRITEDATA, &answer_.body);
    set(CURLOPT_ERRORBUFFER, error_);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_USERAGENT, "skald");
    set(CURLOPT_PROXY, "");  // a proxy from the environment must not see credentials
    // Our first header suppresses curl's "Expect: 100-continue". Skip that header for a large body.
    // Without Expect, a server that finds the body too large may close the connection during the
    // upload, and we would never see its 413.
    if (body.size() > (1 << 20)) set(CURLOPT_HTTPHEADER, headers->next);
    answer_ = {};
    curl_multi_add_handle(multi_, easy_);
    const Outcome outcome = await_answer(rows);
    curl_multi_remove_handle(multi_, easy_);
    curl_slist_free_all(headers);
    // After a connect-only probe, close the idle connection by replacing the multi handle. Left
    // open, it would block a single-threaded server.
    if (method == CURLOPT_CONNECT_ONLY) {
      curl_multi_cleanup(std::exchange(multi_, curl_multi_init()));
      if (is_complete_) return {};
    }
    return outcome;
  }

  Outcome await_answer(const sink::Rows& rows) {
    int count = 0;
    while (curl_multi_perform(multi_, &count) == CURLM_OK && count > 0 && may_wait())
      curl_multi_poll(multi_, nullptr, 0, kSliceMs, nullptr);
    const CURLMsg* end = curl_multi_info_read(multi_, &count);
    curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &answer_.status);
    is_complete_ = end != nullptr && end->data.result == CURLE_OK;
    if (end == nullptr) return unanswered(timed_out());
    if (end->data.result == CURLE_COULDNT_CONNECT || (!is_complete_ && answer_.status < 300)) {
      const Outcome outcome =
          failed(*error_ != '\0' ? error_ : curl_easy_strerror(end->data.result));
      return end->data.result == CURLE_COULDNT_CONNECT ? outcome : unanswered(outcome);
    }
    curl_off_t pause_s = 0;
    curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &pause_s);
    answer_.retry_after_ms =
        static_cast<std::uint64_t>(std::clamp<curl_off_t>(pause_s, 0, INT32_MAX)) * 1000;
    curl_header* header = nullptr;
    answer_.has_hostname_header =
        curl_easy_header(easy_, "X-Server-Hostname", 0, CURLH_HEADER, -1, &header) == CURLHE_OK;
    is_last_answer_ =
        curl_easy_header(easy_, "Connection", 0, CURLH_HEADER, -1, &header) == CURLHE_OK &&
        equal_ignoring_case(header->value, "close");
    long connects = 0;
    curl_easy_getinfo(easy_, CURLINFO_NUM_CONNECTS, &connects);
    Outcome outcome = sink::outcome_of(answer_, rows, options());
    outcome.is_new_connection = connects > 0;
    return outcome;
  }

  /// If the request has left, its content may be the reason that no answer came.
  Outcome unanswered(Outcome outcome) const {
    long sent = 0;
    curl_easy_getinfo(easy_, CURLINFO_REQUEST_SIZE, &sent);
    if (sent > 0) outcome.blame = Outcome::Blame::unclear;
    return outcome;
  }

  CURL* const easy_ = curl_easy_init();
  CURLM* multi_ = curl_multi_init();  // keeps the connection open between requests
  // The result of the last request.
  bool is_complete_ = false;
  bool is_last_answer_ = false;  // of its connection
  sink::HttpAnswer answer_;
  char error_[CURL_ERROR_SIZE] = "";
};

}  // namespace

std::unique_ptr<Target> make_http_target() { return std::make_unique<HttpTarget>(); }

}  // namespace skald::actors
