#include "manager/resolve.h"

#include <algorithm>
#include <type_traits>
#include <vector>

#include "cli/flags.h"
#include "manager/adapter.h"
#include "output/output.h"
#include "output/words.h"
#include "slots/standbys.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Fewer are more likely a mistake than an id.
constexpr std::size_t kLeastPrefix = 4;
constexpr std::size_t kIdSize = 25;

Status NotFound(const std::string& word, const std::string& text) {
  return {Code::kNotFound, word + " " + Escaped(text) + " not found"};
}

template <class Object>
Status Ambiguous(const std::string& word, const std::string& text,
                 const std::vector<Object>& found) {
  constexpr std::size_t kMostNamed = 5;
  std::string ids;
  for (std::size_t i = 0; i < found.size() && i < kMostNamed; ++i) {
    ids += (i == 0 ? "" : ", ") + found[i].id();
  }
  if (found.size() > kMostNamed) ids += " ...";
  return {Code::kNotFound, word + " " + Escaped(text) + " is ambiguous (" +
                               std::to_string(found.size()) +
                               " matches found)\nhint: use one of these IDs: " + ids};
}

// Asking again would only fail again.
bool IsFinal(const Status& status) {
  return status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded ||
         status.code() == Code::kPermissionDenied || IsLacking(status);
}

// How each kind of object is asked for.
struct NodeKind {
  using Object = pb::Node;
  using GetRequest = pb::GetNodeRequest;
  using ListRequest = pb::ListNodesRequest;
  static constexpr const char* kWord = "node";
  static constexpr auto kGet = pb::Control::kGetNode;
  static constexpr auto kList = pb::Control::kListNodes;
  static void SetId(GetRequest& request, const std::string& id) { request.set_node_id(id); }
  static const Object& One(const auto& response) { return response.node(); }
  static const auto& All(const auto& response) { return response.nodes(); }
};

struct ServiceKind {
  using Object = pb::Service;
  using GetRequest = pb::GetServiceRequest;
  using ListRequest = pb::ListServicesRequest;
  static constexpr const char* kWord = "service";
  static constexpr auto kGet = pb::Control::kGetService;
  static constexpr auto kList = pb::Control::kListServices;
  static void SetId(GetRequest& request, const std::string& id) { request.set_service_id(id); }
  static const Object& One(const auto& response) { return response.service(); }
  static const auto& All(const auto& response) { return response.services(); }
};

struct ClusterKind {
  using Object = pb::Cluster;
  using GetRequest = pb::GetClusterRequest;
  using ListRequest = pb::ListClustersRequest;
  static constexpr const char* kWord = "cluster";
  static constexpr auto kGet = pb::Control::kGetCluster;
  static constexpr auto kList = pb::Control::kListClusters;
  static void SetId(GetRequest& request, const std::string& id) { request.set_cluster_id(id); }
  static const Object& One(const auto& response) { return response.cluster(); }
  static const auto& All(const auto& response) { return response.clusters(); }
};

struct NetworkKind {
  using Object = pb::Network;
  using GetRequest = pb::GetNetworkRequest;
  using ListRequest = pb::ListNetworksRequest;
  static constexpr const char* kWord = "network";
  static constexpr auto kGet = pb::Control::kGetNetwork;
  static constexpr auto kList = pb::Control::kListNetworks;
  static void SetId(GetRequest& request, const std::string& id) { request.set_network_id(id); }
  static const Object& One(const auto& response) { return response.network(); }
  static const auto& All(const auto& response) { return response.networks(); }
};

struct VolumeKind {
  using Object = pb::Volume;
  using GetRequest = pb::GetVolumeRequest;
  using ListRequest = pb::ListVolumesRequest;
  static constexpr const char* kWord = "volume";
  static constexpr auto kGet = pb::Control::kGetVolume;
  static constexpr auto kList = pb::Control::kListVolumes;
  static void SetId(GetRequest& request, const std::string& id) { request.set_volume_id(id); }
  static const Object& One(const auto& response) { return response.volume(); }
  static const auto& All(const auto& response) { return response.volumes(); }
};

