// Tests that a database keeps its data through changes and faults, on three managers and a worker.
// The database has two local volumes, and a second service reads one of them. SWARM_SEED=N replays
// one seed, and SWARM_RUNS=N runs N seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>

#include "nodes.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "volume_executor.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_local_volumes, swarm_plugin_task_streams;

namespace swarm::nodes {
namespace {

namespace api = ::swarmd::v1;
using std::chrono::milliseconds;
using std::chrono::seconds;
using EventCounts = std::map<std::string, int>;

constexpr int kManagers = 3;
constexpr int kMachines = 4;

class DatabaseRun {
 public:
  DatabaseRun(std::uint64_t seed, EventCounts& counts) : nodes_(seed, kMachines), counts_(counts) {
    nodes_.UsePlugins(
        "rows", ", {use: task-streams}, {use: local-volumes}",
        {&RowExecutorPlugin(), &swarm_plugin_local_volumes, &swarm_plugin_task_streams});
  }
  ~DatabaseRun() { nodes_.StopAll(); }

  void Begin(bool disposable = false) {
    disposable_ = disposable;
    nodes_.PowerOn(0);
    ASSERT_TRUE(Eventually([&] { return nodes_.ready(0); }));
    const pb::Cluster cluster = Cluster();
    for (int at = 1; at < kMachines; ++at) {
      const auto& tokens = cluster.root_ca().join_tokens();
      nodes_.Configure(at, [token = at < kManagers ? tokens.manager() : tokens.worker()](auto& c) {
        c.join.address = AddressOf(0);
        c.join.token = token;
      });
      nodes_.PowerOn(at);
      ASSERT_TRUE(Eventually([&] { return nodes_.ready(at); }));
    }
    Heal();
  }

  // Makes a change, and injects a fault at a random moment during it.
  void Round() {
    using Event = std::pair<const char*, void (DatabaseRun::*)()>;
    constexpr Event kChanges[] = {{"updates", &DatabaseRun::Update},
                                  {"drains", &DatabaseRun::Drain},
                                  {"new deployments", &DatabaseRun::Redeploy},
                                  {"moves", &DatabaseRun::Move},
                                  {"moves", &DatabaseRun::Move},
                                  {"moves", &DatabaseRun::Move}};
    constexpr Event kFaults[] = {{"crashes", &DatabaseRun::Crash},
                                 {"power cuts", &DatabaseRun::CutPower},
                                 {"partitions", &DatabaseRun::Partition},
                                 {"restarts of swarmd", &DatabaseRun::Restart},
                                 {"killed leaders", &DatabaseRun::KillLeader},
                                 {"killed clients", &DatabaseRun::KillClient},
                                 {"full disks", &DatabaseRun::FillDisk}};
    const int before = database_machine_ = DatabaseMachine();
    target_ = (database_machine_ + 1 + Below(kMachines - 1)) % kMachines;
    const Event change = kChanges[Below(std::size(kChanges))];
    const Event fault = kFaults[Below(std::size(kFaults))];
    SCOPED_TRACE(std::string(change.first) + " with " + fault.first);
    (this->*change.second)();
    const bool moves = move_ != nullptr;
    Pass(milliseconds(Below(5000)));
    (this->*fault.second)();
    Pass(seconds(Below(2) == 0 ? 2 : 30));
    ASSERT_NO_FATAL_FAILURE(Heal());
    ++counts_[change.first];
    ++counts_[fault.first];
    if (moves) ++counts_[DatabaseMachine() == before ? "moves that failed" : "moves that arrived"];
    Check();
  }

  void Drain() { SetAvailability(DatabaseMachine(), pb::NodeSpec::DRAIN); }
  void Pass(Duration time) {
    nodes_.simulation().RunFor(time % seconds(1));
    for (auto left = time / seconds(1); left > 0; --left) {
      rows_.Write();
      nodes_.RunUntil([] { return false; }, seconds(1));
    }
  }
  const RowHosts& rows() const { return rows_; }

