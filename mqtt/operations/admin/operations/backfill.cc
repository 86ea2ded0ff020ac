#include "mqtt/operations/admin/operations/backfill.h"

#include <algorithm>
#include <utility>

#include "config/keys.h"
#include "mqtt/state/stream/start.h"

namespace skald::admin {

void Backfilled::add(Backfilled page) {
  if (messages > 0) {
    page.first_ms = page.messages == 0 ? first_ms : std::min(first_ms, page.first_ms);
    page.last_ms = std::max(last_ms, page.last_ms);
  }
  page.messages += messages;
  page.expired += expired;
  page.sparkplug += sparkplug;
  for (std::string& note : page.notes) {
    if (std::ranges::count(notes, note) == 0) notes.push_back(std::move(note));
  }
  page.notes = std::move(notes);
  *this = std::move(page);
}

Parameters BackfillSink::parameters() {
  return {
      {"name", as_name(&name), "name", "name of the sink, such as archive", kRequired},
      {"since", as_word(&since), "--since",
       "earliest, an age such as 90s, 15m, 24h or 7d, or 2026-01-31T12:00:00Z", kRequired},
      {"until", as_word(&until), "--until", "likewise; the messages before it. By default now"},
      {"stream", as_name(&stream), "--stream", "read this stream, even if it has only some topics"},
      {"after", as_cursor(&after), "--after", "continue there; it overrides both times"},
      {"rate", any_number(&rate), "--rate",
       "most messages a second; 0: as fast as the sink takes them"},
      {"dry_run", &dry_run, "--dry-run", "only count the messages"}};
}

std::vector<Difference> BackfillSink::effects(const Backfilled& range) const {
  std::vector<std::string> keys{"stream = " + config::quoted(range.stream),
                                "since = " + config::quoted(since),
                                "until = " + stream::text_of_time(range.until_ms)};
  if (rate != 0) keys.push_back("rate = " + std::to_string(rate));
  return {Difference{"sink", {}, name, "backfill", std::move(keys)}};
}

std::string BackfillSink::view(const Backfilled& answer, const ClusterStatus&) {
  std::string text =
      std::string(answer.dry_run ? "would queue " : "queued ") + std::to_string(answer.messages) +
      (answer.messages == 1 ? " message" : " messages") + " of the stream " + answer.stream;
  if (answer.messages > 0) {
    text += ", from " + stream::text_of_time(answer.first_ms) + " to " +
            stream::text_of_time(answer.last_ms);
  }
  text += "\n";
  if (answer.expired > 0)
    text += "left out, because they have expired: " + std::to_string(answer.expired) + "\n";
  if (answer.sparkplug > 0) {
    text += "left out, because the sink decodes Sparkplug by the latest births: " +
            std::to_string(answer.sparkplug) + "\n";
  }
  for (const std::string& note : answer.notes) text += "warning: " + note + "\n";
  return text;
}

}  // namespace skald::admin
