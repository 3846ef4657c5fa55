// What the leader knows about the cluster's health that is not in the store.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "attachment/paths.h"
#include "conditions/faults.h"
#include "swarm/consensus.h"
#include "swarm/settings.h"
#include "swarm/store.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::controlapi {

struct LeaderFacts {
  enum class Tunnel : unsigned char { kUnknown, kAnswers, kSilent };

  // Returns whether the node answers probes through the overlay tunnel. It does so as long as its
  // tasks are connected to the network, even if its swarmd has stopped.
  Tunnel TunnelTo(const pb::Node& node) const {
    if (!paths->has_tunnels || node.attachments().empty()) return Tunnel::kUnknown;
    const auto answers = [this](const pb::NetworkAttachment& one) {
      return !one.addresses().empty() &&
             paths->answering.contains(one.addresses(0).substr(0, one.addresses(0).find('/')));
    };
    return std::ranges::any_of(node.attachments(), answers) ? Tunnel::kAnswers : Tunnel::kSilent;
  }

  std::string node_id;
  std::string hostname;
  std::string address;  // at which the nodes reach this manager
  bool safe_mode = false;
  std::vector<Member> members = {};
  conditions::Faults own_faults = {};  // see conditions::Registry::OwnFaults
  std::shared_ptr<const attachment::PathReport> paths = std::make_shared<attachment::PathReport>();
};

}  // namespace swarm::controlapi
