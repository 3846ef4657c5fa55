// The images of a node, as executors see them. The plugin `images` provides this role.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/function.h"
#include "swarm/status.h"
#include "swarmkit/v1/types.pb.h"

namespace swarm::images {

// The defaults that an image sets for its containers.
struct ImageConfig {
  std::vector<std::string> entrypoint;
  std::vector<std::string> cmd;
  std::vector<std::string> env;  // "NAME=value"
  std::string user;
  std::string working_dir;
  std::vector<std::string> volumes;  // sorted
  std::string stop_signal;
  std::map<std::string, std::string> labels;
  std::optional<::docker::swarmkit::v1::HealthConfig> healthcheck;
  std::vector<std::string> exposed_ports = {};  // such as "80/tcp"
};

struct UnpackedImage {
  std::string id;  // the digest of its configuration, which engines show as an image's ID
  ImageConfig config;
  // Absolute paths of folders, the base layer first. Whiteouts are in the form that overlayfs
  // reads.
  std::vector<std::string> layers;
  std::string manifest = {};  // the manifest's digest
};

struct ImageRequest {
  std::string task_id;        // this task gets a lease, which keeps the image until Release
  std::string image;          // as the service names it
  std::string registry_auth;  // from the service's PullOptions; may be empty
};

// Adds advice to the error of a task that cannot get the digest that its service is pinned to.
inline Status WithPinAdvice(const Status& failure, const std::string& service) {
  return {failure.code(),
          failure.message() +
              "; the service needs the digest that it was deployed with. To run the image that its "
              "tag now points to, use `swarmctl service update --pull " +
              service + "`"};
}

// The error of a task whose node lacks the image, and whose service forbids a pull.
inline Status MayNotPull(const std::string& image) {
  return {Code::kNotFound, "this node has no image " + image +
                               ", and the service's pull_policy forbids a pull; load the image "
                               "with `swarmctl image load`"};
}

// Threading: [any]. No call blocks; callbacks may run on any thread.
class Images {
 public:
  static constexpr const char* kRole = "images/1";

  virtual ~Images() = default;
  // Gets the image from this node, its registry or another node, and unpacks it. `progress` gets
  // short texts for the task's status, at most about one a second. Destroy the returned object to
  // cancel; a callback that already runs may finish. The task's lease survives a restart of the
  // node, and a task with a lease gets the same image again.
  virtual std::shared_ptr<void> Acquire(ImageRequest request, Function<void(std::string)> progress,
                                        Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // Tells the leader that the task runs the image with this manifest, in case the task started
  // before the leader pinned its tag. Keep the returned object while the task runs.
  virtual std::shared_ptr<void> Adopt(const ImageRequest& /*request*/,
                                      const std::string& /*manifest*/) noexcept {
    return nullptr;
  }
  // Returns the VOLUMEs of the image that the task has leased, or else of the image with this
  // manifest. Returns nothing if the node has neither.
  virtual std::optional<std::vector<std::string>> VolumesOf(
      const std::string& /*task_id*/, const std::string& /*manifest*/) const noexcept {
    return std::nullopt;
  }
  // Ends the task's lease, if it has one, so that its image can be garbage collected.
  virtual void Release(std::string_view task_id) noexcept = 0;
};

}  // namespace swarm::images
