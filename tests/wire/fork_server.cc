// A library that the test bed preloads into `skald` to run short commands cheaply. Most of a
// command's CPU goes into loading the program's libraries. So this replaces main() with a loop that
// forks for each command, as the fork server of AFL does. tools/testbed/fork_server.py is the
// client.
//
// Standard input is a SOCK_SEQPACKET socket. The server first sends its own pid. A request carries
// the three standard descriptors and these strings, each ended by a zero byte: the working
// directory, the number of arguments, the arguments, and the environment. The server replies with
// the child's pid, and later with its wait status. It exits when the socket is closed.
#include <dlfcn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <vector>

namespace {

using Main = int (*)(int, char**, char**);
using Descriptors = std::array<int, 3>;

constexpr int kSocket = STDIN_FILENO;
constexpr int kCannotStart = 127;

Main real_main = nullptr;
std::array<char, 1 << 16> request;  // MAX_REQUEST in the client

void reply(int number) {
  if (send(kSocket, &number, sizeof number, MSG_NOSIGNAL) < 0) _exit(1);
}

// Returns the size of the request, or 0 when the client has gone.
std::size_t receive(Descriptors& descriptors) {
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(Descriptors))> control{};
  iovec buffer{request.data(), request.size()};
  msghdr message{};
  message.msg_iov = &buffer;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const ssize_t size = recvmsg(kSocket, &message, 0);
  if (size <= 0 || message.msg_flags != 0 || message.msg_controllen == 0) return 0;
  std::memcpy(descriptors.data(), control.data() + CMSG_LEN(0), sizeof descriptors);
  return static_cast<std::size_t>(size);
}

[[noreturn]] void run_command(std::size_t size, const Descriptors& descriptors) {
  int standard = 0;
  for (const int descriptor : descriptors) {
    if (dup2(descriptor, standard++) < 0) _exit(kCannotStart);
    close(descriptor);
  }
  std::vector<char*> words;
  for (std::size_t at = 0; at < size; at += std::strlen(&request[at]) + 1) {
    words.push_back(&request[at]);
  }
  if (chdir(words[0]) != 0) _exit(kCannotStart);
  const int count = std::atoi(words[1]);
  words.insert(words.begin() + 2 + count, nullptr);
  words.push_back(nullptr);
  environ = words.data() + 3 + count;
  std::exit(real_main(count, words.data() + 2, environ));
}

int serve(int, char**, char**) {
  reply(getpid());
  Descriptors descriptors{};
  while (const std::size_t size = receive(descriptors)) {
    const pid_t child = fork();
    if (child < 0) _exit(1);
    if (child == 0) run_command(size, descriptors);
    for (const int descriptor : descriptors) close(descriptor);
    reply(child);
    int status = 0;
    while (waitpid(child, &status, 0) < 0) {
      if (errno != EINTR) _exit(1);
    }
    reply(status);
  }
  _exit(0);
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int __libc_start_main(Main program, int argc, char** argv,
                                                                void* init, void* fini,
                                                                void* loader_fini, void* stack) {
  using Start = int (*)(Main, int, char**, void*, void*, void*, void*);
  real_main = program;
  const auto start = reinterpret_cast<Start>(dlsym(RTLD_NEXT, "__libc_start_main"));
  return start(serve, argc, argv, init, fini, loader_fini, stack);
}
