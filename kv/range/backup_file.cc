#include "kv/range/backup_file.h"

#include <algorithm>

#include "config/base/fields.h"
#include "kv/range/descriptor.h"
#include "kv/store/crc32c.h"

namespace skald::range {
namespace {

constexpr std::string_view kMagic = "skald-backup ";
constexpr std::string_view kFirstLine = "skald-backup 1\n";
constexpr std::size_t kHeadBytes = 5;
constexpr std::size_t kSealBytes = 4;
/// The maximum size of a block's body; a larger block counts as damaged. The limit leaves room for
/// the largest MQTT packet plus its topic.
constexpr std::uint32_t kMaxBody = 300U << 20;

enum class Kind : std::uint8_t { range = 1, records, end, clock };

std::uint32_t seal_of(std::uint64_t place, std::uint8_t kind, std::string_view body) {
  std::string head;
  put_be64(head, place);
  put_u8(head, kind);
  return store::crc32c(body, store::crc32c(head));
}

}  // namespace

void put_record(std::string& records, const Record& record) { FieldWriter{records}(record); }

Result<std::vector<Record>> read_records(std::string_view records) {
  std::vector<Record> found;
  Reader in(records);
  while (!in.rest().empty()) FieldReader{in}(found.emplace_back());
  if (!in.ok()) return Error{"records of a backup cannot be read"};
  return found;
}

std::string BackupWriter::sealed(std::uint8_t kind, const std::string& body) {
  std::string out;
  if (blocks_ == 0) out = kFirstLine;
  out.reserve(out.size() + kHeadBytes + body.size() + kSealBytes);
  put_be32(out, static_cast<std::uint32_t>(body.size()));
  put_u8(out, kind);
  out += body;
  put_be32(out, seal_of(blocks_, kind, body));
  ++blocks_;
  return out;
}

std::string BackupWriter::add(const BackupBlock& block) {
  std::string body;
  if (const auto* range = std::get_if<BackupRange>(&block)) {
    FieldWriter{body}(*range);
    return sealed(static_cast<std::uint8_t>(Kind::range), body);
  }
  if (const auto* clock = std::get_if<BackupClock>(&block)) {
    FieldWriter{body}(*clock);
    return sealed(static_cast<std::uint8_t>(Kind::clock), body);
  }
  const auto& records = std::get<BackupRecords>(block);
  put_varint(body, records.range);
  body += records.records;
  return sealed(static_cast<std::uint8_t>(Kind::records), body);
}

std::string BackupWriter::end() {
  std::string body;
  put_varint(body, blocks_);
  return sealed(static_cast<std::uint8_t>(Kind::end), body);
}

Status BackupReader::begin() {
  begun_ = true;
  const Result<std::string> line = source_(kFirstLine.size());
  SKALD_RETURN_IF_ERROR(line);
  if (*line == kFirstLine) return {};
  if (line->starts_with(kMagic)) return Error{"a later release of Skald has written it"};
  return Error{"it is not a Skald backup"};
}

Result<std::optional<BackupBlock>> BackupReader::next() {
  if (!begun_) {
    SKALD_RETURN_IF_ERROR(begin());
  }
  const Error cut{"it is truncated: its end is missing"};
  const Error damaged{"it is damaged in block " + std::to_string(blocks_)};
  const Result<std::string> head = source_(kHeadBytes);
  SKALD_RETURN_IF_ERROR(head);
  if (head->size() < kHeadBytes) return cut;
  Reader in(*head);
  const std::uint32_t size = in.be32();
  const std::uint8_t kind = in.u8();
  if (size > kMaxBody) return damaged;
  Result<std::string> body = source_(size + kSealBytes);
  SKALD_RETURN_IF_ERROR(body);
  if (body->size() < size + kSealBytes) return cut;
  const std::uint32_t seal = Reader(std::string_view(*body).substr(size)).be32();
  body->resize(size);
  if (seal != seal_of(blocks_, kind, *body)) return damaged;
  Reader rest(*body);
  if (kind == static_cast<std::uint8_t>(Kind::end)) {
    const Result<std::string> more = source_(1);
    SKALD_RETURN_IF_ERROR(more);
    if (rest.varint() != blocks_ || !rest.done() || !more->empty()) return damaged;
    return std::optional<BackupBlock>();
  }
  ++blocks_;
  if (kind == static_cast<std::uint8_t>(Kind::range)) {
    BackupRange range;
    FieldReader{rest}(range);
    if (!rest.done() || !valid(range.boundary)) return damaged;
    return std::optional<BackupBlock>(std::move(range));
  }
  if (kind == static_cast<std::uint8_t>(Kind::clock)) {
    BackupClock clock;
    FieldReader{rest}(clock);
    if (!rest.done()) return damaged;
    return std::optional<BackupBlock>(clock);
  }
  BackupRecords records;
  records.range = rest.varint();
  if (kind != static_cast<std::uint8_t>(Kind::records) || !rest.ok()) return damaged;
  body->erase(0, body->size() - rest.rest().size());
  records.records = std::move(*body);
  return std::optional<BackupBlock>(std::move(records));
}

bool cover_all_keys(std::vector<Boundary> boundaries) {
  std::ranges::sort(boundaries, {}, &Boundary::start);
  std::optional<std::string> next = std::string();
  for (const Boundary& one : boundaries) {
    if (!next || one.start != *next || !valid(one)) return false;
    next = one.end;
  }
  return !next;
}

}  // namespace skald::range
