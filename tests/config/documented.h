// Checks the generated tables in docs/. Each table stands between two markers in its page.
#pragma once

#include <boost/test/unit_test.hpp>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

namespace skald::config::testing {

/// Checks that `page` contains `table` between the markers called `name`. With UPDATE_GOLDEN=1,
/// writes the table there instead.
inline void check_documented(const std::string& page, const std::string& name,
                             const std::string& table) {
  const std::string path = std::string(SKALD_SOURCE_ROOT) + "/docs/reference/" + page;
  std::stringstream read;
  read << std::ifstream(path).rdbuf();
  std::string text = read.str();
  const std::string begins = "<!-- " + name + ": begin -->\n";
  const std::size_t begin = text.find(begins);
  const std::size_t end = text.find("<!-- " + name + ": end -->");
  BOOST_REQUIRE(begin != std::string::npos);
  BOOST_REQUIRE(end != std::string::npos);
  const std::size_t from = begin + begins.size();
  if (std::getenv("UPDATE_GOLDEN") != nullptr) {
    std::ofstream(path) << text.replace(from, end - from, table);
    return;
  }
  BOOST_TEST((text.substr(from, end - from) == table),
             "run ./dev test config with UPDATE_GOLDEN=1, and commit docs/reference/" + page);
}

}  // namespace skald::config::testing
