#include "config/mosquitto/broker.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/mosquitto/options.h"
#include "config/mosquitto/plugin.h"
#include "config/mosquitto/result.h"

namespace skald::config::mosquitto {
namespace {

constexpr std::string_view kRepeated = "log_dest log_type websockets_origin";
/// The login options, apart from boolean ones, that make Mosquitto open its default listener.
constexpr std::string_view kOpening = "password_file psk_file";
/// Listener options that do not open the default listener.
constexpr std::string_view kQuiet =
    "http_dir max_topic_alias max_topic_alias_broker websockets_origin";
/// Options that Mosquitto 2.1 accepts only after a listener.
constexpr std::string_view kNeedListener =
    "accept_protocol_versions enable_proxy_protocol listener_allow_anonymous "
    "listener_auto_id_prefix plugin_use proxy_protocol_v2_require_tls";
constexpr std::string_view kLoadPlugin = "auth_plugin global_plugin plugin plugin_load";
constexpr std::string_view kFlags =
    "allow_anonymous allow_zero_length_clientid bridge_insecure bridge_outgoing_retain "
    "bridge_require_ocsp bridge_tls_use_os_certs cleansession connection_messages "
    "listener_allow_anonymous notifications notifications_local_only per_listener_settings "
    "persistence proxy_protocol_v2_require_tls require_certificate retain_available "
    "retained_persistence use_identity_as_username use_subject_as_username "
    "use_username_as_clientid";

/// True if `name` occurs in the space-separated list `names`.
bool is_one_of(std::string_view names, std::string_view name) {
  const std::vector<std::string_view> words = words_of(names);
  return std::find(words.begin(), words.end(), name) != words.end();
}

void set(LineMap& lines, const Line& line) {
  const auto [known, fresh] = lines.emplace(line.name, line);
  if (fresh) return;
  const std::string before = known->second.rest;
  known->second = line;
  if (is_one_of(kRepeated, line.name)) known->second.rest = before + " " + line.rest;
}

class BrokerReader {
 public:
  explicit BrokerReader(bool first_version) : first_version_(first_version) {}

  void line(const Line& line) {
    const Option* option = find_option(line.name);
    SKALD_ASSERT(option != nullptr);
    const std::string word = line.word();
    const bool is_flag = is_one_of(kFlags, line.name);
    if (is_flag && word != "true" && word != "false" && word != "1" && word != "0") {
      return fail(line, "must be true or false");
    }
    if (needs_version_2(line.name, word)) {
      if (first_version_) fail(line, "Mosquitto 1.x does not know this, so --from 1 is wrong");
      broker_.may_be_version_1 = false;
    }
    if (line.name == "per_listener_settings") return per_listener(line);
    if (line.name == "listener") return listener(line);
    if (line.name == "port" || line.name == "bind_address") return default_address(line);
    if (is_one_of(kLoadPlugin, line.name)) return load_plugin(line);
    if (option->name == "plugin_opt_" || option->name == "auth_opt_") return plugin_option(line);
    if (option->group == Group::bridge) return bridge(line);
    if (option->group == Group::broker) return set(broker_.options, line);
    has_logins_ |= option->group == Group::login;
    if (option->group == Group::login && !broker_.per_listener) return set(logins_, line);
    const std::size_t index = listener_of(line);
    if (line.name == "plugin_use") return use_plugin(line, index);
    // With per_listener_settings, allow_anonymous and listener_allow_anonymous are the same option,
    // so the later line wins.
    if (line.name == "allow_anonymous") at(index).options.erase("listener_allow_anonymous");
    set(at(index).options, line);
  }

  Result<OldBroker> take() {
    if (!errors_.empty()) return Error{errors_};
    const bool has_default = open_default();
    for (std::size_t i = 0; i < broker_.listeners.size(); ++i) finish(i);
    if (has_default) {
      finish(kDefault);
      broker_.listeners.push_back(std::move(default_));
    }
    for (const LoadedPlugin& one : plugins_) {
      if (!one.is_reported) broker_.settled.push_back(one.plugin.line);
    }
    if (errors_.empty()) return std::move(broker_);
    return Error{errors_};
  }

