#include "mqtt/access/auth/stored_hash.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/mosquitto_files.h"

namespace skald::auth::stored_hash_test {
namespace {

using Match = PasswordHash::Match;

const std::string kPassword = "Tulip-42";
/// Hashes of that password, with the level that they need.
const std::pair<std::uint32_t, std::string> kVectors[] = {
    // go-auth's pw
    {4,
     "PBKDF2$sha512$100000$gVIPB7xOdP9UXz0phNBKxQ==$3QaCJjnxOLxPRd42ueWLFaWCbe7Tj/1OuRzGCP15Lt"
     "z9Um8jtAGSzdjPs2oG1OIFgrl2Yme+MwgXaUPqtQJ7xQ=="},
    // the same, SHA-256
    {4, "PBKDF2$sha256$1000$UjHvZH0Jbj6CYvaPaYHDZg==$uav+l+9Mo7AOQ2j2s++6zbUobM/YxcNau25cSKPoHHM="},
    // Django 6.1.4, default
    {0,
     "pbkdf2_sha256$1500000$Efl5q98scvJiRgfvSFhXKx$7RwVRaMdnzMq5DTPdOI0uM/0DNU2nJs+0iCOujER4J8"
     "="},
    // Django
    {0,
     "argon2$argon2id$v=19$m=102400,t=2,p=8$b0tmNk43WmRVNkk3R2l1N1F6UTFyNA$iBuy0Lfp6Q8tIdHkaQa"
     "4hXNTFZbFNoj2JNu4s7p8yDs"},
    // Django
    {4, "bcrypt_sha256$$2b$12$g6HzwC88k.5sHiO42FViGur3m0ayydjlB4g8vY0CCfGBMcgAqdfby"},
    // Django
    {4,
     "scrypt$16384$q7BJM7qwQn39vU9nBK3shv$8$5$mSW5GqHu2JUeV4JnScDNvjmmnaXySkhlMsmBiEDkhuJnESlr"
     "jgiB/v+s7FY62FG22oDMFc3Yr8mbF8hpuEuo/g=="},
    // Werkzeug 3.1.9, default
    {4,
     "scrypt:32768:8:1$UwXx11wOlKfHrMva$517da132e0d0d472f4c39fd8f67b45170c311727c6826025585024"
     "14034af42cdc9609ea07b1f89f92c0168bd617a44a3dde875baa82ad358b3fe052fd77b14c"},
    // Werkzeug
    {0,
     "pbkdf2:sha256:1000000$QyvqyK99CB6IATXb$33ca77a149ce9555fc58d585fea88150335f4d004473e9086"
     "9ab49de0ab63677"},
    // ASP.NET Core 10, default
    {0, "AQAAAAIAAYagAAAAEILaJvGJNM0FDCGPotXURhWPYQ03DY9ivGvqsk7rZj1Lojc0083auXuF+YNnLQ68Og=="},
    // the same, version 2
    {0, "AIX/jIELoGjnm7OwaSY2/GplVphCjCWFcSW8XmAbw4fjvOppeHbfml0ILIUYTggbrQ=="},
    // Spring Security 6.5.5, default
    {0, "{bcrypt}$2a$10$af5HqWNTSPbN0fert8F7SuJQ.PO/eFISTGFTs0VHvaKokeo8D4RX."},
    // Spring
    {0,
     "{pbkdf2@SpringSecurity_v5_8}fb37da34c2380c7c870ab7d65dfd1e4385f5fa9f010e2cb64d1116cd7a9a"
     "082aaa86dd47fa4c724bdaf9f779d40d84a9"},
    // Rails 6.1
    {0, "$2a$12$7gEFJYmmOJf2mhDcmurMHOsAVFbbmGyMELBKcLC7fpvEk0leX8vX6"},
    // pgcrypto 15, as for VerneMQ
    {0, "$2a$06$QAw5uLyUqHkCF45hzdrQlOhRVF.upKY7e2PiMpLSuLrnO7t6jfbAy"},
    // MariaDB 10.11, PASSWORD()
    {4, "*20F32773EF8C004AE18ADD0B07FBCC0222B018F4"},
    // passlib 1.10
    {0, "$pbkdf2-sha256$29000$1ed5DGTjZDLRUHLqP43m6Q$cBgN9LikVy.1b3/RZQZ0vX5K9Ml17gpN6RU0cf9ySh0"},
    // passlib, as crypt(3)
    {4,
     "$6$cCVMS4ja1th9dzQu$CDC1e9WbmGnxWsTPUMsEXgg3K8b41zn8HsvFhfIolgLsHwZokS8H4E6Sn0OY5An4KLaC"
     "7icwXwxfLatH9pP1P0"},
    // go-auth, with the salt as text
    {4, "PBKDF2$sha256$1000$UjHvZH0Jbj6CYvaP$S2NEt12S1DyKcAxleaXzaPwRv4VlhfqrL3dbwilqUeo="},
    // go-auth, with the salt as text
    {0, "PBKDF2$sha256$1000$no base64!$2QQzit4ChpLOfjw03l++l+pH7bBy9AENFXKSVBPyPHk="},
    // Argon2i, as PHP writes it
    {4,
     "$argon2i$v=19$m=64,t=1,p=1$VempTM80OeoKVJBydQQhxw$jujLcGr/F0tgn7yWMI6v/8ApRDDHfi46YcGW12"
     "G0KR0"},
    // passlib
    {0, "$pbkdf2$100$hiIONAzc6tZ8dxEzDm8dnw$BXBKYIjtmjZUjSZeXf1iIgOktmo"},
    // passlib
    {4, "$scrypt$ln=4,r=8,p=1$BplDEUUnPOUifLEmTO12Kg$6GdSpAJ14qVgRCLhRStqz2/vQzTP5VK8NVAgqqXkGRo"},
    // Django
    {0, "md5$rbPCaGbwor5r$9defeaa2c3c832e947234c675d98bdb9"},
    // Django
    {0, "bcrypt$$2b$04$PSv9kHG8UiLu.QlPvLzmF.nAoUlgflVJpa/q/zGf4xXfZXvjmccj2"},
    // libxcrypt
    {4, "$y$j9T$abcdefghijklmnopqrstu.$wtirc.Z7Z9RGHhFRb96l.OlUSkUJ4siiWtQbexQVhO7"},
    // libxcrypt
    {4, "$1$abcdefgh$0pZjuMUNd1pffQU4kdhTI/"},
    // libxcrypt
    {4, "$5$rounds=1000$abcdefgh$SdAWTRYRgrD554rLEuiB9YU5rSjY1Hrg57K03oPwSo2"},
    // Spring's other forms, made with Python
    {0, "{pbkdf2}3820627974657321cfa72aef18918775a45c0a089d1b379ab37b032016cbbef0d1f42b571febb811"},
    // the same
    {4, "{scrypt}$40801$OCBieXRlcyE=$woMZ7s128Pw6MURVSUaTdAW06buXf5ZKds1yBXOUNHc="},
    // the same
    {4,
     "{argon2@SpringSecurity_v5_8}$argon2i$v=19$m=64,t=1,p=1$VempTM80OeoKVJBydQQhxw$jujLcGr/F0"
     "tgn7yWMI6v/8ApRDDHfi46YcGW12G0KR0"},
};

bool admits(const Result<PasswordHash>& hash, const std::string& password) {
  return hash && hash->matches(password) == Match::yes &&
         hash->matches(password + "x") == Match::no;
}

BOOST_AUTO_TEST_CASE(hashes_of_frameworks_verify) {
  for (const auto& [level, text] : kVectors) {
    BOOST_TEST_CONTEXT(text) {
      const Result<PasswordHash> hash = PasswordHash::parse(text);
      BOOST_REQUIRE(hash.ok());
      BOOST_TEST((hash->matches(kPassword) == Match::yes));
      BOOST_TEST((hash->matches(kPassword + '\0' + "x") == Match::no));
      BOOST_TEST(hash->level() == level);
      BOOST_TEST(!hash->is_costly());
      BOOST_TEST((*PasswordHash::parse(hash->text()) == *hash));
      for (const char* algorithm : {"", "salted", "unsalted", "pbkdf2:sha256:9"})
        BOOST_TEST((*read_stored_hash(text + "  ", "salt", algorithm) == *hash));
      BOOST_TEST((parse_password_file("file", "ann:" + text)->front().password == *hash));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_damaged_hash_is_refused_without_being_shown_or_has_a_text) {
  for (const auto& [level, text] : kVectors) {
    for (std::size_t at = 0; at < text.size(); ++at) {
      for (const std::string& rest : {std::string(), text.substr(at + 1), '$' + text.substr(at)}) {
        const Result<PasswordHash> hash = PasswordHash::parse(text.substr(0, at) + rest);
        if (hash ? *PasswordHash::parse(hash->text()) != *hash
                 : hash.error().message.find(text.substr(text.size() - 20, 8)) != std::string::npos)
          BOOST_ERROR(text.substr(0, at) + rest);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(each_cost_has_a_bound) {
  const std::string tail = "$c2FsdHNhbHQ=$" + base64(std::string(32, 'h'), true);
  const std::string hex = "$salt$" + std::string(64, 'a');
  const std::string crypt = "$salt$" + std::string(43, '.');
  // The last cost that a tenant may set, the first that it may not, the last of all, and beyond.
  const struct {
    std::string before, after;
    std::vector<std::string> costs;
  } kinds[] = {
      {"$argon2i$v=19$m=1048576,t=", ",p=1" + tail, {"", "1", "8", "9"}},
      {"argon2$argon2id$v=19$m=", ",t=1,p=1" + tail, {"262144", "262145", "1048576", "1048577"}},
      {"scrypt:", ":8:1" + hex, {"131072", "262144", "1048576", "2097152", "1000", "1", "0"}},
      {"scrypt:65536:8:", hex, {"2", "3", "32", "33", "0"}},
      {"$scrypt$ln=", ",r=1,p=64" + tail, {"14", "15", "15", "16", "64", "1048576"}},
      {"scrypt:2:", ":64" + hex, {"64", "", "64", "65", "4294967296"}},
      {"pbkdf2:sha256:", hex, {"2000000", "2000001", "10000000", "10000001"}},
      {"pbkdf2_sha1$", tail, {"1600000", "1600001", "5000000", "5000001"}},
      {"PBKDF2$sha512$", tail, {"500000", "500001", "5000000", "5000001"}},
      {"bcrypt_sha256$$2b$", "$" + std::string(53, 'e'), {"12", "13", "16", "17"}},
      {"$5$rounds=", crypt, {"200000", "200001", "2000000", "2000001", "999", "01000"}},
      {"$y$", crypt, {"jCT", "jDT", "jFT", "jGT", "j9U", "j9T/.", "j6T", "j!T"}},
  };
  for (const auto& [before, after, costs] : kinds) {
    for (std::size_t i = 0; i < costs.size(); ++i) {
      if (costs[i].empty()) continue;
      const Result<PasswordHash> hash = PasswordHash::parse(before + costs[i] + after);
      BOOST_TEST(hash.ok() == (i < 3), before + costs[i]);
      if (hash && i < 2) BOOST_TEST(hash->is_costly() == (i == 1), before + costs[i]);
    }
  }
  // ASP.NET, with 2^32 - 1 rounds, and with as many bytes of salt.
  BOOST_TEST(!PasswordHash::parse("AQAAAAL/////AAAAEAAA" + std::string(64, 'A')).ok());
  BOOST_TEST(!PasswordHash::parse("AQAAAAIAAYag/////wAA" + std::string(64, 'A')).ok());
  BOOST_TEST(!PasswordHash::argon2id("x", "saltsalt", {1 << 20, 9, 1}).ok());
}

BOOST_AUTO_TEST_CASE(no_part_of_a_password_is_dropped_unless_bcrypt_does_so) {
  const auto crypt = PasswordHash::parse("$5$salt$2FUznUDcll82P8L4OB2Aw8c7dBp/lwekrWP2/TAhbj0");
  BOOST_TEST(admits(crypt, std::string(511, 'a')));
  BOOST_TEST((crypt->matches(std::string(65'535, 'a')) == Match::no));
  const auto scram = PasswordHash::scram(kPassword, "salt", 1);
  BOOST_TEST((scram->matches(kPassword + '\0' + "x") == Match::no));
}

BOOST_AUTO_TEST_CASE(bare_columns_are_read_by_the_algorithm) {
  const std::string behind = "9e943e7ad73cf79e9918b664df2a067a4a9b74d81e9250f2ceeb8dd97585ec85";
  BOOST_TEST(admits(read_stored_hash(behind + " ", "pepper7  ", ""), kPassword));
  BOOST_TEST(admits(read_stored_hash(behind, "Tulip-42", "salted"), "pepper7"));
  BOOST_TEST(admits(read_stored_hash(behind, "", "salted"), "Tulip-42pepper7"));
  BOOST_TEST(admits(read_stored_hash(behind, "pepper7", "unsalted"), "Tulip-42pepper7"));
  // RFC 6070
  BOOST_TEST(
      admits(read_stored_hash("EA6C014DC72D6F8CCD1ED92ACE1D41F0D8DE8957", "salt", "pbkdf2:sha:2"),
             "password"));
  for (const std::string& text : {behind, kVectors[0].second, std::string("!a ")})
    BOOST_TEST(admits(read_stored_hash(text, "", "plain"), text));
  BOOST_TEST(
      (*read_stored_hash("a-salt", "-salt", "plain") == *read_stored_hash("a", "", "plain")));
  // As base64, these would be 49 bytes that begin with 0, as in ASP.NET's version 2.
  BOOST_TEST(!read_stored_hash(std::string(66, 'A'), "", "").ok());
  BOOST_TEST(!PasswordHash::parse(std::string(66, 'A')).ok());
  for (const std::string& none : {std::string(), std::string("  "), '!' + behind, kPassword})
    BOOST_TEST(!read_stored_hash(none, "", "").ok());
  BOOST_TEST(!read_stored_hash("", "", "plain").ok());
  BOOST_TEST(!read_stored_hash("salt", "salt", "plain").ok());
  for (const char* wrong : {"sha256", "pbkdf2", "pbkdf2:md4:1", "pbkdf2:sha1:0", "pbkdf2:sha1:1:1"})
    BOOST_TEST((!check_hash_algorithm(wrong) && !read_stored_hash(behind, "", wrong)), wrong);
}

}  // namespace
}  // namespace skald::auth::stored_hash_test
