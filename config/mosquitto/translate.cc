#include "config/mosquitto/translate.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "config/keys.h"
#include "config/limits.h"
#include "config/mosquitto/bridge.h"
#include "config/mosquitto/listener.h"
#include "config/mosquitto/logins.h"

namespace skald::config::mosquitto {
namespace {

constexpr const char* kAsHere = "as here";
/// Mosquitto drops what an absent member of a group has no room for, so a group needs a limit.
constexpr std::int64_t kGroupBytes = 256 << 20;
constexpr std::string_view kTenant = "tenant.default";
constexpr std::string_view kOneOfSeveral = "Skald has no such limit for one listener of several";

/// Parses the number at the start of the value; nullopt if there is none. Trailing text is ignored,
/// because Mosquitto uses atoi().
std::optional<std::int64_t> number_of(const Line& line) {
  const std::string word = line.word();
  std::int64_t number = 0;
  const auto read = std::from_chars(word.data(), word.data() + word.size(), number);
  if (read.ec != std::errc{}) return std::nullopt;
  return number;
}

/// Converts a duration such as "14d" to seconds; nullopt if Mosquitto would refuse it.
std::optional<std::int64_t> duration_of(const Line& line) {
  constexpr std::int64_t kDay = 86'400;
  constexpr std::pair<char, std::int64_t> kUnits[] = {
      {'s', 1}, {'h', 3600}, {'d', kDay}, {'w', 7 * kDay}, {'m', 30 * kDay}, {'y', 365 * kDay}};
  const std::optional<std::int64_t> number = number_of(line);
  for (const auto& [unit, seconds] : kUnits) {
    if (number && *number > 0 && *number < 1'000'000'000 && line.word().back() == unit) {
      return *number * seconds;
    }
  }
  return std::nullopt;
}

/// The log level for the most verbose type in a `log_type` line.
std::string_view level_of(const Line& line) {
  const std::string types = " " + line.rest + " ";
  const auto has = [&types](std::string_view type) {
    return types.find(" " + std::string(type) + " ") != std::string::npos;
  };
  if (has("all") || has("debug")) return "debug";
  if (has("information") || has("subscribe") || has("unsubscribe")) return "info";
  if (has("notice")) return "notice";
  return has("warning") ? "warning" : "error";
}

class Translator {
 public:
  Translator(const OldBroker& broker, const Request& request)
      : broker_(broker), request_(request) {}

  Result<Translation> run() {
    listeners();
    if (new_.empty()) return refused();
    logins();
    if (!request_.data_dir.empty()) node_.set("data_dir", quoted(request_.data_dir), "--data");
    for (const auto& [name, line] : broker_.options) option(line);
    for (const Line& line : broker_.settled) {
      row(Rule::needless, line.place, shown(line), "", "built in here, or used by no listener");
    }
    implied_limits();
    mosquitto_defaults();
    sums();
    for (const OldBridge& bridge : broker_.bridges) {
      if (auto table = translate_bridge(bridge, made_.rows)) bridges_.push_back(std::move(*table));
    }
    if (!errors_.empty()) return Error{errors_};
    made_.toml = text();
    return std::move(made_);
  }

 private:
  void row(Rule rule, const std::string& place, std::string old, std::string now,
           std::string note) {
    made_.rows.push_back({rule, place, escaped(old), std::move(now), std::move(note)});
  }

