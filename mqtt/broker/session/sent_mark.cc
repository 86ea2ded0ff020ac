#include "mqtt/broker/session/sent_mark.h"

#include <algorithm>

namespace skald::session {

bool SentMark::admits(inbox::Seq seq, bool has_room) {
  has_expiring_ = true;
  if (seq <= mark_.up_to) return true;
  is_blocked_ |= has_room;
  return false;
}

/// It is never 0, because the pace is measured on it.
std::size_t SentMark::reserve(std::size_t batch) const {
  return (window_ / 4) + (2 * (pace_ + std::max(batch, 1UZ)));
}

bool SentMark::is_short(std::size_t batch) const {
  return !is_asking_ && (is_blocked_ || used_ + window_ + reserve(batch) > reach_);
}

std::uint32_t SentMark::ask(std::size_t batch) {
  // Bounds the messages that the inbox walks over for one request.
  constexpr std::size_t kSpareMax = 32'768;
  if (!is_short(batch)) return 0;
  is_asking_ = true;
  used_ = 0;
  reach_ = window_ + std::min(2 * reserve(batch), kSpareMax);
  return static_cast<std::uint32_t>(reach_);
}

void SentMark::raised(const inbox::Mark& mark) {
  // A client that had to wait could have taken more.
  pace_ = std::max(is_blocked_ ? 4 * used_ : used_, pace_ * 3 / 4);
  mark_ = mark;
  is_asking_ = is_blocked_ = false;
}

}  // namespace skald::session