struct TaskKind {
  using Object = pb::Task;
  using GetRequest = pb::GetTaskRequest;
  using ListRequest = pb::ListTasksRequest;
  static constexpr const char* kWord = "task";
  static constexpr auto kGet = pb::Control::kGetTask;
  static constexpr auto kList = pb::Control::kListTasks;
  static void SetId(GetRequest& request, const std::string& id) { request.set_task_id(id); }
  static const Object& One(const auto& response) { return response.task(); }
  static const auto& All(const auto& response) { return response.tasks(); }
};

struct SecretKind {
  using Object = pb::Secret;
  using ListRequest = pb::ListSecretsRequest;
  static constexpr const char* kWord = "secret";
  static constexpr auto kList = pb::Control::kListSecrets;
  static const auto& All(const auto& response) { return response.secrets(); }
};

struct ConfigKind {
  using Object = pb::Config;
  using ListRequest = pb::ListConfigsRequest;
  static constexpr const char* kWord = "config";
  static constexpr auto kList = pb::Control::kListConfigs;
  static const auto& All(const auto& response) { return response.configs(); }
};

template <class Kind>
using Found = std::vector<typename Kind::Object>;

template <class Kind>
Result<Found<Kind>> List(Client& client, const typename Kind::ListRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const auto response, client.Call(Kind::kList, request));
  return Found<Kind>(Kind::All(response).begin(), Kind::All(response).end());
}

template <class Kind>
Result<Found<Kind>> ByName(Client& client, const std::string& name) {
  typename Kind::ListRequest request;
  request.mutable_filters()->add_names(name);
  return List<Kind>(client, request);
}

template <class Kind>
Result<Found<Kind>> ByPrefix(Client& client, const std::string& prefix) {
  if (!MayBePrefix(prefix)) return Found<Kind>();
  typename Kind::ListRequest request;
  request.mutable_filters()->add_id_prefixes(prefix);
  return List<Kind>(client, request);
}

std::string NameOf(const pb::Node& node) { return node.description().hostname(); }
template <class Object>
std::string NameOf(const Object& object) {
  return object.spec().annotations().name();
}

// Managers compare names without regard to case, but look them up with it.
template <class Kind>
Result<Found<Kind>> ByNameInAnyCase(Client& client, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(auto all, List<Kind>(client, {}));
  std::vector<std::string> of_stacks;
  std::erase_if(all, [&of_stacks, wanted = ToLower(name)](const auto& o) {
    if (ToLower(NameOf(o)).ends_with("_" + wanted)) of_stacks.push_back(NameOf(o));
    return ToLower(NameOf(o)) != wanted;
  });
  if (!all.empty() || of_stacks.empty() || !std::is_same_v<Kind, ServiceKind>) return all;
  return Status(Code::kNotFound, NotFound(Kind::kWord, name).message() + "\nhint: did you mean " +
                                     Shortened(Join(of_stacks, " or "), 200) + "?");
}

// Names also come from parts of arguments, as in "--secret source=NAME".
template <class Kind>
Status CheckName(const std::string& text) {
  return CheckNotBlank(std::string("the ") + Kind::kWord + "'s name", text);
}

template <class Kind>
Result<typename Kind::Object> Only(Found<Kind> found, const std::string& text) {
  if (found.empty()) return NotFound(Kind::kWord, text);
  if (found.size() > 1) return Ambiguous(Kind::kWord, text, found);
  return std::move(found[0]);
}

template <class Kind>
Result<typename Kind::Object> Find(Client& client, const std::string& text) {
  SWARM_RETURN_IF_ERROR(CheckName<Kind>(text));
  typename Kind::GetRequest get;
  Kind::SetId(get, text);
  const auto got = client.Call(Kind::kGet, get);
  if (got.ok()) return Kind::One(*got);
  if (IsFinal(got.status())) return got.status();
  SWARM_ASSIGN_OR_RETURN(auto found, ByName<Kind>(client, text));
  if (found.empty()) {
    SWARM_ASSIGN_OR_RETURN(found, ByPrefix<Kind>(client, text));
  }
  if constexpr (!std::is_same_v<Kind, TaskKind>) {
    if (found.empty()) {
      SWARM_ASSIGN_OR_RETURN(found, ByNameInAnyCase<Kind>(client, text));
    }
  }
  return Only<Kind>(std::move(found), text);
}

