#include "tools/skald/private_node.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include "config/keys.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "tools/skald/ctl.h"

namespace skald::tools {

namespace {

using namespace std::chrono_literals;

constexpr auto kPoll = 20ms;
constexpr int kStartPolls = 3000;  // maximum polls while the node starts (one minute)

bool serves(const std::string& data_dir) {
  const Result<admin::Answer> answer = ask_by_socket(data_dir, admin::ShowStatus{});
  const auto* status = answer ? answer->get_if<admin::ClusterStatus>() : nullptr;
  return status != nullptr && status->waits.empty();
}

}  // namespace

PrivateNode::~PrivateNode() {
  (void)stop();
  std::error_code ignored;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
}

Status PrivateNode::write_files(const std::string& data_dir, std::uint32_t founding_level) {
  char folder[] = "/tmp/skald-import-XXXXXX";
  if (mkdtemp(folder) == nullptr) return Error{std::string("/tmp: ") + std::strerror(errno)};
  folder_ = folder;
  // Set very high limits, so that the node accepts all data imported from Mosquitto.
  std::ofstream file(folder_ + "/node.toml");
  file << "[node]\ndata_dir = " << config::quoted(data_dir) << "\nloops = 1\n"
       << "founding_level = " << founding_level << "\n"
       << "[[listener]]\nbind = " << config::quoted(folder_ + "/mqtt") << "\n"
       << "[admin]\nsys_interval_s = 0\n[log]\nlevel = 'warning'\n"
       << "[mqtt]\nallow_anonymous = true\nmax_packet_size = 268435460\n"
       << "max_topic_levels = 200\nreceive_maximum = 65535\nmax_queued_bytes = 68719476736\n"
       << "max_subscriptions = 10000000\nmax_retained_messages = 1000000000\n"
       << "max_retained_bytes = 1099511627776\n";
  file.close();
  return file ? Status() : Status(Error{folder_ + ": cannot be written"});
}

Status PrivateNode::start(const std::string& data_dir, std::uint32_t founding_level) {
  SKALD_RETURN_IF_ERROR(write_files(data_dir, founding_level));
  const std::string config = folder_ + "/node.toml";
  const std::string log = folder_ + "/log";
  process_ = fork();
  if (process_ < 0) return Error{std::string("cannot start a node: ") + std::strerror(errno)};
  if (process_ == 0) {
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    const int out = open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    dup2(out, STDOUT_FILENO);
    dup2(out, STDERR_FILENO);
    const char* const arguments[] = {"skald", "node", "--config", config.c_str(), nullptr};
    char* const no_environment[] = {nullptr};
    execve("/proc/self/exe", const_cast<char* const*>(arguments), no_environment);
    _exit(127);
  }
  for (int i = 0; i < kStartPolls; ++i) {
    if (serves(data_dir)) return {};
    if (waitpid(process_, nullptr, WNOHANG) != 0) {
      process_ = -1;
      return Error{"no node can run on " + data_dir + ":\n" + said()};
    }
    std::this_thread::sleep_for(kPoll);
  }
  return Error{"the node does not start:\n" + said()};
}

Status PrivateNode::stop() {
  if (process_ < 0) return {};
  kill(process_, SIGTERM);
  int status = 0;
  while (waitpid(process_, &status, 0) < 0 && errno == EINTR) {
  }
  process_ = -1;
  return status == 0 ? Status() : Status(Error{"the node did not stop cleanly:\n" + said()});
}

std::string PrivateNode::said() const {
  std::stringstream text;
  text << std::ifstream(folder_ + "/log").rdbuf();
  return text.str();
}

}  // namespace skald::tools
