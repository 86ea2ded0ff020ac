#include "config/mosquitto/result.h"

#include <algorithm>

#include "config/keys.h"

namespace skald::config::mosquitto {

std::string shown(const Line& line) {
  const bool unknown = find_option(line.name)->name != line.name;
  const bool secret = unknown || line.name.ends_with("password") || line.name.ends_with("_psk") ||
                      line.name.ends_with("_kpass_sha1") ||
                      (line.name.starts_with("address") && line.rest.contains('@'));
  return escaped(secret ? line.name : line.name + " " + line.rest);
}

void Table::set(std::string_view key, std::string value, std::string origin) {
  const auto known = std::find_if(entries_.begin(), entries_.end(),
                                  [key](const Entry& entry) { return entry.key == key; });
  Entry entry{std::string(key), std::move(value), std::move(origin)};
  if (known == entries_.end()) {
    entries_.push_back(std::move(entry));
  } else {
    *known = std::move(entry);
  }
}

void Table::complete(std::string_view key, std::string value, std::string origin) {
  if (!std::ranges::contains(entries_, key, &Entry::key))
    set(key, std::move(value), std::move(origin));
}

std::string Table::text() const {
  std::string out = title_ + "\n";
  for (const Entry& entry : entries_) {
    const std::string line = entry.key + " = " + entry.value;
    out.append(line);
    if (!entry.origin.empty()) {
      constexpr std::size_t kColumn = 40;
      out.append(line.size() < kColumn ? kColumn - line.size() : 2, ' ');
      out.append("# ").append(escaped(entry.origin));
    }
    out.append("\n");
  }
  return out;
}

}  // namespace skald::config::mosquitto
