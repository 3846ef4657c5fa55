#include "tls/self_signed.h"

#include <openssl/bio.h>
#include <openssl/pem.h>

#include <memory>
#include <string>

#include "tls/openssl.h"

namespace swarm::tls {
namespace {

constexpr long kSelfSignedSeconds = 10L * 365 * 24 * 3600;

// Returns the PEM text that `write` puts into a BIO, or "" if `write` fails.
template <class Write>
std::string WrittenPem(Write write) {
  const std::unique_ptr<BIO, Freed<BIO_free_all>> memory(BIO_new(BIO_s_mem()));
  if (!memory || write(memory.get()) != 1) return "";
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

bool FillSelfSigned(X509* certificate, EVP_PKEY* key) {
  X509_NAME* name = X509_get_subject_name(certificate);
  const auto* text = reinterpret_cast<const unsigned char*>("swarmd");
  return X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1 &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), 0) != nullptr &&
         X509_gmtime_adj(X509_getm_notAfter(certificate), kSelfSignedSeconds) != nullptr &&
         X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, text, -1, -1, 0) == 1 &&
         X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1 &&
         X509_sign(certificate, key, EVP_sha256()) > 0;
}

}  // namespace

Result<Credentials> MakeSelfSigned() {
  const KeyPtr key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const X509Ptr certificate(X509_new());
  Credentials made;
  if (key && certificate && FillSelfSigned(certificate.get(), key.get())) {
    made.certificate_pem =
        WrittenPem([&](BIO* to) { return PEM_write_bio_X509(to, certificate.get()); });
    made.key_pem = WrittenPem([&](BIO* to) {
      return PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    });
  }
  if (!made.certificate_pem.empty() && !made.key_pem.empty()) return made;
  return Status(Code::kInternal,
                "cannot make a certificate for the control socket: " + TakeError("out of memory"));
}

}  // namespace swarm::tls
