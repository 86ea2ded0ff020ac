// The interface for your own balancer: a shared library with one function, named in `[cluster]
// balancer_libraries`. See tools/examples/keep_leaders_off.c for an example.
//
// Once a second, the node calls the library for each kind of store ("dist", "inbox", "retain"). The
// library sees all ranges and nodes and may return one command, which the node carries out if it
// leads that range. All nodes should have the same library and reach the same answer. The arguments
// are valid only during the call. Calls come from different threads, one at a time. A library that
// has not returned after about 10 s is switched off.
//
// This header is C, and may be copied into other projects. Each version only adds to it, so a
// library of an earlier version keeps working. One of a later version is not used.
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SKALD_BALANCER_VERSION 2
#define SKALD_REPLICAS_MAX 16

// One node's store of the kind that is being balanced.
struct skald_store {
  uint64_t id;
  const char* node;  // the node's name; "" if unknown
  int is_alive;
};

struct skald_range {
  uint64_t id;
  uint64_t leader;  // store id; 0: no leader is known
  const uint64_t* voters;
  size_t voter_count;
  const uint64_t* learners;
  size_t learner_count;
};

struct skald_store_details {
  const char* zone;     // "" if it has none
  int is_drained;       // also while its disk is slow
  int takes_votes;      // 0 for an edge node, with `hold_replicas = false`, and while it is removed
  uint64_t free_bytes;  // of its disk, rounded; very large unless the kind is "inbox"
};

// Rounded by up to an eighth, and 0 unless the kind is "inbox".
struct skald_range_details {
  uint64_t operations_per_second;
  uint64_t bytes;
};

struct skald_view {
  const char* kind;
  uint64_t self;  // the store of this node
  const struct skald_store* stores;
  size_t store_count;
  const struct skald_range* ranges;
  size_t range_count;
  // Since version 2. They have the order of `stores` and of `ranges`.
  const struct skald_store_details* store_details;
  const struct skald_range_details* range_details;
};

enum skald_action {
  SKALD_NOTHING = 0,
  SKALD_TRANSFER = 1,  // make the voter `stores[0]` the leader
  SKALD_REPLICAS = 2,  // The first `voter_count` of `stores` become voters, the rest learners.
  SKALD_SPLIT = 3      // halve an inbox range, while there are fewer than `max_ranges`
};

struct skald_command {
  enum skald_action action;
  uint64_t range;
  uint64_t stores[SKALD_REPLICAS_MAX];
  size_t store_count;
  size_t voter_count;
};

// The library must export the following two symbols.
extern const int skald_balancer_version;  // = SKALD_BALANCER_VERSION
// Fills `command`, which is initially SKALD_NOTHING. A nonzero result is a failure, after which the
// node stops using the library.
int skald_balance(const struct skald_view* view, struct skald_command* command);

#ifdef __cplusplus
}
#endif
