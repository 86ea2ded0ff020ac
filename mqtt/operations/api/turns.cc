#include "mqtt/operations/api/turns.h"

#include <utility>

#include "mqtt/access/auth/confinement.h"

namespace skald::api {

void Turns::add(std::uint64_t number, const std::string& tenant, std::uint64_t now_us) {
  lines_[tenant].waiting.push_back({number, now_us});
}

std::optional<std::uint64_t> Turns::next() {
  const auto rank = [](const Line& one) {
    return std::pair(one.running, one.waiting.front().since_us);
  };
  Line* first = nullptr;
  for (auto& [tenant, line] : lines_) {
    // A tenant with nothing running may take the last place, too. Otherwise a stream of requests
    // with unconfined tokens would always take it first.
    const std::string_view confined = line.running == 0 ? std::string_view() : tenant;
    if (line.waiting.empty() || !auth::has_place(confined, line.running, running_, places_))
      continue;
    if (first == nullptr || rank(line) < rank(*first)) first = &line;
  }
  if (first == nullptr) return std::nullopt;
  const std::uint64_t number = first->waiting.front().number;
  first->waiting.pop_front();
  ++first->running;
  ++running_;
  return number;
}

void Turns::finish(const std::string& tenant) {
  --lines_.at(tenant).running;
  --running_;
}

std::vector<std::uint64_t> Turns::take_overdue(std::uint64_t now_us) {
  std::vector<std::uint64_t> overdue;
  for (auto& [tenant, line] : lines_) {
    for (auto& all = line.waiting; !all.empty() && now_us >= all.front().since_us + kWaitUs;
         all.pop_front())
      overdue.push_back(all.front().number);
  }
  std::erase_if(lines_, [](const auto& one) {
    return one.second.running == 0 && one.second.waiting.empty();
  });
  return overdue;
}

std::size_t Turns::waiting() const {
  std::size_t count = 0;
  for (const auto& [tenant, line] : lines_) count += line.waiting.size();
  return count;
}

}  // namespace skald::api
