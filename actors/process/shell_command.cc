#include "actors/process/shell_command.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "actors/process/clock.h"

namespace skald::actors {
namespace {

/// Returns 0, or the number of the error.
int spawn_shell(const std::string& command, const std::string& argument, int output, pid_t& child) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);
  const char* words[] = {"sh", "-c", command.c_str(), "sh", argument.c_str(), nullptr};
  const int error =
      posix_spawn(&child, "/bin/sh", &files, &attributes, const_cast<char**>(words), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

/// Waits briefly for output, and keeps its end.
void read_shell_output(pollfd& from, std::string& output) {
  constexpr std::size_t kKeptBytes = 1000;
  if (poll(&from, 1, 50) <= 0) return;
  char piece[64 << 10];
  const ssize_t got = ::read(from.fd, piece, sizeof piece);
  if (got == 0) from.fd = -1;  // from now on, poll() only waits
  if (got > 0) output.append(piece, static_cast<std::size_t>(got));
  if (output.size() > kKeptBytes) output.erase(0, output.size() - kKeptBytes);
}

ShellOutcome await_shell(pid_t child, int output, std::uint32_t timeout_s,
                         const std::function<bool()>& is_interrupted) {
  const std::uint64_t end_us = Clock::monotonic_us() + std::uint64_t{timeout_s} * 1'000'000;
  ShellOutcome outcome;
  pollfd from{output, POLLIN, 0};
  siginfo_t end{};
  while (end.si_pid == 0 && Clock::monotonic_us() < end_us && !is_interrupted()) {
    // WNOWAIT keeps the id of the process reserved until its group is killed.
    if (waitid(P_PID, static_cast<id_t>(child), &end, WEXITED | WNOHANG | WNOWAIT) != 0)
      return {std::string("cannot be awaited: ") + std::strerror(errno), outcome.output};
    read_shell_output(from, outcome.output);
  }
  ::kill(-child, SIGKILL);
  waitpid(child, nullptr, 0);
  if (end.si_pid == 0) {
    outcome.failure = "has not ended within " + std::to_string(timeout_s) + " s";
  } else if (end.si_status != 0) {
    outcome.failure =
        (end.si_code == CLD_EXITED ? "has ended with exit code " : "has ended by signal ") +
        std::to_string(end.si_status);
  }
  return outcome;
}

}  // namespace

ShellOutcome run_in_shell(const std::string& command, const std::string& argument,
                          std::uint32_t timeout_s, const std::function<bool()>& is_interrupted) {
  const auto not_started = [](int error) {
    return ShellOutcome{std::string("cannot start /bin/sh: ") + std::strerror(error), {}};
  };
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return not_started(errno);
  pid_t child = 0;
  const int error = spawn_shell(command, argument, ends[1], child);
  ::close(ends[1]);
  ShellOutcome outcome =
      error != 0 ? not_started(error) : await_shell(child, ends[0], timeout_s, is_interrupted);
  ::close(ends[0]);
  return outcome;
}

}  // namespace skald::actors
