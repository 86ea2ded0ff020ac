#include "actors/cluster/balancer_library.h"

#include <dlfcn.h>

#include <algorithm>
#include <chrono>
#include <exception>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "actors/process/log.h"
#include "balancers/range_split.h"
#include "balancers/skald_balancer.h"

namespace skald::actors {
namespace {

using balancers::Command;
using balancers::View;
using range::StoreId;

using Balance = decltype(&skald_balance);
using Wanted = Result<std::optional<Command>>;

/// After starting a library call, the control loop waits at most this long for the result.
constexpr std::chrono::milliseconds kWaitForCall{20};

/// The state of one library for one kind of store.
struct Library {
  std::string path;
  std::string kind;
  Balance balance = nullptr;
  std::future<Wanted> call = {};  ///< result of the pending call; invalid if there is none
  unsigned looks = 0;             ///< number of balancer runs that found the call unfinished
  std::string failure = {};
};

/// The mutex that serializes a library's calls across all kinds of store. It is never destroyed,
/// because a call may still run at exit.
std::mutex& turn_of(Balance balance) {
  static std::mutex guard;
  static auto* const turns = new std::map<Balance, std::mutex>;
  const std::lock_guard lock(guard);
  return (*turns)[balance];
}

/// A View converted to the library's C structs, which hold pointers into the View.
class ClusterStatus {
 public:
  ClusterStatus(const View& view, const std::string& kind) {
    for (const balancers::StoreInfo& info : view.stores) {
      const auto name = view.names.find(info.store);
      stores_.push_back({info.store.value, name == view.names.end() ? "" : name->second.c_str(),
                         info.silent_us == 0 ? 1 : 0});
      store_details_.push_back({info.zone.c_str(), info.drains, info.is_willing(), info.free.disk});
    }
    members_.reserve(view.ranges().size());
    for (const auto& [id, range] : view.ranges()) {
      const balancers::Membership membership = balancers::membership_of(range);
      auto& [voters, learners] = members_.emplace_back();
      for (const StoreId one : membership.voters) voters.push_back(one.value);
      for (const StoreId one : membership.learners) learners.push_back(one.value);
      ranges_.push_back({id.value, view.leader_of(id).value, voters.data(), voters.size(),
                         learners.data(), learners.size()});
      range_details_.push_back({view.weight_of(id).operations_per_s, view.weight_of(id).size.disk});
    }
    whole_ = {kind.c_str(),   view.self.value, stores_.data(),        stores_.size(),
              ranges_.data(), ranges_.size(),  store_details_.data(), range_details_.data()};
  }
  const skald_view* get() const { return &whole_; }

