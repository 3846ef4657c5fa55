#include "service/labels.h"

#include <algorithm>
#include <iterator>

namespace swarm::services {
namespace {

using enum OwnLabel::Place;
using enum OwnLabel::Kind;

constexpr OwnLabel kOwnLabels[] = {
    {"swarm.executor", kService | kContainer, kValue},
    {"swarm.privileged", kService | kContainer, kValue},
    {"swarm.devices", kService | kContainer, kValue},
    {"swarm.gpus", kService | kContainer, kValue},
    {"swarm.docker-socket", kService | kContainer, kValue},
    {"swarm.publish-address", kService | kContainer, kValue},
    {"swarm.network-mode", kContainer, kValue},
    {"swarm.domain", kService | kContainer, kValue, "gateway"},
    {"swarm.domain.password", kService | kContainer, kValue, "gateway"},
    {"swarm.domain.allow", kService | kContainer, kValue, "gateway"},
    {"swarm.domain.protect", kService | kContainer, kValue, "gateway"},
    {"swarm.domain.redirect", kService | kContainer, kValue, "gateway"},
    {"swarm.domain.strip-prefix", kService | kContainer, kFlag, "gateway"},
    {"swarm.domain.compress", kService | kContainer, kFlag, "gateway"},
    {"swarm.domain.rate-limit", kService | kContainer, kValue, "gateway"},
    {"swarm.domain.sticky", kService | kContainer, kFlag, "gateway"},
    {"swarm.domain.grpc", kService | kContainer, kFlag, "gateway"},
    {"swarm.domain.own-challenges", kService | kContainer, kFlag, "gateway"},
    {"swarm.domain.header.", kService | kContainer, kValue, "gateway"},
    {"swarm.check-ports", kService, kFlag},
    {"swarm.may-complete", kService, kFlag},
    {"swarm.may-start-unhealthy", kService, kFlag},
    {"swarm.volumes", kService, kValue, "local-volumes"},
    {"swarm.volumes.near", kService, kValue, "local-volumes"},
    {"swarm.machine", kService, kValue, "local-volumes"},
    {"swarm.project-node", kService, kValue, "local-volumes"},
    {"swarm.backup", kService, kFlag, "backup"},
    {"swarm.backup.schedule", kService, kValue, "backup"},
    {"swarm.backup.keep", kService, kValue, "backup"},
    {"swarm.backup.max-pause", kService, kValue, "backup"},
    {"swarm.backup.dump", kService, kValue, "backup"},
    {"swarm.backup.dump-path", kService, kValue, "backup"},
    {"swarm.backup.check", kService, kValue, "backup"},
    {"swarm.backup.check-timeout", kService, kValue, "backup"},
    {"swarm.schedule", kService, kValue, "schedules"},
    {"swarm.schedule.zone", kService, kValue, "schedules"},
    {"swarm.schedule.overlap", kService, kValue, "schedules"},
    {"swarm.schedule.missed", kService, kValue, "schedules"},
    {"swarm.schedule.on-deploy", kService, kFlag, "schedules"},
    {"swarm.rebalance", kService, kFlag, "rebalancer"},
    {"swarm.autoscale.min", kService, kValue, "autoscaler"},
    {"swarm.autoscale.max", kService, kValue, "autoscaler"},
    {"swarm.autoscale.cpu", kService, kValue, "autoscaler"},
    {"swarm.autoscale.memory", kService, kValue, "autoscaler"},
    {"swarm.autoscale.query", kService, kValue, "autoscaler"},
    {"swarm.autoscale.target", kService, kValue, "autoscaler"},
    {"swarm.autoscale.cooldown", kService, kValue, "autoscaler"},
    {"swarm.image-updates", kService, kFlag, "image-updates"},
    {"swarm.engine-host", kNode, kFlag, "engine-pool"},
    {"swarm.drain", kNode, kValue},
    {"swarm.replace-machine", kNode, kValue},
    {"swarm.silence-timeout", kElsewhere, kValue},
    {"swarm.encrypt", kElsewhere, kValue},
    {"swarm.certificate", kElsewhere, kValue},

    {"swarm.image-updates.tried", kService},
    {"swarm.executor.migrated", kService},
    {"swarm.mount:", kService},
    {"swarm.run-of", kService},
    {"swarm.pre-start", kContainer},
    {"swarm.executors"},
    {"swarm.expects:"},
    {"swarm.strict-writer"},
    {"swarm.unavailable"},
    {"swarm.unavailable."},
    {"swarm.condition."},
    {"swarm.logged."},
    {"swarm.local-volumes"},
    {"swarm.runs"},
    {"swarm.csi-node-id"},
    {"swarm.slot-volumes"},
    {"swarm.borrowed-volumes"},
    {"swarm.external-task"},
    {"swarm.boot-id"},
    {"swarm.restarts"},
    {"swarm.hostname"},
    {"swarm.standby-for"},
    {"swarm.needs-end-of"},
    {"swarm.shutting-down"},
    {"swarm.slot.service"},
    {"swarm.slot.number"},
    {"swarm.slot.target"},
    {"swarm.agent-version"},
    {"swarm.plugins"},
    {"swarm.images"},
    {"swarm.allow."},
    {"swarm.network.members"},
    {"swarm.network.alone"},
    {"swarm.network.data-path"},
    {"swarm.network.encryption"},
    {"swarm.network.failing-ports"},
    {"swarm.network.given-up"},
    {"swarm.network.faults"},
    {"swarm.network.tried"},
    {"swarm.network.problem."},
    {"swarm.overlay"},
    {"swarm.overlay.address"},
    {"swarm.stored-in"},
    {"swarm.project-file", kPayload},
    {"swarm.version-of", kPayload},
    {"swarm.version-deployed", kPayload},
    {"swarm.defaults"},
    {"swarm.version"},
    {"swarm.raft.timing"},
};

constexpr DerivedLabel kDerivedLabels[] = {
    {.label = "swarm.privileged", .compose_key = "privileged"},
    {.label = "swarm.devices", .compose_key = "devices"},
    {.label = "swarm.gpus", .compose_key = "gpus"},
    {.label = "swarm.network-mode", .compose_key = "network_mode"},
    {.label = "swarm.publish-address", .compose_key = "ports.host_ip"},
    {.label = "swarm.may-complete",
     .compose_key = "restart",
     .when_set = "a task that exits with code 0 is not restarted",
     .when_removed = "the restart policy also applies to exit code 0"},
    {.label = "swarm.project-node",
     .compose_key = "placement",
     .when_set = "on the project's node {}",
     .when_removed = "no longer tied to the project's node"},
    {.label = "swarm.may-start-unhealthy"},
    {.label = "com.docker.stack.image"},
    {.label = "com.docker.stack.namespace"},
};

}  // namespace

std::span<const OwnLabel> OwnLabels() { return kOwnLabels; }

const DerivedLabel* FindDerivedLabel(std::string_view label) {
  const DerivedLabel* found = std::ranges::find(kDerivedLabels, label, &DerivedLabel::label);
  return found == std::end(kDerivedLabels) ? nullptr : found;
}

bool IsInternalLabel(std::string_view label) {
  if (const DerivedLabel* derived = FindDerivedLabel(label)) return derived->compose_key.empty();
  return std::ranges::any_of(kOwnLabels, [label](const OwnLabel& own) {
    return own.kind == kWritten && own.places != kElsewhere && CoversLabel(own.key, label);
  });
}

}  // namespace swarm::services
