#include "mqtt/access/auth/scram.h"

#include <gsasl.h>

#include <boost/test/unit_test.hpp>

#include "mqtt/access/auth/login_scheduler.h"

namespace skald::auth::scram_test {
namespace {

/// A SCRAM client. It uses GNU SASL like the server, but shares no state with it.
class Client {
 public:
  Client(const std::string& name, const std::string& password) {
    BOOST_REQUIRE_EQUAL(gsasl_init(&library_), GSASL_OK);
    BOOST_REQUIRE_EQUAL(gsasl_client_start(library_, "SCRAM-SHA-256", &session_), GSASL_OK);
    gsasl_property_set(session_, GSASL_AUTHID, name.c_str());
    gsasl_property_set(session_, GSASL_PASSWORD, password.c_str());
  }
  ~Client() {
    gsasl_finish(session_);
    gsasl_done(library_);
  }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  int step(const std::string& data) {
    char* out = nullptr;
    std::size_t size = 0;
    const int result = gsasl_step(session_, data.data(), data.size(), &out, &size);
    answer = out == nullptr ? std::string() : std::string(out, size);
    gsasl_free(out);
    return result;
  }

  std::string answer;

 private:
  Gsasl* library_ = nullptr;
  Gsasl_session* session_ = nullptr;
};

DirectoryRef users() {
  std::vector<Account> accounts;
  const auto add = [&accounts](const std::string& name, const PasswordHash& hash) {
    accounts.push_back({.origin = name,
                        .login = name,
                        .identity = *make_identity(name, "", hash),
                        .password = hash,
                        .rules = std::nullopt});
  };
  add("bob", *PasswordHash::scram("s\u00e9same", "0123456789abcdef", 4096));
  add("old", *PasswordHash::pbkdf2("sesame", "salt", 1));
  const auto made = Directory::make({.accounts = std::move(accounts), .seed = 7});
  BOOST_REQUIRE(made.ok());
  return *made;
}

using Result = ScramLogin::Result;

Result log_in(const std::string& name, const std::string& password, std::string* salt = nullptr) {
  const ScramLibrary library;
  ScramLogin login(library, users());
  Client client(name, password);
  BOOST_TEST(client.step("") == GSASL_NEEDS_MORE);
  BOOST_REQUIRE((login.step(client.answer) == Result::more));
  if (salt != nullptr) *salt = login.answer().substr(login.answer().find(",s="));
  BOOST_TEST(client.step(login.answer()) == GSASL_NEEDS_MORE);
  const Result result = login.step(client.answer);
  // The client also verifies the server's signature.
  if (result == Result::proved) BOOST_TEST(client.step(login.answer()) == GSASL_OK);
  BOOST_TEST(login.name() == name);
  return result;
}

BOOST_AUTO_TEST_CASE(right_and_wrong_passwords) {
  BOOST_TEST((log_in("bob", "s\u00e9same") == Result::proved));
  BOOST_TEST((log_in("bob", "sesame") == Result::refused));
}

/// If the user is unknown or has no SCRAM keys, the login must fail in the same way as with a wrong
/// password.
BOOST_AUTO_TEST_CASE(names_without_keys) {
  std::string one;
  std::string two;
  BOOST_TEST((log_in("old", "sesame", &one) == Result::refused));
  BOOST_TEST((log_in("nobody", "sesame", &one) == Result::refused));
  BOOST_TEST((log_in("nobody", "sesame", &two) == Result::refused));
  BOOST_TEST(one == two);
  BOOST_TEST(one.contains(",i=4096"));
}

BOOST_AUTO_TEST_CASE(damaged_steps) {
  const ScramLibrary library;
  for (const std::string& first : {std::string(), std::string("hello"), std::string("n,,n=bob"),
                                   std::string("p=tls-unique,,n=bob,r=x"), std::string(70'000, 'n'),
                                   std::string("n,,n=bob,r=\0x", 13)}) {
    ScramLogin login(library, users());
    BOOST_TEST((login.step(first) != Result::proved));
    BOOST_TEST((login.step("c=biws,r=x,p=AAAA") == Result::refused));
  }
}

BOOST_AUTO_TEST_CASE(salts_do_not_tell_which_users_exist) {
  const auto directory = [](int count, std::uint64_t seed) {
    std::vector<Account> accounts;
    for (int i = 0; i < count; ++i) {
      const std::string name = "u" + std::to_string(i);
      const PasswordHash hash =
          *PasswordHash::scram("x", std::string(40, 's') + name.back(), 1 + i);
      accounts.push_back({name, name, *make_identity(name, i == 0 ? "home" : "", hash), hash, {}});
    }
    return *Directory::make({.accounts = std::move(accounts), .seed = seed});
  };
  const DirectoryRef here = directory(20, 1);
  const DirectoryRef other_node = directory(20, 2);
  const DirectoryRef one_more = directory(21, 1);
  int changed = 0;
  for (int i = 0; i < 200; ++i) {
    const std::string name = i < 20 ? "u" + std::to_string(i) : "nobody" + std::to_string(i);
    const auto salt = [](const DirectoryRef& users, const std::string& login) {
      return users->scram_keyring().find(login).keys.salt;
    };
    BOOST_TEST(salt(here, name).size() == 41U);
    BOOST_TEST(salt(here, name) == salt(other_node, name));
    BOOST_TEST(salt(here, name) == salt(here, "default/" + name));
    BOOST_TEST(salt(here, name) != salt(here, "home/" + name));
    changed += salt(here, name) != salt(one_more, name) ? 1 : 0;
  }
  BOOST_TEST(changed < 60);
  BOOST_TEST(here->scram_keyring().find("u0").account != nullptr);
  BOOST_TEST(here->scram_keyring().find("default/u0").account == nullptr);
  BOOST_TEST(here->scram_keyring().find("default/u1").account != nullptr);
}

/// Stored SCRAM keys can also verify a plain password from CONNECT.
BOOST_AUTO_TEST_CASE(keys_as_a_password_hash) {
  const auto made = PasswordHash::scram("pencil", "0123456789abcdef", 4096);
  BOOST_REQUIRE(made.ok());
  BOOST_TEST((made->matches("pencil") == PasswordHash::Match::yes));
  BOOST_TEST((made->matches("pencils") == PasswordHash::Match::no));
  const auto read = PasswordHash::parse(made->text());
  BOOST_REQUIRE(read.ok());
  BOOST_TEST((*read == *made));
  for (const char* wrong : {"SCRAM-SHA-256$", "SCRAM-SHA-256$0:AAAA$AAAA:AAAA",
                            "SCRAM-SHA-256$4096:AAAA$AAAA:AAAA", "SCRAM-SHA-256$4096$AAAA$AAAA"}) {
    BOOST_TEST(!PasswordHash::parse(wrong).ok());
  }
}

/// Uses the keys of the example in RFC 7677 section 3.
BOOST_AUTO_TEST_CASE(keys_of_the_rfc) {
  const auto made = PasswordHash::parse(
      "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ=="
      "$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
  BOOST_REQUIRE(made.ok());
  BOOST_TEST((made->matches("pencil") == PasswordHash::Match::yes));
}

BOOST_AUTO_TEST_CASE(guesses_by_exchange_are_limited) {
  LoginScheduler scheduler({.max_failures_user = 3, .max_failures_address = 3}, 7,
                           std::string(32, 'k'), [](std::string_view) { return true; });
  std::uint64_t last = 0;
  const auto take = [&](bool proved) {
    scheduler.take({.id = ++last,
                    .name = "default/bob",
                    .tenant = "default",
                    .known = true,
                    .address = "192.0.2.1",
                    .proved = proved},
                   1000);
    const auto answers = scheduler.answers();
    BOOST_REQUIRE_EQUAL(answers.size(), 1U);
    return answers.front().result;
  };
  for (int i = 0; i < 3; ++i) BOOST_TEST((take(false) == LoginResult::no));
  BOOST_TEST((take(true) == LoginResult::limited));  // even with a correct proof
}

}  // namespace
}  // namespace skald::auth::scram_test
