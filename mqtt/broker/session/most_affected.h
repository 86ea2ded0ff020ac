// Finds the client that loses the most messages, while storing only one name.
//
// Uses Boyer and Moore's majority vote, which finds any client that has more than half of the
// losses. If there is none, the result is just some client that has lost messages. Each loop has
// one instance.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skald::session {

struct MostAffected {
  std::string tenant;
  std::string client_id;
  std::uint64_t lead = 0;  // the candidate's count in the majority vote

  void add(std::string_view its_tenant, std::string_view its_client_id) {
    if (lead == 0) {
      tenant = its_tenant;
      client_id = its_client_id;
    }
    const bool same = client_id == its_client_id && tenant == its_tenant;
    lead = same ? lead + 1 : lead - 1;
  }
};

}  // namespace skald::session
