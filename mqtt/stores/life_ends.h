// Carries the ends of lives to every range of one store, wherever the range is led.
//
// A pure value, one for each store of a node; its service asks the ranges. A range has ended a life
// when it has applied the end and holds nothing of that life any more: dist ranges remove the
// routes in several commands.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "config/base/store_kind.h"
#include "kv/lives/end_life_driver.h"
#include "kv/range/reply.h"
#include "kv/range/requests.h"
#include "kv/route/route_table.h"

namespace skald::stores {

class LifeEnds {
 public:
  struct Ask {
    Life life;
    RangeId range;
    std::variant<range::DataRequest, range::ManageRequest> body;
  };

  /// `sweep`: routes of an ended life that go in one command.
  LifeEnds(StoreKind kind, std::uint32_t sweep) : kind_(kind), sweep_(sweep) {}

  /// Also the lives of that node before it.
  void end(Life life) { driver_.open(life); }
  bool empty() const { return driver_.empty(); }
  /// Requests that are due now. Each is repeated until it is answered. `known`: all ranges of the
  /// store.
  std::vector<Ask> tick(std::uint64_t now_us, const route::RouteTable& known);
  /// The range's answer. The result: it has more to remove, ask again.
  std::optional<Ask> answered(Life life, RangeId range, const range::Reply& reply,
                              const route::RouteTable& known);
  /// Lives that have ended in every range, each once.
  std::vector<Life> take_ended(const route::RouteTable& known);

 private:
  std::string command(Life life) const;

  const StoreKind kind_;
  const std::uint32_t sweep_;
  lives::EndLifeDriver driver_;
};

}  // namespace skald::stores
