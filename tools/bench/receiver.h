// Checks that each message is meant for this receiver, is intact, and arrives once and in order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tools/bench/flow.h"
#include "tools/bench/payload.h"
#include "tools/bench/plan.h"

namespace skald::bench {

class Receiver {
 public:
  enum class Verdict : std::uint8_t { fresh, duplicate, corrupt, foreign };

  /// `of` is one of plan.receivers. `plan` and `format` must outlive the receiver. If `run_id` is 0
  /// (mode `sub`), the receiver adopts the run id of the first message.
  Receiver(const Plan& plan, const ReceiverPlan& of, const PayloadFormat& format,
           std::uint32_t run_id)
      : plan_(plan),
        format_(format),
        first_publisher_(of.first_publisher),
        learns_(of.learns),
        run_id_(run_id),
        flows_(of.publishers) {}

  /// Checks and records one received message, and decodes its payload header into `head`. Use
  /// `head` only if the verdict is `fresh` or `duplicate`.
  Verdict take(std::string_view topic, std::string_view payload, PayloadHead& head) {
    const PayloadFormat::Verdict verdict = format_.read(payload, head);
    if (verdict == PayloadFormat::Verdict::bad_head) {
      ++corrupt_;
      return Verdict::corrupt;
    }
    const std::uint64_t index = std::uint64_t{head.publisher} - first_publisher_;
    if (learns_ && index >= flows_.size()) learn(head);
    const bool expected =
        head.run_id == run_id_ && index < flows_.size() && (learns_ || is_right(topic, head));
    if (!expected) {
      ++foreign_;
      return Verdict::foreign;
    }
    // Record the arrival even if the payload is damaged after its header. Otherwise the message
    // would count as both corrupt and lost.
    const bool fresh = flows_[index].take(head.sequence);
    if (verdict != PayloadFormat::Verdict::good) {
      ++corrupt_;
      return Verdict::corrupt;
    }
    return fresh ? Verdict::fresh : Verdict::duplicate;
  }

  const std::vector<Flow>& flows() const { return flows_; }
  std::uint32_t first_publisher() const { return first_publisher_; }
  std::uint64_t corrupt() const { return corrupt_; }
  /// The number of messages that have a valid header, but belong to another run, publisher or
  /// topic.
  std::uint64_t foreign() const { return foreign_; }

 private:
  // The maximum number of publishers that a receiver tracks in mode `sub`. Messages from any
  // further publishers count as foreign.
  static constexpr std::uint32_t kLearnedMax = 1'000'000;

  void learn(const PayloadHead& head) {
    if (run_id_ == 0) run_id_ = head.run_id;
    if (head.run_id != run_id_ || head.publisher >= kLearnedMax) return;
    const std::size_t known = flows_.size();
    flows_.resize(head.publisher + std::size_t{1});
    // The publishers may have started before we subscribed, so their earlier messages do not count
    // as lost.
    for (std::size_t i = known; i < flows_.size(); ++i) flows_[i].begin_anywhere();
  }

  bool is_right(std::string_view topic, const PayloadHead& head) const {
    const std::string& expected = plan_.topics[head.publisher];
    const std::size_t digits_at = plan_.digits_at[head.publisher];
    if (digits_at == Numbering::kAbsent) return topic == expected;
    const std::uint64_t k = head.sequence * plan_.topics.size() + head.publisher;
    return Numbering::is(topic, expected, digits_at, plan_.numbering.at(k));
  }

  const Plan& plan_;
  const PayloadFormat& format_;
  std::uint32_t first_publisher_;
  bool learns_;
  std::uint32_t run_id_;
  std::uint64_t corrupt_ = 0;
  std::uint64_t foreign_ = 0;
  std::vector<Flow> flows_;
};

}  // namespace skald::bench
