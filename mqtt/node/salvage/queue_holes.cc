#include <map>
#include <set>

#include "mqtt/node/salvage/holes.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/queue.h"

namespace skald::salvage {
namespace {

/// Builds a queue's segments from its blocks. All of its messages then wait as if they had never
/// been sent.
class QueueMender {
 public:
  QueueMender(const Mending& mending, const std::string& prefix)
      : mending_(mending), prefix_(prefix) {}

  void run() {
    if (!is_index_hit_ && !mending_.is_replayed) return;
    load();
    records_.each(under(key_of(prefix_, Tag::block)),
                  [this](std::string_view key, std::string_view block) {
                    if (!add(Reader(key.substr(prefix_.size() + 1)).be64(), block))
                      queue::erase(writes_, std::string(key));
                  });
    const std::uint64_t before = old_.backlog().segments().present();
    if (is_index_hit_ ? !has_header_ && writes_.empty() && segments_.empty()
                      : before == segments_.present())
      return;
    Losses::Loss& loss = mending_.losses.of(name_);
    loss.messages += before - std::min(before, segments_.present());
    if (is_index_hit_)
      loss.more.insert("perhaps messages, and which were done, so some may come again");
    if (!has_header_) loss.more.insert("its settings");
    header_.next = std::max(header_.next, old_.header().next);
    if (segments_.fresh() == 0) header_.head = header_.next;
    segments_.write(prefix_, writes_, SIZE_MAX, mending_.level);
    queue::put(writes_, key_of(prefix_, Tag::header), queue::encoded(header_, mending_.level));
    records_.write(std::move(writes_));
  }

 private:
  using Tag = queue::Tag;

  void load() {
    records_.each(index_, [this](std::string_view key, std::string_view value) {
      const auto tag = static_cast<Tag>(key[prefix_.size()]);
      const std::string_view rest = key.substr(prefix_.size() + 1);
      has_header_ |= tag == Tag::header;
      if (!is_index_hit_ || tag == Tag::header) old_.load(tag, rest, value);
      if (tag > Tag::member) queue::erase(writes_, std::string(key));
      if (queue::Segment segment; tag == Tag::segment && queue::decode(value, segment)) {
        const queue::Offset first = Reader(rest).be64();
        timed_[first + segment.marks.size() / 2] = first;
        times_.load(first, std::move(segment));
      }
    });
    // A sink's state describes its place in the queue, which is lost with the index.
    if (is_index_hit_ || !has_header_) {
      records_.each(under(key_of(prefix_, Tag::state)),
                    [this](std::string_view key, std::string_view) {
                      queue::erase(writes_, std::string(key));
                    });
    }
    for (const auto& [id, consumer] : old_.consumers()) {
      for (const queue::Claim& claim : consumer.claims) claimed_.insert(claim.offset);
    }
    header_ = old_.header();
    header_.next = header_.swept = 0;
    if (has_header_) return;
    // A group without members would end, and drop its messages.
    header_.route = {header_.birth = 1, old_.id().starts_with(topic::kShare)};
    header_.settings.ordered = !header_.route.declared;
  }

  /// Returns false if the block is of no use.
  bool add(queue::Offset first, std::string_view block) {
    queue::Append append;
    mqtt::PublicationView message;
    for (Reader in(block); !in.rest().empty() && mqtt::read_publication(in, message);)
      queue::add_message(append, message);
    const auto segment = timed_.upper_bound(first);
    const bool has_times = segment != timed_.end() && segment->second <= first;
    if (append.heads.empty() || first < header_.next || (old_.delays() && !has_times)) return false;
    if (old_.delays()) append.heads[0].expiry_ms = std::max<std::uint64_t>(times_.due_ms(first), 1);
    if (segments_.fresh() == 0) header_.head = first;
    header_.next = first;
    appended_ms_ = std::max(appended_ms_, has_times ? times_.appended_ms(first) : mending_.now_ms);
    segments_.append(append.heads, appended_ms_);
    for (queue::Offset one = first; one < header_.next && !is_index_hit_; ++one) {
      const bool is_done = !claimed_.contains(one) && !old_.backlog().has_waiting(one, one + 1);
      if (is_done && segments_.take_fresh(one)) segments_.release(one);
    }
    return true;
  }

  const Mending& mending_;
  const std::string& prefix_;
  Records& records_ = mending_.records;
  const inbox::Name name_ = inbox::name_of(prefix_);
  const store::Interval index_{prefix_, key_of(prefix_, Tag::recent)};
  const bool is_index_hit_ = !mending_.is_replayed && records_.is_hit(index_);
  // The queue as its surviving records describe it:
  queue::RecentNumbers no_recent_;
  queue::Queue old_{prefix_, queue::id_of_inbox(name_.client_id), no_recent_};
  bool has_header_ = false;
  std::set<queue::Offset> claimed_;
  queue::Header boundless_{
      .route = {}, .settings = {}, .next = queue::kNoOffset, .admission = {}, .counters = {}};
  queue::Segments times_{boundless_, old_.delays()};  // loaded whatever else is missing
  std::map<queue::Offset, queue::Offset> timed_;      // the beginning of each of those, by its end
  // The queue's new header and index:
  queue::Header header_;
  queue::Segments segments_{header_, old_.delays()};
  std::uint64_t appended_ms_ = 0;
  queue::Writes writes_;
};

}  // namespace

void close_holes_of_queue(const Mending& mending, const std::string& prefix) {
  QueueMender(mending, prefix).run();
}

}  // namespace skald::salvage
