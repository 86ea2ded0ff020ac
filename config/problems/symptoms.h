// Symptoms: the signs of trouble that one core has seen since it was last asked. Those that last
// become problems (mqtt/operations/problems/tracker.h).
//
// Bounds: each kind has kTenantsMax tenants, and each of those kSubjectsMax subjects. Further ones
// are counted together, under the subject kOthers, once for each of kSubjectsMax causes. Texts are
// cut.
#pragma once

#include <concepts>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace skald::problem {

enum class Kind : std::uint8_t;  // kinds.h

inline constexpr std::size_t kNameBytes = 160;
inline constexpr std::size_t kSubjectsMax = 10;
inline constexpr std::size_t kTenantsMax = 256;
/// The subjects of one cause are counted up to this number.
inline constexpr std::size_t kAffectedMax = 256;
inline constexpr std::string_view kOthers = "(others)";

/// Identifies a problem in the whole cluster.
struct Key {
  Kind kind{};
  std::string tenant{};  ///< the tenant whose tokens may see it; empty: only operators
  std::string subject{};

  auto operator<=>(const Key&) const = default;
};

/// Its texts are escaped, and hold no secret or payload. Those of a tenant name no node.
struct Symptom {
  Key key;
  std::string detail{};  ///< the facts of this case; for events, those of one of them
  std::uint64_t count = 0;
  std::string cause{};             ///< see Subject
  std::set<std::size_t> others{};  ///< under kOthers: the std::hash of each subject with a cause
  bool refutes = false;  ///< it is no symptom, but proves those with its key wrong on all nodes
};

/// A subject of events, and a cause that many subjects may share, such as a role. If they do, they
/// become one problem, whose subject is the cause.
struct Subject {
  std::string_view name;
  std::string_view cause;
};

class Symptoms {
 public:
  /// Calls `detail` only for the first of equal symptoms, so that a flood of events is cheap.
  void add(Kind kind, std::string_view tenant, Subject subject, std::invocable auto detail,
           std::uint64_t count = 1) {
    Symptom& symptom = find(kind, tenant, subject);
    if (symptom.count == 0) symptom.detail += detail();
    symptom.count += count;
  }
  void add(Kind kind, std::string_view tenant, std::string_view subject, std::invocable auto detail,
           std::uint64_t count = 1) {
    add(kind, tenant, Subject{subject, {}}, detail, count);
  }
  void add(Kind kind, std::string_view tenant, std::string_view subject, std::string_view detail,
           std::uint64_t count = 1);
  std::vector<Symptom> take();

 private:
  Symptom& find(Kind kind, std::string_view tenant, Subject subject);

  std::map<Kind, std::map<std::string, std::vector<Symptom>, std::less<>>> seen_;  // by tenant
};

/// A name that a client has chosen, cut and quoted for a detail.
std::string shown(std::string_view name);
/// The beginning of a detail under kOthers, which names one of them.
std::string for_example(std::string_view subject);

}  // namespace skald::problem
