#include "privileges/labels.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/strings.h"
#include "model/namespaces.h"
#include "model/service.h"
#include "privileges/publish_addresses.h"

namespace swarm::privileges {
namespace {

constexpr std::size_t kMostItems = 64;
constexpr std::size_t kLongestPath = 255;
constexpr std::int64_t kMostGpus = 1024;

Status LabelError(const option::Declaration& label, std::string_view value, std::string_view why) {
  constexpr std::size_t kShown = 100;
  return {Code::kInvalidArgument,
          fmt::format("label {}: \"{}{}\" {}", label.key, value.substr(0, kShown),
                      value.size() > kShown ? "..." : "", why)};
}

// Returns whether the path is normalized, so that the policy and the engine see the same file.
bool IsPlainPath(std::string_view path) {
  if (path.size() < 2 || path.size() > kLongestPath || path.front() != '/') return false;
  const auto parts = base::Split(path.substr(1), '/');
  return std::none_of(parts.begin(), parts.end(), [](const std::string& part) {
    return part.empty() || part == "." || part == "..";
  });
}

bool ArePermissions(std::string_view text) {
  if (text.empty()) return false;
  return std::all_of(text.begin(), text.end(), [text](char c) {
    return (c == 'r' || c == 'w' || c == 'm') && std::count(text.begin(), text.end(), c) == 1;
  });
}

std::optional<Device> ReadDevice(const std::string& text) {
  const auto parts = base::Split(text, ':');
  Device device{parts[0], parts[0], "rwm"};
  // As with `docker run --device`, the second of two parts is either a path or the permissions.
  const bool has_path = parts.size() == 3 || (parts.size() == 2 && parts[1].starts_with('/'));
  if (has_path) device.in_container = parts[1];
  if (parts.size() == 3 || (parts.size() == 2 && !has_path)) device.permissions = parts.back();
  const bool good = parts.size() <= 3 && IsPlainPath(device.on_host) &&
                    IsPlainPath(device.in_container) && ArePermissions(device.permissions);
  return good ? std::optional(std::move(device)) : std::nullopt;
}

Status ReadDevices(const std::string& value, std::vector<Device>* out) {
  const auto items = base::Split(value, ',');
  if (items.size() > kMostItems) {
    return LabelError(option::kDevices, value, "names more than " + std::to_string(kMostItems));
  }
  for (const std::string& item : items) {
    const auto device = ReadDevice(item);
    if (!device) {
      return LabelError(option::kDevices, item,
                        "is not a device; write /dev/NAME, /dev/NAME:/dev/NAME_INSIDE or "
                        "/dev/NAME:/dev/NAME_INSIDE:rwm, and commas between several");
    }
    out->push_back(*device);
  }
  return {};
}

std::optional<Gpus> ReadGpus(const std::string& value) {
  constexpr std::string_view kIds = "device=";
  if (value == "all") return Gpus{-1, {}};
  if (value.starts_with(kIds)) {
    Gpus gpus{0, base::Split(std::string_view(value).substr(kIds.size()), ',')};
    const bool good = gpus.ids.size() <= kMostItems &&
                      std::none_of(gpus.ids.begin(), gpus.ids.end(), [](const std::string& id) {
                        return id.empty() || id.size() > kLongestPath;
                      });
    return good ? std::optional(std::move(gpus)) : std::nullopt;
  }
  Gpus gpus;
  const char* end = value.data() + value.size();
  const auto [stop, error] = std::from_chars(value.data(), end, gpus.count);
  if (error != std::errc() || stop != end || gpus.count < 1 || gpus.count > kMostGpus) return {};
  return gpus;
}

Result<Labelled> Read(const model::Workload& service) {
  Labelled out;
  if (const auto* value = service.TextOf(option::kPrivileged)) {
    const auto privileged = option::kPrivileged.Parse(*value);
    if (!privileged) return LabelError(option::kPrivileged, *value, "is neither true nor false");
    out.privileged = *privileged;
  }
  out.privileged_hooks = service.Value(option::kPrivilegedHooks);
  if (const auto* value = service.TextOf(option::kDevices); value && !value->empty()) {
    SWARM_RETURN_IF_ERROR(ReadDevices(*value, &out.devices));
  }
  if (const auto* value = service.TextOf(option::kGpus); value && !value->empty()) {
    out.gpus = ReadGpus(*value);
    if (!out.gpus) {
      return LabelError(option::kGpus, *value,
                        "names no GPUs; write all, a number, or device=ID,ID");
    }
  }
  if (const auto* value = service.TextOf(option::kPublishAddress)) {
    out.publish_address = *value;
  }
  if (const auto* value = service.TextOf(option::kDockerSocket)) {
    if (*value != "viewer") {
      return LabelError(
          option::kDockerSocket, *value,
          "is not a role for the socket; write viewer, or leave the label out for all rights");
    }
    out.viewer_socket = true;
  }
  SWARM_ASSIGN_OR_RETURN(out.keys, ReadContainerKeys(service));
  return out;
}

// `connected` is true if the task has networks or published ports.
Status CheckNetworkMode(const model::Workload& service, bool connected) {
  if (!service.Has(option::kNetworkMode)) return {};
  const std::string& value = *service.TextOf(option::kNetworkMode);
  if (value != "none")
    return LabelError(option::kNetworkMode, value,
                      "is not a valid mode; write none, or leave the label out");
  if (!connected) return {};
  return LabelError(option::kNetworkMode, value,
                    "allows neither networks nor published ports; remove them or the label");
}

}  // namespace

Result<Labelled> ReadLabels(const pb::ServiceSpec& service) {
  SWARM_RETURN_IF_ERROR(model::CheckNamespaces(model::Of(service)));
  if (const auto* value = option::kNetworkMode.TextIn(service.annotations().labels())) {
    return LabelError(option::kNetworkMode, *value,
                      "has no effect as a label of the service; set it with --container-label");
  }
  SWARM_RETURN_IF_ERROR(
      CheckNetworkMode(model::Of(service),
                       !service.task().networks().empty() || !service.endpoint().ports().empty()));
  SWARM_ASSIGN_OR_RETURN(Labelled out, Read(model::Of(service)));
  if (out.publish_address.empty()) return out;
  SWARM_ASSIGN_OR_RETURN(const auto ports,
                         ResolveAddresses(out.publish_address, service.endpoint().ports()));
  const bool everywhere = std::any_of(ports.begin(), ports.end(), [](const AddressedPort& one) {
    return one.port.publish_mode() == pb::PortConfig::INGRESS && !one.addresses.empty();
  });
  if (everywhere) {
    return LabelError(
        option::kPublishAddress, out.publish_address,
        "cannot be kept, because a port is published in ingress mode, on all addresses of "
        "all nodes; publish it with mode=host");
  }
  return out;
}

Result<Labelled> ReadLabels(const model::Workload& workload) { return Read(workload); }

Result<Labelled> ReadLabels(const pb::Task& task) {
  SWARM_RETURN_IF_ERROR(model::CheckNamespaces(model::Of(task)));
  SWARM_RETURN_IF_ERROR(CheckNetworkMode(
      model::Of(task), !task.networks().empty() || !task.endpoint().ports().empty()));
  SWARM_ASSIGN_OR_RETURN(Labelled out, Read(model::Of(task)));
  if (out.publish_address.empty()) return out;
  SWARM_RETURN_IF_ERROR(ResolveAddresses(out.publish_address, task.endpoint().ports()).status());
  return out;
}

Status CheckAsksForNothing(const pb::Task& task, bool networked) {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(task));
  const std::pair<bool, std::string_view> all[] = {
      {labelled.privileged, option::kPrivileged.key},
      {!labelled.devices.empty(), option::kDevices.key},
      {labelled.gpus.has_value(), option::kGpus.key},
      {labelled.viewer_socket, option::kDockerSocket.key},
      {!labelled.publish_address.empty() && !networked, option::kPublishAddress.key}};
  for (const auto& [asked, label] : all) {
    if (!asked) continue;
    return {Code::kUnimplemented, "label " + std::string(label) +
                                      ": this executor cannot do that; run the task with the "
                                      "docker executor"};
  }
  // A manager that is a Docker Engine, or of an earlier release, assigns any task.
  for (const model::Feature& feature : model::Of(task).Features()) {
    if (feature.option->WorksWith("process")) continue;
    return {Code::kUnimplemented, "label " + feature.label +
                                      ": this executor would ignore it; run the task with the "
                                      "executor oci or docker"};
  }
  return {};
}

}  // namespace swarm::privileges
