// Measures what usage reports cost a real manager. Simulated workers join it over TLS, each with
// its own connection, and pretend to run tasks. The manager's CPU time and memory are measured
// while the workers only send heartbeats, and again while they also send reports.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "../../support/calls.h"
#include "../../support/process_usage.h"
#include "rpc/network.h"
#include "swarmd/v1/usage.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/dispatcher.pb.h"

namespace swarm::bench {
namespace {

namespace api = ::swarmd::v1;
using namespace std::chrono_literals;
using Steady = std::chrono::steady_clock;

// The default interval of both heartbeats and usage reports.
constexpr auto kPeriod = 5s;
constexpr int kTasksPerService = 50;

Payload FirstMessage(ClientStream& stream) {
  std::promise<Result<std::optional<Payload>>> answer;
  stream.Read(
      [&answer](Result<std::optional<Payload>> read) { answer.set_value(std::move(read)); });
  return answer.get_future().get().value().value();
}

struct Worker {
  std::string id;
  std::shared_ptr<Channel> channel;
  std::shared_ptr<ClientStream> session;
  std::string session_id;
  std::vector<std::string> tasks;
  std::shared_ptr<ClientStream> reports;
  Payload report;
};

// Any error exits the program with its message.
class Cluster {
 public:
  Cluster(const std::string& socket, std::string address, std::size_t nodes)
      : control_(network_->Dial("unix://" + socket, {}).value()),
        address_(std::move(address)),
        workers_(nodes),
        sender_([this](const std::stop_token& stop) { SendPeriodically(stop); }) {}

  void Join() {
    const auto clusters =
        Call<pb::ListClustersResponse>(*control_, "Control/ListClusters", pb::ListClustersRequest())
            .value();
    const pb::RootCA& root = clusters.clusters(0).root_ca();
    const auto authority = network_->Dial(address_, {}).value();
    for (Worker& worker : workers_) {
      const Admitted admitted =
          Admit(*authority, root.join_tokens().worker(), root.ca_cert()).value();
      worker.id = admitted.node_id;
      DialOptions options;
      options.server_name = "swarm-manager";
      options.credentials = admitted.credentials;
      worker.channel = network_->Dial(address_, std::move(options)).value();
      pb::SessionRequest session;
      session.mutable_description()->set_hostname(worker.id);
      worker.session = worker.channel->Open("/docker.swarmkit.v1.Dispatcher/Session", {});
      worker.session->Send(Payload::Of(std::move(session)), [](bool) {});
      worker.session->CloseSend();
      worker.session_id =
          FirstMessage(*worker.session).As<pb::SessionMessage>().value()->session_id();
      ++joined_;
    }
  }

  void RunTasks(int count) {
    for (int made = 0; made < count; made += kTasksPerService) {
      pb::CreateServiceRequest create;
      pb::ServiceSpec& spec = *create.mutable_spec();
      spec.mutable_annotations()->set_name("s" + std::to_string(made));
      spec.mutable_task()->mutable_container()->set_image("any");
      spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
      spec.mutable_replicated()->set_replicas(
          static_cast<std::uint64_t>(std::min(kTasksPerService, count - made)));
      Call<pb::CreateServiceResponse>(*control_, "Control/CreateService", std::move(create))
          .value();
    }
    std::map<std::string, std::vector<std::string>> by_node;
    for (int assigned = 0; assigned < count; std::this_thread::sleep_for(1s)) {
      by_node.clear();
      assigned = 0;
      const auto all =
          Call<pb::ListTasksResponse>(*control_, "Control/ListTasks", pb::ListTasksRequest())
              .value();
      for (const pb::Task& task : all.tasks()) {
        by_node[task.node_id()].push_back(task.id());
        assigned += task.node_id().empty() ? 0 : 1;
      }
    }
    for (Worker& worker : workers_) {
      worker.tasks = std::move(by_node[worker.id]);
      pb::UpdateTaskStatusRequest running;
      running.set_session_id(worker.session_id);
      for (const std::string& id : worker.tasks) {
        auto* update = running.add_updates();
        update->set_task_id(id);
        update->mutable_status()->set_state(pb::RUNNING);
      }
      Call<pb::UpdateTaskStatusResponse>(*worker.channel, "Dispatcher/UpdateTaskStatus", running)
          .value();
    }
  }

  // Returns the bytes of one round of reports.
  std::size_t BeginReports() {
    std::size_t bytes = 0;
    for (Worker& worker : workers_) {
      worker.reports = worker.channel->Open("/swarmd.v1.UsageReports/Report", {});
      FirstMessage(*worker.reports);
      worker.report = Payload::FromBytes(ReportOf(worker).SerializeAsString());
      bytes += worker.report.ByteSize();
    }
    reporting_ = true;
    return bytes;
  }

