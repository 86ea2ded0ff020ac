#include "actors/console/console_certificate.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "config/base/free_by.h"

namespace skald::actors {

namespace {

using Key = std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>;
using Paper = std::unique_ptr<X509, FreeBy<X509_free>>;

constexpr long kDay = 24 * 3600;
// Days for which the certificate is valid. A console may stay open for a long time.
constexpr long kDays = 365;

Paper signed_by(EVP_PKEY* key) {
  Paper paper(X509_new());
  if (paper == nullptr) return nullptr;
  X509_set_version(paper.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(paper.get()), 1);
  // Backdate by a day, in case the clock is set back.
  X509_gmtime_adj(X509_getm_notBefore(paper.get()), -kDay);
  X509_gmtime_adj(X509_getm_notAfter(paper.get()), kDays * kDay);
  X509_set_pubkey(paper.get(), key);
  X509_NAME* const name = X509_get_subject_name(paper.get());
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>("Skald console"), -1, -1, 0);
  X509_set_issuer_name(paper.get(), name);
  return X509_sign(paper.get(), key, EVP_sha256()) == 0 ? nullptr : std::move(paper);
}

}  // namespace

Status write_console_certificate(const std::string& path) {
  const Key key(EVP_EC_gen("P-256"));
  const Paper paper = key == nullptr ? nullptr : signed_by(key.get());
  if (paper == nullptr) return Error{"cannot create a certificate for the console"};
  unlink(path.c_str());
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  std::FILE* const file = fd < 0 ? nullptr : fdopen(fd, "w");
  if (file == nullptr) return Error{path + ": " + std::strerror(errno)};
  const bool written =
      PEM_write_PrivateKey(file, key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
      PEM_write_X509(file, paper.get()) == 1;
  if (std::fclose(file) != 0 || !written) return Error{path + ": cannot be written"};
  return {};
}

}  // namespace skald::actors
