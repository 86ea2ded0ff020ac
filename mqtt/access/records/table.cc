#include "mqtt/access/records/table.h"

#include <algorithm>
#include <span>
#include <utility>

#include "config/base/assert.h"

namespace skald::records {

struct Table::Page {
  using Entry = std::pair<std::string_view, std::string_view>;
  static constexpr std::size_t kEntriesMax = 64;

  explicit Page(std::span<const Entry> entries) {
    std::size_t total = 0;
    for (const Entry& one : entries) total += one.first.size() + one.second.size();
    bytes.reserve(total);
    starts.reserve(2 * entries.size() + 1);
    starts.push_back(0);
    for (const Entry& one : entries) {
      for (const std::string_view text : {one.first, one.second}) {
        starts.push_back(static_cast<std::uint32_t>(bytes.append(text).size()));
      }
    }
  }

  std::size_t size() const { return starts.size() / 2; }
  std::string_view piece(std::size_t i) const {
    return {bytes.data() + starts[i], starts[i + 1] - starts[i]};
  }
  std::string_view key(std::size_t i) const { return piece(2 * i); }
  std::string_view value(std::size_t i) const { return piece(2 * i + 1); }
  std::size_t lower_bound(std::string_view wanted) const {
    std::size_t low = 0;
    for (std::size_t high = size(); low < high;) {
      const std::size_t middle = (low + high) / 2;
      key(middle) < wanted ? low = middle + 1 : high = middle;
    }
    return low;
  }

  std::string bytes;  // alternating keys and values, concatenated
  // The offset in `bytes` of each key and each value, followed by the end offset.
  std::vector<std::uint32_t> starts;
};

/// The index of the last page whose first key is <= `key`; 0 if there is none.
std::size_t Table::page_of(std::string_view key) const {
  const auto above = std::partition_point(pages_.begin(), pages_.end(),
                                          [key](const auto& page) { return page->key(0) <= key; });
  return std::max<std::size_t>(above - pages_.begin(), 1) - 1;
}

void Table::set(std::string_view key, std::string_view value) {
  SKALD_ASSERT(has_kind(key));
  const std::size_t at = page_of(key);
  if (pages_.empty()) pages_.push_back(std::make_shared<const Page>(std::span<Page::Entry>()));
  const std::shared_ptr<const Page> old = pages_[at];
  std::vector<Page::Entry> entries;
  entries.reserve(old->size() + 1);
  for (std::size_t i = 0; i < old->size(); ++i) entries.emplace_back(old->key(i), old->value(i));
  auto place = entries.begin() + old->lower_bound(key);
  if (place != entries.end() && place->first == key) place = entries.erase(place);
  if (!value.empty()) entries.emplace(place, key, value);
  counts_[static_cast<std::uint8_t>(key[0])] += entries.size() - old->size();

  std::span<const Page::Entry> kept = entries;
  if (kept.empty()) return void(pages_.erase(pages_.begin() + at));
  if (kept.size() > Page::kEntriesMax) {
    const std::size_t half = kept.size() / 2;
    pages_.insert(pages_.begin() + at + 1, std::make_shared<const Page>(kept.subspan(half)));
    kept = kept.first(half);
  }
  pages_[at] = std::make_shared<const Page>(kept);
}

std::string_view Table::find(std::string_view key) const {
  if (pages_.empty()) return {};
  const Page& page = *pages_[page_of(key)];
  const std::size_t at = page.lower_bound(key);
  return at < page.size() && page.key(at) == key ? page.value(at) : std::string_view();
}

void Table::scan(std::string_view prefix, std::string_view from, const Visit& visit) const {
  from = std::max(from, prefix);
  for (std::size_t at = page_of(from); at < pages_.size(); ++at) {
    const Page& page = *pages_[at];
    for (std::size_t i = page.lower_bound(from); i < page.size(); ++i) {
      if (!page.key(i).starts_with(prefix) || !visit(page.key(i).substr(1), page.value(i))) return;
    }
  }
}

void Table::visit_changed(const Table& other,
                          const std::function<bool(std::string_view)>& visit) const {
  std::size_t at = 0;
  const auto is_at = [&](const auto& page) {
    return at < other.pages_.size() && other.pages_[at] == page;
  };
  for (const auto& page : pages_) {
    if (!is_at(page)) at = other.page_of(page->key(0));
    for (std::size_t i = 0; !is_at(page) && i < page->size(); ++i) {
      if (other.find(page->key(i)) != page->value(i) && !visit(page->key(i))) return;
    }
    ++at;
  }
}

bool Table::has_prefix(std::string_view prefix) const {
  bool found = false;
  scan(prefix, {}, [&found](std::string_view, std::string_view) {
    found = true;
    return false;
  });
  return found;
}

std::map<std::string, std::string> Table::all(Kind kind) const {
  std::map<std::string, std::string> found;
  scan(key_of(kind), {}, [&found](std::string_view name, std::string_view value) {
    return found.emplace(name, value).second;
  });
  return found;
}

std::string_view Table::value_at(Kind kind, std::size_t index) const {
  SKALD_ASSERT(index < count(kind));
  std::size_t at = page_of(key_of(kind));
  index += pages_[at]->lower_bound(key_of(kind));
  while (index >= pages_[at]->size()) index -= pages_[at++]->size();
  return pages_[at]->value(index);
}

}  // namespace skald::records
