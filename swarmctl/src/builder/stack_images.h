// Sets the image and the registry login of each service of a stack. The image is built, resolved in
// a registry, or kept from the stored service.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "builder/cluster_tags.h"
#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

// The flags that say when images are built, pulled and pushed.
std::vector<FlagSpec> StackImageFlags();

// The image that a service would run after a build. The ID and the digest are zeros, because they
// are known only after the build.
struct PlannedBuild {
  std::string name_in_file;
  std::string name;
  std::string image;    // the name with its digest
  bool loaded = false;  // whether the build is loaded into the cluster under `name`
};
using PlannedBuilds = std::map<std::string, PlannedBuild>;  // by the service's key in the file

class StackImages {
 public:
  // Sets the image, the platforms and the login in the spec of each service of `stack`. `stack` and
  // `run` must outlive the result. `stored` has the stack's current services; their logins and
  // digests are kept unless something replaces them. A service that is to take the newest image of
  // its tag gets a `renewal`. A service that is to be built keeps its stored image until Build is
  // called. Plan also checks that the builds can start. It queries registries, but changes nothing.
  static Result<StackImages> Plan(Invocation& run, convert::Stack* stack,
                                  const pb::ListServicesResponse& stored, ClusterTags tags);
  static Result<StackImages> Plan(Invocation& run, convert::Stack* stack,
                                  const pb::ListServicesResponse& stored) {
    return Plan(run, stack, stored, ClusterTags::Read(run, *stack));
  }
  StackImages(StackImages&&) noexcept;
  ~StackImages();

  // Returns the services whose image Build may change.
  PlannedBuilds Builds() const;
  // Builds the images, loads or pushes them, and sets them in the specs.
  Status Build();
  // Like Build, but for one command. As in Compose, that replaces an image for later deployments
  // only if a build was asked for. Also removes the builds that it supersedes.
  Status BuildForOneOff();
  // Removes the loaded builds that the stored services used, and earlier builds, unless a rollback
  // needs them. Call it after the deployment.
  void RemoveOldBuilds() const;
  // Removes the loaded builds that Build has superseded, unless a service or a rollback needs them.
  void RemoveUndeployedBuilds() const;

 private:
  class Impl;
  explicit StackImages(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace swarm::ctl
