#include "mqtt/node/stores/erasure_search.h"

#include <algorithm>
#include <set>

#include "kv/timing.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/node/stores/erasure_match.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/journal/entry.h"
#include "mqtt/state/stream/journal.h"
#include "mqtt/state/stream/read.h"

namespace skald::stores {

namespace {

class ErasureSearch {
 public:
  ErasureSearch(host::Store& store, range::Range& range, store::DataCursor records,
                const inbox::SearchQuestion& question)
      : store_(store), range_(range), records_(std::move(records)), question_(question) {}

  void run() {
    answer.next = range_.descriptor().boundary.end;
    for (records_.seek(question_.from); records_.valid() && answer.is_done;) {
      // A large record gets a command of its own, so that it fits.
      if (cost_bytes_ >= kStepBytes ||
          command.operations.size() >= inbox::kMaxLifecycleOperations ||
          (!command.operations.empty() && records_.value().size() > kStepBytes)) {
        answer.next = records_.key();
        break;
      }
      const std::string skip_to = visit(records_.key());
      if (!records_.valid()) break;
      cost_bytes_ += records_.key().size() + (skip_to.empty() ? kRecordCost : kLookupCost);
      skip_to <= records_.key() ? records_.next() : records_.seek(skip_to);
    }
    answer.is_done &= store_.has_read(records_.status());
  }

  inbox::SearchAnswer answer{.is_done = true};
  inbox::Command command;
  std::size_t read_bytes = 0;  // of messages

 private:
  using For = inbox::SearchQuestion::For;
  using Erase = inbox::Erase;
  static constexpr std::size_t kStepBytes = 1 << 20;
  // These take about as long as reading so many bytes.
  static constexpr std::size_t kRecordCost = 256;
  static constexpr std::size_t kLookupCost = 2048;
  // Keeps a command near 64 KiB, because other clients wait while it crosses a thin link.
  static constexpr std::size_t kProposedByteCost = 16;

  static std::string behind(std::string_view prefix) { return std::string(prefix) + '\xff'; }

  /// Like the next three, returns the next key of interest, or nothing for the next record. Their
  /// switches name every kind of record, so a new one does not compile until it is judged here.
  std::string visit(std::string_view key) {
    const std::string own =
        inbox::tenant_prefix(static_cast<std::uint8_t>(key[0]), question_.tenant);
    if (!key.starts_with(own))
      return key < own ? own : behind(key.substr(0, 1));  // names of tenants are ASCII
    const auto parsed = inbox::parse_key(key);
    if (!(answer.is_done = parsed.ok())) return {};
    if (parsed->prefix != prefix_) {
      name_ = inbox::name_of(prefix_ = parsed->prefix);
      indexed_ = nullptr;
    }
    number_ = Reader(parsed->rest).be64();
    if (!parsed->is_of_queue() && !parsed->is_of_stream()) return visit(parsed->tag);
    if (question_.what == For::sessions) return behind(prefix_);
    return parsed->is_of_queue() ? visit(static_cast<queue::Tag>(parsed->tag))
                                 : visit(static_cast<stream::Tag>(parsed->tag));
  }

  std::string visit(inbox::Tag tag) {
    if (tag == inbox::Tag::message && question_.what != For::sessions &&
        number_ <= machine_.last_of_remains(inbox::name_hash(name_), prefix_))
      return await_remains();
    if (question_.what != For::messages) {
      if (question_.what == For::sessions && tag == inbox::Tag::session) search_session();
      return tag < inbox::Tag::message ? "" : behind(prefix_);
    }
    if (question_.target.is_by_tenant && auth::is_operators_session(name_.client_id))
      return tag == inbox::Tag::message ? spare("the session " + name_.client_id) : "";
    switch (tag) {
      case inbox::Tag::session:
        search_will();
        break;
      case inbox::Tag::message:
        search_message();
        break;
      case inbox::Tag::intent:
        search_intent();
        break;
      case inbox::Tag::receipt:
        search_receipt();
        break;
      case inbox::Tag::payload:  // goes with its last message
      case inbox::Tag::queue:    // the others hold no message, and go with their session
      case inbox::Tag::subscription:
      case inbox::Tag::accepted:
      case inbox::Tag::received:
      case inbox::Tag::publisher:
      case inbox::Tag::position:
        break;
    }
    return {};
  }

  std::string visit(queue::Tag tag) {
    switch (tag) {
      case queue::Tag::block:
        break;
      case queue::Tag::returned:  // goes with its message
      case queue::Tag::member:    // goes with its session
      case queue::Tag::consumer:
      case queue::Tag::header:
      case queue::Tag::segment:
      case queue::Tag::recent:
        return queue::key_of(prefix_, queue::Tag::block);
      case queue::Tag::state:  // the names of metrics, without values; they go with the queue
        return question_.what == For::blocks ? awaits_removal() : behind(prefix_);
    }
    const queue::Queue* const queue = machine_.queues().find(prefix_);
    if (queue == nullptr || question_.what == For::blocks) return awaits_removal();
    if (const std::string_view name = queue::name_in(queue->id());
        question_.target.is_by_tenant && auth::is_operators_queue(name))
      return spare("the queue " + std::string(name));
    search_block(*queue);
    return {};
  }

