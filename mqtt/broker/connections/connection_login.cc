// Authenticates and authorises a connecting client. Also handles AUTH packets, and the later
// permission checks by an HTTP service or a database.
#include <string>
#include <utility>
#include <vector>

#include "config/base/release.h"
#include "config/listener_changes.h"
#include "config/problems/kinds.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/scram.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/connections/drain.h"
#include "mqtt/broker/loop/answer_time.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

using session::End;
using session::Session;

namespace {

constexpr const char* kNoAnswerAboutRights = "the HTTP service for permissions does not answer";

/// Maps the authority's refusal of a CONNECT to the reason for the connection's end.
End end_of(codec::ReasonCode reason) {
  switch (reason) {
    case codec::ReasonCode::bad_user_name_or_password:
      return End::bad_credentials;
    case codec::ReasonCode::server_busy:
    case codec::ReasonCode::server_unavailable:
      return End::server_busy;
    case codec::ReasonCode::quota_exceeded:
      return End::quota;
    case codec::ReasonCode::unsupported_protocol_version:
    case codec::ReasonCode::qos_not_supported:
    case codec::ReasonCode::retain_not_supported:
      return End::protocol_error;
    default:
      return End::not_authorized;
  }
}

}  // namespace

void Connection::on_connect() {
  connections().wheel().add(*this, loop().now_ms + answer_time_ms(loop().node.options.mqtt));
  log_in();
}

void Connection::log_in() {
  generation = 0;  // that of an earlier try
  if (peer_.own) return on_verdict({.reason = codec::ReasonCode::success, .identity = peer_.own});
  auth::Origin origin{.address = {}, .anonymous = peer_.anonymous, .tenant = peer_.only_tenant()};
  transport_.introduce(peer_, origin.certified_user);
  origin.address = peer_.address;
  origin.loopback = peer_.loopback;
  peer_.dialect.translate(session_.connect_packet(), origin);
  if (const auto shown = origin.certified_user ? transport_.certificate() : std::nullopt)
    origin.certified_ms = shown->issued_ms;
  if (host_.parts.drain.is_on()) {
    return refuse(codec::ReasonCode::use_another_server, End::server_busy, host_.parts.drain.why());
  }
  // Load the newest users and bans. This must come after the serve lease was checked, because only
  // a valid lease guarantees that this node's copy is up to date.
  host_.new_burst();
  if (!peer_.loopback && records::is_unconfirmed(*loop().authority.directory().records())) {
    return refuse(codec::ReasonCode::server_unavailable, End::server_busy,
                  "an operator has yet to confirm the salvaged users");
  }
  if (close_if_barred()) return;
  // The callback is never called after forget_question(). If it is called at once, it may ask a
  // question of its own.
  const std::uint64_t question = loop().authority.on_connect(
      session_.connect_packet(), origin,
      [this](const auth::ConnectVerdict& verdict) { on_verdict(verdict); });
  if (question != 0) question_ = question;
}

