// Logins by SCRAM-SHA-256 (RFC 5802, RFC 7677), in which the password never leaves the client.
//
// A wrapper around libgsasl, pure except for its nonces. A step takes microseconds. Names that do
// not exist, or have no SCRAM keys, go through the same steps as others (scram_keyring.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "mqtt/access/auth/directory.h"

struct Gsasl;
struct Gsasl_session;

namespace skald::auth {

inline constexpr std::string_view kScram = "SCRAM-SHA-256";

/// The library context that all SCRAM logins of a loop share.
class ScramLibrary {
 public:
  ScramLibrary();
  ~ScramLibrary();
  ScramLibrary(const ScramLibrary&) = delete;
  ScramLibrary& operator=(const ScramLibrary&) = delete;

  Gsasl* get() const { return library_; }

 private:
  Gsasl* library_ = nullptr;
};

class ScramLogin {
 public:
  enum class Result : std::uint8_t { more, proved, refused };

  /// `library` must outlive this object.
  ScramLogin(const ScramLibrary& library, DirectoryRef users);
  ~ScramLogin();
  ScramLogin(const ScramLogin&) = delete;
  ScramLogin& operator=(const ScramLogin&) = delete;

  /// Processes the client's next message. After `more` and `proved`, send answer() to the client.
  Result step(const std::string& data);
  const std::string& answer() const { return answer_; }
  /// The user name that the client sent; empty before the first step.
  const std::string& name() const { return name_; }
  /// The account that name() refers to. Null if there is none, or if it has no SCRAM keys.
  const Account* account() const { return account_; }

 private:
  static int on_property(Gsasl*, Gsasl_session* session, int property);
  bool tell_keys();

  DirectoryRef users_;
  Gsasl_session* session_ = nullptr;
  const Account* account_ = nullptr;
  std::string name_;
  std::string answer_;
};

}  // namespace skald::auth
