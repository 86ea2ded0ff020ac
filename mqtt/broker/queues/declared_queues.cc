#include "mqtt/broker/queues/declared_queues.h"

#include <algorithm>

#include "config/keys.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "mqtt/access/records/state.h"
#include "mqtt/connectors/bridge/bridge_list.h"
#include "mqtt/connectors/sink/sink_list.h"
#include "mqtt/setup/stored.h"
#include "mqtt/state/cleanup_guards.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using config::QueueOptions;
using queue::Answer;

namespace {

std::string declared_id(const QueueOptions& wanted) {
  return queue::id_of(wanted.name, config::filter_of(wanted));
}

Error no_such_queue(const std::string& name) {
  if (name == queue::kDelayedName) return {"the tenant has no delayed messages"};
  return {"there is no queue " + config::quoted(name) + "; `queues` lists them"};
}

Error other_filter(const dist::QueueReceiver& existing) {
  const topic::Filter parsed = topic::parse_filter(existing.queue);
  return {"the queue " + std::string(parsed.group) + " has the filter " +
          config::quoted(existing.topics()) +
          ", which cannot be changed; choose another name, or `undeclare` it first"};
}

bool has_group(LoopState& loop, const std::string& tenant, const std::string& id) {
  dispatch::ReceiverTries tries;
  std::uint64_t version = 0;
  loop.node.receivers.refresh(tries, version);
  bool is_found = false;
  if (const dist::RouteSet* routes = tries.routes.find(tenant, topic::topics_of(id)))
    routes->groups().for_each([&](const auto& entry) { is_found |= entry.key() == id; });
  return is_found;
}

/// A queue that names this one for its dead letters; empty if there is none.
std::string source_of_dead_letters(LoopState& loop, const std::string& tenant,
                                   std::string_view name) {
  dispatch::ReceiverTries tries;
  std::uint64_t version = 0;
  loop.node.receivers.refresh(tries, version);
  std::string source;
  for (const dist::RouteSet* routes : tries.routes.find_all(tenant, queue::alias_of("+"))) {
    routes->groups().for_each([&](const auto& entry) {
      if (entry.value.is_alias && entry.value.queue->dead_letters == name)
        source = queue::name_in(entry.key());
    });
  }
  return source;
}

Error failure_of(const Answer& answer, const std::string& name) {
  switch (answer.result) {
    case Answer::Result::no_queue:
      return no_such_queue(name);
    case Answer::Result::full:
      return {"the tenant has as many queues and groups as its TotalQueues allows"};
    case Answer::Result::fenced:
      return {"this node has lost its cluster; see with `queues` whether " + config::quoted(name) +
              " was changed"};
    case Answer::Result::no_message:
      return {"the queue " + config::quoted(name) +
              " has no message of this number; `peek` lists them"};
    case Answer::Result::is_moving:
      return {"the message is already on its way out of the queue " + config::quoted(name)};
    case Answer::Result::no_dead_letters:
      return {"the queue " + config::quoted(name) + " has no dead_letters; `declare` can name one"};
    default:
      return {"the range of the queue " + config::quoted(name) + " has refused the change"};
  }
}

std::string outcome_of(const queue::Operation& operation, const Answer& answer) {
  const std::string count = std::to_string(answer.amount);
  if (std::holds_alternative<queue::Purge>(operation)) {
    return "messages dropped: " + count + "; those that workers hold stay";
  }
  if (std::holds_alternative<queue::MoveBack>(operation)) {
    return "messages that wait: " + count + "; the dead letters among them move back";
  }
  if (const auto* remove = std::get_if<queue::Remove>(&operation)) {
    constexpr const char* kWords[] = {
        "the message is dropped", "the message moves to the dead letters when they have room",
        "the dead letter moves back, unless its queue no longer exists"};
    return kWords[static_cast<std::size_t>(remove->to)] +
           std::string(answer.amount == 0 ? "" : "; the worker that held it is disconnected");
  }
  return "the queue is deleted; if it has members, they keep its messages as a shared group";
}

}  // namespace

bool may_change_filter(std::string_view from, std::string_view to) {
  return from != to && !from.starts_with(config::kDeadLetters) &&
         !to.starts_with(config::kDeadLetters);
}

const dist::QueueReceiver* DeclaredQueues::find(const QueueOptions& wanted) const {
  return loop_.dispatch.declared(config::tenant_of(wanted), wanted.name);
}

Status DeclaredQueues::check_filter(const QueueOptions& wanted) const {
  const std::string tenant(config::tenant_of(wanted)), filter = config::filter_of(wanted);
  const auto* const existing = find(wanted);
  if (existing == nullptr || existing->topics() == filter) return {};
  if (!may_change_filter(existing->topics(), filter)) return other_filter(*existing);
  if (declared_id(wanted) == existing->queue || !has_group(loop_, tenant, declared_id(wanted)))
    return {};
  return Error{"clients have subscribed to " + declared_id(wanted) +
               " as a group of their own; let them leave it before the queue gets that filter"};
}

