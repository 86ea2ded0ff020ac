// Test helper that checks a client's permissions. No HTTP service is involved, so the decision is
// never `unknown`.
#pragma once

#include <boost/test/unit_test.hpp>
#include <string_view>

#include "mqtt/access/auth/authorizer.h"

namespace skald::auth {

inline bool allows(Authorizer& authorizer, Access& access, Action action,
                   std::string_view client_id, std::string_view topic) {
  const Decision decision = authorizer.decide(access, action, client_id, topic, 0);
  BOOST_TEST((decision != Decision::unknown));
  return decision == Decision::allowed;
}

}  // namespace skald::auth
