#include "mqtt/state/stream/partition.h"

#include <array>
#include <variant>

#include "config/base/release.h"
#include "mqtt/protocol/publication_codec.h"

namespace skald::stream {

bool is_over(const Chunk& open, const Header& header, std::size_t bytes, std::uint64_t now_ms) {
  const auto& settings = header.declaration.settings;
  const std::uint64_t max_bytes = settings.limits.max_bytes / settings.partitions;
  const std::uint64_t max_age_ms = 1000ULL * settings.limits.max_age_s;
  return open.messages > 0 &&
         (open.first < header.kept_from ||
          open.bytes + bytes > max_bytes / Partition::kLeastChunks ||
          (max_age_ms != 0 && now_ms > open.first_ms + max_age_ms / Partition::kLeastChunks));
}

queue::Answer Partition::append(Step& step, const queue::Append& append,
                                queue::RecentNumbers& recent) {
  using Result = queue::Answer::Result;
  using Room = queue::Append::Room;
  if (!declaration().is_alive() || append.route < declaration().birth)
    return {.result = Result::no_queue};
  if (!queue::is_valid(append)) return {.result = Result::invalid};
  const bool has_room = append.room == Room::any || append.room == Room::admitted;
  queue::Intake intake = queue::take_in(append, {has_room ? UINT64_MAX : 0, UINT64_MAX}, recent,
                                        record_key(prefix_, Tag::recent), step.now_ms);
  if (!intake.heads.empty()) store(step, intake);
  header_.refused += append.refused;
  for (const std::uint32_t i : intake.left_out)
    ++(append.heads[i].qos == codec::QoS::at_most_once ? header_.dropped : header_.refused);
  if (append.refused > 0 || !intake.left_out.empty()) write_header(step);
  // Only the budgets refuse. Its own limit makes room, and its messages take no memory.
  return {.amount = UINT64_MAX,
          .left_out = std::move(intake.left_out),
          .refuses = true,
          .fill = queue::Fill{.bytes = bytes(), .max_bytes = UINT64_MAX}};
}

void Partition::store(Step& step, const queue::Intake& intake) {
  if (log_.end() < header_.gap_to) log_.skip_to(step, header_.gap_to);
  if (is_over(log_.open(), header_, intake.block.size(), step.now_ms)) log_.close(step);
  const Layout layout = declaration().layout();
  std::array<std::uint32_t, queue::kMaxBlockMessages> keys;
  Reader reader(intake.block);
  mqtt::PublicationView message;
  for (std::size_t i = 0; i < intake.heads.size(); ++i) {
    mqtt::read_publication(reader, message);
    keys[i] = layout.key_of(message.topic).indexed();
    flood_.add(keys[i], intake.heads[i].bytes);
  }
  flood_.end_block(keys[intake.heads.size() - 1], message.topic, equal_part());
  log_.append(step, intake.block, std::span(keys).first(intake.heads.size()));
}

Answer Partition::apply(Step& step, const Operation& operation) {
  if (const auto* cut = std::get_if<Trim>(&operation)) {
    trim(step, *cut);
    return {};
  }
  if (const auto* shrink = std::get_if<Shrink>(&operation)) {
    if (header_.allowance != 0 && shrink->version == declaration().version)
      allow(step, std::max<std::uint64_t>(shrink->bytes, 1));
    return {.bytes = bytes()};
  }
  const auto* told = std::get_if<Follow>(&operation);
  if ((told == nullptr) != (index_ == 0)) return {Answer::Result::invalid};
  if (told != nullptr && told->declaration.version > declaration().version)
    follow(step, told->declaration);
  return {told != nullptr ? Answer::Result::done : decide(step, operation), declaration()};
}

Answer::Result Partition::decide(Step& step, const Operation& operation) {
  using Result = Answer::Result;
  Declaration next = declaration();
  if (const auto* declare = std::get_if<Declare>(&operation)) {
    if (next.is_alive()) return declare->settings == next.settings ? Result::done : Result::exists;
    if (!declare->may_found) return Result::full;
    if (!is_valid_id(id_of(stream_, declare->settings.filter))) return Result::invalid;
    next = {.settings = declare->settings};
  } else if (!next.is_alive()) {
    return Result::no_stream;
  } else if (const auto* change = std::get_if<Change>(&operation)) {
    if (change->expected.value_or(next.version) != next.version) return Result::exists;
    if (!change->filter.empty()) next.set_filter(change->filter);
    if (!is_valid_id(id_of(stream_, next.settings.filter))) return Result::invalid;
    Limits& limits = next.settings.limits;
    limits = {change->max_bytes.value_or(limits.max_bytes),
              change->max_age_s.value_or(limits.max_age_s),
              change->replay_rate.value_or(limits.replay_rate)};
    if (next.settings == declaration().settings) return Result::done;
  } else if (std::holds_alternative<Purge>(operation)) {
    ++next.purges;
  } else {
    next.is_deleted = true;
  }
  next.version = step.next_number();
  if (next.version == 0) return Result::invalid;
  if (next.birth == 0) next.birth = next.version;
  follow(step, next);
  return Result::changed;
}

void Partition::blank(Step& step, const queue::Blank& blank) {
  if (blank.birth != declaration().birth || blank.blanks != header_.blanks) return;
  ++header_.blanks;
  flood_ = {};  // it may name an erased topic
  for (const queue::Blank::Block& block : blank.blocks) {
    if (block.number >= front().block && block.number < log_.open().end_block())
      queue::put(step.writes, record_key(prefix_, Tag::block, block.number), block.value);
  }
  write_header(step);
}

void Partition::follow(Step& step, const Declaration& next) {
  if (next.settings.limits != declaration().settings.limits) header_.resized_at = log_.end();
  header_.follow(next, log_.end(), step.now_ms);
  write_header(step);
}

void Partition::write_header(Step& step) const {
  queue::put(step.writes, record_key(prefix_, Tag::header), kFormat.encode(step.level, header_));
}

// -- retention

void Partition::allow(Step& step, std::uint64_t bytes) {
  if (std::exchange(header_.allowance, bytes) != bytes) write_header(step);
}

void Partition::join_pool(Step& step) {
  if (header_.allowance == 0 && declaration().is_alive() &&
      allows(step.level, Feature::stream_pool))
    allow(step, Header::kWholeStream);
}

Cut Partition::front() const {
  const Chunk& oldest = log_.chunks().front();
  return header_.cut.block > oldest.first_block
             ? header_.cut
             : Cut{oldest.first, oldest.first_block, 0, oldest.first_ms};
}

bool Partition::may_trim() const {
  const Chunk& oldest = log_.chunks().front();
  return oldest.first < header_.resized_at && oldest.end() > header_.kept_from &&
         front().block + 1 < oldest.end_block();
}

std::optional<std::uint64_t> Partition::next_trim_ms() const {
  if (!may_trim()) return std::nullopt;
  if (bytes() > max_bytes()) return 0;
  if (max_age_ms() == 0) return std::nullopt;
  return front().stamp_ms + max_age_ms() + max_age_ms() / kLeastChunks;
}

void Partition::trim(Step& step, const Trim& trim) {
  const Chunk& oldest = log_.chunks().front();
  const Cut before = front();
  const Cut& cut = trim.cut;
  if (!may_trim() || trim.version != declaration().version || cut.block <= before.block ||
      cut.block >= oldest.end_block() || cut.offset <= before.offset ||
      cut.offset >= oldest.end() || cut.bytes < before.bytes || cut.bytes >= oldest.bytes)
    return;
  for (std::uint64_t block = before.block; block < cut.block; ++block)
    queue::erase(step.writes, record_key(prefix_, Tag::block, block));
  step.expired_bytes += cut.bytes - before.bytes;
  header_.cut = cut;
  write_header(step);
}

std::optional<std::uint64_t> Partition::next_due_ms() const {
  if (log_.empty()) {
    if (declaration().is_alive()) return std::nullopt;
    return header_.changed_ms + kKeepDeletedMs;
  }
  const Chunk& oldest = log_.chunks().front();
  const bool is_needed =
      may_trim() && log_.bytes() - oldest.bytes < max_bytes() - max_bytes() / kLeastChunks;
  if ((is_too_large() && !is_needed) || oldest.end() <= header_.kept_from) return 0;
  if (max_age_ms() == 0) return std::nullopt;
  return oldest.last_ms + max_age_ms();
}

bool Partition::retain(Step& step) {
  if (declaration().version == 0) return false;
  while (next_due_ms().value_or(UINT64_MAX) <= step.now_ms &&
         step.writes.size() < Step::kWritesMax) {
    if (log_.empty()) {
      for (const Tag tag : {Tag::header, Tag::tail})
        queue::erase(step.writes, record_key(prefix_, tag));
      return false;
    }
    if (bytes() > max_bytes()) flood_.erased(front().stamp_ms, step.now_ms);
    log_.erase_oldest(step, front());
  }
  // A Shrink holds only once, because the other partitions may get smaller, too.
  if (header_.allowance != 0 && !is_too_large() && next_trim_ms() != 0)
    allow(step, Header::kWholeStream);
  return true;
}

bool Partition::load(Tag tag, std::string_view value) {
  if (tag == Tag::header) return kFormat.read(value, header_).ok();
  return tag >= Tag::index || log_.load(tag, value);
}

}  // namespace skald::stream
