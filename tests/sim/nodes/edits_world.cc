#include "tests/sim/nodes/edits_world.h"

#include <deque>
#include <map>

#include "mqtt/operations/api/arguments.h"
#include "tests/sim/nodes/operator_requests.h"

namespace skald::sim {
namespace {

class EditsWorld {
 public:
  static constexpr std::uint64_t kFirstCarelessSeed = 90'000'000;
  static constexpr const char* kChecker = "edits";

  explicit EditsWorld(const ShopOptions& options)
      : options_(options), random_(mix_seed(options.seed) ^ 0xed17) {}

  Outcome run(bool loud) {
    for (const auto& node : shop_.cluster.nodes) node->on_begin_anew = [] {};
    add_objects();
    for (int round = 0; round < 40 && shop_.violation().none(); ++round) {
      if (has_faults_ && random_.one_in(5)) {
        shop_.scheduler.after(random_.below(30 * kMillisecond), [this] {
          fault_until_ = begin_outage(shop_, options_, random_, stats_);
        });
      }
      random_.one_in(6) ? give_and_delete("brief" + std::to_string(round)) : edit_one_kind();
    }
    shop_.expect(accepted_ >= 20, "liveness", "too few edits were accepted");
    Outcome outcome = outcome_of(shop_, stats_, loud);
    outcome.stats[Count::kAcked] = accepted_;
    return outcome;
  }

 private:
  using Values = std::map<std::string, std::string>;
  using Rows = std::map<std::string, Values>;  // by name
  enum class Fate : std::uint8_t { in_doubt, accepted, refused };
  static constexpr Micros kNever = UINT64_MAX;
  /// All keys take the numbers from here on, and none has one of those as its default.
  static constexpr std::uint64_t kFirst = 2000;
  static constexpr std::uint64_t kRoles = 4;

  struct Edit {
    std::string value;
    Micros began = 0;
    Micros ended = kNever;  // it cannot take effect later
    Fate fate = Fate::in_doubt;
  };
  /// Its values are `prefix` and a number.
  struct Key {
    std::string name;
    std::string prefix{};
    bool is_counter = false;
    std::uint64_t last = kFirst;
    std::deque<Edit> edits{};

    std::string value(std::uint64_t number) const { return prefix + std::to_string(number); }
    std::uint64_t number(const std::string& text) const {
      return text.starts_with(prefix) ? std::strtoull(text.c_str() + prefix.size(), nullptr, 10)
                                      : 0;
    }
  };
  struct Object {
    std::string list;  // the operations that show and edit it
    std::string set;
    std::string name;
    std::vector<Key> keys;
  };

  Micros now() const { return shop_.scheduler.now(); }
  bool is_careless() const { return options_.seed >= kFirstCarelessSeed; }
  static std::string role(std::uint64_t number) { return "r" + std::to_string(kFirst + number); }

  MqttNodeOptions draw_nodes() {
    MqttNodeOptions nodes = draw_shop_nodes(options_.nodes, random_);
    nodes.has_admin = true;
    if (random_.one_in(3)) nodes.config.node.founding_level = kPreviousLevel;
    return nodes;
  }

  // -- requests

  /// Asks any node, as a caller of the API would word it.
  void ask(const std::string& operation, const Values& values, const admin::Reply& reply,
           const std::string& seen = "") {
    std::string words = operation;
    api::Arguments arguments;
    for (const auto& [key, value] : values) {
      arguments.emplace(key, value);
      words.append(" ").append(key).append("=").append(value);
    }
    if (!seen.empty()) {
      arguments.emplace("seen", "[\"" + seen + "\"]");
      words.append(", seen ").append(seen);
    }
    const admin::Descriptor* const known = admin::find_descriptor(operation);
    const auto question = known != nullptr ? api::question_of(*known, arguments)
                                           : Result<admin::Question>(Error{"it is unknown"});
    if (!question)
      return shop_.expect(false, "operations", words + ": " + question.error().message);
    shop_.stage.history.log("# asks " + words);
    requests_.ask(*question, [this, words, reply](const admin::Answer& answer) {
      const auto* const refused = answer.get_if<admin::Refused>();
      shop_.stage.history.log("# " + words + ": " + (refused != nullptr ? refused->reason : "ok"));
      if (reply) reply(answer);
    });
  }

  /// Waits for all answers, and for the end of a fault.
  void settle() {
    const auto is_ready = [](const auto& node) { return node->is_ready(); };
    const Micros end = now() + 120 * kSecond;
    while (shop_.violation().none() && (requests_.check_open() > 0 || now() < fault_until_ ||
                                        !std::ranges::all_of(shop_.cluster.nodes, is_ready))) {
      shop_.pass(10 * kMillisecond);
      shop_.expect(now() < end, "liveness", "the cluster does not settle");
    }
  }

