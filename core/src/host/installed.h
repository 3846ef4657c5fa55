// Where `swarmctl plugin install` puts a plugin's files on a node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/encoding.h"

namespace swarm::host {

// Beside the configuration file. NAME.yaml in it adds that plugin, and has its settings.
inline constexpr char kAddedPluginsFolder[] = "plugins.d";

// Each interface has its own folder, so that builds for several releases can lie side by side.
inline std::string BuildsFolder(std::uint32_t abi, std::string_view fingerprint) {
  // Releases must agree on this number, which rules out std::hash.
  std::uint32_t toolchain = 0;
  for (const char c : fingerprint) toolchain = toolchain * 31 + static_cast<unsigned char>(c);
  return "/usr/local/lib/swarmd-plugins/abi-" + base::FormatHex(abi, 8) + "-" +
         base::FormatHex(toolchain, 8);
}

}  // namespace swarm::host
