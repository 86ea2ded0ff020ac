#include "mqtt/operations/problems/problem.h"

#include <algorithm>

#include "config/base/json_writer.h"
#include "config/base/units.h"
#include "config/filters.h"
#include "mqtt/access/auth/identity.h"

namespace skald::problem {

std::string title_of(std::string_view kind, std::string_view tenant, std::string_view subject) {
  std::string text = std::string(kind).append(" \"").append(subject).append("\"");
  if (tenant.empty() || tenant == auth::kDefaultTenant) return text;
  return text.append(" (tenant ").append(tenant).append(")");
}

std::string reference_of(std::string_view kind) {
  return std::string("docs/reference/problems.md#").append(kind);
}

std::string text_of(const Change& change) {
  const Problem& problem = change.problem;
  const std::string title = title_of(problem.info().name, problem.key.tenant, problem.key.subject);
  if (change.begins)
    return std::string(name_of(problem.info().severity)) + " " + title + ": " + problem.detail;
  const std::uint64_t end_ms = problem.count > 0 ? problem.last_ms : change.at_ms;
  return title + " has ended; it lasted " +
         duration_text((end_ms - std::min(end_ms, problem.since_ms)) / 1000) +
         (problem.count > 0 ? "; cases: " + std::to_string(problem.count) : "");
}

journal::Event event_of(const Change& change) {
  return {.kind = change.begins ? journal::Kind::problem : journal::Kind::resolved,
          .text = text_of(change),
          .tenant = change.problem.key.tenant};
}

std::string topic_of(const Change& change) {
  const KindInfo& info = change.problem.info();
  return std::string(config::kProblemsRoot)
      .append(name_of(info.severity))
      .append("/")
      .append(info.name);
}

std::string payload_of(const Change& change, std::string_view node) {
  const Problem& problem = change.problem;
  const KindInfo& info = problem.info();
  std::string json = "{";
  json_writer::Members out(json);
  out.text("state", change.begins ? "firing" : "resolved");
  out.text("text", text_of(change));
  out.text("kind", info.name);
  out.text("severity", name_of(info.severity));
  out.text("tenant", problem.key.tenant);
  out.text("subject", problem.key.subject);
  out.text("detail", problem.detail);
  out.text("effect", info.effect);
  out.text("advice", info.advice);
  out.text("reference", reference_of(info.name));
  out.text("node", node);
  out.number("since_ms", problem.since_ms);
  out.number("at_ms", change.at_ms);
  out.close();
  return json;
}

}  // namespace skald::problem
