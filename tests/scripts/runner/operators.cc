#include "tests/scripts/runner/operators.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>

#include "actors/monitor/tenant_metrics.h"
#include "config/file.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/statistics.h"
#include "mqtt/operations/api/api_handler.h"
#include "tools/skald/node_link.h"

namespace skald::script {

namespace {

/// Runs `what` without a terminal. Returns what it has written to standard output and error.
std::string output_of(const std::function<void()>& what) {
  constexpr const char* kFile = "output";
  const int file = open(kFile, O_RDWR | O_CREAT | O_TRUNC, 0600);
  const int before[] = {dup(STDOUT_FILENO), dup(STDERR_FILENO)};
  dup2(file, STDOUT_FILENO);
  dup2(file, STDERR_FILENO);
  close(file);
  what();
  dup2(before[0], STDOUT_FILENO);
  dup2(before[1], STDERR_FILENO);
  for (const int one : before) close(one);
  return *config::read_account_file(kFile);
}

/// Carries out the lines of the file `orders`, which a shell command of `ctl` may have written.
void follow_orders(Nodes& nodes) {
  const auto text = config::read_account_file("orders");
  if (!text) return;
  unlink("orders");
  for (const std::string& line : lines_of(*text)) {
    Words words(Pipeline::parse(line).words);
    const std::string command = words.next("the command");
    nodes.run(command, words, command == "stop");
  }
}

}  // namespace

Outcome run_ctl(Nodes& nodes, sim::MqttNode& node, Lines words,
                const std::function<void(const char*)>& on_request) {
  const tools::AskFunction ask = [&](const admin::Question& question) {
    if (on_request) on_request(admin::descriptor_of(question).name);
    return node.ask(question, {admin::Origin::socket, "skald ctl on this machine"});
  };
  // Some commands wait for ever, as an operator would.
  const sim::Micros end = nodes.scheduler().now() + 600 * sim::kSecond;
  const tools::Timer timer{[&nodes] { return nodes.scheduler().now() / sim::kMillisecond; },
                           [&](std::uint64_t ms) {
                             if (nodes.scheduler().now() > end)
                               throw ScriptError("it waits for ever");
                             follow_orders(nodes);
                             nodes.pass(ms * sim::kMillisecond);
                           }};
  int code = 0;
  std::string error;
  const std::string text = output_of([&] {
    try {
      code = tools::run_ctl_words(std::move(words), ask, timer);
    } catch (const ScriptError& one) {
      error = one.what();
    }
  });
  if (!error.empty()) throw ScriptError(error + ", after:\n" + text.substr(0, 1000));
  return {lines_of(text), code == 0 ? "" : "exit " + std::to_string(code)};
}

Outcome run_http(sim::MqttNode& node, Words words, std::string body) {
  if (!node.is_up()) return {{}, "the node is down"};
  api::Request request;
  if (const auto token = words.option("--token")) request.authorization = "Bearer " + *token;
  request.content_type = words.option("--type").value_or("application/json");
  request.method = words.next("the method");
  const std::string target = words.next("the path");
  request.path = target.substr(0, target.find('?'));
  request.query = target.substr(std::min(request.path.size() + 1, target.size()));
  request.body = words.next().value_or(std::move(body));
  words.end();
  if (!request.path.starts_with(api::kRoot)) throw ScriptError("the path must begin with /api/");

  const admin::Node& view = node.view();
  api::ApiHandler handler(view.rules()->options->admin.tokens, [&view](const std::string& one) {
    return admin::is_tenant_active(one, view);
  });
  handler.set_time(view.monotonic_us() / 1000, view.wall_ms());
  handler.set_records(*view.records(), view.state().has_loops() && view.has_lease());
  api::ApiHandler::Reply reply = handler.take(request);
  if (!reply.response) {
    const config::ApiToken& token = *reply.token;
    const auto answer = node.ask(
        *reply.question, {admin::Origin::http, api::holder_of(token, "127.0.0.1"), token.tenant});
    if (!answer) return {{}, answer.error().message};
    reply.response = api::response_to(*answer, token);
  }
  const int status = reply.response->status;
  return {lines_of(*reply.response->text), status == 200 ? "" : "HTTP " + std::to_string(status)};
}

Outcome read_metrics(const sim::MqttNode& node, const Lines& prefixes) {
  if (!node.is_up()) return {{}, "the node is down"};
  if (prefixes.empty()) throw ScriptError("name a metric, or the beginning of one");
  actors::Families all;
  actors::add_round_metrics(node.statistics().summary(), node.statistics().stores(), {}, all);
  actors::add_tenant_metrics(node.statistics().summary(), all);
  const Lines lines = lines_of(all.text());
  Outcome found;
  for (const std::string& prefix : prefixes) {
    if (all.text().find("\n# TYPE " + prefix.substr(0, prefix.find('{'))) == std::string::npos)
      throw ScriptError("a simulated node has no metric " + prefix);
    std::ranges::copy_if(lines, std::back_inserter(found.lines),
                         [&prefix](const std::string& line) { return line.starts_with(prefix); });
  }
  return found;
}

}  // namespace skald::script
