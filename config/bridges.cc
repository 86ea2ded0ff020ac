#include "config/bridges.h"

#include <algorithm>
#include <utility>

#include "config/accounts.h"
#include "config/base/text.h"
#include "config/filters.h"
#include "config/secret.h"
#include "config/shared_keys.h"
#include "config/url.h"

namespace skald::config {
namespace {

bool is_direction(std::string_view word) { return word == "out" || word == "in" || word == "both"; }

std::string text_of(std::string_view word) {
  return word == "\"\"" ? std::string() : std::string(word);
}

bool has_wildcard(const std::string& prefix) {
  return prefix.find_first_of("+#") != std::string::npos;
}

class BridgeFaults {
 public:
  explicit BridgeFaults(const Options& options) : options_(options) {}

  std::vector<BridgeFault> take() {
    for (; at_ < options_.bridges.size(); ++at_) {
      const BridgeOptions& bridge = options_.bridges[at_];
      check_name(bridge);
      check_addresses(bridge);
      check_topics(bridge);
      check_tls(bridge);
      check_key(bridge);
      check_state_topic(bridge.state_topic);
      if (!bridge.tenant.empty() && !is_tenant_key(bridge.tenant)) {
        add("tenant", "must be a tenant's name: letters, digits, _, - and .");
      }
    }
    return std::move(faults_);
  }

 private:
  void add(std::string_view key, std::string what) {
    faults_.push_back({at_, key, std::move(what)});
  }

  void check_name(const BridgeOptions& bridge) {
    const auto same = [&bridge](const BridgeOptions& other) { return other.name == bridge.name; };
    if (bridge.name.empty()) {
      add("name", "each bridge needs a name");
    } else if (bridge.name.find_first_of("+#/") != std::string::npos) {
      add("name", "must not hold +, # or /, because it is a level of a topic");
    } else if (std::any_of(options_.bridges.data(), options_.bridges.data() + at_, same)) {
      add("name", "another bridge has this name");
    }
  }

  void check_addresses(const BridgeOptions& bridge) {
    if (bridge.addresses.empty()) add("addresses", "must name the other broker, as host:port");
    for (const std::string& address : bridge.addresses) {
      if (parse_bridge_address(address, bridge.tls)) continue;
      add("addresses",
          concealed(address, Secret::in_url) + (!parse_bridge_address(address, !bridge.tls)
                                                    ? " is not host:port, nor ws://host:port/path"
                                                : bridge.tls ? " needs tls = false"
                                                             : " needs tls = true"));
    }
  }

  void check_topics(const BridgeOptions& bridge) {
    if (bridge.topics.empty()) add("topics", "must hold a topic, as \"sensors/# out 1\"");
    for (const std::string& line : bridge.topics) {
      const Result<BridgeTopic> topic = parse_bridge_topic(line);
      if (!topic) add("topics", "\"" + line + "\" " + topic.error().message);
    }
  }

  void check_tls(const BridgeOptions& bridge) {
    if (!bridge.key_file.empty() && bridge.certificate_file.empty()) {
      add("key_file", "needs certificate_file");
    }
    if (bridge.tls) return;
    if (!bridge.ca_file.empty()) add("ca_file", "needs tls = true");
    if (!bridge.ca_dir.empty()) add("ca_dir", "needs tls = true");
    if (!bridge.certificate_file.empty()) add("certificate_file", "needs tls = true");
  }

  void check_key(const BridgeOptions& bridge) {
    if (bridge.psk_identity.empty()) {
      if (!bridge.psk.empty()) add("psk", "needs psk_identity");
      return;
    }
    if (!bridge.tls) add("psk_identity", "needs tls = true");
    if (!(bridge.ca_file + bridge.ca_dir + bridge.certificate_file).empty())
      add("psk_identity", "cannot be combined with ca_file, ca_dir or certificate_file");
    // mqtt/setup/secrets.h checks such a key again, once it has put it in.
    const bool is_elsewhere = bridge.psk == kHidden || bridge.psk.starts_with("${secret:");
    if (bridge.psk.empty()) {
      add("psk_identity", "needs psk");
    } else if (!is_elsewhere && !key_in_hex(bridge.psk)) {
      add("psk", "must be in hex");
    }
  }

  void check_state_topic(const std::string& topic) {
    if (has_wildcard(topic)) add("state_topic", "must not hold + or #");
    if (topic.starts_with('$') && !topic.starts_with("$SYS/broker/connection/")) {
      add("state_topic", "must not begin with $, except with $SYS/broker/connection/");
    }
  }

  const Options& options_;
  std::size_t at_ = 0;
  std::vector<BridgeFault> faults_;
};

}  // namespace

std::optional<BridgeAddress> parse_bridge_address(std::string_view text, bool tls) {
  if (!text.starts_with(tls ? "wss://" : "ws://")) {
    const std::optional<Endpoint> endpoint = parse_endpoint(text, tls ? 8883 : 1883);
    return endpoint ? std::optional(BridgeAddress{*endpoint}) : std::nullopt;
  }
  // A login or a query is refused, because it tends to hold secrets, and addresses are logged.
  const auto is_plain = [](char c) { return c > ' ' && c < 0x7F && c != '?' && c != '#'; };
  const std::optional<Url> url = parse_url(std::string(text));
  // libcurl also takes an empty login and further slashes. The previous release refuses those.
  const char first = text.size() > text.find("//") + 2 ? text[text.find("//") + 2] : '/';
  if (!url || !(url->user + url->password).empty() || !is_host(url->hosts[0].host) ||
      !std::ranges::all_of(text, is_plain) || first == '/' || first == '@' || first == ':')
    return std::nullopt;
  const bool has_path = url->path != "/" || text.ends_with('/');
  BridgeAddress address{url->hosts[0], has_path ? url->path : "/mqtt"};
  if (address.endpoint.port == 0) address.endpoint.port = tls ? 443 : 80;
  return address;
}

Result<BridgeTopic> parse_bridge_topic(std::string_view line) {
  std::vector<std::string_view> words = words_of(line);
  // Also accept a whole line of mosquitto.conf, with its leading "topic".
  if (words.size() > 2 && words[0] == "topic" && !is_direction(words[1])) {
    words.erase(words.begin());
  }
  if (words.empty() || words.size() > 5) {
    return Error{"must be: PATTERN [out|in|both [QOS [LOCAL_PREFIX [REMOTE_PREFIX]]]]"};
  }
  BridgeTopic topic;
  topic.pattern = text_of(words[0]);
  if (words.size() > 1) {
    if (!is_direction(words[1])) return Error{"must have out, in or both after the pattern"};
    topic.out = words[1] != "in";
    topic.in = words[1] != "out";
  }
  if (words.size() > 2) {
    if (words[2] != "0" && words[2] != "1" && words[2] != "2") {
      return Error{"must have QoS 0, 1 or 2 after the direction"};
    }
    topic.qos = static_cast<std::uint8_t>(words[2].front() - '0');
  }
  if (words.size() > 3) topic.local_prefix = text_of(words[3]);
  if (words.size() > 4) topic.remote_prefix = text_of(words[4]);
  if (has_wildcard(topic.local_prefix) || has_wildcard(topic.remote_prefix)) {
    return Error{"has a wildcard in a prefix"};
  }
  for (const std::string& filter : {topic.local_filter(), topic.remote_filter()}) {
    if (const std::string problem = filter_problem(filter); !problem.empty()) return Error{problem};
  }
  return topic;
}

std::vector<BridgeFault> faults_of_bridges(const Options& options) {
  return BridgeFaults(options).take();
}

}  // namespace skald::config
