// Tests command channels, which deduplicate the commands sent to a range. A retried command gets
// its earlier reply. A command is refused if it skips a sequence number, or if its sender's
// liveness epoch has ended.
#include "kv/range/command_channels.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <string>

#include "config/base/random.h"

namespace skald::range::command_channels_test {
namespace {

using Verdict = CommandChannels::Verdict;

CommandChannelId channel(std::uint64_t node, std::uint64_t epoch, std::uint32_t number = 0) {
  return {{NodeId{node}, EpochNumber{epoch}}, number};
}

BOOST_AUTO_TEST_SUITE(command_channels)

BOOST_AUTO_TEST_CASE(in_order_once) {
  CommandChannels channels;
  const CommandChannelId a = channel(1, 1);
  BOOST_CHECK(channels.check(a, 2).verdict == Verdict::gap);
  BOOST_CHECK(channels.check(a, 0).verdict == Verdict::gap);
  BOOST_CHECK(channels.check(a, 1).verdict == Verdict::apply);
  channels.record(a, 1, "one");
  BOOST_CHECK(channels.check(a, 1).verdict == Verdict::answered);
  BOOST_CHECK_EQUAL(channels.check(a, 1).reply, "one");
  BOOST_CHECK(channels.check(a, 3).verdict == Verdict::gap);
  BOOST_CHECK(channels.check(a, 2).verdict == Verdict::apply);
  channels.record(a, 2, "two");
  // Older replies are kept, too, because several commands may be in flight and any reply may be
  // lost.
  BOOST_CHECK_EQUAL(channels.check(a, 1).reply, "one");
  BOOST_CHECK_EQUAL(channels.check(a, 2).reply, "two");
  BOOST_CHECK(channels.check(a, 0).verdict == Verdict::stale);
  // Each channel has its own sequence numbers.
  BOOST_CHECK(channels.check(channel(1, 1, 1), 1).verdict == Verdict::apply);
}

BOOST_AUTO_TEST_CASE(epochs_are_known_by_their_channels) {
  CommandChannels channels;
  for (const CommandChannelId& one :
       {channel(1, 5), channel(1, 5, 9), channel(2, 3), channel(3, 4)}) {
    channels.record(one, 1, "one");
    channels.record(one, 2, "two");
  }
  channels.end_epoch(channel(2, 3).epoch);
  BOOST_CHECK((channels.epochs() == std::vector{channel(1, 5).epoch, channel(3, 4).epoch}));
  BOOST_CHECK((channels.ended() == std::map{std::pair{NodeId{2}, EpochNumber{3}}}));
}

BOOST_AUTO_TEST_CASE(the_window_of_replies) {
  CommandChannels channels;
  const CommandChannelId a = channel(1, 1);
  for (std::uint64_t seq = 1; seq <= 2 * kChannelWindow; ++seq) {
    channels.record(a, seq, std::to_string(seq));
  }
  BOOST_CHECK(channels.check(a, kChannelWindow).verdict == Verdict::stale);
  BOOST_CHECK_EQUAL(channels.check(a, kChannelWindow + 1).reply,
                    std::to_string(kChannelWindow + 1));
  BOOST_CHECK_EQUAL(channels.check(a, 2 * kChannelWindow).reply,
                    std::to_string(2 * kChannelWindow));
}

BOOST_AUTO_TEST_CASE(ended_epochs) {
  CommandChannels channels;
  for (const CommandChannelId& each :
       {channel(1, 5), channel(1, 5, 7), channel(1, 6), channel(2, 5)}) {
    channels.record(each, 1, "");
  }
  channels.end_epoch({NodeId{1}, EpochNumber{5}});
  BOOST_CHECK_EQUAL(channels.size(), 2U);
  BOOST_CHECK(channels.check(channel(1, 5), 1).verdict == Verdict::ended);
  BOOST_CHECK(channels.check(channel(1, 5), 2).verdict == Verdict::ended);
  // Ending an epoch also ends the channels of all earlier epochs, including unknown channels.
  BOOST_CHECK(channels.check(channel(1, 4, 9), 1).verdict == Verdict::ended);
  BOOST_CHECK(channels.check(channel(1, 6), 2).verdict == Verdict::apply);
  BOOST_CHECK(channels.check(channel(2, 5), 2).verdict == Verdict::apply);
  channels.end_epoch({NodeId{1}, EpochNumber{3}});  // ending an older epoch has no effect
  BOOST_CHECK(channels.has_ended({NodeId{1}, EpochNumber{5}}));
  BOOST_CHECK(!channels.has_ended({NodeId{1}, EpochNumber{6}}));
  BOOST_CHECK_EQUAL(channels.size(), 2U);
}

BOOST_AUTO_TEST_CASE(channels_of_an_epoch_are_limited) {
  CommandChannels channels;
  for (std::uint32_t i = 0; i < kMaxChannelsPerEpoch; ++i) channels.record(channel(1, 1, i), 1, "");
  BOOST_CHECK(channels.check(channel(1, 1, kMaxChannelsPerEpoch), 1).verdict == Verdict::too_many);
  BOOST_CHECK(channels.check(channel(1, 1, 0), 2).verdict == Verdict::apply);
  BOOST_CHECK(channels.check(channel(1, 2, 0), 1).verdict == Verdict::apply);
}

/// Imitates the data store that holds the channels' persistent records.
struct Stored {
  std::map<std::string, std::string> pieces;
  std::size_t bytes = 0;  ///< total size of the keys and values written so far

