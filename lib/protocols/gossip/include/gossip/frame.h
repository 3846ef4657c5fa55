// Encrypts and decrypts the messages of a gossip cluster. The plaintext may be compressed.
// Protocol: a UDP packet consists of the encryption version (1), nonce, AES-128-GCM ciphertext and
// tag. Over TCP, the message type (10) and the length come first, and these five bytes are
// authenticated too.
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
// This exceeds the largest message that any member sends.
inline constexpr std::size_t kLargestMessage = 20u << 20;

using Nonce = std::array<unsigned char, 12>;

// Returns the version, nonce, ciphertext and tag. `key` has 16 bytes.
Result<std::string> Encrypt(std::string_view plain, std::string_view key, const Nonce& nonce,
                            std::string_view authenticated);
// Decrypts with whichever key fits. Returns Unauthenticated if none does.
Result<std::string> Decrypt(std::string_view blob, const std::vector<std::string>& keys,
                            std::string_view authenticated);

// Returns a whole encrypted TCP message.
Result<std::string> Seal(std::string_view plain, std::string_view key, const Nonce& nonce);
// Returns the size of the TCP message that starts with `begin`, or nothing if more bytes are
// needed. Fails if the message is not encrypted or is too long.
Result<std::optional<std::size_t>> FrameSize(std::string_view begin);
// Returns the decrypted message, and decompresses it if necessary.
Result<std::string> OpenFrame(std::string_view frame, const std::vector<std::string>& keys);

// Returns a whole encrypted UDP packet.
Result<std::string> SealPacket(std::string_view plain, std::string_view key, const Nonce& nonce);
// Returns the decrypted message, which may be a compound message. Verifies its checksum, if any.
Result<std::string> OpenPacket(std::string_view packet, const std::vector<std::string>& keys);

}  // namespace swarm::gossip
