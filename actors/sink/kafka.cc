// The sink target that writes each row to Kafka as one record.
#include <librdkafka/rdkafka.h>

#include <algorithm>

#include "actors/sink/target.h"
#include "config/base/text.h"
#include "config/url.h"

namespace skald::actors {
namespace {

using KafkaSettings = std::vector<std::pair<std::string, std::string>>;

/// The sink's guarantees depend on these settings. The linger time and the size limits are huge, so
/// that librdkafka sends only when we flush, with one record batch per partition. If there were
/// several batches, Kafka could refuse one and accept the next, which would reorder messages.
const KafkaSettings kFixedSettings = {{"acks", "-1"},
                                      {"linger.ms", "900000"},
                                      {"message.timeout.ms", "0"},
                                      {"batch.size", "100000000"},
                                      {"batch.num.messages", "10000"},
                                      {"message.max.bytes", "100000000"},
                                      {"delivery.report.only.error", "false"}};

KafkaSettings kafka_settings(const config::SinkOptions& o) {
  constexpr const char* kMechanisms[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};
  const std::string transport = o.url.starts_with("kafkas") ? "ssl" : "plaintext";
  const config::Url url = config::parse_url(o.url).value_or(config::Url{});
  std::string brokers;
  for (const config::Endpoint& one : url.hosts)
    brokers += (brokers.empty() ? "" : ",") + config::to_string(one);
  KafkaSettings all = {
      {"bootstrap.servers", brokers},
      {"client.id", "skald-" + o.name},
      {"partitioner", "murmur2"},  // the same as in Java clients
      {"socket.nagle.disable", "true"},
      {"reconnect.backoff.max.ms", "1000"},
      {"topic.metadata.propagation.max.ms", "3000"},
      {"security.protocol", o.user.empty() ? transport : "sasl_" + transport},
      {"ssl.endpoint.identification.algorithm", "https"},
      {"ssl.ca.location", o.ca_file},
      {"ssl.certificate.location", o.certificate_file},
      {"ssl.key.location", o.key_file.empty() ? o.certificate_file : o.key_file},
      {"sasl.mechanism", o.user.empty() ? "" : kMechanisms[static_cast<int>(o.sasl)]},
      {"sasl.username", o.user},
      {"sasl.password", o.password},
      {"enable.idempotence", "true"}};
  for (const std::string_view one : o.properties)
    all.emplace_back(one.substr(0, one.find(':')), trimmed(one.substr(one.find(':') + 1)));
  return all;
}

rd_kafka_headers_t* kafka_headers(const sink::Row& message) {
  rd_kafka_headers_t* const headers = rd_kafka_headers_new(6 + message.properties.size());
  const auto add = [headers](std::string_view name, std::string_view value) {
    rd_kafka_header_add(headers, name.data(), std::ssize(name), value.data(), std::ssize(value));
  };
  add("id", message.id);
  add("topic", message.topic);
  add("client_id", message.client_id);
  add("username", message.user);
  add("qos", std::to_string(message.qos));
  add("retain", message.retain ? "true" : "false");
  for (const sink::Property& one : message.properties)
    add(std::string(one.kind == sink::Property::Kind::user ? "user." : "").append(one.name),
        one.value);
  return headers;
}

class KafkaTarget final : public Target {
 public:
  ~KafkaTarget() override {
    if (topic_ != nullptr) rd_kafka_topic_destroy(topic_);
    if (producer_ != nullptr) rd_kafka_destroy(producer_);
  }

 private:
  using Code = rd_kafka_resp_err_t;
  static constexpr Code kOk = RD_KAFKA_RESP_ERR_NO_ERROR;
  static constexpr Code kUnanswered = RD_KAFKA_RESP_ERR__IN_PROGRESS;
  static constexpr int kMetadataMs = 1000;

  // Callbacks that librdkafka calls from rd_kafka_poll() and rd_kafka_flush().
  static void on_report(rd_kafka_t*, const rd_kafka_message_t* report, void*) {
    *static_cast<Code*>(report->_private) = report->err;
  }
  static void on_error(rd_kafka_t*, int code, const char* words, void* opaque) {
    auto& self = *static_cast<KafkaTarget*>(opaque);
    const bool all_are_down = code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN;
    if (!all_are_down || self.trouble_.empty()) self.trouble_ = words;
    self.is_hopeless_ |= all_are_down || code == RD_KAFKA_RESP_ERR__FATAL ||
                         code == RD_KAFKA_RESP_ERR__AUTHENTICATION;
    if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION &&
        self.options().sasl != config::SinkSasl::plain && rd_kafka_version() < 0x020601ff) {
      self.trouble_ =
          std::string("this system's librdkafka ") + rd_kafka_version_str() +
          " cannot log in to Kafka 4 with SCRAM, even with the right password; use librdkafka "
          "2.6.1 or newer (Debian 13), or sasl = \"PLAIN\" with kafkas://. " +
          words;
    }
  }

