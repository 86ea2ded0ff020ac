// A figure of type T for each tenant, with a list of those that have changed. So the work of
// whoever follows them grows with the changes, and not with the tenants.
//
// Not thread safe. An entry is never removed, so pass only names of tenants that exist.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skald::tenant {

template <class T>
class Tallies {
  struct Entry;
  using Named = std::pair<const std::string, Entry>;
  struct Entry : T {
    std::vector<Named*>* unlisted_in = nullptr;  // null while it is listed as changed
  };

 public:
  /// The only way to change a figure; each use lists it. Valid as long as the Tallies.
  class Ref {
   public:
    explicit Ref(Named* at = nullptr) : at_(at) {}

    T& operator*() const {
      if (auto* const list = std::exchange(at_->second.unlisted_in, nullptr)) list->push_back(at_);
      return at_->second;
    }
    T* operator->() const { return &**this; }
    const std::string& tenant() const { return at_->first; }

   private:
    Named* at_;
  };

  Ref of(std::string_view tenant) {
    auto found = all_.find(tenant);
    if (found == all_.end()) found = all_.emplace(tenant, Entry{{}, changed_.get()}).first;
    return Ref(&*found);
  }
  /// A map from names to T.
  const auto& all() const { return all_; }
  T get(std::string_view tenant) const {
    const auto found = all_.find(tenant);
    return found == all_.end() ? T{} : T(found->second);
  }

  /// Calls `visit(tenant)` for each one that may have changed since the last call. `known` has the
  /// tenants of the follower as its keys: the first call also visits those, because it may have
  /// followed other Tallies before. `visit` must not erase any of them.
  void take_changed(const auto& known, auto visit) {
    if (std::exchange(is_new_, false)) {
      for (const auto& one : known) visit(one.first);
    }
    for (Named* const one : *changed_) {
      one->second.unlisted_in = changed_.get();
      visit(one->first);
    }
    changed_->clear();
  }

 private:
  std::map<std::string, Entry, std::less<>> all_;
  std::unique_ptr<std::vector<Named*>> changed_ = std::make_unique<std::vector<Named*>>();
  bool is_new_ = true;
};

}  // namespace skald::tenant
