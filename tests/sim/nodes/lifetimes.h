// Makes things that end after a while, looks for them as clients do, and judges their ends by the
// true time (I17). It reads no clock of a node.
//
// The functions that take a node list run the simulation, and use only those nodes. A request that
// gets no answer proves nothing. A violation goes to Shop::expect().
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/nodes/shop.h"

namespace skald::sim {

inline constexpr Micros kMinute = 60 * kSecond;
inline constexpr Micros kDay = 86'400 * kSecond;

class Lifetimes {
 public:
  using Nodes = std::vector<MqttNode*>;
  /// While nodes recover, they may end things late, but never early.
  enum class Weather : std::uint8_t { calm, recovering };

  /// The nodes of `shop` must serve, and have MqttNodeOptions::has_admin.
  Lifetimes(Shop& shop, Random random);

  /// Makes one thing of each kind. They live for seconds, or for up to 400 days.
  void make(const Nodes& nodes, Weather weather);
  /// Looks for the things. Sessions and their messages can be looked for only once, so most of them
  /// are left for later, unless this `is_last`.
  void look(const Nodes& nodes, Weather weather, bool is_last = false);

  /// All things that exist now may end earlier by this much more; or late by any time.
  void allow_early(Micros by);
  void allow_late();
  /// The number of times that a thing was found to be there, or to be gone.
  std::uint64_t findings() const { return findings_; }

 private:
  enum class Kind : std::uint8_t { session, queued, retained, streamed, delayed, will, ban };
  struct Thing {
    Kind kind;
    std::string name;  // its topic or client id
    std::uint32_t lifetime_s;
    bool may_be_late;
    Micros from = 0;  // its lifetime has begun between these two times
    Micros by = 0;
    Micros slack = 2 * kSecond;  // for whole seconds, and for what clocks may differ
    Micros early = 0;
    bool is_made = false;
    // During one make() or look():
    MqttConnection* connection = nullptr;
    bool has_come = false;

    bool comes_at_its_end() const { return kind == Kind::delayed || kind == Kind::will; }
    Micros earliest() const;
    Micros latest() const;
  };

  Micros now() const { return shop_.scheduler.now(); }
  std::uint32_t draw_lifetime_s();
  MqttConnection& connect(const Nodes& nodes, const std::string& client, std::uint32_t expiry_s,
                          const std::optional<MqttWill>& will = {});
  void wait_for(const std::function<bool()>& is_done);
  void wait_for_connacks();
  void close_all();
  void prepare(Thing& thing, const Nodes& nodes);
  void begin_lifetime(Thing& thing, const Nodes& nodes);
  void take(const session::testing::Message& message);
  /// Nothing, if the thing's connection has failed.
  std::optional<bool> is_there(const Thing& thing) const;
  /// It ends no later than `at`; it ends no earlier than `at`.
  void ends_by(const Thing& thing, Micros at);
  void ends_after(const Thing& thing, Micros at);
  void fail(const Thing& thing, const std::string& how);

  Shop& shop_;
  Random random_;
  std::vector<std::uint32_t> stream_ages_s_;
  std::map<std::string, Thing> things_;  // by name
  std::vector<MqttConnection*> connections_;
  std::uint64_t made_ = 0;
  std::uint64_t findings_ = 0;
};

}  // namespace skald::sim
