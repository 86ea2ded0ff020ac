// Tests mutual TLS between nodes. A node must be rejected unless its certificate names both this
// cluster and that node, and both sides must log the reason.
#include <boost/test/unit_test.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "actors/net/node_certificates.h"
#include "tests/actors/rpc_node.h"
#include "tools/skald/certificates.h"

namespace skald::actors::rpc_tls_test {
namespace {

using tools::Certificate;

struct TlsWorld : RpcWorld {
  static Certificate made(const Result<Certificate>& certificate) {
    BOOST_REQUIRE_MESSAGE(certificate.ok(), (certificate ? "" : certificate.error().message));
    return *certificate;
  }
  TlsWorld() { BOOST_REQUIRE(mkdtemp(folder.data()) != nullptr); }
  ~TlsWorld() { std::filesystem::remove_all(folder); }

  std::string file_of(const std::string& name, const std::string& text) const {
    std::ofstream(folder + "/" + name) << text;
    return folder + "/" + name;
  }
  Result<net::NodeCertificates> load(const Certificate& signer, const Certificate& own,
                                     const std::string& common_name) const {
    config::ClusterOptions cluster;
    cluster.port = 1;
    cluster.certificate_file = file_of("node.pem", own.certificate);
    cluster.key_file = file_of("node.key", own.key);
    cluster.authority_file = file_of("authority.pem", signer.certificate);
    return net::load_node_certificates(cluster, common_name);
  }
  /// TLS options for a node that calls itself "node<id>" in env "Test", whatever its certificate
  /// says.
  std::function<void(RpcOptions&)> with(const Certificate& signer, const std::string& env,
                                        const std::string& name) const {
    const Certificate own = made(tools::make_node_certificate(signer, env, name, 10));
    const auto loaded = load(signer, own, gossip::common_name(env, name));
    BOOST_REQUIRE_MESSAGE(loaded.ok(), (loaded ? "" : loaded.error().message));
    return [tls = loaded->context](RpcOptions& options) { options.tls = tls; };
  }

  std::string folder = std::filesystem::temp_directory_path() / "skald-rpc-tls-XXXXXX";
  const Certificate authority = made(tools::make_cluster_authority("Test"));
};

BOOST_AUTO_TEST_SUITE(rpc_tls)

BOOST_FIXTURE_TEST_CASE(nodes_of_one_authority_talk, TlsWorld) {
  RpcNode a(system, 1, with(authority, "Test", "node1"));
  RpcNode b(system, 2, with(authority, "Test", "node2"));
  a.dial(b);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  BOOST_REQUIRE(b.heard->wait_changes({true}));
  const std::string large(5 << 20, 'x');
  a.send(2, large);
  b.send(1, "small", Channel::control);
  BOOST_REQUIRE(b.heard->wait_frames(1));
  BOOST_REQUIRE(a.heard->wait_frames(1));
  BOOST_TEST((b.heard->take_frames() == std::vector{large}));
}

BOOST_FIXTURE_TEST_CASE(others_stay_out, TlsWorld) {
  RpcNode guarded(system, 1, with(authority, "Test", "node1"));
  const Certificate elsewhere = made(tools::make_cluster_authority("Test"));
  struct Case {
    const char* what;
    std::function<void(RpcOptions&)> change;
    const char* here;   // expected in the log of the node that requires TLS
    const char* there;  // expected in the log of the rejected node
  };
  const Case cases[] = {
      {"without a certificate",
       {},
       "needs TLS with a certificate",
       "perhaps only one of the nodes"},
      {"of another authority", with(elsewhere, "Test", "node2"), "needs TLS with a certificate",
       "certificate verify failed"},
      {"of another env", with(authority, "Prod", "node3"),
       "its certificate is that of Prod/node3, expected Test/node4", "its certificate is that of"},
      {"of another node", with(authority, "Test", "node1"), "its certificate is that of Test/node1",
       "refuses: "},
  };
  std::uint64_t id = 2;
  for (const Case& one : cases) {
    BOOST_TEST_CONTEXT(one.what) {
      RpcNode other(system, id++, one.change);
      other.dial(guarded);
      BOOST_TEST(log->wait(one.here, 1) >= 1U);
      BOOST_TEST(log->wait(one.there, 1) >= 1U);
      BOOST_TEST(guarded.heard->changes().empty());
    }
  }
}

BOOST_FIXTURE_TEST_CASE(files_that_do_not_fit_are_told_at_start, TlsWorld) {
  const Certificate own = made(tools::make_node_certificate(authority, "Test", "node1", 10));
  const auto refused = [](const Result<net::NodeCertificates>& loaded, const char* words) {
    return !loaded && loaded.error().message.contains(words);
  };
  BOOST_TEST(refused(load(authority, {own.certificate, "no key"}, "Test/node1"), "key_file"));
  BOOST_TEST(refused(load(authority, own, "Prod/node1"), "expected \"Prod/node1\""));
  BOOST_TEST(refused(load(made(tools::make_cluster_authority("Test")), own, "Test/node1"),
                     "authority_file"));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::rpc_tls_test
