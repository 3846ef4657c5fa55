// The implicit requirements of tasks on a node, beyond their constraints: an executor and plugins.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/service.h"
#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

namespace pb = ::docker::swarmkit::v1;

// Whether the node's default executor runs a task's command without its image.
bool IgnoresImages(const pb::Node& node);

// Which nodes have an executor for the tasks of a service.
class ExecutorNeed {
 public:
  enum class Lack : std::uint8_t {
    kNone,
    kExecutor,    // the node lacks the named executor, or would ignore the task's labels
    kImages,      // the default executor would ignore the image
    kPermission,  // the executor's setting `allow` lacks a needed privilege, device or GPUs
  };

  // `service` is null if the task has no service.
  ExecutorNeed(const pb::TaskSpec& spec, const pb::Annotations* service);

  // If empty, the node's default executor runs the task.
  const std::string& name() const { return name_; }
  // Whether a node's default executor must run images. Only a task that names an executor may run
  // without its image.
  bool needs_images() const { return needs_images_; }
  bool has_domain() const { return has_domain_; }
  bool needs_permission() const { return !permissions_.empty(); }
  // Whether some nodes may lack a suitable executor, for reasons other than images.
  bool is_particular() const { return !name_.empty() || needs_swarmd_; }

  Lack LackOn(const pb::Node& node) const;
  // Returns the first of the task's features that the node would ignore, or null.
  const model::Feature* IgnoredOn(const pb::Node& node) const;
  // Returns a text that says what is missing and how to provide it, or "" for kNone.
  std::string Advice(Lack lack) const;

  friend bool operator==(const ExecutorNeed&, const ExecutorNeed&) = default;

 private:
  std::string name_;
  std::vector<std::string> permissions_;  // such as "device:/dev/fuse"
  std::vector<model::Feature> features_;
  std::vector<std::string> offers_;  // such as "runtime:runsc"
  bool needs_swarmd_ = false;
  bool no_network_ = false;
  bool has_domain_ = false;
  bool has_command_ = false;
  bool needs_images_ = false;
};

// Whether the task has a node that has not accepted it yet, and would get that node's default
// executor. The node may have restarted with another default executor since it was chosen.
bool AwaitsDefaultExecutor(const Task& task);

// Returns the name under which nodes list the network's driver among their plugins.
std::string DriverOf(const pb::Network& network);
// Whether a published port or a domain needs the ingress network, which is an overlay network.
bool UsesIngress(const pb::ServiceSpec& spec);
// Returns a text that names the missing plugin and how to provide it. `type` is "Network", "Volume"
// or "Log".
std::string PluginAdvice(std::string_view type, std::string_view name);

}  // namespace swarm::constraint
