// The Container Device Interface: files in which a vendor describes what a container needs in order
// to use a device. Threading: [blocking].
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "devices.h"
#include "privileges/labels.h"
#include "supervisor/plan.h"
#include "swarm/status.h"

namespace swarm::executor_oci {

struct CdiEdits {
  std::vector<DeviceNode> devices;
  std::vector<supervisor::RuntimeMount> mounts;
  std::vector<std::string> environment;
  std::vector<std::string> groups;
  // By their phase, such as "createContainer", in the format of the runtime specification.
  std::map<std::string, nlohmann::json> hooks;
};

// Returns what the CDI devices and the GPUs of the labels need. A device in a later folder replaces
// one of the same name. Fails with NotFound for a device that no file describes.
Result<CdiEdits> FindCdiEdits(const privileges::Labelled& labelled,
                              const std::vector<std::string>& folders);

}  // namespace swarm::executor_oci
