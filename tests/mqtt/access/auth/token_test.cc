#include "mqtt/access/auth/token.h"

#include <rhonabwy.h>

#include <boost/test/unit_test.hpp>

#include "mqtt/access/auth/admission.h"
#include "mqtt/access/auth/authorizer.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/jwks_cache.h"
#include "tests/mqtt/access/auth/rights_of.h"

namespace skald::auth::token_test {
namespace {

const std::string kSecret = "0123456789abcdef0123456789abcdef";
constexpr std::uint64_t kNow = 1'700'000'000'000;

std::string text(char* made) {
  BOOST_REQUIRE(made != nullptr);
  std::string copy(made);
  r_free(made);
  return copy;
}

/// A key pair in JWK format.
struct Pair {
  explicit Pair(int type, unsigned int bits, const char* id = nullptr) {
    jwk_t* one = nullptr;
    jwk_t* two = nullptr;
    BOOST_REQUIRE_EQUAL(r_jwk_init(&one), RHN_OK);
    BOOST_REQUIRE_EQUAL(r_jwk_init(&two), RHN_OK);
    closed.reset(one);
    open.reset(two);
    BOOST_REQUIRE_EQUAL(r_jwk_generate_key_pair(one, two, type, bits, id), RHN_OK);
  }
  std::string published() const { return text(r_jwk_export_to_json_str(open.get(), 0)); }
  std::string pem() const {
    std::string out(4096, '\0');
    std::size_t size = out.size();
    BOOST_REQUIRE_EQUAL(
        r_jwk_export_to_pem_der(open.get(), R_FORMAT_PEM,
                                reinterpret_cast<unsigned char*>(out.data()), &size, 0),
        RHN_OK);
    out.resize(size);
    return out;
  }

