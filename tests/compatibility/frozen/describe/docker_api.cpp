// Prints the routes of Docker's API, and all fields of its objects, including those that a running
// node may leave out of its answers.
#include "api.h"
#include "describe.h"
#include "rights/route_rules.h"
#include "swarm/shapes.h"

namespace swarm::frozen {
namespace {

std::string ChildPath(const std::string& path, std::string_view name) {
  return name.empty() ? path : path + "." + std::string(name);
}

// `path` is the object's path in Docker's JSON, and `source` its path in the protobuf message.
void DescribeShape(const std::string& path, const std::string& source,
                   const dockerapi::Shape& shape) {
  for (const dockerapi::Field& field : shape) {
    const std::string name = ChildPath(path, field.json);
    const std::string from = ChildPath(source, field.message);
    DescribeShape(name, from, field.shape);
    if (field.json.empty()) continue;
    Fact("docker ", name, ": is ", from.empty() ? "." : from,
         field.presence == dockerapi::Presence::kAlways ? ", always" : "",
         field.presence == dockerapi::Presence::kHidden ? ", hidden" : "",
         field.missing.empty() ? "" : ", default ", field.missing);
  }
}

}  // namespace

void DescribeRoutes() {
  for (const dockerapi::Route* route : dockerapi::AllRoutes()) {
    const std::string subject =
        "docker " + std::string(route->method) + " " + std::string(route->pattern);
    const access::Role least = dockerapi::LeastRoleFor(*route).value_or(access::Role::kAdmin);
    Fact(subject, ": ", access::RoleName(least));
    const bool on_every_node = route->needs == dockerapi::Needs::kAnyNode;
    if (on_every_node) Fact(subject, ": on every node");
    // A conditional route must not hide the removal of the unconditional route for the same path.
    if (route->applies != nullptr) continue;
    Fact(subject, ": without a condition");
    if (on_every_node) Fact(subject, ": without a condition, on every node");
  }
}

void DescribeDockerObjects() {
  DescribeShape("Swarm", "", dockerapi::kClusterShape);
  DescribeShape("Node", "", dockerapi::kNodeShape);
  DescribeShape("Service", "", dockerapi::kServiceShape);
  DescribeShape("Task", "", dockerapi::kTaskShape);
  DescribeShape("Secret", "", dockerapi::kSecretShape);
  DescribeShape("Config", "", dockerapi::kConfigShape);
  DescribeShape("ClusterVolume", "", dockerapi::kVolumeShape);
}

}  // namespace swarm::frozen
