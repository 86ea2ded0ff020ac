// Tests that each admin question has a complete descriptor that matches its struct.
#include "mqtt/operations/admin/operations/descriptor.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin::descriptor_test {
namespace {

BOOST_AUTO_TEST_SUITE(descriptor)

BOOST_AUTO_TEST_CASE(each_question_has_one_under_a_name_of_its_own) {
  for (const Descriptor& one : descriptors()) {
    BOOST_TEST(&descriptor_of(one.question) == &one, one.name);
    BOOST_TEST(find_descriptor(one.name) == &one, one.name);
  }
}

/// Only the fields that a question lists as parameters are sent to the node. To detect a forgotten
/// field, check that the parameters cover every 8-byte word of the struct.
BOOST_AUTO_TEST_CASE(all_fields_of_a_question_are_parameters) {
  for (const Descriptor& one : descriptors()) {
    Question question = one.question;
    std::set<std::string_view> names;
    std::set<std::uintptr_t> words;
    const auto cover = [&words, &consent = question.consent](auto* value) {
      const void* const at = value;
      if (at == &consent.dry_run || at == &consent.yes || at == &consent.plan) return;
      for (std::size_t i = 0; i < sizeof *value; ++i)
        words.insert((reinterpret_cast<std::uintptr_t>(value) + i) / 8);
    };
    for (const Parameter& parameter : one.parameters(question)) {
      BOOST_TEST(names.insert(parameter.name).second, one.name << " " << parameter.name);
      BOOST_TEST((one.help.empty() || *parameter.help != 0), one.name << " " << parameter.name);
      std::visit(cover, parameter.value);
    }
    with_operation(question, [&]<class Q>([[maybe_unused]] Q& own) {
      // The node sets these itself, and they never leave it.
      if constexpr (std::derived_from<Q, OneReceipt>) cover(&own.topics);
      if constexpr (std::derived_from<Q, CommandToMany>) {
        cover(&own.topics);
        cover(&own.has_more);
      }
      if constexpr (std::same_as<Q, EraseData>) cover(&own.is_by_tenant);
      if constexpr (std::same_as<Q, TryOnTraffic>) cover(&own.listeners);
      if constexpr (std::same_as<Q, CancelForAll>) cover(&own.clients);
      if constexpr (requires { own.token_name; }) cover(&own.token_name);
      // Its parameters are the keys of a table, which live in maps outside the struct.
      if (std::derived_from<Q, EditDefinition>) return;
      BOOST_TEST(words.size() == (std::is_empty_v<Q> ? 0 : (sizeof(Q) + 7) / 8), one.name);
    });
  }
}

BOOST_AUTO_TEST_CASE(answers_to_commands_of_the_command_line_have_a_view) {
  for (const Descriptor& one : descriptors()) {
    // Traces are shown by trace_view.h. An export is its text, and here that is empty.
    if (!one.is_typed() || one.answer.is<Trace>() || one.answer.is<Exported>()) continue;
    BOOST_TEST(one.text_of(one.answer, ClusterStatus{}).ends_with("\n"), one.name);
  }
}

BOOST_AUTO_TEST_CASE(the_node_completes_and_checks_a_question) {
  Question retained = ListRetained{};
  BOOST_REQUIRE(prepare(retained).ok());
  BOOST_TEST(retained.get<ListRetained>().tenant == "default");
  BOOST_TEST(retained.get<ListRetained>().filter == "#");
  Question clients = ListClients{"red", {}, {}, {{}, "a"}};
  BOOST_REQUIRE(prepare(clients).ok());
  BOOST_TEST(clients.get<ListClients>().after.tenant == "red");
  Question route = ShowRoute{{}, "a/#"};
  BOOST_TEST(prepare(route).error().message == "invalid topic name");
}

BOOST_AUTO_TEST_CASE(rates_of_queues_are_differences_of_their_counts) {
  Queues before;
  QueueInfo& jobs = before.queues.emplace_back();
  jobs.tenant = "red";
  jobs.name = "jobs";
  jobs.counts = {.appended = 10, .settled = 4, .returned = 9};
  Queues now = before;
  now.queues.front().counts = {.appended = 30, .settled = 10, .refused = 2};
  now.queues.emplace_back().name = "new";
  const Rows rows = {{"QUEUE", "WAITING", "IN/S", "OUT/S", "RETURNED/S", "REFUSED/S"},
                     {"red/jobs", "0", "10", "3", "0", "1"}};
  BOOST_TEST(rates_text(before, now, 2, {}) == table(rows));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::admin::descriptor_test
