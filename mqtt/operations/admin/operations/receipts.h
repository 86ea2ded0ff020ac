// The operations (operation.h) that send a message to clients, and follow it by their receipts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/base/wall_time.h"
#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/message.h"

namespace skald::inbox {
struct Receipt;
struct ReceiptAnswer;
}  // namespace skald::inbox

namespace skald::admin {

/// A single receipt is never "not_sent": that stands for a client that has not taken the message.
inline constexpr std::string_view kReceiptStates[] = {"acknowledged", "queued",       "unknown",
                                                      "not_sent",     "refused",      "expired",
                                                      "cancelled",    "session_ended"};

struct ReceiptInfo {
  std::string id;                ///< the id of the message
  std::string topic;             ///< its topic
  std::string state;             ///< its state. One of kReceiptStates
  bool is_final = false;         ///< the state will not change
  std::string reason;            ///< the state in words
  std::uint64_t created_ms = 0;  ///< when it was sent, in ms since 1970
  std::uint64_t changed_ms = 0;  ///< when its state last changed, in ms since 1970
  std::uint64_t expires_ms = 0;  ///< its expiry, in ms since 1970
  bool answered = false;         ///< the client has published on the response topic
  std::string payload;   ///< the first 16 KiB of that answer; empty in a list, or for the role read
  std::string encoding;  ///< of `payload`: one of "text" or "base64"
  std::uint64_t bytes = 0;  ///< the size of the whole answer
  SKALD_RECORD(id, topic, state, is_final, reason, created_ms, changed_ms, expires_ms, answered,
               payload, encoding, bytes)
};

struct Receipts {
  std::vector<ReceiptInfo> receipts;  ///< one receipt, or without an id the newest 100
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
  std::vector<std::string> topics{};  ///< see confine_to_topics()

  Status check() const;
  static std::string view(const Receipts& answer, const ClusterStatus& status);

 protected:
  Parameters of_client();
};

struct AwaitedReceipt : OneReceipt {
  /// The HTTP server gives up on an answer a little later.
  static constexpr int kMaxWaitS = 10;

  std::uint64_t wait_s = 0;

 protected:
  Parameter wait_parameter();
};

/// It is never retained. Its parameter `expiry_s` is `message_expiry_s`, which cannot be 0 here.
struct DirectMessage : Message {
  DirectMessage() { message_expiry_s = 3600; }

 protected:
  void add_parameters(Parameters& all);
  Status check_message();
};

struct SendMessage : AwaitedReceipt, DirectMessage {
  static constexpr OperationInfo kInfo = info(
      "send", config::Role::send, "send a message to one client, with a receipt",
      "It waits in a persistent session until it expires. No client gets the same `id` twice, so a "
      "request may be repeated.");

  Parameters parameters();
  Status check();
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
      info("cancel", config::Role::send, "take back a message from `send`",
           "It works only while the client is offline, and the message has not been sent.");

  Parameters parameters();
  Status check() const { return id.empty() ? Error{"an id is missing"} : OneReceipt::check(); }
};

// -- one message to many clients

struct ClientState {
  std::string client;  ///< the client id
  std::string state;   ///< the state of its receipt. One of kReceiptStates
  std::string reason;  ///< the state in words
  SKALD_RECORD(client, state, reason)
};
/// `receipt` is null if the client has none.
ClientState state_of(std::string client, const inbox::Receipt* receipt);

struct StateCount {
  std::string state;          ///< a state of receipts. One of kReceiptStates
  std::uint64_t clients = 0;  ///< the number of clients that have it
  SKALD_RECORD(state, clients)
};

struct ReceiptSum {
  std::vector<StateCount> states;    ///< the number of clients in each state
  std::uint64_t answered = 0;        ///< the number of clients that have answered
  std::uint64_t beyond_topics = 0;   ///< receipts that are left out, because of the token's topics
  bool is_cancelled = false;         ///< `cancel-all` has stopped the command
  std::vector<ClientState> clients;  ///< one page of the clients that lack it, or have `state`
  bool more = false;                 ///< there are more rows
  std::vector<std::uint64_t> searched;  ///< only used between nodes; always empty in the API
  SKALD_RECORD(states, answered, beyond_topics, is_cancelled, clients, more, searched)

  void count(const std::string& state, std::uint64_t more_clients);
};

/// The parameters that the next three operations share.
struct ManyReceipts {
  std::string tenant{};
  std::string id{};
  std::string after{};
  std::vector<std::string> topics{};  ///< see confine_to_topics()

  Parameters parameters();
  Status check() const;
};

struct ListReceipts : ManyReceipts {
  using Answer = ReceiptSum;
  static constexpr OperationInfo kInfo{
      .name = "receipts",
      .help = "sum the states of a message to many, and list who lacks it",
      .details = "It is refused unless the leaders of all ranges have answered.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::inbox, Handler::all}};

  std::string prefix{};
  std::string state{};
  std::uint64_t limit = kRowsUsual;
  bool missed = false;

  Parameters parameters();
  void merge(ReceiptSum& whole, ReceiptSum& part) const;
  Status finish(ReceiptSum& whole) const;
  static std::string view(const ReceiptSum& answer, const ClusterStatus& status);
};

/// The clients of one request.
struct SentToMany {
  std::uint64_t done = 0;      ///< the clients for which this request has done it
  std::uint64_t repeated = 0;  ///< clients that have a message of this id, or still may get it
  std::uint64_t refused = 0;   ///< clients for which it is not possible; `receipts` tells why
  bool more = false;           ///< repeat the request to go on
  std::string next{};          ///< with `more`: repeat the request with this as `after`
  std::uint64_t unacknowledged = 0;  ///< those of `repeated` that are queued or unknown
  SKALD_RECORD(done, repeated, refused, more, next, unacknowledged)
};

struct CommandToMany : ManyReceipts {
  using Answer = SentToMany;
  static constexpr OperationInfo info(const char* name, const char* help) {
    return {name, help,
            "It works for up to two seconds. While `more` is true, repeat it at any node, with "
            "`next` as "
            "`after`.",
            config::Role::send, Confinement::by_tenant};
  }

  std::vector<std::string> clients{};  ///< sorted, and above `after`
  bool has_more = false;               ///< beyond those

  /// Takes the answer to next_clients().
  Status take(const ReceiptSum& sum);
  static std::string view(const SentToMany& answer, const ClusterStatus& status);
};

/// On the command line, this is `send` with --prefix or --list.
struct SendToMany : CommandToMany, DirectMessage {
  static constexpr OperationInfo kInfo =
      info("send-many", "send a message to many clients, under one id");

  std::string prefix{};
  std::uint64_t rate = 1000;

  Parameters parameters();
  Status check();
  ListReceipts next_clients() const { return {*this, prefix, "not_sent", kRowsMax, true}; }
};

/// On the command line, this is `cancel --all`.
struct CancelForAll : CommandToMany {
  static constexpr OperationInfo kInfo =
      info("cancel-all", "stop a message to many, and take it back where it is queued");

  ListReceipts next_clients() const { return {*this, {}, "queued", kRowsMax}; }
  Status take(const ReceiptSum& sum);
};

/// For a token of the role `send`, and an operation of this task: hides all receipts beyond the
/// token's topics. Returns false if the operation would send beyond them.
bool confine_to_topics(Question& question, const std::vector<std::string>& topics);

inline constexpr Task<SendMessage, SendToMany, ShowReceipt, ListReceipts, CancelMessage,
                      CancelForAll>
    kReceiptsTask{"Commands to devices"};

}  // namespace skald::admin
