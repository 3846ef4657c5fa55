#include "service/labels.h"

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
    {"swarm.check-ports", kService, kFlag},
    {"swarm.may-complete", kService, kFlag},
    {"swarm.may-start-unhealthy", kService, kFlag},
    {"swarm.volumes", kService, kValue, "local-volumes"},
    {"swarm.volumes.near", kService, kValue, "local-volumes"},
    {"swarm.machine", kService, kValue, "local-volumes"},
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
    {"swarm.silence-timeout", kElsewhere, kValue},
    {"swarm.certificate", kElsewhere, kValue},

    {"swarm.image-updates.tried", kService},
    {"swarm.mount:", kService},
    {"swarm.run-of", kService},
    {"swarm.executors"},
    {"swarm.expects:"},
    {"swarm.unavailable"},
    {"swarm.unavailable."},
    {"swarm.condition."},
    {"swarm.local-volumes"},
    {"swarm.runs"},
    {"swarm.csi-node-id"},
    {"swarm.slot-volumes"},
    {"swarm.borrowed-volumes"},
    {"swarm.external-task"},
    {"swarm.boot-id"},
    {"swarm.restarts"},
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
    {"swarm.network.given-up"},
    {"swarm.network.faults"},
    {"swarm.network.tried"},
    {"swarm.network.problem."},
    {"swarm.overlay"},
    {"swarm.overlay.address"},
    {"swarm.project-file"},
    {"swarm.version-of"},
    {"swarm.version-deployed"},
    {"swarm.defaults"},
    {"swarm.version"},
    {"swarm.raft.timing"},
};

}  // namespace

std::span<const OwnLabel> OwnLabels() { return kOwnLabels; }

}  // namespace swarm::services
