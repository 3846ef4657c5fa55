// Renders the store's objects as JSON for the page. Lists are paginated, so that the responses stay
// small in large clusters. Nothing is shown or counted that the caller may not see.
// Threading: pure functions.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "census.h"
#include "http/message.h"
#include "kit/caller.h"
#include "responses.h"
#include "swarm/consensus.h"
#include "swarm/status.h"
#include "swarm/store.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "task_order.h"

namespace swarm::webview {

struct Range {
  std::string search;  // in lower case; matched against names and images
  std::size_t offset = 0;
  std::size_t limit = 50;
};
// Fails with InvalidArgument if `offset` or `limit` is not a number.
Result<Range> RangeOf(const http::ServerRequest& request);

// The leader's notices about each service's local volumes, such as "a task waits for its data".
// Keyed by service ID.
using NoticesByService = std::unordered_map<std::string, std::vector<swarmd::v1::VolumeNotice>>;
// The messages of one ListLocalVolumes stream. Together they are the list of volumes.
using VolumeParts = std::vector<std::shared_ptr<const swarmd::v1::ListLocalVolumesResponse>>;

// The cluster at one moment, and the caller who views it.
struct Snapshot {
  const View& view;
  const Census& census;
  const access::Caller& caller;
  LeaderInfo leader = {};
  std::vector<Member> managers = {};
  const NoticesByService* notices = nullptr;
};

// A task belongs to its service's current stack, as in the access checks of RPC calls.
bool SeesTask(const access::Caller& caller, const View& view, const Task& task);
// These return null also if the caller may not see the object.
std::shared_ptr<const pb::Service> FindService(const Snapshot& cluster, const std::string& id);
TaskPtr FindTask(const Snapshot& cluster, const std::string& id);
// Returns the service's health, taking the notices about its volumes into account.
task_counts::Verdict VerdictOn(const Snapshot& cluster, const pb::Service& service);
// Returns "web.1", or "agent.HOSTNAME" for a task of a global service.
std::string ShortName(const View& view, const Task& task);

// Returns the summary at the top of the page.
Json Overview(const Snapshot& cluster);

// Each list has "total" and "items". Objects with problems come first.
Json Stacks(const Snapshot& cluster, const Range& range);
// An empty `stack` stands for all services.
Json Services(const Snapshot& cluster, std::string_view stack, const Range& range);
Json Nodes(const Snapshot& cluster, const Range& range);
Json Networks(const Snapshot& cluster, const Range& range);
// `parts` must contain only volumes that the caller may see. `service` (a name) and `node_id`
// filter the list unless they are empty. The result also has "warnings".
Json Volumes(const VolumeParts& parts, std::string_view service, std::string_view node_id,
             const Range& range);
// The caller must be allowed to see the service of `tasks`.
Json TasksOfService(const Snapshot& cluster, const OrderedTasks& tasks, const Range& range);
Json TasksOfNode(const Snapshot& cluster, const std::string& id, const Range& range);

Json Describe(const Snapshot& cluster, const pb::Service& service);
Json Describe(const Snapshot& cluster, const pb::Node& node);
Json Describe(const Snapshot& cluster, const Task& task);
// Returns the service's current and previous specification. Viewers get no values of environment
// variables. Nobody gets the registry login, or a previous specification from a stack that they may
// not see.
Json Definition(const Snapshot& cluster, const pb::Service& service);

}  // namespace swarm::webview
