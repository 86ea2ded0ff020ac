#include "actors/sink/target.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include "actors/process/clock.h"
#include "config/base/text.h"
#include "config/file.h"
#include "config/secret.h"
#include "config/sinks.h"
#include "config/url.h"
#include "mqtt/access/auth/base64.h"

namespace skald::actors {
namespace {

/// The secrets to redact, because a library or a server may repeat them in an error.
std::vector<std::string> secrets_of(const config::SinkOptions& options) {
  if (options.url.empty()) return {};
  std::vector<std::string> all = {options.password, options.signing_secret, options.token};
  const config::Url url = config::parse_url(options.url).value_or(config::Url{});
  all.push_back(url.password);
  // As in the header of HTTP's Basic authentication.
  if (!options.password.empty())
    all.push_back(auth::base64(options.user + ":" + options.password, false));
  if (!(url.user + url.password).empty())
    all.push_back(auth::base64(url.user + ":" + url.password, false));
  const bool is_webhook = options.type == config::SinkType::http;
  if (is_webhook) all.push_back(url.path);
  for (const auto& [name, value] : url.parameters) {
    const bool is_password = name == "p";  // of InfluxDB 1
    if (config::looks_secret(name) || is_password || is_webhook)
      all.push_back(value.empty() ? name : value);
  }
  for (const auto* list : {&options.headers, &options.properties}) {
    for (const std::string& one : *list) {
      const std::string value = one.substr(one.find_last_of(": ") + 1);
      if (config::looks_secret(one) || value.size() >= 6) all.push_back(value);
    }
  }
  // Do not redact a password that equals the user name. The user name would be masked too, and a
  // reader could infer the password from that.
  std::erase_if(all, [&](const std::string& one) {
    return one.size() < 4 || one == options.user || (one == url.user && !url.password.empty());
  });
  return all;
}

/// Reduces `text` to one line without secrets.
void clean_up(std::string& text, const config::SinkOptions& options) {
  for (const std::string& secret : secrets_of(options)) {
    for (std::size_t at = 0; (at = text.find(secret, at)) != text.npos;
         at += config::kHidden.size())
      text.replace(at, secret.size(), config::kHidden);
  }
  std::istringstream words(std::exchange(text, {}));
  for (std::string word; words >> word;) text.append(text.empty() ? "" : " ").append(word);
}

}  // namespace

Result<config::SinkOptions> with_secrets(config::SinkOptions options) {
  if (!options.lacks.empty()) return Error{options.lacks};
  std::string headers;
  for (const auto& [path, text] : {std::pair(&options.password_file, &options.password),
                                   {&options.signing_secret_file, &options.signing_secret},
                                   {&options.token_file, &options.token},
                                   {&options.headers_file, &headers}}) {
    if (path->empty()) continue;
    const Result<config::ConfigFile> file = config::read_config_file(*path, 64 << 10);
    SKALD_RETURN_IF_ERROR(file);
    *text = file->text.substr(0, file->text.find_last_not_of("\r\n") + 1);
    if (text->empty()) return Error{*path + ": the file is empty"};
  }
  if (!config::is_http_header("Token: " + options.token))
    return Error{options.token_file + ": the token must be one line"};
  std::istringstream lines(headers);
  for (std::string line; std::getline(lines, line);) {
    if (trimmed(line).empty()) continue;
    if (!config::is_http_header(options.headers.emplace_back(trimmed(line))))
      return Error{options.headers_file + ": each line must be \"Name: value\""};
  }
  return options;
}

Result<std::unique_ptr<Target>> Target::make(const config::SinkOptions& options,
                                             std::function<bool()> is_wanted, ConnectRule connect) {
  Result<config::SinkOptions> whole = with_secrets(options);
  SKALD_RETURN_IF_ERROR(whole);
  using Type = config::SinkType;
  std::unique_ptr<Target> target = options.type == Type::postgresql ? make_postgresql_target()
                                   : options.type == Type::kafka    ? make_kafka_target()
                                   : options.type == Type::mqtt
                                       ? make_mqtt_target(std::move(connect))
                                       : make_http_target();
  target->options_ = std::move(*whole);
  target->is_wanted_ = std::move(is_wanted);
  return target;
}

sink::Outcome Target::send(const sink::Batch& batch, std::uint64_t now_ms) {
  sent_ms_ = now_ms;
  return in_time([&] {
    const Outcome outcome = deliver(sink::rows_of(batch));
    return outcome.kind == Outcome::Kind::refused && batch.size() > 1 ? sort_out(batch, outcome)
                                                                      : outcome;
  });
}

sink::Outcome Target::probe(const sink::Message& suspect) {
  return in_time([&] { return probe_like(*sink::rows_of({&suspect}).front()); });
}

sink::Outcome Target::test() {
  return in_time([this] { return examine(); });
}

/// Runs `work` with a deadline, and cleans up the texts of a failure.
sink::Outcome Target::in_time(const std::function<Outcome()>& work) {
  until_us_ = Clock::monotonic_us() + std::uint64_t{1000} * options_.timeout_ms;
  Outcome outcome = work();
  if (outcome.kind == Outcome::Kind::taken) return outcome;
  clean_up(outcome.why, options_);
  clean_up(outcome.remote_text, options_);
  for (auto& [index, row] : outcome.bad_rows) clean_up(row.remote_text, options_);
  return outcome;
}

bool Target::may_wait() const { return Clock::monotonic_us() < until_us_ && is_wanted_(); }

sink::Outcome Target::timed_out() const {
  return failed("the target has not answered within " + std::to_string(options_.timeout_ms) +
                " ms");
}

}  // namespace skald::actors
