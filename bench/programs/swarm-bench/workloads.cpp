#include "workloads.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "etcd_api.pb.h"
#include "load_generator.h"

namespace swarm::bench {
namespace {

using SteadyNow = std::chrono::steady_clock;
constexpr auto kPatience = std::chrono::minutes(10);

double Seconds(SteadyNow::duration d) { return std::chrono::duration<double>(d).count(); }

pb::CreateServiceRequest ServiceRequest(const WorkloadOptions& options, const std::string& name,
                                        std::uint64_t replicas) {
  pb::CreateServiceRequest request;
  auto* spec = request.mutable_spec();
  spec->mutable_annotations()->set_name(name);
  auto* container = spec->mutable_task()->mutable_container();
  container->set_image(options.image);
  for (const auto& arg : options.args) container->add_args(arg);
  for (const auto& constraint : options.constraints) {
    spec->mutable_task()->mutable_placement()->add_constraints(constraint);
  }
  spec->mutable_replicated()->set_replicas(replicas);
  return request;
}

// Connections that have made a call: the first one's cost is not that of the others.
Status ConnectClients(LoadGenerator& clients, const TargetSpec& target, int count) {
  SWARM_RETURN_IF_ERROR(clients.Connect(target, count));
  return clients.Run(
      "/docker.swarmkit.v1.Control/ListClusters", count,
      [](int) { return pb::ListClustersRequest().SerializeAsString(); },
      [](int, const std::string&) { return Status::Ok(); });
}

Status RemoveAll(const TargetSpec& target, const std::vector<std::string>& ids) {
  LoadGenerator clients;
  SWARM_RETURN_IF_ERROR(ConnectClients(clients, target, 16));
  return clients.Run(
      "/docker.swarmkit.v1.Control/RemoveService", static_cast<int>(ids.size()),
      [&](int i) {
        pb::RemoveServiceRequest request;
        request.set_service_id(ids[static_cast<std::size_t>(i)]);
        return request.SerializeAsString();
      },
      [](int, const std::string&) { return Status::Ok(); });
}

Result<std::shared_ptr<const pb::ListTasksResponse>> TasksOf(
    Client& client, const std::vector<std::string>& services) {
  pb::ListTasksRequest request;
  request.mutable_filters()->mutable_service_ids()->Add(services.begin(), services.end());
  return client.Call<pb::ListTasksResponse>("/docker.swarmkit.v1.Control/ListTasks", request);
}

// Waits until `count` tasks of the services are at `state` (or until none is left, for count 0).
Status AwaitTasks(Client& client, const std::vector<std::string>& services, int count,
                  pb::TaskState state, std::chrono::milliseconds poll) {
  const auto limit = SteadyNow::now() + kPatience;
  while (SteadyNow::now() < limit) {
    SWARM_ASSIGN_OR_RETURN(const auto list, TasksOf(client, services));
    if (count == 0 && list->tasks().empty()) return Status::Ok();
    const auto reached =
        std::count_if(list->tasks().begin(), list->tasks().end(), [&](const auto& t) {
          return t.status().state() >= state && t.status().state() <= pb::RUNNING;
        });
    if (count > 0 && reached >= count) return Status::Ok();
    std::this_thread::sleep_for(poll);
  }
  return {Code::kDeadlineExceeded,
          "tasks of service " + services.front() + " did not get there in 10 minutes"};
}

// A service of `count` tasks at the state; its id.
Result<std::string> MakeTasks(Client& client, const WorkloadOptions& options) {
  const auto request = ServiceRequest(options, "bench-" + options.round_name,
                                      static_cast<std::uint64_t>(options.count));
  SWARM_ASSIGN_OR_RETURN(
      const auto reply,
      client.Call<pb::CreateServiceResponse>("/docker.swarmkit.v1.Control/CreateService", request));
  SWARM_RETURN_IF_ERROR(
      AwaitTasks(client, {reply->service().id()}, options.count, options.state, options.poll));
  return reply->service().id();
}

Status RemoveTasks(const TargetSpec& target, Client& client, const std::string& id) {
  SWARM_RETURN_IF_ERROR(RemoveAll(target, {id}));
  return AwaitTasks(client, {id}, 0, pb::NEW, std::chrono::milliseconds(20));
}

}  // namespace

Result<double> CreateRate(Network& network, const TargetSpec& target,
                          const WorkloadOptions& options) {
  std::vector<std::string> ids(static_cast<std::size_t>(options.count));
  LoadGenerator clients;
  SWARM_RETURN_IF_ERROR(ConnectClients(clients, target, options.clients));
  const auto begin = SteadyNow::now();
  SWARM_RETURN_IF_ERROR(clients.Run(
      "/docker.swarmkit.v1.Control/CreateService", options.count,
      [&](int i) {
        return ServiceRequest(options, "bench-" + options.round_name + "-" + std::to_string(i),
                              options.replicas)
            .SerializeAsString();
      },
      [&](int i, const std::string& reply) -> Status {
        pb::CreateServiceResponse created;
        if (!created.ParseFromString(reply)) return {Code::kInternal, "the reply is malformed"};
        ids[static_cast<std::size_t>(i)] = created.service().id();
        return Status::Ok();
      }));
  const double rate = options.count / Seconds(SteadyNow::now() - begin);
  SWARM_RETURN_IF_ERROR(RemoveAll(target, ids));
  // Else this target would still remove tasks while the next one is measured.
  Client client(network, target);
  SWARM_RETURN_IF_ERROR(client.status());
  SWARM_RETURN_IF_ERROR(AwaitTasks(client, ids, 0, pb::NEW, std::chrono::milliseconds(100)));
  return rate;
}

Result<double> EtcdPutRate(const TargetSpec& target, const WorkloadOptions& options) {
  const auto put = [&options](int i) {
    const std::string name = "bench-" + options.round_name + "-" + std::to_string(i);
    pb::Service service;
    service.set_id(name);
    *service.mutable_spec() = ServiceRequest(options, name, options.replicas).spec();
    etcd::api::PutRequest request;
    request.set_key("/swarm-bench/" + name);
    request.set_value(service.SerializeAsString());
    return request.SerializeAsString();
  };
  const auto take = [](int, const std::string&) { return Status::Ok(); };
  LoadGenerator clients;
  SWARM_RETURN_IF_ERROR(clients.Connect(target, options.clients));
  SWARM_RETURN_IF_ERROR(clients.Run("/etcdserverpb.KV/Put", options.clients, put, take));
  const auto begin = SteadyNow::now();
  SWARM_RETURN_IF_ERROR(clients.Run("/etcdserverpb.KV/Put", options.count, put, take));
  const double rate = options.count / Seconds(SteadyNow::now() - begin);
  etcd::api::DeleteRangeRequest all;
  all.set_key("/swarm-bench/");
  all.set_range_end("/swarm-bench0");
  SWARM_RETURN_IF_ERROR(clients.Run(
      "/etcdserverpb.KV/DeleteRange", 1, [&all](int) { return all.SerializeAsString(); }, take));
  return rate;
}

Result<double> TaskRate(Network& network, const TargetSpec& target,
                        const WorkloadOptions& options) {
  Client client(network, target);
  const auto begin = SteadyNow::now();
  SWARM_ASSIGN_OR_RETURN(const std::string id, MakeTasks(client, options));
  const double rate = options.count / Seconds(SteadyNow::now() - begin);
  SWARM_RETURN_IF_ERROR(RemoveTasks(target, client, id));
  return rate;
}

Result<double> ListMillis(Network& network, const TargetSpec& target,
                          const WorkloadOptions& options) {
  Client client(network, target);
  SWARM_ASSIGN_OR_RETURN(const std::string id, MakeTasks(client, options));
  // During the first calls, the scheduler may still be writing why the tasks wait.
  std::vector<double> millis(21);
  for (double& one : millis) {
    const auto begin = SteadyNow::now();
    SWARM_ASSIGN_OR_RETURN(const auto list, TasksOf(client, {id}));
    one = Seconds(SteadyNow::now() - begin) * 1000;
    if (list->tasks_size() < options.count) {
      return Status(Code::kInternal, target.name + ": ListTasks returned too few tasks");
    }
  }
  SWARM_RETURN_IF_ERROR(RemoveTasks(target, client, id));
  std::ranges::sort(millis);
  return millis[millis.size() / 2];
}

Result<double> TaskMemory::Round(WorkloadOptions options) {
  if (target_.pid == 0) {
    return Status(Code::kInvalidArgument,
                  "target " + target_.name + ": add pid=N to measure the server's memory");
  }
  // Each answer names every task and takes memory too.
  options.poll = std::chrono::seconds(1);
  if (services_.empty()) {
    // The first tasks bring what the server needs for any: buffers for answers and snapshots.
    WorkloadOptions first = options;
    first.round_name += "-first";
    SWARM_ASSIGN_OR_RETURN(services_.emplace_back(), MakeTasks(client_, first));
  }
  SWARM_ASSIGN_OR_RETURN(const auto before, ResidentBytes(target_.pid));
  SWARM_ASSIGN_OR_RETURN(services_.emplace_back(), MakeTasks(client_, options));
  SWARM_ASSIGN_OR_RETURN(const auto after, ResidentBytes(target_.pid));
  return (static_cast<double>(after) - static_cast<double>(before)) / options.count;
}

Status TaskMemory::Finish() {
  for (const std::string& id : std::exchange(services_, {})) {
    SWARM_RETURN_IF_ERROR(RemoveTasks(target_, client_, id));
  }
  return Status::Ok();
}

}  // namespace swarm::bench