  void listeners() {
    std::vector<NewListener> made;
    std::vector<OldLogins> logins;
    std::vector<OldLogins> possible;
    for (const OldListener& old : broker_.listeners) {
      logins.push_back(logins_of(broker_, old, request_.first_version));
      made.push_back(translate_listener(broker_, old, logins.back(), request_));
      if (!made.back().left_out) possible.push_back(logins.back());
    }
    files_ = files_of(possible);
    for (std::size_t i = 0; i < made.size(); ++i) {
      const OldListener& old = broker_.listeners[i];
      const std::string& name = made[i].name;
      if (const std::string why = conflict(files_, logins[i]); !made[i].left_out && !why.empty()) {
        row(Rule::guards, old.place, name, name + " is left out", why);
        continue;
      }
      made_.rows.insert(made_.rows.end(), made[i].rows.begin(), made[i].rows.end());
      if (made[i].left_out) continue;
      if (logins[i].acl_file != files_.acl_file && !logins[i].is_free()) {
        row(Rule::missing, old.place, name, "",
            "its users could do everything; here the ACL file holds for them, too");
      }
      new_.push_back(std::move(made[i].table));
      old_.push_back(&old);
      logins_.push_back(logins[i]);
    }
  }

  Error refused() const {
    std::string why = "no listener can be imported:";
    for (const Row& row : made_.rows) {
      const std::string line = "\n" + row.place + ": " + row.old + ": " + row.note;
      if (!why.contains(line)) why += line;
    }
    return Error{why};
  }

  void logins() {
    const AnonymousKeys anonymous = anonymous_keys(broker_, files_, logins_);
    if (anonymous.everywhere) mqtt_.set("allow_anonymous", "true", "allow_anonymous");
    std::set<std::string> told;  // listeners may share a line; report it only once
    for (const OldListener* old : old_) {
      if (old->options.contains("psk_hint")) told.insert(old->options.at("psk_file").place);
      if (!old->go_auth || !told.insert(old->go_auth->rows.front().place).second) continue;
      auth_ = old->go_auth->keys;
      made_.rows.insert(made_.rows.end(), old->go_auth->rows.begin(), old->go_auth->rows.end());
    }
    if (!files_.password_file.empty()) {
      auth_.set("password_file", quoted(files_.password_file), "password_file");
    }
    if (!files_.acl_file.empty()) auth_.set("acl_file", quoted(files_.acl_file), "acl_file");
    for (std::size_t i = 0; i < old_.size(); ++i) {
      std::string key = anonymous.everywhere ? "[mqtt] allow_anonymous = true" : "";
      if (const std::string& own = anonymous.of_listener[i]; !own.empty()) {
        new_[i].set("anonymous", quoted(own), "allow_anonymous");
        key = "[[listener]] anonymous = " + quoted(own);
      }
      for (const auto& [name, line] : old_[i]->options) {
        const bool overruled =
            name == "allow_anonymous" && old_[i]->options.contains("listener_allow_anonymous");
        if (is_login(line) && !overruled && told.insert(line.place).second) {
          login_row(line, key, logins_[i]);
        }
      }
    }
  }

  static bool is_login(const Line& line) {
    const Option& option = *find_option(line.name);
    return (option.group == Group::login && option.rule != Rule::guards) ||
           line.name == "listener_allow_anonymous";
  }

  /// Adds the import report's row for a login option. `anonymous_key` is the Skald setting that
  /// admits the listener's anonymous clients.
  void login_row(const Line& line, const std::string& anonymous_key, const OldLogins& logins) {
    const Option& option = *find_option(line.name);
    const auto tell = [&](Rule rule, std::string now, std::string note) {
      row(rule, line.place, shown(line), std::move(now), std::move(note));
    };
    if (line.name.ends_with("allow_anonymous")) {
      if (is_on(&line) && !logins.database.empty())
        return tell(Rule::needless, "", "go-auth refuses clients without a name");
      const bool needs_key = is_on(&line) && !anonymous_key.empty();
      return tell(option.rule, needs_key ? anonymous_key : "", needs_key ? "" : kAsHere);
    }
    if (line.name == "psk_file") return tell(Rule::needless, "", "no effect without `psk_hint`");
    if (option.key.empty()) return tell(option.rule, "", note_of(option));
    if (line.name == "password_file" && line.rest != files_.password_file) {
      return tell(Rule::needless, "", "no client needs a password there");
    }
    const bool believed =
        line.name == "acl_file" && logins.password_file.empty() && logins.anonymous;
    tell(
        option.rule, "[auth] " + line.name + " = " + quoted(line.rest),
        believed ? "user names are ignored without passwords, so `user` lines have no effect" : "");
  }

