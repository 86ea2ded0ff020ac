// The sink target that sends each batch of messages to an HTTP server in one POST request.
#include <curl/curl.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "actors/process/clock.h"
#include "actors/sink/target.h"
#include "config/base/assert.h"
#include "config/base/hex.h"
#include "mqtt/sink/json.h"

namespace skald::actors {
namespace {

using config::SinkFormat;

/// Percent-encodes the characters that a header value cannot hold.
std::string header_value(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    c > ' ' && c < 0x7F && c != '%' ? out += c : out += "%" + hex_text({&c, 1});
  }
  return out;
}

/// True if the error status is unrelated to the batch's contents, so that any batch would fail.
/// This holds for the 4xx statuses listed here, and for all statuses outside 4xx.
bool is_about_all(long status) {
  constexpr long kStatuses[] = {401, 402, 403, 404, 405, 406, 407, 408, 410, 411,
                                414, 415, 417, 421, 423, 425, 426, 428, 429, 499};
  return status / 100 != 4 || std::ranges::count(kStatuses, status) > 0;
}

const char* meaning_of(long status) {
  if (status == 401 || status == 403) return " (it refuses the credentials)";
  if (status == 404 || status == 405) return " (it takes no POST at this path)";
  if (status == 415) return " (it wants another `format` or Content-Type)";
  return status / 100 == 3 ? " (a redirect, which is not followed; correct `url`)" : "";
}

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

  Outcome deliver(const sink::Batch& batch) override {
    return request(batch, batch.empty() ? CURLOPT_CONNECT_ONLY : CURLOPT_POST);
  }

  /// Tests the server with an empty batch. With `format = "payload"`, sends HEAD instead of POST,
  /// because the server would take an empty POST for a message.
  Outcome examine() override {
    const bool is_bare = options().format == SinkFormat::payload;
    const Outcome outcome = request({}, is_bare ? CURLOPT_NOBODY : CURLOPT_POST);
    const bool lacks_head = is_bare && (status_ == 405 || status_ == 501);
    if (outcome.kind == Outcome::Kind::failed && !lacks_head) return outcome;
    if (outcome.kind == Outcome::Kind::refused)
      return failed("to a request without messages, " + outcome.why, outcome.remote_text);
    return {.why = "the server answers " + std::to_string(status_) +
                   (is_bare ? " to HEAD; no POST was tried" : " to an empty batch")};
  }

