#include "tools/bench/report.h"

#include <cstdarg>
#include <cstdio>

#include "config/base/json_writer.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::bench {
namespace {

__attribute__((format(printf, 2, 3))) void add(std::string& out, const char* format, ...) {
  char line[512];
  va_list arguments;
  va_start(arguments, format);
  std::vsnprintf(line, sizeof line, format, arguments);
  va_end(arguments);
  out += line;
}

unsigned long long number(std::uint64_t value) { return value; }

double mib(std::uint64_t bytes) { return static_cast<double>(bytes) / 1048576; }

double micros(std::uint64_t ns) { return static_cast<double>(ns) * 1e-3; }

double bytes_per_connection(const Outcome& outcome) {
  if (outcome.ready == 0) return 0;
  const auto grown = static_cast<double>(outcome.rss_full) - static_cast<double>(outcome.rss_empty);
  return grown / static_cast<double>(outcome.ready);
}

double connects_per_second(const Outcome& outcome) {
  return outcome.connect_s > 0 ? static_cast<double>(outcome.ready) / outcome.connect_s : 0;
}

void add_latency(std::string& out, const char* name, const Histogram& of) {
  if (of.count() == 0) return;
  add(out, "%-12s p50 %.0f  p90 %.0f  p99 %.0f  p99.9 %.0f  max %.0f us (%llu)\n", name,
      micros(of.percentile_ns(0.5)), micros(of.percentile_ns(0.9)), micros(of.percentile_ns(0.99)),
      micros(of.percentile_ns(0.999)), micros(of.max_ns()), number(of.count()));
}

void add_checks(std::string& out, const Options& options, const Outcome& outcome) {
  const double share =
      outcome.total_expected == 0
          ? 0
          : 100 * static_cast<double>(outcome.lost) / static_cast<double>(outcome.total_expected);
  add(out,
      "%-12s expected %llu  received %llu  lost %llu (%.3f %%)  duplicates %llu  disordered %llu  "
      "corrupt %llu  foreign %llu\n",
      "checks", number(outcome.total_expected), number(outcome.total_unique), number(outcome.lost),
      share, number(outcome.duplicates), number(outcome.disordered), number(outcome.corrupt),
      number(outcome.foreign));
  if (options.qos != codec::QoS::at_most_once && outcome.total_sent != 0) {
    add(out, "%-12s unacknowledged %llu  refused %llu  unmatched %llu  wrong QoS %llu\n", "acks",
        number(outcome.unacked), number(outcome.refused), number(outcome.unmatched_acks),
        number(outcome.wrong_qos));
  }
  if (outcome.behind != 0) {
    add(out, "%-12s %llu messages were due and not sent\n", "pace", number(outcome.behind));
  }
  if (outcome.gave_up) {
    add(out, "%-12s given up after %u ms without a message\n", "drain", options.drain_ms);
  } else if (outcome.total_sent != 0) {
    add(out, "%-12s complete after %.3f s\n", "drain", outcome.drain_s);
  }
  if (options.mode == Mode::shared) {
    add(out, "%-12s least %llu  most %llu\n", "members", number(outcome.member_least),
        number(outcome.member_most));
  }
}

std::string real(double value) {
  std::string text;
  add(text, "%.9g", value);
  return text;
}

std::string latency_json(const Histogram& of) {
  std::string json = "{";
  json_writer::Members out(json);
  out.number("count", of.count());
  out.raw("mean_us", real(of.mean_ns() * 1e-3));
  out.raw("p50_us", real(micros(of.percentile_ns(0.5))));
  out.raw("p90_us", real(micros(of.percentile_ns(0.9))));
  out.raw("p99_us", real(micros(of.percentile_ns(0.99))));
  out.raw("p999_us", real(micros(of.percentile_ns(0.999))));
  out.raw("max_us", real(micros(of.max_ns())));
  return json + "}";
}

std::string failures_json(const Outcome& outcome) {
  std::string list = "[";
  for (const std::string& failure : outcome.failures) {
    if (list.size() > 1) list += ", ";
    json_writer::put_quoted(list, failure);
  }
  return list + "]";
}

}  // namespace

