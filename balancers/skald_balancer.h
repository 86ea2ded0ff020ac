// A balancer of your own: a shared library with one function, named in `[cluster]
// balancer_libraries`. tools/examples/keep_leaders_off.c is one.
//
// Once a second, the node asks it for each kind of store ("dist", "inbox", "retain"). It sees all
// ranges and nodes and may answer with one command, which the node carries out if its own store
// leads that range. All nodes should have the same library, and come to the same answer. Everything
// that it is given is valid during the call only. Calls come from different threads, one at a time.
// A library that has not returned after about 10 s is switched off.
//
// This header is C, and may be copied into other projects. The version grows when anything in it
// changes; a library of another version is not used.
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SKALD_BALANCER_VERSION 1
#define SKALD_REPLICAS_MAX 16

// One a node.
struct skald_store {
  uint64_t id;
  const char* node;  // its name; "" when it is not known
  int is_alive;
};

struct skald_range {
  uint64_t id;
  uint64_t leader;  // store; 0: none is known
  const uint64_t* voters;
  size_t voter_count;
  const uint64_t* learners;
  size_t learner_count;
};

struct skald_view {
  const char* kind;
  uint64_t self;  // the store of this node
  const struct skald_store* stores;
  size_t store_count;
  const struct skald_range* ranges;
  size_t range_count;
};

enum skald_action {
  SKALD_NOTHING = 0,
  SKALD_TRANSFER = 1,  // `stores[0]`, a voter, is to lead the range
  SKALD_REPLICAS = 2   // the first `voter_count` of `stores` are to vote, the rest to learn
};

struct skald_command {
  enum skald_action action;
  uint64_t range;
  uint64_t stores[SKALD_REPLICAS_MAX];
  size_t store_count;
  size_t voter_count;
};

// To be exported by the library.
extern const int skald_balancer_version;  // = SKALD_BALANCER_VERSION
// Fills `command`, which says SKALD_NOTHING at first. Anything but 0 is a failure: the node goes on
// without the library.
int skald_balance(const struct skald_view* view, struct skald_command* command);

#ifdef __cplusplus
}
#endif