  std::string visit(stream::Tag tag) {
    switch (tag) {
      case stream::Tag::block:
        break;
      case stream::Tag::page:  // these three have hashes of topics
      case stream::Tag::tail:
      case stream::Tag::index:
      case stream::Tag::header:
      case stream::Tag::recent:
      case stream::Tag::chunk:
        return stream::record_key(prefix_, stream::Tag::block);
    }
    const stream::Partition* const partition = machine_.streams().find(prefix_);
    if (partition == nullptr || question_.what == For::blocks) return awaits_removal();
    if (!question_.problems_of.empty() && partition->stream() != stream::kJournalEvents)
      return behind(prefix_);
    // The index knows only topics.
    const bool reads_all = !question_.target.clients.empty() || !question_.target.user.empty() ||
                           !question_.problems_of.empty();
    const std::uint64_t next = reads_all ? number_ : next_block(*partition);
    if (next != number_) return stream::record_key(prefix_, stream::Tag::block, next);
    search_block(*partition);
    return {};
  }

  /// For the blocks of a deleted queue or stream, which its range removes by itself.
  std::string awaits_removal() {
    ++answer.hits;
    return behind(prefix_);
  }

  /// For a message of an ended session. The step ends with a Tick, which erases such messages. So
  /// the search follows their erasure, instead of using up its rounds.
  std::string await_remains() {
    ++answer.hits;
    if (question_.dry_run) return {};
    command.operations.emplace_back(inbox::Tick{});
    cost_bytes_ = kStepBytes;
    return {};
  }

  std::string spare(const std::string& what) {
    cannot_search(what + ", which only the operator may change");
    return behind(prefix_);
  }

  void erase(decltype(Erase::what) what) {
    ++answer.hits;
    if (!question_.dry_run) command.operations.emplace_back(Erase{name_, std::move(what)});
  }

  void cannot_search(const std::string& what) {
    if (std::ranges::count(answer.unsearched, what) == 0) answer.unsearched.push_back(what);
  }

  bool matches(const mqtt::PublicationView& message) {
    cost_bytes_ += match_.cost_of(message.topic);
    if (match_.has(message)) return true;
    if (match_.cannot_judge(message)) cannot_search(ErasureMatch::kUnjudged);
    return false;
  }

  /// Without a stamp, only a presence event names its client.
  bool matches_in(const stream::Partition& partition, mqtt::PublicationView message) {
    if (queue::is_placeholder(message)) return false;
    const std::optional<queue::Stamp> stamp = queue::take_stamp(message);
    if (!stamp && match_.filters().empty() && !config::names_presence(message.topic))
      cannot_search("the stream " + partition.stream());
    return (stamp && match_.has_client(stamp->client_id, stamp->user)) || matches(message);
  }

  std::string_view value() {
    cost_bytes_ += records_.value().size();
    read_bytes += records_.value().size();
    return records_.value();
  }

  std::optional<std::string> get(const std::string& key) {
    std::optional<std::string> found = store_.get(range_, key);
    cost_bytes_ += kLookupCost + (found ? found->size() : 0);
    read_bytes += found ? found->size() : 0;
    answer.is_done &= found.has_value();
    return found;
  }

  // -- sessions

  bool ends(const inbox::Session& session) const {
    return match_.has_client(name_.client_id, session.user()) &&
           !auth::is_operators_session(name_.client_id);
  }

  void search_session() {
    const inbox::Session* const session = machine_.session(name_);
    if (session == nullptr || !ends(*session)) return;
    ++answer.sessions;
    answer.clients.push_back(name_.client_id);
    if (session->inbox != nullptr) answer.messages += session->inbox->traffic().messages.size();
    erase(Erase::OfSession{session->birth});
  }

  void search_will() {
    const inbox::Session* const session = machine_.session(name_);
    if (session == nullptr || !session->will ||
        !(ends(*session) || match_.has_topic(session->will->topic())))
      return;
    ++answer.messages;
    erase(Erase::OfWill{session->incarnation});
  }

  void search_message() {
    const inbox::Session* const session = machine_.session(name_);
    if (session == nullptr || ends(*session)) return;
    const auto message = inbox::decode_message({records_.key(), value()},
                                               [this](const std::string& key) { return get(key); });
    answer.is_done &= message.ok();
    if (!message || !matches(mqtt::PublicationView::of(message->publication))) return;
    const bool is_qos2 = message->qos == codec::QoS::exactly_once;
    answer.messages += question_.dry_run || !(is_qos2 && session->online());
    erase(Erase::OfMessage{session->birth, number_, is_qos2});
  }