  void take(CommandChannels& channels) {
    store::DataBatch batch;
    channels.take_changes(store::kFirstSpace, batch);
    for (const auto& [space, key, value, is_new] : batch.writes) {
      bytes += key.size() + (value ? value->size() : 0);
      if (value) {
        pieces[key] = *value;
      } else {
        pieces.erase(key);
      }
    }
  }
  Result<CommandChannels> load() const {
    CommandChannels channels;
    for (const auto& [key, value] : pieces) {
      if (Status status = channels.load(key, value); !status.ok()) return status.error();
    }
    return channels;
  }
};

BOOST_AUTO_TEST_CASE(stored_in_pieces_and_back) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Random random(seed);
    CommandChannels channels;
    Stored stored;
    for (int i = 0; i < 2000; ++i) {
      const CommandChannelId id = channel(random.between(1, 3), random.between(1, 4));
      const std::uint64_t next = channels.next(id);
      if (channels.check(id, next).verdict == Verdict::apply) {
        channels.record(id, next, std::string(random.below(20), 'r'));
      }
      if (random.one_in(200)) channels.end_epoch(id.epoch);
      // Save only now and then, so that one batch holds several changes to the same channel.
      if (!random.one_in(20)) continue;
      stored.take(channels);
      BOOST_REQUIRE(*stored.load() == channels);
    }
    stored.take(channels);
    const auto pieces = channels.pieces();
    const std::map<std::string, std::string> all(pieces.begin(), pieces.end());
    BOOST_REQUIRE(all == stored.pieces);
  }
}

BOOST_AUTO_TEST_CASE(damaged_pieces_are_refused_or_read) {
  CommandChannels channels;
  Stored stored;
  for (std::uint64_t seq = 1; seq <= 70; ++seq) channels.record(channel(1, 1), seq, "reply");
  channels.end_epoch({NodeId{3}, EpochNumber{9}});
  stored.take(channels);
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    Stored damaged = stored;
    auto piece = damaged.pieces.begin();
    std::advance(piece, static_cast<std::ptrdiff_t>(random.below(damaged.pieces.size())));
    piece->second[random.below(piece->second.size())] = static_cast<char>(random.below(256));
    const Result<CommandChannels> read = damaged.load();
    if (read.ok()) BOOST_CHECK_EQUAL(read->size(), 1U);
  }
  Stored newer = stored;
  newer.pieces.begin()->second[0] = 2;
  BOOST_CHECK(newer.load().error().message.contains("newer"));
  stored.pieces.erase(stored.pieces.rbegin()->first.substr(0, 21) + '\5');
  BOOST_CHECK(!stored.load().ok());
}

BOOST_AUTO_TEST_CASE(a_command_writes_one_small_piece) {
  CommandChannels channels;
  Stored stored;
  constexpr std::uint64_t kCommands = 10 * kChannelWindow;
  for (std::uint64_t seq = 1; seq <= kCommands; ++seq) {
    channels.record(channel(1, 1), seq, "ten bytes.");
    stored.take(channels);
  }
  BOOST_CHECK_LE(stored.bytes / kCommands, 36U);
  BOOST_CHECK_EQUAL(stored.pieces.size(), kChannelWindow);
}

BOOST_AUTO_TEST_CASE(random_retries_apply_each_command_once) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    CommandChannels channels;
    std::map<CommandChannelId, std::uint64_t> applied;
    for (int i = 0; i < 3000; ++i) {
      const CommandChannelId id =
          channel(random.between(1, 2), 1, static_cast<std::uint32_t>(random.below(3)));
      const std::uint64_t last = applied[id];
      const std::uint64_t seq = random.between(last > 70 ? last - 70 : 1, last + 2);
      const CommandChannels::Check check = channels.check(id, seq);
      BOOST_REQUIRE_EQUAL(check.verdict == Verdict::apply, seq == last + 1);
      BOOST_REQUIRE_EQUAL(check.verdict == Verdict::gap, seq == last + 2);
      if (check.verdict == Verdict::answered) BOOST_REQUIRE_EQUAL(check.reply, std::to_string(seq));
      if (check.verdict == Verdict::stale) BOOST_REQUIRE_LE(seq + kChannelWindow, last);
      if (check.verdict != Verdict::apply) continue;
      channels.record(id, seq, std::to_string(seq));
      applied[id] = seq;
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::command_channels_test
