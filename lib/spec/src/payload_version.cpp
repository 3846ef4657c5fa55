#include "service/payload_version.h"

#include <openssl/sha.h>

namespace swarm::services {

std::string NameOfVersion(std::string_view name, std::string_view content) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(content.data()), content.size(), digest);
  std::string out = std::string(name) + "-";
  for (int i = 0; i < 5; ++i) {
    out += kDigits[digest[i] >> 4];
    out += kDigits[digest[i] & 15];
  }
  return out;
}

}  // namespace swarm::services
