#include "tools/skald/operator.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/release.h"
#include "config/base/units.h"
#include "config/file.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/recovery.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/backfill.h"
#include "tools/skald/complaints.h"
#include "tools/skald/erase.h"
#include "tools/skald/import_users.h"
#include "tools/skald/passwd.h"
#include "tools/skald/printed_names.h"
#include "tools/skald/recover.h"
#include "tools/skald/remove.h"
#include "tools/skald/scrub.h"
#include "tools/skald/send_many.h"
#include "tools/skald/set_up.h"
#include "tools/skald/trace.h"

namespace skald::tools {

namespace {

bool is_capital(char c) { return c >= 'A' && c <= 'Z'; }

/// One subcommand: the request (`question`) that it sends to the node, and the command-line
/// arguments that do not map directly to a field of that request.
struct Command {
  CLI::App& line;
  admin::Question question;
  std::string node_word{};
  std::string range_word{};
  admin::RangeInfo range{};  // the range that `range_word` names
  bool reset = false;
  bool rates = false;
  bool no_wait = false;
  std::string subject{};  // the client or topic to trace
  std::uint64_t seconds = 60;
  bool asks_password = false;
  std::string file{};  // of users to import, or of clients to send to
  auth::EmqxOptions emqx{};
  admin::EndSessions sessions{};  // for `end` without a client id
  admin::SendToMany many{};       // for `send` with --prefix or --list
};

CLI::Option* add_list(CLI::App& line, const std::string& word,
                      std::vector<admin::UserProperty>& properties) {
  const auto take = [&properties](const std::vector<std::string>& pairs) {
    for (const std::string& one : pairs)
      properties.push_back({one.substr(0, one.find('=')), one.substr(one.find('=') + 1)});
  };
  return line
      .add_option_function<std::vector<std::string>>(word, take, "NAME=VALUE; may be repeated")
      ->allow_extra_args(false)
      ->check([](const std::string& one) {
        return std::string(!one.contains('=') ? "it must be NAME=VALUE" : "");
      });
}

void add_parameter(Command& command, const admin::Parameter& parameter) {
  const bool is_option = parameter.word.starts_with('-');
  const bool may_lack = parameter.word.starts_with('[');
  const std::string word(may_lack ? parameter.word.substr(1, parameter.word.size() - 2)
                                  : parameter.word);
  const std::string help = parameter.help;
  CLI::App& line = command.line;
  const auto add = [&]<class T>(T* value) -> CLI::Option* {
    if constexpr (std::is_same_v<T, NodeId>) {
      return line.add_option(word, command.node_word, help + ": its name, address or id");
    } else if constexpr (std::is_same_v<T, RangeId>) {
      return line.add_option(word, command.range_word, help + ": its id, or the beginning of it");
    } else if constexpr (std::is_same_v<T, bool>) {
      return is_option ? line.add_flag(word, *value, help)
                       : line.add_option(word, *value, help)->check(CLI::IsMember({"on", "off"}));
    } else if constexpr (std::is_same_v<T, std::vector<admin::UserProperty>>) {
      return add_list(line, word, *value);
    } else if constexpr (std::is_same_v<T, std::vector<std::string>>) {
      return line.add_option(word, *value, help + "; may be repeated")->allow_extra_args(false);
    } else if constexpr (std::is_same_v<T, std::vector<admin::Message>>) {
      return nullptr;  // only the HTTP API has such a parameter
    } else {
      return line.add_option(word, *value, help);
    }
  };
  CLI::Option* const option = std::visit(add, parameter.value)->required(!is_option && !may_lack);
  if (std::holds_alternative<std::uint64_t*>(parameter.value)) {
    option->transform([unit = unit_in_name(parameter.name)](std::string text) {
      const std::optional<std::int64_t> number = quantity_in(text, unit);
      return number ? std::to_string(*number) : text;
    });
    // The help shows a range only if it is narrow enough to matter.
    auto bounds = parameter.value.bounds;
    if (parameter.word == "--limit") bounds.least = 1;  // the node takes 0 for the most
    if (bounds.most <= 100'000)
      option->check(CLI::Range(bounds.least, bounds.most))->capture_default_str();
  }
}

/// Translates the range and node names on the command line into the ids that the request needs.
Status find_ids(Command& command, const admin::ClusterStatus& status) {
  for (const auto& one : admin::descriptor_of(command.question).parameters(command.question)) {
    if (one.word.empty()) continue;
    if (auto* const* id = std::get_if<RangeId*>(&one.value)) {
      const Result<admin::RangeInfo> range = admin::find_range(status, command.range_word);
      SKALD_RETURN_IF_ERROR(range);
      command.range = *range;
      **id = range->id;
    }
    if (auto* const* id = std::get_if<NodeId*>(&one.value);
        id && (one.required || !command.node_word.empty())) {
      const Result<NodeId> node = admin::find_node(status, command.node_word);
      SKALD_RETURN_IF_ERROR(node);
      **id = *node;
    }
  }
  return {};
}

int refuse_old_node(const Invocation& call) {
  return call.fail(
      fmt::format("the node runs Skald {}, which is too old for this program; use the `skald "
                  "ctl` of that release",
                  call.status.version));
}

// add_words() declares a command's extra arguments, and perform() runs the command. By default
// there are no extra arguments, and the question is sent and its answer printed. The
// overloads below handle the exceptions.

int perform(const Command&, admin::ShowStatus&, const Invocation& call) {
  if (call.json) return print(admin::json_of(call.status));
  const int exit_code = print(admin::status_text(call.status));
  // List the sinks only if this node runs one. ListSinks asks all nodes, so a hung node would delay
  // the status output.
  const auto own = fetch(call.ask, admin::ListActors{});
  if (!own || std::ranges::count(own->actors, "sink", &admin::ActorInfo::kind) == 0)
    return exit_code;
  const auto sinks = fetch(call.ask, admin::ListSinks{});
  if (!sinks || sinks->sinks.empty()) return exit_code;
  return print("\n" + admin::ListSinks::view(*sinks, call.status));
}

int perform(const Command&, admin::ListProblems& list, const Invocation& call) {
  const auto found = fetch(call.ask, list);
  if (!found) return call.fail(found.error().message);
  call.print_answer(list, *found);
  return std::ranges::any_of(found->problems, &admin::ProblemInfo::alarms) ? 1 : 0;
}

/// Shows all pages, in the order of time. A node that was cut off has stored its entries later, and
/// perhaps twice.
int perform(const Command&, admin::ReadJournal& read, const Invocation& call) {
  admin::JournalPage all{{}, true, {}};
  for (admin::ReadJournal question = read; all.more;) {
    const auto page = fetch(call.ask, question);
    if (!page) return call.fail(page.error().message);
    all.entries.insert(all.entries.end(), page->entries.begin(), page->entries.end());
    all.more = page->more;
    question.after = page->next;
  }
  admin::sort_rows(all.entries, [](const admin::JournalEntry& one) {
    return std::tie(one.at_ms, one.node, one.text);
  });
  all.entries.erase(std::unique(all.entries.begin(), all.entries.end()), all.entries.end());
  return call.print_answer(read, all);
}

void add_words(Command& command, admin::DrainNode& drain) {
  command.line
      .add_flag_callback(
          "--off", [&drain] { drain.on = false; }, "the node takes clients again")
      ->excludes("--rate");
}

void add_words(Command& command, admin::Scrub&) {
  command.line.add_flag("--no-wait", command.no_wait, "return before the scrub has ended");
}

int perform(const Command& command, admin::Scrub& scrub, const Invocation& call) {
  return command.no_wait || call.consent.dry_run ? call.show(scrub) : scrub_and_wait(call);
}

void add_words(Command& command, admin::RemoveNode&) {
  command.line.add_flag("--no-wait", command.no_wait, "return before the replicas have moved");
}

int perform(const Command& command, admin::RemoveNode& remove, const Invocation& call) {
  const auto go_on = [&](const Invocation& sure) {
    return command.no_wait || sure.consent.dry_run ? sure.show(remove)
                                                   : remove_and_wait(sure, remove.node);
  };
  if (std::ranges::find(call.status.nodes, remove.node, &admin::NodeInfo::id)->leaves)
    return go_on(call);
  return after_asking(Asks::at_terminal_for_loss, remove, call, go_on);
}

int perform(const Command& command, admin::TransferLeader& transfer, const Invocation& call) {
  const admin::RangeInfo& range = command.range;
  if (std::ranges::count(range.voters, transfer.node) == 0) {
    return call.fail(admin::name_of(call.status, transfer.node) +
                     " has no vote in this range, so it cannot lead");
  }
  if (range.leader == transfer.node) return call.fail("it leads the range already");
  return call.show(admin::TransferLeader{range.store, range.id, range.conf_ver, range.boundary_ver,
                                         transfer.node});
}

int perform(const Command& command, admin::SplitRange&, const Invocation& call) {
  const admin::RangeInfo& range = command.range;
  if (range.store != "inbox") return call.fail("only ranges of the inbox store can be split");
  return call.show(admin::SplitRange{range.store, range.id, range.conf_ver, range.boundary_ver});
}

void add_words(Command& command, admin::TuneBalancer&) {
  command.line.add_flag("--reset", command.reset, "return to the configured value")
      ->needs("setting")
      ->excludes("value");
}

int perform(const Command& command, admin::TuneBalancer& tune, const Invocation& call) {
  if (!tune.setting.empty() && tune.value.empty() && !command.reset)
    return call.fail("a value is missing; use --reset to return to the configured one");
  if (tune.setting != "voter_count") return call.show(tune);
  return after_asking(Asks::at_terminal_for_loss, tune, call,
                      [&](const Invocation& sure) { return sure.show(tune); });
}

int perform(const Command&, admin::RaiseLevel& raise, const Invocation& call) {
  return after_asking(Asks::at_terminal_for_loss, raise, call,
                      [&](const Invocation& sure) { return sure.show(raise); });
}

int perform(const Command&, admin::RecoverRange&, const Invocation& call) {
  return recover_ranges(call);
}

int perform(const Command& command, admin::SkipEntry&, const Invocation& call) {
  const admin::RangeInfo& range = command.range;
  if (range.halted.empty()) return call.fail("this node's copy of the range is not halted");
  std::string others;
  for (const std::vector<NodeId>& list : {range.voters, range.learners}) {
    for (const NodeId node : list) {
      if (node != call.status.self) others += " " + admin::name_of(call.status, node);
    }
  }
  std::string what =
      "This node's copy is halted: " + range.halted +
      "\nIt can continue without that entry. What is lost: the change that the entry holds.\n"
      "A later release may be able to apply it.\n";
  if (!others.empty()) what += "Do the same on the other nodes with a copy:" + others + "\n";
  if (const Status sure = confirm(call.consent, what); !sure)
    return call.fail(sure.error().message);
  return call.show(admin::SkipEntry{range.store, range.id, range.applied + 1});
}

void add_words(Command& command, admin::ListClients&) {
  command.line.get_option("--after-tenant")->needs("--after");
}

/// A sorted list is one page, so `--after` does not lead to the rest.
int perform(const Command&, admin::ListClients& list, const Invocation& call) {
  if (list.sort.empty() || call.json) return call.show(list);
  auto found = fetch(call.ask, list);
  if (!found) return call.fail(found.error().message);
  const std::string hint =
      std::exchange(found->more, false) ? "There are more: see --limit.\n" : "";
  return print(admin::ListClients::view(*found, call.status) + hint);
}

void add_words(Command& command, admin::ListQueues&) {
  command.line.add_flag("--rates", command.rates, "measure for one second, and show rates");
}

int perform(const Command& command, admin::ListQueues& list, const Invocation& call) {
  if (!command.rates) return call.show(list);
  if (call.json) return call.fail("--rates has no JSON; subtract the counts of two answers");
  const std::uint64_t start_ms = call.timer.now_ms();
  const auto before = fetch(call.ask, list);
  if (!before) return call.fail(before.error().message);
  call.timer.sleep(1000);
  const double passed_s = static_cast<double>(call.timer.now_ms() - start_ms) / 1000;
  const auto now = fetch(call.ask, list);
  if (!now) return call.fail(now.error().message);
  return print(admin::rates_text(*before, *now, passed_s, call.status));
}

/// Unlike in the API, the settings that the operator has left out stay as they are.
int perform(const Command& command, admin::DeclareQueue& declare, const Invocation& call) {
  if (call.status.supported_level < kRelease.level) {  // it does not know `keep`
    const auto found =
        fetch(call.ask, admin::PeekQueue{declare.id.tenant, declare.id.name, 1, UINT64_MAX});
    const bool is_new = found && found->queue.empty() && found->scope.silent.empty();
    return is_new ? call.show(declare) : refuse_old_node(call);
  }
  for (const config::Key* key : config::keys_of(declare.id.kind)) {
    const CLI::Option* option = command.line.get_option_no_throw(
        "--" + absl::StrReplaceAll(std::string(key->name), {{"_", "-"}}));
    if (option != nullptr && option->empty()) declare.keep.emplace_back(key->name);
  }
  return call.show(declare);
}

template <class Question>
concept DropsMessages =
    std::is_same_v<Question, admin::PurgeQueue> ||
    std::is_same_v<Question, admin::UndeclareQueue> ||
    std::is_same_v<Question, admin::PurgeStream> || std::is_same_v<Question, admin::DeleteStream>;

template <DropsMessages Question>
int perform(const Command&, Question& question, const Invocation& call) {
  return after_asking(Asks::always, question, call,
                      [&](const Invocation& sure) { return sure.show(question); });
}

void add_words(Command& command, admin::ShowHistory&) {
  command.line.get_option("--limit")->description(
      "rows to show, up to 1000; jsonl and csv have all unless it is given");
}

/// Asks for pages until it has the rows of `--limit`. An export without that has all rows.
int perform(const Command& command, admin::ShowHistory& history, const Invocation& call) {
  const bool exports = !history.format.empty() && history.format != "table";
  if (exports && call.json) return call.fail("use either --json or --format");
  std::uint64_t left = exports && command.line.count("--limit") == 0 ? UINT64_MAX : history.limit;
  std::vector<admin::PastMessage> all;
  bool is_first = true;
  for (admin::ShowHistory question = history;;) {
    question.limit = admin::rows_of(left);
    auto page = fetch(call.ask, question);
    if (!page) return call.fail(page.error().message);
    left -= page->messages.size();
    exports ? void(print(admin::lines_of(*page, std::exchange(is_first, false))))
            : void(all.insert(all.end(), page->messages.begin(), page->messages.end()));
    if (std::ferror(stdout) != 0) return call.fail("the output cannot be written");
    question.after = page->next;
    if (page->more && left > 0) continue;
    if (exports && page->more) complain("There are more: --after " + page->next);
    if (exports) return 0;
    page->messages = std::move(all);
    return call.print_answer(history, *page);
  }
}

template <class Question>
int delete_in_bulk(const Question& question, const Invocation& call) {
  const auto done = erase_after_asking(question, call);
  return done ? call.print_answer(question, *done) : call.fail(done.error().message);
}

void add_words(Command& command, admin::EndSession&) {
  command.line.description("end one session, or all that meet the conditions");
  CLI::Option* const id = command.line.get_option("client")->required(false);
  for (const admin::Parameter& one : command.sessions.parameters()) {
    if (one.word.empty() || one.word == "--dry-run") continue;
    add_parameter(command, one);
    id->excludes(std::string(one.word));
  }
}

int perform(const Command& command, admin::EndSession& end, const Invocation& call) {
  if (command.line.count("client") > 0) return call.show(end);
  admin::EndSessions sessions = command.sessions;
  sessions.tenant = end.name.tenant;
  sessions.dry_run = call.consent.dry_run;
  if (sessions.has_condition()) return delete_in_bulk(sessions, call);
  return call.fail("name a client id, or use --prefix, --user, --tenant or --offline");
}

/// One topic is cleared by an empty retained message, which its subscribers get.
int perform(const Command&, admin::ClearRetained& clear, const Invocation& call) {
  if (clear.dry_run || !clear.older.empty() ||
      clear.filter.find_first_of("+#") != std::string::npos)
    return delete_in_bulk(clear, call);
  return call.show(admin::Publish{clear.tenant, {.topic = clear.filter, .retain = true}});
}

int perform(const Command&, admin::PurgeTenant& purge, const Invocation& call) {
  return delete_in_bulk(purge, call);
}

void add_words(Command& command, admin::EraseData&) {
  command.line.add_flag("--no-wait", command.no_wait, "return before the files are rewritten");
}

int perform(const Command& command, admin::EraseData& erase, const Invocation& call) {
  return erase_data(erase, !command.no_wait, call);
}

void add_words(Command& command, admin::SendMessage&) {
  CLI::App& line = command.line;
  line.description("send a message to one client, or to many, with receipts");
  line.get_option("client")->description("client id; leave it out with --prefix or --list");
  line.get_option("payload")->required(false);
  for (const admin::Parameter& one : command.many.parameters()) {
    if (one.word == "--prefix" || one.word == "--rate") add_parameter(command, one);
  }
  line.add_option("--list", command.file, "to the client ids in this file, one in each line")
      ->excludes("--prefix");
  line.get_option("--wait")->excludes("--prefix")->excludes("--list");
}

int perform(const Command& command, admin::SendMessage& send, const Invocation& call) {
  const bool is_for_many = command.line.count("--prefix") + command.line.count("--list") > 0;
  if (is_for_many == (command.line.count("payload") > 0))
    return call.fail("write CLIENT TOPIC PAYLOAD; or TOPIC PAYLOAD with --prefix or --list");
  if (!is_for_many) return call.show(send);
  admin::SendToMany many = command.many;
  static_cast<admin::DirectMessage&>(many) = send;
  many.payload = std::exchange(many.topic, send.client.id);  // the words have moved up
  many.tenant = send.client.tenant;
  many.id = send.id;
  return send_to_many(many, command.file, call);
}

int perform(const Command&, admin::ListReceipts& list, const Invocation& call) {
  return show_receipts(list, call);
}

void add_words(Command& command, admin::CancelMessage&) {
  command.line.get_option("id")->required(false);
  command.line.add_option("--all", command.many.id, "stop the message of this id for all clients")
      ->excludes(command.line.get_option("client")->required(false));
}

int perform(const Command& command, admin::CancelMessage& cancel, const Invocation& call) {
  if (command.line.count("--all") > 0)
    return cancel_for_all({{{cancel.client.tenant, command.many.id}}}, call);
  return cancel.id.empty() ? call.fail("write CLIENT ID, or --all ID") : call.show(cancel);
}

void add_words(Command& command, admin::DeleteTenant&) {
  command.line.add_flag("--no-wait", command.no_wait, "return before the files are rewritten");
}

/// Waits for the purge, so that `tenant add` can follow.
int delete_tenant(const Command& command, const admin::DeleteTenant& tenant,
                  const Invocation& call) {
  if (const int code = call.show(tenant); code != 0 || call.consent.dry_run) return code;
  admin::ListTenants list;
  list.prefix = tenant.name;
  list.deleted = true;
  const auto is_purging = [&](const admin::TenantInfo& one) {
    return one.name == tenant.name && one.purging;
  };
  for (unsigned polls = 1;; ++polls) {
    call.timer.sleep(200);
    const auto found = fetch(call.ask, list);
    if (!found) return call.fail(found.error().message);
    if (std::ranges::none_of(found->tenants, is_purging))
      return command.no_wait ? 0 : wait_for_rewrites(call);
    if (polls % 25 == 0) std::fputs("still purging; that goes on if you stop waiting\n", stderr);
  }
}

int perform(const Command& command, admin::DeleteTenant& tenant, const Invocation& call) {
  return after_asking(Asks::always, tenant, call,
                      [&](const Invocation& sure) { return delete_tenant(command, tenant, sure); });
}

void add_words(Command& command, admin::ReadTrace& trace) {
  command.line.add_option("subject", command.subject, "client or topic")
      ->required()
      ->check(CLI::IsMember({"client", "topic"}));
  const auto take = [&](const std::string& name) {
    (command.subject == "client" ? trace.name.id : trace.filter) = name;
  };
  command.line.add_option_function<std::string>("name", take, "a client id, or a topic filter")
      ->required();
  add_parameter(command,
                {"seconds", admin::between(&command.seconds, 1, 86'400), "--seconds", "how long"});
}

int perform(const Command& command, admin::ReadTrace& trace, const Invocation& call) {
  return run_trace(trace, command.seconds, call);
}

void add_words(Command& command, admin::BackfillSink&) {
  command.line.get_option("--since")->required();
}

int perform(const Command&, admin::BackfillSink& backfill, const Invocation& call) {
  return run_backfill(backfill, call);
}

void add_words(Command& command, admin::SetLimit& limit) {
  CLI::App* wanted = command.line.add_option_group("wanted")->require_option(1);
  wanted->add_option("value", limit.value, "a number, true or false")
      ->check([](const std::string& value) {
        return std::string(value.empty() ? "it is empty; to reset the limit, say --reset" : "");
      });
  wanted->add_flag("--reset", command.reset, "return to the configured value");
}

void add_words(Command& command, admin::SetFailPoints&) {
  command.line.get_option("points")->expected(0, -1)->allow_extra_args()->join(' ');
}

template <std::derived_from<admin::UserFields> Question>
void add_words(Command& command, Question&) {
  command.line
      .add_flag("--ask-password", command.asks_password,
                "ask for a password, or read it from standard input")
      ->excludes("--generate");
  command.line.get_option("--certificate")
      ->description("log in by this certificate: a PEM file, or its SHA-256");
}

template <std::derived_from<admin::UserFields> Question>
int perform(const Command& command, Question& user, const Invocation& call) {
  if (!user.certificate.empty() && !auth::fingerprint_of_certificate(user.certificate)) {
    const Result<std::string> text = config::read_account_file(user.certificate);
    const Result<std::string> print = text ? auth::fingerprint_of_certificate(*text) : text;
    if (!print) return call.fail("--certificate: " + print.error().message);
    user.certificate = auth::certificate_in(*print);  // the file may hold the private key, too
  }
  if (!command.asks_password) return call.show(user);
  const Result<std::string> hash = ask_for_hash();
  if (!hash) return call.fail(hash.error().message);
  user.hash = *hash;
  return call.show(user);
}

void add_words(Command& command, admin::TestLogin&) {
  command.line.add_flag("--ask-password", command.asks_password,
                        "ask for the password, or read it from standard input");
}

int perform(const Command& command, admin::TestLogin& test, Invocation call) {
  if (command.asks_password) test.password = ask_for_password().value_or("");
  if (command.asks_password && test.password.empty()) return call.fail("the password is empty");
  bool has_failed = false;
  const AskFunction ask = [&](const admin::Question& question) {
    Result<admin::Answer> answer = call.ask(question);
    const auto* trial = answer ? answer->get_if<admin::LoginTrial>() : nullptr;
    has_failed = trial != nullptr && !trial->ok;
    return answer;
  };
  const int shown =
      Invocation{ask, call.timer, call.program, call.json, call.status, call.consent}.show(test);
  return has_failed ? 1 : shown;
}

void add_words(Command& command, admin::ImportUsers&) {
  command.line
      .add_option("file", command.file,
                  "one user a line: NAME:HASH, or a JSON object; or EMQX's CSV or JSON")
      ->required();
  command.line
      .add_option("--algorithm", command.emqx.algorithm,
                  "for EMQX's hashes, unless they are bcrypt or salted MD5 or SHA: plain, "
                  "unsalted, or like pbkdf2:sha256:4096")
      ->excludes("--generate");
  command.line
      .add_option("--superuser-roles", command.emqx.superuser_roles,
                  "roles for EMQX's superusers, such as all")
      ->excludes("--generate");
}

/// Imports the users in batches. Generated secrets are printed after each batch, so that a later
/// error does not lose them.
int perform(const Command& command, admin::ImportUsers& model, const Invocation& call) {
  const Result<std::string> lines = read_user_lines(command.file, model, command.emqx);
  if (!lines) return call.fail(lines.error().message);
  if (call.consent.dry_run) {
    const Result<admin::Differences> plan = plan_import(*lines, model, call);
    if (!plan) return call.fail(command.file + ": " + plan.error().message);
    return call.print_answer(model, *plan);
  }
  admin::Saved all{command.file + " is imported"};
  Invocation asking = call;
  const auto ask = [&](admin::Question batch) {
    return ask_with_consent(std::move(batch), asking);
  };
  const Status done = import_users(*lines, model, ask, [&](const admin::Saved& saved) {
    for (const admin::SecretMade& one : saved.secrets) {
      call.json ? all.secrets.push_back(one) : void(print(one.name + ":" + one.secret + "\n"));
    }
    all.notes.insert(all.notes.end(), saved.notes.begin(), saved.notes.end());
    all.left_out.insert(all.left_out.end(), saved.left_out.begin(), saved.left_out.end());
  });
  if (!done) all.text = command.file + ": " + done.error().message;
  if (call.json) print(admin::json_of(admin::Answer(all)));
  if (!done) return call.fail(all.text);
  return call.json || model.generate ? 0 : print(all.text + "\n");
}

void add_words(Command& command, admin::SetRole&) {
  command.line.get_option("rules")->expected(1, -1)->allow_extra_args()->join('\n');
}

template <std::derived_from<admin::DiffSetUp> Question>
int perform(const Command&, Question& question, const Invocation& call) {
  const auto found = ask_about_file(question, call);
  if (!found) return call.fail(found.error().message);
  print(call.json ? admin::json_of(admin::Answer(*found)) : Question::view(*found, call.status));
  return std::is_same_v<Question, admin::DiffSetUp> && !found->differences.empty() ? 1 : 0;
}

/// Adds the descriptor's subcommand. Commands for stored records are grouped by noun: "user-add"
/// becomes `user add`.
CLI::App& add_line(CLI::App& to, const admin::Descriptor& descriptor) {
  const std::string name = descriptor.name;
  const std::string help(descriptor.help);
  const std::string noun = name.substr(0, name.find('-'));
  if (noun == name || (descriptor.handler.way != admin::Handler::records && noun != "tenant" &&
                       noun != "stream" && noun != "sink" && noun != "bridge" && noun != "login"))
    return *to.add_subcommand(name, help)->group(descriptor.task);
  const auto made = to.get_subcommands([&noun](CLI::App* one) { return one->get_name() == noun; });
  CLI::App* group =
      made.empty() ? to.add_subcommand(noun, noun == "login" ? "`login test USER`: " + help
                                                             : "create, change or delete a " + noun)
                         ->group(descriptor.task)
                   : made[0];
  return *group->require_subcommand(1)
              ->add_subcommand(name.substr(noun.size() + 1), help)
              ->group("Subcommands");
}

void add_command(CLI::App& to, const admin::Descriptor& descriptor, OperatorArguments& arguments) {
  CLI::App& line = add_line(to, descriptor);
  const auto command = std::make_shared<Command>(Command{line, descriptor.question});
  for (const admin::Parameter& one : descriptor.parameters(command->question)) {
    if (!one.word.empty()) add_parameter(*command, one);
  }
  admin::with_operation(command->question, [&](auto& one) {
    if constexpr (requires { add_words(*command, one); }) add_words(*command, one);
  });
  const bool may_change = descriptor.is_command() || !descriptor.role;
  const auto run = [command, may_change](Invocation call) {
    // A node ignores the parameters that it does not know, such as that of a dry run.
    const bool has_seen =
        command->line.get_option_no_throw("--seen") != nullptr && command->line.count("--seen") > 0;
    if (may_change && call.status.supported_level < (has_seen ? kRelease.level : kPreviousLevel))
      return refuse_old_node(call);
    call.consent = command->question.consent;
    Status found = find_ids(*command, call.status);
    // With --prefix or --list, the first word of `send` is a topic.
    if (found &&
        (!command->question.is<admin::SendMessage>() || command->line.count("payload") > 0))
      found = resolve_names(command->question, call.ask);
    if (!found) return call.fail(found.error().message);
    std::optional<int> exit_code;
    admin::with_operation(command->question, [&](auto& one) {
      if constexpr (requires { perform(*command, one, call); })
        exit_code = perform(*command, one, call);
    });
    return exit_code ? *exit_code : call.show(command->question);
  };
  line.callback([&arguments, run, is_diff = descriptor.question.is<admin::DiffSetUp>()] {
    arguments.run = run;
    arguments.error_code = is_diff ? kErrorOfDiff : 1;
  });
}

/// Adds the shorthand commands. `nodes` and `ranges` each show a part of `status`.
void add_shorthands(CLI::App& to, OperatorArguments& arguments) {
  const auto add = [&](const char* task, const char* name, const char* help, auto run) {
    return to.add_subcommand(name, help)->group(task)->callback([&arguments, run] {
      arguments.run = run;
    });
  };
  add(admin::kOverviewTask.title, "nodes", "the nodes of the cluster", [](const Invocation& call) {
    return print(call.json ? admin::json_of(call.status.nodes) : admin::nodes_text(call.status));
  });
  add(admin::kOverviewTask.title, "ranges",
      "the ranges: their leaders, their members, this node's copies", [](const Invocation& call) {
        return print(call.json ? admin::json_of(call.status.ranges)
                               : admin::ranges_text(call.status));
      });
}

}  // namespace

int print(const std::string& text) {
  const bool plain = isatty(STDOUT_FILENO) == 0 || std::getenv("NO_COLOR") != nullptr;
  const std::string safe = config::escaped_lines(text);
  std::string_view rest = safe;
  for (bool may_be_title = true; !rest.empty();) {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    rest.remove_prefix(line.size());
    const bool is_title =
        may_be_title && line.size() > 2 && is_capital(line[0]) && is_capital(line[1]);
    may_be_title = line == "\n";
    const bool bold = is_title && !plain;
    std::printf("%s%.*s%s", bold ? "\033[1m" : "", static_cast<int>(line.size()), line.data(),
                bold ? "\033[0m" : "");
  }
  std::fflush(stdout);
  return 0;
}

int Invocation::print_answer(const admin::Question& question, const admin::Answer& answer) const {
  return print(json ? admin::json_of(answer)
                    : admin::descriptor_of(question).text_of(answer, status));
}

int Invocation::show(admin::Question question) const {
  Invocation call = *this;
  const Result<admin::Answer> answer = ask_with_consent(question, call);
  if (!answer) return fail(answer.error().message);
  if (const auto* refused = answer->get_if<admin::Refused>()) return fail(refused->reason);
  return print_answer(question, *answer);
}

int Invocation::fail(const std::string& reason) const {
  complain(program + reason);
  return error_code;
}

void add_operator_commands(CLI::App& to, OperatorArguments& arguments, const std::string& typed) {
  const auto is_typed = [&typed](const admin::Descriptor& one) {
    return one.is_typed() &&
           (one.name == typed || std::string_view(one.name).starts_with(typed + "-"));
  };
  const bool adds_all = std::ranges::none_of(admin::descriptors(), is_typed);
  for (admin::Descriptor one : admin::descriptors()) {
    if (!adds_all && !is_typed(one) && !one.question.is<admin::SinkCommand>()) continue;
    if (auto* sink = one.question.get_if<admin::SinkCommand>()) {  // it is two commands
      one.name = "sink-test";
      one.help = "try its target; or show what a message becomes, also by new SQL";
      add_command(to, one, arguments);
      one.name = "sink-skip";
      one.help = "make the message that blocks it a dead letter";
      sink->action = "skip";
    }
    const bool is_an_option =
        one.question.is<admin::EndSessions>() || one.answer.is<admin::SentToMany>();
    if (one.is_typed() && !is_an_option) add_command(to, one, arguments);
  }
  add_shorthands(to, arguments);
}

int run_operator(const OperatorArguments& arguments, const AskFunction& ask,
                 const std::string& program, const Timer& timer) {
  Invocation call{ask, timer, program, arguments.json, {}, {}, arguments.error_code};
  Result<admin::ClusterStatus> status = fetch(ask, admin::ShowStatus{});
  if (!status) return call.fail(status.error().message);
  call.status = std::move(*status);
  return arguments.run(call);
}

}  // namespace skald::tools