bool Connection::close_if_barred() {
  if (peer_.own || session_.state() == Session::State::closed) return false;
  const auth::Directory& users = loop().authority.directory();
  const auth::Identity* const who = access_.identity.get();
  const std::uint64_t now_ms = loop().now_ms;
  const bool is_new = session_.state() == Session::State::connecting;
  if (auth::is_address_banned(*users.records(), peer_.address, now_ms) ||
      (who &&
       auth::is_client_banned(*users.records(), who->tenant, who->user, client_id(), now_ms))) {
    // MQTT has the reason code Banned only for CONNACK, not for DISCONNECT.
    close(is_new ? codec::ReasonCode::banned : codec::ReasonCode::administrative_action,
          is_new ? End::not_authorized : End::administrative, "banned");
    return true;
  }
  const char* why = transport_.why_untrusted();
  if (why == config::kListenerClosed || why == config::kListenerChanged) {
    // No error in a CONNACK, because the client's next try may succeed.
    close(is_new ? codec::ReasonCode::server_unavailable : codec::ReasonCode::administrative_action,
          End::administrative, why);
    return true;
  }
  if (why == nullptr && who) why = loop().authority.why_barred(*who, client_id(), peer_);
  if (why == nullptr && who && who->token && users.tokens() &&
      users.tokens()->lacks_audience(*who->token)) {
    if (allows(users.records()->level, Feature::token_audience)) {
      why = "the token names an audience, but [auth] token_audience is not set";
    } else {  // for the plan of the raise
      loop().rights.denials().add(*who, client_id(), auth::Action::receive, "", 0, now_ms, [] {
        return std::string("from level 5 on, its token needs [auth] token_audience");
      });
    }
  }
  if (why == nullptr && generation != 0 &&
      loop().owners.standing(owner(), {}) == auth::Owners::Standing::ended)
    why = "the user is deleted";
  if (why == nullptr && has_lost_tenant) why = "the tenant is deleted";
  if (why != nullptr) {
    close(codec::ReasonCode::not_authorized, End::not_authorized, why);
    return true;
  }
  const bool is_connected = phase_ == Phase::open && session_.state() == Session::State::connected;
  // A reload may have shortened the time until the next refresh.
  if (is_connected && who->lookup) connections().wheel().add(*this, now_ms);
  if (!who || who->credential == auth::kByToken || who->credential == auth::kByService)
    return false;
  const std::uint64_t until_ms =
      users.valid_until_ms(*who, loop().node.shared.wall_time()).value_or(kNever);
  if (std::exchange(expires_ms_, until_ms) != until_ms && is_connected)
    connections().wheel().add(*this, now_ms);
  return false;
}

void Connection::forget_question() {
  std::uint64_t none = 0;
  for (std::uint64_t* open : {&question_, exchange_ ? &exchange_->question : &none}) {
    if (*open != 0) loop().authority.forget(std::exchange(*open, 0));
  }
  awaits_rights_ = false;
  loop().rights.forget(*this);
}

void Connection::on_verdict(const auth::ConnectVerdict& verdict) {
  if (verdict.reason == codec::ReasonCode::continue_authentication) return challenge(verdict.data);
  question_ = 0;
  if (session_.state() != Session::State::connecting || phase_ != Phase::open) return;
  if (codec::is_error(verdict.reason)) {
    refuse(verdict.reason, end_of(verdict.reason), verdict.why);
    return;
  }
  if (exchange_) exchange_->answer = verdict.data;
  if (!verdict.identity->lookup && loop().authority.directory().lacks_rows(*verdict.identity)) {
    const auto go_on = [this, login = verdict](auth::ConnectVerdict with_rows) {
      with_rows.lasts_ms = login.lasts_ms;
      with_rows.data = login.data;
      on_verdict(with_rows);
    };
    question_ = loop().authority.look_up(verdict.identity, client_id(), peer_, go_on);
    return;
  }
  connections().set_identity(*this,
                             auth::with_listener_role(verdict.identity, peer_.default_role()));
  expires_ms_ = verdict.lasts_ms != 0 ? loop().now_ms + verdict.lasts_ms : kNever;
  if (close_if_barred()) return;
  if (expires_ms_ <= loop().now_ms)
    return refuse(codec::ReasonCode::bad_user_name_or_password, End::bad_credentials,
                  "the time of --keep-old is over");
  if (loop().authority.must_end_old_credential(*identity()))
    return refuse(codec::ReasonCode::server_unavailable, End::server_busy,
                  "the end of the user's old credential is not stored yet");
  const std::optional<auth::Generation> admitted = loop().owners.admit(*identity());
  if (!admitted && tried_again)
    loop().workspace.symptoms.add(problem::Kind::owner_changed, identity()->tenant,
                                  identity()->user, auth::kOwnerChanged);
  if (!admitted)
    return refuse(codec::ReasonCode::server_unavailable, End::server_busy,
                  "the name has another owner in the cluster's records");
  generation = *admitted;
  if (!take_mount_point()) return;
  if (const codec::ReasonCode reason = host_.enter_tenant(*this); codec::is_error(reason)) {
    refuse(reason, end_of(reason), "a limit of the tenant");
    return;
  }
  loop().rights.take(*this);
  enter();
}