  /// An intent ends by itself, and the next round finds what it has published. Only a will that
  /// waits for its user must be dropped.
  void search_intent() {
    const auto intent = inbox::read_intent(number_, prefix_, value());
    const auto* const will = intent ? std::get_if<inbox::PublishWill>(&*intent) : nullptr;
    if (!match_.has_client(name_.client_id, will != nullptr ? will->user : "") &&
        !(will != nullptr && match_.has_topic(will->publication->topic())))
      return;
    ++answer.hits;
    const auto& replica = static_cast<InboxReplica&>(*store_.replica(range_.descriptor().id));
    if (!replica.waiting_wills().has(number_)) return;
    ++answer.messages;
    if (!question_.dry_run) command.operations.emplace_back(inbox::OutboxDone{{number_}});
  }

  void search_receipt() {
    if (name_.client_id == inbox::kWholeFleet) return;  // only marks an id as cancelled
    inbox::Receipt receipt;
    answer.is_done &= inbox::kReceiptFormat.read(value(), receipt).ok();
    if (!match_.has_client(name_.client_id) && !match_.has_topic(receipt.topic) &&
        !(receipt.answer && match_.has_topic(receipt.response_topic))) {
      if (receipt.answer && receipt.lacks_response_topic() && !match_.filters().empty())
        cannot_search("answers to commands from before level 3; name their clients");
      return;
    }
    ++answer.receipts;
    erase(Erase::OfReceipt{number_});
  }

  // -- blocks

  /// Makes placeholders of the matches, and returns their offsets. A queue has no `partition`.
  std::vector<queue::Offset> blank_matches(std::string& messages, queue::Offset offset,
                                           const stream::Partition* partition = nullptr) {
    std::vector<queue::Offset> found;
    mqtt::PublicationView message;
    for (Reader in(messages); !in.rest().empty() && mqtt::read_publication(in, message); ++offset) {
      if (!question_.problems_of.empty()) {
        if (mask_names(messages, message.payload)) found.push_back(offset);
      } else if (partition != nullptr ? matches_in(*partition, message) : matches(message)) {
        queue::make_placeholder(messages, message);
        found.push_back(offset);
      }
    }
    return found;
  }

  /// An entry of the journal stays, but the names that clients have chosen become stars: all in a
  /// problem that quotes the target, and the topics in commands and in the operator's problems.
  /// Returns true if it has changed `entry`, which lies within `block`.
  bool mask_names(std::string& block, std::string_view entry) {
    journal::Event event;
    if (!journal::kFormat.read(entry, event)) return false;
    cost_bytes_ += match_.cost_of(event.text);
    std::string_view text = entry.substr(entry.find(event.text), event.text.size());
    const bool of_problems = event.kind <= journal::Kind::resolved;
    const bool is_problem =
        of_problems && event.tenant == question_.problems_of && match_.is_quoted_in(text);
    if (of_problems ? !is_problem && !event.tenant.empty() : event.kind != journal::Kind::command)
      return false;
    if (!is_problem) text.remove_prefix(std::min(text.size(), text.find(" on \"")));
    bool has_changed = false;
    each_quoted(text, [&](std::string_view name, std::string_view place) {
      if (place.find_first_not_of('*') == place.npos ||
          !(is_problem || match_.has_shown_topic(name)))
        return;
      std::fill_n(block.begin() + (place.data() - block.data()), place.size(), '*');
      has_changed = true;
    });
    return has_changed;
  }

  void replace_block(std::uint64_t birth, std::uint64_t blanks, queue::Blank::Block block) {
    auto& all = command.operations;
    if (const auto* last = all.empty() ? nullptr : std::get_if<Erase>(&all.back());
        last == nullptr || last->name != name_)
      erase(queue::Blank{birth, blanks});
    if (all.empty()) return;
    cost_bytes_ += kProposedByteCost * block.value.size();
    std::get<queue::Blank>(std::get<Erase>(all.back()).what).blocks.push_back(std::move(block));
  }

  void search_block(const queue::Queue& queue) {
    queue::Blank::Block block{number_, std::string(value())};
    block.offsets = blank_matches(block.value, number_);
    if (block.offsets.empty()) return;
    for (const queue::Offset one : block.offsets)
      answer.messages += queue.backlog().has_waiting(one, one + 1);
    for (const auto& [id, consumer] : queue.consumers()) {
      cost_bytes_ += consumer.claims.size();
      for (const queue::Claim& claim : consumer.claims)
        answer.messages += std::ranges::binary_search(block.offsets, claim.offset);
    }
    replace_block(queue.header().birth, queue.header().blanks, std::move(block));
  }