  Json closed;
  Json open;
};

Json secret_key(const std::string& secret) {
  jwk_t* made = nullptr;
  BOOST_REQUIRE_EQUAL(r_jwk_init(&made), RHN_OK);
  const auto* bytes = reinterpret_cast<const unsigned char*>(secret.data());
  BOOST_REQUIRE_EQUAL(r_jwk_import_from_symmetric_key(made, bytes, secret.size()), RHN_OK);
  return Json(made);
}

std::string sign(const std::string& claims, jwa_alg algorithm, jwk_t* key, const char* id = nullptr,
                 const char* critical = nullptr) {
  jws_t* jws = nullptr;
  BOOST_REQUIRE_EQUAL(r_jws_init(&jws), RHN_OK);
  r_jws_set_alg(jws, algorithm);
  if (id != nullptr) r_jws_set_header_str_value(jws, "kid", id);
  if (critical != nullptr) r_jws_set_header_json_t_value(jws, "crit", parse_json(critical).get());
  r_jws_set_payload(jws, reinterpret_cast<const unsigned char*>(claims.data()), claims.size());
  std::string token = text(algorithm == R_JWA_ALG_NONE ? r_jws_serialize_unsecure(jws, nullptr, 0)
                                                       : r_jws_serialize(jws, key, 0));
  r_jws_free(jws);
  return token;
}

std::string sign(const std::string& claims) {
  return sign(claims, R_JWA_ALG_HS256, secret_key(kSecret).get());
}

TokenRulesRef rules(const std::string& keys, TokenRules::Options options = {}) {
  Result<KeySet> made = KeySet::of_file(keys);
  BOOST_REQUIRE_MESSAGE(made.ok(), (made.ok() ? "" : made.error().message));
  return std::make_shared<const TokenRules>(std::move(*made), std::move(options));
}

ConnectVerdict verdict_on(const TokenRulesRef& rules, const std::string& token) {
  return (*Directory::make({.tokens = rules}))
      ->verdict_on(JwksCache().check(*rules, token, 0, kNow));
}

std::string why(const TokenRulesRef& rules, const std::string& token) {
  const ConnectVerdict verdict = verdict_on(rules, token);
  BOOST_TEST((verdict.identity == nullptr) == (*verdict.why != '\0'));
  return verdict.why;
}

BOOST_AUTO_TEST_CASE(the_claimed_tenant_is_read_without_a_key) {
  const TokenRules rules({}, {});
  BOOST_TEST(rules.claimed_tenant("eyJ.eyJ0ZW5hbnQiOiJyZWQiLCJzdWIiOiI_Pz8-Pj4ifQ.x") == "red");
  for (const char* none : {"", "eyJ..", "eyJ.!.x", "eyJ.e30.x"})
    BOOST_TEST(rules.claimed_tenant(none).empty());
}

BOOST_AUTO_TEST_CASE(each_algorithm_with_its_own_key) {
  const Pair rsa(R_KEY_TYPE_RSA, 2048);
  const Pair p256(R_KEY_TYPE_EC, 256);
  const Pair p384(R_KEY_TYPE_EC, 384);
  const Json secret = secret_key(kSecret + kSecret);
  struct Case {
    jwa_alg algorithm;
    jwk_t* key;
    std::string check;
  };
  const Case cases[] = {
      {R_JWA_ALG_HS256, secret.get(), kSecret + kSecret + "\n"},
      {R_JWA_ALG_HS512, secret.get(), kSecret + kSecret},
      {R_JWA_ALG_RS256, rsa.closed.get(), rsa.published()},
      {R_JWA_ALG_RS512, rsa.closed.get(), R"({"keys": [)" + rsa.published() + "]}"},
      {R_JWA_ALG_ES256, p256.closed.get(), p256.published()},
      {R_JWA_ALG_ES384, p384.closed.get(), p384.published()},
  };
  for (const Case& one : cases) {
    const std::string token = sign(R"({"sub": "bob"})", one.algorithm, one.key);
    BOOST_TEST(TokenRules::looks_like_token(token));
    for (const Case& other : cases) {
      const bool same = one.key == other.key;
      const std::string expected = same ? "" : "the token is not signed with a known key";
      BOOST_TEST(why(rules(other.check), token) == expected);
    }
  }
}

BOOST_AUTO_TEST_CASE(unsigned_and_confused_tokens) {
  const Pair rsa(R_KEY_TYPE_RSA, 2048);
  const std::string claims = R"({"sub": "bob"})";
  const TokenRulesRef by_secret = rules(kSecret);
  BOOST_TEST(why(by_secret, sign(claims, R_JWA_ALG_NONE, nullptr)) ==
             "the token is damaged or not signed");
  // An attacker uses the public key, which everybody has, as an HMAC secret.
  const std::string pem = rsa.pem();
  const TokenRulesRef by_rsa = rules(pem);
  BOOST_TEST(why(by_rsa, sign(claims, R_JWA_ALG_RS256, rsa.closed.get())) == "");
  BOOST_TEST(why(by_rsa, sign(claims, R_JWA_ALG_HS256, secret_key(pem).get())) ==
             "the token is not signed with a known key");
  BOOST_TEST(why(by_rsa, sign(claims, R_JWA_ALG_PS256, rsa.closed.get())) ==
             "the token's algorithm is not accepted");
  std::string changed = sign(claims);
  const std::size_t dot = changed.find('.');
  changed.replace(dot + 1, 4, "eyJh");
  BOOST_TEST(why(by_secret, changed) != "");
  BOOST_TEST(why(by_secret, "eyJ.x.y") == "the token is damaged or not signed");
  BOOST_TEST(why(by_secret, "") == "the token is damaged or not signed");
}

/// A token must not be verified with a key that is embedded in the token itself.
BOOST_AUTO_TEST_CASE(keys_inside_a_token) {
  const Pair stranger(R_KEY_TYPE_EC, 256);
  const Pair ours(R_KEY_TYPE_EC, 256);
  jws_t* jws = nullptr;
  BOOST_REQUIRE_EQUAL(r_jws_init(&jws), RHN_OK);
  r_jws_set_alg(jws, R_JWA_ALG_ES256);
  r_jws_set_header_json_t_value(jws, "jwk", stranger.open.get());
  const std::string claims = R"({"sub": "eve"})";
  r_jws_set_payload(jws, reinterpret_cast<const unsigned char*>(claims.data()), claims.size());
  const std::string token = text(r_jws_serialize(jws, stranger.closed.get(), 0));
  r_jws_free(jws);
  BOOST_TEST(why(rules(ours.published()), token) == "the token is not signed with a known key");
}

BOOST_AUTO_TEST_CASE(ids_and_extensions) {
  const Pair one(R_KEY_TYPE_EC, 256, "one");
  const Pair two(R_KEY_TYPE_EC, 256, "two");
  const TokenRulesRef both =
      rules(R"({"keys": [)" + one.published() + "," + two.published() + "]}");
  const std::string claims = R"({"sub": "bob"})";
  BOOST_TEST(why(both, sign(claims, R_JWA_ALG_ES256, two.closed.get(), "two")) == "");
  BOOST_TEST(why(both, sign(claims, R_JWA_ALG_ES256, two.closed.get(), "one")) != "");
  BOOST_TEST(why(both, sign(claims, R_JWA_ALG_ES256, two.closed.get(), "one", R"(["x"])")) ==
             "the token has extensions that are not known");
}

BOOST_AUTO_TEST_CASE(keys_without_an_id_serve_tokens_that_have_one) {
  const Pair rsa(R_KEY_TYPE_RSA, 2048);
  const Pair curve(R_KEY_TYPE_EC, 256);
  const TokenRulesRef both = rules("# two keys\n" + rsa.pem() + curve.pem());
  const std::string claims = R"({"sub": "bob"})";
  BOOST_TEST(why(both, sign(claims, R_JWA_ALG_RS256, rsa.closed.get(), "2026-a")) == "");
  BOOST_TEST(why(both, sign(claims, R_JWA_ALG_ES256, curve.closed.get(), "2026-b")) == "");
  BOOST_TEST(why(rules(kSecret), sign(claims, R_JWA_ALG_HS256, secret_key(kSecret).get(), "x")) ==
             "");
}

BOOST_AUTO_TEST_CASE(keys_from_an_address) {
  const Pair one(R_KEY_TYPE_EC, 256, "one");
  const Pair two(R_KEY_TYPE_EC, 256, "two");
  const TokenRules no_file(KeySet(), {});
  JwksCache cache;
  std::uint64_t now = 1000;
  const auto check = [&](const Pair& pair, const char* id) {
    const std::string token = sign(R"({"sub": "bob"})", R_JWA_ALG_ES256, pair.closed.get(), id);
    return cache.check(no_file, token, now, kNow).result;
  };
  const auto serve = [&](long status, const std::string& keys) {
    BOOST_REQUIRE(cache.take_fetch(now));
    BOOST_TEST(!cache.take_fetch(now));  // only one fetch at a time
    return cache.fetched(status, R"({"keys": [)" + keys + "]}", now).ok();
  };
  cache.set_url("https://issuer.example/keys");
  // The keys have not been fetched yet, so the result is a temporary failure instead of a denial.
  BOOST_TEST((check(one, "one") == ServiceResult::failed));
  BOOST_TEST(serve(200, one.published()));
  BOOST_TEST((check(one, "one") == ServiceResult::allow));
  BOOST_TEST((check(two, "one") == ServiceResult::deny));
  BOOST_TEST(!cache.take_fetch(now));
  // The issuer has a new key.
  BOOST_TEST((check(two, "two") == ServiceResult::failed));
  BOOST_TEST(serve(200, one.published() + "," + two.published()));
  BOOST_TEST((check(two, "two") == ServiceResult::allow));
  // Invented key ids cause at most one fetch per kPauseMs.
  BOOST_TEST((check(two, "three") == ServiceResult::deny));
  BOOST_TEST(!cache.take_fetch(now + JwksCache::kPauseMs));
  // A failed fetch keeps the old keys. The next key set replaces them; symmetric keys in it are
  // ignored.
  now += JwksCache::kRefreshMs;
  BOOST_TEST(!serve(503, ""));
  BOOST_TEST((check(one, "one") == ServiceResult::allow));
  BOOST_TEST((check(two, "three") == ServiceResult::failed));
  BOOST_TEST(!cache.take_fetch(now));
  now += JwksCache::kPauseMs;
  BOOST_TEST(!serve(0, ""));
  BOOST_TEST(cache.failing_ms() == JwksCache::kPauseMs);
  now += JwksCache::kPauseMs;
  const std::string secret = text(r_jwk_export_to_json_str(secret_key(kSecret).get(), 0));
  BOOST_TEST(serve(200, secret + R"(, {"kty": "unknown"}, )" + two.published()));
  BOOST_TEST(cache.size() == 1U);
  BOOST_TEST(cache.failing_ms() == 0U);
  BOOST_TEST((check(one, "one") != ServiceResult::allow));
  BOOST_TEST((check(two, "two") == ServiceResult::allow));
  cache.set_url("https://other.example/keys");
  BOOST_TEST((check(two, "two") == ServiceResult::failed));
}

BOOST_AUTO_TEST_CASE(claims_decide) {
  const std::string kBadName = "the tenant or user of the login is not a valid name";
  const TokenRulesRef any = rules(kSecret);
  const TokenRulesRef strict = rules(kSecret, {.issuer = "us", .audience = "mqtt"});
  struct Case {
    const TokenRulesRef& rules;
    std::string claims;
    std::string why;
  };
  const Case cases[] = {
      {any, R"({"sub": "bob", "exp": 1700000001})", ""},
      {any, R"({"sub": "bob", "exp": 1700000000})", "the token has expired"},
      {any, R"({"sub": "bob", "exp": "soon"})", "the login's expiry time is invalid"},
      {any, R"({"sub": "bob", "exp": -1})", "the login's expiry time is invalid"},
      {any, R"({"sub": "bob", "nbf": 1700000030})", ""},
      {any, R"({"sub": "bob", "nbf": 1700000090})", "the token is not valid yet"},
      {any, R"({"tenant": "home"})", "the token names no user"},
      {any, R"({"sub": 7})", "the token names no user"},
      {any, R"({"sub": "bob", "tenant": "a/b"})", kBadName},
      {any, R"({"sub": "bob", "tenant": 42})", kBadName},
      {any, R"({"sub": "bob", "tenant": ["home"]})", kBadName},
      {any, R"({"sub": "bob", "tenant": ""})", kBadName},
      {any, R"({"sub": "bob", "tenant": false})", kBadName},
      {any, R"({"sub": "bob", "tenant": null})", kBadName},
      {any, R"({"sub": "bob", "acl": null})", "the acl is null, and the user has no rules"},
      {any, R"({"sub": "bob", "exp": null})", "the login's expiry time is invalid"},
      {any, R"({"sub": "bob", "nbf": null})", "the token's start time (nbf) is invalid"},
      {any, R"({"sub": "bob", "nbf": 0})", ""},
      {any, R"({"sub": "bob", "nbf": "now"})", "the token's start time (nbf) is invalid"},
      {any, R"({"sub": "bob", "acl": 7})", "the permissions of the login (acl) cannot be read"},
      {any, R"({"sub": "bob", "acl": {"publish": ["a"]}})",
       "the permissions of the login (acl) cannot be read"},
      {any, "[]", "the token holds no claims"},
      {any, "text", "the token holds no claims"},
      {strict, R"({"sub": "bob", "aud": "mqtt"})", "the token is from another issuer"},
      {strict, R"({"sub": "bob", "iss": "us"})", "the token is for another audience"},
      {strict, R"({"sub": "bob", "iss": "us", "aud": "mqtt"})", ""},
      {strict, R"({"sub": "bob", "iss": "us", "aud": ["web", "mqtt"]})", ""},
  };
  for (const Case& one : cases) {
    BOOST_TEST_CONTEXT(one.claims) { BOOST_TEST(why(one.rules, sign(one.claims)) == one.why); }
  }
  const ConnectVerdict bob =
      verdict_on(any, sign(R"({"sub": "team/bob", "tenant": "home", "exp": 1700000005.5})"));
  BOOST_REQUIRE(bob.identity != nullptr);
  BOOST_TEST(bob.identity->tenant == "home");
  BOOST_TEST(bob.identity->user == "team/bob");
  BOOST_TEST(bob.lasts_ms == 5500U);
}

BOOST_AUTO_TEST_CASE(keys_that_are_refused) {
  const Pair pair(R_KEY_TYPE_EC, 256);
  const std::string closed = text(r_jwk_export_to_json_str(pair.closed.get(), 0));
  const std::string public_text =
      "looks like a public key or its address, but is neither PEM nor a valid JWK set";
  std::string bare = pair.pem();
  bare = bare.substr(bare.find('\n'), bare.find("-----END") - bare.find('\n'));
  std::erase(bare, '\n');
  struct Case {
    std::string keys;
    std::string error;
  };
  const Case cases[] = {
      {"", "is empty"},
      // A public key or a URL must never be taken as an HMAC secret, because anybody could then
      // sign tokens.
      {bare, public_text},
      {*from_base64(bare), public_text},
      {"ssh-rsa " + kSecret + " issuer", public_text},
      {"https://issuer.example.org/realms/home/certs", public_text},
      {"short", "a secret must have 32 bytes at least: make one with `openssl rand -hex 32`"},
      {closed, "holds a private key: give Skald the public one only"},
      {R"({"keys": []})", "holds no key for HS, RS or ES algorithms"},
      {"-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n",
       "holds a block in PEM format that is no valid PUBLIC KEY or CERTIFICATE"},
      {R"({"keys": [)" + pair.published() + ",]}", public_text},
      {"[" + pair.published() + "]", public_text},
  };
  for (const Case& one : cases) {
    const auto made = KeySet::of_file(one.keys);
    BOOST_REQUIRE(!made.ok());
    BOOST_TEST(made.error().message == one.error);
  }
}

BOOST_AUTO_TEST_CASE(tokens_in_a_directory) {
  const auto made = Directory::make({.tokens = rules(kSecret)});
  BOOST_REQUIRE(made.ok());
  const Directory& directory = **made;
  const Origin here{.address = "127.0.0.1", .loopback = true};
  codec::Connect connect;
  BOOST_TEST((examine(directory, connect, here).outcome == Admission::Outcome::refuse));
  connect.password = sign(R"({"sub": "bob"})");
  BOOST_TEST((examine(directory, connect, here).outcome == Admission::Outcome::check_token));
  const IdentityRef bob = verdict_on(directory.tokens(), *connect.password).identity;
  BOOST_TEST(!directory.is_stale(*bob, false));
  BOOST_TEST((*Directory::make({}))->is_stale(*bob, true));
  BOOST_TEST(directory.resolve("default", "bob").exists());
}

bool may(const std::string& acl, Action action, std::string_view topic,
         std::optional<AccessList> list = std::nullopt) {
  Authorizer authorizer;
  authorizer.set_directory(
      *Directory::make({.access_list = std::move(list), .tokens = rules(kSecret), .version = 1}));
  const std::string claims = R"({"sub": "bob", "acl": )" + acl + "}";
  Access access{.identity = verdict_on(rules(kSecret), sign(claims)).identity, .rights = {}};
  BOOST_REQUIRE(access.identity != nullptr);
  return allows(authorizer, access, action, "dev1", topic);
}

BOOST_AUTO_TEST_CASE(permissions_as_lists) {
  const std::string acl =
      R"({"pub": ["up/${clientid}", "x/${other}"], "sub": ["down/${username}/#"],
          "all": ["both"]})";
  BOOST_TEST(may(acl, Action::publish, "up/dev1"));
  BOOST_TEST(!may(acl, Action::publish, "up/dev2"));
  BOOST_TEST(!may(acl, Action::publish, "down/bob/1"));
  BOOST_TEST(may(acl, Action::subscribe, "down/bob/+"));
  BOOST_TEST(may(acl, Action::receive, "down/bob/1"));
  BOOST_TEST(!may(acl, Action::subscribe, "down/#"));
  BOOST_TEST(may(acl, Action::publish, "both"));
  BOOST_TEST(may(acl, Action::subscribe, "both"));
}

