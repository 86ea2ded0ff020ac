// The numeric settings of a balancer that an operator can change while the cluster runs.
//
// They are the keys of its section in the configuration, with the same names and bounds:
// "inbox.range_split" has those of [store.inbox.balancer.range_split]. ReplicaCnt also has the
// counts of its store. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/keys.h"

namespace skald::balancers {

/// The balancer's keys, except `enabled`. Empty if it has none, or if there is no such balancer.
std::vector<const config::Key*> settings_of(std::string_view balancer);

/// True for `voter_count` and `learner_count`, which are always records of the cluster.
inline bool is_count(const config::Key& key) { return key.name.ends_with("_count"); }

/// Sets `key` to `value` in `options`. If the value is invalid, changes nothing and returns an
/// Error that names the allowed values. Requires: `key` comes from settings_of().
Status change_setting(config::Options& options, const config::Key& key, std::string_view value);

}  // namespace skald::balancers
