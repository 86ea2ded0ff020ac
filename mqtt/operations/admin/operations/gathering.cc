#include "mqtt/operations/admin/operations/gathering.h"

#include <iterator>

#include "kv/timing.h"
#include "mqtt/operations/admin/operations/descriptor.h"

namespace skald::admin {

namespace {

/// Adds `part` to `whole`. When all nodes are asked, those that are not responsible answer Refused,
/// and we ignore that. A real refusal is recognized by the prefix Refused::kNotDone.
void merge(Answer& whole, Answer part, const Question& question) {
  const Descriptor& descriptor = descriptor_of(question);
  if (descriptor.merge) {
    if (part.type() == whole.type()) descriptor.merge(whole, part, question);
  } else if (descriptor.handler.nodes != Handler::all || !part.is<Refused>() ||
             part.get<Refused>().reason.starts_with(Refused::kNotDone)) {
    whole = std::move(part);
  }
}

/// Returns the initial answer, into which the actors' parts are merged.
Answer nothing_of(const Question& question) {
  const Descriptor& descriptor = descriptor_of(question);
  if (!descriptor.merge) return Refused{descriptor.unanswered};
  Answer whole = descriptor.answer;
  // Merge an empty part, because some merge functions copy fields from the question into the
  // answer.
  merge(whole, descriptor.answer, question);
  return whole;
}

}  // namespace

void Gatherings::begin(std::uint64_t number, const Question& question, std::size_t actors,
                       std::set<NodeId> nodes, std::uint64_t now_us, bool is_part) {
  Gathering fresh{question, nothing_of(question), {}, std::move(nodes), {}, now_us, is_part};
  for (std::size_t actor = 0; actor < actors; ++actor) {
    fresh.actors.insert(actor);
    ready_.part_requests.push_back({number, actor, {}});
  }
  maybe_finish(open_.insert_or_assign(number, std::move(fresh)).first);
}

void Gatherings::heard(std::uint64_t number, std::size_t actor, Part part) {
  const auto found = open_.find(number);
  if (found == open_.end() || !found->second.actors.contains(actor)) return;
  merge(found->second.answer, std::move(part.answer), found->second.question);
  if (!part.resume.empty()) {
    ready_.part_requests.push_back({number, actor, std::move(part.resume)});
    return;
  }
  found->second.actors.erase(actor);
  maybe_finish(found);
}

void Gatherings::heard(std::uint64_t number, NodeId node, Answer part) {
  const auto found = open_.find(number);
  if (found == open_.end() || found->second.nodes.erase(node) == 0) return;
  // Without a merge, a refusal only says that the node is not responsible.
  if (part.is<Refused>() && descriptor_of(found->second.question).merge != nullptr)
    found->second.silent.push_back(node);
  merge(found->second.answer, std::move(part), found->second.question);
  maybe_finish(found);
}

void Gatherings::lost(NodeId node) {
  for (auto one = open_.begin(); one != open_.end();) {
    const auto next = std::next(one);
    if (one->second.nodes.erase(node) > 0) {
      one->second.silent.push_back(node);
      maybe_finish(one);
    }
    one = next;
  }
}

void Gatherings::tick(std::uint64_t now_us) {
  for (auto one = open_.begin(); one != open_.end();) {
    const auto next = std::next(one);
    if (now_us - one->second.since_us > timing::kGatherUs) finish(one);
    one = next;
  }
}

const Question* Gatherings::find(std::uint64_t number) const {
  const auto found = open_.find(number);
  return found == open_.end() ? nullptr : &found->second.question;
}

void Gatherings::maybe_finish(Open::iterator one) {
  if (one->second.actors.empty() && one->second.nodes.empty()) finish(one);
}

void Gatherings::finish(Open::iterator one) {
  Gathering& gathering = one->second;
  std::vector<NodeId> silent = std::move(gathering.silent);
  silent.insert(silent.end(), gathering.nodes.begin(), gathering.nodes.end());
  if (!gathering.actors.empty()) silent.push_back(self_);
  const Descriptor& descriptor = descriptor_of(gathering.question);
  auto* const refused = gathering.answer.get_if<Refused>();
  if (refused != nullptr && !silent.empty() && descriptor.handler.nodes == Handler::all)
    refused->reason += "; but a node has not answered (see `nodes`)";
  if (descriptor.set_scope && gathering.answer.type() == descriptor.answer.type())
    descriptor.set_scope(gathering.answer, {self_, std::move(silent)});
  if (descriptor.finish && !gathering.is_part)
    descriptor.finish(gathering.answer, gathering.question);
  ready_.answers.emplace_back(one->first, std::move(gathering.answer));
  open_.erase(one);
}

}  // namespace skald::admin
