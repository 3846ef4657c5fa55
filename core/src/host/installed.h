// Where `swarmctl plugin install` puts a plugin's files on a node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/encoding.h"

namespace swarm::host {

// This folder is beside the configuration file. A file NAME.yaml in it adds the plugin NAME, and
// holds its settings.
inline constexpr char kAddedPluginsFolder[] = "plugins.d";

// Returns the folder for one ABI and toolchain, so that builds for several releases can be
// installed side by side.
inline std::string BuildsFolder(std::uint32_t abi, std::string_view fingerprint) {
  // All releases must compute the same hash, which rules out std::hash.
  std::uint32_t toolchain = 0;
  for (const char c : fingerprint) toolchain = toolchain * 31 + static_cast<unsigned char>(c);
  return "/usr/local/lib/swarmd-plugins/abi-" + base::FormatHex(abi, 8) + "-" +
         base::FormatHex(toolchain, 8);
}

}  // namespace swarm::host
