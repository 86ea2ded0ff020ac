// Strong ids: numbers that cannot be mistaken for one another.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>

namespace skald {

/// A 64-bit id that can be compared only with ids of the same `Tag`. `Tag` only distinguishes the
/// types, and needs no definition.
template <class Tag>
struct Id {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const Id&) const = default;
  constexpr explicit operator bool() const { return value != 0; }
  void fields(auto& f) { f(value); }
};

/// The lasting identity of a node, kept in its data directory.
using NodeId = Id<struct NodeIdTag>;
/// Identifies one period in which a node serves (design.md section 4). Never reused on that node.
using EpochNumber = Id<struct EpochNumberTag>;
/// One range of a key space.
using RangeId = Id<struct RangeIdTag>;
/// One replica of a range; never reused on a store.
using ReplicaId = Id<struct ReplicaIdTag>;

/// The owner of a session or a route: a node in one of its liveness epochs.
struct LivenessEpoch {
  NodeId node;
  EpochNumber number;

  constexpr auto operator<=>(const LivenessEpoch&) const = default;
  void fields(auto& f) { f(node, number); }
  // Some formats give the node, or both numbers, eight bytes.
  void fields_with_fixed_node(auto& f) {
    f.fixed(node.value);
    f(number);
  }
  void fixed_fields(auto& f) { f.fixed(node.value, number.value); }
};

}  // namespace skald

template <class Tag>
struct std::hash<skald::Id<Tag>> {
  std::size_t operator()(const skald::Id<Tag>& id) const noexcept {
    return std::hash<std::uint64_t>()(id.value);
  }
};
