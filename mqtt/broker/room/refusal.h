// Why a message is not taken. The same sentence goes to the log, to traces, to the story of a
// client that is closed for it, and into the Reason String.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "config/tenant_settings.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::broker {

struct Refusal {
  enum class Kind : std::uint8_t {
    passing,  ///< nobody has the message, and it may be taken later
    timeout,  ///< passing, too; but a range has not answered, so some receivers may have it
    failure,  ///< passing, too; but this node's disk is at fault, and not a limit
    final,    ///< it could not pass even with everything empty
  };

  std::string why;  ///< names the limit and its holder; escaped for the log
  Kind kind = Kind::passing;
};
using RefusalRef = std::shared_ptr<const Refusal>;

RefusalRef refusal(std::string why, Refusal::Kind kind = Refusal::Kind::passing);
/// A refusal by the limit of this name. `holder` comes from one of the functions below.
RefusalRef refusal_by(std::string_view limit, std::string_view holder, bool is_final = false);
RefusalRef refusal_by(config::TenantKey limit, std::string_view tenant, bool is_final = false);
/// A refusal by the holder's share of disk or memory. It always passes, because the size of a
/// disk's budget changes with garbage and with the files of other programs.
RefusalRef refusal_by_share(std::string_view holder);
RefusalRef refusal_by_failed_disk();
RefusalRef timeout_of(std::string_view holder);

/// "the tenant red"; "the user ann"; "the session lamp"; "the queue jobs" and the like.
std::string tenant_holder(std::string_view tenant);
std::string user_holder(std::string_view user);
std::string session_holder(std::string_view client_id);
std::string queue_holder(std::string_view id);

}  // namespace skald::broker
