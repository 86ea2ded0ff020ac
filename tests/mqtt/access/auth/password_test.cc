#include "mqtt/access/auth/password.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/access/auth/base64.h"

namespace skald::auth::password_test {
namespace {

using Match = PasswordHash::Match;

/// Argon2 parameters that make hashing fast. They are too weak for real use.
constexpr Argon2Cost kCheap{.memory_kib = 64, .passes = 1, .lanes = 1};
constexpr std::string_view kSalt = "sixteen bytes ok";

// Hashes of the password "sesame" made by other tools. The first two come from mosquitto_passwd
// 2.0.11, with and without `-H sha512`. The third comes from libargon2.
constexpr std::string_view kForeign[] = {
    "$6$e4DI8FLDXpXldb/"
    "R$NZW8C7x7v2P6oyjKYkZnP5ul5eccIEVAM+cPnMRTZFoiozmVhmXM3JhfRcfj4g0GV3amcs8rvQ/7AQrxp/TZ6g==",
    "$7$101$HsBAvOGMPSTEsNsY$"
    "KpsDxtx9iwYTQJoJoMJ7P1W2CeqAt4YWsqkHTigBwsKQTDCvkBOdYncgB4IfdA7enG0xvynhbXcQ9rjMncsnow==",
    "$argon2id$v=19$m=256,t=2,p=2"
    "$c2l4dGVlbiBieXRlcyBvaw$foeGkAPMcBMeNhwdoPv9qUTR8VDcxyryFa5xivtGQmw",
};

BOOST_AUTO_TEST_CASE(a_long_salt_is_read_whole_or_refused) {
  const auto with_salt = [](std::size_t size) {
    return "$7$101$" + std::string(size, 'A') + "$" + std::string(86, 'A') + "==";
  };
  const Result<PasswordHash> read = PasswordHash::parse(with_salt(1200));
  BOOST_TEST((read.ok() && read->text() == with_salt(1200)));
  BOOST_TEST(!PasswordHash::parse(with_salt(4000)).ok());
}

BOOST_AUTO_TEST_CASE(the_longest_hash_is_still_valid_with_padding) {
  const Result<PasswordHash> read =
      PasswordHash::parse("$7$101$" + std::string(1954, 'A') + "$" + std::string(86, 'A'));
  BOOST_TEST((read.ok() && PasswordHash::parse(read->text()).ok()));
}

BOOST_AUTO_TEST_CASE(hashes_of_other_programs) {
  for (const std::string_view text : kForeign) {
    BOOST_TEST_CONTEXT(text) {
      const Result<PasswordHash> hash = PasswordHash::parse(text);
      BOOST_REQUIRE(hash.ok());
      BOOST_TEST((hash->matches("sesame") == Match::yes));
      BOOST_TEST((hash->matches("sesame ") == Match::no));
      BOOST_TEST((hash->matches("") == Match::no));
      BOOST_TEST(hash->text() == text);
    }
  }
}

BOOST_AUTO_TEST_CASE(what_is_made_can_be_read) {
  for (const std::string_view password :
       {std::string_view("p\0q", 3), std::string_view("x"), std::string_view("pa$$:w\xc3\xb6rd"),
        std::string_view()}) {
    for (const bool argon : {true, false}) {
      const Result<PasswordHash> made = argon ? PasswordHash::argon2id(password, kSalt, kCheap)
                                              : PasswordHash::pbkdf2(password, kSalt, 10);
      BOOST_REQUIRE(made.ok());
      const Result<PasswordHash> read = PasswordHash::parse(made->text());
      BOOST_REQUIRE(read.ok());
      BOOST_TEST((*read == *made));
      BOOST_TEST((read->matches(password) == Match::yes));
      BOOST_TEST((read->matches(std::string(password) + "x") == Match::no));
    }
  }
  const auto one = PasswordHash::argon2id("x", kSalt, kCheap);
  const auto other = PasswordHash::argon2id("x", "another salt 16b", kCheap);
  BOOST_TEST(one->text() != other->text());
}

BOOST_AUTO_TEST_CASE(what_is_no_hash) {
  const std::string salt = base64(kSalt, false);
  const std::string hash = base64(std::string(32, 'h'), false);
  const std::string long_hash = base64(std::string(64, 'h'), true);
  const std::string bad[] = {
      "",
      "sesame",
      "$",
      "$$$$$$",
      "$5$" + salt + "$" + long_hash,
      "$argon2d$v=19$m=64,t=1,p=1$" + salt + "$" + hash,
      "$argon2id$v=16$m=64,t=1,p=1$" + salt + "$" + hash,
      "$argon2id$v=19$m=64,t=1$" + salt + "$" + hash,
      "$argon2id$v=19$m=64,t=0,p=1$" + salt + "$" + hash,
      "$argon2id$v=19$m=64,t=1,p=99$" + salt + "$" + hash,
      "$argon2id$v=19$m=4,t=1,p=1$" + salt + "$" + hash,
      "$argon2id$v=19$m=4294967296,t=1,p=1$" + salt + "$" + hash,
      "$argon2id$v=19$m=1048577,t=1,p=1$" + salt + "$" + hash,
      "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$",
      "$argon2id$v=19$m=64,t=1,p=1$$" + hash,
      "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + hash + "$",
      "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + base64("short", false),
      "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$!!!!" + hash,
      "$7$0$" + salt + "$" + long_hash,
      "$7$-1$" + salt + "$" + long_hash,
      "$7$99999999999$" + salt + "$" + long_hash,
      "$7$101$" + salt + "$",
      "$7$101$$" + long_hash,
      "$7$101$" + salt + "$" + hash,
      "$6$" + salt + "$" + hash,
      "$6$" + salt,
      "$2b$",
      "$2b$03$" + std::string(53, 'e'),
      "$2b$17$" + std::string(53, 'e'),
      "$2x$10$" + std::string(53, 'e'),
      "$2b$10$" + std::string(52, 'e'),
      "$2b$10$" + std::string(53, '!'),
      "$salted-",
      "$salted-sha256$" + salt + "$",
      "$salted-sha512$" + salt + "$" + hash,
      "$salted-md4$" + salt + "$" + hash,
      "$pbkdf2-sha256$" + salt + "$" + hash,
      "$pbkdf2-sha256$1$" + salt + "$",
      "$pbkdf2-sha256$0$" + salt + "$" + hash,
      "$pbkdf2-sha256$5000001$" + salt + "$" + long_hash,
  };
  for (const std::string& text : bad) {
    BOOST_TEST_CONTEXT(text) {
      const Result<PasswordHash> hash_read = PasswordHash::parse(text);
      BOOST_REQUIRE(!hash_read.ok());
      // The error never echoes the input.
      BOOST_TEST((text.size() < 8 || hash_read.error().message.find(text.substr(text.size() / 2)) ==
                                         std::string::npos));
    }
  }
  BOOST_TEST((PasswordHash().matches("") == Match::failed));  // an empty hash matches nothing
}

BOOST_AUTO_TEST_CASE(base64_both_ways) {
  // These are the test vectors of RFC 4648 section 10.
  const std::pair<std::string_view, std::string_view> cases[] = {{"", ""},
                                                                 {"f", "Zg=="},
                                                                 {"fo", "Zm8="},
                                                                 {"foo", "Zm9v"},
                                                                 {"foob", "Zm9vYg=="},
                                                                 {"fooba", "Zm9vYmE="},
                                                                 {"foobar", "Zm9vYmFy"}};
  for (const auto& [plain, text] : cases) {
    BOOST_TEST(base64(plain, true) == text);
    BOOST_TEST(from_base64(text).value_or("?") == plain);
    const std::string unpadded = base64(plain, false);
    BOOST_TEST(!unpadded.contains('='));
    BOOST_TEST(from_base64(unpadded).value_or("?") == plain);
  }
  for (const std::string_view bad : {"Z", "Zg=", "Z===", "Zg==Zg==", "Zh==", "Z g=", "Zm9v\n",
                                     "    Zm9v", "====", "A", "AA-_", "AA=A"}) {
    BOOST_TEST(!from_base64(bad).has_value());
  }
}

}  // namespace
}  // namespace skald::auth::password_test
