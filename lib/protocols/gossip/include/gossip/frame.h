// Encrypted messages of a gossip cluster. What is inside may be compressed.
// Protocol: version 1, nonce, AES-128-GCM, tag. That is a whole UDP packet. Over TCP, type 10 and
// the length come first, and these five bytes are authenticated too.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"

namespace swarm::gossip {

inline constexpr std::size_t kHeaderBytes = 5;
// More than any member sends.
inline constexpr std::size_t kLargestMessage = 20u << 20;

using Nonce = std::array<unsigned char, 12>;

// Version, nonce, ciphertext and tag. `key` has 16 bytes.
Result<std::string> Encrypt(std::string_view plain, std::string_view key, const Nonce& nonce,
                            std::string_view authenticated);
// With whichever of the keys fits. Unauthenticated when none does.
Result<std::string> Decrypt(std::string_view blob, const std::vector<std::string>& keys,
                            std::string_view authenticated);

// A whole TCP message.
Result<std::string> Seal(std::string_view plain, std::string_view key, const Nonce& nonce);
// How long a TCP message is that begins so; nothing when that cannot be told yet. An error when it
// is not encrypted or too long.
Result<std::optional<std::size_t>> FrameSize(std::string_view begin);
// The message inside, expanded if it was compressed.
Result<std::string> OpenFrame(std::string_view frame, const std::vector<std::string>& keys);

// A whole UDP packet.
Result<std::string> SealPacket(std::string_view plain, std::string_view key, const Nonce& nonce);
// The message inside, or several in one. Its checksum, if it has one, is right.
Result<std::string> OpenPacket(std::string_view packet, const std::vector<std::string>& keys);

}  // namespace swarm::gossip
