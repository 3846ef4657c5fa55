// The machine's devices that a container gets.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "privileges/labels.h"
#include "swarm/status.h"

namespace swarm::executor_oci {

struct DeviceNode {
  std::string path;  // in the container
  bool block = false;
  std::int64_t major_number = 0;
  std::int64_t minor_number = 0;
  unsigned mode = 0;
  unsigned user = 0;
  unsigned group = 0;
  std::string access;  // of "r", "w" and "m"
};

// [blocking] Those that the labels name, where a folder stands for the devices in it, and all of
// /dev for a privileged container. NotFound names a path without a device.
Result<std::vector<DeviceNode>> FindDevices(const privileges::Labelled& labelled);

}  // namespace swarm::executor_oci