  void search_block(const stream::Partition& partition) {
    stream::Block block;
    std::string buffer;
    answer.is_done &= stream::kFormat.read(value(), block) && stream::uncompress(block, buffer);
    std::string messages(block.messages);
    cost_bytes_ += buffer.size();
    read_bytes += buffer.size();
    const std::size_t count = blank_matches(messages, block.first, &partition).size();
    if (count == 0) return;
    answer.stream_messages += count;
    block.messages = messages;
    replace_block(partition.declaration().birth, partition.header().blanks,
                  {number_, stream::block_value(block)});
  }

  /// The first block from `number_` on that may have a match, by the index if the filters fix keys.
  std::uint64_t next_block(const stream::Partition& partition) {
    const stream::Declaration& declared = partition.declaration();
    std::set<std::uint32_t> keys;
    for (const std::string& filter : match_.filters()) {
      if (declared.first_filter.empty() && !auth::overlaps(filter, declared.settings.filter))
        continue;
      const std::optional<stream::Key> key = declared.layout().key_fixed_by(filter);
      if (!key) return number_;
      if (declared.layout().partition_of(*key) == partition.index()) keys.insert(key->indexed());
    }
    const stream::Log& log = partition.log();
    const auto chunk =
        std::ranges::upper_bound(log.chunks(), number_, {}, &stream::Chunk::end_block);
    if (keys.empty() || chunk == log.chunks().end()) return UINT64_MAX;
    if (std::exchange(indexed_, &*chunk) != &*chunk) {
      candidates_ = {chunk->end_block()};
      for (const std::uint32_t key : keys) {
        const std::string entries =
            indexed_ == &log.open() ? std::string(log.open_entries(0))
                                    : get(stream::record_key(prefix_, stream::Tag::index,
                                                             chunk->first + chunk->bucket_of(key)))
                                          .value_or("");
        for (const std::uint64_t block : stream::blocks_with(key, *chunk, entries))
          candidates_.insert(block);
      }
    }
    return *candidates_.lower_bound(number_);
  }

  host::Store& store_;
  range::Range& range_;
  const inbox::StateMachine& machine_ = inbox_of(range_);
  store::DataCursor records_;
  const inbox::SearchQuestion& question_;
  const ErasureMatch match_{question_.tenant, question_.target};
  std::size_t cost_bytes_ = 0;
  // The parts of the present key:
  std::string prefix_;
  inbox::Name name_;
  std::uint64_t number_ = 0;
  const stream::Chunk* indexed_ = nullptr;
  std::set<std::uint64_t> candidates_;  // that chunk's blocks with a wanted key, and its end
};

void search_now(Service& service, const inbox::SearchQuestion& question, const Searched& done,
                std::size_t& read_bytes) {
  host::Store& store = service.store();
  range::Range* const range = store.placement().led_here(question.from);
  if (range == nullptr) return done({});
  auto records = store.data().iterate(range->applier().record().extents);
  if (!records) return done({});
  ErasureSearch search(store, *range, std::move(*records), question);
  search.run();
  read_bytes = search.read_bytes;
  inbox::SearchAnswer& answer = search.answer;
  if (question.what == inbox::SearchQuestion::For::sessions && question.from.empty() &&
      !question.target.user.empty()) {
    for (std::string& id :
         service.node().in_memory_sessions().clients_of(question.tenant, question.target.user))
      answer.clients.push_back(std::move(id));
  }
  const bool erases = !search.command.operations.empty();
  if (!answer.is_done || (!erases && answer.next != range->descriptor().boundary.end))
    return done(std::move(answer));
  // Without a command, a read at the end of the range shows that this node still leads it.
  wire::Request request{range->descriptor().id, range::ReadRequest{}};
  if (erases) {
    request.body = range::DataRequest{
        .boundary_ver = range->epoch().boundary_ver,
        .channel = {},
        .bytes = inbox::encode_command(search.command, range->descriptor().level),
        .level = range->descriptor().level};
  }
  store.request_here(std::move(request), [answer, done](const range::Reply& reply) {
    done(reply.outcome == range::Outcome::kDone ? answer : inbox::SearchAnswer{});
  });
  service.ready().round_within_us = 1;  // this round has ended
}

}  // namespace

void search_here(Service& service, const inbox::SearchQuestion& question, Searched done) {
  service.in_turn(question.tenant, ReadTurns::Scan::erasure,
                  [&service, question, done = std::move(done)](std::uint64_t waited_us) {
                    std::size_t read_bytes = 0;
                    waited_us > timing::kCleanupTimeoutUs / 2
                        ? done({})
                        : search_now(service, question, done, read_bytes);
                    return read_bytes;
                  });
}

}  // namespace skald::stores
