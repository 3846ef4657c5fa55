#include "fake_storage.h"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace swarm::csi {
namespace {

using Access = wire::VolumeCapability::AccessMode;

// The protocol's error for a volume that does not exist.
Status NoVolume(const std::string& id) { return {Code::kNotFound, "volume " + id + " not found"}; }

}  // namespace

template <class Request>
Result<std::string> FakeStorage::Take(const std::string& node, const std::string& bytes) {
  Request request;
  if (!request.ParseFromString(bytes)) return Status(Code::kInvalidArgument, "no such request");
  const std::string method(MethodOf<Request>::kName);
  if (method.find("Get") == method.npos && method != "Probe")
    calls_.push_back(node + ": " + method);
  if (refuse) SWARM_RETURN_IF_ERROR(refuse(node, method));
  SWARM_ASSIGN_OR_RETURN(const auto response, Do(node, request));
  return response.SerializeAsString();
}

Result<std::string> FakeStorage::Answer(const std::string& node, std::string_view path,
                                        const std::string& request) {
  using Handler = Result<std::string> (FakeStorage::*)(const std::string&, const std::string&);
  static const std::map<std::string_view, Handler> kHandlers = {
#define SWARM_CSI_HANDLER(Name) \
  {MethodOf<wire::Name##Request>::kPath, &FakeStorage::Take<wire::Name##Request>}
      SWARM_CSI_HANDLER(Probe),
      SWARM_CSI_HANDLER(GetPluginCapabilities),
      SWARM_CSI_HANDLER(ControllerGetCapabilities),
      SWARM_CSI_HANDLER(CreateVolume),
      SWARM_CSI_HANDLER(DeleteVolume),
      SWARM_CSI_HANDLER(ControllerPublishVolume),
      SWARM_CSI_HANDLER(ControllerUnpublishVolume),
      SWARM_CSI_HANDLER(NodeGetInfo),
      SWARM_CSI_HANDLER(NodeGetCapabilities),
      SWARM_CSI_HANDLER(NodeStageVolume),
      SWARM_CSI_HANDLER(NodeUnstageVolume),
      SWARM_CSI_HANDLER(NodePublishVolume),
      SWARM_CSI_HANDLER(NodeUnpublishVolume),
#undef SWARM_CSI_HANDLER
  };
  const auto found = kHandlers.find(path);
  if (found == kHandlers.end()) return Status(Code::kUnimplemented, "unknown method");
  const std::lock_guard lock(mutex_);
  return (this->*found->second)(node, request);
}

FakeStorage::StoredVolume* FakeStorage::Find(const std::string& id) {
  for (auto& [name, held] : held_) {
    if (held.id == id) return &held;
  }
  return nullptr;
}

Result<wire::ProbeResponse> FakeStorage::Do(const std::string&, const wire::ProbeRequest&) {
  wire::ProbeResponse out;
  if (starting) out.mutable_ready();
  return out;
}

Result<wire::GetPluginCapabilitiesResponse> FakeStorage::Do(
    const std::string&, const wire::GetPluginCapabilitiesRequest&) {
  wire::GetPluginCapabilitiesResponse out;
  if (has_controller) {
    out.add_capabilities()->mutable_service()->set_type(
        wire::PluginCapability::Service::CONTROLLER_SERVICE);
  }
  return out;
}

Result<wire::ControllerGetCapabilitiesResponse> FakeStorage::Do(
    const std::string&, const wire::ControllerGetCapabilitiesRequest&) {
  using Rpc = wire::ControllerServiceCapability::RPC;
  wire::ControllerGetCapabilitiesResponse out;
  out.add_capabilities()->mutable_rpc()->set_type(Rpc::CREATE_DELETE_VOLUME);
  if (publishes) out.add_capabilities()->mutable_rpc()->set_type(Rpc::PUBLISH_UNPUBLISH_VOLUME);
  return out;
}

Result<wire::CreateVolumeResponse> FakeStorage::Do(const std::string&,
                                                   const wire::CreateVolumeRequest& request) {
  last_creation_ = request;
  StoredVolume& held = held_[request.name()];
  const auto mode = request.volume_capabilities(0).access_mode().mode();
  held.id = "storage-" + request.name();
  held.single_node = mode == Access::SINGLE_NODE_WRITER || mode == Access::SINGLE_NODE_READER_ONLY;
  if (!folder.empty()) std::filesystem::create_directories(folder + "/" + held.id);
  wire::CreateVolumeResponse out;
  out.mutable_volume()->set_volume_id(held.id);
  out.mutable_volume()->set_capacity_bytes(request.capacity_range().required_bytes());
  (*out.mutable_volume()->mutable_volume_context())["made"] = "yes";
  return out;
}

Result<wire::DeleteVolumeResponse> FakeStorage::Do(const std::string&,
                                                   const wire::DeleteVolumeRequest& request) {
  const StoredVolume* held = Find(request.volume_id());
  if (!held) return wire::DeleteVolumeResponse();
  if (!held->attached.empty() || !held->published.empty())
    RecordDamage("a volume in use was deleted");
  if (!folder.empty()) std::filesystem::remove_all(folder + "/" + held->id);
  std::erase_if(held_, [&](const auto& one) { return one.second.id == request.volume_id(); });
  return wire::DeleteVolumeResponse();
}

Result<wire::ControllerPublishVolumeResponse> FakeStorage::Do(
    const std::string&, const wire::ControllerPublishVolumeRequest& request) {
  StoredVolume* held = Find(request.volume_id());
  if (!held) return NoVolume(request.volume_id());
  if (held->single_node && !held->attached.empty() && !held->attached.contains(request.node_id())) {
    return Status(Code::kFailedPrecondition, "the volume is attached to another node");
  }
  held->attached.insert(request.node_id());
  wire::ControllerPublishVolumeResponse out;
  (*out.mutable_publish_context())["attached to"] = request.node_id();
  return out;
}

Result<wire::ControllerUnpublishVolumeResponse> FakeStorage::Do(
    const std::string&, const wire::ControllerUnpublishVolumeRequest& request) {
  if (request.node_id().empty()) RecordDamage("a volume was detached from all nodes");
  if (StoredVolume* held = Find(request.volume_id())) {
    if (held->published.contains(request.node_id()) || held->staged.contains(request.node_id())) {
      RecordDamage("a volume was detached from " + request.node_id() + ", which still had it");
    }
    held->attached.erase(request.node_id());
  }
  return wire::ControllerUnpublishVolumeResponse();
}

Result<wire::NodeGetInfoResponse> FakeStorage::Do(const std::string& node,
                                                  const wire::NodeGetInfoRequest&) {
  wire::NodeGetInfoResponse out;
  out.set_node_id("csi-" + node);
  out.set_max_volumes_per_node(9);
  (*out.mutable_accessible_topology()->mutable_segments())["rack"] = "r1";
  return out;
}

Result<wire::NodeGetCapabilitiesResponse> FakeStorage::Do(const std::string&,
                                                          const wire::NodeGetCapabilitiesRequest&) {
  wire::NodeGetCapabilitiesResponse out;
  if (stages) {
    out.add_capabilities()->mutable_rpc()->set_type(
        wire::NodeServiceCapability::RPC::STAGE_UNSTAGE_VOLUME);
  }
  return out;
}

Result<wire::NodeStageVolumeResponse> FakeStorage::Do(const std::string& node,
                                                      const wire::NodeStageVolumeRequest& request) {
  StoredVolume* held = Find(request.volume_id());
  if (!held) return NoVolume(request.volume_id());
  const std::string id = "csi-" + node;
  if (publishes && !held->attached.contains(id))
    RecordDamage("a volume was staged before it was attached");
  if (!folder.empty() && !std::filesystem::is_directory(root + request.staging_target_path())) {
    return Status(Code::kInternal, "there is no folder " + request.staging_target_path());
  }
  held->staged.insert(id);
  return wire::NodeStageVolumeResponse();
}

Result<wire::NodeUnstageVolumeResponse> FakeStorage::Do(
    const std::string& node, const wire::NodeUnstageVolumeRequest& request) {
  StoredVolume* held = Find(request.volume_id());
  if (!held) return NoVolume(request.volume_id());
  if (held->published.contains("csi-" + node))
    RecordDamage("a volume was unstaged while published");
  held->staged.erase("csi-" + node);
  return wire::NodeUnstageVolumeResponse();
}

Result<wire::NodePublishVolumeResponse> FakeStorage::Do(
    const std::string& node, const wire::NodePublishVolumeRequest& request) {
  StoredVolume* held = Find(request.volume_id());
  if (!held) return NoVolume(request.volume_id());
  const std::string id = "csi-" + node;
  if (stages && !held->staged.contains(id))
    RecordDamage("a volume was published before it was staged");
  if (publishes && request.publish_context().count("attached to") == 0) {
    RecordDamage("a volume was published without its context");
  }
  if (request.publish_context().size() > 1)
    RecordDamage("a volume was published with another context");
  held->published[id] = request.target_path();
  if (held->single_node && held->published.size() > 1)
    RecordDamage("two nodes have a volume for one");
  const std::filesystem::path target = root + request.target_path();
  if (!folder.empty() && !std::filesystem::is_symlink(target)) {
    std::filesystem::create_directories(target.parent_path());
    std::filesystem::create_directory_symlink(folder + "/" + held->id, target);
  }
  return wire::NodePublishVolumeResponse();
}

Result<wire::NodeUnpublishVolumeResponse> FakeStorage::Do(
    const std::string& node, const wire::NodeUnpublishVolumeRequest& request) {
  StoredVolume* held = Find(request.volume_id());
  if (!held) return NoVolume(request.volume_id());
  held->published.erase("csi-" + node);
  if (!folder.empty()) std::filesystem::remove(root + request.target_path());
  return wire::NodeUnpublishVolumeResponse();
}

std::vector<std::string> FakeStorage::calls() const {
  const std::lock_guard lock(mutex_);
  return calls_;
}

std::vector<std::string> FakeStorage::volumes() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  out.reserve(held_.size());
  for (const auto& [name, held] : held_) out.push_back(name);
  return out;
}