  /// Repeats the request until `suffices` takes an answer that is no refusal.
  void insist(const std::string& operation, const Values& values,
              const std::function<bool(const admin::Answer&)>& suffices = nullptr) {
    const auto is_done = std::make_shared<bool>(false);
    for (int tries = 1; !*is_done && shop_.violation().none(); ++tries) {
      if (tries > 1) shop_.pass(kSecond);
      ask(operation, values, [is_done, suffices](const admin::Answer& answer) {
        *is_done = !answer.is<admin::Refused>() && (!suffices || suffices(answer));
      });
      settle();
      shop_.expect(*is_done || tries < 20, "liveness", operation + " keeps failing");
    }
  }

  static Values values_in(const admin::FieldRef& row) {
    using Kind = admin::FieldRef::Kind;
    Values values;
    for (const admin::FieldRef& field : row.items()) {
      const std::string name(field.name);
      if (field.kind == Kind::text) values[name] = field.text();
      if (field.kind == Kind::number) values[name] = std::to_string(field.number());
      if (name == "value" && field.kind == Kind::list) values[name] = field.items().at(0).text();
      if (name != "keys") continue;
      for (const admin::FieldRef& item : field.items()) {
        const Values key = values_in(item);
        values[key.at("name")] = key.at("value");
      }
    }
    return values;
  }

  static Rows rows_in(admin::Answer answer, const std::string& list) {
    Rows rows;
    for (const admin::FieldRef& field : answer.record().items()) {
      if (field.name != list) continue;
      for (const admin::FieldRef& row : field.items()) {
        const Values values = values_in(row);
        rows[values.at("name")] = values;
      }
    }
    return rows;
  }

  /// A list lacks the rows of a range whose leader is changing, so this waits for the row `name`.
  Rows read(const std::string& list, const std::string& name) {
    const auto rows = std::make_shared<Rows>();
    insist(list, {}, [rows, list, name](const admin::Answer& answer) {
      return (*rows = rows_in(answer, list)).contains(name);
    });
    return *rows;
  }

  // -- edits

  static Values address_of(const Object& object) {
    if (object.list == "limits") return {{"tenant", "default"}, {"name", object.name}};
    return {{"name", object.name}};
  }

  void add(const std::string& operation, Object object, Values values = {}) {
    values.merge(address_of(object));
    for (Key& key : object.keys) {
      values[key.name] = key.value(kFirst);
      key.is_counter = key.name != "roles" && has_counters_ && random_.one_in(3);
      if (!key.is_counter) key.edits.push_back({key.value(kFirst), 0, 0, Fate::accepted});
    }
    insist(operation, values);
    objects_[object.list].push_back(std::move(object));
  }

  void add_objects() {
    for (std::uint64_t i = 0; i < kRoles; ++i)
      add("role-set", {"roles", "role-set", role(i), {{"rules", "allow all n/"}}});
    add("user-add", {"users", "user-change", "default/bob", {{"roles", "r"}, {"client_id", "c"}}});
    insist("user-add", {{"name", "default/eve"}, {"roles", role(0)}});
    add("declare", {"queues",
                    "queue-set",
                    "jobs",
                    {{"filter", "q/"}, {"max_bytes"}, {"max_age_s"}, {"max_deliveries"}}});
    add("stream-add", {"streams",
                       "stream-set",
                       "log",
                       {{"filter", "s/"}, {"max_bytes"}, {"max_age_s"}, {"replay_rate"}}});
    add("sink-add",
        {"definitions", "sink-set", "out", {{"filter", "o/"}, {"max_bytes"}, {"linger_ms"}}},
        {{"url", "http://127.0.0.1:1/"}});
    for (const char* name : {"TotalConnections", "MsgPubPerSec"})
      add("limit", {"limits", "limit", name, {{"value"}}});
    // Fewer kinds get more edits each.
    std::erase_if(objects_, [this](const auto& kind) {
      return kind.first != "users" && !is_careless() && random_.one_in(3);
    });
  }

  static Fate fate_of(const admin::Answer& answer) {
    const auto* const refused = answer.get_if<admin::Refused>();
    if (refused == nullptr) return Fate::accepted;
    const bool doubts =
        refused->reason.contains("may still take effect") || refused->reason.contains(" whether ");
    return doubts ? Fate::in_doubt : Fate::refused;
  }

  /// `view` is the object as its operator has read it.
  void edit(Object& object, Key& key, const Values& view) {
    const std::string& old = view.at(key.name);
    const std::string value = key.is_counter        ? key.value(key.number(old) + 1)
                              : key.name == "roles" ? role(random_.below(kRoles))
                                                    : key.value(++key.last);
    Values values = address_of(object);
    values[key.name] = value;
    const bool replaces = is_careless() && options_.seed % 2 == 1 && object.list == "queues";
    if (replaces) {
      for (const Key& other : object.keys) values.emplace(other.name, view.at(other.name));
    }
    const bool tells = !is_careless() && has_counters_ && (key.is_counter || random_.one_in(4));
    Edit& made = key.edits.emplace_back(Edit{value, now()});
    const auto take = [this, &made](const admin::Answer& answer) {
      made.fate = fate_of(answer);
      if (made.fate != Fate::in_doubt) made.ended = now();
      accepted_ += made.fate == Fate::accepted;
    };
    ask(replaces ? "declare" : object.set, values, take, tells ? key.name + "=" + old : "");
  }

