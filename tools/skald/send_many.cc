#include "tools/skald/send_many.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include "config/base/release.h"
#include "config/base/text.h"
#include "config/file.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::tools {

namespace {

/// Outlasts an election. These operations may be repeated, and their refusals say when that helps.
template <class Question>
Result<typename Question::Answer> ask_patiently(const Question& question, const Invocation& call) {
  const auto deadline = call.timer.now_ms() + 20'000;
  for (;;) {
    auto answer = fetch(call.ask, question);
    if (answer || !answer.error().message.ends_with("try again") || call.timer.now_ms() > deadline)
      return answer;
    call.timer.sleep(200);
  }
}

Result<admin::ReceiptSum> print_receipts(const admin::ListReceipts& question,
                                         const Invocation& call) {
  const auto sum = ask_patiently(question, call);
  if (sum) call.print_answer(question, *sum);
  return sum;
}

/// Fails if a command to many has reached no client, or could not send what has expired.
Status judge(const admin::SendToMany& command, const admin::SentToMany& all,
             const admin::ReceiptSum& sum, std::uint64_t level) {
  const auto has = [&sum](std::string_view state) {
    return std::ranges::count(sum.states, state, &admin::StateCount::state) > 0;
  };
  if (!allows(level, Feature::resend_missed) && all.refused > 0 &&
      (has("expired") || has("session_ended")))
    return Error{std::string("some clients were never sent the message; ") +
                 rule_of(Feature::resend_missed).refusal};
  // With a prefix, `all` lacks the clients that an earlier run has reached.
  const bool has_earlier =
      !command.prefix.empty() && (has("acknowledged") || has("queued") || has("unknown"));
  if (all.done + all.repeated > 0 || has_earlier) return {};
  return Error{"no client has taken the message"};
}

/// Asks for all pages, with a part of `list` in each, and then shows the receipts.
int page_through(auto command, const std::set<std::string>& list, const Invocation& call) {
  constexpr std::size_t kListBytes = 16 << 10;
  if (call.consent.dry_run) return call.show(command);
  admin::SentToMany all{.more = true};
  while (all.more) {
    command.clients.clear();
    auto next = list.upper_bound(command.after);
    for (std::size_t bytes = 0; next != list.end() && bytes < kListBytes; ++next)
      bytes += command.clients.emplace_back(*next).size();
    const auto page = ask_patiently(command, call);
    if (!page)
      return call.fail(page.error().message +
                       (command.after.empty() ? "" : "\n`receipts` tells how far it has come."));
    all = {all.done + page->done,
           all.repeated + page->repeated,
           all.refused + page->refused,
           page->more || next != list.end(),
           {},
           all.unacknowledged + page->unacknowledged};
    command.after = page->next;
    if (!all.more || !command.after.empty())
      std::fputs(admin::CommandToMany::view(all, call.status).c_str(), stderr);
  }
  const auto sum =
      print_receipts({{command.tenant, command.id}, command.next_clients().prefix, {}, 10}, call);
  if (!sum) return call.fail(sum.error().message);
  if constexpr (std::is_same_v<decltype(command), admin::SendToMany>) {
    if (const Status sent = judge(command, all, *sum, call.status.level); !sent)
      return call.fail(sent.error().message);
  }
  return 0;
}

}  // namespace

int show_receipts(const admin::ListReceipts& question, const Invocation& call) {
  const auto sum = print_receipts(question, call);
  return sum ? 0 : call.fail(sum.error().message);
}

int send_to_many(admin::SendToMany command, const std::string& list, const Invocation& call) {
  std::set<std::string> clients;
  if (!list.empty()) {
    const Result<std::string> text = config::read_account_file(list);
    if (!text) return call.fail(text.error().message);
    for (const std::string_view id : pieces_of(*text, '\n')) clients.emplace(id);
    if (clients.empty()) return call.fail(list + " names no client");
    command.clients.assign(clients.begin(), clients.end());
    if (const Status sound = command.check(); !sound) return call.fail(sound.error().message);
  }
  return page_through(std::move(command), clients, call);
}

int cancel_for_all(admin::CancelForAll command, const Invocation& call) {
  return page_through(std::move(command), {}, call);
}

}  // namespace skald::tools
