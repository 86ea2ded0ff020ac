#include "mqtt/connectors/sink/resend_log.h"

namespace skald::sink {

void ResendLog::answered(const Batch& batch, const Outcome& outcome, std::uint64_t now_ms) {
  if (keep_ms_ == 0 && outcome.confirms_early) keep_ms_ = kUsualKeepMs;
  if (keep_ms_ == 0) return;
  judge_kept(outcome, now_ms);
  if (batch.empty() || outcome.kind != Outcome::Kind::taken) return;
  std::string text;
  for (const Row* row : rows_of(batch)) text.append(row->payload);
  text.shrink_to_fit();
  auto lines = std::make_unique<Message>(Row{});
  MadeRow& row = lines->rows.emplace().emplace_back();
  row.payload = row.keep(std::move(text));
  bytes_ += lines->size();
  kept_.push_back({std::move(lines), batch.size(), now_ms});
}

std::size_t ResendLog::answered_due(const Outcome& outcome, std::uint64_t now_ms) {
  Entry entry = std::move(due_.front());
  due_.pop_front();
  const std::size_t messages = entry.messages;
  const bool is_taken = outcome.kind == Outcome::Kind::taken;
  // Lines that the target rejects now must not block the sink.
  if (outcome.kind == Outcome::Kind::refused ||
      (outcome.blame != Outcome::Blame::none && ++entry.resends > kMaxResends)) {
    bytes_ -= entry.lines->size();
  } else if (!is_taken) {
    due_.push_front(std::move(entry));
  }
  judge_kept(outcome, now_ms);
  if (!is_taken) return 0;
  entry.confirmed_ms = now_ms;
  kept_.push_back(std::move(entry));
  return messages;
}

void ResendLog::judge_kept(const Outcome& outcome, std::uint64_t now_ms) {
  const bool has_failed = outcome.kind == Outcome::Kind::failed;
  if (!has_failed && !outcome.is_new_connection) {
    for (; !kept_.empty() && kept_.front().confirmed_ms + keep_ms_ <= now_ms; kept_.pop_front())
      bytes_ -= kept_.front().lines->size();
    return;
  }
  const bool is_outage = has_failed && outcome.blame == Outcome::Blame::none;
  for (; !kept_.empty(); kept_.pop_back()) {
    if (!is_outage && ++kept_.back().resends > kMaxResends) {
      bytes_ -= kept_.back().lines->size();
    } else {
      due_.push_front(std::move(kept_.back()));
    }
  }
}

}  // namespace skald::sink
