#include "config/mosquitto/bridge.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "config/base/text.h"
#include "config/bridges.h"
#include "config/endpoint.h"
#include "config/keys.h"
#include "config/mosquitto/options.h"

namespace skald::config::mosquitto {
namespace {

constexpr std::uint16_t kDefaultPort = 1883;  // of Mosquitto, also with TLS

class BridgeTranslator {
 public:
  BridgeTranslator(const OldBridge& old, std::vector<Row>& rows) : old_(old), rows_(rows) {}

  std::optional<Table> run() {
    table_.set("name", quoted(name()), "connection");
    for (const Line& line : old_.lines) option(line);
    if (addresses_.empty()) refuse("it has no address");
    if (topics_.empty()) refuse("it has no topic that can be taken");
    const std::string title = "connection " + old_.name;
    if (!refused_.empty()) {
      rows_.push_back({Fate::missing, old_.place, escaped(title), "", "left out: " + refused_});
      return std::nullopt;
    }
    table_.set("addresses", list_text(addresses_), "address");
    table_.set("topics", list_text(topics_), "topic");
    if (tells_remote_) table_.set("tell_remote", "true", "notifications");
    rows_.push_back({Fate::taken, old_.place, escaped(title), "[[bridge]] name = " + quoted(name()),
                     "stop Mosquitto's bridge before this one starts"});
    return std::move(table_);
  }

 private:
  /// It becomes a level of a topic.
  std::string name() const {
    std::string made = old_.name.substr(0, 64);
    for (char& c : made) {
      if (c == '/' || c == '+' || c == '#') c = '-';
    }
    return made;
  }

  void refuse(const std::string& why) {
    if (refused_.empty()) refused_ = why;
  }

  void row(const Line& line, Fate fate, std::string now, std::string note) {
    rows_.push_back({fate, line.place, shown(line), std::move(now), std::move(note)});
  }

  void set(const Line& line, const std::string& value) {
    const Option& known = *find_option(line.name);
    table_.set(known.key, value, line.name);
    const bool secret = find_key(known.section, known.key)->secret != Secret::no;
    row(line, known.fate, "[[bridge]] " + std::string(known.key) + (secret ? "" : " = " + value),
        note_of(known));
  }

  void option(const Line& line) {
    const Option& known = *find_option(line.name);
    const std::string word = line.word();
    if (line.name == "address" || line.name == "addresses") {
      addresses(line);
    } else if (line.name == "topic") {
      topic(line);
    } else if (line.name == "notifications" || line.name == "notifications_local_only") {
      tells_remote_ &= is_on(&line) == (line.name == "notifications");
    } else if (line.name == "bridge_insecure") {
      set(line, is_on(&line) ? "false" : "true");
    } else if (line.name == "bridge_protocol_version") {
      set(line, word == "mqttv50" ? "\"5\"" : "\"3.1.1\"");
    } else if (line.name == "keepalive_interval") {
      set(line, number(word, 5, 65'535));
    } else if (line.name == "restart_timeout") {
      set(line, number(words_of(line.rest).back(), 1, 3600));
    } else if (known.fate == Fate::guards) {
      row(line, Fate::missing, "", note_of(known));
      refuse(line.name + " has no counterpart");
    } else if (known.key.empty()) {
      row(line, known.fate, "", note_of(known));
    } else {
      set(line, quoted(line.rest));
      if (known.key == "ca_file" || known.key == "certificate_file") {
        table_.set("tls", "true", line.name);
      }
    }
  }

  static std::string number(std::string_view word, std::int64_t least, std::int64_t most) {
    std::int64_t value = 0;
    std::from_chars(word.data(), word.data() + word.size(), value);
    return std::to_string(std::clamp(value, least, most));
  }

  void addresses(const Line& line) {
    for (const std::string_view word : words_of(line.rest)) {
      if (word.starts_with('#')) break;
      if (const auto endpoint = parse_endpoint(word, kDefaultPort)) {
        addresses_.push_back(to_string(*endpoint));
      } else {
        row(line, Fate::missing, "", std::string(word) + " is no address");
      }
    }
  }

  void topic(const Line& line) {
    constexpr std::size_t kWords = 5;  // what follows is a comment
    std::string text;
    std::vector<std::string_view> words = words_of(line.rest);
    words.resize(std::min(words.size(), kWords));
    for (const std::string_view word : words) text.append(text.empty() ? "" : " ").append(word);
    const Result<BridgeTopic> read = parse_bridge_topic(text);
    if (read) {
      topics_.push_back(text);
    } else {
      row(line, Fate::missing, "", read.error().message);
    }
  }

  const OldBridge& old_;
  std::vector<Row>& rows_;
  Table table_{"[[bridge]]"};
  std::vector<std::string> addresses_;
  std::vector<std::string> topics_;
  bool tells_remote_ = true;
  std::string refused_;
};

}  // namespace

std::optional<Table> translate_bridge(const OldBridge& old, std::vector<Row>& rows) {
  return BridgeTranslator(old, rows).run();
}

}  // namespace skald::config::mosquitto
