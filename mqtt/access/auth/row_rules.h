// Makes the rules of one client from the rows of a database, in the formats of three brokers.
//
// Pure.
// * EMQX: `permission`, `action`, `topic`, and the conditions `qos` and `retain`, in which
//   NULL means any. The first row that matches decides.
// * mosquitto-go-auth: filters that allow one action, with `%u` and `%c`.
// * VerneMQ: `publish_acl` and `subscribe_acl`, which are JSON lists of objects with a `pattern`.
//
// A faulty row that allows is left out. Any other faulty row makes all rules invalid, because it
// may be meant to deny.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "mqtt/access/auth/lookup.h"
#include "mqtt/access/auth/rights.h"

struct json_t;

namespace skald::auth {

/// True for the texts that the databases have for true, and for a number above 0.
bool is_sql_true(const std::optional<std::string>& value);

class RowRules {
 public:
  /// `notes` gets a sentence for each of the first faults. It must outlive this object.
  explicit RowRules(std::vector<std::string>& notes) : notes_(notes) {}

  /// Takes rows of EMQX or VerneMQ. Returns false if they have the columns of neither.
  bool add(const SqlRows& rows);
  /// Takes the lists of VerneMQ, if the row has such columns.
  void add_lists(const SqlRows& rows, const SqlRows::Row& row);
  /// Takes the first column as filters of mosquitto-go-auth.
  void add_filters(const SqlRows& rows, Action action);
  void allow_everything() { allows_everything_ = true; }

  bool allows_everything() const { return allows_everything_; }
  bool are_valid() const { return are_valid_ || allows_everything_; }
  /// Null if no query was about rights. Call it once.
  GivenRulesRef take();

 private:
  void add_emqx_row(const SqlRows& rows, const SqlRows::Row& row);
  void add_pattern(const json_t* entry, std::string_view action, std::string_view mount_point);
  GivenRules& rules(Dialect dialect);
  void note(std::string text);

  std::vector<std::string>& notes_;
  GivenRules rules_{.complete = false};
  bool allows_everything_ = false;
  bool are_valid_ = true;
};

}  // namespace skald::auth