void DeclaredQueues::submit(const QueueOptions& wanted, bool may_found, const Told& told,
                            std::uint64_t expected) {
  if (const Status may = check_filter(wanted); !may) return told(may.error());
  const std::string tenant(config::tenant_of(wanted)), filter = config::filter_of(wanted);
  const auto* const existing = find(wanted);
  const std::string id = existing != nullptr ? existing->queue : declared_id(wanted);
  const auto answered = [this, wanted, tenant, id, told](const Answer& answer) {
    if (answer.result != Answer::Result::done) return told(failure_of(answer, wanted.name));
    if (answer.settings) return told(Error{setup::kChangedMeanwhile});
    if (const auto* first = find(wanted); first != nullptr && first->queue != id) {
      // Another operator or node has declared this name with another filter at the same time. Undo
      // our declaration.
      return calls_.manage(tenant, id, queue::Undeclare{},
                           [told, error = other_filter(*first)](const Answer&) { told(error); });
    }
    told("the queue " + wanted.name + " takes " +
         (wanted.filter.empty() ? "dead letters only" : wanted.filter) +
         (wanted.name.starts_with(config::kSinkQueue)
              ? ""
              : "; workers subscribe to " +
                    (wanted.filter.empty() ? queue::alias_of(wanted.name) : declared_id(wanted))));
  };
  calls_.manage(tenant, id, queue::Declare{wanted, may_found, filter, expected}, answered);
}

void DeclaredQueues::describe(const std::string& tenant, const std::string& name,
                              Declarations::Described done) {
  const dist::QueueReceiver* const route = loop_.dispatch.declared(tenant, name);
  if (route == nullptr) return done({}, 0);
  const std::string id = route->queue;
  calls_.call(tenant, id, queue::Describe{}, [tenant, name, id, done](const Answer& answer) {
    if (!answer.settings) return done({}, 0);
    config::Options found;
    found.queues.push_back({*answer.settings,
                            {},
                            name,
                            tenant,
                            std::string(queue::filter_of(id, answer.route.filter))});
    done(std::move(found), answer.route.incarnation);
  });
}

void DeclaredQueues::replace(const QueueOptions& wanted, std::uint64_t version, const Told& told) {
  submit(wanted, true, told, version);
}

// -- the queues of sinks

void DeclaredQueues::set(const config::Options& options) {
  in_force_ = config::all_queues(options);
  sinks_ = sink::list_of(options) + bridge::list_of(options);
  follow_sinks();
}

void DeclaredQueues::follow_sinks() {
  const records::Table& table = *loop_.authority.directory().records();
  if (const std::uint64_t now = records::revision_of(table); std::exchange(revision_, now) != now) {
    stored_sinks_.clear();
    for (const auto& [id, one] : setup::all_of(table, setup::Kind::sink))
      stored_sinks_ += sink::list_of(config::options_with(id, one));
    for (const auto& [id, one] : setup::all_of(table, setup::Kind::bridge))
      stored_sinks_ += bridge::list_of(config::options_with(id, one));
  }
  if (SKALD_GUARD(cleanup::Guard::kRemovedSinkUnfed))
    loop_.dispatch.set_sinks(sinks_ + stored_sinks_);
}

void DeclaredQueues::add_dead_letter(std::string_view queue, const mqtt::PublicationRef& message,
                                     std::string_view reason,
                                     const std::function<void(bool)>& done) {
  const dist::QueueReceiver* const target = loop_.dispatch.declared(message->tenant(), queue);
  if (target == nullptr) return done(false);
  mqtt::PublicationView letter = mqtt::PublicationView::of(message);
  letter.info.stamp_ms = loop_.now_ms;
  if (letter.info.expiry_ms != 0) letter.info.expiry_ms += loop_.now_ms;
  letter.info.marks = queue::kUnmarked;
  std::string properties;
  queue::mark(letter, properties, queue.substr(config::kSinkDeadQueue.size()), reason);
  queue::Append append{.route = target->incarnation,
                       .timeout_ms = loop_.node.options.mqtt.receiver_timeout_ms()};
  queue::add_message(append, letter);
  calls_.call(letter.tenant, target->queue, std::move(append), [done](const Answer& answer) {
    done(answer.result == Answer::Result::done && answer.left_out.empty());
  });
}

// -- commands

