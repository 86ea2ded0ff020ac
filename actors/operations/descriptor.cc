#include "actors/operations/descriptor.h"

#include "config/base/assert.h"
#include "mqtt/auth/directory.h"

namespace skald::admin {

Parameter tenant_parameter(std::string& tenant, std::string_view word) {
  const char* const help = "name of a tenant; \"default\" if absent";
  return {"tenant", &tenant, word, help, !kRequired, auth::kDefaultTenant};
}

Parameter limit_parameter(std::uint64_t& limit) {
  return {"limit", &limit, "--limit", "rows to show, up to 1000", !kRequired, {}, {1, 1000}};
}

const std::vector<Descriptor>& descriptors() {
  static const std::vector<Descriptor> kAll = [] {
    std::vector<Descriptor> all = kClusterQuestions;
    all.insert(all.end(), kClientQuestions.begin(), kClientQuestions.end());
    all.insert(all.end(), kQueueQuestions.begin(), kQueueQuestions.end());
    all.insert(all.end(), kAccountQuestions.begin(), kAccountQuestions.end());
    all.insert(all.end(), kNodeQuestions.begin(), kNodeQuestions.end());
    return all;
  }();
  return kAll;
}

const Descriptor& descriptor_of(const Question& question) {
  const auto found = std::ranges::find(descriptors(), question.index(),
                                       [](const Descriptor& one) { return one.question.index(); });
  SKALD_ASSERT(found != descriptors().end());
  return *found;
}

const Descriptor* find_descriptor(std::string_view name) {
  const auto found = std::ranges::find(descriptors(), name, &Descriptor::name);
  return found == descriptors().end() ? nullptr : &*found;
}

Status prepare(Question& question) {
  const Descriptor& descriptor = descriptor_of(question);
  for (const Parameter& one : descriptor.parameters(question)) {
    auto* const* text = std::get_if<std::string*>(&one.value);
    if (text != nullptr && (*text)->empty()) **text = one.if_empty;
  }
  return descriptor.check(question);
}

}  // namespace skald::admin
