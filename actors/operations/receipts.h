// The operations (operation.h) that send a message to one client, and follow it by its receipt.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/operations/cluster_status.h"
#include "actors/operations/operation.h"
#include "config/base/wall_time.h"

namespace skald::inbox {
struct ReceiptAnswer;
}

namespace skald::admin {

struct ReceiptInfo {
  std::string id;
  std::string topic;
  /// "queued", "unknown", "acknowledged", "refused", "expired", "cancelled" or "session_ended"
  std::string state;
  bool is_final = false;  ///< the state will not change
  std::string reason;     ///< the state in words
  // Since 1970:
  std::uint64_t created_ms = 0;
  std::uint64_t changed_ms = 0;
  std::uint64_t expires_ms = 0;
  bool answered = false;  ///< the client has published on the response topic
  std::string payload;    ///< of that answer, cut at 16 KiB; empty in a list
  std::string encoding;   ///< "text", or "base64" if the payload is not plain text
  std::uint64_t bytes = 0;
  SKALD_RECORD(id, topic, state, is_final, reason, created_ms, changed_ms, expires_ms, answered,
               payload, encoding, bytes)
};

struct Receipts {
  std::vector<ReceiptInfo> receipts;  ///< one, or without an id the newest 100
  bool repeated = false;              ///< the id had a receipt, so `send` has sent nothing
  SKALD_RECORD(receipts, repeated)
};

Receipts receipts_of(const inbox::ReceiptAnswer& answer, WallTime wall);

/// What the three operations have in common.
struct OneReceipt {
  using Answer = Receipts;
  static constexpr OperationInfo info(const char* name, config::Role role, const char* help,
                                      const char* details) {
    return {name, help, details, role, Confinement::by_tenant, {Handler::first_loop}};
  }

  ClientName client;
  std::string id;

  Status check() const;
  static std::string view(const Receipts& answer, const ClusterStatus& status);

 protected:
  Parameters of_client();
};

struct AwaitedReceipt : OneReceipt {
  /// The HTTP server gives up on an answer a little later.
  static constexpr int kMaxWaitS = 10;

  std::uint64_t wait_s = 0;

  Status check() const;

 protected:
  Parameter wait_parameter();
};

struct SendMessage : AwaitedReceipt {
  static constexpr OperationInfo kInfo = info(
      "send", config::Role::operate, "send a message to one client, with a receipt",
      "It waits in a persistent session until it expires. The same `id` again sends nothing, so a "
      "request may be repeated. Send a binary payload as the body, as application/octet-stream.");

  std::string topic;
  std::string payload;
  std::uint64_t qos = 1;
  std::uint64_t expiry_s = 3600;
  std::string response_topic;

  Parameters parameters();
  Status check() const;
};

struct ShowReceipt : AwaitedReceipt {
  static constexpr OperationInfo kInfo =
      info("receipt", config::Role::read, "what has become of a message from `send`",
           "Without an id, it lists the client's newest receipts. For the role read, the `payload` "
           "of an answer is empty.");

  Parameters parameters();
};

struct CancelMessage : OneReceipt {
  static constexpr OperationInfo kInfo =
      info("cancel", config::Role::operate, "take back a message from `send`",
           "It works only while the client is offline, and the message has not been sent.");

  Parameters parameters();
  Status check() const { return id.empty() ? Error{"an id is missing"} : OneReceipt::check(); }
};

inline constexpr Task<SendMessage, ShowReceipt, CancelMessage> kReceiptsTask{"Commands to devices"};

}  // namespace skald::admin
