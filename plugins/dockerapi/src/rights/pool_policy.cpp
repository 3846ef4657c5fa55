#include "rights/pool_policy.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/strings.h"
#include "engines/engines.h"
#include "json_message.h"
#include "privileges/policy.h"

namespace swarm::dockerapi {
namespace {

using privileges::Asked;
using privileges::Kind;

// Folds a key as Go's JSON parser does. That parser ignores case, and also folds two non-ASCII
// letters to ASCII: the long s and the Kelvin sign.
std::string FoldedKey(const std::string& key) {
  return base::ToLower(absl::StrReplaceAll(key, {{"\xc5\xbf", "s"}, {"\xe2\x84\xaa", "k"}}));
}

// Collects the privileges that a request asks for, reading its fields as an engine does.
class RequestedPrivilegesReader {
 public:
  // Returns null for a missing field. An engine would merge several spellings of one field, so that
  // case is an error.
  const Json& Get(const Json& object, const std::string& name) {
    static const Json kNull;
    if (!object.is_object()) return kNull;
    const std::string wanted = base::ToLower(name);
    const Json* found = nullptr;
    for (const auto& [key, value] : object.get_ref<const Json::object_t&>()) {
      if (FoldedKey(key) != wanted) continue;
      if (found != nullptr) {
        status_ = {Code::kInvalidArgument, "the field " + name + " is given twice; give it once"};
      }
      found = &value;
    }
    return found != nullptr ? *found : kNull;
  }

  std::string Text(const Json& object, const std::string& name) {
    const Json& value = Get(object, name);
    return value.is_string() ? value.get<std::string>() : "";
  }

  // Returns the strings of a list. Engines also accept a single string for some lists.
  std::vector<std::string> Texts(const Json& object, const std::string& name) {
    std::vector<std::string> out;
    for (const Json& value : Get(object, name)) {
      if (value.is_string()) out.push_back(value.get<std::string>());
    }
    return out;
  }

  template <class Map>
  void ReadMap(const Json& object, const std::string& name, Map* out) {
    const Json& map = Get(object, name);
    if (!map.is_object()) return;
    for (const auto& [key, value] : map.get_ref<const Json::object_t&>()) {
      (*out)[key] = value.is_string() ? value.template get<std::string>() : "";
    }
  }

  void Add(Asked asked) {
    if (std::ranges::count(asked_, asked) == 0) asked_.push_back(std::move(asked));
  }
  void AddIf(bool condition, Kind kind, bool open = false) {
    if (condition) Add({kind, "", open});
  }

  // The pool reads "db7/host" as the host network of the engine db7. "container:NAME" counts too,
  // because that container may be in the host network.
  void AddNetwork(const std::string& name) {
    AddIf(name == "host" || name.ends_with("/host") || name.contains("container:"),
          Kind::kHostNetwork);
  }

  void AddVolume(const Json& object, const std::string& driver_key,
                 const std::string& options_key) {
    pb::Driver driver;
    driver.set_name(Text(object, driver_key));
    ReadMap(object, options_key, driver.mutable_options());
    if (auto asked = privileges::AskedByVolume(driver)) Add(*std::move(asked));
  }

  void AddContainer(const Json& body) {
    AddHostConfig(Get(body, "HostConfig"));
    // Older engines also accept the HostConfig fields at the top level.
    AddHostConfig(body);
    const Json& endpoints = Get(Get(body, "NetworkingConfig"), "EndpointsConfig");
    if (!endpoints.is_object()) return;
    for (const auto& entry : endpoints.get_ref<const Json::object_t&>()) AddNetwork(entry.first);
  }

  Status Check(const Api& api, const pb::Annotations& subject) const {
    SWARM_RETURN_IF_ERROR(status_);
    if (asked_.empty()) return Status::Ok();
    const access::Caller& caller = api.caller;
    privileges::Asker asker;
    if (caller.kind == access::Caller::Kind::kGrant) asker.grant = caller.name;
    if (caller.kind == access::Caller::Kind::kCertificate) asker.certificate = caller.name;
    if (caller.kind == access::Caller::Kind::kSocket) {
      const NodeInfo& self = api.manager.self();
      asker.at_socket = true;
      asker.node = Identity{self.node_id, self.cluster_id, {"swarm-manager"}};
    }
    return api.policy->CheckContainer(subject, asked_, asker);
  }

 private:
  void AddHostConfig(const Json& host) {
    AddIf(Get(host, "Privileged") == true, Kind::kPrivileged);
    for (const char* mode : {"PidMode", "IpcMode", "UTSMode", "UsernsMode", "CgroupnsMode"}) {
      AddIf(Text(host, mode) == "host", Kind::kPrivileged);
    }
    AddNetwork(Text(host, "NetworkMode"));
    for (const char* list : {"CapAdd", "Capabilities"}) {
      for (const std::string& name : Texts(host, list)) Add(privileges::AskedByCapability(name));
    }
    for (const std::string& option : Texts(host, "SecurityOpt")) {
      AddIf(!option.starts_with("no-new-privileges"), Kind::kSecurityProfile);
    }
    // These fields replace the engine's default lists, so an empty list exposes all of /proc and
    // /sys.
    for (const char* list : {"MaskedPaths", "ReadonlyPaths"}) {
      AddIf(!Get(host, list).is_null(), Kind::kSecurityProfile);
    }
    AddDevices(host);
    AddMounts(host);
    AddLogDriver(Get(host, "LogConfig"));
  }

