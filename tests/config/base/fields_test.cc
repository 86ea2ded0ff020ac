// Tests config/base/fields.h: the bytes of each piece, hostile input, and fields of later levels.
#include "config/base/fields.h"

#include <boost/test/unit_test.hpp>

namespace skald::fields_test {
namespace {

using namespace std::string_literals;

constexpr Format kFormat{5, "sample"};

enum class Colour : std::uint8_t { red, green, blue };
constexpr Colour highest(Colour) { return Colour::blue; }

/// Checks that `list` writes `value` as `bytes` and reads it back, and that it rejects all `bad`.
template <class T>
void check(T value, auto list, const std::string& bytes, const std::vector<std::string>& bad) {
  BOOST_TEST(kFormat.encode(1, [&](auto& f) { list(f, value); }) == "\5" + bytes);
  T read{};
  const auto reads = [&](const std::string& input) {
    read = T{};
    return kFormat.read("\5" + input, [&](auto& f) { list(f, read); }).ok();
  };
  BOOST_CHECK(reads(bytes) && read == value);
  for (const std::string& input : bad) BOOST_TEST(!reads(input));
}
#define LIST(call) [](auto& f, auto& v) { call; }

BOOST_AUTO_TEST_CASE(values_are_encoded_by_their_types) {
  const auto plain = LIST(f(v));
  check(true, plain, "\1", {"", "\2", "\1\1", "\x81\0"s});
  check(std::uint16_t{65535}, plain, "\xff\xff\3", {"\x80\x80\4", "\xff"});
  check(Colour::blue, plain, "\2", {"\3"});
  check("xy"s, plain, "\2xy", {"\3xy"});
  check(std::optional(7U), plain, "\1\7", {"\2\7", "\1", "\0\7"s});
  check(std::vector{std::pair(7U, true)}, plain, "\1\7\1", {"\2\7\1"});
  check(std::vector{7U}, plain, "\1\7", {"\xff\xff\xff\xff\xff\xff\xff\xff\x7f"});
  check(std::variant<std::monostate, unsigned>(7U), plain, "\1\7", {"\2", "\2\7", "\0\7"s});
}

BOOST_AUTO_TEST_CASE(lists_can_choose_other_encodings) {
  check(258U, LIST(f.fixed(v)), "\0\0\1\2"s, {"\0\1\2"s});
  check(1U, LIST(f.constant(7); f(v); f.check(v < 2)), "\7\1", {"\6\1", "\7\2"});
  check(std::pair(Colour::blue, true), LIST(f.bits(v.first, v.second)), "\6", {"\7", "\x0e"});
  check(std::uint64_t{203}, LIST(std::uint64_t before = 200; f.delta(v, before)), "\3", {""});
  check(std::vector{7U}, LIST(f.at_most(1, v)), "\1\7", {"\2\7\7"});
  check(std::variant<bool, unsigned>(7U), LIST(f.template one_of<unsigned>(v, 3)), "\3\7",
        {"\2\7", "\4\7"});
  check("xy"s, LIST(f.rest(v)), "xy", {});
  check(std::vector{6U, 7U}, LIST(f.list_to_end(v, std::ref(f))), "\6\7", {"\6\x80"});
  check(std::vector{Colour::red, Colour::blue}, LIST(f.sparse(2, v)), "\2\1\2",
        {"\3", "\2\2\1", "\2\1\0"s, "\2\1\3", "\2\1\1\1\1", "\2\1"});
}

/// A struct as the release with level `kKnown` declares it.
template <unsigned kKnown>
struct Item {
  unsigned first = 0, second = 20, third = 30;

  bool operator==(const Item&) const = default;
  void fields(auto& f) {
    if (kKnown >= 3 && f.since(3)) f(third);
    f(first);
    if (kKnown >= 2 && f.since(2)) f(second);
  }
};
template <unsigned kKnown>
using Record = std::pair<std::vector<Item<kKnown>>, unsigned>;

BOOST_AUTO_TEST_CASE(a_field_in_the_elements_of_a_list_is_written_from_its_level_on) {
  const Record<3> record{{{1, 2, 3}, {4, 5, 6}}, 7};
  const std::string bytes[] = {"\5\2\1\4\7", "\6\2\1\2\4\5\7", "\7\2\3\1\2\6\4\5\7"};
  const Record<3> read[] = {{{{1}, {4}}, 7}, {{{1, 2}, {4, 5}}, 7}, record};
  for (const unsigned level : {1, 2, 3}) {
    BOOST_TEST(kFormat.encode(level, record) == bytes[level - 1]);
    BOOST_CHECK(*kFormat.decode<Record<3>>(bytes[level - 1]) == read[level - 1]);
    BOOST_TEST(kFormat.decode<Record<1>>(bytes[level - 1]).ok() == (level == 1));
    BOOST_TEST(kFormat.decode<Record<2>>(bytes[level - 1]).ok() == (level <= 2));
  }
  BOOST_TEST(kFormat.encode(4, record) == bytes[2]);
  BOOST_TEST(kFormat.encode(3, Record<3>{{}, 7}) == "\5\0\7"s);
}

BOOST_AUTO_TEST_CASE(errors_tell_other_releases_from_damage) {
  const auto why = [](const char* bytes) { return kFormat.decode<Item<2>>(bytes).error().message; };
  BOOST_TEST(why("\7\1\2") == "sample: written by a newer release");
  for (const char* bytes : {"", "\4\1", "\6\1", "\5\1\2"})
    BOOST_TEST(why(bytes) == "sample: cannot be read");
}

}  // namespace
}  // namespace skald::fields_test
