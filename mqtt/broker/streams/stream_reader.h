// One subscription of one connection to a stream. It sends the messages of its scan to the client,
// and knows how far the client has acknowledged them.
//
// Owned by StreamReaders. It ends before its session does.
#pragma once

#include <string>
#include <vector>

#include "mqtt/broker/queues/sent_claims.h"
#include "mqtt/broker/streams/stream_fetches.h"

namespace skald::broker {

class StreamReader {
 public:
  /// The cursors of a reader ask for what its client has taken in the last one or two periods,
  /// within these bounds. So many slow readers need little memory.
  static constexpr std::size_t kLeastBufferBytes = 32 << 10;
  static constexpr std::size_t kBufferBytes = 1 << 20;
  static constexpr mqtt::TimeMs kPeriodMs = 1000;
  /// A client that takes nothing for this long loses its buffered messages. They are fetched again
  /// when it goes on.
  static constexpr mqtt::TimeMs kStallMs = 2000;

  struct Subscription {
    std::string filter;  ///< in full; `$stream/NAME` is expanded to `$stream/NAME/FILTER`
    session::Session::Subscription granted;
  };

  /// `heard` is called when messages may have come.
  StreamReader(LoopState& loop, StreamFetches& fetches, session::Session& session,
               std::uint64_t number, Subscription subscription, const stream::Layout& layout,
               stream::Position position, std::function<void()> heard);

  /// Sends messages while the client and the stream's rate allow it, and fetches more.
  void send(session::WireForms& forms, bool retries);
  void acknowledged(std::uint64_t claim);
  void tick();
  /// Sends and fetches nothing while it is paused. Acks still count.
  void pause(bool pauses);
  /// The buffered messages are fetched again.
  void drop_messages();
  void set_granted(const session::Session::Subscription& granted) { granted_ = granted; }
  void set_rate(std::uint32_t replay_rate) { replay_rate_ = replay_rate; }

  std::uint64_t number() const { return number_; }
  session::Session& session() const { return session_; }
  Subscription subscription() const { return {filter_, granted_}; }
  const topic::StreamFilter& parsed() const { return parsed_; }
  /// The oldest message of each partition that the client has not acknowledged.
  stream::Position position() const;
  bool awaits_acks() const;
  /// True while it needs no tick(): it has long waited at the end of the stream.
  bool rests() const {
    return is_waiting_ && is_subscribed && !has_finished_some && taken_bytes_ + earlier_bytes_ == 0;
  }
  /// See stream::Fetched::Result::beyond.
  bool is_beyond() const { return source_->scan.has_cursor(stream::Cursor::State::beyond); }

  // These are maintained by the owner.
  bool is_subscribed = true;
  bool has_finished_some = false;  // since its position was committed; set by this class
  mqtt::TimeMs committed_ms = 0;

 private:
  bool send_one(session::WireForms& forms, stream::Cursor& cursor);
  bool is_within_rate();
  void resize_buffer();

  LoopState& loop_;
  StreamFetches& fetches_;
  session::Session& session_;
  const std::uint64_t number_;
  const std::string filter_;
  const topic::StreamFilter parsed_;  // points into filter_
  session::Session::Subscription granted_;
  const StreamFetches::SourceRef source_;
  std::vector<SentClaims> sent_;  // for each cursor. A claim is offset * kMaxPartitions + cursor
  std::string topic_;             // of the message that is being sent
  std::string properties_;
  std::uint32_t replay_rate_;
  std::uint64_t due_ns_;           // the node time of the next message, by the rate
  mqtt::TimeMs blocked_ms_ = 0;    // how long the client has taken nothing, by ticks
  mqtt::TimeMs period_ms_ = 0;     // the age of the present period, by ticks
  std::size_t taken_bytes_ = 0;    // in the present period
  std::size_t earlier_bytes_ = 0;  // in the one before
  bool is_paused_ = false;
  bool is_waiting_ = false;  // see Scan::is_waiting()
};

}  // namespace skald::broker
