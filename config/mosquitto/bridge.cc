#include "config/mosquitto/bridge.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "config/base/text.h"
#include "config/bridges.h"
#include "config/endpoint.h"
#include "config/keys.h"
#include "config/load.h"
#include "config/mosquitto/options.h"

namespace skald::config::mosquitto {
namespace {

constexpr std::uint16_t kDefaultPort = 1883;  // Mosquitto's default, even with TLS

/// Returns the error that Skald would report when loading the table; empty if the table is valid.
std::string fault_of(const Table& table) {
  LoadRequest request;
  request.file = ConfigFile{"skald.toml", table.text()};
  const Result<Loaded> loaded = load(request);
  if (loaded) return {};
  // Return the first error without its location, which refers to a file that the user never sees.
  const std::string first = loaded.error().message.substr(0, loaded.error().message.find('\n'));
  return first.substr(first.find(' ') + 1);
}

/// Converts a `topic` line to an entry of `topics`: drops any comment, and lower-cases the
/// direction.
std::string topic_text(const Line& line) {
  constexpr std::size_t kWords = 5;
  const std::vector<std::string_view> words = words_of(line.rest);
  std::string text;
  for (std::size_t i = 0; i < std::min(words.size(), kWords); ++i) {
    std::string word(words[i]);
    if (i > 1 && word.starts_with('#')) break;
    if (i == 1) word = lower_case(word);
    text.append(text.empty() ? "" : " ").append(word);
  }
  return text;
}

/// Mosquitto takes the text after the last colon as the port, even in an IPv6 address.
std::optional<Endpoint> endpoint_of(std::string_view word) {
  const std::size_t last = word.rfind(':');
  if (word.find(':') == last || word.starts_with('[')) return parse_endpoint(word, kDefaultPort);
  return parse_endpoint("[" + std::string(word).insert(last, "]"), kDefaultPort);
}

class BridgeTranslator {
 public:
  explicit BridgeTranslator(const OldBridge& old) : old_(old) {}

  std::optional<Table> run(std::vector<Row>& rows) {
    table_.set("name", quoted(name()), "connection");
    for (const Line& line : old_.lines) last_[line.name] = line;
    for (const Line& line : old_.lines) option(line);
    table_.set("addresses", list_text(addresses_), "address");
    table_.set("topics", list_text(topics_), "topic");
    if (notifies() && !is_on(find("notifications_local_only"))) {
      table_.set("tell_remote", "true", "notifications");
    }
    const auto refuses = [](const Row& row) { return row.rule == Rule::guards; };
    if (const std::string fault = fault_of(table_); !fault.empty()) {
      rows_.push_back({Rule::guards, old_.place, title(), title() + " is left out", fault});
    }
    const bool left_out = std::any_of(rows_.begin(), rows_.end(), refuses);
    if (left_out) {
      std::erase_if(rows_, [](const Row& row) {
        return row.rule != Rule::guards && row.rule != Rule::missing;
      });
    } else {
      state_topic();
      note_client_id();
      rows_.push_back({Rule::taken, old_.place, title(), "[[bridge]] name = " + quoted(name()),
                       "stop Mosquitto's bridge before this one starts"});
    }
    rows.insert(rows.end(), rows_.begin(), rows_.end());
    return left_out ? std::nullopt : std::optional(std::move(table_));
  }

 private:
  const Line* find(std::string_view name) const { return find_line(last_, name); }
  bool notifies() const { return find("notifications") == nullptr || is_on(find("notifications")); }
  std::string title() const { return escaped("connection " + old_.name); }

  /// The bridge's name, sanitized because it becomes a topic level.
  std::string name() const {
    std::string made = old_.name.substr(0, 64);
    for (char& c : made) {
      if (c == '/' || c == '+' || c == '#') c = '-';
    }
    return made;
  }

  void row(const Line& line, Rule rule, std::string now, std::string note) {
    rows_.push_back({rule, line.place, shown(line), std::move(now), std::move(note)});
  }

  void set(const Line& line, const std::string& value) {
    const Option& known = *find_option(line.name);
    table_.set(known.key, value, line.name);
    const bool secret = find_key(known.section, known.key)->secret != Secret::no;
    row(line, known.rule, "[[bridge]] " + std::string(known.key) + (secret ? "" : " = " + value),
        note_of(known));
  }

