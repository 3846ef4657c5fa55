// Mounts and unmounts cluster volumes on this node through their CSI plugins.
// Threading: [loop]; `done` runs there too.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "csi/plugin.h"
#include "csi_plugins.h"
#include "swarm/bind.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/dispatcher.pb.h"

namespace swarm::agent {

namespace pb = ::docker::swarmkit::v1;

class VolumeMounts : public std::enable_shared_from_this<VolumeMounts> {
 public:
  using Done = Function<void(const Status&)>;
  using Secrets = google::protobuf::Map<std::string, std::string>;

  // `folder` is an absolute path that only this agent uses.
  VolumeMounts(std::weak_ptr<Loop> weak_loop, Runtime& runtime, std::string folder)
      : weak_loop_(std::move(weak_loop)), runtime_(runtime), folder_(std::move(folder)) {}

  // Returns the path of the volume while it is mounted. Tasks need the path before the volume's
  // plugin is known, so it is a symbolic link if the plugin mounts elsewhere.
  std::string PathOf(const std::string& volume_id) const;
  // Both are idempotent, even across a restart.
  void Mount(const CsiPlugin& plugin, const pb::VolumeAssignment& volume, Secrets secrets,
             Done done);
  void Unmount(const CsiPlugin& plugin, const pb::VolumeAssignment& volume, Done done);
  // After Close, no callback runs and no thread is left.
  void Close();

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;

  JobPtr NewJob(const CsiPlugin& plugin, const pb::VolumeAssignment& volume, Done done) const;
  // Runs `work` on a loop that may block. On success `then` runs on the agent's loop; otherwise the
  // job fails.
  void RunOnFileLoop(const JobPtr& job, Function<Status(FileSystem&)> work,
                     std::function<void()> then);
  void MakeFolders(const JobPtr& job);
  void Stage(const JobPtr& job);
  void Publish(const JobPtr& job);
  void Link(const JobPtr& job);
  void Unstage(const JobPtr& job);
  // Returns a callback for any thread, which runs `fn(result)` on the loop.
  template <class Fn>
  auto Then(Fn fn) {
    return Bind(weak_loop_, weak_from_this(), [this, fn = std::move(fn)](const auto& result) {
      if (!closed_) fn(result);
    });
  }
  template <class Request, class Fn>
  void Call(const JobPtr& job, const Request& request, Fn fn);

  const std::weak_ptr<Loop> weak_loop_;
  Runtime& runtime_;
  const std::string folder_;
  std::unique_ptr<Loop> file_loop_;  // made for the first volume
  bool closed_ = false;
};

}  // namespace swarm::agent
