#include "mqtt/broker/publishing/stand_ins.h"

#include "config/base/random.h"

namespace skald::broker {
namespace {

/// Receivers on other loops and nodes may ask a stand-in to pause long after its last message.
constexpr mqtt::TimeMs kKeepMs = 2 * ReceiverKind::kTimeoutMs;
constexpr mqtt::TimeMs kAgeMs = 1000;
/// The most messages of one tenant and origin in a round, so that the loop serves others, too.
constexpr std::size_t kStepsInRound = 256;

}  // namespace

void StandIns::Job::add(std::string_view topic) {
  topics.set(Random(mqtt::persistent_epoch({}, topic).node.value).next() % topics.size());
}

void StandIns::add(std::string_view tenant, Origin origin, Job job) {
  Group& group = groups_[{std::string(tenant), origin}];
  if (group.line == 0) group.line = ++last_number_;
  if (group.jobs.empty()) waiting_.push_back(&group);
  group.jobs.push_back(std::move(job));
  wake();
}

void StandIns::cancel(const std::string& tenant, Origin origin) {
  for (Job& job : groups_[{tenant, origin}].jobs) job.until_ms = 0;
}

void StandIns::submit(Publish&& publish, Settled settled) {
  session::Session& session = current_->session;
  const std::size_t lent = DeferredAck::credit_for(publish.publication.size_bytes());
  current_->last_topic = publish.publication.topic;
  publish.session = session.number;
  publish.line = current_line_;
  publish.completion = [this, number = session.number, lent,
                        settled = std::move(settled)](const PublishOutcome& outcome) {
    if (session::Session* stand_in = loop_.dispatch.find(number)) {
      loop_.dispatch.back_pressure().give_back(*stand_in, lent);
      loop_.settle_pressed(*stand_in);
    }
    settled(outcome);
  };
  loop_.dispatch.back_pressure().lend(session, lent);
  ingress_.submit(std::move(publish), &session);
  loop_.settle_pressed(session);
}

void StandIns::round() {
  if (!std::exchange(is_due_, false)) return;
  for (Group* group : waiting_) go_on(*group);
  end_burst();
  std::erase_if(waiting_, [](const Group* group) { return group->jobs.empty(); });
}

void StandIns::go_on(Group& group) {
  current_line_ = group.line;
  std::size_t steps = 0;
  Topics passed;  // those of the jobs that wait
  for (auto job = group.jobs.begin(); job != group.jobs.end();) {
    bool has_more = job->until_ms > loop_.now_ms;
    if (!has_more) job->step(nullptr);
    // Without the serve lease, this node's routes and records may be stale.
    if (has_more && lease_.may_act() && (job->topics & passed).none()) {
      StandIn* const stand_in = choose(group, job->topics);
      while (stand_in != nullptr && has_more && !stand_in->session.publish_blocked()) {
        if (++steps > kStepsInRound) return wake();
        has_more = job->step(&stand_in->session);
      }
    }
    if (has_more) passed |= job->topics;
    job = has_more ? std::next(job) : group.jobs.erase(job);
  }
}

/// Makes a stand-in the current one, and gives it the topics. Null if they must wait.
StandIns::StandIn* StandIns::choose(Group& group, const Topics& topics) {
  std::list<StandIn>& all = group.stand_ins;
  auto chosen = all.end();
  bool has_them = false;
  for (auto one = all.begin(); one != all.end(); ++one) {
    const bool has = (one->topics & topics).any();
    if (one->session.publish_blocked()) {
      if (has) return nullptr;
    } else if (has || chosen == all.end()) {
      chosen = one;
      has_them |= has;
    }
  }
  if (!has_them && all.size() < kMost && (chosen == all.end() || chosen->topics.any())) {
    chosen = all.emplace(all.end(), loop_.workspace);
    chosen->session.stand_in();
    loop_.dispatch.add(chosen->session, ++last_number_);
  }
  if (chosen == all.end()) return nullptr;
  all.splice(all.end(), all, chosen);
  chosen->topics |= topics;
  chosen->newer |= topics;
  chosen->used_ms = loop_.now_ms;
  if (current_ != &*chosen) end_burst();
  return current_ = &*chosen;
}

/// Charges the copies for other loops and nodes to the current stand-in.
void StandIns::end_burst() {
  if (current_ == nullptr) return;
  session::Session& session = std::exchange(current_, nullptr)->session;
  if (loop_.dispatch.has_batches()) loop_.send_batches(&session);
  if (!loop_.node.is_alone()) nodes_.burst_done(session);
}

void StandIns::tick() {
  wake();
  if (loop_.now_ms < aged_ms_ + kAgeMs) return;
  aged_ms_ = loop_.now_ms;
  for (auto at = groups_.begin(); at != groups_.end();) {
    Group& group = at->second;
    group.stand_ins.remove_if([this](StandIn& one) {
      if (one.session.publish_blocked()) return false;
      one.topics = std::exchange(one.newer, {});
      const bool is_over = one.used_ms + kKeepMs <= loop_.now_ms;
      if (is_over) loop_.dispatch.remove(one.session);
      return is_over;
    });
    at = group.stand_ins.empty() && group.jobs.empty() ? groups_.erase(at) : std::next(at);
  }
}

std::vector<StandIns::Wait> StandIns::waits() const {
  std::vector<Wait> all;
  for (const auto& [key, group] : groups_) {
    for (const StandIn& one : group.stand_ins) {
      if (one.session.publish_blocked())
        all.push_back({one.session, key.first, key.second, one.last_topic});
    }
  }
  return all;
}

}  // namespace skald::broker
