#include "config/shared_keys.h"

#include <boost/test/unit_test.hpp>

#include "config/key_claim.h"

namespace skald::config::shared_keys_test {
namespace {

using enum PskFormat;

BOOST_AUTO_TEST_CASE(files_of_keys) {
  const std::string bad_hex = "f:1: the key must be 1 to 512 bytes in hex, as psk_format says";
  const std::string bad_name = "f:1: the identity must be 1 to 255 bytes of printable text";
  const struct {
    PskFormat format;
    std::string file;
    std::string result;  // the key of "a", or the error
  } kCases[] = {
      {hex, "a:30313233343536373839616263646566", "0123456789abcdef"},
      {hex, "# b\n\n a : 4A4b \r\n", "JK"},
      {hex, "a:00141", std::string("\0\1A", 3)},
      {hex,
       "\xEF\xBB\xBF"
       "a:41\na:b:42",
       "A"},
      {hex, "#a:41", ""},
      {hex, "a:" + std::string(1024, '4'), std::string(512, 'D')},
      {text, "a:4142\r\n", "4142"},
      {text, "a: b:# ", " b:# "},
      {hex, "a:" + std::string(1025, '4'), bad_hex},
      {hex, "a:0x41", bad_hex},
      {hex, "a:-1", bad_hex},
      {hex, "a:", bad_hex},
      {text, "a:", "f:1: the key must be 1 to 512 bytes"},
      {text, ":k", bad_name},
      {text, "\xFF:k", bad_name},
      {text, std::string(256, 'a') + ":k", bad_name},
      {text, "\nsecret", "f:2: must be identity:key"},
      {text, "a:1\na:2", "f:2: an earlier line has the same identity"},
  };
  for (const auto& one : kCases) {
    const auto keys = SharedKeys::parse("f", one.file, one.format);
    BOOST_TEST((keys ? std::string(keys->key_of("a")) : keys.error().message) == one.result,
               one.file);
  }
}

BOOST_AUTO_TEST_CASE(a_claim_counts_only_if_its_key_was_used) {
  const auto keys = std::make_shared<const SharedKeys>(*SharedKeys::parse("f", "a:1\nb:2", text));
  KeyClaim claim(keys);
  BOOST_TEST(!claim.accept(true));
  BOOST_TEST(claim.offer("a") == "1");
  BOOST_TEST(!claim.accept(false));
  BOOST_TEST(claim.identity().empty());
  BOOST_TEST(claim.offer("stranger").empty());
  BOOST_TEST(!claim.accept(true));
  claim.offer("b");
  BOOST_TEST(claim.accept(true));
  BOOST_TEST(claim.offer("a").empty());
  BOOST_TEST(claim.identity() == "b");
  BOOST_TEST(keys.use_count() == 1);
  BOOST_TEST(!claim.why_untrusted(*keys));
  for (const char* file : {"a:2", "b:3"})
    BOOST_TEST(claim.why_untrusted(*SharedKeys::parse("f", file, text)));
}

}  // namespace
}  // namespace skald::config::shared_keys_test
