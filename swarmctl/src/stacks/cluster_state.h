// What a deployment reads of the cluster before it plans.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "access/checks.h"
#include "constraint/one_off.h"
#include "convert/stack.h"
#include "manager/client.h"
#include "rollout/objects.h"
#include "service/placement.h"
#include "swarm/status.h"

namespace swarm::ctl {

// No object has this version, so a manager checks an update with it and then refuses to store it.
inline constexpr std::uint64_t kImpossibleVersion = access::kCheckVersion;

struct ClusterState {
  pb::ListServicesResponse services;  // of all stacks and of none
  pb::ListNetworksResponse networks;
  std::vector<pb::Secret> secrets;  // empty if the stack can have none, and so are the configs
  std::vector<pb::Config> configs;
  // For each secret in the files, the ID of the version that has its content, if there is one.
  std::set<std::string> same_secrets;
  // The IDs of the stack's jobs and services with a slot that their restart policy does not start
  // again.
  std::set<std::string> given_up;
  // The IDs of its other services that have a slot which is done.
  std::set<std::string> completed;
  // The IDs of its services whose tags mean other images than the last release has noted.
  std::set<std::string> moved_tags;
  // By the IDs of its services: the digests that the last release has noted.
  std::map<std::string, std::string> digests;
  bool pins_tags = false;  // so a service gets a moved tag only on request
  // The stack has encrypted networks, but the network ingress is not encrypted.
  bool has_clear_ingress = false;
  services::ClusterFacts facts;
};

// Stores nothing.
Result<ClusterState> ReadClusterState(Client& client, const convert::Stack& stack, bool keeps_data);

Result<pb::ListServicesResponse> AllServices(Client& client);
// A blank name is an error, because a manager takes a label without a value for any value.
Result<pb::ListServicesResponse> ServicesOf(Client& client, const std::string& stack);

using rollout::IsServiceOf;
using rollout::IsUnanswered;
using rollout::IsVersionConflict;
using rollout::NameOf;
using rollout::OwnerText;
using rollout::StackOf;

}  // namespace swarm::ctl
