// How the actors of one node send and handle messages (actors/messages/).
//
// A message is a plain struct, and travels through CAF in an Envelope. So CAF's templates for
// sending and matching are compiled for one type, in envelope.cc, and no file has to list all
// messages. An envelope never leaves the process: nodes talk Cap'n Proto.
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/intrusive_ptr.hpp>
#include <caf/ref_counted.hpp>
#include <caf/type_id.hpp>
#include <chrono>
#include <functional>
#include <type_traits>
#include <typeinfo>
#include <utility>

namespace skald::actors {

/// Holds one message of any type, or none. Copies share the message; CAF requires that they can be
/// made. An envelope has one receiver, which may take the message apart.
class Envelope {
 public:
  Envelope() = default;
  template <class Message>
  Envelope(Message message)
      : type_(&typeid(Message)), held_(new Held<Message>(std::move(message)), false) {}

  bool empty() const { return type_ == nullptr; }
  /// The compiler's name of the message's type. Requires: not empty.
  const char* type_name() const { return type_->name(); }
  /// Returns null if the message has another type.
  template <class Message>
  Message* get_if() const {
    // All messages are defined in the program itself, so each type has one type_info.
    if (type_ != &typeid(Message)) return nullptr;
    return &static_cast<Held<Message>&>(*held_).message;
  }

 private:
  template <class Message>
  struct Held final : caf::ref_counted {
    explicit Held(Message&& given) : message(std::move(given)) {}
    Message message;
  };

  const std::type_info* type_ = nullptr;
  caf::intrusive_ptr<caf::ref_counted> held_;
};

/// A list of lambdas, each of which takes one type of message. A value that a lambda returns is the
/// reply.
class Handlers {
 public:
  Handlers() = default;
  template <class... Lambdas>
  Handlers(Lambdas... lambdas)
      : handle_([lambdas...](const Envelope& envelope, Envelope& reply) {
          return (call(lambdas, &Lambdas::operator(), envelope, reply) || ...);
        }) {}

  /// Returns false if no lambda takes the message.
  bool handle(const Envelope& envelope, Envelope& reply) const {
    return handle_ && handle_(envelope, reply);
  }

 private:
  template <class Lambda, class Reply, class Parameter>
  static bool call(const Lambda& lambda, Reply (Lambda::*)(Parameter) const,
                   const Envelope& envelope, Envelope& reply) {
    auto* const message = envelope.get_if<std::remove_cvref_t<Parameter>>();
    if (message == nullptr) return false;
    if constexpr (std::is_void_v<Reply>) {
      lambda(*message);
    } else {
      reply = lambda(*message);
    }
    return true;
  }

  std::function<bool(const Envelope&, Envelope&)> handle_;
};

/// The behaviour of an actor that sends each reply to the sender. A message without a handler is a
/// bug: it is logged, and its sender gets CAF's error `unexpected_message`.
caf::behavior behavior_of(caf::local_actor& self, Handlers handlers);

// Each of these does nothing if `to` is null.

/// Sends from a running actor. A receiver that is not pinned may run on the sender's thread.
void send_from(caf::local_actor& self, const caf::actor& to, Envelope envelope);
/// Sends without a sender. Any thread may call it.
void send_to(const caf::actor& to, Envelope envelope);
/// Passes a message on, so that the reply goes to `sender`.
void send_for(const caf::actor& sender, const caf::actor& to, Envelope envelope);
/// Like send_to(), by CAF's clock.
void send_after(std::chrono::milliseconds delay, const caf::actor& to, Envelope envelope);

}  // namespace skald::actors

CAF_BEGIN_TYPE_ID_BLOCK(skald, caf::first_custom_type_id)
CAF_ADD_TYPE_ID(skald, (skald::actors::Envelope))
CAF_END_TYPE_ID_BLOCK(skald)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skald::actors::Envelope)
