// Tests merging the partial answers that several actors and nodes give to one admin question.
#include "mqtt/operations/admin/operations/gathering.h"

#include <boost/test/unit_test.hpp>

#include "kv/timing.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/operations/trace_marks.h"

namespace skald::admin::gathering_test {
namespace {

constexpr NodeId kSelf{0xa1}, kOther{0xa2}, kThird{0xa3};

ClientInfo client(const std::string& id, bool connected) {
  ClientInfo seen;
  seen.name = {"default", id};
  seen.connected = connected;
  if (connected) seen.node = kSelf;
  return seen;
}

Clients clients(std::initializer_list<const char*> ids, bool connected = true) {
  Clients answer;
  for (const char* id : ids) answer.clients.push_back(client(id, connected));
  return answer;
}

std::string ids_of(const Answer& answer) {
  std::string ids;
  for (const ClientInfo& one : answer.get<Clients>().clients) ids += one.name.id;
  return ids;
}

ListClients first(std::uint64_t limit) {
  ListClients question;
  question.limit = limit;
  return question;
}

/// Returns the merged answer to `question`, given one partial answer from each actor.
Answer gathered(const Question& question, const std::vector<Answer>& parts) {
  Gatherings gatherings(kSelf);
  gatherings.begin(1, question, parts.size(), {}, 0);
  for (std::size_t actor = 0; actor < parts.size(); ++actor) {
    gatherings.heard(1, actor, {parts[actor], ""});
  }
  return gatherings.take_ready().answers.at(0).second;
}

BOOST_AUTO_TEST_SUITE(gathering)

BOOST_AUTO_TEST_CASE(a_page_has_the_first_rows_of_all_parts) {
  Answer whole = gathered(first(3), {clients({"d", "b"})});
  BOOST_TEST(ids_of(whole) == "bd");
  BOOST_TEST(!whole.get<Clients>().more);
  whole = gathered(first(3), {clients({"d", "b"}), clients({"a", "e", "c"})});
  BOOST_TEST(ids_of(whole) == "abc");
  BOOST_TEST(whole.get<Clients>().more);
}

BOOST_AUTO_TEST_CASE(a_connection_and_its_inbox_are_one_client) {
  Clients stored = clients({"a", "b"}, false);
  stored.clients[0].queued = 7;
  stored.clients[0].persistent = true;
  const Answer whole = gathered(first(10), {stored, clients({"a"})});
  BOOST_TEST(ids_of(whole) == "ab");
  const ClientInfo& a = whole.get<Clients>().clients[0];
  BOOST_TEST(a.connected);
  BOOST_TEST((a.node == kSelf));
  BOOST_TEST(a.queued == 7U);
  BOOST_TEST(a.persistent);
}

BOOST_AUTO_TEST_CASE(all_actors_and_nodes_are_awaited) {
  Gatherings gatherings(kSelf);
  gatherings.begin(5, first(0), 2, {kOther}, 0);
  BOOST_TEST(gatherings.take_ready().part_requests.size() == 2U);
  gatherings.heard(5, 0, {clients({"a"}), "1000"});  // the actor has more to scan
  auto ready = gatherings.take_ready();
  BOOST_REQUIRE(ready.part_requests.size() == 1U);
  BOOST_TEST(ready.part_requests[0].resume == "1000");
  gatherings.heard(5, 0, {clients({"b"}), ""});
  gatherings.heard(5, 1, {clients({"c"}), ""});
  BOOST_TEST(gatherings.take_ready().empty());
  gatherings.heard(5, kThird, clients({"x"}));  // ignored, because kThird was not asked
  gatherings.heard(5, kOther, clients({"d"}));
  ready = gatherings.take_ready();
  BOOST_REQUIRE(ready.answers.size() == 1U);
  BOOST_TEST(ready.answers[0].first == 5U);
  BOOST_TEST(ids_of(ready.answers[0].second) == "abcd");
  BOOST_TEST(ready.answers[0].second.get<Clients>().scope.silent.empty());
  BOOST_TEST(gatherings.size() == 0U);
}

BOOST_AUTO_TEST_CASE(a_list_without_a_scope_is_whole_or_refused) {
  Retained part;
  part.messages.emplace_back().topic = "a";
  BOOST_TEST(gathered(ListRetained{}, {part}).get<Retained>().messages.size() == 1U);
  Gatherings gatherings(kSelf);
  gatherings.begin(1, ListRetained{}, 1, {}, 0);
  gatherings.heard(1, 0, {part, "read"});
  gatherings.tick(timing::kGatherUs + 1);
  BOOST_TEST(gatherings.take_ready().answers.at(0).second.is<Refused>());
}

BOOST_AUTO_TEST_CASE(silent_nodes_are_named) {
  Gatherings gatherings(kSelf);
  gatherings.begin(1, first(0), 1, {kOther, kThird}, 0);
  gatherings.heard(1, 0, {clients({"a"}), ""});
  gatherings.heard(1, kThird, clients({"b"}));
  gatherings.tick(timing::kGatherUs);
  BOOST_TEST(gatherings.take_ready().answers.empty());
  gatherings.tick(timing::kGatherUs + 1);
  const auto ready = gatherings.take_ready();
  BOOST_REQUIRE(ready.answers.size() == 1U);
  BOOST_TEST(ids_of(ready.answers[0].second) == "ab");
  BOOST_TEST((ready.answers[0].second.get<Clients>().scope.silent == std::vector{kOther}));
  gatherings.heard(1, kOther, clients({"c"}));  // ignored, because it comes after the timeout
  BOOST_TEST(gatherings.take_ready().empty());
}

BOOST_AUTO_TEST_CASE(a_node_that_is_lost_is_not_awaited) {
  Gatherings gatherings(kSelf);
  gatherings.begin(1, first(0), 0, {kOther}, 0);
  gatherings.lost(kOther);
  const auto ready = gatherings.take_ready();
  BOOST_REQUIRE(ready.answers.size() == 1U);
  BOOST_TEST((ready.answers[0].second.get<Clients>().scope.silent == std::vector{kOther}));
}

Trace trace_of(NodeId node, std::uint64_t loop, std::uint64_t number, std::uint64_t at_ms) {
  Trace part;
  part.lines.emplace_back().at_ms = at_ms;
  TraceMarks mark;
  mark.set(node, loop, number);
  part.next = mark.text();
  return part;
}

BOOST_AUTO_TEST_CASE(a_trace_goes_on_from_where_each_loop_was) {
  ReadTrace question;
  TraceMarks before;
  before.set(kSelf, 0, 5);
  before.set(kOther, 0, 40);
  question.after = before.text();
  BOOST_TEST(gathered(question, {}).get<Trace>().next == question.after);
  const Answer whole =
      gathered(question, {trace_of(kSelf, 0, 8, 2000), trace_of(kSelf, 1, 3, 1000)});
  const Trace& trace = whole.get<Trace>();
  BOOST_REQUIRE(trace.lines.size() == 2U);
  BOOST_TEST(trace.lines[0].at_ms == 1000U);
  const TraceMarks after(trace.next);
  BOOST_TEST(after.of(kSelf, 0) == 8U);
  BOOST_TEST(after.of(kSelf, 1) == 3U);
  BOOST_TEST(after.of(kOther, 0) == 40U);  // unchanged, as kOther has not answered
  BOOST_TEST(after.of(kThird, 0) == 0U);
  for (const char* nonsense :
       {"", "_", "x", "a1", "a1.", "a1.0", "..", "a1.0.99999999999999999999"}) {
    BOOST_TEST(TraceMarks(nonsense).text() == "");
  }
}

BOOST_AUTO_TEST_CASE(a_command_is_done_when_one_has_done_it) {
  const Question question = Disconnect{{"default", "a"}};
  Answer whole = gathered(question, {Refused{}});
  BOOST_TEST(whole.get<Refused>().reason == "no such client is connected");
  whole = gathered(question, {Refused{}, Done{"closed"}, Refused{}});
  BOOST_TEST(whole.get<Done>().text == "closed");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::admin::gathering_test
