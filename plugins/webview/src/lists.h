// What the page shows of the store, as JSON. Lists come a part at a time, so that large clusters
// cost no more, and nothing is shown or counted that the caller may not see.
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
  std::string search;  // in lower case; of names and images
  std::size_t offset = 0;
  std::size_t limit = 50;
};
// InvalidArgument if a number is none.
Result<Range> RangeOf(const http::ServerRequest& request);

// By the service's ID.
using NoticesByService = std::unordered_map<std::string, std::vector<swarmd::v1::VolumeNotice>>;
using VolumeParts = std::vector<std::shared_ptr<const swarmd::v1::ListLocalVolumesResponse>>;

// The cluster at one moment, and who looks at it.
struct Snapshot {
  const View& view;
  const Census& census;
  const access::Caller& caller;
  LeaderInfo leader = {};
  std::vector<Member> managers = {};
  const NoticesByService* notices = nullptr;
};

// Empty if the object belongs to no stack.
std::string_view StackOf(const pb::Annotations& annotations);
// A task is in the stack that its service is in now, as for the rpc table.
bool SeesTask(const access::Caller& caller, const View& view, const Task& task);
// These return null also if the caller may not see the object.
std::shared_ptr<const pb::Service> FindService(const Snapshot& cluster, const std::string& id);
TaskPtr FindTask(const Snapshot& cluster, const std::string& id);
// With the notices about its volumes.
task_counts::Verdict VerdictOn(const Snapshot& cluster, const pb::Service& service);
// "web.1", or for a global service "agent.HOSTNAME".
std::string ShortName(const View& view, const Task& task);

// What the top of the page shows.
Json Overview(const Snapshot& cluster);

// Each has "total" and "items", and what is in trouble comes first.
Json Stacks(const Snapshot& cluster, const Range& range);
// An empty `stack` stands for all services.
Json Services(const Snapshot& cluster, std::string_view stack, const Range& range);
Json Nodes(const Snapshot& cluster, const Range& range);
Json Networks(const Snapshot& cluster, const Range& range);
// `parts` has only what the caller may see. The name of a `service` and a `node_id` narrow the list
// unless they are empty. It also has "warnings".
Json Volumes(const VolumeParts& parts, std::string_view service, std::string_view node_id,
             const Range& range);
// The caller must be allowed to see the service of `tasks`.
Json TasksOfService(const Snapshot& cluster, const OrderedTasks& tasks, const Range& range);
Json TasksOfNode(const Snapshot& cluster, const std::string& id, const Range& range);

Json Describe(const Snapshot& cluster, const pb::Service& service);
Json Describe(const Snapshot& cluster, const pb::Node& node);
Json Describe(const Snapshot& cluster, const Task& task);
// The service's current and previous specification. A viewer gets no values of variables, and
// nobody gets the registry login, or a specification from the service's time in another's stack.
Json Definition(const Snapshot& cluster, const pb::Service& service);

}  // namespace swarm::webview
