#include "volume_executor.h"

#include <chrono>
#include <iterator>
#include <memory>
#include <sstream>
#include <utility>

#include "swarm/controller_base.h"
#include "swarm/fingerprint.h"
#include "swarm/provides.h"
#include "volumes/store.h"

namespace swarm::nodes {
namespace {

using std::chrono::milliseconds;
using volumes::NodeVolume;

// This is global, because a plugin's factory is a plain function that cannot capture the RowHosts.
RowHosts* all_hosts = nullptr;

// The state of the executor in one swarmd process.
struct RowProcess {
  RowHost& host() const { return all_hosts->hosts[hostname]; }
  Duration UpTo(int millis) const { return random->Between(Duration(), milliseconds(millis)); }
  void Later(Function<void()> fn) { timers.push_back(loop->After(UpTo(100), std::move(fn))); }

  std::string hostname;
  std::shared_ptr<Loop> loop;
  std::unique_ptr<Random> random;
  std::vector<std::unique_ptr<Timer>> timers{};
};

class RowController final : public ControllerBase {
 public:
  RowController(RowProcess& process, const pb::Task& task)
      : ControllerBase(process.loop), process_(process), id_(task.id()) {
    for (const pb::Mount& mount : task.spec().container().mounts()) {
      container_.volumes.push_back(mount.source());
      container_.writes = !mount.readonly();
    }
  }
  Status Update(const pb::Task&) noexcept override { return Status::Ok(); }

 private:
  bool Runs() const { return process_.host().running.contains(id_); }
  void OnPrepare() override { End(StepResult::Ok()); }
  void OnStart() override {
    SetTimer(process_.UpTo(300), [this] {
      if (!Runs()) all_hosts->Start(process_.hostname, id_, container_);
      End(StepResult::Ok());
    });
  }
  void OnWait() override {
    if (!Runs()) return End(StepResult::Failed({Code::kUnknown, "the container has crashed"}));
    SetTimer(milliseconds(500), [this] { OnWait(); });
  }
  void OnShutdown() override {
    SetTimer(process_.UpTo(3000), [this] { OnTerminate(); });
  }
  void OnTerminate() override {
    if (Runs()) all_hosts->Write();
    process_.host().running.erase(id_);
    End(StepResult::Ok());
  }
  void OnRemove() override { Runs() ? OnShutdown() : OnTerminate(); }

  RowProcess& process_;
  const std::string id_;
  RowContainer container_;
};

// The stream of a volume transfer. It is an export if `archive` is not empty, and otherwise an
// import.
class RowStream final : public TaskStream {
 public:
  RowStream(RowProcess& process, std::string name, std::string archive)
      : process_(process),
        name_(std::move(name)),
        archive_(std::move(archive)),
        exports_(!archive_.empty()),
        chunk_size_(archive_.size() / 4 + 1) {}

  void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
    read_ = std::move(done);
    if (exports_ || closed_) AnswerLater();
  }
  void Write(std::string data, Function<void(Status)> done) noexcept override {
    archive_ += data;
    done(Status::Ok());
  }
  void CloseWrite() noexcept override {
    closed_ = true;
    if (!exports_ && read_) AnswerLater();
  }

 private:
  void AnswerLater() {
    timer_ = process_.loop->After(process_.UpTo(200),
                                  [this] { std::exchange(read_, nullptr)(NextChunk()); });
  }
  Result<StreamChunk> NextChunk() {
    StreamChunk chunk;
    if (exports_) {
      chunk.data = archive_.substr(0, chunk_size_);
      archive_.erase(0, chunk_size_);
    } else if (process_.host().full) {
      return Status(Code::kResourceExhausted, "no space left on device");
    } else {
      std::istringstream rows(archive_);
      process_.host().volumes[name_] = {std::istream_iterator<int>(rows), {}};
    }
    chunk.end = chunk.data.empty();
    return chunk;
  }

