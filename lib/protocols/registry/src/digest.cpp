#include <openssl/evp.h>

#include <array>

#include "base/encoding.h"
#include "registry/reference.h"
#include "swarm/check.h"

namespace swarm::registry {
std::string DigestOf(std::string_view content) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  const int done =
      EVP_Digest(content.data(), content.size(), hash.data(), &size, EVP_sha256(), nullptr);
  SWARM_CHECK(done == 1, "SHA-256 is always there");
  return "sha256:" + base::EncodeHex({reinterpret_cast<const char*>(hash.data()), size});
}

}  // namespace swarm::registry
