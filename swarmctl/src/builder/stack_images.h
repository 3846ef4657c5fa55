// Gives the services of a stack their images and logins: by a build, from a registry, or as they
// are stored.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

// --build, --no-build, --builder, --resolve-image and --with-registry-auth.
std::vector<FlagSpec> StackImageFlags();

// What a service would run after a build. Zeros stand for the ID and the digest, which only the
// build can tell.
struct PlannedBuild {
  std::string name_in_file;
  std::string name;
  std::string image;    // the name with its digest
  bool loaded = false;  // this service's build is loaded into the cluster under `name`
};
using PlannedBuilds = std::map<std::string, PlannedBuild>;  // by the service's key in the file

class StackImages {
 public:
  // Sets the image, the platforms and the login in the spec of each service of `stack`. That and
  // `run` must outlive the result. `stored` has the stack's services as they are now; their logins
  // and digests are kept where nothing replaces them. A service that is to be built gets its stored
  // image until Build. This also checks that the builds can begin. It asks registries, and writes
  // nothing.
  static Result<StackImages> Plan(Invocation& run, convert::Stack* stack,
                                  const pb::ListServicesResponse& stored);
  StackImages(StackImages&&) noexcept;
  ~StackImages();

  // The services to which Build may give another image.
  PlannedBuilds Builds() const;
  // Builds the images, loads or pushes them, and sets them in the specs.
  Status Build();
  // Call it after the deployment. It removes the loaded builds that the stored services had, and
  // earlier ones, if no rollback needs them any more.
  void RemoveOldBuilds() const;

 private:
  class Impl;
  explicit StackImages(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace swarm::ctl
