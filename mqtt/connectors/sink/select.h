// One `SELECT ... FROM messages` (docs/guides/rules.md), which SQLite runs for each message.
//
// It has a database in memory to itself, and one thread at a time may use it. The statement can
// read only `messages`, `json_each` and `json_tree`, and call only listed functions. Only operators
// write statements; the limits protect the node from their mistakes, and from hostile payloads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/value.h"

struct sqlite3;
struct sqlite3_stmt;

namespace skald::sink {

class ProtobufTypes;

class Select {
 public:
  /// Of SQLite's virtual machine, for one message.
  static constexpr int kMaxSteps = 1'000'000;
  static constexpr int kMaxValueBytes = 1 << 20;
  static constexpr int kMaxPatternBytes = 256;
  /// Of all statements in the process together.
  static constexpr std::int64_t kMaxMemoryBytes = 256 << 20;

  /// Gets the values of one row, which last until it returns. An error ends the run.
  using OnRow = std::function<Status(std::span<const Value>)>;

  /// The error names the line and column in `sql`, if the fault has a place. For
  /// `descriptor_set`, see ProtobufTypes.
  static Result<std::unique_ptr<Select>> prepare(const std::string& sql,
                                                 std::string_view descriptor_set = {});
  Select(const Select&) = delete;
  Select& operator=(const Select&) = delete;
  ~Select();

  const std::vector<std::string>& columns() const { return columns_; }
  /// An error may quote the message.
  Status run(const Row& message, const OnRow& on_row);

 private:
  Select();
  Status open();
  Status compile(const std::string& sql);
  int authorize(int action, std::string_view first, std::string_view second);
  Error error_of_run(int code) const;

  std::unique_ptr<ProtobufTypes> types_;  // null without a descriptor set
  sqlite3* db_ = nullptr;
  sqlite3_stmt* statement_ = nullptr;
  std::vector<std::string> columns_;
  bool reads_messages_ = false;
  std::string refusal_;  // why the authorizer has refused the statement
  // Of the current run.
  const Row* message_ = nullptr;
  int steps_ = 0;
  std::vector<Value> values_;
};

}  // namespace skald::sink
