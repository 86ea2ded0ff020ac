// A thread-safe table of in-memory sessions (mqtt/state/inbox/in_memory_sessions.h). Each CONNECT
// and each end of a connection holds its lock for less than a microsecond.
#pragma once

#include <mutex>
#include <string_view>

#include "mqtt/state/inbox/in_memory_sessions.h"

namespace skald::actors {

class SharedInMemorySessions final : public inbox::InMemorySessions {
 public:
  Answer attach(const inbox::Attach& attach, std::uint64_t now_us) override {
    const std::lock_guard lock(mutex_);
    return InMemorySessions::attach(attach, now_us);
  }
  void answered(const inbox::Name& name, bool recorded) override {
    const std::lock_guard lock(mutex_);
    InMemorySessions::answered(name, recorded);
  }
  bool detach(const inbox::Name& name, std::uint64_t session) override {
    const std::lock_guard lock(mutex_);
    return InMemorySessions::detach(name, session);
  }
  std::optional<std::uint64_t> find(const inbox::Name& name) override {
    const std::lock_guard lock(mutex_);
    return InMemorySessions::find(name);
  }
  std::vector<std::string> clients_of(std::string_view tenant, std::string_view user) override {
    const std::lock_guard lock(mutex_);
    return InMemorySessions::clients_of(tenant, user);
  }
  void recorded(std::string_view prefix) override {
    const std::lock_guard lock(mutex_);
    InMemorySessions::recorded(prefix);
  }
  void forgotten(std::string_view prefix) override {
    const std::lock_guard lock(mutex_);
    InMemorySessions::forgotten(prefix);
  }

 private:
  std::mutex mutex_;
};

}  // namespace skald::actors
