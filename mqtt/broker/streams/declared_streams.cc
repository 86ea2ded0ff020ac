#include "mqtt/broker/streams/declared_streams.h"

#include <algorithm>

#include "config/base/assert.h"
#include "config/keys.h"
#include "config/streams.h"
#include "mqtt/setup/stored.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/stream/quota.h"
#include "mqtt/state/stream/records.h"

namespace skald::broker {

using config::StreamOptions;

namespace {

stream::Settings stream_settings(const StreamOptions& wanted) {
  return {wanted.filter,
          wanted.partitions,
          wanted.key_levels != 0 ? wanted.key_levels : stream::default_key_levels(wanted.filter),
          {wanted.max_bytes, wanted.max_age_s, wanted.replay_rate}};
}

std::string added_words(const StreamOptions& wanted) {
  return "the stream " + wanted.name + " keeps " + wanted.filter + "; readers subscribe to " +
         std::string(topic::kReplay) + wanted.name + "/earliest/" + wanted.filter;
}

Error stream_failure(const stream::Answer& answer, const std::string& name) {
  const stream::Settings& settings = answer.declaration.settings;
  switch (answer.result) {
    case stream::Answer::Result::no_stream:
      return {"there is no stream " + config::quoted(name) + "; `streams` lists them"};
    case stream::Answer::Result::exists:
      return {"the stream " + name + " exists with other settings. Its " +
              std::to_string(settings.partitions) + " partitions and its key_levels " +
              std::to_string(settings.key_levels) +
              " cannot be changed; `stream set` changes its limits, and its filter " +
              config::quoted(settings.filter)};
    case stream::Answer::Result::full:
      return {"the tenant has as many queues, groups and streams as its TotalQueues allows"};
    case stream::Answer::Result::fenced:
      return {"this node has lost its cluster; see with `streams` whether " + config::quoted(name) +
              " was changed"};
    default:
      return {"the range of the stream " + config::quoted(name) + " has refused the change"};
  }
}

}  // namespace

// -- calls and routes

dist::QueueReceiver receiver_of(std::string_view name, const stream::Declaration& declaration) {
  const std::string &first = declaration.first_filter, &filter = declaration.settings.filter;
  return {stream::id_of(name, first.empty() ? filter : first),
          declaration.version,
          true,
          {},
          declaration.layout(),
          first.empty() ? "" : filter};
}

void DeclaredStreams::call(const Name& name, std::uint32_t partition, stream::Operation operation,
                           Answered answered) {
  using Outcome = stream::Answer::Result;
  auto decode = [answered = std::move(answered)](const inbox::OperationResult& result) {
    stream::Answer answer{result.result == inbox::Result::fenced ? Outcome::fenced
                                                                 : Outcome::invalid};
    if (result.result == inbox::Result::done)
      SKALD_ASSERT(stream::kFormat.read(result.answer, answer).ok());
    answered(answer);
  };
  inbox_.submit(inbox::StreamCall{{name.tenant,
                                   queue::inbox_of(stream::partition_id(name.stream, partition))},
                                  std::move(operation)},
                QueueWait{std::move(decode)});
}

void DeclaredStreams::tell_partitions(const Name& name, const stream::Declaration& declaration,
                                      QueueCalls::Done done) {
  const QueueCalls::Done one = QueueCalls::after(declaration.settings.partitions, std::move(done));
  for (std::uint32_t i = 1; i < declaration.settings.partitions; ++i) {
    call(name, i, stream::Follow{declaration}, [one](const stream::Answer& answer) {
      if (answer.result == stream::Answer::Result::done) one();
    });
  }
  one();
}

void DeclaredStreams::change_routes(const Name& name, const stream::Declaration& declaration,
                                    QueueCalls::Done done) {
  const std::string& filter = declaration.settings.filter;
  RouteRequest request{
      .kind = declaration.is_deleted ? RouteRequest::Kind::remove : RouteRequest::Kind::add,
      .tenant = name.tenant,
      .filter = filter,
      .receiver = receiver_of(name.stream, declaration),
      .leaves_tombstone = declaration.is_deleted};
  if (!declaration.previous_filter.empty()) {  // its route goes last, as in QueueCalls::reroute()
    done = [this, name, declaration, done] {
      calls_.change_route(
          RouteRequest::Kind::remove, name.tenant, receiver_of(name.stream, declaration).queue,
          {.incarnation = declaration.version, .filter = declaration.previous_filter}, done);
    };
  }
  calls_.change_route(request);
  request.filter = stream::alias_of(name.stream);
  calls_.change_route(std::move(request), std::move(done));
}

void DeclaredStreams::spread(const Name& name, const stream::Declaration& declaration,
                             QueueCalls::Done done) {
  auto first = &DeclaredStreams::tell_partitions, second = &DeclaredStreams::change_routes;
  if (declaration.is_deleted) std::swap(first, second);
  (this->*first)(name, declaration, [this, second, name, declaration, done] {
    (this->*second)(name, declaration, done);
  });
}

void DeclaredStreams::spread(RangeId range, const stream::Changed& changed) {
  const inbox::Name partition = inbox::name_of(changed.prefix);
  spread({partition.tenant, std::string(stream::partition_named(partition.client_id)->stream)},
         changed.declaration, [this, range, intent = changed.intent] {
           loop_.ready.inbox.emplace_back(IntentsDone{range, {intent}});
         });
}

/// The intent spreads the change, too, but nobody learns when that is done.
void DeclaredStreams::finish(const Name& name, const stream::Answer& answer, std::string words,
                             const Told& told) {
  if (answer.result > stream::Answer::Result::done)
    return told(stream_failure(answer, name.stream));
  spread(name, answer.declaration, [told, words = std::move(words)] { told(words); });
}

// -- the size

void DeclaredStreams::weigh(const inbox::Name& partition, const stream::Declaration& declared) {
  if (!allows(loop_.node.shared.level(), Feature::stream_pool)) return;
  const Name name{partition.tenant,
                  std::string(stream::partition_named(partition.client_id)->stream)};
  if (const auto [open, is_new] = weighing_.try_emplace(name); !is_new) {
    if (declared.version > open->second.version) open->second = declared;
    return;
  }
  const auto sizes = std::make_shared<std::vector<std::uint64_t>>(declared.settings.partitions);
  const auto one =
      QueueCalls::after(sizes->size(), [this, partition, name, sizes, version = declared.version,
                                        most = declared.settings.limits.max_bytes] {
        const stream::Shrink shrink{version, stream::ceiling_of(*sizes, most)};
        for (std::uint32_t i = 0; i < sizes->size(); ++i) {
          if ((*sizes)[i] > shrink.bytes) call(name, i, shrink, [](const stream::Answer&) {});
        }
        const stream::Declaration next = std::move(weighing_.extract(name).mapped());
        if (next.version != 0) weigh(partition, next);
      });
  for (std::uint32_t i = 0; i < sizes->size(); ++i) {
    call(name, i, stream::Shrink{}, [sizes, i, one](const stream::Answer& answer) {
      (*sizes)[i] = answer.bytes;
      one();
    });
  }
}

// -- definitions

void DeclaredStreams::describe(const std::string& tenant, const std::string& name,
                               Declarations::Described done) {
  call({tenant, name}, 0, stream::Change{}, [tenant, name, done](const stream::Answer& answer) {
    const stream::Settings& is = answer.declaration.settings;
    config::Options found;
    found.streams.push_back({{},
                             name,
                             tenant,
                             is.filter,
                             is.limits.max_bytes,
                             is.limits.max_age_s,
                             is.limits.replay_rate,
                             is.partitions,
                             is.key_levels});
    done(std::move(found), answer.declaration.is_alive() ? answer.declaration.version : 0);
  });
}

void DeclaredStreams::replace(const StreamOptions& wanted, std::uint64_t version,
                              const Told& told) {
  const Name name{std::string(config::tenant_of(wanted)), wanted.name};
  stream::Operation operation = stream::Declare{stream_settings(wanted)};
  if (version != 0)
    operation = stream::Change{wanted.max_bytes, wanted.max_age_s, wanted.replay_rate,
                               wanted.filter, version};
  call(name, 0, operation, [this, name, told, words = added_words(wanted)](stream::Answer answer) {
    if (answer.result == stream::Answer::Result::exists)
      answer.result = stream::Answer::Result::done;  // another node was first

    finish(name, answer, words, told);
  });
}

// -- commands

/// Calls `then`, or tells why the stream may not have this size. A stream that is too large
/// together with others may shrink, because they can only do so one by one.
void DeclaredStreams::if_it_fits(const Name& name, std::uint64_t max_bytes, const Told& told,
                                 QueueCalls::Done then) {
  const std::uint64_t total =
      loop_.node.usage.limit(name.tenant, config::TenantKey::total_queue_bytes);
  if (total == 0 || max_bytes == 0) return then();
  const auto sizes = std::make_shared<std::map<std::string, std::uint64_t>>();
  for (const dist::QueueReceiver* one : loop_.dispatch.streams(name.tenant))
    sizes->emplace(queue::name_in(one->queue), 0);
  const auto one =
      QueueCalls::after(sizes->size() + 1, [sizes, name, max_bytes, total, told, then] {
        const bool grows = std::exchange((*sizes)[name.stream], 0) < max_bytes;
        std::uint64_t sum = max_bytes;
        for (const auto& [other, bytes] : *sizes) sum += grows ? bytes : 0;
        const std::string why = stream::excess_over_total(sum, total);
        why.empty() ? then()
                    : told(Error{"the stream " + name.stream + " would never roll over: " + why +
                                 "; choose a lower max_bytes"});
      });
  for (auto& size : *sizes) {
    call({name.tenant, size.first}, 0, stream::Change{},
         [&size, one](const stream::Answer& answer) {
           if (answer.declaration.is_alive())
             size.second = answer.declaration.settings.limits.max_bytes;
           one();
         });
  }
  one();
}

/// Holds the room for such a stream until `told` is called. Returns false if it has refused.
bool DeclaredStreams::reserve(const Name& name, const std::string& filter, std::uint32_t partitions,
                              Told& told) {
  const tenant::Amount each = tenant::kPartition + tenant::kResidentByte * filter.size();
  const auto room = loop_.accounts.reserve_for_command(
      name.tenant, each * partitions + tenant::cost_of_path(filter));
  if (!room) {
    told(Error{StorageAccounts::kUsedUp});
    return false;
  }
  told = [room, told](const auto& outcome) { told(outcome); };
  return true;
}

void DeclaredStreams::add(const StreamOptions& wanted, Told told, bool only_checks) {
  constexpr auto kTotal = config::TenantKey::total_queues;
  if (!declarations_.admit(told)) return;
  if (const auto fault = config::fault_of(wanted))
    return told(Error{std::string(fault->key) + " " + fault->what});
  const Name name{std::string(config::tenant_of(wanted)), wanted.name};
  if (loop_.dispatch.stream(name.tenant, name.stream) == nullptr &&
      !reserve(name, wanted.filter, wanted.partitions, told))
    return;
  if_it_fits(name, wanted.max_bytes, told, [this, name, wanted, told, only_checks] {
    if (only_checks) return told(std::string());
    const bool is_reserved = loop_.node.usage.reserve(name.tenant, kTotal);
    call(
        name, 0, stream::Declare{stream_settings(wanted), is_reserved},
        [this, name, is_reserved, told, words = added_words(wanted)](const stream::Answer& answer) {
          if (is_reserved) loop_.node.usage.release(name.tenant, kTotal);
          finish(name, answer, words, told);
        });
  });
}

void DeclaredStreams::command(const std::string& tenant, const std::string& stream,
                              stream::Operation operation, Told told, bool only_checks) {
  if (!declarations_.admit(told)) return;
  const Name name{tenant, stream};
  if (!config::is_stream_name(stream))
    return told(stream_failure({stream::Answer::Result::no_stream}, stream));
  const bool purges = std::holds_alternative<stream::Purge>(operation);
  const std::string words =
      "the stream " + stream +
      (purges                                              ? " is empty"
       : std::holds_alternative<stream::Delete>(operation) ? " is deleted"
                                                           : " has these limits now");
  const auto* change = std::get_if<stream::Change>(&operation);
  if (const auto* is = loop_.dispatch.stream(tenant, stream);
      is != nullptr && change != nullptr && !change->filter.empty()) {
    if (const auto fault =
            config::fault_of(StreamOptions{.name = stream, .filter = change->filter}))
      return told(Error{std::string(fault->key) + " " + fault->what});
    if (change->filter.size() > is->topics().size() &&
        !reserve(name, change->filter, is->layout.partitions, told))
      return;
  }
  if_it_fits(name, change != nullptr ? change->max_bytes.value_or(0) : 0, told,
             [this, name, operation, words, told, only_checks] {
               if (only_checks) return told(std::string());
               call(name, 0, operation, [this, name, words, told](const stream::Answer& answer) {
                 if (answer.result == stream::Answer::Result::exists)
                   return told(Error{setup::kChangedMeanwhile});
                 finish(name, answer, words, told);
               });
             });
}

}  // namespace skald::broker