  void option(const Line& line) {
    const Option& option = *find_option(line.name);
    // These options are reported with the listeners.
    if (option.rule == Rule::guards || line.name == "global_max_connections") return;
    // An unsupported flag matters only if the line changes it from Mosquitto's default. All these
    // flags default to false, except connection_messages.
    const bool wanted = line.name == "connection_messages" ? !is_on(&line) : line.word() != "false";
    if (option.rule == Rule::missing && (!wanted || line.word() == "0")) return needs_no_key(line);
    if (line.name == "persistence" || line.name == "retained_persistence") return persistence(line);
    if (line.name == "log_type") {
      return set(log_, "[log]", "level", quoted(level_of(line)), line, option.note);
    }
    if (line.name == "message_size_limit") {
      const std::optional<std::int64_t> size = number_of(line);
      if (!size || *size <= 0) return needs_no_key(line);
      return set(tenant_, "[tenant.default]", option.key, std::to_string(*size), line, option.note);
    }
    const Key* key = find_key(option.section, option.key);
    if (key == nullptr || type_name(*key) == "string") {
      return row(option.rule, line.place, shown(line), "", note_of(option));
    }
    value(line, option, *key);
  }

  void value(const Line& line, const Option& option, const Key& key) {
    Table& table = option.section == "mqtt" ? mqtt_ : option.section == "admin" ? admin_ : log_;
    const std::string title = "[" + std::string(option.section) + "]";
    if (type_name(key) == "boolean") {
      return set(table, title, key.name, is_on(&line) ? "true" : "false", line, limit_beside(line));
    }
    const bool is_duration = line.name == "persistent_client_expiration";
    std::optional<std::int64_t> number = is_duration ? duration_of(line) : number_of(line);
    if (!number) {
      errors_.append(errors_.empty() ? "" : "\n").append(line.place + ": " + shown(line));
      errors_.append(": Mosquitto does not understand this value");
      return;
    }
    if (*number <= 0) number = option.for_zero;
    const std::int64_t near = std::clamp(*number, key.min, key.max);
    std::string note = limit_beside(line);
    if (near != *number) {
      note = std::to_string(near) + " is the " + (near == key.min ? "least" : "most") + " here" +
             (note.empty() ? "" : "; ") + note;
    }
    set(table, title, key.name, std::to_string(near), line, note);
  }

  /// Raises the defaults of limits that Mosquitto lacks, where they would undercut a line.
  void implied_limits() {
    constexpr std::int64_t kBesidePayload = 128 << 10;  // room for the topic and properties
    std::map<std::string_view, std::uint64_t> now{
        {"max_packet_size", MqttOptions().max_packet_size}, {"max_group_bytes", kGroupBytes}};
    const auto raise = [&](std::string_view key, std::string_view option, std::int64_t size,
                           std::string_view note) {
      const Line* line = find_line(broker_.options, option);
      size = std::min(size, find_key("mqtt", key)->max);
      if (line == nullptr || broker_.options.contains(key) || std::cmp_less_equal(size, now[key]))
        return;
      now[key] = static_cast<std::uint64_t>(size);
      set(mqtt_, "[mqtt]", key, std::to_string(size), *line, note);
    };
    const auto given = [this](std::string_view option) {
      const Line* line = find_line(broker_.options, option);
      return line == nullptr ? 0 : std::min(number_of(*line).value_or(0), INT64_MAX / 2);
    };
    const std::int64_t bytes =
        given("max_queued_bytes") > 0 ? given("max_queued_bytes") : INT64_MAX;
    const std::int64_t payload = given("message_size_limit") + kBesidePayload;
    for (const char* option : {"max_queued_bytes", "max_queued_messages"})
      raise("max_group_bytes", option, bytes, "a shared group has a queue of its own here");
    raise("max_packet_size", "message_size_limit", payload, "room for such a payload");
  }

