#include "config/toml_scan.h"

#include <cstdint>
#include <cstring>
#include <utility>
#include <vector>

#include "config/base/hex.h"
#include "config/base/utf8.h"

namespace skald::config {
namespace {

/// Walks through the text and knows at each byte whether it is in a string or a comment.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}

  ScannedToml run() {
    while (at_ < text_.size()) {
      const auto byte = static_cast<unsigned char>(text_[at_]);
      if (byte >= 0x80) {
        if (const char* problem = beyond_ascii()) return refused(problem);
        continue;
      }
      if (is_control(byte)) return refused("holds a control character");
      if (byte == '\\' && is_basic_string() && beyond_ascii_follows()) {
        return refused("holds a character beyond ASCII after a backslash");
      }
      const bool quotes = byte == '"' || byte == '\'';
      if (quotes && quote_.empty() && !in_comment_ && !may_open_string()) {
        return refused("has a quote where no string can begin");
      }
      const bool begins_item = quote_.empty() && !in_comment_ && std::strchr("=,.[{", byte);
      if (begins_item && ++items_ > kMaxTomlItems)
        return {ScanProblem{line_, "has more than 1048576 keys and values up to here"}, {}, true};
      if (quote_.empty() && !in_comment_) count_levels(text_[at_]);
      if (levels_ > kMaxTomlLevels) return refused("is nested more than 32 levels deep");
      const std::size_t before = at_;
      const std::string_view quote_before = quote_;
      step(text_[at_]);
      append(text_.substr(before, at_ - before), quote_before);
    }
    return {.problem = std::nullopt, .ascii = std::move(ascii_)};
  }

 private:
  ScannedToml refused(std::string_view why) const {
    return {.problem = ScanProblem{line_, why}, .ascii = {}};
  }

  /// The dot of a number counts, too, but only until the next comma or line.
  void count_levels(char c) {
    if (c == ',' || last_ == '\n') levels_ = open_brackets_.empty() ? 0 : open_brackets_.back();
    if (c == '.') ++levels_;
    if (c == '[' || c == '{') open_brackets_.push_back(++levels_);
    if ((c == ']' || c == '}') && !open_brackets_.empty()) open_brackets_.pop_back();
  }

  /// Appends what step() has consumed. A literal string becomes a basic one, which has escapes.
  void append(std::string_view piece, std::string_view quote_before) {
    const std::string_view quote = quote_before.empty() ? quote_ : quote_before;
    if (!quote.starts_with('\'')) {
      ascii_.append(piece);
    } else if (quote_.size() != quote_before.size() && piece != "\n") {
      ascii_.append(piece.substr(quote.size())).append(quote.size(), '"');
    } else {
      ascii_.append(piece == "\\" || piece == "\"" ? "\\" : "").append(piece);
    }
  }

  /// Consumes the next character, which is not ASCII, and appends an ASCII substitute to the
  /// output. Returns null on success, or the reason why the character is not allowed here.
  const char* beyond_ascii() {
    const Character next = character_at(rest());
    if (next.size == 0) return "is not UTF-8";
    if (in_comment_) {
      ascii_ += '?';
    } else if (!quote_.empty()) {
      ascii_.append("\\U").append(hex_id(next.code), 8);
    } else {
      return "holds a character beyond ASCII outside of quotes";
    }
    at_ += next.size;
    last_ = '?';
    return nullptr;
  }

  bool is_control(unsigned char byte) const {
    const bool ends_line = byte == '\n' || (byte == '\r' && rest().starts_with("\r\n"));
    return byte == 0x7f || (byte < 0x20 && byte != '\t' && !ends_line);
  }

  /// True if a string may start here, as a key, a part of a dotted key, or a value. Anywhere else,
  /// the parser would read past the string's closing quote.
  bool may_open_string() const { return std::string_view("\n=[{,.").contains(last_); }

  bool is_basic_string() const { return quote_.starts_with('"'); }

  /// True if the first character after the backslash, ignoring white space, is not ASCII.
  bool beyond_ascii_follows() const {
    const std::size_t next = text_.find_first_not_of(" \t\r\n", at_ + 1);
    return next != std::string_view::npos && static_cast<unsigned char>(text_[next]) >= 0x80;
  }

  std::string_view rest() const { return text_.substr(at_); }

  void step(char c) {
    if (c != ' ' && c != '\t' && c != '\r') last_ = c;
    if (c == '\n') {
      ++line_;
      in_comment_ = false;
      if (quote_.size() == 1) quote_ = {};  // a single-line string ends with its line
      ++at_;
    } else if (in_comment_) {
      ++at_;
    } else if (!quote_.empty()) {
      in_string(c);
    } else if (c == '"' || c == '\'') {
      const bool three = rest().starts_with(c == '"' ? "\"\"\"" : "'''");
      quote_ = rest().substr(0, three ? 3 : 1);
      at_ += quote_.size();
    } else {
      in_comment_ = c == '#';
      ++at_;
    }
  }

  void in_string(char c) {
    const bool escape = c == '\\' && is_basic_string();
    if (escape && at_ + 1 < text_.size() && (text_[at_ + 1] == '"' || text_[at_ + 1] == '\\')) {
      at_ += 2;
    } else if (rest().starts_with(quote_)) {
      at_ += quote_.size();
      // A multi-line string may end in four or five quotes. The extra ones are part of its content.
      for (int i = 0; i < 2 && quote_.size() == 3 && rest().starts_with(quote_[0]); ++i) ++at_;
      quote_ = {};
    } else {
      ++at_;
    }
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::size_t items_ = 0;
  std::size_t levels_ = 0;
  std::vector<std::size_t> open_brackets_;  // the level inside each
  std::size_t line_ = 1;
  std::string ascii_;
  bool in_comment_ = false;
  char last_ = '\n';  // the last character read, ignoring spaces, tabs and carriage returns
  // The delimiter that will close the current string. Empty outside strings.
  std::string_view quote_;
};

}  // namespace

ScannedToml scan_toml(std::string_view text) { return Scanner(text).run(); }

}  // namespace skald::config
