#include "defaults/defaults.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <string>

#include "swarm/config_version.h"

namespace swarm::defaults {
namespace {

using Labels = google::protobuf::Map<std::string, std::string>;

std::string_view ValueOf(const Labels& labels, std::string_view key) {
  const auto found = labels.find(std::string(key));
  return found != labels.end() ? std::string_view(found->second) : std::string_view();
}

int DefaultsIn(const Labels& labels) {
  const std::string_view text = ValueOf(labels, kDefaultsLabel);
  const char* end = text.data() + text.size();
  int number = 1;
  return std::from_chars(text.data(), end, number).ptr == end ? std::max(number, 1) : 1;
}

// Reads the older label swarm.version. Unknown values count as defaults 1, because earlier releases
// accepted any text in this label.
int VersionIn(const Labels& labels) {
  const std::string_view text = ValueOf(labels, kConfigVersionLabel);
  if (text == "3") return 3;
  return text == "2" ? 2 : 1;
}

std::shared_ptr<const pb::Cluster> ClusterIn(const Reader& store) {
  const auto clusters = store.Find<pb::Cluster>(By::All());
  return clusters.ok() && !clusters->empty() ? clusters->front() : nullptr;
}

// Returns "" for Docker Engines, and for releases before 0.2.0.
std::string_view ReleaseOf(const pb::Node& node) {
  return ValueOf(node.description().engine().labels(), kAgentVersionLabel);
}

}  // namespace

int DefaultsOf(const pb::Cluster* cluster) {
  if (cluster == nullptr) return 1;
  const Labels& labels = cluster->spec().annotations().labels();
  return std::max(VersionIn(labels), DefaultsIn(labels));
}

int DefaultsOf(const Reader& store) { return DefaultsOf(ClusterIn(store).get()); }

int DefaultsOf(const pb::Node& node) { return DefaultsIn(node.description().engine().labels()); }

void SetInitialDefaults(int version, pb::Cluster* cluster) {
  Labels& labels = *cluster->mutable_spec()->mutable_annotations()->mutable_labels();
  if (version >= 2) labels[std::string(kConfigVersionLabel)] = "2";
  if (version >= 3) labels[std::string(kDefaultsLabel)] = std::to_string(version);
}

// Writes to the node's description, which no client can write. A node label would not be safe,
// because a leading Docker Engine passes on any node label that a client sets.
void SetDefaults(int defaults, pb::Node* node) {
  if (DefaultsOf(*node) == defaults) return;
  Labels& labels = *node->mutable_description()->mutable_engine()->mutable_labels();
  labels[std::string(kDefaultsLabel)] = std::to_string(defaults);
}

bool RequiresImages(const pb::Cluster* cluster) {
  return cluster != nullptr && VersionIn(cluster->spec().annotations().labels()) >= 2;
}

bool ClusterRequiresImages(const Reader& store) { return RequiresImages(ClusterIn(store).get()); }

bool PredatesDefaults(const pb::Node& node) {
  const std::string_view release = ReleaseOf(node);
  return node.description().has_engine() && (release.empty() || release.starts_with("0.2."));
}

Status CheckManagerKnowsDefaults(const pb::Node& node) {
  const bool manager = node.role() == pb::MANAGER || node.spec().desired_role() == pb::MANAGER;
  if (!manager || !PredatesDefaults(node)) return Status::Ok();
  const std::string release(ReleaseOf(node));
  return {
      Code::kFailedPrecondition,
      "manager " + node.description().hostname() +
          (release.empty() ? " is a Docker Engine or an early swarmd" : " runs swarmd " + release) +
          ", which ignores the defaults of version 3 while it is the leader: install swarmd 0.3.0 "
          "or later there, or run `swarmctl node demote " +
          node.id() + "`"};
}

}  // namespace swarm::defaults
