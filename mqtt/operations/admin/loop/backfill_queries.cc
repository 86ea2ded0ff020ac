#include "mqtt/operations/admin/loop/backfill_queries.h"

#include <algorithm>

#include "config/keys.h"
#include "mqtt/broker/publishing/backfills.h"

namespace skald::admin {

void backfill_sink(broker::Backfills& backfills, const BackfillSink& command, bool yes,
                   const Node& node, std::function<void(Answer)> done) {
  const setup::RulesRef rules = node.rules();
  const std::vector<config::SinkOptions>& sinks = rules->options->sinks;
  const auto sink = std::ranges::find(sinks, command.name, &config::SinkOptions::name);
  if (sink == sinks.end()) {
    return done(
        Refused{"there is no sink " + config::quoted(command.name) + "; `sinks` lists them"});
  }
  const bool is_rule = sink->type == config::SinkType::mqtt, dry_run = command.dry_run;
  // Without consent it only counts, so that an error comes before the question.
  const bool must_ask = is_rule && !dry_run && !yes;
  const auto told = [done, is_rule, dry_run, must_ask](Result<broker::Backfills::Page> page) {
    if (!page) return done(Refused{page.error().message});
    if (must_ask)
      return done(Refused{std::string(BackfillSink::kRulePublishes) + "\n" + Refused::kNeedsYes});
    if (is_rule && dry_run) page->notes.emplace_back(BackfillSink::kRulePublishes);
    done(Backfilled{page->stream, dry_run, page->messages, page->first_ms, page->last_ms,
                    page->until_ms, page->expired, page->sparkplug, page->notes, page->waits_for,
                    page->pause_ms, page->more, page->next});
  };
  backfills.run(*sink,
                {command.stream, command.since, command.until, command.after, command.rate,
                 dry_run || must_ask},
                told);
}

}  // namespace skald::admin