 private:
  int Below(std::uint64_t limit) {
    return static_cast<int>(nodes_.simulation().random().Below(limit));
  }
  bool Eventually(const std::function<bool()>& condition) {
    for (int second = 0; second < 180; ++second) {
      if (condition()) return true;
      Pass(seconds(1));
    }
    return false;
  }
  template <class Reply, class Request>
  Result<Reply> Ask(const std::string& method, const Request& request) {
    return nodes_.Ask<Reply>(0, method, request);
  }
  pb::Cluster Cluster() {
    const auto all = Ask<pb::ListClustersResponse>("ListClusters", pb::ListClustersRequest());
    return all.ok() ? all->clusters(0) : pb::Cluster();
  }
  pb::Node NodeAt(int at) {
    pb::ListNodesRequest request;
    request.mutable_filters()->add_names(NameOf(at));
    const auto found = Ask<pb::ListNodesResponse>("ListNodes", request);
    return found.ok() && !found->nodes().empty() ? found->nodes(0) : pb::Node();
  }
  pb::Service Database() {
    pb::ListServicesRequest request;
    request.mutable_filters()->add_names("db");
    const auto found = Ask<pb::ListServicesResponse>("ListServices", request);
    return found.ok() && !found->services().empty() ? found->services(0) : pb::Service();
  }
  Result<std::vector<api::LocalVolume>> StoredCopies() {
    SWARM_ASSIGN_OR_RETURN(const auto all, Ask<pb::ListResourcesResponse>(
                                               "ListResources", pb::ListResourcesRequest()));
    std::vector<api::LocalVolume> out;
    for (const auto& one : all.resources())
      EXPECT_TRUE(one.payload().UnpackTo(&out.emplace_back()));
    return out;
  }
  // Returns the machine on which the database's container runs, or -1.
  int DatabaseMachine() {
    for (int at = 0; at < kMachines; ++at) {
      for (const auto& [id, container] : rows_.hosts[NameOf(at)].running) {
        if (container.writes) return at;
      }
    }
    return -1;
  }

  void Deploy(const std::string& name) {
    pb::CreateServiceRequest request;
    pb::ServiceSpec& spec = *request.mutable_spec();
    spec.mutable_annotations()->set_name(name);
    if (disposable_)
      (*spec.mutable_annotations()->mutable_labels())["swarm.volumes"] = "disposable";
    spec.mutable_replicated()->set_replicas(1);
    spec.mutable_task()->mutable_restart()->set_condition(pb::RestartPolicy::ANY);
    spec.mutable_task()->mutable_restart()->mutable_delay()->set_seconds(1);
    spec.mutable_task()->mutable_container()->set_image("image");
    for (const std::string volume : {"data", "wal"}) {
      pb::Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
      mount.set_type(pb::Mount::VOLUME);
      mount.set_source(volume);
      mount.set_target("/" + volume);
      mount.set_readonly(name != "db");
      if (mount.readonly()) break;
    }
    (void)Ask<pb::CreateServiceResponse>("CreateService", request);
  }
  bool SetAvailability(int at, pb::NodeSpec::Availability availability) {
    const pb::Node node = NodeAt(at);
    if (node.status().state() != pb::NodeStatus::READY) return false;
    if (node.spec().availability() == availability) return true;
    pb::UpdateNodeRequest request;
    request.set_node_id(node.id());
    *request.mutable_node_version() = node.meta().version();
    *request.mutable_spec() = node.spec();
    request.mutable_spec()->set_availability(availability);
    return Ask<pb::UpdateNodeResponse>("UpdateNode", request).ok();
  }

  void Update() {
    const pb::Service service = Database();
    pb::UpdateServiceRequest request;
    request.set_service_id(service.id());
    *request.mutable_service_version() = service.meta().version();
    *request.mutable_spec() = service.spec();
    request.mutable_spec()->mutable_task()->set_force_update(rows_.committed.size());
    (void)Ask<pb::UpdateServiceResponse>("UpdateService", request);
  }
  void Redeploy() {
    pb::RemoveServiceRequest request;
    request.set_service_id(Database().id());
    (void)Ask<pb::RemoveServiceResponse>("RemoveService", request);
    Deploy("db");
  }
  void Move() {
    api::MoveLocalVolumeRequest request;
    request.set_name("data");
    request.set_node_id(NameOf(database_machine_));
    request.set_target_node_id(NodeAt(target_).id());
    client_ = *nodes_.Dial(Below(kManagers));
    move_ = client_->Open("/swarmd.v1.LocalVolumes/MoveLocalVolume", {});
    move_->Send(Payload::Of(request), [](bool) {});
    move_->CloseSend();
    ReadProgress();
  }
  void ReadProgress() {
    move_->Read([this, weak = std::weak_ptr(move_)](const Result<std::optional<Payload>>& read) {
      if (read.ok() && *read && !weak.expired() && move_) ReadProgress();
    });
  }

  int Victim() { return Below(3) == 0 ? target_ : database_machine_; }
  void PowerOff(int at) {
    nodes_.PowerOff(at);
    rows_.hosts[NameOf(at)].running.clear();
  }
  void Crash() { rows_.hosts[NameOf(database_machine_)].running.clear(); }
  void CutPower() { PowerOff(Victim()); }
  void Restart() { nodes_.Terminate(Victim()); }
  void Partition() {
    const int victim = Victim();
    for (int at = 0; at < kMachines; ++at) {
      if (at != victim) nodes_.network().Partition(nodes_.host(victim), nodes_.host(at));
    }
  }
  void KillLeader() {
    for (int at = 0; at < kManagers; ++at) {
      if (NodeAt(at).manager_status().leader()) return PowerOff(at);
    }
  }
  void KillClient() { move_ = nullptr; }
  void FillDisk() { rows_.hosts[NameOf(target_)].full = true; }

