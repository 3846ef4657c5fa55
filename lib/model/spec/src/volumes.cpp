#include "generation/volumes.h"

#include <charconv>
#include <string>

#include "base/cluster_name.h"
#include "conditions/cluster_notes.h"

namespace swarm::generation {
namespace {

constexpr int kFirstEngineWithVolumes = 23;

// Whether every manager is a swarmd. The cluster's label for fast election timing shows this,
// because it is never set while a manager is a Docker Engine.
bool OnlySwarmdManages(const Reader& reader) {
  const auto clusters = reader.Find<pb::Cluster>(By::Name(base::kClusterName));
  if (!clusters.ok() || clusters->empty()) return false;
  return conditions::HasFastElections(*clusters->front());
}

bool IsManager(const pb::Node& node) {
  return node.role() == pb::MANAGER || node.spec().desired_role() == pb::MANAGER;
}

Status Check(const pb::Node& node) {
  const std::string& host = node.description().hostname();
  const std::string name = host.empty() ? node.id() : host + " (" + node.id() + ")";
  const std::string& version = node.description().engine().engine_version();
  if (version.empty()) {
    return {Code::kFailedPrecondition,
            "cluster volumes cannot be changed: manager " + name +
                " has not reported its version yet\ntry again when it is READY"};
  }
  int major = 0;
  const auto parsed = std::from_chars(version.data(), version.data() + version.size(), major);
  // A swarmd without a Docker Engine reports a word instead of a version number.
  if (parsed.ec != std::errc() || major >= kFirstEngineWithVolumes) return Status::Ok();
  return {Code::kFailedPrecondition,
          "cluster volumes cannot be changed: manager " + name + " is a Docker Engine " + version +
              ", which does not know them\nupgrade it to version 23 or later, or demote it"};
}

}  // namespace

Status CheckVolumesMayChange(const Reader& reader, std::string_view self) {
  if (OnlySwarmdManages(reader)) return Status::Ok();
  Status out;
  const Status found = reader.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (node.id() != self && IsManager(node)) out = Check(node);
    return out.ok();
  });
  return found.ok() ? out : found;
}

}  // namespace swarm::generation
