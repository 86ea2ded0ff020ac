// One example of each queue operation, ordered so that each has an effect.
#pragma once

#include "tests/mqtt/state/queue/replica.h"

namespace skald::queue {

inline std::vector<Operation> every_operation() {
  const Member member{"c", true, 300};
  Append append{9, 1000, 20, Append::Room::passing, {}, {{1, {consumer(1).epoch, 4}, 6, 5}}};
  for (std::uint8_t i = 0; i < 6; ++i) add_numbered(append, i, codec::QoS::exactly_once, i);
  return {Declare{{true, 2000, 60, WhenFull::drop_oldest, 1, "dead"}},
          Join{consumer(2), member, codec::QoS::exactly_once, 3, 7, false},
          append,
          Settle{consumer(2), {{1, 2, Outcome::rejected}}, 4},
          Leave{consumer(2), 3, true},
          Remove{5, Remove::To::dead_letters},
          MoveBack{},
          Purge{},
          Undeclare{},
          Resign{member},
          Bar{member},
          Describe{},
          PutState{"k", "v"},
          ReadState{"k"},
          Wake{3},
          CutOff{}};
}

}  // namespace skald::queue
