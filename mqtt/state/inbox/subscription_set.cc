#include "mqtt/state/inbox/subscription_set.h"

#include <algorithm>
#include <utility>

#include "config/base/fields.h"
#include "config/base/release.h"

namespace skald::inbox {
namespace {

/// The entry most recently read or written. The next entry is encoded as a difference from it
/// (front coding).
struct PackedEntry {
  std::string filter;
  Subscription subscription{};

  void write_next(std::string& out, std::string_view name, const Subscription& one) {
    const std::size_t shared = std::ranges::mismatch(name, filter).in1 - name.begin();
    Subscription packed = one;
    packed.incarnation ^= subscription.incarnation;
    FieldWriter(out, kRelease.level)(shared, name.substr(shared), packed);
    filter = name;
    subscription = one;
  }

  void read_next(Reader& reader) {
    filter.resize(reader.varint());
    filter.append(reader.bytes());
    const Incarnation before = std::exchange(subscription, {}).incarnation;
    FieldReader(reader, kRelease.level)(subscription);
    subscription.incarnation ^= before;
  }
};

}  // namespace

SubscriptionSet::Tree* SubscriptionSet::tree() const {
  const auto* tree = std::get_if<std::unique_ptr<Tree>>(&all_);
  return tree == nullptr ? nullptr : tree->get();
}

std::string_view SubscriptionSet::packed() const {
  const auto* packed = std::get_if<PackedString>(&all_);
  return packed == nullptr ? std::string_view() : packed->view();
}

void SubscriptionSet::for_each(
    absl::FunctionRef<void(std::string_view, const Subscription&)> visit) const {
  if (tree() != nullptr) {
    for (const auto& [filter, one] : *tree()) visit(filter, one);
  }
  PackedEntry entry;
  for (Reader reader(packed()); !reader.rest().empty();) {
    entry.read_next(reader);
    visit(entry.filter, entry.subscription);
  }
}

std::size_t SubscriptionSet::size() const {
  if (tree() != nullptr) return tree()->size();
  std::size_t count = 0;
  for_each([&count](std::string_view, const Subscription&) { ++count; });
  return count;
}

std::optional<Subscription> SubscriptionSet::find(std::string_view filter) const {
  std::optional<Subscription> found;
  if (tree() == nullptr) {
    for_each([&](std::string_view other, const Subscription& one) {
      if (other == filter) found = one;
    });
  } else if (const auto at = tree()->find(filter); at != tree()->end()) {
    found = at->second;
  }
  return found;
}

/// A null `to` erases the subscription.
void SubscriptionSet::change(std::string_view filter, const Subscription* to) {
  if (packed().size() > kPackedBytes) {
    auto grown = std::make_unique<Tree>();
    for_each([&](std::string_view other, const Subscription& one) { grown->emplace(other, one); });
    all_ = std::move(grown);
  }
  if (tree() != nullptr) {
    tree()->erase(filter);
    if (to != nullptr) tree()->emplace(filter, *to);
    return;
  }
  std::string changed;
  changed.reserve(kPackedBytes);
  PackedEntry last;
  for_each([&](std::string_view other, const Subscription& one) {
    if (to != nullptr && other >= filter)
      last.write_next(changed, filter, *std::exchange(to, nullptr));
    if (other != filter) last.write_next(changed, other, one);
  });
  if (to != nullptr) last.write_next(changed, filter, *to);
  all_ = PackedString(changed);
}

}  // namespace skald::inbox
