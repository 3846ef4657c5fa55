#include "allowance.h"

#include "privileges/labels.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;

json DeviceRequest(const privileges::Gpus& gpus) {
  json out = {{"Driver", ""}, {"Capabilities", json::array({json::array({"gpu"})})}};
  if (gpus.ids.empty()) {
    out["Count"] = gpus.count;
  } else {
    out["DeviceIDs"] = gpus.ids;
  }
  return out;
}

}  // namespace

void AddPrivileges(const pb::Task& task, json* host_config) {
  const auto labelled = privileges::ReadLabels(task);
  if (!labelled.ok()) return;
  if (labelled->privileged) (*host_config)["Privileged"] = true;
  for (const auto& device : labelled->devices) {
    (*host_config)["Devices"].push_back({{"PathOnHost", device.on_host},
                                         {"PathInContainer", device.in_container},
                                         {"CgroupPermissions", device.permissions}});
  }
  if (labelled->gpus) (*host_config)["DeviceRequests"].push_back(DeviceRequest(*labelled->gpus));
}

}  // namespace swarm::executor_docker
