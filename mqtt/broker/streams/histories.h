// Reads one page of a stream's past for an operator, and finds the position at which a new reader
// begins.
//
// A part of the loop's broker. It keeps nothing between pages.
//
// Bounds: a tenant's operators have at most kOpenMax pages in progress; further ones are refused.
// For memory, see StreamFetches.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "mqtt/broker/streams/stream_fetches.h"

namespace skald::broker {

class Histories {
 public:
  static constexpr std::size_t kOpenMax = 16;
  /// A page ends before it exceeds this size, unless it would be empty.
  static constexpr std::size_t kPageBytes = 512 << 10;
  /// After this time, a page is returned with the messages that have been found so far.
  static constexpr mqtt::TimeMs kSearchMs = 1000;
  /// After this time, a partition that cannot be read is an error.
  static constexpr mqtt::TimeMs kTimeoutMs = 8000;

  /// Takes the cursor's next message in place of the page. If it returns false, the page ends
  /// before that message.
  using Take = std::function<bool(const stream::Cursor&)>;
  /// The words of an operator. For the times, see stream::time_of(); empty: no bound.
  struct Query {
    std::string tenant{};
    std::string filter{};
    std::string stream{};  ///< empty: one that has all of the filter
    std::string since{};
    std::string until{};
    std::string after{};  ///< Page::next of the page before
    bool newest_first = false;
    std::size_t limit = 0;  ///< of rows
    Take take{};            ///< if set, the page has no rows, and `limit` must only be above 0
  };
  struct Row {
    std::uint32_t partition = 0;
    stream::Offset offset = 0;
    mqtt::PublicationRef message;  ///< see stream::Block
    std::string id{};              ///< empty if it was stored below level 5
  };
  struct Page {
    std::string stream{};
    std::vector<Row> rows{};
    bool more = false;  ///< if the search has taken too long, the next page may be empty
    stream::Position position{};
    bool was_overtaken = false;  ///< of any partition; see stream::Fetched

    std::string next() const;
  };
  using Done = std::function<void(Result<Page>)>;

  Histories(LoopState& loop, StreamFetches& fetches) : loop_(loop), fetches_(fetches) {}

  /// The stream that the query names, or one that has all of its filter.
  Result<const dist::QueueReceiver*> choose(const Query& query);
  /// If no stream is `given`, it chooses one.
  void read(const Query& query, Done done, const dist::QueueReceiver* given = nullptr);
  /// Gives `done` an empty page whose position is that of the node time `since_ms`.
  void locate(const std::string& tenant, const dist::QueueReceiver& stream, std::string filter,
              std::uint64_t since_ms, Done done);
  void tick();
  bool empty() const { return open_.empty(); }

 private:
  struct Open {
    std::string tenant;
    StreamFetches::SourceRef source;
    std::size_t limit = 0;
    mqtt::TimeMs since_ms = 0;
    Done done;
    Page page{};
    Take take{};
    std::size_t bytes = 0;
  };

  Result<stream::Scan::Options> options_of(const Query& query, const stream::Layout& layout) const;
  void begin(const std::string& tenant, const dist::QueueReceiver& stream,
             stream::Scan::Options options, std::size_t limit, Done done, Take take = {});
  static bool fill(Open& open);
  void go_on(std::uint64_t id, bool retries);

  LoopState& loop_;
  StreamFetches& fetches_;
  std::map<std::uint64_t, Open> open_;
  std::uint64_t last_id_ = 0;
};

}  // namespace skald::broker
