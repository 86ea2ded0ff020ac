#include "actors/process/logging.h"

#include <spdlog/async.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <future>
#include <iterator>
#include <memory>
#include <thread>

#include "actors/process/log.h"
#include "actors/process/log_file.h"
#include "config/keys.h"

namespace skald::actors {

namespace {

constexpr std::size_t kQueuedLinesMax = 8192;
constexpr auto kWhenFull = spdlog::async_overflow_policy::overrun_oldest;
/// The maximum time that an exiting process waits for the queued log lines to be written.
constexpr std::chrono::seconds kLastLinesGrace{3};
/// The delimiter around an event's fields. In JSON format, the fields are passed to the formatter
/// as a prefix of the message. They are escaped, so they never contain this character.
constexpr char kAroundFields = '\x1e';

bool json_lines = false;  // whether lines are JSON; set before any thread logs
// Null until start_logging(), which is called before any thread logs.
std::shared_ptr<LogFile> log_file;

spdlog::level::level_enum level_of(config::LogLevel level) {
  switch (level) {
    case config::LogLevel::error:
      return spdlog::level::err;
    case config::LogLevel::warning:
      return spdlog::level::warn;
    case config::LogLevel::notice:  // spdlog has no such level: its info is our notice
      return spdlog::level::info;
    case config::LogLevel::info:
      return spdlog::level::debug;
    case config::LogLevel::debug:
      return spdlog::level::trace;
  }
  return spdlog::level::info;
}

/// Prints the level under the name that the setting `log.level` uses. spdlog's own level names do
/// not match ours.
class LevelName final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&,
              spdlog::memory_buf_t& out) override {
    using config::LogLevel;
    // Indexed by spdlog's level; its "critical" is our "error".
    static constexpr std::array kLevels = {LogLevel::debug,   LogLevel::info,  LogLevel::notice,
                                           LogLevel::warning, LogLevel::error, LogLevel::error};
    static const config::Key* const key = config::find_key("log", "level");
    const LogLevel level = kLevels.at(static_cast<std::size_t>(message.level));
    const std::string_view name = key->choices[static_cast<std::size_t>(level)];
    out.append(name.data(), name.data() + name.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<LevelName>();
  }
};

/// Appends `text`, escaped so that untrusted input cannot break out of a JSON string.
template <class Out>
void append_json(std::string_view text, Out& out) {
  for (const char c : config::escaped(text)) {
    if (c == '"' || c == '\\') out.push_back('\\');
    out.push_back(c);
  }
}

/// Formats and escapes the message. In JSON format, it also appends the event's fields. Every line
/// passes through here, so untrusted text cannot start a new line or control the operator's
/// terminal.
class Message final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&,
              spdlog::memory_buf_t& out) override {
    std::string_view text(message.payload.data(), message.payload.size());
    if (!json_lines) {
      const std::string line = config::escaped(text);
      return out.append(line.data(), line.data() + line.size());
    }
    std::string_view fields;
    if (const std::size_t end = text.find(kAroundFields, 1);
        text.starts_with(kAroundFields) && end != std::string_view::npos) {
      fields = text.substr(1, end - 1);
      text.remove_prefix(end + 1);
    }
    out.push_back('"');
    append_json(text, out);
    out.push_back('"');
    out.append(fields.data(), fields.data() + fields.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<Message>();
  }
};

std::unique_ptr<spdlog::formatter> make_formatter() {
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  formatter->add_flag<LevelName>('l').add_flag<Message>('*').set_pattern(
      json_lines ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","node":"%n","message":%*})"
                 : "%Y-%m-%dT%H:%M:%S.%eZ %l %*");
  return formatter;
}

