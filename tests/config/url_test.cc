// Tests which hosts and parts parse_url() finds.
#include "config/url.h"

#include <boost/test/unit_test.hpp>

namespace skald::config::url_test {
namespace {

std::string hosts_in(const std::string& text) {
  const std::optional<Url> url = parse_url(text);
  if (!url) return "refused";
  std::string all;
  for (const Endpoint& one : url->hosts) all += (all.empty() ? "" : " ") + to_string(one);
  return all;
}

BOOST_AUTO_TEST_SUITE(url)

BOOST_AUTO_TEST_CASE(the_hosts_are_those_to_which_the_library_connects) {
  const std::pair<const char*, const char*> cases[] = {
      {"ws://one/a@two", "one:0"},
      {"https://one@two:8/", "two:8"},
      {"http://[::1]:8?a@b", "[::1]:8"},
      {"postgresql://u:p@one,[::1]:5/d", "one:0 [::1]:5"},
      {"postgres://one/d?host=two,three&port=5", "two:5 three:5"},
      {"postgresql://one,two/d?hostaddr=,127.0.0.1", "one:0 127.0.0.1:0"},
      {"postgresql:///d", ":0"},
      {"kafkas://one,[::1]:5", "one:9092 [::1]:5"}};
  for (const auto& [text, hosts] : cases) BOOST_TEST(hosts_in(text) == hosts);
  for (const char* bad : {"one", "http://", "http://one:0", "http://one two", "kafka://",
                          "kafka://u@one", "postgresql://one:70000", "postgresql://one?unknown=1"})
    BOOST_TEST(hosts_in(bad) == "refused", bad);
}

BOOST_AUTO_TEST_CASE(the_other_parts_stay_as_they_are_written) {
  const Url url = *parse_url("https://u:p%21@one/a/../b?x&y=%21&y=2#z");
  BOOST_TEST(url.user + " " + url.password + " " + url.path == "u p%21 /a/../b");
  BOOST_TEST((url.parameter("x") == "" && url.parameter("y") == "%21" && !url.parameter("z")));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::config::url_test
