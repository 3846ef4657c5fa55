// The cluster's setting for encryption, and the nodes whose tunnel packets this node accepts.
#include <utility>

#include "conditions/node_report.h"
#include "network_report/encryption.h"
#include "overlay.h"
#include "requirements.h"

namespace swarm::network_overlay {

void Overlay::DescribeEncryption() {
  const std::string_view state =
      encrypts_all_ ? network_report::kEncryptionOn : network_report::kEncryptionOff;
  parts_.describe(conditions::NodeFact::kEncryption,
                  encryption_support_.ok() ? std::string(state) : encryption_support_.message());
}

void Overlay::CheckKernelEncrypts() {
  encryption_support_ = CheckEncryption();
  DescribeEncryption();
}

void Overlay::FollowEncryption(bool all) {
  if (std::exchange(encrypts_all_, all) == all && !encryption_failed_) return;
  DescribeEncryption();
  Status set = switch_->EncryptAll(all);
  // Reinstall the networks: behind NAT, encryption changes the tunnels' source address.
  for (auto& [id, network] : networks_) {
    if (!set.ok() || !std::exchange(network.installed, false)) continue;
    set = Install(network);
    // Even if Install has failed, the network is still in the kernel. The next attempt reinstalls
    // only networks that are marked as installed.
    network.installed = true;
  }
  encryption_failed_ = !set.ok();
  if (encryption_failed_) {
    return parts_.log.Error("Overlay traffic is blocked, because its encryption cannot be changed",
                            {{"error", set.message()}});
  }
  parts_.log.Info(all ? "All overlay traffic is encrypted now"
                      : "Only networks with the option `encrypted` are encrypted now");
  // Measure the path MTU again, as the tunnels' overhead has changed. Also save the gossip snapshot
  // (see overlay_snapshot.cpp), because the helper that holds it may have been replaced.
  path_monitor_.reset();
  if (const auto ingress = networks_.find(ingress_); ingress != networks_.end())
    ScheduleRulesUpdate(ingress->second);
  SaveSnapshotSoon();
}

// Makes the tunnel port accept packets only from the peers' nodes and from live members. The
// members' gossip addresses are included, because a Docker Engine with a separate data path may
// send tunnel packets from its gossip address.
void Overlay::AdmitOnlyMembers() {
  if (catching_up_) return;
  std::set<std::string> addresses;
  for (const auto& [name, member] : members_.all()) {
    if (member.alive) addresses.insert(member.address);
  }
  for (const auto& [id, network] : networks_) {
    for (const RemotePeer& peer : network.peers.Owners(members_)) addresses.insert(peer.node);
  }
  if (const Status set = switch_->AdmitOnly(addresses); !set.ok()) {
    parts_.log.Warn("The tunnel port may accept packets from former nodes",
                    {{"error", set.message()}});
  }
}

}  // namespace swarm::network_overlay
