#include "mqtt/admin/audit_log.h"

#include "actors/process/clock.h"
#include "actors/process/logging.h"
#include "mqtt/admin/operations/audit.h"
#include "mqtt/admin/operations/message.h"
#include "mqtt/admin/operations/topics.h"

namespace skald::actors {

/// The page repeats its reads every few seconds, so an equal read is logged once a minute.
std::optional<journal::Event> audit_request(journal::Buffer& entries,
                                            const admin::Question& question, const std::string& by,
                                            const std::string& tenant) {
  const std::optional<admin::Audit> audit = admin::audit_of(question);
  if (!audit) return std::nullopt;
  const journal::Event event{audit->kind, audit->text, by, tenant,
                             std::max<std::uint64_t>(1, admin::messages_of(question).size())};
  const bool reads = event.kind == journal::Kind::read;
  if (!reads || entries.sum(event, Clock::wall_ms()) != journal::Buffer::Summed::again)
    log_audit(event.text + " by " + by);
  return reads ? std::nullopt : std::optional(event);
}

void audit_outcome(journal::Buffer& entries, journal::Event request, bool is_done) {
  const std::string outcome = is_done ? "" : "refused or not confirmed: ";
  if (!is_done) log_audit(outcome + request.text + " by " + request.by);
  const bool publishes = request.kind == journal::Kind::publish;
  request.text =
      outcome + (publishes ? request.text.substr(0, request.text.find(' ')) : request.text);
  publishes ? void(entries.sum(std::move(request), Clock::wall_ms()))
            : entries.add(std::move(request), Clock::wall_ms());
}

}  // namespace skald::actors
