#include "mqtt/connectors/sink/select.h"

#include <sqlite3.h>

#include <algorithm>
#include <cctype>

#include "config/base/text.h"
#include "mqtt/connectors/sink/messages_table.h"
#include "mqtt/connectors/sink/protobuf_json.h"
#include "mqtt/connectors/sink/sql_functions.h"

namespace skald::sink {
namespace {

constexpr int kStepsPerCheck = 1000;
constexpr char kOnlySelect[] = "must be one SELECT ... FROM messages";

std::string place_in(std::string_view sql, std::size_t offset) {
  const std::string_view before = sql.substr(0, offset);
  return "line " + std::to_string(std::ranges::count(before, '\n') + 1) + ", column " +
         std::to_string(before.size() - (before.rfind('\n') + 1) + 1) + ": ";
}

/// The offset after the string, quoted name or comment that begins at `at`, or else `at + 1`.
std::size_t after_token(std::string_view sql, std::size_t at) {
  constexpr std::pair<std::string_view, std::string_view> kBrackets[] = {
      {"'", "'"}, {"\"", "\""}, {"`", "`"}, {"[", "]"}, {"--", "\n"}, {"/*", "*/"}};
  for (const auto& [begin, end] : kBrackets) {
    if (!sql.substr(at).starts_with(begin)) continue;
    const std::size_t found = sql.find(end, at + begin.size());
    return found == sql.npos ? sql.size() : found + end.size();
  }
  return at + 1;
}

/// SQLite 3.40 and 3.46 read a path without `$` differently, and neither can be told to refuse it.
Status check_paths(std::string_view sql) {
  for (std::size_t at = 0; at < sql.size(); at = after_token(sql, at)) {
    if (!sql.substr(at).starts_with("->")) continue;
    const std::size_t path = std::min(sql.find_first_not_of("> \t\r\n", at + 1), sql.size());
    if (!sql.substr(path).starts_with("'$")) {
      return Error{place_in(sql, path) +
                   "a path must begin with $, as in '$.celsius' or '$.\"PM2.5\"'; "
                   "json_extract() takes a computed one"};
    }
  }
  return {};
}

/// SQLite limits the depth of each expression, but then merges those of subqueries into one, which
/// it compiles recursively. Each level of that takes a word or an operator, and 400 bytes of stack.
Status check_size(std::string_view sql) {
  constexpr int kMaxWords = 10'000;
  const auto is_in_word = [](unsigned char c) { return std::isalpha(c) != 0 || c == '_'; };
  int words = 0;
  for (std::size_t at = 0; at < sql.size(); at = after_token(sql, at)) {
    const bool begins_word = is_in_word(sql[at]) && (at == 0 || !is_in_word(sql[at - 1]));
    if (begins_word || std::string_view("+-*/%<>=&|~(").contains(sql[at])) ++words;
  }
  if (words <= kMaxWords) return {};
  return Error{"has more than 10000 words and operators"};
}

}  // namespace

Result<std::unique_ptr<Select>> Select::prepare(const std::string& sql,
                                                std::string_view descriptor_set) {
  SKALD_RETURN_IF_ERROR(check_size(sql));
  std::unique_ptr<Select> select(new Select);
  if (!descriptor_set.empty()) {
    Result<std::unique_ptr<ProtobufTypes>> types = ProtobufTypes::read(descriptor_set);
    if (!types) return Error{"its `descriptor_set` " + types.error().message};
    select->types_ = std::move(*types);
  }
  SKALD_RETURN_IF_ERROR(select->open());
  SKALD_RETURN_IF_ERROR(select->compile(sql));
  SKALD_RETURN_IF_ERROR(check_paths(sql));
  return select;
}

Select::Select() = default;

Select::~Select() {
  sqlite3_finalize(statement_);
  sqlite3_close(db_);
}

Status Select::open() {
  const char* tables[] = {kMessagesTable, "json_each", "json_tree", nullptr};
  // The first use of a virtual table changes the schema, which the authorizer would refuse. Without
  // the pragma, a large sort would use a file.
  constexpr char kSetUp[] =
      "PRAGMA temp_store = MEMORY; SELECT 1 FROM messages, json_each('0'), json_tree('0')";
  sqlite3_hard_heap_limit64(kMaxMemoryBytes);
  if (sqlite3_open_v2(":memory:", &db_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr) !=
          SQLITE_OK ||
      add_messages_table(db_, &message_) != SQLITE_OK ||
      add_sql_functions(db_, types_.get()) != SQLITE_OK ||
      sqlite3_drop_modules(db_, tables) != SQLITE_OK ||
      sqlite3_exec(db_, kSetUp, nullptr, nullptr, nullptr) != SQLITE_OK)
    return Error{std::string("SQLite cannot start: ") + sqlite3_errmsg(db_)};
  // Otherwise a misspelt "name" would silently be a text.
  sqlite3_db_config(db_, SQLITE_DBCONFIG_DQS_DML, 0, static_cast<int*>(nullptr));
  sqlite3_limit(db_, SQLITE_LIMIT_LENGTH, kMaxValueBytes);
  sqlite3_limit(db_, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, kMaxPatternBytes);
  sqlite3_limit(db_, SQLITE_LIMIT_ATTACHED, 0);
  sqlite3_set_authorizer(
      db_,
      [](void* self, int action, const char* first, const char* second, const char*, const char*) {
        return static_cast<Select*>(self)->authorize(action, first == nullptr ? "" : first,
                                                     second == nullptr ? "" : second);
      },
      this);
  sqlite3_progress_handler(
      db_, kStepsPerCheck,
      [](void* steps) { return (*static_cast<int*>(steps) += kStepsPerCheck) > kMaxSteps ? 1 : 0; },
      &steps_);
  return {};
}

int Select::authorize(int action, std::string_view first, std::string_view second) {
  std::string refusal = kOnlySelect;
  if (action == SQLITE_SELECT) return SQLITE_OK;
  if (action == SQLITE_RECURSIVE) refusal = "recursion is not allowed";
  if (action == SQLITE_FUNCTION && equal_ignoring_case(second, kProtobufFunction)) {
    if (types_) return SQLITE_OK;
    refusal = "protobuf() needs the sink's `descriptor_set`";
  } else if (action == SQLITE_FUNCTION) {
    if (is_listed_function(second)) return SQLITE_OK;
    refusal = "the function " + std::string(second) + "() is not allowed";
  }
  if (action == SQLITE_READ) {
    // Besides our tables and the statement's own, there are only SQLite's.
    const std::string table = lower_case(first);
    reads_messages_ |= table == kMessagesTable;
    if (!table.starts_with("sqlite_") && !table.starts_with("pragma_")) return SQLITE_OK;
  }
  if (refusal_.empty()) refusal_ = std::move(refusal);
  return SQLITE_DENY;
}

Status Select::compile(const std::string& sql) {
  const char* rest = nullptr;
  if (sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement_, &rest) != SQLITE_OK) {
    const int offset = sqlite3_error_offset(db_);
    return Error{(offset < 0 ? "" : place_in(sql, offset)) +
                 (refusal_.empty() ? sqlite3_errmsg(db_) : refusal_)};
  }
  sqlite3_stmt* second = nullptr;
  const bool has_more =
      sqlite3_prepare_v2(db_, rest, -1, &second, nullptr) != SQLITE_OK || second != nullptr;
  sqlite3_finalize(second);
  if (has_more) return Error{place_in(sql, rest - sql.c_str()) + kOnlySelect};
  if (statement_ == nullptr || !reads_messages_ || sqlite3_stmt_readonly(statement_) == 0 ||
      sqlite3_stmt_isexplain(statement_) != 0)
    return Error{kOnlySelect};
  if (sqlite3_bind_parameter_count(statement_) > 0)
    return Error{"has no parameters; write a path in quotes, as in '$.celsius'"};
  for (int i = 0; i < sqlite3_column_count(statement_); ++i) {
    const char* const name = sqlite3_column_name(statement_, i);
    columns_.emplace_back(name == nullptr ? "" : name);
  }
  values_.resize(columns_.size());
  return {};
}

Status Select::run(const Row& message, const OnRow& on_row) {
  message_ = &message;
  steps_ = 0;
  Status status;
  for (int code; status && (code = sqlite3_step(statement_)) != SQLITE_DONE;) {
    for (std::size_t i = 0; code == SQLITE_ROW && i < values_.size(); ++i)
      values_[i] = value_of(sqlite3_column_value(statement_, static_cast<int>(i)));
    status = code == SQLITE_ROW ? on_row(values_) : error_of_run(code);
  }
  sqlite3_reset(statement_);
  message_ = nullptr;
  return status;
}

Error Select::error_of_run(int code) const {
  if (code == SQLITE_INTERRUPT) return {"it takes over " + std::to_string(kMaxSteps) + " steps"};
  if (code == SQLITE_TOOBIG)
    return {"a value has over " + std::to_string(kMaxValueBytes) + " bytes"};
  return {sqlite3_errmsg(db_)};
}

}  // namespace skald::sink
