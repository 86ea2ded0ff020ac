#include "mqtt/broker/publishing/backfills.h"

#include <algorithm>
#include <set>

#include "config/base/random.h"
#include "config/keys.h"
#include "config/sinks.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/connectors/sink/sparkplug_topic.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/stream/start.h"

namespace skald::broker {

struct Backfills::Job {
  Order order;
  Done done;
  Histories::Query query;
  bool decodes_sparkplug = false;
  dist::QueueReceiver queue;
  dist::QueueReceiver stream;
  Page page{};
  queue::Fill fill{};  // from the queue's last answer
  std::vector<queue::Append> appends{};
  std::uint64_t bytes = 0;  // of the copies in `appends`; see Publish::bytes_in()
  Grant grant{};

  /// Ends the call without moving on.
  void wait_for(std::string what) const {
    constexpr std::uint64_t kAskAgainMs = 100;
    done(Page{.stream = page.stream,
              .until_ms = page.until_ms,
              .waits_for = std::move(what),
              .pause_ms = kAskAgainMs,
              .next = order.after});
  }
  void wait_for_queue() const { wait_for("room in " + queue_holder(queue.queue)); }
  void fail(queue::Answer::Result result) const {
    done(Error{result == queue::Answer::Result::fenced
                   ? "this node has lost its cluster; try again"
                   : queue_holder(queue.queue) + " is deleted, or cannot take so large a message"});
  }
  /// Below level 5, a stream has kept no stamps. Such a message gets the same in every backfill.
  queue::Stamp stamp_by_place(const stream::Cursor& at) const {
    constexpr std::uint16_t kNotLive = 0x800;
    const std::uint64_t of_stream = mqtt::persistent_epoch(query.tenant, page.stream).node.value ^
                                    Random(stream.layout.birth).next();
    return {.id_bits = of_stream + at.offset(),
            .time_us = at.front().info.stamp_ms * 1000 + at.offset() % 1000,
            .id_prefix = static_cast<std::uint16_t>(kNotLive | at.partition())};
  }
  void move_on(const Histories::Page& read) {
    page.more = read.more;
    page.next = query.until + "/" + read.next();
  }
};

void Backfills::run(const config::SinkOptions& sink, Order order, Done done) {
  const config::QueueOptions wanted = config::queue_of(sink);
  const std::string tenant(config::tenant_of(wanted));
  const dist::QueueReceiver* const found = loop_.dispatch.declared(tenant, wanted.name);
  if (found == nullptr)
    return done(Error{"the sink " + sink.name + " has no queue yet; `problems` tells why"});
  const dist::QueueReceiver queue = *found;
  const Histories::Query query{
      .tenant = tenant, .filter = std::string(queue.topics()), .stream = order.stream, .limit = 1};
  const Result<const dist::QueueReceiver*> stream = choose(query);
  if (!stream) return done(stream.error());
  const auto job = std::make_shared<Job>(Job{std::move(order), std::move(done), query,
                                             config::decodes_sparkplug(sink), queue, **stream});
  job->page.stream = queue::name_in(job->stream.queue);
  const std::string& after = job->order.after;
  if (after.empty()) return begin(job);

  const std::size_t slash = after.find('/');
  const auto until_ms = stream::time_of(std::string_view(after).substr(0, slash), 0, {});
  if (!until_ms || slash >= after.size() - 1)
    return job->done(Error{"after must be the `next` of a page of a backfill"});
  job->query.until = after.substr(0, slash);
  job->query.after = after.substr(slash + 1);
  job->page.until_ms = *until_ms;
  if (job->order.dry_run) return read(job);
  std::erase_if(in_progress_, [](const auto& one) { return one.second.expired(); });
  if (!in_progress_.emplace(sink.name, job).second)
    return job->wait_for("another backfill of this sink");
  when_it_fits(job, &Backfills::read);
}

/// Streams may reach back differently, so it does not guess.
Result<const dist::QueueReceiver*> Backfills::choose(const Histories::Query& query) {
  std::set<std::string_view> covering;
  for (const dist::QueueReceiver* one : loop_.dispatch.streams(query.tenant)) {
    if (auth::covers(one->topics(), query.filter)) covering.insert(queue::name_in(one->queue));
  }
  if (covering.size() <= 1 || !query.stream.empty()) return histories_.choose(query);
  std::string names;
  for (const std::string_view name : covering) names.append(names.empty() ? "" : ", ").append(name);
  return Error{"several streams keep " + config::quoted(query.filter) + ": " + names +
               "; choose one with --stream"};
}

// -- the first call

void Backfills::begin(const JobRef& job) {
  const WallTime wall = loop_.node.shared.wall_time();
  const Order& order = job->order;
  const auto since_ms = stream::time_of(order.since, loop_.now_ms, wall);
  const auto until_ms =
      stream::time_of(order.until.empty() ? "latest" : order.until, loop_.now_ms, wall);
  if (!since_ms || !until_ms) {
    return job->done(
        Error{std::string(since_ms ? "until" : "since") + " must be " + stream::kTimeWords});
  }
  if (*since_ms > loop_.now_ms) return job->done(Error{"since must be in the past"});
  job->page.until_ms = wall.of(std::min(*until_ms, loop_.now_ms + 1));
  job->query.until = stream::text_of_time(job->page.until_ms);
  if (!auth::covers(job->stream.topics(), job->query.filter)) {
    job->page.notes.push_back("the stream " + job->page.stream + " keeps only " +
                              config::quoted(job->stream.topics()));
  }
  Histories::Query query = job->query;
  query.since = order.since;
  query.take = [](const stream::Cursor&) { return false; };
  const auto located = [this, job, since = wall.of(*since_ms)](const Result<Histories::Page>& at) {
    if (!at) return job->done(at.error());
    job->move_on(*at);
    since == 0 ? job->done(job->page) : note_oldest(job, since, at->was_overtaken);
  };
  histories_.read(query, located, &job->stream);
}

/// Each partition erases by itself, so one may lack messages that are newer than the oldest of all.
void Backfills::note_oldest(const JobRef& job, std::uint64_t since_ms, bool has_erased) {
  const auto found = [job, since_ms, has_erased](const Result<Histories::Page>& oldest) {
    if (!oldest) return job->done(oldest.error());
    const std::string stream = "the stream " + job->page.stream;
    std::vector<std::string>& notes = job->page.notes;
    if (oldest->rows.empty()) {
      if (!oldest->more) notes.push_back(stream + " is empty");
    } else if (const auto at_ms = oldest->rows[0].message->info().stamp_ms; at_ms > since_ms) {
      notes.push_back(stream + " has nothing before " + stream::text_of_time(at_ms));
    } else if (has_erased) {
      notes.push_back("a partition of " + stream + " may have erased messages of that time");
    }
    job->done(job->page);
  };
  histories_.read(
      {.tenant = job->query.tenant, .filter = std::string(job->stream.topics()), .limit = 1}, found,
      &job->stream);
}

// -- a page

/// Asks the queue how full it is. A page does so before it is read, and again before it is sent.
void Backfills::when_it_fits(const JobRef& job, void (Backfills::*then)(const JobRef&)) {
  calls_.call(job->query.tenant, job->queue.queue, appends_.begin(job->queue.incarnation),
              [this, job, then](const queue::Answer& answer) {
                if (!answer.fill) return job->fail(answer.result);
                const queue::Fill& fill = job->fill = *answer.fill;
                if (fill.bytes >= kBacklogBytes || fill.bytes + job->bytes > fill.max_bytes / 2)
                  return job->wait_for_queue();
                (this->*then)(job);
              });
}

void Backfills::read(const JobRef& job) {
  Histories::Query query = job->query;
  query.take = [this, job](const stream::Cursor& cursor) { return take(*job, cursor); };
  const auto filled = [this, job](const Result<Histories::Page>& read) {
    if (!read) return job->done(read.error());
    Page& page = job->page;
    job->move_on(*read);
    if (read->was_overtaken) {
      page.notes.push_back("the stream " + page.stream +
                           " has erased messages before the backfill reached them");
    }
    if (job->appends.empty()) return job->done(page);
    if (job->bytes > job->fill.max_bytes / 2) {
      return job->done(Error{"the message of " + stream::text_of_time(page.first_ms) +
                             " needs over half of the sink's max_bytes; raise that"});
    }
    if (job->order.rate != 0) page.pause_ms = page.messages * 1000 / job->order.rate;
    when_it_fits(job, &Backfills::append);
  };
  histories_.read(query, filled, &job->stream);
}

/// Returns false if the page is full.
bool Backfills::take(Job& job, const stream::Cursor& cursor) {
  constexpr std::uint64_t kPagesPerSecond = 4;  // with a rate
  const mqtt::PublicationView& message = cursor.front();
  Page& page = job.page;
  if (message.info.expiry_ms != 0 && message.info.expiry_ms <= loop_.now_ms) {  // [MQTT-3.3.2-5]
    ++page.expired;
    return true;
  }
  if (const auto topic = sink::SparkplugTopic::parse(message.topic);
      job.decodes_sparkplug && topic && topic->kind != sink::SparkplugTopic::Kind::other) {
    ++page.sparkplug;
    return true;
  }
  if (!job.order.dry_run) {
    const queue::Stamp stamp = cursor.stamp() ? *cursor.stamp() : job.stamp_by_place(cursor);
    const std::uint64_t bytes = job.bytes + message.size_bytes() + job.query.tenant.size() +
                                queue::kEnvelopeBytes + stamp.client_id.size() + stamp.user.size();
    const bool is_full = bytes > std::min(kPageBytes, job.fill.max_bytes / 8) ||
                         (job.order.rate != 0 && page.messages >= job.order.rate / kPagesPerSecond);
    if (is_full && page.messages > 0) return false;
    job.bytes = bytes;
    add_copy(job, message, stamp);
  }
  const std::uint64_t at_ms = message.info.stamp_ms;
  page.first_ms = page.messages++ == 0 ? at_ms : std::min(page.first_ms, at_ms);
  page.last_ms = std::max(page.last_ms, at_ms);
  return true;
}

void Backfills::add_copy(Job& job, mqtt::PublicationView copy, const queue::Stamp& stamp) {
  mqtt::PublicationInfo& info = copy.info;
  std::string properties;
  queue::put_envelope(properties, stamp, info);
  copy.properties = properties.append(copy.properties);
  copy.tenant = job.query.tenant;
  info.stamp_ms = loop_.now_ms;
  info.qos = codec::QoS::at_least_once;
  info.marks = queue::kUnmarked;
  if (job.appends.empty() || queue::is_full(job.appends.back()))
    job.appends.push_back(appends_.begin(job.queue.incarnation));
  queue::add_message(job.appends.back(), copy);
}

/// The tenant's room is judged as for an operator's publish, but a page never passes through.
void Backfills::append(const JobRef& job) {
  const std::string& tenant = job->query.tenant;
  mqtt::PublicationView any;
  any.tenant = tenant;
  const Demand demand{.publication = any,
                      .rules = rules_of(Origin::client),
                      .queues = job->page.messages,
                      .queue_bytes = job->bytes};
  const Verdict verdict = loop_.accounts.admit(demand, job->grant, [&](const Grant& grant) {
    const bool has_share = grant.covers(queue::Kind::sink, job->fill.bytes + job->bytes,
                                        job->fill.messages + job->page.messages);
    return Verdict{has_share ? Verdict::Step::admit : Verdict::Step::wait};
  });
  if (verdict.refusal && verdict.refusal->kind == Refusal::Kind::final)
    return job->done(Error{verdict.refusal->why + "; a low --rate makes the pages smaller"});
  if (!verdict.admits())
    return job->wait_for(verdict.refusal ? "room: " + verdict.refusal->why
                                         : "room in " + tenant_holder(tenant));

  // If live messages have filled the queue meanwhile, the whole page is sent again.
  const auto worst = std::make_shared<queue::Answer>();
  const QueueCalls::Done answered = QueueCalls::after(job->appends.size(), [job, worst] {
    if (worst->result != queue::Answer::Result::done) return job->fail(worst->result);
    worst->left_out.empty() ? job->done(job->page) : job->wait_for_queue();
  });
  const auto heard = [worst, answered](const queue::Answer& answer) {
    if (answer.result != queue::Answer::Result::done || !answer.left_out.empty()) *worst = answer;
    answered();
  };
  for (queue::Append& one : std::exchange(job->appends, {}))
    calls_.call(tenant, job->queue.queue, std::move(one), heard);
}

}  // namespace skald::broker
