#include "mqtt/access/auth/scram.h"

#include <gsasl.h>

#include <memory>

#include "config/base/assert.h"
#include "mqtt/access/auth/base64.h"

namespace skald::auth {

ScramLibrary::ScramLibrary() { SKALD_ASSERT(gsasl_init(&library_) == GSASL_OK); }
ScramLibrary::~ScramLibrary() { gsasl_done(library_); }

ScramLogin::ScramLogin(const ScramLibrary& library, DirectoryRef users) : users_(std::move(users)) {
  gsasl_callback_set(library.get(), [](Gsasl*, Gsasl_session* session, Gsasl_property property) {
    return on_property(nullptr, session, property);
  });
  const int started = gsasl_server_start(library.get(), std::string(kScram).c_str(), &session_);
  SKALD_ASSERT(started == GSASL_OK);
  gsasl_session_hook_set(session_, this);
}

ScramLogin::~ScramLogin() { gsasl_finish(session_); }

int ScramLogin::on_property(Gsasl*, Gsasl_session* session, int property) {
  auto* self = static_cast<ScramLogin*>(gsasl_session_hook_get(session));
  const bool about_keys = property == GSASL_SCRAM_ITER || property == GSASL_SCRAM_SALT ||
                          property == GSASL_SCRAM_STOREDKEY || property == GSASL_SCRAM_SERVERKEY;
  // Channel binding is not offered.
  return about_keys && self->tell_keys() ? GSASL_OK : GSASL_NO_CALLBACK;
}

/// Gives the library the user's keys, once it has read the client's name.
bool ScramLogin::tell_keys() {
  const char* name = gsasl_property_fast(session_, GSASL_AUTHID);
  if (name == nullptr) return false;
  name_ = name;
  const ScramKeyring::Entry entry = users_->scram_keyring().find(name_);
  account_ = entry.account;
  const ScramKeys& keys = entry.keys;
  const auto set = [this](Gsasl_property property, const std::string& value) {
    return gsasl_property_set(session_, property, value.c_str()) == GSASL_OK;
  };
  return set(GSASL_SCRAM_ITER, std::to_string(keys.iterations)) &&
         set(GSASL_SCRAM_SALT, base64(keys.salt, true)) &&
         set(GSASL_SCRAM_STOREDKEY, base64(keys.stored_key, true)) &&
         set(GSASL_SCRAM_SERVERKEY, base64(keys.server_key, true));
}

ScramLogin::Result ScramLogin::step(const std::string& data) {
  char* out = nullptr;
  std::size_t size = 0;
  const int result = gsasl_step(session_, data.data(), data.size(), &out, &size);
  answer_ = out == nullptr ? std::string() : std::string(out, size);
  gsasl_free(out);
  if (result == GSASL_NEEDS_MORE) return Result::more;
  return result == GSASL_OK && account_ != nullptr ? Result::proved : Result::refused;
}

}  // namespace skald::auth
