// The machine's devices that a container gets.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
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
  std::string access;  // a combination of "r", "w" and "m"
};

// [blocking] Returns the devices that the labels name; a folder stands for all devices in it. A
// privileged container gets all of /dev. Fails with NotFound for a path without a device.
Result<std::vector<DeviceNode>> FindDevices(const privileges::Labelled& labelled);

// Adds the devices, and the rules that allow them, to the section `linux` of a runtime's
// configuration. They replace earlier devices at the same paths.
void AddDeviceNodes(const std::vector<DeviceNode>& devices, bool privileged,
                    nlohmann::json* section);

}  // namespace swarm::executor_oci
