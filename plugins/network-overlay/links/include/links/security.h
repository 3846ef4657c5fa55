// IPsec between hosts: the kernel encrypts chosen packets with ESP, in transport mode. Errors are
// errno values. This file does not depend on the core, so small programs can use it too.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/ip_address.h"

namespace swarm::links {

class NetlinkSocket;

// How packets of one direction are encrypted.
struct SecurityState {
  base::IpAddress from;
  base::IpAddress to;
  std::uint32_t index = 0;     // SPI, by which the receiver finds the key
  std::string key = {};        // for AES-GCM: 16 bytes and 4 of salt; List leaves it empty
  std::uint16_t udp_port = 0;  // the port for ESP in UDP (RFC 3948), or 0 for bare ESP

  friend bool operator==(const SecurityState&, const SecurityState&) = default;
};

// Tells the kernel what to do with the UDP packets that have these addresses, port and mark.
struct SecurityPolicy {
  enum class Kind : unsigned char {
    // Encrypts outgoing packets. They are dropped if no SecurityState has the SPI `index`.
    kEncrypt,
    // Drops the outgoing packets that match no kEncrypt policy.
    kBlockOthers,
    // Drops the incoming packets that were not encrypted.
    kRequireOnInput
  };

  // For kBlockOthers and kRequireOnInput, both addresses are 0.0.0.0 or ::, which match any address
  // of their family.
  base::IpAddress from;
  base::IpAddress to;
  std::uint16_t port = 0;  // the destination port
  std::uint32_t mark = 0;  // 0 matches any mark
  std::uint32_t index = 0;
  Kind kind = Kind::kEncrypt;

  friend bool operator==(const SecurityPolicy&, const SecurityPolicy&) = default;
};

// Threading: one user at a time.
class Security {
 public:
  // Opens a socket in the calling thread's namespace. `group` distinguishes the owner's states and
  // policies from those of other programs. Returns null and sets errno on failure.
  static std::unique_ptr<Security> Open(std::uint32_t group);
  ~Security();

  int Add(const SecurityState& state);
  int Remove(const SecurityState& state);
  int List(std::vector<SecurityState>& out) const;
  // Replaces an existing policy for the same packets.
  int Set(const SecurityPolicy& policy);
  int Remove(const SecurityPolicy& policy);
  int List(std::vector<SecurityPolicy>& out) const;
  // Removes all states and policies of the group.
  void RemoveAll();

 private:
  Security(std::unique_ptr<NetlinkSocket> socket, std::uint32_t group);

  std::unique_ptr<NetlinkSocket> socket_;
  const std::uint32_t group_;
};

}  // namespace swarm::links
