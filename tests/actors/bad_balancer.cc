// A deliberately faulty balancer. The environment variable BAD_BALANCER selects the fault. Without
// it, the balancer just transfers leadership to store 1.
#include <unistd.h>

#include <cstdlib>
#include <stdexcept>
#include <string_view>

#include "balancers/skald_balancer.h"

extern "C" const int skald_balancer_version = 1;  // an earlier version must keep working

int skald_balance(const skald_view* view, skald_command* command) {
  const char* const fault = std::getenv("BAD_BALANCER");
  const std::string_view what = fault == nullptr ? "" : fault;
  if (what == "throw") throw std::runtime_error("no idea");
  if (what == "hang") {
    char byte = 0;
    return static_cast<int>(read(std::atoi(std::getenv("BAD_BALANCER_PIPE")), &byte, 1));
  }
  if (what == "fail") return 7;
  if (what == "no such range") *command = {SKALD_TRANSFER, 999, {view->self}, 1, 0};
  if (what == "no vote") *command = {SKALD_TRANSFER, view->ranges[0].id, {4}, 1, 0};
  if (what.empty()) *command = {SKALD_TRANSFER, view->ranges[0].id, {1}, 1, 0};
  if (what == "split" && view->range_details[0].bytes == 5000 &&
      view->store_details[2].is_drained && view->store_details[2].zone[0] == 'c')
    *command = {SKALD_SPLIT, view->ranges[0].id, {}, 0, 0};
  if (what == "two voters") *command = {SKALD_REPLICAS, view->ranges[0].id, {1, 2}, 2, 2};
  return 0;
}
