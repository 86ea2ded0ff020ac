// Lets a thread of the node ask the admin actor as `skald ctl` does, and wait for the answer.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>

#include "mqtt/operations/admin/operations/admin_codec.h"

namespace skald::actors {

class BlockingAsk {
 public:
  /// Sends an encoded question to the admin actor, which calls back with the encoded answer.
  using Send = std::function<void(std::string, std::function<void(std::string)>)>;

  explicit BlockingAsk(Send send) : send_(std::move(send)) {}

  Result<admin::Answer> operator()(const admin::Question& question) const {
    const auto bytes = await([&](auto answer) { send_(admin::encode(question), answer); });
    return bytes ? admin::decode_answer(*bytes, question) : bytes.error();
  }
  /// Passes a callback to `begin`, and returns the text with which that is called.
  Result<std::string> await(
      const std::function<void(std::function<void(std::string)>)>& begin) const {
    constexpr std::chrono::milliseconds kStopNoticed{50};
    constexpr std::chrono::seconds kTimeout{60};
    const auto answer = std::make_shared<std::promise<std::string>>();
    std::future<std::string> text = answer->get_future();
    if (!is_stopping_) begin([answer](std::string given) { answer->set_value(std::move(given)); });
    for (auto left = kTimeout / kStopNoticed; left > 0 && !is_stopping_; --left) {
      if (text.wait_for(kStopNoticed) == std::future_status::ready) return text.get();
    }
    return Error{"the node does not answer"};
  }

  /// Fails all waits, also later ones. Any thread may call it.
  void stop() { is_stopping_ = true; }
  bool is_stopping() const { return is_stopping_; }

 private:
  const Send send_;
  std::atomic<bool> is_stopping_ = false;
};

}  // namespace skald::actors
