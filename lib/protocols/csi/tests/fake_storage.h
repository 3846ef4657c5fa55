// A fake storage system with a CSI plugin on each node. It records every sequence of calls that
// would damage data on a real system.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "csi/plugin.h"
#include "swarm/function.h"

namespace swarm::csi {

// Threading: [any]. The public fields are set before the first call.
class FakeStorage {
 public:
  // What the plugins can do.
  bool starting = false;
  bool has_controller = true;
  bool publishes = true;
  bool stages = true;
  // If set, volumes are folders in here, and published volumes are symbolic links to them. If
  // empty, no files are created.
  std::string folder;
  // The folder that the plugins see as "/", as in a container. If empty, it is the real root.
  std::string root;
  // May refuse a call, such as "CreateVolume", before it runs. If null, no call is refused.
  std::function<Status(const std::string& node, const std::string& method)> refuse;

  // Handles one call to the plugin on `node`, and returns the answer or the plugin's error.
  Result<std::string> Answer(const std::string& node, std::string_view path,
                             const std::string& request);

  // Returns the calls as "node: Method", in order, without the queries for capabilities.
  std::vector<std::string> calls() const;
  // The names of the volumes that exist.
  std::vector<std::string> volumes() const;
  // The nodes on which tasks can reach the volume.
  std::set<std::string> NodesWith(const std::string& name) const;
  // Returns the violations of the protocol so far. It is empty if all is well.
  std::vector<std::string> damage() const;
  std::optional<wire::CreateVolumeRequest> last_creation() const;

 private:
  struct StoredVolume {
    std::string id;
    bool single_node = false;
    std::set<std::string> attached;  // ControllerPublishVolume
    std::set<std::string> staged;
    std::map<std::string, std::string> published;  // node to path
  };

  template <class Request>
  Result<std::string> Take(const std::string& node, const std::string& bytes);
  StoredVolume* Find(const std::string& id);
  void RecordDamage(const std::string& what) { damage_.push_back(what); }

  Result<wire::ProbeResponse> Do(const std::string& node, const wire::ProbeRequest&);
  Result<wire::GetPluginCapabilitiesResponse> Do(const std::string& node,
                                                 const wire::GetPluginCapabilitiesRequest&);
  Result<wire::ControllerGetCapabilitiesResponse> Do(const std::string& node,
                                                     const wire::ControllerGetCapabilitiesRequest&);
  Result<wire::CreateVolumeResponse> Do(const std::string& node, const wire::CreateVolumeRequest&);
  Result<wire::DeleteVolumeResponse> Do(const std::string& node, const wire::DeleteVolumeRequest&);
  Result<wire::ControllerPublishVolumeResponse> Do(const std::string& node,
                                                   const wire::ControllerPublishVolumeRequest&);
  Result<wire::ControllerUnpublishVolumeResponse> Do(const std::string& node,
                                                     const wire::ControllerUnpublishVolumeRequest&);
  Result<wire::NodeGetInfoResponse> Do(const std::string& node, const wire::NodeGetInfoRequest&);
  Result<wire::NodeGetCapabilitiesResponse> Do(const std::string& node,
                                               const wire::NodeGetCapabilitiesRequest&);
  Result<wire::NodeStageVolumeResponse> Do(const std::string& node,
                                           const wire::NodeStageVolumeRequest&);
  Result<wire::NodeUnstageVolumeResponse> Do(const std::string& node,
                                             const wire::NodeUnstageVolumeRequest&);
  Result<wire::NodePublishVolumeResponse> Do(const std::string& node,
                                             const wire::NodePublishVolumeRequest&);
  Result<wire::NodeUnpublishVolumeResponse> Do(const std::string& node,
                                               const wire::NodeUnpublishVolumeRequest&);

  mutable std::mutex mutex_;                  // guards all below
  std::map<std::string, StoredVolume> held_;  // by name
  std::vector<std::string> calls_;
  std::vector<std::string> damage_;
  std::optional<wire::CreateVolumeRequest> last_creation_;
};

// Reaches the plugins of a FakeStorage without a socket. "/csi/NODE.sock" is the plugin on NODE.
class FakeStorageNetwork final : public Network {
 public:
  explicit FakeStorageNetwork(FakeStorage& storage) : storage_(storage) {}
  Result<std::shared_ptr<Channel>> Dial(std::string_view address,
                                        DialOptions options) noexcept override;

  // While true, calls take effect, but their answers wait for Release.
  bool hold = false;
  void Release();
  std::optional<Duration> last_timeout;

 private:
  class PluginChannel;
  FakeStorage& storage_;
  std::vector<Function<void()>> held_;
};

}  // namespace swarm::csi
