#include "mqtt/access/auth/query_edits.h"

#include <cctype>

#include "config/base/text.h"
#include "config/sql_text.h"

namespace skald::auth {

namespace {

using config::Query;

bool is_of_sql_name(unsigned char c) {
  return std::isalnum(c) != 0 || c >= 0x80 ||
         std::string_view("_.\"`").contains(static_cast<char>(c));
}

/// Removes a qualified name, a number, a text, a comment or a sign, and the blanks after it.
std::string_view take_sql_word(std::string_view& sql) {
  std::size_t size = 0;
  do {
    size += std::max(config::inert_length(sql.substr(size)), 1UZ);
  } while (size < sql.size() && is_of_sql_name(sql[0]) && is_of_sql_name(sql[size]));
  const std::string_view word = sql.substr(0, size);
  sql.remove_prefix(std::min(sql.find_first_not_of(" \t\r\n", size), sql.size()));
  return word;
}

/// `list` has a blank before and after each of its words.
bool is_keyword_of(std::string_view list, std::string_view word) {
  return list.contains(" " + lower_case(word) + " ");
}

/// The index of the text before the first such placeholder.
std::size_t text_before(const Query& query, Query::Placeholder one) {
  return std::ranges::find(query.placeholders, one) - query.placeholders.begin();
}

}  // namespace

Query with_name_column(Query query, Query::Placeholder name) {
  std::string_view column;  // the first name in the placeholder's condition
  std::string* with_from = nullptr;
  std::size_t from = 0;
  int depth = 0;
  for (std::size_t i = 0; i < query.texts.size(); ++i) {
    std::string& text = query.texts[i];
    for (std::string_view rest = text, last; !rest.empty();) {
      const std::string_view word = take_sql_word(rest);
      depth += (word == "(") - (word == ")");
      if (with_from == nullptr && depth == 0 && is_keyword_of(" from ", word)) {
        with_from = &text;
        from = word.data() - text.data();
      }
      if (is_keyword_of(" select from where on and or ", word)) {
        if (i <= text_before(query, name)) column = {};
      } else if (column.empty() && is_of_sql_name(word[0]) && !rest.starts_with('(') &&
                 !is_keyword_of(" as binary collate ilike like not ", word) &&
                 !is_keyword_of(" : as collate ", last)) {
        column = word;
      }
      last = word;
    }
  }
  if (with_from == nullptr || column.empty()) return {};
  with_from->insert(from, ", " + std::string(column) + " AS " + kNameColumn + " ");
  return query;
}

Query with_other_password(Query query) {
  std::string* with_start = nullptr;
  std::size_t start = 0;
  for (std::size_t i = 0; i <= text_before(query, Query::password); ++i) {
    for (std::string_view rest = query.texts[i]; !rest.empty();) {
      if (!is_keyword_of(" where on and ", take_sql_word(rest))) continue;
      with_start = &query.texts[i];
      start = with_start->size() - rest.size();
    }
  }
  if (with_start == nullptr) return {};
  with_start->insert(start, " NOT ");
  return query;
}

}  // namespace skald::auth
