#include "tools/skald/certificate_chain.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <vector>

namespace skald::tools {

namespace {

using Owned = std::unique_ptr<X509, decltype(&X509_free)>;

/// Reads all certificates from a PEM file. Returns none if the file cannot be read; the node
/// reports that error later.
std::vector<Owned> certificates_of(const std::string& path) {
  std::vector<Owned> read;
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), &BIO_free);
  while (file) {
    Owned one(PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr), &X509_free);
    if (!one) break;
    read.push_back(std::move(one));
  }
  ERR_clear_error();
  return read;
}

bool is_issuer(const X509* issuer, const X509* of) {
  return X509_NAME_cmp(X509_get_subject_name(issuer), X509_get_issuer_name(of)) == 0;
}

}  // namespace

Result<std::string> chain_file(const std::string& certificate, const std::string& authority) {
  const std::vector<Owned> own = certificates_of(certificate);
  if (own.size() != 1 || authority.empty()) return certificate;
  const std::vector<Owned> others = certificates_of(authority);
  const auto issuer = std::find_if(others.begin(), others.end(), [&own](const Owned& one) {
    return is_issuer(one.get(), own[0].get());
  });
  // A root certificate need not be sent, because clients already have it.
  if (issuer == others.end() || is_issuer(issuer->get(), issuer->get())) return certificate;
  const std::string full =
      (std::filesystem::path(certificate).parent_path() / "fullchain.pem").string();
  const std::vector<Owned> chain = certificates_of(full);
  if (chain.size() > 1 && X509_cmp(chain[0].get(), own[0].get()) == 0) return full;
  return Error{"Skald needs the whole certificate chain in one file: cat " + certificate + " " +
               authority + " > fullchain.pem"};
}

}  // namespace skald::tools