BOOST_AUTO_TEST_CASE(literal_permissions) {
  const std::string room = R"([{"permission": "allow", "action": "all", "topic": "eq room/#"}])";
  BOOST_TEST(!may(room, Action::publish, "room/door"));
  BOOST_TEST(may(room, Action::subscribe, "room/#"));
  BOOST_TEST(!may(room, Action::subscribe, "room/door"));
  BOOST_TEST(may(room, Action::receive, "room/door"));
  const std::string not_all = R"([{"permission": "deny", "action": "all", "topic": "eq #"},
                                  {"permission": "allow", "action": "all", "topic": "#"}])";
  BOOST_TEST(!may(not_all, Action::subscribe, "#"));
  BOOST_TEST(may(not_all, Action::subscribe, "room/#"));
  BOOST_TEST(may(not_all, Action::receive, "room/door"));
  BOOST_TEST(may(not_all, Action::publish, "room/door"));
  const std::string names =
      R"({"pub": ["a/%c", "b/%u", "eq c/${clientid}", "eq d/%c"], "sub": null})";
  for (const char* topic : {"a/%c", "b/%u", "c/${clientid}", "d/%c"}) {
    BOOST_TEST(may(names, Action::publish, topic), topic);
  }
  for (const char* topic : {"a/dev1", "b/bob", "c/dev1", "d/dev1"}) {
    BOOST_TEST(!may(names, Action::publish, topic), topic);
  }
}