  RowProcess& process_;
  const std::string name_;
  std::string archive_;
  const bool exports_;
  const std::size_t chunk_size_;
  bool closed_ = false;
  Function<void(Result<StreamChunk>)> read_;
  std::unique_ptr<Timer> timer_;
};

class RowExecutor final : public Provides<Executor>, public volumes::VolumeStore {
 public:
  explicit RowExecutor(InstanceContext& context)
      : process_{dynamic_cast<const ExecutorParameters&>(*context.parameters()).hostname,
                 context.runtime().NewLoop("rows", LoopKind::kShared),
                 context.runtime().NewRandom()} {}
  static Result<std::unique_ptr<RowExecutor>> Create(InstanceContext& context) {
    return std::make_unique<RowExecutor>(context);
  }

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override {
    process_.loop->Stop();
    done();
  }
  void Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept override {
    pb::NodeDescription description;
    description.set_hostname(process_.hostname);
    description.mutable_engine()->set_engine_version("rows");
    done(std::move(description));
  }
  void Configure(const pb::Node&) noexcept override {}
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept override {}
  Result<std::unique_ptr<Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const Dependencies>) noexcept override {
    return std::unique_ptr<Controller>(std::make_unique<RowController>(process_, task));
  }

  // Takes the list now and answers later, so that the list may be stale when it arrives.
  void ListVolumes(bool, Function<void(Result<std::vector<NodeVolume>>)> done) noexcept override {
    std::vector<NodeVolume> list;
    list.reserve(process_.host().volumes.size());
    for (const auto& [name, rows] : process_.host().volumes) list.push_back(*Inspect(name));
    process_.Later([list, done = std::move(done)]() mutable { done(list); });
  }
  void InspectVolume(std::string name, bool,
                     Function<void(Result<NodeVolume>)> done) noexcept override {
    process_.Later([this, name, done = std::move(done)]() mutable { done(Inspect(name)); });
  }
  void CreateVolume(NodeVolume volume, Function<void(Status)> done) noexcept override {
    process_.host().volumes.try_emplace(volume.name());
    done(Status::Ok());
  }
  void RemoveVolume(std::string name, Function<void(Status)> done) noexcept override {
    process_.Later([this, name, done = std::move(done)]() mutable {
      process_.host().volumes.erase(name);
      done(Status::Ok());
    });
  }
  void ExportVolume(std::string name, StreamOpened opened) noexcept override {
    if (const auto found = Inspect(name); !found.ok()) return opened(found.status());
    std::string archive = " ";
    for (const int row : process_.host().volumes[name]) archive += std::to_string(row) + " ";
    opened(std::unique_ptr<TaskStream>(std::make_unique<RowStream>(process_, name, archive)));
  }
  void ImportVolume(NodeVolume volume, StreamOpened opened) noexcept override {
    opened(std::unique_ptr<TaskStream>(std::make_unique<RowStream>(process_, volume.name(), "")));
  }

 private:
  Result<NodeVolume> Inspect(const std::string& name) const {
    const auto found = process_.host().volumes.find(name);
    if (found == process_.host().volumes.end()) return Status(Code::kNotFound, "no such volume");
    NodeVolume volume;
    volume.set_name(name);
    volume.mutable_created_at()->set_seconds(1);
    volume.mutable_size()->set_entries(found->second.size());
    return volume;
  }

  RowProcess process_;
};

}  // namespace

RowHosts::RowHosts() { all_hosts = this; }
RowHosts::~RowHosts() { all_hosts = nullptr; }

void RowHosts::Start(const std::string& hostname, const std::string& task_id,
                     const RowContainer& started) {
  ++starts;
  for (const auto& [name, host] : hosts) {
    for (const auto& [id, other] : host.running) {
      if (other.writes && started.writes) ++(name == hostname ? second_writers : diverging_writers);
    }
  }
  for (const std::string& volume : started.volumes) {
    if (hosts[hostname].volumes[volume] != committed) ++starts_without_rows;
  }
  hosts[hostname].running[task_id] = started;
  Write();
}

void RowHosts::Write() {
  for (auto& [name, host] : hosts) {
    for (const auto& [id, container] : host.running) {
      if (!container.writes) continue;
      const int row = static_cast<int>(committed.size());
      committed.insert(row);
      for (const std::string& volume : container.volumes) host.volumes[volume].insert(row);
    }
  }
}

const PluginDescriptor& RowExecutorPlugin() {
  static constexpr UnitDescriptor kUnit = UnitOf<RowExecutor>(Scope::kInstance);
  static const PluginDescriptor kPlugin = {SWARM_PLUGIN_HEADER,
                                           "executor-rows",
                                           kSdkVersion,
                                           "Writes rows",
                                           Maturity::kStable,
                                           nullptr,
                                           0,
                                           &kUnit,
                                           1};
  return kPlugin;
}

}  // namespace swarm::nodes