  void option(const Line& line) {
    const Option& known = *find_option(line.name);
    const std::string word = line.word();
    if (protects(known, word)) {
      row(line, Rule::guards, title() + " is left out", note_of(known));
    } else if (known.key.empty()) {
      const bool harmless = known.rule == Rule::guards;
      row(line, harmless ? Rule::needless : known.rule, "", harmless ? "as here" : note_of(known));
    } else if (known.key == "addresses") {
      addresses(line);
    } else if (known.key == "topics") {
      topic(line);
    } else if (known.key == "tls") {
      if (is_on(&line)) set(line, "true");  // if off, other lines may still enable TLS
    } else if (known.key == "check_host") {
      set(line, is_on(&line) ? "false" : "true");
    } else if (known.key == "protocol") {
      set(line, word == "mqttv50" ? "\"5\"" : "\"3.1.1\"");
    } else if (known.key == "session_expiry_s" && word == "0") {
      table_.set("clean_start", "true", line.name);
      row(line, known.rule, "[[bridge]] clean_start = true", "");
    } else if (known.key != "tell_remote" && known.key != "state_topic") {  // run() handles those
      plain(line, *find_key(known.section, known.key));
    }
  }

  /// Copies a value that means the same in Skald.
  void plain(const Line& line, const Key& key) {
    if (type_name(key) == "boolean") return set(line, is_on(&line) ? "true" : "false");
    if (type_name(key) == "integer") {
      // For `restart_timeout BASE CAP`, use CAP.
      const std::vector<std::string_view> words = words_of(line.rest);
      const bool has_cap =
          line.name == "restart_timeout" && words.size() > 1 && !words[1].starts_with('#');
      return set(line, number(words[has_cap ? 1 : 0], key.min, key.max));
    }
    set(line, quoted(line.rest));
    if (key.name == "ca_file" || key.name == "ca_dir" || key.name == "certificate_file" ||
        key.name == "psk") {
      table_.set("tls", "true", line.name);
    }
  }

  /// Imports `notification_topic`. If Skald rejects the topic, only that setting is left out, not
  /// the bridge. Requires: the bridge's table is valid so far.
  void state_topic() {
    const Line* line = find("notification_topic");
    if (line == nullptr) return;
    if (!notifies()) return row(*line, Rule::needless, "", "`notifications` is false");
    Table tried = table_;
    tried.set("state_topic", quoted(line->rest), "");
    const std::string fault = fault_of(tried);
    if (!fault.empty()) return row(*line, Rule::missing, "", fault);
    set(*line, quoted(line->rest));
  }

  /// Mosquitto's default id begins with the name of its host, which the file does not tell.
  void note_client_id() {
    if (find("remote_clientid") != nullptr || find("clientid") != nullptr) return;
    rows_.push_back({Rule::other, old_.place, title(),
                     "the client id changes from HOSTNAME." + old_.name + " to " + name(),
                     "the remote broker's session, rules and state topic of the old id no longer "
                     "apply, and bridges of this name on other hosts would share the new id; set "
                     "`client_id` to keep the old one"});
  }

  static std::string number(std::string_view word, std::int64_t least, std::int64_t most) {
    std::int64_t value = 0;
    std::from_chars(word.data(), word.data() + word.size(), value);
    return std::to_string(std::clamp(value, least, most));
  }

  void addresses(const Line& line) {
    for (const std::string_view word : words_of(line.rest)) {
      if (word.starts_with('#')) break;
      if (const auto endpoint = endpoint_of(word)) {
        addresses_.push_back(to_string(*endpoint));
      } else {
        row(line, Rule::missing, "", concealed(word, Secret::in_url) + " is not a valid address");
      }
    }
  }

  void topic(const Line& line) {
    const std::string text = topic_text(line);
    const Result<BridgeTopic> read = parse_bridge_topic(text);
    if (read) {
      // Without a QoS, Mosquitto forwards at QoS 0.
      topics_.push_back(text + (read->qos ? "" : words_of(text).size() == 1 ? " out 0" : " 0"));
    } else {
      row(line, Rule::missing, "", read.error().message);
    }
  }

  const OldBridge& old_;
  LineMap last_;
  std::vector<Row> rows_;
  Table table_{"[[bridge]]"};
  std::vector<std::string> addresses_;
  std::vector<std::string> topics_;
};

}  // namespace

std::optional<Table> translate_bridge(const OldBridge& old, std::vector<Row>& rows) {
  return BridgeTranslator(old).run(rows);
}

}  // namespace skald::config::mosquitto