  std::string body_of(const sink::Batch& batch) const {
    if (options().format == SinkFormat::payload)
      return std::string(batch.empty() ? "" : batch[0]->payload);
    const bool is_array = options().format == SinkFormat::json;
    std::string body = is_array ? "[" : "";
    for (const sink::Message* message : batch) {
      sink::put_json(body, *message);
      if (!is_array || message != batch.back()) body += is_array ? ',' : '\n';
    }
    if (is_array) body += ']';
    return body;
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

  curl_slist* headers_of(const sink::Batch& batch, const std::string& body) const {
    // The content types, indexed by SinkFormat. We do not pass on the publisher's content type,
    // because the server might reject it with 415. That status counts as an outage, so a single
    // message would block the sink.
    constexpr const char* kTypes[] = {"application/json", "application/x-ndjson",
                                      "application/octet-stream"};
    std::vector<std::string> all = options().headers;
    if (std::ranges::none_of(
            all, [](auto& one) { return curl_strnequal(one.c_str(), "content-type:", 13) != 0; }))
      all.push_back(std::string("Content-Type: ") + kTypes[static_cast<int>(options().format)]);
    if (!options().signing_secret.empty()) all.push_back("Skald-Signature: " + signature_of(body));
    if (options().format == SinkFormat::payload && !batch.empty()) {
      const sink::Message& one = *batch[0];
      std::string properties;
      sink::put_properties_json(properties, one);
      all.insert(
          all.end(),
          {"Skald-Id: " + header_value(one.id), "Skald-Time: " + std::to_string(one.time_ms),
           "Skald-Topic: " + header_value(one.topic),
           "Skald-Client-Id: " + header_value(one.client_id),
           "Skald-Username: " + header_value(one.user), "Skald-Qos: " + std::to_string(one.qos),
           one.retain ? "Skald-Retain: true" : "Skald-Retain: false",
           "Skald-Properties: " + header_value(properties)});
    }
    curl_slist* list = curl_slist_append(nullptr, "Expect:");
    for (const std::string& one : all) list = curl_slist_append(list, one.c_str());
    return list;
  }

  Outcome request(const sink::Batch& batch, CURLoption method) {
    // Refuse a message with long headers. Many servers close the connection on them, which would
    // look like a permanent outage.
    if (options().format == SinkFormat::payload && !batch.empty() &&
        batch[0]->size() - batch[0]->payload.size() > 4096)
      return {Outcome::Kind::refused,
              "its topic, names and properties are over 4096 bytes, too long for headers"};
    const std::string body = body_of(batch);
    curl_slist* const headers = headers_of(batch, body);
    curl_easy_reset(easy_);
    const auto set = [this](CURLoption option, auto value) {
      curl_easy_setopt(easy_, option, value);
    };
    for (const auto& [option, text] : {std::pair(CURLOPT_URL, &options().url),
                                       {CURLOPT_USERNAME, &options().user},
                                       {CURLOPT_PASSWORD, &options().password},
                                       {CURLOPT_CAINFO, &options().ca_file},
                                       {CURLOPT_SSLCERT, &options().certificate_file},
                                       {CURLOPT_SSLKEY, &options().key_file}}) {
      if (!text->empty()) set(option, text->c_str());
    }
    if (!options().ca_file.empty()) set(CURLOPT_CAPATH, static_cast<char*>(nullptr));
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS, body.data());
    set(method, 1L);
    set(CURLOPT_HTTPHEADER, headers);
    set(CURLOPT_WRITEFUNCTION, &on_answer);
    set(CURLOPT_WRITEDATA, &answer_);
    set(CURLOPT_ERRORBUFFER, error_);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_USERAGENT, "skald");
    set(CURLOPT_PROXY, "");  // a proxy from the environment must not see credentials
    // Our first header suppresses curl's "Expect: 100-continue". Skip that header for a large body.
    // Without Expect, a server that finds the body too large may close the connection during the
    // upload, and we would never see its 413.
    if (body.size() > (1 << 20)) set(CURLOPT_HTTPHEADER, headers->next);
    answer_.clear();
    curl_multi_add_handle(multi_, easy_);
    const Outcome outcome = await_answer();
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

  Outcome await_answer() {
    int count = 0;
    is_complete_ = false;
    while (curl_multi_perform(multi_, &count) == CURLM_OK && count > 0 && may_wait())
      curl_multi_poll(multi_, nullptr, 0, kSliceMs, nullptr);
    const CURLMsg* end = curl_multi_info_read(multi_, &count);
    curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status_);
    if (end == nullptr) return timed_out();
    is_complete_ = end->data.result == CURLE_OK;
    if (!is_complete_ && status_ < 300)
      return failed(*error_ != '\0' ? error_ : curl_easy_strerror(end->data.result));
    if (status_ / 100 == 2) return {};
    curl_off_t pause_s = 0;
    curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &pause_s);
    // Omit the response body for statuses that meaning_of() explains. A 401 or 403 may echo our
    // credentials in a form that we cannot redact.
    return {.kind = is_about_all(status_) ? Outcome::Kind::failed : Outcome::Kind::refused,
            .why = "the server answers " + std::to_string(status_) + meaning_of(status_),
            .retry_after_ms =
                static_cast<std::uint64_t>(std::clamp<curl_off_t>(pause_s, 0, INT32_MAX)) * 1000,
            .remote_text = *meaning_of(status_) == '\0' ? answer_ : ""};
  }

  CURL* const easy_ = curl_easy_init();
  CURLM* multi_ = curl_multi_init();  // keeps the connection open between requests
  // The result of the last request.
  bool is_complete_ = false;
  long status_ = 0;
  std::string answer_;
  char error_[CURL_ERROR_SIZE] = "";
};

}  // namespace

std::unique_ptr<Target> make_http_target() { return std::make_unique<HttpTarget>(); }

}  // namespace skald::actors
