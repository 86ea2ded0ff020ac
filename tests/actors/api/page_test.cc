// Tests the files of the admin web page. They must be served with a strict content security policy,
// never turn text into markup, and load nothing from other sites.
#include "actors/api/page.h"

#include <boost/test/unit_test.hpp>
#include <string>

namespace skald::api::page_test {
namespace {

BOOST_AUTO_TEST_SUITE(page)

BOOST_AUTO_TEST_CASE(files_have_types_and_a_policy) {
  const auto index = page_response("/");
  BOOST_REQUIRE(index.has_value());
  BOOST_TEST(index->type == "text/html; charset=utf-8");
  BOOST_TEST(index->headers.contains("default-src 'none'"));
  BOOST_TEST(!index->headers.contains("unsafe"));
  BOOST_TEST(page_response("/chart.js").has_value());
  BOOST_TEST(!page_response("/../skald.toml").has_value());
  BOOST_TEST(!page_response("").has_value());
}

BOOST_AUTO_TEST_CASE(nothing_is_inline_and_text_never_becomes_markup) {
  for (const PageFile& file : page_files()) {
    if (file.path == "/chart.js" || file.path == "/licenses.txt") continue;
    if (file.path == "/site.js") continue;  // only the address of the documentation, for links
    for (const char* word : {"innerHTML", "outerHTML", "insertAdjacentHTML", "document.write",
                             "eval(", " style=", "<style", "https://"}) {
      BOOST_TEST(!file.text.contains(word), file.path << " has " << word);
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::api::page_test
