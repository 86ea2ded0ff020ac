// The two ends of a bridge: its client at the local node, and its client at the other broker.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "mqtt/protocol/client/client.h"

namespace skald::bridge {

enum class Side : std::uint8_t { local, remote };

constexpr Side other(Side side) { return side == Side::local ? Side::remote : Side::local; }

/// The side's name in log lines.
constexpr const char* name_of(Side side) {
  return side == Side::local ? "this node" : "the other broker";
}

/// One value for each side.
template <class T>
class Both {
 public:
  Both() = default;
  Both(T local, T remote) : values_{std::move(local), std::move(remote)} {}

  T& operator[](Side side) { return values_[static_cast<std::size_t>(side)]; }
  const T& operator[](Side side) const { return values_[static_cast<std::size_t>(side)]; }

 private:
  std::array<T, 2> values_{};
};

using client::Link;

}  // namespace skald::bridge