  // Returns whether the managers see one running task of each service, and no operation in
  // progress.
  bool IsSettled() {
    const auto copies = StoredCopies();
    const auto tasks = Ask<pb::ListTasksResponse>("ListTasks", pb::ListTasksRequest());
    if (!copies.ok() || !tasks.ok()) return false;
    std::set<std::string> wanted;
    std::set<std::string> running;
    state_.clear();
    for (const pb::Task& task : tasks->tasks()) {
      if (task.desired_state() > pb::RUNNING) continue;
      wanted.insert(task.id());
      state_ += task.status().ShortDebugString() + "\n";
    }
    for (const auto& [name, host] : rows_.hosts) {
      for (const auto& [id, container] : host.running) running.insert(id);
    }
    for (const auto& copy : *copies) state_ += copy.ShortDebugString() + "\n";
    return running.size() == 2 && running == wanted &&
           std::ranges::all_of(*copies, [](const auto& copy) { return copy.operation().empty(); });
  }
  void Heal() {
    nodes_.network().HealAll();
    for (int at = 0; at < kMachines; ++at) nodes_.PowerOn(at);
    for (int at = 0; at < kMachines; ++at) {
      rows_.hosts[NameOf(at)].full = false;
      ASSERT_TRUE(Eventually(
          [&] { return nodes_.ready(at) && SetAvailability(at, pb::NodeSpec::ACTIVE); }));
    }
    Deploy("reader");
    Deploy("db");
    ASSERT_TRUE(Eventually([&] { return IsSettled(); })) << state_;
    KillClient();
  }

  void Check() {
    ASSERT_EQ(rows_.second_writers, 0);
    const auto copies = StoredCopies();
    ASSERT_TRUE(copies.ok()) << copies.status();
    std::map<std::string, std::set<int>> kept;
    int active_copies = 0;
    for (const api::LocalVolume& copy : *copies) {
      const std::string& name = copy.volume().name();
      if (copy.state() == api::LocalVolume::SET_ASIDE) {
        ++counts_["copies set aside"];
        api::LocalVolumeRequest request;
        request.set_name(name);
        request.set_node_id(copy.node_id());
        (void)Ask<api::LocalVolume>("/swarmd.v1.LocalVolumes/RemoveLocalVolume", request);
        continue;
      }
      ++active_copies;
      auto volumes = rows_.hosts[copy.hostname()].volumes;
      kept[name].merge(volumes[name]);
    }
    ASSERT_TRUE(kept["data"] == rows_.committed && kept["wal"] == rows_.committed) << state_;
    ASSERT_EQ(rows_.starts_without_rows, 0) << state_;
    ASSERT_EQ(rows_.diverging_writers, 0);
    ASSERT_EQ(active_copies, 2) << state_;
  }

  RowHosts rows_;
  Nodes nodes_;
  bool disposable_ = false;
  EventCounts& counts_;
  int database_machine_ = 0;
  int target_ = 0;
  std::shared_ptr<Channel> client_;
  std::shared_ptr<ClientStream> move_;
  std::string state_;  // for messages
};

TEST(VolumesSimulationTest, NoSecondWriterAndNoSilentEmptyVolume) {
  constexpr int kRounds = 12;
  constexpr std::uint64_t kEnoughRuns = 12;
  const char* only = std::getenv("SWARM_SEED");
  const char* asked = std::getenv("SWARM_RUNS");
  std::uint64_t runs = std::getenv("SWARM_SOAK") ? 2000 : kEnoughRuns;
#ifdef SWARM_SANITIZE
  runs = 3;
#endif
  if (only || asked) runs = only ? 1 : std::stoull(asked);
  const std::uint64_t first = only ? std::stoull(only) : 1;
  EventCounts counts;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    SCOPED_TRACE("replay with SWARM_SEED=" + std::to_string(seed));
    DatabaseRun run(seed, counts);
    ASSERT_NO_FATAL_FAILURE(run.Begin());
    for (int round = 0; round < kRounds; ++round) ASSERT_NO_FATAL_FAILURE(run.Round());
    counts["started containers"] += run.rows().starts;
  }
  for (const auto& [name, count] : counts) std::cout << name << ": " << count << "\n";
  EXPECT_TRUE(runs < kEnoughRuns || counts.size() == 15) << "an event never happened";
}

TEST(VolumesSimulationTest, DetectsDataLossIfVolumesAreLabelledDisposable) {
  EventCounts counts;
  DatabaseRun run(1, counts);
  ASSERT_NO_FATAL_FAILURE(run.Begin(true));
  const int before = run.rows().starts_without_rows;
  run.Drain();
  run.Pass(seconds(10));
  EXPECT_GT(run.rows().starts_without_rows, before);
}

}  // namespace
}  // namespace swarm::nodes
