// The cluster's state, as a deployment reads it before planning.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "access/checks.h"
#include "convert/stack.h"
#include "manager/client.h"
#include "rollout/objects.h"
#include "service/placement.h"
#include "stacks/network_facts.h"
#include "swarm/status.h"

namespace swarm::ctl {

// No object has this version, so a manager checks an update with it and then refuses to store it.
inline constexpr std::uint64_t kImpossibleVersion = access::kCheckVersion;

Result<bool> SecretHasContent(Client& client, const pb::Secret& stored, const std::string& data);

struct ClusterState {
  pb::ListServicesResponse services;  // all services, whether in a stack or not
  pb::ListNetworksResponse networks;
  NetworkFacts network_facts;
  // `secrets` and `configs` are left empty if the stack cannot have any.
  std::vector<pb::Secret> secrets;
  std::vector<pb::Config> configs;
  // The IDs of the stored secrets that have the same content as a secret in the files.
  std::set<std::string> same_secrets;
  // The IDs of the stack's jobs and services with a slot that the restart policy has given up on.
  std::set<std::string> given_up;
  // The IDs of the stack's replicated services that have a completed slot.
  std::set<std::string> completed;
  std::set<std::string> completed_jobs;  // IDs
  // The IDs of the stack's services whose tags now refer to other images than in the last release.
  std::set<std::string> moved_tags;
  // The digests that the last release recorded, by service ID.
  std::map<std::string, std::string> digests;
  // The number of the first release that ran each digest.
  std::map<std::string, std::uint64_t> first_releases;
  bool pins_tags = false;  // if true, a service keeps its image when the tag moves
  // True if the stack has encrypted networks, but the ingress network is not encrypted.
  bool has_unencrypted_ingress = false;
  services::ClusterFacts facts;
};

// Changes nothing in the cluster. For a rollback, `stack` has only a name.
Result<ClusterState> ReadClusterState(Client& client, const convert::Stack& stack);

Result<pb::ListServicesResponse> AllServices(Client& client);
// Lists the stack's services. A blank `stack` is an error, because a label filter without a value
// would match every stack.
Result<pb::ListServicesResponse> ServicesOf(Client& client, const std::string& stack);

using rollout::IsServiceOf;
using rollout::IsUnanswered;
using rollout::IsVersionConflict;
using rollout::NameOf;
using rollout::OwnerText;

}  // namespace swarm::ctl
