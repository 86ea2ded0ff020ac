#include "mqtt/operations/admin/operations/descriptor.h"

#include <algorithm>

#include "config/base/assert.h"
#include "config/base/units.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/operations/admin/operations/catalog.h"

namespace skald::admin {

namespace {

template <class Q, class A = typename Q::Answer>
void describe_answer(Descriptor& to) {
  to.answer = A{};
  if constexpr (requires { &Q::view; }) {
    to.view = [](const Answer& any, const ClusterStatus& status) {
      return Q::view(any.get<A>(), status);
    };
  }
  if constexpr (requires { &Q::merge; }) {
    to.merge = [](Answer& whole, Answer& part, const Question& any) {
      if constexpr (requires { &A::more; }) whole.get<A>().more |= part.get<A>().more;
      any.get<Q>().merge(whole.get<A>(), part.get<A>());
    };
  }
  if constexpr (requires { &Q::finish; }) {
    to.finish = [](Answer& whole, const Question& any) {
      const auto finish = [&] { return any.get<Q>().finish(whole.get<A>()); };
      if constexpr (std::is_void_v<decltype(finish())>) {
        finish();
      } else if (const Status done = finish(); !done) {
        whole = Refused{done.error().message};
      }
    };
  }
  if constexpr (requires { &Q::effects; }) {
    to.effects = [](const Answer& any, const Question& question) {
      return question.get<Q>().effects(any.get<A>());
    };
  }
  if constexpr (requires { &A::scope; }) {
    to.set_scope = [](Answer& any, Scope scope) { any.get<A>().scope = std::move(scope); };
  } else if constexpr (requires { &A::asked; }) {
    // Such an answer cannot say that it is incomplete.
    static_assert(!requires { &Q::finish; });
    to.set_scope = [](Answer& any, Scope scope) {
      any.get<A>().asked = scope.asked;
      if (!scope.silent.empty()) any = Refused{"the node is too busy to answer in time; try again"};
    };
  }
}

/// Requires: the question has a text parameter of this name.
std::string& text_parameter(Question& question, std::string_view name) {
  const Parameters all = descriptor_of(question).parameters(question);
  const auto found = std::ranges::find(all, name, &Parameter::name);
  SKALD_ASSERT(found != all.end());
  return *std::get<std::string*>(found->value);
}

template <class Q>
Status confine_question([[maybe_unused]] Question& any,
                        [[maybe_unused]] const std::string& tenant) {
  constexpr Confinement kHow = Q::kInfo.confinement;
  if constexpr (kHow == Confinement::by_tenant) {
    return auth::confine_tenant(text_parameter(any, "tenant"), tenant);
  } else if constexpr (kHow == Confinement::by_login) {
    return auth::confine_login(text_parameter(any, "name"), tenant);
  } else if constexpr (kHow == Confinement::by_function) {
    return any.get<Q>().confine(tenant);
  } else {
    static_assert(kHow == Confinement::by_accounts && Q::kInfo.handler.way == Handler::records);
    return {};
  }
}

void add_consent(Consent& consent, PlannedBy planner, Parameters& all) {
  if (planner == PlannedBy::nobody) return;
  if (planner != PlannedBy::itself) {
    all.push_back({"dry_run", &consent.dry_run, "--dry-run", "only show what it would do"});
    all.push_back(
        {"plan", as_word(&consent.plan), {}, "a dry run's `id`: refuse if that plan has changed"});
  }
  all.push_back({"yes", &consent.yes, "--yes", "do not ask, even if it loses something"});
}

template <class Q>
Parameters parameters_of(Question& any) {
  Parameters all;
  if constexpr (!std::is_empty_v<Q>) all = any.get<Q>().parameters();
  if constexpr (requires { &Q::seen; }) {
    all.push_back({.name = "seen",
                   .value = list_up_to(&any.get<Q>().seen, 256, kDataBytes),
                   .word = "--seen",
                   .help = "KEY=VALUE as you last saw it; refuse if that has changed"});
  }
  add_consent(any.consent, planned_by<Q>(), all);
  return all;
}

/// Members are detected by name alone, so that one with a wrong signature fails to compile.
template <class Q>
Descriptor describe(const char* task) {
  Descriptor made{Q::kInfo, task, Q{}, Done{}, planned_by<Q>(), parameters_of<Q>};
  if constexpr (requires { &Q::check; })
    made.check = [](Question& any) { return any.get<Q>().check(); };
  if constexpr (requires { typename Q::Answer; }) describe_answer<Q>(made);
  if constexpr (Q::kInfo.confinement != Confinement::forbidden) made.confine = confine_question<Q>;
  return made;
}

}  // namespace

std::string Descriptor::text_of(const Answer& answer, const ClusterStatus& status) const {
  if (const auto* plan = answer.get_if<Differences>()) return plan->text();
  return answer.is<Done>() ? answer.get<Done>().text + "\n" : view(answer, status);
}

FieldRef Parameter::field() const {
  FieldRef field = std::visit([](auto* one) { return FieldRef(*one); }, value);
  field.name = name;
  return field;
}

Status check_bounds(const Parameters& parameters) {
  for (const Parameter& one : parameters) {
    const auto must = [&one](const std::string& what, std::uint64_t bound, const char* unit = "") {
      return Error{one.name + (" must " + what) + " " + std::to_string(bound) + unit};
    };
    const FieldRef field = one.field();
    const BoundedField::Bounds& bounds = one.value.bounds;
    if (field.kind == FieldRef::Kind::number) {
      if (field.number() > bounds.most) return must("be at most", bounds.most);
      if (field.number() < bounds.least) return must("be at least", bounds.least);
    }
    if (field.items().size() > bounds.most) return must("have at most", bounds.most, " items");
    if (bytes_in(field) > bounds.bytes) return must("have at most", bounds.bytes, " bytes");
    // A longer list would make a poor error, so its operation words the refusal.
    constexpr std::size_t kListedMax = 10;
    if (bounds.words.empty() || bounds.words.size() > kListedMax || field.text().empty() ||
        std::ranges::count(bounds.words, field.text()) > 0)
      continue;
    std::string text = one.name + std::string(" must be ");
    for (const std::string_view& word : bounds.words)
      text.append(word == bounds.words.front()  ? ""
                  : word == bounds.words.back() ? " or "
                                                : ", ")
          .append(word);
    return Error{text};
  }
  return {};
}

Parameter tenant_parameter(std::string& tenant, std::string_view word) {
  const char* const help = "name of a tenant; \"default\" if absent";
  return {"tenant", as_name(&tenant), word, help, !kRequired, auth::kDefaultTenant};
}

Parameter limit_parameter(std::uint64_t& limit) {
  return {"limit", between(&limit, 0, kRowsMax), "--limit", "rows to show, up to 1000"};
}

const std::vector<Descriptor>& descriptors() {
  static const std::vector<Descriptor> kAll = [] {
    std::vector<Descriptor> all;
    each_task([&all]<class... Operations>(Task<Operations...> task) {
      (all.push_back(describe<Operations>(task.title)), ...);
    });
    return all;
  }();
  return kAll;
}

const Descriptor& descriptor_of(const Question& question) {
  const auto found = std::ranges::find_if(
      descriptors(), [&](const Descriptor& one) { return one.question.type() == question.type(); });
  SKALD_ASSERT(found != descriptors().end());
  return *found;
}

const Descriptor* find_descriptor(std::string_view name) {
  const auto found = std::ranges::find(descriptors(), name, &Descriptor::name);
  return found == descriptors().end() ? nullptr : &*found;
}

bool is_dry_run(const Question& question) {
  const Descriptor& descriptor = descriptor_of(question);
  if (descriptor.planned_by != PlannedBy::itself) return question.consent.dry_run;
  Question copy = question;
  const Parameters all = descriptor.parameters(copy);
  return std::ranges::find(all, "--dry-run", &Parameter::word)->field().flag();
}

Status prepare(Question& question) {
  const Descriptor& descriptor = descriptor_of(question);
  const Parameters all = descriptor.parameters(question);
  for (const Parameter& one : all) {
    // A page may be shorter than asked for, so a greater `limit` needs no refusal.
    auto* const* number = std::get_if<std::uint64_t*>(&one.value);
    if (number != nullptr && one.name == std::string_view("limit"))
      **number = std::min(**number, one.value.bounds.most);
  }
  SKALD_RETURN_IF_ERROR(check_bounds(all));
  for (const Parameter& one : all) {
    auto* const* text = std::get_if<std::string*>(&one.value);
    if (text == nullptr) continue;
    if ((*text)->empty()) **text = one.if_empty;
    // A number that may be left out is a text parameter.
    if (const auto number = quantity_in(**text, unit_in_name(one.name)))
      **text = std::to_string(*number);
  }
  return descriptor.check(question);
}

}  // namespace skald::admin
