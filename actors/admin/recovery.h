// Chooses the copies with which ranges go on when most of their voters are lost for good.
#pragma once

#include <vector>

#include "actors/admin/questions.h"

namespace skald::admin {

/// For each of the `lost` ranges, the copy that has most: by the rule of Raft's elections (5.4.1),
/// and the lowest node id among equals. So it does not matter which node is asked, nor how often.
/// None for a range that one of the copies has a leader for.
std::vector<RecoverRange> copies_to_go_on(const std::vector<RangeSeen>& lost,
                                          const std::vector<CopySeen>& copies);

}  // namespace skald::admin