// "web.1", or "web.<node id>" of a global service.
Result<Found<TaskKind>> BySlot(Client& client, const std::string& text) {
  const auto dot = text.rfind('.');
  // An empty slot would match the tasks that have no node yet.
  if (dot == std::string::npos || dot == 0 || dot + 1 == text.size()) return Found<TaskKind>();
  SWARM_ASSIGN_OR_RETURN(const auto services, ByName<ServiceKind>(client, text.substr(0, dot)));
  if (services.empty()) return Found<TaskKind>();
  pb::ListTasksRequest request;
  request.mutable_filters()->add_service_ids(services[0].id());
  SWARM_ASSIGN_OR_RETURN(auto tasks, List<TaskKind>(client, request));
  const std::string slot = text.substr(dot + 1);
  std::erase_if(tasks, [&slot](const pb::Task& task) {
    return (std::to_string(task.slot()) != slot && task.node_id() != slot) ||
           task.desired_state() > pb::COMPLETE;
  });
  // Of a task on a silent node and its standby, only the standby can be reached once it starts.
  const bool has_started = std::ranges::any_of(tasks, [](const pb::Task& task) {
    return slots::IsStandby(task) && task.desired_state() == pb::RUNNING;
  });
  std::erase_if(
      tasks, [has_started](const pb::Task& task) { return slots::IsStandby(task) != has_started; });
  return tasks;
}

template <class Kind>
Result<typename Kind::Object> FindInOneList(Client& client, const std::string& text,
                                            Purpose purpose) {
  SWARM_RETURN_IF_ERROR(CheckName<Kind>(text));
  typename Kind::ListRequest request;
  request.mutable_filters()->add_names(text);
  request.mutable_filters()->add_id_prefixes(text);
  SWARM_ASSIGN_OR_RETURN(auto found, List<Kind>(client, request));
  for (const auto& object : found) {
    if (object.id() == text) return object;
  }
  for (const auto& object : found) {
    if (object.spec().annotations().name() == text) return object;
  }
  if (purpose == Purpose::kChange && !MayBePrefix(text)) {
    std::erase_if(found, [&text](const auto& object) { return object.id().starts_with(text); });
  }
  if (found.empty()) {
    SWARM_ASSIGN_OR_RETURN(found, ByNameInAnyCase<Kind>(client, text));
  }
  return Only<Kind>(std::move(found), text);
}

// Under the executor `docker`, a container has an ID of its own, which `compose ps -q` prints.
std::vector<pb::Task> ByContainerId(Client& client, const std::string& text) {
  constexpr std::size_t kShortId = 12;
  if (text.size() < kShortId || text.find_first_not_of("0123456789abcdef") != text.npos) return {};
  swarmd::v1::ListTasksOfContainerRequest request;
  request.set_id_prefix(text);
  const auto found = client.Call(swarmd::v1::TaskLists::kListTasksOfContainer, request);
  if (!found.ok()) return {};
  return {found->tasks().begin(), found->tasks().end()};
}

}  // namespace

bool MayBePrefix(const std::string& text) {
  const auto of_an_id = [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'); };
  return text.size() >= kLeastPrefix && text.size() < kIdSize &&
         std::all_of(text.begin(), text.end(), of_an_id);
}

Result<pb::Node> FindNode(Client& client, const std::string& text) {
  return Find<NodeKind>(client, text);
}

Result<pb::Service> FindService(Client& client, const std::string& text) {
  return Find<ServiceKind>(client, text);
}

Result<pb::Cluster> FindCluster(Client& client, const std::string& text) {
  return Find<ClusterKind>(client, text);
}

Result<pb::Network> FindNetwork(Client& client, const std::string& text) {
  return Find<NetworkKind>(client, text);
}

Result<pb::Volume> FindVolume(Client& client, const std::string& text) {
  return Find<VolumeKind>(client, text);
}

Result<pb::Task> FindTask(Client& client, const std::string& text) {
  auto task = Find<TaskKind>(client, text);
  if (task.ok() || IsFinal(task.status())) return task;
  SWARM_ASSIGN_OR_RETURN(auto found, BySlot(client, text));
  if (found.empty()) found = ByContainerId(client, text);
  return found.empty() ? task : Only<TaskKind>(std::move(found), text);
}

Result<pb::Secret> FindSecret(Client& client, const std::string& text, Purpose purpose) {
  return FindInOneList<SecretKind>(client, text, purpose);
}

Result<pb::Config> FindConfig(Client& client, const std::string& text, Purpose purpose) {
  return FindInOneList<ConfigKind>(client, text, purpose);
}

}  // namespace swarm::ctl
