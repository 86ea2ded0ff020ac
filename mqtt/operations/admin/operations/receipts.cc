#include "mqtt/operations/admin/operations/receipts.h"

#include <set>

#include "config/keys.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/state/inbox/receipt.h"

namespace skald::admin {

namespace {

/// The topics of any API token fit. Each receipt is matched against all of them.
constexpr std::uint64_t kTokenTopicsMax = 512, kTokenTopicsBytes = 1024;

/// The state and the reason, by inbox::Receipt::Outcome.
constexpr std::pair<const char*, const char*> kOutcomeWords[] = {
    {"queued", "the client is offline"},
    {"unknown", "it may have been sent, and has no ack yet"},
    {"acknowledged", "the client has received it"},
    {"refused", "the client has answered with an error"},
    {"unknown", "it may have been sent, and no ack can come any more"},
    {"refused", "the client has no right to the topic"},
    {"refused", "it exceeds the client's Maximum Packet Size"},
    {"expired", "it has expired unsent"},
    {"cancelled", "it was taken back unsent"},
    {"session_ended", "the session has ended before it was sent"},
    {"refused", "the client has no matching subscription of QoS 1 or 2"},
    {"refused", "too many messages wait for the client"},
    {"refused", "the client is not connected, and has no persistent session"}};
static_assert(std::size(kOutcomeWords) ==
              1 + static_cast<std::size_t>(highest(inbox::Receipt::Outcome{})));

}  // namespace

Receipts receipts_of(const inbox::ReceiptAnswer& answer, WallTime wall) {
  Receipts all{{}, answer.result == inbox::ReceiptAnswer::Result::repeated};
  for (const inbox::Receipt& one : answer.receipts) {
    const auto [state, reason] = kOutcomeWords[static_cast<std::size_t>(one.outcome)];
    const auto [payload, bytes] = one.answer.value_or(inbox::Receipt::Answer{});
    const bool is_text = is_plain_text(payload, "\n\r\t");
    all.receipts.push_back(
        {one.id, one.topic, state, one.is_final(), reason, wall.of(one.created_ms),
         wall.of(one.changed_ms), wall.of(one.expiry_ms), one.answer.has_value(),
         is_text ? payload : auth::base64(payload, true), is_text ? "text" : "base64", bytes});
  }
  return all;
}

Parameters OneReceipt::of_client() {
  return {tenant_parameter(client.tenant),
          {"client",
           as_string(&client.id),
           "client",
           "client id, such as meter-7",
           kRequired,
           {},
           true}};
}

Parameter AwaitedReceipt::wait_parameter() {
  return {"wait_s", between(&wait_s, 0, kMaxWaitS), "--wait",
          "seconds to wait for the ack, and for the answer if one was asked for"};
}

Status OneReceipt::check() const {
  if (client.id.empty()) return Error{"a client id has 1 to 65535 bytes"};
  return codec::is_utf8(id) ? Status() : Error{"id must be text"};
}

std::string OneReceipt::view(const Receipts& answer, const ClusterStatus&) {
  if (answer.receipts.empty()) return "This client has no receipt.\n";
  Rows rows = {{"ID", "STATE", "SINCE (UTC)", "TOPIC", "REASON"}};
  for (const ReceiptInfo& one : answer.receipts) {
    rows.push_back({config::escaped(one.id), one.state, time_text(one.changed_ms),
                    config::escaped(one.topic),
                    one.reason + (one.answered ? "; it has answered" : "")});
  }
  std::string text = table(rows);
  if (const ReceiptInfo& one = answer.receipts.front(); !one.payload.empty())
    text += (one.encoding == "text" ? "answer: " : "answer in Base64: ") +
            config::escaped(one.payload) + "\n";
  return text + (answer.repeated ? "This id was used before, so nothing was sent now.\n" : "");
}

void DirectMessage::add_parameters(Parameters& all) {
  for (Parameter one : Message::parameters()) {
    const std::string_view name = one.name;
    if (name == "topic")
      one.help = "a topic to which the client has subscribed, such as door/7/open";
    if (name == "qos")
      one = {"qos", between(&qos, 1, 2), "--qos", "1 or 2, because QoS 0 has no ack"};
    if (name == "message_expiry_s")
      one = {"expiry_s", between(&message_expiry_s, 1, UINT32_MAX), "--expiry-s",
             "after this time it is not sent any more"};
    if (name != "retain") all.push_back(one);
  }
}

Parameters SendMessage::parameters() {
  Parameters all = of_client();
  add_parameters(all);
  all.insert(all.end(), {{"id", text_up_to(&id, inbox::Receipt::kMaxIdBytes), "--id",
                          "your own name for it; required for many clients"},
                         wait_parameter()});
  return all;
}

Status SendMessage::check() {
  const Status message = check_message();
  return message ? OneReceipt::check() : message;
}

Status DirectMessage::check_message() {
  const auto is_name = [](const std::string& text) {
    return topic::check_name(text) == topic::Refusal::none && codec::is_utf8(text);
  };
  if (!is_name(topic)) return Error{"topic must be a topic name, without wildcards"};
  if (!response_topic.empty() && !is_name(response_topic))
    return Error{"response_topic must be a topic name, without wildcards"};
  if (!response_topic.empty() && !correlation_data.empty())
    return Error{
        "with a response_topic, the id is the correlation data; leave out correlation_data"};
  // Otherwise a sender could forge $clientid, which `publish` replaces.
  if (std::ranges::any_of(user_properties,
                          [](const auto& one) { return one.name.starts_with('$'); }))
    return Error{"the names of user_properties must not begin with $"};
  SKALD_RETURN_IF_ERROR(Message::check());
  return payload_is_utf8 && !codec::is_utf8(payload) ? Error{"the payload is not UTF-8"} : Status();
}

Parameters ShowReceipt::parameters() {
  Parameters all = of_client();
  all.insert(all.end(), {{"id", text_up_to(&id, inbox::Receipt::kMaxIdBytes), "[id]",
                          "id of the message; the newest ones if absent"},
                         wait_parameter()});
  return all;
}

Parameters CancelMessage::parameters() {
  Parameters all = of_client();
  all.push_back({"id", text_up_to(&id, inbox::Receipt::kMaxIdBytes), "id",
                 "id of the message, such as open-42", kRequired});
  return all;
}

// -- one message to many clients

ClientState state_of(std::string client, const inbox::Receipt* receipt) {
  if (receipt == nullptr) return {std::move(client), "not_sent", "it has no receipt"};
  const auto [state, reason] = kOutcomeWords[static_cast<std::size_t>(receipt->outcome)];
  return {std::move(client), receipt->is_untaken() ? "not_sent" : state, reason};
}

void ReceiptSum::count(const std::string& state, std::uint64_t more_clients) {
  auto at = std::ranges::lower_bound(states, state, {}, &StateCount::state);
  if (at == states.end() || at->state != state) at = states.insert(at, {state});
  at->clients += more_clients;
}

Parameters ManyReceipts::parameters() {
  return {tenant_parameter(tenant),
          {"id", text_up_to(&id, inbox::Receipt::kMaxIdBytes), "id",
           "your name for the message, such as firmware-12", kRequired},
          {"after", as_string(&after), "--after", "last client id of the previous page"}};
}

Status ManyReceipts::check() const {
  if (id.empty() || !codec::is_utf8(id))
    return Error{"a message to many needs an id, of at most 128 bytes of text"};
  return {};
}

Parameters ListReceipts::parameters() {
  Parameters all = ManyReceipts::parameters();
  all.insert(all.end(),
             {{"prefix", as_string(&prefix), "--prefix",
               "the clients whose ids begin with this, also those without a receipt"},
              {"state", one_of(&state, kReceiptStates), "--state",
               "list these, instead of all that are not acknowledged"},
              {"topics",
               list_up_to(&topics, kTokenTopicsMax, kTokenTopicsBytes),
               {},
               "only receipts within these topic filters"},
              {"missed", &missed, {}, "with `state`: also list all that a repeat would try again"},
              limit_parameter(limit)});
  return all;
}

void ListReceipts::merge(ReceiptSum& whole, ReceiptSum& part) const {
  for (const StateCount& one : part.states) whole.count(one.state, one.clients);
  whole.answered += part.answered;
  whole.beyond_topics += part.beyond_topics;
  whole.is_cancelled |= part.is_cancelled;
  whole.more |= join(whole.clients, part.clients, &ClientState::client, rows_of(limit));
  whole.searched.insert(whole.searched.end(), part.searched.begin(), part.searched.end());
}

Status ListReceipts::finish(ReceiptSum& whole) const {
  const std::vector<std::uint64_t> all = std::exchange(whole.searched, {});
  if (all.size() == 256 && std::set(all.begin(), all.end()).size() == 256) return {};
  return Error{"a range has no steady leader, so the sum would be wrong; try again"};
}

std::string ListReceipts::view(const ReceiptSum& answer, const ClusterStatus& status) {
  if (answer.states.empty()) return "No client has a receipt with this id.\n";
  Rows sums = {{"STATE", "CLIENTS"}}, rows = {{"CLIENT", "STATE", "REASON"}};
  for (const StateCount& one : answer.states)
    sums.push_back({one.state, std::to_string(one.clients)});
  for (const ClientState& one : answer.clients)
    rows.push_back({config::escaped(one.client), one.state, one.reason});
  return table(sums) +
         (answer.answered == 0 ? "" : "Answers: " + std::to_string(answer.answered) + "\n") +
         (answer.is_cancelled ? "The command is cancelled.\n" : "") +
         (answer.clients.empty() ? "" : "\n" + table(rows) + below({}, status, answer.more));
}

Status CommandToMany::take(const ReceiptSum& sum) {
  if (sum.beyond_topics > 0) return Error{"this id belongs to messages beyond the token's topics"};
  if (sum.states.empty()) return Error{"no client has this prefix"};
  for (const ClientState& one : sum.clients) clients.push_back(one.client);
  has_more = sum.more;
  return {};
}

/// A list from before the cancel may lack clients, so the first request only stops the command.
Status CancelForAll::take(const ReceiptSum& sum) {
  if (sum.states.empty()) return Error{"no client has a receipt with this id"};
  const Status taken = CommandToMany::take(sum);
  if (!sum.is_cancelled) clients.clear();
  has_more |= !sum.is_cancelled;
  return taken;
}

std::string CommandToMany::view(const SentToMany& answer, const ClusterStatus&) {
  const auto some = [](std::uint64_t count, const char* words) {
    return count == 0 ? "" : "; " + std::to_string(count) + words;
  };
  return "done for " + std::to_string(answer.done) + " clients" +
         some(answer.repeated - answer.unacknowledged, " had it already") +
         some(answer.unacknowledged, " are still queued or unknown") +
         (answer.refused == 0 ? "" : "; not possible for " + std::to_string(answer.refused)) +
         (answer.more ? ", so far\n" : "\n");
}

Parameters SendToMany::parameters() {
  Parameters all = ManyReceipts::parameters();
  add_parameters(all);
  all.insert(all.end(),
             {{"prefix", as_string(&prefix), "--prefix",
               "to all clients whose ids begin with this; %c in a topic is the id"},
              {"clients", list_up_to(&clients, 100'000, kDataBytes), {}, "or to these client ids"},
              {"rate", between(&rate, 1, 100'000), "--rate", "at most so many clients a second"}});
  return all;
}

Status SendToMany::check() {
  if (prefix.empty() == clients.empty()) return Error{"name either a prefix or a list of clients"};
  for (const std::string& one : clients) {
    if (one.empty() || one.size() > UINT16_MAX || !codec::is_mqtt_string(one) ||
        one.starts_with(inbox::kWholeFleet))
      return Error{config::quoted(one.substr(0, 100)) + " is not the id of a device"};
  }
  const std::set sorted(clients.begin(), clients.end());
  clients.assign(sorted.upper_bound(after), sorted.end());
  const Status message = check_message();
  return message ? ManyReceipts::check() : message;
}

bool confine_to_topics(Question& question, const std::vector<std::string>& topics) {
  const auto confine = [&]<class Q>(Q* one) {
    if (one == nullptr) return false;
    one->topics = topics;
    if constexpr (std::is_base_of_v<DirectMessage, Q>) {
      // The device would repeat it, and so could answer a command that lies beyond these topics.
      if (!one->correlation_data.empty() && std::ranges::count(topics, "#") == 0) return false;
      return inbox::is_within(topics, one->topic, one->response_topic);
    }
    return true;
  };
  return
      [&]<class... Q>(Task<Q...>) { return (confine(question.get_if<Q>()) || ...); }(kReceiptsTask);
}

}  // namespace skald::admin
