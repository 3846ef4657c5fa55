// One interface of a task on one network: the plugins of its configuration, called in their order.
#pragma once

#include <string>
#include <vector>

#include "configuration.h"
#include "programs.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::network_cni {

namespace pb = ::docker::swarmkit::v1;

// All that later calls need, so it is stored.
struct Attachment {
  std::string interface;
  Configuration configuration;  // as it was when the task was connected
  Json capabilities;            // arguments for plugins that can use them: {"portMappings": [...]}
  Json result;                  // of ADD; null: it has not ended well
};

Json ToJson(const Attachment& attachment);
Result<Attachment> ReadAttachment(const Json& json);

// Whether one of the plugins says that it can use these arguments.
bool HasCapability(const Configuration& configuration, const std::string& capability);

// Threading: [blocking].
class Attacher {
 public:
  // `network_namespace`: path; empty: it is gone.
  Attacher(const Programs& programs, std::string container, std::string network_namespace)
      : programs_(programs),
        container_(std::move(container)),
        network_namespace_(std::move(network_namespace)) {}

  Status Add(Attachment* attachment) const;
  // OK as well if the configuration allows no checks.
  Status Check(const Attachment& attachment) const;
  // Goes on after an error, and returns the first.
  Status Delete(const Attachment& attachment) const;

 private:
  ProgramCall CallOf(const char* command, const Attachment& attachment) const {
    return {command, container_, network_namespace_, attachment.interface};
  }

  const Programs& programs_;
  const std::string container_;
  const std::string network_namespace_;
};

// With prefix length, IPv4 if there is one; empty if the network gave none.
std::string AddressOf(const Attachment& attachment);
// What the networks want in /etc/resolv.conf; empty if they say nothing of it.
std::string ResolvConfOf(const std::vector<Attachment>& attachments);

}  // namespace swarm::network_cni
