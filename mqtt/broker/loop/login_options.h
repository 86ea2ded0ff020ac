// The options of the authenticator's scheduler, from those of the node.
#pragma once

#include "mqtt/access/auth/login_scheduler.h"
#include "mqtt/broker/loop/answer_time.h"

namespace skald::broker {

inline auth::LoginScheduler::Options login_options(const config::Options& options) {
  return {.max_failures_user = options.auth.max_failures_user,
          .max_failures_address = options.auth.max_failures_address,
          .queue_max = options.auth.hash_queue,
          .remember_ms = std::uint64_t{options.auth.remember_logins_s} * 1000,
          .timeout_ms = answer_time_ms(options.mqtt),
          .questions_max = options.auth.http_requests};
}

}  // namespace skald::broker
