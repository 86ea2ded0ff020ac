// Tests that each error in a `[[queue]]` table is reported with its location.
#include "config/queues.h"

#include <boost/test/unit_test.hpp>

#include "tests/config/load_text.h"

namespace skald::config::queues_test {
namespace {

std::string queue_table(const std::string& name, const std::string& more = "") {
  return "[[queue]]\nname = '" + name + "'\nfilter = 'jobs/#'\n" + more + "\n";
}

std::string letters_to(const std::string& name) {
  return "dead_letters = '" + name + "'\nmax_deliveries = 3";
}

BOOST_AUTO_TEST_SUITE(queues)

BOOST_AUTO_TEST_CASE(tenants_have_their_own_names_and_dead_letters_need_no_filter) {
  const auto loaded =
      testing::load_text(queue_table("a", letters_to("b")) + "[[queue]]\nname = 'b'\n" +
                         queue_table("a", "tenant = 'red'\nwhen_full = 'drop_oldest'"));
  BOOST_REQUIRE(loaded.ok());
  BOOST_TEST(filter_of(loaded->options.queues.at(1)) == "$dead-letters/b");
  BOOST_TEST((loaded->options.queues.at(2).when_full == WhenFull::drop_oldest));
}

BOOST_AUTO_TEST_CASE(mistakes) {
  const std::string named = "[[queue]]\nname = 'a'\n";
  const std::pair<std::string, std::string> cases[] = {
      {"[queue]\nname = 'a'", "1: queue: write [[queue]]"},
      {"[[queue]]\nfilter = 'a'", "1: [[queue]] name: must have"},
      {queue_table("a/b"), "2: [[queue]] name: must have"},
      {queue_table("a") + queue_table("a", "tenant = 'default'"), "6: [[queue]] name: another"},
      {queue_table("a", "tenant = 'a b'"), "4: [[queue]] tenant: must be"},
      {named, "1: [[queue]] filter: is missing"},
      {named + "filter = 'a/#/b'", "3: [[queue]] filter: has # before"},
      {named + "filter = '$SYS/#'", "3: [[queue]] filter: cannot be under $SYS"},
      {named + "filter = '$share/g/a'", "3: [[queue]] filter: cannot be a shared"},
      {named + "filter = '$oshare/g/a'", "3: [[queue]] filter: cannot be a shared"},
      {named + "filter = '$queue/a'", "3: [[queue]] filter: cannot be a shared"},
      {named + "filter = '" + std::string(200, '/') + "'", "3: [[queue]] filter: has too many"},
      {queue_table("a", "max_bytes = 8589934593"), "4: [[queue]] max_bytes = 8589934593: must be"},
      {queue_table("a", "dead_letters = 'sink:b'"), "4: [[queue]] dead_letters: cannot be a sink"},
      {queue_table("a", letters_to("a")), "4: [[queue]] dead_letters: must be another"},
      {queue_table("a", letters_to("b")) + queue_table("b", "tenant = 'red'"),
       "4: [[queue]] dead_letters: no [[queue]]"},
      {queue_table("a", letters_to("b")) + queue_table("b", letters_to("c")) +
           queue_table("c", letters_to("b")),
       "9: [[queue]] dead_letters: leads in a circle"},
      {queue_table("a") + queue_table("b") + "[tenant.default]\nTotalQueues = 1",
       "5: [[queue]] tenant: has more queues"}};
  for (const auto& [text, words] : cases) {
    const std::string error = testing::outcome(testing::from_file(text));
    BOOST_TEST(error.starts_with("node.toml:" + words), text << ": " << error);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::config::queues_test
