#include "mqtt/operations/admin/audit_log.h"

#include "mqtt/operations/admin/operations/audit.h"
#include "mqtt/operations/admin/operations/message.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/operations/topics.h"

namespace skald::admin {

/// The page repeats its reads every few seconds, so an equal read is logged once a minute.
std::optional<journal::Event> AuditLog::request(const Question& question, const std::string& by,
                                                const std::string& tenant) {
  const std::optional<Audit> audit = audit_of(question);
  if (!audit) return std::nullopt;
  const journal::Event event{audit->kind, audit->text, by, tenant,
                             std::max<std::uint64_t>(1, messages_of(question).size())};
  const bool reads = event.kind == journal::Kind::read;
  if (!reads || entries_.sum(event, node_.wall_ms()) != journal::Buffer::Summed::again)
    lines_.push_back(event.text + " by " + by);
  return reads ? std::nullopt : std::optional(event);
}

void AuditLog::outcome(journal::Event request, const Answer& answer) {
  const bool is_done = !answer.is<Refused>();
  if (answer.effects && !answer.effects->empty() && request.kind == journal::Kind::command) {
    constexpr std::size_t kFrameBytes = 64;  // for the command's name, and the number of a part
    const std::string command = request.text.substr(0, request.text.find(' '));
    for (const std::string& line :
         lines_of(*answer.effects, journal::Buffer::kTextBytes - kFrameBytes)) {
      journal::Event effect{request.kind, command + ": " + line, request.by, request.tenant};
      lines_.push_back(effect.text + " by " + effect.by);
      entries_.add(std::move(effect), node_.wall_ms());
    }
    if (is_done) return;
  }
  if (answer.is<Differences>() && answer.effects && answer.effects->empty())
    request.text = request.text.substr(0, request.text.find(' ')) + ": no change";
  const std::string outcome = is_done ? "" : "refused or not confirmed: ";
  if (!is_done) lines_.push_back(outcome + request.text + " by " + request.by);
  const bool publishes = request.kind == journal::Kind::publish;
  request.text =
      outcome + (publishes ? request.text.substr(0, request.text.find(' ')) : request.text);
  publishes ? void(entries_.sum(std::move(request), node_.wall_ms()))
            : entries_.add(std::move(request), node_.wall_ms());
}

}  // namespace skald::admin