BOOST_AUTO_TEST_CASE(permissions_in_order) {
  const std::string acl = R"([
      {"permission": "allow", "action": "all", "topic": "a/open"},
      {"permission": "deny", "action": "publish", "topic": "a/#"},
      {"permission": "allow", "action": "publish", "topic": "b", "retain": false},
      {"permission": "deny", "action": "subscribe", "topic": "c", "qos": [2]},
      {"permission": "allow", "action": "all", "topic": "+/+"}])";
  BOOST_TEST(may(acl, Action::publish, "a/open"));
  BOOST_TEST(!may(acl, Action::publish, "a/other"));
  BOOST_TEST(may(acl, Action::subscribe, "a/other"));
  BOOST_TEST(!may(acl, Action::publish, "b"));
  BOOST_TEST(!may(acl, Action::subscribe, "c"));
  BOOST_TEST(may(acl, Action::publish, "d/e"));
  BOOST_TEST(!may(acl, Action::publish, "d"));
  // If none of the token's rules covers a topic, the ACL file decides.
  AccessList list;
  list.everyone = {.dialect = Dialect::pattern_lines, .publish = {{.filter = "d"}}};
  BOOST_TEST(may(acl, Action::publish, "d", list));
  BOOST_TEST(!may(acl, Action::publish, "a/other", list));
  BOOST_TEST(!may(R"({"pub": ["x"]})", Action::publish, "d", list));
}

}  // namespace
}  // namespace skald::auth::token_test
