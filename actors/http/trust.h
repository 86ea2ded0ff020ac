// The authorities that a libcurl handle trusts.
#pragma once

#include <curl/curl.h>

#include <string>

#include "config/base/assert.h"

namespace skald::actors::http {

/// Makes each new connection of `handle` trust only the authorities that are in `ca_file` at that
/// time. An empty name leaves the system's authorities.
inline void trust_only(CURL* handle, const std::string& ca_file) {
  if (ca_file.empty()) return;
  const auto set = [handle](CURLoption option, auto value) {
    SKALD_ASSERT(curl_easy_setopt(handle, option, value) == CURLE_OK);
  };
  set(CURLOPT_CAINFO, ca_file.c_str());
  // Otherwise libcurl also searches the system's folder.
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  // Both caches would go on trusting an authority that has left the file.
  set(CURLOPT_CA_CACHE_TIMEOUT, 0L);
  set(CURLOPT_SSL_SESSIONID_CACHE, 0L);
}

}  // namespace skald::actors::http
