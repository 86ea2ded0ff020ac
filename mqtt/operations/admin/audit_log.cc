#include "mqtt/operations/admin/audit_log.h"

#include <algorithm>
#include <utility>

#include "mqtt/operations/admin/operations/audit.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/message.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/steps.h"

namespace skald::admin {

/// The page repeats its reads every few seconds, so an equal read is logged once a minute.
std::optional<journal::Event> AuditLog::request(const Question& question, const std::string& by,
                                                const std::string& tenant) {
  const std::optional<Audit> audit = audit_of(question);
  if (!audit) return std::nullopt;
  const journal::Event event{audit->kind, audit->text, by, tenant,
                             std::max<std::uint64_t>(1, messages_of(question).size())};
  reloads_ += question.is<ReloadFiles>();
  const bool reads = event.kind == journal::Kind::read;
  if (!reads || entries_.sum(event, node_.wall_ms()) != journal::Buffer::Summed::again)
    lines_.push_back(event.text + " by " + by);
  return reads ? std::nullopt : std::optional(event);
}

void AuditLog::add(const journal::Event& request, const std::vector<Difference>& effects) {
  constexpr std::size_t kFrameBytes = 64;  // for the command's name, and the number of a part
  for (const std::string& line : lines_of(effects, journal::Buffer::kTextBytes - kFrameBytes)) {
    journal::Event effect{request.kind, request.text + ": " + line, request.by, request.tenant};
    lines_.push_back(effect.text + " by " + effect.by);
    entries_.add(std::move(effect), node_.wall_ms());
  }
}

void AuditLog::edits(const setup::Edits& edits) {
  for (const setup::Step& step : edits.steps) held_.push_back(effect_of(step));
  if (!edits.own.empty()) held_.push_back(effect_of(edits.own, node_));
  if (reloads_ == 0) add({journal::Kind::node, "edit", "its files"}, std::exchange(held_, {}));
}

void AuditLog::outcome(journal::Event request, const Answer& answer) {
  const std::string command = request.text.substr(0, request.text.find(' '));
  if (command == ReloadFiles::kInfo.name) {
    --reloads_;
    std::erase_if(held_, [&answer](const Difference& one) {
      return answer.effects && std::ranges::any_of(*answer.effects, [&one](const Difference& told) {
               return told.title() == one.title() && told.keys == one.keys;
             });
    });
    edits({});
  }
  const bool is_done = !answer.is<Refused>();
  if (answer.effects && !answer.effects->empty() && request.kind == journal::Kind::command) {
    add({request.kind, command, request.by, request.tenant}, *answer.effects);
    if (is_done) return;
  }
  if (answer.is<Differences>() && answer.effects && answer.effects->empty())
    request.text = command + ": no change";
  const std::string outcome = is_done ? "" : "refused or not confirmed: ";
  if (!is_done) lines_.push_back(outcome + request.text + " by " + request.by);
  const bool publishes = request.kind == journal::Kind::publish;
  request.text = outcome + (publishes ? command : request.text);
  publishes ? void(entries_.sum(std::move(request), node_.wall_ms()))
            : entries_.add(std::move(request), node_.wall_ms());
}

}  // namespace skald::admin
