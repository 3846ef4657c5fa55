// What Docker knows of a container and its task does not tell: the image, and what comes from it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "compose_commands/containers.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

// The images that the nodes have for a stack's containers.
class ContainerImages {
 public:
  ContainerImages() = default;
  explicit ContainerImages(swarmd::v1::ListImagesResponse listed) : listed_(std::move(listed)) {}
  // Returns the request whose response the constructor takes.
  static swarmd::v1::ListImagesRequest RequestFor(const std::string& stack,
                                                  const std::vector<ComposeContainer>& containers);

  // Returns an empty image if no node has told of it.
  swarmd::v1::Image Of(const ComposeContainer& container) const;

 private:
  swarmd::v1::ListImagesResponse listed_;
};

// Returns the image as the files name it, without the digest or the build's ID that a deployment
// has added.
std::string WrittenImage(const ComposeContainer& container);

struct ContainerPort {
  pb::PortConfig port;  // its published port is 0 if it is only exposed
  std::string address;  // such as "0.0.0.0"; empty if the port is only exposed
};

// Returns the ports of a running container, sorted by their targets. Every replica has the ports of
// the routing mesh.
std::vector<ContainerPort> PortsOfContainer(const ComposeContainer& container,
                                            const swarmd::v1::ImageDefaults& image = {});
// Returns "0.0.0.0" or "[::1]", as it stands before a port.
std::string HostOfPort(const ContainerPort& port);

}  // namespace swarm::ctl
