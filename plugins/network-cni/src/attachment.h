// One interface of a task on one network, set up by calling the configuration's plugins in order.
#pragma once

#include <string>
#include <vector>

#include "configuration.h"
#include "programs.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::network_cni {

namespace pb = ::docker::swarmkit::v1;

// Holds everything that CHECK and DEL need later, and so is stored on disk.
struct Attachment {
  std::string interface;
  Configuration configuration;  // as it was when the task was connected
  Json capabilities;            // arguments for plugins that can use them: {"portMappings": [...]}
  Json result;                  // the result of ADD, or null if ADD has not succeeded
};

Json ToJson(const Attachment& attachment);
Result<Attachment> ReadAttachment(const Json& json);

// Whether any of the configuration's plugins declares the capability.
bool HasCapability(const Configuration& configuration, const std::string& capability);

// Runs a CNI command (ADD, CHECK or DEL) on each plugin of an attachment.
// Threading: [blocking].
class Attacher {
 public:
  // `network_namespace` is a path, or empty if the namespace is gone.
  Attacher(const Programs& programs, std::string container, std::string network_namespace)
      : programs_(programs),
        container_(std::move(container)),
        network_namespace_(std::move(network_namespace)) {}

  Status Add(Attachment* attachment) const;
  // Runs CHECK. Succeeds without running it if the configuration allows no checks.
  Status Check(const Attachment& attachment) const;
  // Continues after an error, and returns the first error.
  Status Delete(const Attachment& attachment) const;

 private:
  ProgramCall CallOf(const char* command, const Attachment& attachment) const {
    return {command, container_, network_namespace_, attachment.interface};
  }

  const Programs& programs_;
  const std::string container_;
  const std::string network_namespace_;
};

// Returns the address with its prefix length, preferring IPv4, or "" if the network assigned none.
std::string AddressOf(const Attachment& attachment);
// Returns the /etc/resolv.conf that the networks ask for, or "" if they return no DNS settings.
std::string ResolvConfOf(const std::vector<Attachment>& attachments);

}  // namespace swarm::network_cni
