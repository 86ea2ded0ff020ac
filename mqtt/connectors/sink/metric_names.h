// The names, aliases and types that one Sparkplug birth declares. It holds no value of a metric.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace skald::sink {

class MetricNames {
 public:
  struct Entry {
    std::string name;                  ///< for a member of a template, INSTANCE/MEMBER
    std::uint32_t instance_bytes = 0;  ///< the size of INSTANCE/
    std::optional<std::uint64_t> alias{};
    std::uint32_t type = 0;

    bool operator==(const Entry&) const = default;
    std::size_t bytes() const { return sizeof *this + name.size(); }
    void fields(auto& f) { f(name, instance_bytes, alias, type); }
  };

  MetricNames() = default;
  explicit MetricNames(std::vector<Entry> entries) : entries_(std::move(entries)) { index(); }

  /// Null if the birth has no such metric, or has different ones.
  const Entry* find(std::string_view name) const {
    const auto first = std::ranges::lower_bound(entries_, name, {}, &Entry::name);
    const auto end = std::ranges::upper_bound(entries_, name, {}, &Entry::name);
    return first == end || first->type != std::prev(end)->type ? nullptr : &*first;
  }
  /// The same by alias. `instance` is INSTANCE/, or empty.
  const Entry* find(std::string_view instance, std::uint64_t alias) const {
    const auto key_of = [this](std::uint32_t at) { return alias_at(at); };
    const auto first = std::ranges::lower_bound(by_alias_, std::pair(alias, instance), {}, key_of);
    const auto end = std::ranges::upper_bound(by_alias_, std::pair(alias, instance), {}, key_of);
    return end - first == 1 ? &entries_[*first] : nullptr;
  }
  /// Its memory.
  std::size_t bytes() const { return bytes_; }

  bool operator==(const MetricNames&) const = default;
  void fields(auto& f) {
    f(entries_);
    if (f.reads()) index();
  }

 private:
  std::pair<std::uint64_t, std::string_view> alias_at(std::uint32_t at) const {
    const Entry& one = entries_[at];
    return {*one.alias, std::string_view(one.name).substr(0, one.instance_bytes)};
  }
  void index() {
    std::ranges::sort(entries_, {},
                      [](const Entry& one) { return std::tie(one.name, one.type, one.alias); });
    entries_.erase(std::unique(entries_.begin(), entries_.end()), entries_.end());
    entries_.shrink_to_fit();
    for (std::uint32_t at = 0; at < entries_.size(); ++at) {
      bytes_ += entries_[at].bytes();
      if (entries_[at].alias) by_alias_.push_back(at);
    }
    std::ranges::sort(by_alias_, {}, [this](std::uint32_t at) { return alias_at(at); });
  }

  std::vector<Entry> entries_;           // sorted by name
  std::vector<std::uint32_t> by_alias_;  // indexes into entries_, sorted by alias_at()
  std::size_t bytes_ = 0;
};

}  // namespace skald::sink