std::set<std::string> FakeStorage::NodesWith(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> out;
  const auto found = held_.find(name);
  if (found == held_.end()) return out;
  for (const auto& [node, path] : found->second.published) out.insert(node);
  return out;
}

std::vector<std::string> FakeStorage::damage() const {
  const std::lock_guard lock(mutex_);
  return damage_;
}

std::optional<wire::CreateVolumeRequest> FakeStorage::last_creation() const {
  const std::lock_guard lock(mutex_);
  return last_creation_;
}

class FakeStorageNetwork::PluginChannel final : public Channel {
 public:
  PluginChannel(FakeStorageNetwork& network, std::string node)
      : network_(network), node_(std::move(node)) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions options, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    network_.last_timeout = options.timeout;
    auto answer = network_.storage_.Answer(node_, method, request.Bytes());
    Function<void()> reply = [done = std::move(done), answer = std::move(answer)]() mutable {
      if (!answer.ok()) return done(answer.status());
      done(Payload::FromBytes(*std::move(answer)));
    };
    if (network_.hold) {
      network_.held_.push_back(std::move(reply));
    } else {
      reply();
    }
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    return nullptr;
  }

 private:
  FakeStorageNetwork& network_;
  const std::string node_;
};

Result<std::shared_ptr<Channel>> FakeStorageNetwork::Dial(std::string_view address,
                                                          DialOptions) noexcept {
  const std::filesystem::path path(address.substr(address.find("//") + 2));
  return std::shared_ptr<Channel>(std::make_shared<PluginChannel>(*this, path.stem().string()));
}

void FakeStorageNetwork::Release() {
  hold = false;
  for (auto& reply : std::exchange(held_, {})) reply();
}

}  // namespace swarm::csi
