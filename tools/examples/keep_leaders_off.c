// A balancer that keeps leaders of ranges off the node that KEEP_LEADERS_OFF names, for example one
// with a slow disk. Switch the balancer `inbox.range_leader` off, which would bring them back.
//
//   cc -shared -fPIC -I balancers tools/examples/keep_leaders_off.c -o keep_leaders_off.so
#include <stdlib.h>
#include <string.h>

#include "skald_balancer.h"

const int skald_balancer_version = SKALD_BALANCER_VERSION;

static const struct skald_store* find(const struct skald_view* view, uint64_t id) {
  for (size_t i = 0; i < view->store_count; ++i) {
    if (view->stores[i].id == id) return &view->stores[i];
  }
  return NULL;
}

int skald_balance(const struct skald_view* view, struct skald_command* command) {
  const char* avoided = getenv("KEEP_LEADERS_OFF");
  if (avoided == NULL) return 0;
  for (size_t i = 0; i < view->range_count; ++i) {
    const struct skald_range* range = &view->ranges[i];
    const struct skald_store* leader = find(view, range->leader);
    if (leader == NULL || strcmp(leader->node, avoided) != 0) continue;
    for (size_t j = 0; j < range->voter_count; ++j) {
      const struct skald_store* voter = find(view, range->voters[j]);
      if (voter == NULL || voter == leader || !voter->is_alive) continue;
      command->action = SKALD_TRANSFER;
      command->range = range->id;
      command->stores[0] = voter->id;
      command->store_count = 1;
      return 0;
    }
  }
  return 0;
}