void Connection::enter() {
  const bool reserved = session_.connect_packet().client_id.starts_with(auth::kOwnClientIds);
  if (reserved && !peer_.own) {
    return refuse(codec::ReasonCode::client_identifier_not_valid, End::client_id_invalid,
                  "this client identifier is reserved for the node's bridges");
  }
  if (session_.connect_packet().will && !take_will()) return;
  host_.attach_session(*this);
}

/// Returns false if the client is refused, or must wait for the HTTP service.
bool Connection::take_will() {
  const codec::Will& given = *session_.connect_packet().will;
  if (access_.service) {
    const auth::TopicUse use{.topic = given.topic};
    const LoopRights::Wait wait = loop().rights.await(*this, {&use, 1});
    awaits_rights_ = wait == LoopRights::Wait::goes_on;
    if (wait == LoopRights::Wait::in_vain) {
      refuse(codec::ReasonCode::server_unavailable, End::server_busy, kNoAnswerAboutRights);
    }
    if (wait != LoopRights::Wait::over) return false;
  }
  const auth::Traits traits{given.qos, given.retain,
                            static_cast<std::uint32_t>(given.payload.size())};
  if (loop().rights.decide(access_, auth::Action::publish, client_id(), given.topic, traits) ==
      auth::Decision::allowed) {
    will = std::make_unique<const Will>(Will{given.topic, traits});
    has_named_status = given.retain && !session_.connect_packet().client_id.empty();
    return true;
  }
  if (session_.unmounted(given.topic).starts_with(topic::kBridgeStates)) {
    // Drop the will, but admit the client, as Mosquitto does. Every Mosquitto bridge sets a will on
    // this $SYS topic, which even the ACL rule `topic readwrite #` does not cover.
    session_.drop_will();
    return true;
  }
  loop().rights.report_denial(*this, auth::Action::publish, given.topic);
  refuse(codec::ReasonCode::not_authorized, End::not_authorized,
         "not authorized for the will's topic");
  return false;
}

// -- rows of a database

/// Asks the database about this client again, if it is time. Returns when to call this next.
std::uint64_t Connection::refresh_if_due() {
  const std::uint64_t due_ms = loop().authority.refresh_due_ms(*identity()).value_or(kNever);
  if (due_ms > loop().now_ms) return due_ms;
  if (question_ == 0) {
    question_ = loop().authority.look_up(
        identity(), client_id(), peer_,
        [this](const auth::ConnectVerdict& verdict) { on_refreshed(verdict); });
  }
  return kNever;
}

void Connection::on_refreshed(const auth::ConnectVerdict& verdict) {
  question_ = 0;
  if (session_.state() != Session::State::connected || phase_ != Phase::open) return;
  const bool has_new_rules = verdict.identity && verdict.identity->given != identity()->given;
  if (has_new_rules) access_.rights = nullptr;
  if (verdict.identity) access_.identity = verdict.identity;
  if (codec::is_error(verdict.reason))
    return close(verdict.reason, End::not_authorized, verdict.why);
  connections().wheel().add(*this, loop().now_ms);
  // It may have connected below level 5.
  if (will || persistent) loop().owners.note_possession(*identity());
  if (!has_new_rules) return;
  loop().rights.take(*this);
  host_.review(*this);
  rights_known();
}

// -- exchanges [MQTT-4.12]

void Connection::challenge(const std::string& data) {
  if (!exchange_) exchange_ = std::make_unique<Exchange>();
  exchange_->awaits_client = true;
  session_.authenticate(codec::ReasonCode::continue_authentication, auth::kScram, data);
}

