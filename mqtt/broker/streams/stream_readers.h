// Manages the subscriptions of this loop's connections to streams, and the positions of persistent
// sessions.
//
// A part of the loop's broker. A position is committed before SUBACK, then within kCommitMs of an
// ack, and before Detach. A subscription without a position has had no SUBACK, and reads nothing
// until it is made again. A reader whose stream is deleted waits; if one of the same name is made,
// it begins at the oldest message.
//
// Bound: a connection has at most kReadersMax such subscriptions. For memory, see StreamFetches.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "mqtt/broker/connections/message_source.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/streams/histories.h"
#include "mqtt/broker/streams/stream_reader.h"

namespace skald::broker {

class StreamReaders final : public MessageSource {
 public:
  static constexpr std::size_t kReadersMax = 64;
  static constexpr mqtt::TimeMs kCommitMs = 1000;
  /// A position that has only passed the messages of other topics is committed this seldom.
  static constexpr mqtt::TimeMs kCommitIdleMs = 60'000;
  /// The user property of a SUBSCRIBE that names the start for `$stream/`.
  static constexpr std::string_view kStartProperty = "stream-offset";

  StreamReaders(LoopState& loop, InboxCalls& inbox, StreamFetches& fetches, Histories& histories)
      : MessageSource(session::Source::streams),
        loop_(loop),
        inbox_(inbox),
        fetches_(fetches),
        histories_(histories) {}

  /// The reason why no client may subscribe to `filter`, or empty. Appends the stream's filter to
  /// `$stream/NAME`. `start` is the value of kStartProperty, or empty.
  std::string fault_of(std::string_view tenant, std::string& filter, std::string_view start);
  /// The reason why this client may not do so now, or null.
  const char* lack_of(const Connection& client, const std::string& filter);

  /// A subscription that has been made.
  struct Wanted {
    std::uint64_t session = 0;
    inbox::Name name;
    StreamReader::Subscription subscription;
    std::string start{};  ///< see fault_of()
    // Only for a persistent session, whose position is committed even if its connection has ended:
    std::shared_ptr<PersistentSession> persistent{};
    inbox::Incarnation incarnation = 0;
  };
  using Started = std::function<void(dispatch::SubscribeOutcome)>;
  /// `started` may be called at once.
  void start(const Wanted& wanted, Started started);
  void drop_read_ahead(const Connection& connection);
  /// Handles an UNSUBSCRIBE.
  void stop(std::uint64_t session, const std::string& filter);
  void resume(Connection& connection) override;
  /// Call this when the client's rights may have changed. A subscription that the rules now deny
  /// stays, but reads nothing until they allow it again.
  void review(Connection& connection) override;
  void drop(Connection& connection) override;

  void send(Connection& client) override { serve(client.session_id, false); }
  void acknowledged(Connection& client, const session::Claim& claim, bool negatively) override;
  void tick() override;
  std::size_t size() const { return by_number_.size(); }

 private:
  /// The readers of one connection.
  struct Client {
    std::map<std::string, std::unique_ptr<StreamReader>, std::less<>> by_filter;
    std::size_t turn = 0;  // so that each is the first to be served in turn
  };

  std::optional<std::uint64_t> start_of(std::string_view filter, std::string_view start) const;
  StreamReader* find(std::uint64_t session, std::string_view filter) const;
  void located(const Wanted& wanted, const stream::Position& position, Started started);
  void begin(const Wanted& wanted, const stream::Position& position);
  void put(session::Session& session, const StreamReader::Subscription& subscription,
           stream::Position position);
  void follow_stream(StreamReader& reader);
  void erase(Client& client, StreamReader& reader);
  void commit(StreamReader& reader);
  void tick(std::uint64_t session, Client& client, bool reviews);
  void serve(std::uint64_t session, bool retries);

  LoopState& loop_;
  InboxCalls& inbox_;
  StreamFetches& fetches_;
  Histories& histories_;
  std::map<std::uint64_t, Client> clients_;  // by session
  std::set<std::uint64_t> busy_;             // those that get each tick, and not only one a second
  absl::flat_hash_map<std::uint64_t, StreamReader*> by_number_;
  std::uint64_t last_number_ = 0;
  mqtt::TimeMs review_ms_ = 0;  // when the readers are next compared with their streams
  session::WireForms forms_;
};

}  // namespace skald::broker
