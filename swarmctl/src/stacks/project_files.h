// Reads the files and folders that a project mounts, on the machine that runs swarmctl.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::ctl {

// A folder also counts as empty if it has only a placeholder such as .gitkeep.
enum class SourceKind : unsigned char { kMissing, kEmptyFolder, kFolder, kFile, kOther };

SourceKind KindOfSource(const std::string& source);

struct ShipmentSize {
  std::size_t entries = 0;  // files and folders
  std::size_t bytes = 0;
};

// Each file becomes a secret, which managers and nodes keep in memory, and a mount of each task.
inline constexpr std::size_t kMaxShippedFileBytes = 500'000;
inline constexpr ShipmentSize kMaxShippedPerMount{200, std::size_t{2} << 20};
inline constexpr ShipmentSize kMaxShippedPerStack{800, std::size_t{8} << 20};

// The content of a bind mount's source, to be copied ("shipped") to the nodes. A path is "" for the
// source itself, and otherwise of the form "/sites/a.conf".
struct Shipment {
  struct File {
    std::string path;
    std::string data;
    // What a user who is not the owner may do also depends on the folders above.
    std::uint32_t mode = 0;
    std::uint32_t user = 0;
    std::uint32_t group = 0;
  };
  std::vector<File> files;
  std::vector<std::string> folders;  // the source, if it is a folder, and empty folders below it
  bool omits_git = false;
};

// Reads the source, and adds its size to `stack`. A link that stays inside the source is read as a
// copy. An error's message is a clause that says why the source cannot be copied. `shown` is the
// source's name in that message.
Result<Shipment> ReadShipment(const std::string& source, const std::string& shown,
                              ShipmentSize* stack);

// Returns whether each file at or below the path `source` exists with the same content at the path
// `used`. Returns nullopt if `source` is too large or cannot be read.
std::optional<bool> HasFilesOf(const std::string& used, const std::string& source);

}  // namespace swarm::ctl
