#include "mqtt/inbox/subscription_set.h"

#include "mqtt/inbox/pieces.h"

namespace skald::inbox {
namespace {

void pack(std::string& out, const Subscription& one) {
  put_options(out, one.options);
  put_varint(out, std::uint64_t{one.id} << 1 | (one.feed_owed ? 1U : 0U));
  put_be64(out, one.incarnation);
}

Subscription unpack(Reader& reader) {
  const codec::SubscriptionOptions options = read_options(reader);
  const std::uint64_t id = reader.varint();
  return {options, static_cast<std::uint32_t>(id >> 1), reader.be64(), (id & 1) != 0};
}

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
  for (Reader reader(packed()); !reader.rest().empty();) {
    const std::string_view filter = reader.bytes();
    visit(filter, unpack(reader));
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

/// `to` null: erases.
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
  std::size_t before = 0;
  std::string_view behind = packed();
  for (Reader reader(behind); !behind.empty(); behind = reader.rest()) {
    const int order = reader.bytes().compare(filter);
    if (order > 0) break;
    unpack(reader);
    if (order < 0) before = packed().size() - reader.rest().size();
  }
  std::string changed;
  changed.reserve(kPackedBytes);
  changed.append(packed().substr(0, before));
  if (to != nullptr) {
    put_bytes(changed, filter);
    pack(changed, *to);
  }
  all_ = PackedString(changed.append(behind));
}

}  // namespace skald::inbox