  void AddLogDriver(const Json& config) {
    pb::ServiceSpec logging;
    pb::Driver& driver = *logging.mutable_task()->mutable_log_driver();
    driver.set_name(Text(config, "Type"));
    ReadMap(config, "Config", driver.mutable_options());
    // AskedBy fails only for a bad label, and no labels are given here.
    std::vector<Asked> all = privileges::AskedBy(logging, nullptr).value();
    for (Asked& asked : all) Add(std::move(asked));
  }

  void AddDevices(const Json& host) {
    for (const Json& device : Get(host, "Devices")) {
      // Judge the path like a bind mount's source: if its target is uncertain, the request needs
      // the permission for all devices.
      Asked asked = privileges::AskedByFolder(Text(device, "PathOnHost"));
      asked.kind = Kind::kDevice;
      Add(std::move(asked));
    }
    AddIf(!Get(host, "DeviceCgroupRules").empty(), Kind::kDevice, true);
    for (const Json& request : Get(host, "DeviceRequests")) {
      const bool any_device = Text(request, "Driver") == "cdi";
      AddIf(true, any_device ? Kind::kDevice : Kind::kGpus, any_device);
    }
    AddIf(Text(host, "Runtime") == "nvidia", Kind::kGpus);
  }

  void AddMounts(const Json& host) {
    for (const std::string& bind : Texts(host, "Binds")) {
      const std::size_t colon = bind.find(':');
      if (colon == std::string::npos) continue;  // the target of an anonymous volume
      // The pool strips the engine from "db7/data", so it would turn "db7//etc" into "/etc".
      const std::string source = bind.substr(0, colon);
      if (source.starts_with('/') || source.contains("//")) {
        Add(privileges::AskedByFolder(source));
      }
    }
    for (const Json& mount : Get(host, "Mounts")) {
      if (Text(mount, "Type") == "bind") Add(privileges::AskedByFolder(Text(mount, "Source")));
      AddVolume(Get(Get(mount, "VolumeOptions"), "DriverConfig"), "Name", "Options");
    }
    // The other container may have mounted any host folder.
    AddIf(!Get(host, "VolumesFrom").empty(), Kind::kMount, true);
  }

  std::vector<Asked> asked_;
  Status status_;
};

bool PolicyApplies(const Api& api, const Request& request) {
  return api.policy != nullptr && request.method == "POST" && api.engines.pooled();
}

}  // namespace

Result<std::optional<Request>> CheckPoolPolicy(const Api& api, const Request& request) {
  const std::optional<Request> unchanged;
  if (!PolicyApplies(api, request)) return unchanged;
  const std::string& path = request.path;
  const bool is_exec = path.starts_with("/containers/") && path.ends_with("/exec");
  if (!is_exec && path != "/containers/create" && path != "/volumes/create") {
    SWARM_RETURN_IF_ERROR(CheckPoolPolicyOfHead(api, request));
    return unchanged;
  }
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  RequestedPrivilegesReader reader;
  pb::Annotations subject;
  if (is_exec) {
    reader.AddIf(reader.Get(body, "Privileged") == true, Kind::kPrivileged);
    subject.set_name(base::Split(path, '/').end()[-2]);
  } else if (path == "/volumes/create") {
    if (FindField(body, "ClusterVolumeSpec") != nullptr) return unchanged;
    reader.AddVolume(body, "Driver", "DriverOpts");
    subject.set_name(reader.Text(body, "Name"));
  } else {
    reader.AddContainer(body);
    subject.set_name(std::string(request.Query("name")));
  }
  if (!is_exec) reader.ReadMap(body, "Labels", subject.mutable_labels());
  SWARM_RETURN_IF_ERROR(reader.Check(api, subject));
  // Send the re-serialized body: of two fields with identical names, our parser keeps the last, but
  // an engine would merge both.
  std::optional<Request> checked = request;
  checked->body = base::WriteJson(body);
  return checked;
}

Status CheckPoolPolicyOfHead(const Api& api, const Request& head) {
  if (!PolicyApplies(api, head)) return Status::Ok();
  // Up to version 1.23 of the API, the body of a start request could contain a new HostConfig.
  const bool old_start = head.path.starts_with("/containers/") && head.path.ends_with("/start") &&
                         ApiVersion(head) < 24;
  if (old_start) {
    return {Code::kPermissionDenied,
            "the plugin admission-policy cannot check a start in this version of the API; use "
            "version 1.24 or a later one"};
  }
  if (head.path != "/build") return Status::Ok();
  RequestedPrivilegesReader reader;
  const auto [begin, end] = head.query.equal_range("networkmode");
  for (auto mode = begin; mode != end; ++mode) reader.AddNetwork(mode->second);
  return reader.Check(api, pb::Annotations());
}

}  // namespace swarm::dockerapi