 private:
  /// Special listener indexes: kDefault stands for the default listener, kAll for all listeners.
  static constexpr std::size_t kDefault = ~std::size_t{0};
  static constexpr std::size_t kAll = kDefault - 1;

  /// The listener, bridge and plug-in that the next lines apply to. Tracked per file, because
  /// Mosquitto resets them at the start of each file.
  struct Current {
    std::size_t listener = kDefault;
    bool behind_port = false;  // `port` or `bind_address` has come since the last `listener`
    std::optional<std::size_t> bridge;
    std::optional<std::size_t> plugin;
  };

  struct LoadedPlugin {
    Plugin plugin;
    std::set<std::size_t> listeners{};
    bool is_reported = false;  // with a listener: as go-auth, or as the reason to leave it out
  };

  OldListener& at(std::size_t index) {
    return index == kDefault ? default_ : broker_.listeners[index];
  }

  /// The listener that the line belongs to.
  std::size_t listener_of(const Line& line) {
    const Current& current = current_[line.file];
    if (current.listener == kDefault) {
      if (is_one_of(kNeedListener, line.name) && !current.behind_port) {
        fail(line, "needs a listener before it");
      }
    } else if (current.behind_port && !first_version_) {
      // Mosquitto 2.0 assigns the line to the last `listener`, and 2.1 to the default listener.
      at(current.listener).unclear = default_.unclear = line;
    }
    return current.listener;
  }

  void default_address(const Line& line) {
    current_[line.file].behind_port = true;
    set(default_.options, line);
  }

  void bridge(const Line& line) {
    std::optional<std::size_t>& current = current_[line.file].bridge;
    if (line.name == "connection") {
      current = broker_.bridges.size();
      broker_.bridges.push_back({line.place, line.word(), {}});
    } else if (current) {
      broker_.bridges[*current].lines.push_back(line);
    } else {
      fail(line, "needs a connection before it, in the same file");
    }
  }

  void load_plugin(const Line& line) {
    current_[line.file].plugin = plugins_.size();
    plugins_.push_back({.plugin = plugin_of(line)});
    if (line.name == "plugin_load") return;
    has_logins_ |= line.name != "global_plugin";
    const bool for_one = broker_.per_listener && line.name != "global_plugin";
    plugins_.back().listeners.insert(for_one ? listener_of(line) : kAll);
  }

  void use_plugin(const Line& line, std::size_t listener) {
    for (std::size_t i = 0; i < plugins_.size(); ++i) {
      if (plugins_[i].plugin.name != line.rest) continue;
      current_[line.file].plugin = i;
      plugins_[i].listeners.insert(listener);
      return;
    }
    fail(line, "no plugin_load before it has this name");
  }

  void plugin_option(const Line& line) {
    const std::optional<std::size_t> current = current_[line.file].plugin;
    if (!current) return fail(line, "needs a plug-in before it, in the same file");
    plugins_[*current].plugin.options.push_back(line);
  }

  /// Completes a listener's options. Adds the broker-wide login options, and converts its plug-ins
  /// to equivalent options where possible.
  void finish(std::size_t index) {
    LineMap& options = at(index).options;
    options.insert(logins_.begin(), logins_.end());
    for (LoadedPlugin& one : plugins_) {
      if (!one.listeners.contains(index) && !one.listeners.contains(kAll)) continue;
      if (const std::optional<Line> older = older_option(one.plugin)) {
        if (older->name == "persistence") {
          set(broker_.options, *older);
          continue;
        }
        if (options.emplace(older->name, *older).first->second.rest == older->rest) continue;
      }
      one.is_reported = true;
      if (is_go_auth(one.plugin) && !at(index).go_auth) {
        at(index).go_auth = translate_go_auth(one.plugin);
      } else {
        set(options, one.plugin.line);
      }
    }
  }

  void per_listener(const Line& line) {
    if (broker_.per_listener || !is_on(&line)) return;
    if (has_logins_) fail(line, "must stand before passwords, permissions and plug-ins");
    broker_.per_listener = true;
  }

