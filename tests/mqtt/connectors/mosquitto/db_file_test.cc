// Tests reading Mosquitto's database. Uses a hand-made file in the format of 2.0.11, both intact
// and with many kinds of damage.
#include "mqtt/connectors/mosquitto/db_file.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/protocol/codec/encoder.h"

namespace skald::mosquitto::db_file_test {
namespace {

using namespace std::string_view_literals;

std::string native(std::uint64_t value) {
  std::string out;
  for (int i = 0; i < 8; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
  return out;
}

std::string u16(std::size_t value) {
  std::string out;
  codec::put_u16(static_cast<std::uint16_t>(value), out);
  return out;
}

std::string u32(std::size_t value) { return u16(value >> 16) + u16(value & 0xFFFF); }

std::string byte(unsigned value) { return {static_cast<char>(value)}; }

std::string chunk(std::size_t type, const std::string& content) {
  return u32(type) + u32(content.size()) + content;
}

std::string head(std::size_t version = 6) {
  return std::string("\x00\xB5\x00mosquitto db"sv) + u32(0) + u32(version);
}

std::string message(std::uint64_t key, std::string_view topic, std::string_view payload,
                    std::string_view properties = {}) {
  return chunk(2, native(key) + native(1'800'000'000) + u32(payload.size()) + u16(7) + u16(3) +
                      u16(2) + u16(topic.size()) + u16(1883) + byte(1) + byte(1) + "pubme" +
                      std::string(topic) + std::string(payload) + std::string(properties));
}

std::string client(std::string_view id, std::string_view user) {
  return chunk(6, native(0) + u32(kNeverExpires) + u16(9) + u16(id.size()) + u16(1884) +
                      u16(user.size()) + u32(0) + std::string(id) + std::string(user));
}

std::string queued(std::uint64_t key, std::string_view id, unsigned state, bool incoming,
                   std::string_view properties = {}) {
  return chunk(3, native(key) + u16(5) + u16(id.size()) + byte(2) + byte(state) + byte(0) +
                      byte(incoming ? 0 : 1) + std::string(id) + std::string(properties));
}

std::string subscription(std::string_view id, std::string_view filter) {
  return chunk(5, u32(77) + u16(id.size()) + u16(filter.size()) + byte(1) + byte(0x0C) + u16(0) +
                      std::string(id) + std::string(filter));
}

std::string whole() {
  return head() + chunk(1, native(9) + byte(1) + byte(8) + std::string(6, '\0')) +
         message(1, "a/b", "21", "\x07\x26\x00\x01k\x00\x01v"sv) + message(2, "c", "") +
         client("kept", "bob") + queued(1, "kept", 11, false, "\x02\x0B\x4D"sv) +
         queued(2, "kept", 9, false) + queued(2, "kept", 7, true) + subscription("kept", "a/#") +
         chunk(4, native(1));
}

BOOST_AUTO_TEST_CASE(everything_is_read) {
  const std::string text = whole();
  const Result<Database> read = read_database(text);
  BOOST_REQUIRE(read.ok());
  BOOST_TEST(read->damage == "");
  BOOST_TEST(read->skipped == 0U);
  BOOST_TEST(read->retained.size() == 1U);
  const StoredMessage& message = read->messages.at(1);
  BOOST_TEST(message.topic == "a/b");
  BOOST_TEST(message.payload == "21");
  BOOST_TEST(message.expires_s == 1'800'000'000);
  BOOST_TEST((message.properties == "\x26\x00\x01k\x00\x01v"sv));
  const StoredSession& session = read->sessions.at("kept");
  BOOST_TEST(session.user == "bob");
  BOOST_TEST(session.port == 1884);
  BOOST_TEST(session.expiry_s == kNeverExpires);
  BOOST_REQUIRE(session.queue.size() == 2U);
  BOOST_TEST(session.queue[0].message == 1U);
  BOOST_TEST(session.queue[0].subscription_id == 77U);
  BOOST_TEST((session.queue[0].progress == Progress::waiting));
  BOOST_TEST((session.queue[1].progress == Progress::received));
  BOOST_REQUIRE(session.incoming.size() == 1U);
  BOOST_TEST(session.incoming[0].packet_id == 5);
  BOOST_REQUIRE(session.subscriptions.size() == 1U);
  const codec::Subscribe::Entry& entry = session.subscriptions[0].entries.at(0);
  BOOST_TEST(entry.filter == "a/#");
  BOOST_TEST(entry.options.no_local);
  BOOST_TEST(entry.options.retain_as_published);
}

BOOST_AUTO_TEST_CASE(a_file_that_ends_too_early_is_read_up_to_there) {
  const std::string text = whole();
  std::size_t messages = 0;
  for (std::size_t size = head().size(); size < text.size(); ++size) {
    const Result<Database> read = read_database(std::string_view(text).substr(0, size));
    BOOST_REQUIRE(read.ok());
    BOOST_TEST(read->messages.size() >= messages);
    messages = read->messages.size();
    if (read->damage.empty()) continue;  // a cut between two chunks cannot be detected
    BOOST_TEST(read->damage.find("of " + std::to_string(size) + ": the file ends there") !=
               std::string::npos);
  }
  BOOST_TEST(messages == 2U);
}

BOOST_AUTO_TEST_CASE(no_byte_can_do_harm) {
  const std::string text = whole();
  for (std::size_t at = 0; at < text.size(); ++at) {
    for (const unsigned change : {1U, 0x80U, 0xFFU}) {
      std::string damaged = text;
      damaged[at] = static_cast<char>(static_cast<unsigned char>(damaged[at]) ^ change);
      const Result<Database> read = read_database(damaged);
      if (!read) continue;
      for (const auto& [id, session] : read->sessions) {
        for (const QueuedMessage& one : session.queue) {
          BOOST_TEST(read->messages.contains(one.message));
        }
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(what_makes_no_sense_is_left_out) {
  const std::string text = head() + message(1, "a/+", "wildcard") + message(2, "a", "x", "\x01") +
                           queued(1, "nobody", 11, false) + client("", "") +
                           client("kept", "bob\0rubbish"sv) + subscription("kept", "a/#/b") +
                           queued(9, "kept", 11, false) + chunk(4, native(9));
  const Result<Database> read = read_database(text);
  BOOST_REQUIRE(read.ok());
  BOOST_TEST(read->skipped == 7U);
  BOOST_TEST(read->messages.empty());
  BOOST_TEST(read->retained.empty());
  BOOST_TEST(read->sessions.at("kept").user == "");
}

BOOST_AUTO_TEST_CASE(other_files_are_refused) {
  BOOST_TEST(read_database("").error().message == "this is not a Mosquitto database");
  BOOST_TEST(!read_database("[mqtt]\n").ok());
  BOOST_TEST(!read_database(head(4)).ok());
  BOOST_TEST(!read_database(head(7)).ok());
  const std::string before = head() + chunk(8, "x") + client("kept", "");
  const Result<Database> read = read_database(before);
  BOOST_REQUIRE(read.ok());
  BOOST_TEST(read->damage ==
             "byte 23 of " + std::to_string(before.size()) + ": no chunk begins there");
}

}  // namespace
}  // namespace skald::mosquitto::db_file_test