  /// Sets the keys whose defaults differ from Mosquitto's, unless a line has set them.
  void mosquitto_defaults() {
    constexpr const char* kOrigin = "as in Mosquitto";
    node_.complete("data_dir", quoted(""), kOrigin);
    mqtt_.complete("acknowledge_denied", "true", kOrigin);
    mqtt_.complete("max_queued_messages", "1000", kOrigin);
    mqtt_.complete("max_queued_bytes", std::to_string(find_option("max_queued_bytes")->for_zero),
                   kOrigin);
    mqtt_.complete("max_group_bytes", std::to_string(kGroupBytes), kOrigin);
    mqtt_.complete("v3_session_expiry_s", "0", kOrigin);
  }

  /// Names the limit of Skald that holds although the line allows more; empty if there is none.
  std::string limit_beside(const Line& line) const {
    const auto lacks = [this](std::string_view name) { return !broker_.options.contains(name); };
    const MqttOptions usual;
    if (line.name == "max_queued_messages" || line.name == "max_queued_bytes")
      return "a queue also stops at its share of disk and memory, see `skald ctl usage`";
    if (line.name == "message_size_limit" && lacks("max_packet_size"))
      return "`[mqtt] max_packet_size` still limits a packet to " +
             std::to_string(usual.max_packet_size >> 20) + " MiB";
    if (line.name == "memory_limit") return "`[node] queue_memory_bytes` still limits the queues";
    if (line.name == "max_inflight_bytes") return note_of(*find_option(line.name));
    if (line.name == "retain_available" && is_on(&line))
      return "`[mqtt] max_retained_messages` and `max_retained_bytes` limit them";
    return {};
  }

  void needs_no_key(const Line& line) {
    const std::string limit = limit_beside(line);
    row(Rule::taken, line.place, shown(line), "", limit.empty() ? kAsHere : limit);
  }

  void persistence(const Line& line) {
    if (!is_on(&line)) {
      return row(Rule::other, line.place, shown(line),
                 "[node] data_dir = " + quoted(request_.data_dir), "");
    }
    const std::string directory = request_.data_dir.empty() ? "/var/lib/skald" : request_.data_dir;
    set(node_, "[node]", "data_dir", quoted(directory), line,
        "retained messages and sessions are imported separately: see `skald import mosquitto.db`");
  }

  void set(Table& table, std::string_view title, std::string_view key, std::string value,
           const Line& line, std::string_view note) {
    const bool same = line.name == key;
    row(same ? Rule::taken : Rule::other, line.place, shown(line),
        std::string(title) + " " + std::string(key) + " = " + value, std::string(note));
    table.set(key, std::move(value), line.name + ", " + line.place);
  }

  /// Combines Mosquitto's per-listener limits into Skald's broker-wide limits.
  void sums() {
    connections();
    qualities();
    versions();
    for (const OldListener* old : old_) {
      for (const auto& [name, line] : old->options) listener_option(line);
    }
  }

  void connections() {
    const Line* last = nullptr;
    std::int64_t sum = 0;
    bool all = true;
    for (const OldListener* old : old_) {
      const Line* limit = find_line(old->options, "max_connections");
      const std::int64_t number = limit == nullptr ? -1 : number_of(*limit).value_or(-1);
      all = all && number > 0;
      sum += number;
      if (number > 0) last = limit;
    }
    if (last != nullptr && !all) {
      row(Rule::missing, last->place, shown(*last), "", std::string(kOneOfSeveral));
    }
    const Line* global = find_line(broker_.options, "global_max_connections");
    const std::int64_t most = global == nullptr ? -1 : number_of(*global).value_or(-1);
    if (most > 0 && (!all || most <= sum)) {
      set(tenant_, "[tenant.default]", "TotalConnections", std::to_string(most), *global, "");
    } else if (all) {
      set(tenant_, "[tenant.default]", "TotalConnections", std::to_string(sum), *last,
          old_.size() > 1 ? "the sum of all listeners" : "");
    }
  }