  void listener(const Line& line) {
    OldListener made;
    made.place = line.place;
    made.port = port(line);
    const std::size_t space = line.rest.find(' ');
    if (space != std::string::npos) {
      made.host = line.rest.substr(line.rest.find_first_not_of(' ', space));
      made.host = made.host.substr(0, made.host.find(' '));
      if (made.host.starts_with('#')) made.host.clear();
    }
    if (line.word() == "0" && made.host.empty()) fail(line, "port 0 needs the path of a socket");
    current_[line.file].listener = broker_.listeners.size();
    current_[line.file].behind_port = false;
    broker_.listeners.push_back(std::move(made));
  }

  std::uint16_t port(const Line& line) {
    const std::string word = line.word();
    std::uint16_t number = 0;
    const auto read = std::from_chars(word.data(), word.data() + word.size(), number);
    if (read.ec != std::errc{} || read.ptr != word.data() + word.size())
      fail(line, "is not a valid port");
    return number;
  }

  /// Returns true if Mosquitto would open its default listener. It does so if an option applies to
  /// that listener, or if there is no other listener.
  bool open_default() {
    if (const Line* line = find_line(default_.options, "port")) default_.port = port(*line);
    if (const Line* line = find_line(default_.options, "bind_address")) default_.host = line->rest;
    const auto opens = [](const auto& one) {
      const Line& line = one.second;
      if (line.name == "max_connections") return !line.rest.starts_with('-');
      if (line.name == "max_qos" || line.name == "maximum_qos") return line.word() != "2";
      if (line.name == "protocol") return line.word() != "mqtt";
      if (is_one_of(kFlags, line.name)) {
        return line.name == "allow_zero_length_clientid"
                   ? !is_on(&line)
                   : line.name != "allow_anonymous" && is_on(&line);
      }
      if (find_option(line.name)->group == Group::login) return is_one_of(kOpening, line.name);
      return !is_one_of(kQuiet, line.name);
    };
    std::string asked;  // place of the line that opens the default listener
    const auto why = std::find_if(default_.options.begin(), default_.options.end(), opens);
    if (why != default_.options.end()) asked = why->second.place;
    for (const LoadedPlugin& one : plugins_) {
      if (asked.empty() && one.listeners.contains(kDefault)) asked = one.plugin.line.place;
    }
    if (asked.empty() && !broker_.listeners.empty()) return false;
    broker_.local_only = asked.empty() && !first_version_;
    default_.implied = !default_.options.contains("port");
    default_.place = asked.empty() ? "default" : asked;
    // If no listener, port or bind address is given, Mosquitto 2.0.20 listens only on localhost,
    // regardless of other options. 2.0.11 does not; we follow the stricter version.
    const bool no_address = default_.implied && default_.host.empty() && broker_.listeners.empty();
    if (no_address && !first_version_) default_.host = kLocalhost;
    return true;
  }

  void fail(const Line& line, std::string_view what) {
    errors_.append(errors_.empty() ? "" : "\n").append(escaped(line.place)).append(": ");
    errors_.append(shown(line)).append(": ").append(what);
  }

  bool first_version_;
  bool has_logins_ = false;
  OldBroker broker_;
  OldListener default_;
  LineMap logins_;                          // login options that apply to all listeners
  std::map<std::size_t, Current> current_;  // keyed by Line::file
  std::vector<LoadedPlugin> plugins_;
  std::string errors_;
};

}  // namespace

Result<OldBroker> understand(const std::vector<Line>& lines, bool first_version) {
  BrokerReader reader(first_version);
  for (const Line& line : lines) reader.line(line);
  return reader.take();
}

std::string versions_of(const OldListener& listener) {
  const Line* line = find_line(listener.options, "accept_protocol_versions");
  std::string listed = line == nullptr ? "3 4 5" : line->rest;
  std::replace(listed.begin(), listed.end(), ',', ' ');
  std::string versions;
  for (const char* version : {"3", "4", "5"}) {
    if (is_one_of(listed, version)) versions += version;
  }
  return versions;
}

const Line* find_line(const LineMap& lines, std::string_view name) {
  const auto found = lines.find(name);
  return found == lines.end() ? nullptr : &found->second;
}

bool is_on(const Line* line) {
  return line != nullptr && (line->word() == "true" || line->word() == "1");
}

}  // namespace skald::config::mosquitto
