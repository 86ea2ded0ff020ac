#include "tests/sim/nodes/operator_requests.h"

#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/json.h"

namespace skald::sim {

void OperatorRequests::ask(admin::Question question, const admin::Reply& reply) {
  question.consent.yes = true;
  MqttNode& node = *shop_.cluster.nodes[random_.below(shop_.cluster.nodes.size())];
  if (!node.is_up()) return;
  const admin::Descriptor& operation = admin::descriptor_of(question);
  shop_.stage.history.log("# " + node.address + " is asked for " + operation.name);
  open_[++last_] = {operation.name, &node, node.view().epoch(), shop_.scheduler.now()};
  node.ask(question, {admin::Origin::socket, "the simulator"},
           [this, &operation, reply, number = last_](const admin::Answer& answer) {
             open_.erase(number);
             if (const auto* status = answer.get_if<admin::ClusterStatus>()) status_ = *status;
             if (!answer.is<admin::Refused>()) {
               ++answered_;
               const bool has_text = operation.view != nullptr || answer.is<admin::Done>();
               const std::string text = has_text ? operation.text_of(answer, status_) : "\n";
               shop_.expect(
                   (text.empty() || text.ends_with('\n')) && !admin::json_of(answer).empty(),
                   "operations", std::string(operation.name) + " cannot be shown");
             }
             if (reply) reply(answer);
           });
}

void OperatorRequests::ask_any_question(const std::string& client) {
  const auto is_question = [](const admin::Descriptor& one) {
    return one.role == config::Role::read || one.role == config::Role::watch;
  };
  const admin::Descriptor* operation = nullptr;
  while (operation == nullptr || !is_question(*operation))
    operation = &admin::descriptors()[random_.below(admin::descriptors().size())];
  constexpr const char* kNames[] = {"g", "dead", "s"};
  const std::map<std::string_view, std::string> texts = {
      {"client", client}, {"id", client},    {"name", kNames[random_.below(std::size(kNames))]},
      {"topic", "a/1"},   {"filter", "a/#"}, {"action", "publish"}};
  admin::Question question = operation->question;
  for (const admin::Parameter& one : operation->parameters(question)) {
    if (!one.required && random_.one_in(2)) continue;
    if (std::holds_alternative<std::string*>(one.value) && texts.contains(one.name))
      one.field().text() = texts.at(one.name);
    if (one.word == "--limit") one.field().number() = random_.between(1, 5);
  }
  ask(question);
}

void OperatorRequests::give_harmless_command() {
  switch (random_.below(6)) {
    case 0:
      return ask(admin::ReloadFiles{});
    case 1:
      return ask(admin::Scrub{});
    case 2: {
      admin::AddToken token;  // a role would shut out the clients that have none
      token.name = "unused" + std::to_string(random_.below(9));
      token.role = "read";
      return ask(token);
    }
    case 3: {
      admin::Ban ban;
      ban.kind = "client";
      ban.name = "stranger";
      ban.seconds = random_.below(3);
      return ask(ban);
    }
    default:
      return ask(admin::ShowStatus{}, [this](const admin::Answer&) { change_a_range(); });
  }
}

void OperatorRequests::change_a_range() {
  if (status_.ranges.empty()) return;
  const admin::RangeInfo& range = status_.ranges[random_.below(status_.ranges.size())];
  if (range.store == "inbox" && status_.ranges.size() < 10 && random_.one_in(3))
    return ask(admin::SplitRange{range.store, range.id, range.conf_ver, range.boundary_ver});
  if (range.voters.empty()) return;
  ask(admin::TransferLeader{range.store, range.id, range.conf_ver, range.boundary_ver,
                            range.voters[random_.below(range.voters.size())]});
}

std::size_t OperatorRequests::check_open() {
  constexpr Micros kLongest = 50 * kSecond;  // `skald ctl` gives up after a minute
  std::erase_if(open_, [](const auto& one) {
    return !one.second.node->is_up() || one.second.node->view().epoch() != one.second.epoch;
  });
  if (!open_.empty() && shop_.scheduler.now() > open_.begin()->second.since + kLongest)
    shop_.expect(false, "operations", std::string(open_.begin()->second.name) + " got no answer");
  return open_.size();
}

}  // namespace skald::sim
