#include "volume_mounts.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "csi/abilities.h"
#include "csi/messages.h"
#include "swarm/files.h"

namespace swarm::agent {
namespace {

constexpr unsigned kOwnerOnly = 0700;
constexpr const char* kPublished = "/published/";
constexpr const char* kStaged = "/staged/";

// Returns whether the folder has an entry of that name. It does not touch the entry itself, which
// may be the mount point of an unreachable server.
bool IsListed(FileSystem& files, const std::string& folder, const std::string& name) {
  const auto names = files.List(folder);
  return names.ok() && std::ranges::binary_search(*names, name);
}

// NotFound counts as success: the plugin has forgotten the volume, so it is not mounted.
bool IsGone(const Status& status) { return status.ok() || status.code() == Code::kNotFound; }

}  // namespace

struct VolumeMounts::Job {
  // Weak, because a pending call must not keep its plugin alive.
  std::weak_ptr<csi::Plugin> plugin;
  pb::VolumeAssignment volume;
  Secrets secrets;
  // The same folder, as the node and as the plugin see it.
  std::string node_folder;
  std::string plugin_folder;
  bool stages = false;
  Done done;

  std::string staging_path() const { return plugin_folder + kStaged + volume.id(); }
  std::string target_path() const { return plugin_folder + kPublished + volume.id(); }
};

template <class Request, class Fn>
void VolumeMounts::Call(const JobPtr& job, const Request& request, Fn fn) {
  if (const auto plugin = job->plugin.lock()) plugin->Call(request, Then(std::move(fn)));
}

std::string VolumeMounts::PathOf(const std::string& volume_id) const {
  return folder_ + kPublished + volume_id;
}

VolumeMounts::JobPtr VolumeMounts::NewJob(const CsiPlugin& plugin,
                                          const pb::VolumeAssignment& volume, Done done) const {
  auto job = std::make_shared<Job>();
  job->plugin = plugin.client;
  job->volume = volume;
  job->node_folder = plugin.node_folder.empty() ? folder_ : plugin.node_folder;
  job->plugin_folder = plugin.node_folder.empty() ? folder_ : plugin.plugin_folder;
  job->done = std::move(done);
  return job;
}

void VolumeMounts::RunOnFileLoop(const JobPtr& job, Function<Status(FileSystem&)> work,
                                 std::function<void()> then) {
  if (!file_loop_) file_loop_ = runtime_.NewLoop("agent-volumes", LoopKind::kBlocking);
  auto ended = Then([job, then = std::move(then)](const Status& status) {
    status.ok() ? then() : job->done(status);
  });
  file_loop_->Post([files = &runtime_.files(), work = std::move(work),
                    ended = std::move(ended)]() mutable { ended(work(*files)); });
}

void VolumeMounts::Mount(const CsiPlugin& plugin, const pb::VolumeAssignment& volume,
                         Secrets secrets, Done done) {
  const JobPtr job = NewJob(plugin, volume, std::move(done));
  job->secrets = std::move(secrets);
  csi::AskNode(plugin.client, Then([this, job](const Result<bool>& stages) {
                 if (!stages.ok()) return job->done(stages.status());
                 job->stages = *stages;
                 MakeFolders(job);
               }));
}

// The plugin creates the volume's own folder, but not its parents.
void VolumeMounts::MakeFolders(const JobPtr& job) {
  const auto make = [folder = job->node_folder,
                     id = job->volume.id()](FileSystem& files) -> Status {
    SWARM_RETURN_IF_ERROR(files.CreateDirectory(folder + kPublished, kOwnerOnly));
    if (IsListed(files, folder + kStaged, id)) return {};
    return files.CreateDirectory(folder + kStaged + id, kOwnerOnly);
  };
  RunOnFileLoop(job, make, [this, job] { job->stages ? Stage(job) : Publish(job); });
}

void VolumeMounts::Stage(const JobPtr& job) {
  csi::wire::NodeStageVolumeRequest request;
  request.set_volume_id(job->volume.volume_id());
  *request.mutable_publish_context() = job->volume.publish_context();
  request.set_staging_target_path(job->staging_path());
  *request.mutable_volume_capability() = csi::CapabilityOf(job->volume.access_mode());
  *request.mutable_secrets() = job->secrets;
  *request.mutable_volume_context() = job->volume.volume_context();
  Call(job, request, [this, job](const Result<csi::wire::NodeStageVolumeResponse>& response) {
    if (!response.ok()) return job->done(response.status());
    Publish(job);
  });
}

void VolumeMounts::Publish(const JobPtr& job) {
  csi::wire::NodePublishVolumeRequest request;
  request.set_volume_id(job->volume.volume_id());
  *request.mutable_publish_context() = job->volume.publish_context();
  if (job->stages) request.set_staging_target_path(job->staging_path());
  request.set_target_path(job->target_path());
  *request.mutable_volume_capability() = csi::CapabilityOf(job->volume.access_mode());
  request.set_readonly(job->volume.access_mode().sharing() == pb::VolumeAccessMode::READ_ONLY);
  *request.mutable_secrets() = job->secrets;
  *request.mutable_volume_context() = job->volume.volume_context();
  Call(job, request, [this, job](const Result<csi::wire::NodePublishVolumeResponse>& response) {
    if (!response.ok() || job->node_folder == folder_) return job->done(response.status());
    Link(job);
  });
}

void VolumeMounts::Link(const JobPtr& job) {
  const auto link = [folder = job->node_folder + kPublished, id = job->volume.id(),
                     seen = job->target_path(),
                     own = folder_ + kPublished](FileSystem& files) -> Status {
    if (!IsListed(files, folder, id)) {
      return {Code::kFailedPrecondition, "the plugin has mounted the volume at " + seen +
                                             ", but this node does not see it at " + folder + id +
                                             "; correct csi_folders of the agent"};
    }
    SWARM_RETURN_IF_ERROR(files.CreateDirectory(own, kOwnerOnly));
    // Use std::filesystem, because the runtime's file system has no symbolic links.
    std::error_code error;
    if (std::filesystem::read_symlink(own + id, error) == folder + id) return {};
    std::filesystem::remove(own + id, error);
    if (!error) std::filesystem::create_symlink(folder + id, own + id, error);
    if (!error) return {};
    return {Code::kFailedPrecondition, "cannot make the link " + own + id + ": " + error.message()};
  };
  RunOnFileLoop(job, link, [job] { job->done({}); });
}

void VolumeMounts::Unmount(const CsiPlugin& plugin, const pb::VolumeAssignment& volume, Done done) {
  const JobPtr job = NewJob(plugin, volume, std::move(done));
  csi::wire::NodeUnpublishVolumeRequest request;
  request.set_volume_id(volume.volume_id());
  request.set_target_path(job->target_path());
  Call(job, request, [this, job](const Result<csi::wire::NodeUnpublishVolumeResponse>& response) {
    if (!IsGone(response.status())) return job->done(response.status());
    if (job->node_folder == folder_) return Unstage(job);
    const auto unlink = [link = PathOf(job->volume.id())](FileSystem& files) {
      // A leftover link does no harm, so a failure here must not keep the volume on this node.
      (void)files.Remove(link);
      return Status::Ok();
    };
    RunOnFileLoop(job, unlink, [this, job] { Unstage(job); });
  });
}

void VolumeMounts::Unstage(const JobPtr& job) {
  const auto plugin = job->plugin.lock();
  if (!plugin) return;
  csi::AskNode(plugin, Then([this, job](const Result<bool>& stages) {
                 if (!stages.ok() || !*stages) return job->done(stages.status());
                 csi::wire::NodeUnstageVolumeRequest request;
                 request.set_volume_id(job->volume.volume_id());
                 request.set_staging_target_path(job->staging_path());
                 Call(job, request,
                      [job](const Result<csi::wire::NodeUnstageVolumeResponse>& response) {
                        job->done(IsGone(response.status()) ? Status::Ok() : response.status());
                      });
               }));
}

void VolumeMounts::Close() {
  closed_ = true;
  if (file_loop_) file_loop_->Stop();
  file_loop_.reset();
}

}  // namespace swarm::agent
