#include "mqtt/broker/trace/event.h"

#include <array>

namespace skald::trace {

const char* name(What what) {
  constexpr std::array kNames = {"received",  "sent",   "not read", "refused",
                                 "passed on", "queued", "dropped",  "closed"};
  static_assert(kNames.size() == static_cast<std::size_t>(What::closed) + 1);
  return kNames[static_cast<std::size_t>(what)];
}

}  // namespace skald::trace