  /// The pause between two operators is mostly shorter than a commit.
  void pause() { shop_.pass(random_.below(Micros{1} << random_.between(6, 16))); }

  void edit_one_kind() {
    auto& [list, objects] =
        *std::next(objects_.begin(), static_cast<int>(random_.below(objects_.size())));
    for (std::uint64_t left = random_.between(2, 8); left > 0; --left, pause()) {
      Object& object = objects[random_.below(std::min<std::size_t>(objects.size(), 2))];
      Key& key = object.keys[random_.below(object.keys.size())];
      ask(list, {}, [this, &object, &key](const admin::Answer& answer) {
        const Rows rows = rows_in(answer, object.list);
        if (rows.contains(object.name)) edit(object, key, rows.at(object.name));
      });
    }
    shop_.pass(30 * kMillisecond);
    settle();
    for (Object& object : objects) {
      Values present = read(list, object.name)[object.name];
      for (Key& key : object.keys) {
        const std::string what = key.name + " of " + object.name + " is " + present[key.name];
        key.is_counter ? check_counter(key, present[key.name], what)
                       : check_value(key, present[key.name], what);
      }
    }
  }

  void give_and_delete(const std::string& brief) {
    insist("role-set", {{"name", brief}, {"rules", "allow all #"}});
    std::vector<std::pair<std::string, Values>> requests = {
        {"role-delete", {{"name", brief}}},
        random_.one_in(2) ? std::pair("user-add", Values{{"name", brief}, {"roles", brief}})
                          : std::pair("user-change", Values{{"name", "eve"}, {"roles", brief}})};
    if (random_.one_in(2)) std::swap(requests[0], requests[1]);
    for (const auto& [operation, values] : requests) {
      ask(operation, values, nullptr);
      pause();
    }
    settle();
    // A deleted role never returns, so the order of the two reads makes the check exact.
    const Rows roles = read("roles", role(0));
    for (const auto& [name, user] : read("users", "default/eve")) {
      shop_.expect(roles.contains(user.at("roles")), kChecker,
                   name + " has the deleted role " + user.at("roles"));
    }
  }

  // -- checks

  void check_value(Key& key, const std::string& value, const std::string& what) {
    const auto is_replaced = [&key](const Edit& one) {
      return std::ranges::any_of(key.edits, [&one](const Edit& later) {
        return later.fate == Fate::accepted && later.began > one.ended;
      });
    };
    const bool is_explained = std::ranges::any_of(key.edits, [&](const Edit& one) {
      return one.value == value && one.fate != Fate::refused && !is_replaced(one);
    });
    shop_.expect(is_explained, kChecker, what + ", which was replaced or refused");
    // Only a later edit, or one still in doubt, may change what has been read. Values are unique,
    // except for roles, so the read ends the doubt about its edit.
    for (Edit& one : key.edits) {
      if (one.value == value && key.name != "roles") one.ended = std::min(one.ended, now());
    }
    key.edits.push_back({value, now(), now(), Fate::accepted});
  }

  void check_counter(const Key& key, const std::string& value, const std::string& what) {
    const auto count = [&key](Fate fate) {
      return static_cast<std::uint64_t>(std::ranges::count(key.edits, fate, &Edit::fate));
    };
    const std::uint64_t least = kFirst + count(Fate::accepted), number = key.number(value);
    shop_.expect(number >= least && number <= least + count(Fate::in_doubt), kChecker,
                 what + ", but the accepted increments make " + std::to_string(least));
  }

  const ShopOptions options_;
  Random random_;
  const bool has_faults_ = !random_.one_in(5);
  const bool has_counters_ = is_careless() ? options_.seed % 2 == 0 : !random_.one_in(4);
  std::map<std::string, std::vector<Object>> objects_;  // by their list
  Shop shop_{draw_nodes(), 2};
  OperatorRequests requests_{shop_, random_.fork()};
  Micros fault_until_ = 0;
  std::uint64_t accepted_ = 0;
  Stats stats_;
};

}  // namespace

Outcome run_edits(const ShopOptions& options, bool loud) {
  Outcome outcome = EditsWorld(options).run(loud);
  if (options.seed < EditsWorld::kFirstCarelessSeed) return outcome;
  if (outcome.violation.none()) {
    outcome.violation = {EditsWorld::kChecker, "the checker has missed the careless operators"};
  } else if (outcome.violation.checker == EditsWorld::kChecker) {
    if (loud) std::printf("as expected: %s\n", outcome.violation.what.c_str());
    outcome.violation = {};
  }
  return outcome;
}

}  // namespace skald::sim
