// Computes a SHA-256 digest incrementally.
#pragma once

#include <openssl/evp.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>

#include "base/encoding.h"

namespace swarm::images {

class Sha256 {
 public:
  Sha256() {
    if (!state_ || EVP_DigestInit_ex(state_.get(), EVP_sha256(), nullptr) != 1) std::abort();
  }

  void Add(std::string_view bytes) { EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size()); }

  // Returns "sha256:..." and resets the state.
  std::string Finish() {
    unsigned char hash[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    EVP_DigestFinal_ex(state_.get(), hash, &size);
    EVP_DigestInit_ex(state_.get(), nullptr, nullptr);
    return "sha256:" + base::EncodeHex({reinterpret_cast<const char*>(hash), size});
  }

 private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

// Returns a digest without its algorithm, which is the form that file names use.
inline std::string HexOf(std::string_view digest) {
  return std::string(digest.substr(digest.find(':') + 1));
}

}  // namespace swarm::images