/// A sink that flushes the LogFile whenever the queue of lines is empty. During a flood it then
/// pauses the log's thread, so that many lines share one wake and one write.
class Batches final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  /// `pool` has the one thread that calls this sink.
  Batches(std::shared_ptr<LogFile> file, spdlog::details::thread_pool& pool)
      : file_(std::move(file)), pool_(pool) {}

 private:
  static constexpr std::size_t kFloodPerSecond = 200;
  static constexpr std::chrono::milliseconds kPause{10};

  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::time_t second = spdlog::log_clock::to_time_t(message.time);
    lines_ = std::exchange(second_, second) == second ? lines_ + 1 : 1;
    if (pool_.queue_size() > 0) return;
    file_->flush();
    if (lines_ > kFloodPerSecond) std::this_thread::sleep_for(kPause);
  }
  void flush_() override {}

  const std::shared_ptr<LogFile> file_;
  spdlog::details::thread_pool& pool_;
  std::time_t second_ = 0;
  std::size_t lines_ = 0;  // in that second
};

/// A sink that signals, through reached(), that all earlier log lines are written. It signals when
/// it is flushed, because a flush waits in the same queue as the lines. Flush it only once.
class Mark final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  std::future<void> reached() { return reached_.get_future(); }

 private:
  void sink_it_(const spdlog::details::log_msg&) override {}
  void flush_() override { reached_.set_value(); }

  std::promise<void> reached_;
};

}  // namespace

Status start_logging(const config::LogOptions& options, std::string_view node) {
  auto file = LogFile::open(options.file);
  SKALD_RETURN_IF_ERROR(file);
  log_file = std::move(*file);
  spdlog::init_thread_pool(kQueuedLinesMax, 1);
  std::string name;  // the logger's name (%n), escaped for JSON
  append_json(node, name);
  const auto pool = spdlog::thread_pool();
  auto logger = std::make_shared<spdlog::async_logger>(
      name, spdlog::sinks_init_list{log_file, std::make_shared<Batches>(log_file, *pool)}, pool,
      kWhenFull);
  logger->set_level(level_of(options.level));
  json_lines = options.format == config::LogFormat::json;
  logger->set_formatter(make_formatter());
  spdlog::set_default_logger(std::move(logger));
  return {};
}

void reopen_log() {
  if (log_file == nullptr) return;
  if (const Status reopened = log_file->reopen(); !reopened) {
    log_error("cannot reopen the log file, writing to the old one: {}", reopened.error().message);
  }
}

void set_log_level(config::LogLevel level) { spdlog::set_level(level_of(level)); }

bool is_logged(LineLevel level) { return spdlog::should_log(level_of(level)); }

void log_event(LineLevel level, std::string_view kind, std::string_view text,
               std::initializer_list<LineField> fields) {
  if (!json_lines)
    return spdlog::log(level_of(level), spdlog::string_view_t(text.data(), text.size()));
  std::string line(1, kAroundFields);
  line.append(R"(,"event":")").append(kind).append("\"");
  for (const LineField& field : fields) {
    line.append(",\"").append(field.name).append("\":\"");
    append_json(field.value, line);
    line.append("\"");
  }
  line.push_back(kAroundFields);
  line.append(text);
  spdlog::log(level_of(level), spdlog::string_view_t(line.data(), line.size()));
}

std::uint64_t lines_dropped() {
  const auto pool = spdlog::thread_pool();
  const std::uint64_t lost = log_file == nullptr ? 0 : log_file->lost();
  return lost + (pool == nullptr ? 0 : pool->overrun_counter());
}

void log_audit(std::string_view text) {
  const auto logger = spdlog::default_logger_raw()->clone(spdlog::default_logger_raw()->name());
  logger->set_level(spdlog::level::info);
  logger->info("audit: {}", text);
  logger->flush();
}

bool write_last_lines() {
  // Avoid spdlog::shutdown(), which takes the logger away from threads that still use it.
  spdlog::default_logger_raw()->flush();
  const auto mark = std::make_shared<Mark>();
  const std::future<void> reached = mark->reached();
  std::make_shared<spdlog::async_logger>("", mark, spdlog::thread_pool(), kWhenFull)->flush();
  return reached.wait_for(kLastLinesGrace) == std::future_status::ready;
}

}  // namespace skald::actors