  /// Copies the MQTT versions from the first listener; all imported listeners accept the same
  /// versions.
  void versions() {
    const OldListener& first = *old_.front();
    for (const char version : {'3', '4', '5'}) {
      if (versions_of(first).contains(version)) continue;
      set(tenant_, "[tenant.default]", std::string("MQTT") + version + "Enabled", "false",
          *find_line(first.options, "accept_protocol_versions"), "");
    }
  }

  void qualities() {
    const Line* last = nullptr;
    std::set<std::int64_t> different;
    for (const OldListener* old : old_) {
      const Line* highest = find_line(old->options, "max_qos");
      if (highest == nullptr) highest = find_line(old->options, "maximum_qos");
      different.insert(highest == nullptr ? 2 : number_of(*highest).value_or(2));
      if (highest != nullptr) last = highest;
    }
    if (last == nullptr || different == std::set<std::int64_t>{2}) return;
    if (different.size() > 1) {
      return row(Rule::missing, last->place, shown(*last), "", std::string(kOneOfSeveral));
    }
    set(tenant_, "[tenant.default]", "MaximumQoS", std::to_string(*different.begin()), *last, "");
  }

  /// Handles a listener option that translate_listener() has not reported.
  void listener_option(const Line& line) {
    const Option& option = *find_option(line.name);
    const bool told = option.section == "listener" || option.section == kTenant;
    if (option.section == "mqtt" && option.group == Group::listener) {  // topic aliases
      std::int64_t& most = aliases_[line.name];
      most = std::clamp<std::int64_t>(number_of(line).value_or(0), most, 65'535);
      return set(mqtt_, "[mqtt]", option.key, std::to_string(most), line, "");
    }
    if (told || option.group == Group::login || option.rule == Rule::guards) return;
    row(option.rule, line.place, shown(line), "", note_of(option));
  }

  std::string text() const {
    std::string out = "# Made by `skald import` from Mosquitto's configuration.\n";
    for (const Row& row : made_.rows) {
      if (row.rule != Rule::missing && row.rule != Rule::guards) continue;
      const std::string left_out = row.now.empty() ? "" : row.now + ": ";
      out += escaped("# NOT TAKEN: " + row.old + " (" + row.place + "): " + left_out + row.note);
      out += "\n";
    }
    if (!node_.empty()) out.append("\n").append(node_.text());
    for (const Table& listener : new_) out.append("\n").append(listener.text());
    for (const Table& bridge : bridges_) out.append("\n").append(bridge.text());
    for (const Table* table : {&mqtt_, &auth_, &admin_, &log_, &tenant_}) {
      if (!table->empty()) out.append("\n").append(table->text());
    }
    return out;
  }

  const OldBroker& broker_;
  const Request& request_;
  Translation made_;
  std::string errors_;
  std::vector<const OldListener*> old_;  // the imported listeners
  std::vector<OldLogins> logins_;
  AccountFiles files_;
  std::vector<Table> new_;
  std::vector<Table> bridges_;
  // For each topic alias option, the highest value that any listener gives it.
  std::map<std::string, std::int64_t> aliases_;
  Table node_{"[node]"};
  Table mqtt_{"[mqtt]"};
  Table auth_{"[auth]"};
  Table admin_{"[admin]"};
  Table log_{"[log]"};
  Table tenant_{"[tenant.default]"};
};

}  // namespace

Result<Translation> translate(const OldBroker& broker, const Request& request) {
  return Translator(broker, request).run();
}

}  // namespace skald::config::mosquitto