/// Refuses a command for the queue of a sink, because FileEdits would undo it.
Status DeclaredQueues::check_not_of_sink(std::string_view tenant, const std::string& id) const {
  for (const QueueOptions& one : in_force_) {
    if (config::is_of_a_sink(one.name) && config::tenant_of(one) == tenant &&
        one.name == queue::name_in(id))
      return Error{"the queue " + one.name +
                   (one.name.starts_with(config::kBridgeDeadQueue)
                        ? " belongs to a [[bridge]]; `bridge remove` deletes that"
                        : " belongs to a [[sink]]; `sink remove` deletes that")};
  }
  return {};
}

void DeclaredQueues::declare(QueueOptions wanted, std::uint64_t version, Told told,
                             bool only_checks) {
  if (!declarations_.admit(told)) return;
  if (const auto fault = config::fault_of(wanted)) {
    return told(Error{std::string(fault->key) + " " + fault->what});
  }
  const auto* const existing = find(wanted);
  if (existing != nullptr && wanted.filter.empty()) wanted.filter = existing->topics();
  const bool keeps_target = existing != nullptr && existing->dead_letters == wanted.dead_letters;
  const std::string_view tenant = config::tenant_of(wanted);
  if (const Status may = check_not_of_sink(tenant, declared_id(wanted)); !may)
    return told(may.error());
  if (!wanted.dead_letters.empty() && !keeps_target &&
      loop_.dispatch.declared(tenant, wanted.dead_letters) == nullptr) {
    return told(Error{"dead_letters: " + no_such_queue(wanted.dead_letters).message});
  }
  if (only_checks) {
    const Status may = check_filter(wanted);
    return may ? told(std::string()) : told(may.error());
  }
  if (const auto* is = find(wanted); is != nullptr && is->topics().size() >= wanted.filter.size())
    return submit(wanted, false, told, version);
  const auto room = loop_.accounts.reserve_for_command(
      tenant, tenant::kQueue + tenant::cost_of_path(wanted.filter));
  if (!room) return told(Error{StorageAccounts::kUsedUp});
  submit(wanted, false, [room, told](const auto& outcome) { told(outcome); }, version);
}

void DeclaredQueues::command(const std::string& tenant, const std::string& name,
                             queue::Operation operation, Told told, bool only_checks) {
  if (!declarations_.admit(told)) return;
  const std::string bare = name.substr(name.starts_with(topic::kQueue) ? topic::kQueue.size() : 0);
  const bool is_name = !bare.empty() && bare.find_first_of("/+#") == std::string::npos;
  const auto* declared = is_name ? loop_.dispatch.declared(tenant, bare) : nullptr;
  std::string id = declared != nullptr ? declared->queue : name;
  if (name == queue::kDelayedName) id = queue::kDelayedId;
  if (!queue::is_valid_id(id)) return told(no_such_queue(name));
  if (const auto* named = loop_.dispatch.declared(tenant, queue::name_in(id));
      named != nullptr && queue::shown_id(named->queue, named->filter) == id)
    id = named->queue;
  const auto* remove = std::get_if<queue::Remove>(&operation);
  const bool drops = remove != nullptr ? remove->to == queue::Remove::To::nowhere
                                       : std::holds_alternative<queue::Purge>(operation);
  if (id == queue::kDelayedId && !drops)
    return told(Error{"delayed messages can only be dropped or purged"});
  const bool moves_back = remove != nullptr ? remove->to == queue::Remove::To::origin
                                            : std::holds_alternative<queue::MoveBack>(operation);
  if (moves_back && queue::name_in(id).starts_with(config::kBridgeDeadQueue)) {
    return told(Error{"the dead letters of a bridge cannot move back; subscribe to " +
                      queue::alias_of(queue::name_in(id)) + ", and publish them again"});
  }
  if (remove != nullptr && moves_back &&
      !topic::parse_filter(id).filter.starts_with(config::kDeadLetters) &&
      loop_.dispatch.dead_letter_sources(tenant, bare).empty()) {
    return told(Error{config::quoted(name) + " gets no dead letters; name the queue that does"});
  }
  if (std::holds_alternative<queue::Undeclare>(operation)) {
    if (!is_name)
      return told(Error{"a shared group ends with its last member; name a declared queue"});
    if (const Status may = check_not_of_sink(tenant, id); !may) return told(may.error());
    if (const std::string source = source_of_dead_letters(loop_, tenant, bare); !source.empty()) {
      return told(Error{"the queue " + source +
                        " sends its dead letters there; first delete that, or `declare " + source +
                        " --unset dead_letters`"});
    }
  }
  if (only_checks) return told(std::string());
  calls_.manage(tenant, id, operation, [name, operation, told](const Answer& answer) {
    if (answer.result == Answer::Result::full)
      return told(
          Error{"the queue has changed its filter, so it cannot remain as a group; first stop its "
                "workers, and `end` their sessions"});
    if (answer.result != Answer::Result::done) return told(failure_of(answer, name));
    told(outcome_of(operation, answer));
  });
}

}  // namespace skald::broker
