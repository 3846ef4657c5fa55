// What one mount of a service means. Threading: [any].
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/task.h"

namespace swarm::model {

using DriverOptions = google::protobuf::Map<std::string, std::string>;

// These take the driver of a volume, which is "" or "local" for the built-in one.
// Returns false for a network share, a tmpfs and the volumes of other drivers.
bool IsOnLocalDisk(std::string_view driver, const DriverOptions& options);
// Returns the folder of a volume with the option `o=bind`, and "" for any other volume.
std::string BoundFolder(std::string_view driver, const DriverOptions& options);
// Whether the option `o` has the flag.
bool HasMountFlag(const DriverOptions& options, std::string_view flag);

// Borrows the message.
class Mount {
 public:
  enum class Kind : std::uint8_t {
    kVolume,     // a volume with a name
    kAnonymous,  // a volume without a name, which belongs to the task's slot
    kFolder,     // a bind mount of a folder or a file of the machine
    kCluster,    // a CSI volume, or a group of them
    kMemory,     // tmpfs
    kOther,
  };

  explicit Mount(const pb::Mount& spec) : spec_(&spec) {}

  // The mount as it was written, for messages to users and for copies.
  const pb::Mount& spec() const { return *spec_; }

  Kind kind() const;
  bool Is(Kind wanted) const { return kind() == wanted; }
  // A volume's name or a folder's clean path. It may contain a template.
  std::string source() const;
  std::string target() const;  // a clean path
  bool writable() const { return !spec_->readonly(); }
  // Whether the node expands a template in the source, so that tasks may mount different data.
  bool templated() const { return spec_->source().contains("{{"); }

  // Whether the files outlive a task. That is so for every volume, and for every folder that does
  // not belong to the system.
  bool HoldsData() const;
  bool WritesData() const { return writable() && HoldsData(); }
  // Whether it holds data that has a name, and that stays on the node which has it.
  bool HoldsDataOnNode() const;
  // Two mounts of the same files on one node have the same key, even if one is a volume that is
  // bound to a folder. Returns "" for an anonymous volume, and if the mount holds no data.
  std::string DataKey() const;

  // For volumes:
  std::string_view driver() const;  // "" for the built-in driver
  const DriverOptions& driver_options() const;
  // Whether the volume has the built-in driver and no options.
  bool IsPlainVolume() const;
  // The folder of the machine behind a bind mount or a bound volume, as a clean path, or "".
  std::string folder() const;
  // The stack whose Compose file declares the volume, or null if the volume is external.
  const std::string* declaring_stack() const;

 private:
  const pb::Mount* spec_;
};

std::vector<Mount> MountsOf(const pb::ContainerSpec& container);

}  // namespace swarm::model
