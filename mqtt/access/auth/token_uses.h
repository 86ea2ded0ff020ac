// The last uses of API tokens at one node, on their way into the cluster's notes.
//
// Pure. A token's note is written at most once in kEveryMs. Bound: one entry for each valid token.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "config/api_token.h"
#include "mqtt/access/records/notes.h"

namespace skald::auth {

class TokenUses {
 public:
  static constexpr std::uint64_t kEveryMs = 60'000;

  void used(const config::ApiToken& token, std::uint64_t wall_ms) {
    if (!token.is_person) used_ms_[token.name] = wall_ms;
  }
  records::Changes take_notes(const records::Table& table) {
    records::Changes changes;
    for (const auto& [name, at_ms] : std::exchange(used_ms_, {})) {
      const std::string key = records::token_use_key(name);
      if (at_ms >= records::noted(table, key) + kEveryMs)
        changes.push_back(records::note(key, at_ms));
    }
    return changes;
  }

 private:
  std::map<std::string, std::uint64_t> used_ms_;
};

inline void forget_token_use(const records::Table& table, const std::string& name,
                             records::Changes& changes) {
  if (!table.find(records::token_use_key(name)).empty())
    changes.push_back({records::token_use_key(name)});
}

}  // namespace skald::auth
