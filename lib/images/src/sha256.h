// The digest of bytes that come in pieces.
#pragma once

#include <openssl/evp.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>

namespace swarm::images {

class Sha256 {
 public:
  Sha256() {
    if (!state_ || EVP_DigestInit_ex(state_.get(), EVP_sha256(), nullptr) != 1) std::abort();
  }

  void Add(std::string_view bytes) { EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size()); }

  // Returns "sha256:..." and begins anew.
  std::string Finish() {
    unsigned char hash[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    EVP_DigestFinal_ex(state_.get(), hash, &size);
    EVP_DigestInit_ex(state_.get(), nullptr, nullptr);
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string out = "sha256:";
    for (unsigned i = 0; i < size; ++i) out += {kDigits[hash[i] >> 4], kDigits[hash[i] & 15]};
    return out;
  }

 private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

// A digest without its algorithm, as files are named.
inline std::string HexOf(std::string_view digest) {
  return std::string(digest.substr(digest.find(':') + 1));
}

}  // namespace swarm::images