std::string to_table(const Options& options, const Outcome& outcome) {
  std::string out;
  add(out, "%-12s %s  MQTT %s  QoS %d/%d  %u bytes  ", "run", mode_name(options.mode),
      codec::name(options.version), static_cast<int>(options.qos),
      static_cast<int>(options.subscribe_qos), options.payload_bytes);
  if (options.rate > 0) {
    add(out, "%.0f/s\n", options.rate);
  } else {
    add(out, "full speed\n");
  }
  add(out, "%-12s %llu of %llu in %.3f s: %.0f/s\n", "connected", number(outcome.ready),
      number(outcome.clients), outcome.connect_s, connects_per_second(outcome));
  add_latency(out, "handshake", outcome.connect_latency);
  if (outcome.broker_known) {
    add(out, "%-12s %.3f s of the broker for %llu connects and %llu filters beside\n", "setup",
        outcome.setup_cpu_s, number(outcome.connects), number(outcome.more_filters));
  }
  add(out, "%-12s %.3f s: sent %.0f/s  acked %.0f/s  delivered %.0f/s\n", "window",
      outcome.window_s, outcome.per_second(outcome.sent), outcome.per_second(outcome.done),
      outcome.per_second(outcome.delivered));
  add_latency(out, "delivery", outcome.delivery_latency);
  add_latency(out, "ack", outcome.ack_latency);
  if (outcome.broker_known) {
    add(out, "%-12s %.1f %% of a core (user %.2f s, system %.2f s)", "broker",
        100 * outcome.broker_share(), outcome.broker_user_s, outcome.broker_system_s);
    if (outcome.delivered + outcome.sent != 0) {
      add(out, ", %.5f s for 100,000 deliveries", outcome.broker_cpu_per_100k());
    }
    add(out, "\n%-12s empty %.1f  full %.1f  end %.1f MiB; %.0f bytes a connection\n", "memory",
        mib(outcome.rss_empty), mib(outcome.rss_full), mib(outcome.rss_end),
        bytes_per_connection(outcome));
  }
  add(out, "%-12s %.1f %% of a core, %.5f s for 100,000 deliveries; saturated: %s\n", "generator",
      100 * outcome.own_share(), outcome.own_cpu_per_100k(), outcome.saturated());
  if (options.mode != Mode::conn) add_checks(out, options, outcome);
  if (!outcome.first_error.empty()) {
    out += "first error  " + outcome.first_error + "\n";
  }
  for (const std::string& failure : outcome.failures) out += "FAILED       " + failure + "\n";
  if (outcome.failures.empty()) out += "ok\n";
  return out;
}

std::string to_json(const Options& options, const Outcome& outcome) {
  std::string json = "{";
  json_writer::Members out(json);
  out.text("mode", mode_name(options.mode));
  out.text("version", codec::name(options.version));
  out.number("qos", static_cast<std::uint64_t>(options.qos));
  out.number("subscribe_qos", static_cast<std::uint64_t>(options.subscribe_qos));
  out.number("payload_bytes", options.payload_bytes);
  out.raw("rate", real(options.rate));
  out.number("window", options.window);
  out.number("threads", options.threads);
  out.number("clients", outcome.clients);
  out.number("ready", outcome.ready);
  out.raw("connect_s", real(outcome.connect_s));
  out.raw("connects_per_s", real(connects_per_second(outcome)));
  out.raw("handshake", latency_json(outcome.connect_latency));
  out.number("connects", outcome.connects);
  out.number("more_filters", outcome.more_filters);
  out.raw("setup_cpu_s", real(outcome.setup_cpu_s));
  out.raw("window_s", real(outcome.window_s));
  out.number("sent", outcome.sent);
  out.number("acked", outcome.done);
  out.number("delivered", outcome.delivered);
  out.raw("sent_per_s", real(outcome.per_second(outcome.sent)));
  out.raw("acked_per_s", real(outcome.per_second(outcome.done)));
  out.raw("delivered_per_s", real(outcome.per_second(outcome.delivered)));
  out.number("bytes_in", outcome.bytes_in);
  out.raw("delivery", latency_json(outcome.delivery_latency));
  out.raw("ack", latency_json(outcome.ack_latency));
  out.flag("broker_known", outcome.broker_known);
  out.raw("broker_cpu_s", real(outcome.broker_cpu_s));
  out.raw("broker_user_s", real(outcome.broker_user_s));
  out.raw("broker_system_s", real(outcome.broker_system_s));
  out.raw("broker_share", real(outcome.broker_share()));
  out.raw("broker_cpu_s_per_100k", real(outcome.broker_cpu_per_100k()));
  out.raw("own_cpu_s", real(outcome.own_cpu_s));
  out.raw("own_share", real(outcome.own_share()));
  out.raw("own_cpu_s_per_100k", real(outcome.own_cpu_per_100k()));
  out.text("saturated", outcome.saturated());
  out.number("rss_empty", outcome.rss_empty);
  out.number("rss_full", outcome.rss_full);
  out.number("rss_end", outcome.rss_end);
  out.raw("bytes_per_connection", real(bytes_per_connection(outcome)));
  out.number("total_sent", outcome.total_sent);
  out.number("expected", outcome.total_expected);
  out.number("unique", outcome.total_unique);
  out.number("lost", outcome.lost);
  out.number("duplicates", outcome.duplicates);
  out.number("disordered", outcome.disordered);
  out.number("corrupt", outcome.corrupt);
  out.number("foreign", outcome.foreign);
  out.number("wrong_qos", outcome.wrong_qos);
  out.number("unacked", outcome.unacked);
  out.number("refused", outcome.refused);
  out.number("unmatched_acks", outcome.unmatched_acks);
  out.number("protocol_errors", outcome.protocol_errors);
  out.number("closed", outcome.closed);
  out.number("not_connected", outcome.not_connected);
  out.number("behind", outcome.behind);
  out.number("member_least", outcome.member_least);
  out.number("member_most", outcome.member_most);
  out.raw("drain_s", real(outcome.drain_s));
  out.flag("gave_up", outcome.gave_up);
  out.text("first_error", outcome.first_error);
  out.raw("failures", failures_json(outcome));
  return json + "}\n";
}

}  // namespace skald::bench
