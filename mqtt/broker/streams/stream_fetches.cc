#include "mqtt/broker/streams/stream_fetches.h"

#include <utility>

#include "mqtt/state/queue/names.h"

namespace skald::broker {

StreamFetches::Source::Source(StreamFetches& fetches, std::string tenant, std::string name,
                              const stream::Layout& layout, stream::Scan::Options options,
                              std::function<void()> heard)
    : scan(layout, std::move(options)),
      tenant_(std::move(tenant)),
      name_(std::move(name)),
      heard_(std::move(heard)),
      fetches_(fetches),
      scans_(fetches.scans_.of(tenant_)),
      buffers_(fetches.buffers_.of(tenant_)),
      own_bytes_(sizeof(Source) + scan.filter().size() +
                 scan.cursors().size() * sizeof(stream::Cursor)) {
  scans_.add(own_bytes_);
}

StreamFetches::Source::~Source() {
  scans_.remove(own_bytes_);
  buffers_.remove(buffer_bytes_);
  fetches_.buffer_bytes_ -= buffer_bytes_;
}

void StreamFetches::recount(Source& source) {
  const std::size_t before = std::exchange(source.buffer_bytes_, source.scan.memory());
  source.buffers_.remove(before);
  source.buffers_.add(source.buffer_bytes_);
  buffer_bytes_ += source.buffer_bytes_ - before;
}

void StreamFetches::ask(const SourceRef& source, bool retries) {
  recount(*source);
  std::vector<stream::Cursor>& cursors = source->scan.cursors();
  for (std::size_t i = 0; i < cursors.size(); ++i) {
    std::optional<stream::Fetch> fetch = source->scan.wanted_by(cursors[i], retries);
    if (!fetch) continue;
    const bool is_small = fetch->waits || fetch->max_bytes == 0;
    tenant::Pool::Holder& holder = is_small ? waiting_.of(source->tenant_) : source->buffers_;
    if (holder.room() == 0) {
      cursors[i].is_postponed = true;
      continue;
    }
    cursors[i].is_asked = true;
    const std::size_t reserved =
        sizeof(inbox::StreamQuestion) + fetch->filter.size() + (is_small ? 0 : fetch->max_bytes);
    holder.add(reserved);
    const std::uint64_t number = ++last_number_ << 8 | loop_.index;
    open_[number] = {source, i, &holder, reserved};
    loop_.ready.inbox.emplace_back(inbox::StreamQuestion{
        {loop_.node.epoch, number},
        {source->tenant_,
         queue::inbox_of(stream::partition_id(source->name_, cursors[i].partition()))},
        std::move(*fetch)});
  }
}

void StreamFetches::hear(const inbox::StreamAnswer& answer) {
  if (answer.requester.epoch != loop_.node.epoch) return;
  const auto found = open_.extract(answer.requester.session);
  if (!found) return;
  const Open& open = found.mapped();
  open.holder->remove(open.reserved);
  const SourceRef source = open.source.lock();
  if (!source) return;
  stream::Cursor& cursor = source->scan.cursors()[open.cursor];
  if (answer.fetched.was_overtaken && source->scan.follows())
    ++loop_.stats.of(source->tenant_).overtaken;
  cursor.hear(answer.fetched);
  recount(*source);
  source->heard_();
}

}  // namespace skald::broker