  /// Creates the Kafka producer and its topic handle. Returns an error text, or an empty string on
  /// success.
  std::string make_producer() {
    char error[512] = "";
    std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> conf(rd_kafka_conf_new(),
                                                                      rd_kafka_conf_destroy);
    for (const KafkaSettings& some : {kFixedSettings, kafka_settings(options())}) {
      for (const auto& [name, value] : some) {
        if (!value.empty() && rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), error,
                                                sizeof error) != RD_KAFKA_CONF_OK)
          return error;
      }
    }
    for (const auto& [name, value] : kFixedSettings) {
      std::size_t size = sizeof error;
      rd_kafka_conf_get(conf.get(), name.c_str(), error, &size);
      if (value != error) return "`properties` cannot change " + name;
    }
    rd_kafka_conf_set_opaque(conf.get(), this);
    rd_kafka_conf_set_dr_msg_cb(conf.get(), on_report);
    rd_kafka_conf_set_error_cb(conf.get(), on_error);
    rd_kafka_conf_set_log_cb(conf.get(), nullptr);
    producer_ = rd_kafka_new(RD_KAFKA_PRODUCER, conf.get(), error, sizeof error);
    if (producer_ == nullptr) return error;
    std::ignore = conf.release();  // the producer owns it now
    topic_ = rd_kafka_topic_new(producer_, options().topic.c_str(), nullptr);
    return topic_ == nullptr ? rd_kafka_err2str(rd_kafka_last_error()) : "";
  }

  Outcome open() {
    if (const std::string why = make_producer(); !why.empty()) return failed("Kafka: " + why);
    const rd_kafka_metadata_t* metadata = nullptr;
    while (rd_kafka_metadata(producer_, 0, topic_, &metadata, kMetadataMs) != kOk) {
      rd_kafka_poll(producer_, kSliceMs);
      if (is_hopeless_ || !may_wait()) return unreachable();
    }
    const Code code =
        metadata->topic_cnt == 1 ? metadata->topics[0].err : RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC;
    rd_kafka_metadata_destroy(metadata);
    if (code != kOk) return failed(words_of(code));
    return {.why = "Kafka takes the connection, and has the topic " + options().topic +
                   "; the right to write was not tried"};
  }

  Code produce(const sink::Row& message, Code* report) {
    const std::string_view key =
        options().key == config::SinkKey::topic ? message.topic : message.client_id;
    rd_kafka_headers_t* const headers = kafka_headers(message);
    note_sending();
    // Let the library copy the payload, because it still holds the record after a timeout.
    const Code code = rd_kafka_producev(
        producer_, RD_KAFKA_VTYPE_RKT, topic_, RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY,
        RD_KAFKA_VTYPE_KEY, key.data(), key.size(), RD_KAFKA_VTYPE_VALUE, message.payload.data(),
        message.payload.size(), RD_KAFKA_VTYPE_TIMESTAMP,
        static_cast<std::int64_t>(message.time_ms), RD_KAFKA_VTYPE_HEADERS, headers,
        RD_KAFKA_VTYPE_OPAQUE, report, RD_KAFKA_VTYPE_END);
    if (code != kOk) rd_kafka_headers_destroy(headers);
    return code;
  }

  Outcome deliver(const sink::Rows& batch) override {
    Outcome outcome = producer_ == nullptr ? open() : Outcome{};
    if (outcome.kind != Outcome::Kind::taken) return outcome;
    rd_kafka_poll(producer_, 0);  // discard errors that arose since the last batch
    trouble_.clear();
    is_hopeless_ = false;
    reports_.assign(batch.size(), kUnanswered);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (const Code code = produce(*batch[i], &reports_[i]); code != kOk) {
        reports_[i] = code;
        break;
      }
    }
    while (outcome.kind == Outcome::Kind::taken && rd_kafka_flush(producer_, kSliceMs) != kOk) {
      if (is_hopeless_ || !may_wait()) outcome = unreachable();
    }
    constexpr Code kOfRecords[] = {
        RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE,
        RD_KAFKA_RESP_ERR_INVALID_RECORD, RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP};
    for (const Code code : reports_) {
      outcome.taken.push_back(code == kOk);
      if (code == kOk || outcome.kind != Outcome::Kind::taken) continue;
      outcome.kind =
          std::ranges::count(kOfRecords, code) > 0 ? Outcome::Kind::refused : Outcome::Kind::failed;
      outcome.why = words_of(code);
      outcome.concerns_batch = true;  // Kafka names what is wrong with the records
    }
    return outcome;
  }

  Outcome unreachable() const {
    return trouble_.empty() ? timed_out() : failure("the connection to Kafka fails", trouble_);
  }
  std::string words_of(Code code) const {
    return "Kafka, topic " + options().topic + ": " + rd_kafka_err2str(code);
  }

  rd_kafka_t* producer_ = nullptr;
  rd_kafka_topic_t* topic_ = nullptr;
  std::vector<Code> reports_;  // the delivery result of each row
  std::string trouble_;        // the last error with a Kafka broker
  // True after an error that makes it pointless to wait for the timeout, such as all Kafka brokers
  // being down.
  bool is_hopeless_ = false;
};

}  // namespace

std::unique_ptr<Target> make_kafka_target() { return std::make_unique<KafkaTarget>(); }

}  // namespace skald::actors
