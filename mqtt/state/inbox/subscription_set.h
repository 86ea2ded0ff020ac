// The subscriptions of one persistent session, ordered by filter.
//
// A device usually has only a few subscriptions, so they are packed into a single allocation. A set
// that outgrows kPackedBytes becomes a tree, so that no change takes linear time.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/functional/function_ref.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "config/base/packed_string.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

class SubscriptionSet {
 public:
  static constexpr std::size_t kPackedBytes = 400;

  std::size_t size() const;
  std::optional<Subscription> find(std::string_view filter) const;
  void put(std::string_view filter, const Subscription& one) { change(filter, &one); }
  void erase(std::string_view filter) { change(filter, nullptr); }
  /// Calls `visit` for each subscription. The filter passed to it is valid only during that call.
  void for_each(absl::FunctionRef<void(std::string_view, const Subscription&)> visit) const;

 private:
  using Tree = absl::btree_map<std::string, Subscription, std::less<>>;

  Tree* tree() const;
  std::string_view packed() const;
  void change(std::string_view filter, const Subscription* to);

  std::variant<std::unique_ptr<Tree>, PackedString> all_;  // null at first
};

}  // namespace skald::inbox
