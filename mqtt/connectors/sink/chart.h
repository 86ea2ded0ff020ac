// Reduces one number of many messages to its minimum, mean and maximum in each step of time
// (docs/guides/streams.md). It reads payloads as sinks do (readings.h).
//
// A pure value whose memory does not depend on the number of messages. Charts of the parts of a
// range can be merged exactly: each step length divides all longer ones, steps are counted from
// 1970, and the series that stay apart are the first by name.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace skald::sink {

class Chart {
 public:
  static constexpr std::size_t kSeriesMax = 8;
  static constexpr std::size_t kCountedMax = 10'000;
  static constexpr std::size_t kNamesMax = 200;
  /// Values with longer names are left out, and longer labels are cut.
  static constexpr std::size_t kNameBytes = 200;
  /// The most bytes of Options::by.
  static constexpr std::size_t kByBytes = 1024;
  /// A larger payload counts as one without numbers.
  static constexpr std::size_t kPayloadBytes = 256 << 10;
  /// A page of a chart ends when the cost_of() its messages reaches this.
  static constexpr std::size_t kPageCost = 32 << 20;

  struct Options {
    std::string field{};    ///< empty: the likeliest reading of the first message that has numbers
    std::string by{};       ///< comma-separated fields that tell the senders of a topic apart
    std::size_t steps = 2;  ///< the most steps from the first number to the last; at least 2
  };
  struct Step {
    std::uint64_t count = 0;
    double min = 0;
    double mean = 0;
    double max = 0;

    void add(const Step& more);
  };
  /// By their beginnings, in ms since 1970. Steps without a number are absent.
  using Steps = std::map<std::uint64_t, Step>;
  /// A topic, and the value of Options::by.
  using SeriesName = std::pair<std::string, std::string>;
  /// The first kNamesMax names of fields. Those outside of arrays go first.
  struct Names {
    std::set<std::string, std::less<>> outside{};
    std::set<std::string, std::less<>> inside{};
    bool is_cut = false;

    void add(std::string_view name);
    std::vector<std::string> all() const;
  };
  struct Summary {
    std::string field{};
    std::uint64_t step_ms = 1;
    std::map<SeriesName, Steps> series{};
    Steps others{};                  ///< all series beyond kSeriesMax, as one
    std::uint64_t series_count = 0;  ///< with those; at most kCountedMax
    std::uint64_t messages = 0;
    Step total{};  ///< its count lacks the messages without the field
    std::string min_topic{};
    std::string max_topic{};
    Names numbers{};
    Names texts{};
  };

  explicit Chart(Options options);

  /// The messages may come in any order.
  void add(std::uint64_t time_ms, std::string_view topic, std::string_view payload);
  /// A measure of the time that add() takes, and at least four times the bytes. It parses nothing.
  static std::size_t cost_of(std::string_view topic, std::string_view payload);
  const Summary& summary() const { return summary_; }

 private:
  void plot(std::uint64_t time_ms, double number);
  void widen_to(std::uint64_t time_ms);
  Steps& steps_of_series();

  const Options options_;
  std::set<std::string, std::less<>> by_;  // the fields of Options::by
  Summary summary_;
  SeriesName name_;  // of the current message
  std::uint64_t first_ms_ = UINT64_MAX;
  std::uint64_t last_ms_ = 0;
  std::unordered_set<std::size_t> counted_;  // hashes of the series' names
};

}  // namespace skald::sink