void Connection::on_auth() {
  const auto packet = std::get<codec::Auth>(std::move(loop().workspace.control));
  if (!exchange_ || packet.authentication_method != auth::kScram) {
    close(codec::ReasonCode::bad_authentication_method, End::protocol_error,
          "AUTH without the method of CONNECT");  // [MQTT-4.12.0-7], [MQTT-4.12.1-1]
    return;
  }
  const bool connected = session_.state() == Session::State::connected;
  const std::string data = packet.authentication_data.value_or("");
  const bool goes_on = packet.reason == codec::ReasonCode::continue_authentication;
  if (goes_on && exchange_->awaits_client) {
    exchange_->awaits_client = false;
    loop().authority.go_on(connected ? exchange_->question : question_, data);
  } else if (packet.reason == codec::ReasonCode::reauthenticate && connected &&
             exchange_->question == 0) {
    authenticate_again(data);
  } else {
    close(codec::ReasonCode::protocol_error, End::protocol_error, "unexpected AUTH packet");
  }
}

void Connection::authenticate_again(const std::string& data) {
  codec::Connect connect;
  connect.authentication_method = auth::kScram;
  connect.authentication_data = data;
  const auth::Origin origin{.address = peer_.address, .loopback = peer_.loopback};
  exchange_->question = loop().authority.on_connect(
      connect, origin, [this](const auth::ConnectVerdict& verdict) { on_authenticated(verdict); });
}

void Connection::on_authenticated(const auth::ConnectVerdict& verdict) {
  if (verdict.reason == codec::ReasonCode::continue_authentication) return challenge(verdict.data);
  exchange_->question = 0;
  if (codec::is_error(verdict.reason)) {
    // DISCONNECT has no code for a wrong password.
    const bool wrong = verdict.reason == codec::ReasonCode::bad_user_name_or_password;
    close(wrong ? codec::ReasonCode::not_authorized : verdict.reason, end_of(verdict.reason),
          "could not authenticate again");
    return;
  }
  if (verdict.identity->tenant != access_.identity->tenant ||
      verdict.identity->user != access_.identity->user) {
    close(codec::ReasonCode::not_authorized, End::not_authorized,
          "authenticated again as another user");
    return;
  }
  // It is the same user, so the rules from the database stay.
  if (!identity()->lookup)
    access_.identity = auth::with_listener_role(verdict.identity, peer_.default_role());
  session_.authenticate(codec::ReasonCode::success, auth::kScram, verdict.data);
  loop().dispatch.mark_dirty(session_);
}

// -- topics that an HTTP service decides about

/// Asks the HTTP service whether the topics of the next packet are permitted. Returns false if
/// input must wait for the answer, or if the connection has ended.
bool Connection::has_rights_for(const Session::Topics& topics) {
  if (topics.names.empty()) return true;
  if (session_.publish_blocked()) return false;  // ask once the client is unblocked
  std::vector<auth::TopicUse> uses;
  const auth::Action action = topics.published ? auth::Action::publish : auth::Action::subscribe;
  for (const std::string& name : topics.names) {
    uses.push_back({action, topics.published
                                ? std::string(topic::destination_of(name))
                                : loop().rights.filter_to_judge(session_.tenant(), name)});
  }
  const LoopRights::Wait wait = loop().rights.await(*this, uses);
  if (wait == LoopRights::Wait::in_vain) close_without_rights();
  if (wait == LoopRights::Wait::goes_on) {
    awaits_rights_ = true;
    rights_pause_ =
        loop().dispatch.back_pressure().pause(session_, dispatch::PauseReason::authorization);
  }
  return wait == LoopRights::Wait::over;
}

void Connection::rights_known() {
  const bool has_waited = awaits_rights_;
  awaits_rights_ = false;
  if (session_.state() == Session::State::connecting && has_waited) return enter();
  if (session_.state() != Session::State::connected) return;
  rights_pause_.reset();
  session_.rights_known();
  loop().dispatch.mark_dirty(session_);
}

void Connection::close_without_rights() {
  close_after_acks(codec::ReasonCode::server_busy, End::server_busy, kNoAnswerAboutRights);
}

}  // namespace skald::broker
