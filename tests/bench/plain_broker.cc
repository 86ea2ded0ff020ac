// Runs the test broker without faults as a separate process. This broker does almost nothing, so it
// can be used to measure the overhead and the top rate of the load generator itself.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "tests/bench/test_broker.h"

int main(int argc, char** argv) {
  const int port = argc > 1 ? std::atoi(argv[1]) : 0;
  skald::bench::TestBroker broker({}, static_cast<std::uint16_t>(port));
  std::printf("port %d pid %d\n", broker.port(), static_cast<int>(getpid()));
  std::fflush(stdout);
  pause();
}
