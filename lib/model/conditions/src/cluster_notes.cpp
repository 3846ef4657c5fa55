#include "conditions/cluster_notes.h"

#include <fmt/core.h>

#include "label_table.h"

namespace swarm::conditions {
namespace {

constexpr std::string_view kFastTiming = "fast";
constexpr std::string_view kMigratedVersion = "2";
constexpr std::string_view kMigratedDefaults = "3";
// Some clusters have this version in place of both values above.
constexpr std::string_view kCombinedVersion = "3";

const std::string& ClusterValue(const pb::Cluster& cluster, Label label) {
  return LabelValue(cluster.spec().annotations().labels(), LabelKey(label));
}

void SetClusterValue(Label label, std::string_view value, pb::Cluster* cluster) {
  PutLabel(LabelKey(label), value,
           cluster->mutable_spec()->mutable_annotations()->mutable_labels());
}

}  // namespace

bool HasFastElections(const pb::Cluster& cluster) {
  return ClusterValue(cluster, Label::kTiming) == kFastTiming;
}

void SetFastElections(bool fast, pb::Cluster* cluster) {
  SetClusterValue(Label::kTiming, fast ? kFastTiming : "compatible", cluster);
}

bool IsMigrated(const pb::Cluster& cluster) {
  return ClusterValue(cluster, Label::kVersion) == kMigratedVersion &&
         ClusterValue(cluster, Label::kDefaults) == kMigratedDefaults;
}

void MarkMigrated(pb::Cluster* cluster) {
  SetClusterValue(Label::kVersion, kMigratedVersion, cluster);
  SetClusterValue(Label::kDefaults, kMigratedDefaults, cluster);
}

void MarkMigrated(pb::Node* node) {
  PutLabel(LabelKey(Label::kDefaults), kMigratedDefaults,
           node->mutable_description()->mutable_engine()->mutable_labels());
}

bool RanUnlabelledProcesses(const pb::Cluster& cluster) {
  const std::string& version = ClusterValue(cluster, Label::kVersion);
  return version != kMigratedVersion && version != kCombinedVersion;
}

bool IgnoredImageUpdates(const pb::Cluster& cluster) {
  return ClusterValue(cluster, Label::kDefaults) != kMigratedDefaults &&
         ClusterValue(cluster, Label::kVersion) != kCombinedVersion;
}

Status KeepNotes(const pb::Cluster& stored, pb::Cluster* cluster) {
  const std::string_view timing = LabelKey(Label::kTiming);
  const bool changes_timing =
      cluster->spec().annotations().labels().contains(timing) &&
      ClusterValue(*cluster, Label::kTiming) != ClusterValue(stored, Label::kTiming);
  for (const Label label : {Label::kTiming, Label::kVersion, Label::kDefaults})
    SetClusterValue(label, ClusterValue(stored, label), cluster);
  if (!changes_timing) return Status::Ok();
  return {Code::kInvalidArgument,
          fmt::format("the label {} is maintained by the managers: leave it unchanged, or omit it",
                      timing)};
}

}  // namespace swarm::conditions
