// Tests the socket of `skald ctl` with hostile clients. No client may be able to use unlimited
// resources, or to harm the clients that connect after it.
#include "actors/net/admin_socket.h"

#include <event2/event.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skald::admin::socket_test {
namespace {

/// A fixture with an admin socket that echoes each question, but leaves "never" unanswered.
class World {
 public:
  World() {
    char place[] = "/tmp/skald-admin-XXXXXX";
    folder = mkdtemp(place);
    listener = *Socket::listen_in(folder);
    socket.emplace(base, listener, counters,
                   [this](std::uint64_t requester, const std::string& text) {
                     if (text == "mine") {
                       const int fd = socket->hand_over(requester, text);
                       BOOST_REQUIRE(fd >= 0);
                       clients.push_back(fd);
                       return;
                     }
                     if (text != "never") socket->answer(requester, text);
                   });
  }
  ~World() {
    for (const int client : clients) close(client);
    socket.reset();
    event_base_free(base);
    unlink((folder + "/ctl").c_str());
    rmdir(folder.c_str());
  }

  int connect() {
    const auto address = address_in(folder);
    const int fd = ::socket(AF_UNIX, SOCK_STREAM, 0);
    BOOST_REQUIRE(::connect(fd, reinterpret_cast<const sockaddr*>(&*address), sizeof *address) ==
                  0);
    clients.push_back(fd);
    run();
    return fd;
  }
  int ask(const std::string& bytes) {
    const int fd = connect();
    for (std::string_view rest = bytes; !rest.empty(); run()) {
      const ssize_t sent = send(fd, rest.data(), rest.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0 && errno != EAGAIN) break;
      rest.remove_prefix(std::max<ssize_t>(sent, 0));
    }
    return fd;
  }
  /// Returns the bytes that the client can read now, and whether the server has closed the
  /// connection.
  std::pair<std::string, bool> got(int fd) {
    std::string all;
    char piece[8192];
    for (bool has_run = false;;) {
      const ssize_t size = recv(fd, piece, sizeof piece, MSG_DONTWAIT);
      if (size > 0) {
        all.append(piece, static_cast<std::size_t>(size));
        has_run = false;
      } else if (size == 0 || errno == ECONNRESET) {
        // A reset means that the server left input unread.
        return {all, true};
      } else if (std::exchange(has_run, true)) {
        return {all, false};
      } else {
        run();  // let the server send the rest of a long answer
      }
    }
  }
  void run() {
    for (int i = 0; i < 10; ++i) event_base_loop(base, EVLOOP_NONBLOCK);
  }

  std::string folder;
  event_base* base = event_base_new();
  int listener = -1;
  SocketCounters counters;
  std::optional<Socket> socket;
  std::vector<int> clients;
};

const std::string kHello = framed("hello");

BOOST_AUTO_TEST_SUITE(admin_socket)

BOOST_FIXTURE_TEST_CASE(only_its_own_user_may_connect, World) {
  struct stat found{};
  BOOST_REQUIRE(stat((folder + "/ctl").c_str(), &found) == 0);
  BOOST_TEST((found.st_mode & 0777) == 0600U);
  BOOST_TEST(!address_in(std::string(200, 'x')).ok());
}

BOOST_FIXTURE_TEST_CASE(a_question_gets_its_answer, World) {
  const auto [text, closed] = got(ask(kHello));
  BOOST_TEST(text == kHello);
  BOOST_TEST(closed);
  const int slow = connect();
  for (const char c : kHello) {
    BOOST_REQUIRE(send(slow, &c, 1, MSG_NOSIGNAL) == 1);
    run();
  }
  BOOST_TEST(got(slow).first == kHello);
  BOOST_TEST(socket->connections() == 0U);
}

BOOST_FIXTURE_TEST_CASE(a_connection_is_given_away_with_its_answer, World) {
  const int requester = ask(framed("mine"));
  const int given = clients.back();
  BOOST_TEST(given != requester);
  BOOST_TEST(socket->connections() == 0U);
  BOOST_TEST(send(given, "more", 4, MSG_NOSIGNAL) == 4);
  const auto [text, closed] = got(requester);
  BOOST_TEST(text == framed("mine") + "more");
  BOOST_TEST(!closed);
  BOOST_TEST(socket->hand_over(1, "again") == -1);
}

BOOST_FIXTURE_TEST_CASE(garbage_and_floods_are_closed, World) {
  BOOST_TEST(got(ask(std::string(100'000, '\xff'))).second);
  BOOST_TEST(got(ask(kHello + kHello)).second);  // only one question per connection
  BOOST_TEST(got(ask(framed(std::string(Socket::kQuestionMax + 1, 'x')))).second);
  BOOST_TEST(got(ask(framed(std::string(Socket::kQuestionMax, 'x')))).first.size() ==
             Socket::kQuestionMax + 4);
  BOOST_TEST(socket->connections() == 0U);
}

BOOST_FIXTURE_TEST_CASE(half_open_connections_make_room, World) {
  const int first = ask(framed("never"));
  for (std::size_t i = 0; i < 3 * Socket::kConnectionsMax; ++i) connect();
  BOOST_TEST(socket->connections() == Socket::kConnectionsMax);
  BOOST_TEST(got(first).second);
  BOOST_TEST(got(ask(kHello)).first == kHello);
  BOOST_TEST(counters.displaced == 2 * Socket::kConnectionsMax + 2);
  socket->answer(1, "for somebody who has gone");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::admin::socket_test
