#include "tools/bench/plan.h"

#include "config/base/assert.h"

namespace skald::bench {
namespace {

std::string fill_in(std::string text, std::uint32_t number, const std::string& client_id) {
  for (std::size_t at = 0; (at = text.find('%', at)) != std::string::npos;) {
    if (text.compare(at, 2, "%i") == 0) {
      const std::string digits = std::to_string(number);
      text.replace(at, 2, digits);
      at += digits.size();
    } else if (text.compare(at, 2, "%c") == 0) {
      text.replace(at, 2, client_id);
      at += client_id.size();
    } else {
      ++at;
    }
  }
  return text;
}

/// Returns a filter that matches `topic` for all values of its placeholders (%i, %c, %t). The
/// levels from the first placeholder on are replaced by "#".
std::string filter_for_all(const std::string& topic) {
  const std::size_t placeholder = topic.find('%');
  if (placeholder == std::string::npos) return topic;
  const std::size_t slash = topic.rfind('/', placeholder);
  return slash == std::string::npos ? "#" : topic.substr(0, slash + 1) + "#";
}

std::string topic_or_default(const Options& options) {
  if (!options.topic.empty()) return options.topic;
  if (options.topics != 0) return "bench/%t/%i";
  return options.mode == Mode::fanout ? "bench/all" : "bench/%i";
}

std::string publisher_id(const Options& options, std::uint32_t number) {
  return options.prefix + "-p" + std::to_string(number);
}

void add_publishers(const Options& options, Plan& plan) {
  const std::string topic = topic_or_default(options);
  for (std::uint32_t i = 0; i < options.publishers; ++i) {
    ClientPlan client;
    client.id = publisher_id(options, i);
    client.publisher = i;
    client.worker = i % options.threads;
    std::string filled = fill_in(topic, i, client.id);
    const std::size_t number = options.topics != 0 ? filled.find("%t") : std::string::npos;
    if (number != std::string::npos) filled.replace(number, 2, Numbering::kDigits, '0');
    plan.digits_at.push_back(number == std::string::npos ? Numbering::kAbsent : number);
    plan.topics.push_back(std::move(filled));
    plan.clients.push_back(std::move(client));
  }
}

void add_subscribers(const Options& options, Plan& plan) {
  const bool each_its_own =
      options.mode == Mode::pair || options.mode == Mode::sub || options.mode == Mode::conn;
  std::string filter = options.filter;
  if (filter.empty() && options.mode == Mode::conn) filter = options.topic;
  if (filter.empty() && options.mode != Mode::conn) {
    const std::string topic = topic_or_default(options);
    filter = each_its_own ? topic : filter_for_all(topic);
  }
  if (options.mode == Mode::shared) filter = "$share/" + options.group + "/" + filter;
  for (std::uint32_t i = 0; i < options.subscribers; ++i) {
    ClientPlan client;
    client.id = options.prefix + (options.mode == Mode::conn ? "-c" : "-s") + std::to_string(i);
    const bool follows_publisher = options.mode == Mode::pair && options.filter.empty();
    client.filter = fill_in(filter, i, follows_publisher ? publisher_id(options, i) : client.id);
    const std::size_t number = client.filter.find("%t");
    if (number != std::string::npos) client.filter.replace(number, 2, "+");
    // All members of a shared group record their messages in one Receiver, so they must run on the
    // same thread.
    client.worker = options.mode == Mode::shared ? options.threads - 1 : i % options.threads;
    if (options.mode == Mode::shared) {
      client.receiver = 0;
    } else {
      client.receiver = i;
    }
    plan.clients.push_back(std::move(client));
  }
}

/// Divides the extra filters among the publishers, or in mode conn among the connections.
void share_more_filters(const Options& options, Plan& plan) {
  const std::uint32_t clients =
      options.mode == Mode::conn ? options.subscribers : options.publishers;
  for (std::uint64_t i = 0; i < clients && i < plan.clients.size(); ++i) {
    ClientPlan& client = plan.clients[i];
    client.first_more = static_cast<std::uint32_t>(options.more_filters * i / clients);
    client.more =
        static_cast<std::uint32_t>(options.more_filters * (i + 1) / clients) - client.first_more;
  }
}

}  // namespace

const char* mode_name(Mode mode) {
  switch (mode) {
    case Mode::conn:
      return "conn";
    case Mode::pub:
      return "pub";
    case Mode::sub:
      return "sub";
    case Mode::pair:
      return "pair";
    case Mode::fanin:
      return "fanin";
    case Mode::fanout:
      return "fanout";
    case Mode::shared:
      return "shared";
  }
  return "?";
}

Plan make_plan(const Options& options) {
  SKALD_ASSERT(options.threads > 0);
  Plan plan;
  plan.numbering = Numbering(options.topics);
  if (options.mode != Mode::conn && options.mode != Mode::sub) add_publishers(options, plan);
  if (options.mode != Mode::pub) add_subscribers(options, plan);
  share_more_filters(options, plan);
  if (options.mode == Mode::shared) {
    plan.receivers.push_back({0, options.publishers, false});
    plan.checks_order = false;
  } else if (options.mode != Mode::pub) {
    for (std::uint32_t i = 0; i < options.subscribers; ++i) {
      ReceiverPlan receiver{0, options.publishers, false};
      if (options.mode == Mode::pair) receiver = {i, 1, false};
      if (options.mode == Mode::sub) receiver = {0, 0, true};
      if (options.mode == Mode::conn) receiver = {0, 0, false};
      plan.receivers.push_back(receiver);
    }
  }
  const bool everyone = options.mode == Mode::fanin || options.mode == Mode::fanout;
  const bool one = options.mode == Mode::pair || options.mode == Mode::shared;
  plan.copies = everyone ? options.subscribers : one ? 1 : 0;
  return plan;
}

}  // namespace skald::bench