  api::GetUsageResponse GetServiceUsage() {
    api::GetUsageRequest request;
    request.set_services(true);
    return Call<api::GetUsageResponse>(*control_, "/swarmd.v1.Usage/GetUsage", request).value();
  }

 private:
  static api::UsageReport ReportOf(const Worker& worker) {
    constexpr std::uint64_t kLarge = 123'456'789'012;
    api::UsageReport report;
    report.mutable_machine()->set_cpus(3.5);
    report.mutable_machine()->set_memory_bytes(kLarge);
    for (const std::string& id : worker.tasks) {
      api::UsageReport::Task* task = report.add_tasks();
      task->set_id(id);
      task->mutable_usage()->set_cpus(0.05);
      task->mutable_usage()->set_memory_bytes(kLarge / 1000);
      task->mutable_counters()->set_cpu_nanoseconds(kLarge);
      task->mutable_counters()->set_processes(12);
      task->mutable_counters()->set_network_received_bytes(kLarge);
      task->mutable_counters()->set_network_sent_bytes(kLarge);
      task->mutable_counters()->set_disk_read_bytes(kLarge);
      task->mutable_counters()->set_disk_written_bytes(kLarge);
    }
    return report;
  }

  // The workers take turns, evenly spread over the period.
  void SendPeriodically(const std::stop_token& stop) {
    const auto step = Duration(kPeriod) / std::ssize(workers_);
    auto next = Steady::now();
    for (std::size_t i = 0; !stop.stop_requested(); i = (i + 1) % workers_.size()) {
      std::this_thread::sleep_until(next += step);
      if (i >= joined_) continue;
      const Worker& worker = workers_[i];
      pb::HeartbeatRequest heartbeat;
      heartbeat.set_session_id(worker.session_id);
      worker.channel->Call("/docker.swarmkit.v1.Dispatcher/Heartbeat", {},
                           Payload::Of(std::move(heartbeat)), [](const Result<Payload>&) {});
      if (reporting_) worker.reports->Send(worker.report, [](bool) {});
    }
  }

  const std::unique_ptr<Network> network_ = rpc::MakeNetwork({});
  const std::shared_ptr<Channel> control_;
  const std::string address_;
  std::vector<Worker> workers_;
  std::atomic<std::size_t> joined_ = 0;
  std::atomic<bool> reporting_ = false;
  std::jthread sender_;
};

void Measure(const char* what, pid_t pid, int seconds) {
  // Let the manager finish the work of the previous step first.
  std::this_thread::sleep_for(2 * kPeriod);
  const double before = CpuSeconds(pid);
  std::this_thread::sleep_for(std::chrono::seconds(seconds));
  const double used = CpuSeconds(pid) - before;
  std::printf("%-24s %5.2f%% of a processor, %.1f MB resident\n", what, used / seconds * 100,
              Megabytes(pid, "VmRSS"));
}

int Run(const std::vector<std::string>& arguments) {
  const auto number = [&arguments](std::size_t i) { return std::atoi(arguments[i].c_str()); };
  if (arguments.size() != 6 || number(3) <= 0 || number(4) <= 0 || number(5) <= 0) {
    std::fputs("usage: usage-bench SOCKET HOST:PORT PID NODES TASKS SECONDS\n", stderr);
    return 2;
  }
  const pid_t pid = number(2);
  Cluster cluster(arguments[0], arguments[1], static_cast<std::size_t>(number(3)));
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  cluster.Join();
  std::puts("the workers have joined");
  cluster.RunTasks(number(4));
  std::puts("their tasks run");
  Measure("heartbeats only", pid, number(5));
  const auto bytes = static_cast<double>(cluster.BeginReports());
  Measure("heartbeats and reports", pid, number(5));

  const auto began = Steady::now();
  const api::GetUsageResponse usage = cluster.GetServiceUsage();
  const std::chrono::duration<double, std::milli> took = Steady::now() - began;
  int measured = 0;
  for (const api::ServiceUsage& service : usage.services()) {
    measured += static_cast<int>(service.measured_tasks());
  }
  std::printf(
      "%d tasks are measured; reports are %.0f kB/s; the sums of %d services take %.0f ms\n",
      measured, bytes / 1000 / kPeriod.count(), usage.services_size(), took.count());
  return measured == number(4) ? 0 : 1;
}

}  // namespace
}  // namespace swarm::bench

int main(int argc, char** argv) { return swarm::bench::Run({argv + 1, argv + argc}); }
