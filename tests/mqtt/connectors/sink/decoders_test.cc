// cbor() and protobuf().
#include <boost/test/unit_test.hpp>
#include <protozero/pbf_writer.hpp>

#include "mqtt/connectors/sink/cbor_json.h"
#include "mqtt/connectors/sink/protobuf_json.h"
#include "mqtt/connectors/sink/select.h"
#include "tests/mqtt/connectors/sink/example_types.h"

namespace skald::sink::decoders_test {

std::string said(const Result<std::string>& json) { return json ? *json : json.error().message; }

BOOST_AUTO_TEST_CASE(cbor_has_the_values_of_rfc_8949) {
  const std::pair<const char*, const char*> examples[] = {
      {"1bffffffffffffffff", "18446744073709551615"},
      {"3bffffffffffffffff", "-18446744073709551616"},
      {"38ff", "-256"},
      {"c249010000000000000000", "18446744073709551616"},
      {"c349010000000000000000", "-18446744073709551617"},
      {"c482211bffffffffffffffff", "18446744073709551615e-2"},
      {"f93e00", "1.5"},
      {"fa41aa6666", "21.3"},
      {"f97e00", "null"},
      {"83f4f6f7", "[false,null,null]"},
      {"c1fb41d452d9ec200000", R"("2013-03-21T20:04:00.500000Z")"},
      {"c48221196ab3", "273.15"},
      {"d28140", R"([""])"},
      {"a201022104", R"({"1":2,"-2":4})"},
      {"5f42010243030405ff", R"("AQIDBAU=")"},
      {"7f657374726561646d696e67ff", R"("streaming")"},
      {"bf61610161629f0203ffff", R"({"a":1,"b":[2,3]})"}};
  for (const auto& [hex, json] : examples) BOOST_TEST(said(cbor_json(*from_hex(hex))) == json);
  for (const char* hex :
       {"", "0101", "8201", "ff", "81ff", "a18001", "6261", "5f6161ff", "bf01ff", "c48101", "61ff"})
    BOOST_TEST(!cbor_json(*from_hex(hex)), hex);
  BOOST_TEST(cbor_json(std::string(32, '\x81') + '\1').ok());
  BOOST_TEST(!cbor_json(std::string(33, '\x81') + '\1'));
}

BOOST_AUTO_TEST_CASE(protobuf_keeps_zeros_and_large_numbers_and_refuses_other_types) {
  const auto types = ProtobufTypes::read(example_types() + "\n");
  const auto json = [&](const std::string& bytes) { return said((*types)->json(bytes, "a.B")); };
  BOOST_TEST(json("") == R"({"partCount":0,"floats":[],"mode":"OFF","raw":"","more":[]})");
  BOOST_TEST(json(*from_hex("0880e497d01212086666aa410000c07f18052201ff2a0b08a5ebdcca0610959aef3a"
                            "32120a070a0162120220000a070a0161120208007801")) ==
             R"({"partCount":5000000000,"floats":[21.3,null],"mode":5,"raw":"/w==",)"
             R"("at":"2026-01-02T03:04:05.123456Z","object":{"a":null,"b":false},"more":[]})");
  for (const char* hex : {"08", "18010a0161", "7801", "3a030a0161"})
    BOOST_TEST(json(*from_hex(hex)).starts_with("the bytes are no a.B"), hex);
  BOOST_TEST(said((*types)->json("", "B")).ends_with("write PACKAGE.NAME"));
  std::string nested, wide;
  for (int level = 1; level <= ProtobufTypes::kMaxDepth + 1; ++level) {
    const std::string inner = std::exchange(nested, {});
    protozero::pbf_writer(nested).add_message(7, inner);
    BOOST_TEST(json(nested).starts_with('{') == (level <= ProtobufTypes::kMaxDepth));
  }
  while (wide.size() < ProtobufTypes::kMaxMessageBytes) wide.append("\x3a\0", 2);
  BOOST_TEST(json(wide) == "its JSON has over 1048576 bytes");
  BOOST_TEST(json(wide + "\x08\1") == "the protobuf message has over 262144 bytes");
}

BOOST_AUTO_TEST_CASE(a_statement_with_protobuf_needs_a_whole_descriptor_set) {
  const std::string sql = "SELECT protobuf(payload, 'a.B') AS b FROM messages";
  BOOST_TEST(Select::prepare(sql, example_types()).ok());
  for (const std::string& set : {std::string(), std::string("a.pb"), example_types(false)})
    BOOST_TEST(Select::prepare(sql, set).error().message.contains("`descriptor_set`"));
}

}  // namespace skald::sink::decoders_test