 private:
  std::vector<skald_store> stores_;
  std::vector<std::pair<std::vector<std::uint64_t>, std::vector<std::uint64_t>>> members_;
  std::vector<skald_range> ranges_;
  std::vector<skald_store_details> store_details_;
  std::vector<skald_range_details> range_details_;
  skald_view whole_{};
};

/// Converts the library's command. Returns an Error if it is invalid.
Result<Command> command_of(const skald_command& from, const View& view) {
  const auto range = view.ranges().find(RangeId{from.range});
  if (range == view.ranges().end()) return Error{"it names a range that does not exist"};
  if (from.store_count > SKALD_REPLICAS_MAX || from.voter_count > from.store_count) {
    return Error{"its counts of stores do not fit"};
  }
  std::vector<StoreId> stores;
  for (std::size_t i = 0; i < from.store_count; ++i) {
    stores.push_back(StoreId{from.stores[i]});
    const auto known = std::ranges::find(view.stores, stores.back(), &balancers::StoreInfo::store);
    if (known == view.stores.end()) return Error{"it names a store that does not exist"};
    if (known->is_edge && i < from.voter_count) return Error{"it gives an edge node a vote"};
  }
  const RangeId id = range->first;
  const range::Epoch epoch = range->second.epoch;
  if (from.action == SKALD_TRANSFER) {
    if (stores.size() != 1 ||
        !balancers::membership_of(range->second).voters.contains(stores.front())) {
      return Error{"the new leader has no vote"};
    }
    return Command{id, epoch, range::TransferTo{stores.front()}};
  }
  if (from.action == SKALD_SPLIT) return balancers::split_in_half(range->second);
  if (from.action != SKALD_REPLICAS) return Error{"it wants an unknown action"};
  if (from.voter_count % 2 == 0) return Error{"it wants an even number of voters"};
  const auto first_learner = stores.begin() + static_cast<std::ptrdiff_t>(from.voter_count);
  return Command{
      id, epoch,
      range::ChangeReplicas{{stores.begin(), first_learner}, {first_learner, stores.end()}}};
}

/// Calls the library once. The result is empty if the library has no command, and an Error if it
/// fails or asks for something impossible.
Wanted ask(Balance balance, const View& view, const std::string& kind) {
  const ClusterStatus status(view, kind);
  skald_command command{};
  try {
    const std::lock_guard turn(turn_of(balance));
    const int failure = balance(status.get(), &command);
    if (failure != 0) return Error{"it failed with " + std::to_string(failure)};
  } catch (const std::exception& exception) {
    return Error{std::string("it threw: ") + exception.what()};
  } catch (...) {
    return Error{"it threw an unknown exception"};
  }
  if (command.action == SKALD_NOTHING) return std::optional<Command>{};
  if (command.action == SKALD_SPLIT) {
    if (kind != "inbox") return Error{"only inbox ranges can be split"};
    if (view.ranges().size() >= view.settings.ranges_max) return std::optional<Command>{};
  }
  Result<Command> wanted = command_of(command, view);
  SKALD_RETURN_IF_ERROR(wanted);
  return std::optional<Command>{std::move(*wanted)};
}

/// Starts a call of the library, or collects the result of the running call. A late result is
/// harmless, because the command carries the range epoch that the library saw, and a range refuses
/// commands with an outdated epoch.
Wanted ask_or_collect(Library& library, const View& view) {
  const bool begins = !library.call.valid();
  if (begins) {
    std::packaged_task<Wanted(Balance, const View&, const std::string&)> task(ask);
    library.call = task.get_future();
    library.looks = 0;
    try {
      std::thread(std::move(task), library.balance, view, library.kind).detach();
    } catch (const std::system_error& error) {
      return Error{std::string("there is no thread for it: ") + error.what()};
    }
  }
  const auto wait = begins ? kWaitForCall : std::chrono::milliseconds{0};
  if (library.call.wait_for(wait) == std::future_status::ready) return library.call.get();
  if (++library.looks >= kBalancerTimeoutRounds) return Error{"it does not answer"};
  return std::optional<Command>{};
}

std::vector<Command> plan(Library& library, const View& view) {
  if (!library.failure.empty()) return {};
  Wanted wanted = ask_or_collect(library, view);
  if (!wanted) {
    library.failure = wanted.error().message + "; it is switched off until this node starts again";
    log_error("balancer {}.{}: {}", library.kind, library.path, library.failure);
    return {};
  }
  return *wanted ? std::vector{std::move(**wanted)} : std::vector<Command>{};
}

}  // namespace

/// The library is never unloaded, because its code may be in use until the process ends.
Result<balancers::Balancer> open_balancer(const std::string& path, const std::string& kind) {
  // Without a slash, dlopen() would search the system's libraries, not the working directory.
  const std::string file = path.starts_with('/') ? path : "./" + path;
  void* const handle = dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL);
  if (handle == nullptr) return Error{"balancer " + path + ": " + dlerror()};
  const auto* version = static_cast<const int*>(dlsym(handle, "skald_balancer_version"));
  auto library = std::make_shared<Library>(Library{path, kind});
  library->balance = reinterpret_cast<Balance>(dlsym(handle, "skald_balance"));
  if (version == nullptr || library->balance == nullptr) {
    return Error{"balancer " + path + ": skald_balancer_version or skald_balance is missing"};
  }
  if (*version < 1 || *version > SKALD_BALANCER_VERSION) {
    return Error{"balancer " + path + ": made for version " + std::to_string(*version) +
                 " of skald_balancer.h; this is version " + std::to_string(SKALD_BALANCER_VERSION)};
  }
  return balancers::Balancer{path,
                             true,
                             0,
                             [library](const View& view) { return plan(*library, view); },
                             {library, &library->failure}};
}

}  // namespace skald::actors
