#include "volume_calls.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>

#include "conditions/task_status.h"
#include "swarm/bind.h"
#include "volumes/file_operation.h"
#include "worker.h"

namespace swarm::agent {
namespace {

using volumes::VolumeStore;
using Asked = NodeVolumeRequest;

// Calls on a hung network share never finish, so their number is limited.
constexpr std::size_t kMaxVolumeCalls = 256;

bool AsksFor(const Asked& request, auto... actions) {
  return ((request.action() == actions) || ...);
}
bool ChangesVolume(const Asked& r) {
  return AsksFor(r, Asked::CREATE, Asked::REMOVE, Asked::IMPORT);
}
bool Exchanges(const Asked& r) { return AsksFor(r, Asked::EXCHANGE, Asked::EXCHANGE_PART); }
bool ChangesFiles(const Asked& r) { return AsksFor(r, Asked::PATCH) || Exchanges(r); }
bool TakesSnapshot(const Asked& r) { return AsksFor(r, Asked::SNAPSHOT, Asked::INDEX); }
// Whether the helper program swarm-volume performs the action.
bool IsFileOperation(const Asked& r) {
  return TakesSnapshot(r) || ChangesFiles(r) ||
         AsksFor(r, Asked::CHANGES, Asked::CHECKSUM, Asked::READ, Asked::EXCHANGE_CHECK,
                 Asked::COPIED);
}

// Returns the action's past participle for messages, or "" if it may run beside any other action.
std::string ParticipleOf(const Asked& request) {
  if (!request.snapshot_id().empty()) return "";
  if (request.action() == Asked::CREATE) return "created";
  if (request.action() == Asked::REMOVE) return "removed";
  if (request.action() == Asked::IMPORT) return "imported";
  return request.action() == Asked::EXPORT ? "exported" : "";
}

// Describes two volumes of the same name, which exist because earlier releases kept the volumes of
// a node's executors apart.
std::string DuplicateVolumeText(const NodeVolume& first, const NodeVolume& second) {
  const auto place = [](const NodeVolume& volume) {
    return volume.executor() + (volume.path().empty() ? "" : " (" + volume.path() + ")");
  };
  return "the executors " + place(first) + " and " + place(second) +
         " each have a volume of this name; on the node, remove the volume that is not needed";
}

Status VolumeError(const NodeVolume& volume, std::string_view why) {
  return {Code::kFailedPrecondition, fmt::format("volume {}: {}", volume.name(), why)};
}

Async<Result<NodeVolume>> InspectIn(const NamedStore& store, std::string name, bool measure) {
  const Future<Result<NodeVolume>> inspected;
  store.store->InspectVolume(std::move(name), measure, inspected.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(NodeVolume volume, co_await inspected);
  volume.set_executor(store.executor);
  co_return volume;
}

}  // namespace

struct VolumeCalls::Call : std::enable_shared_from_this<Call> {
  NodeVolumeRequest request;
  std::vector<NodeVolume> found;
  const NamedStore* store = nullptr;
  std::set<std::string> paused;  // IDs of tasks
  std::unique_ptr<TaskStream> stream;
  bool reading = false;
  bool committing = false;  // the call changes the volume even if the leader disconnects
};

// The call's stream as the caller sees it. The call ends with the stream's last chunk.
class VolumeCalls::Transfer final : public TaskStream {
 public:
  Transfer(VolumeCalls& calls, Call& call) : calls_(calls), call_(call.weak_from_this()) {}

  // Ends the call, unless it is committing. An import may then be switching to its new files, so
  // the call goes on and keeps its volume locked against tasks.
  ~Transfer() override {
    const auto call = call_.lock();
    if (!call) return;
    if (!call->committing) {
      call->stream.reset();
      calls_.scope_.loop()->Post(Bind(call_, [&calls = calls_, &own = *call] { calls.End(own); }));
    } else if (!call->reading) {
      Read([](const Result<StreamChunk>&) {});
    }
  }

  void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
    const auto call = call_.lock();
    if (!call) return done(Closed());
    call->reading = true;
    auto read = [&calls = calls_, &own = *call,
                 done = std::move(done)](Result<StreamChunk> chunk) mutable {
      own.reading = false;
      if (TakesSnapshot(own.request)) {
        calls.ReleaseTasks(own);
        // All processes of the snapshot may have been killed while the writers were paused.
        if (!chunk.ok())
          own.store->store->OpenFileOperation({volumes::helper::Sweep()}, [](const auto&) {});
      }
      if (!chunk.ok() || chunk->end) calls.End(own);
      done(std::move(chunk));
    };
    call->stream->Read(Bind(calls_.scope_.loop(), call_, std::move(read)));
  }

  void Write(std::string data, Function<void(Status)> done) noexcept override {
    const auto call = call_.lock();
    if (!call) return done(Closed());
    call->stream->Write(std::move(data), std::move(done));
  }

  void CloseWrite() noexcept override {
    const auto call = call_.lock();
    if (!call || !(ChangesVolume(call->request) || ChangesFiles(call->request))) return;
    call->committing = true;
    call->stream->CloseWrite();
  }

 private:
  static Status Closed() { return {Code::kAborted, "the transfer has ended"}; }

  VolumeCalls& calls_;  // exists while the call does
  const std::weak_ptr<Call> call_;
};

void VolumeCalls::Serve(const NodeVolumeRequest& request, Answered done) {
  if (const Status refusal = CheckRequest(request); !refusal.ok()) return done(refusal);
  Call& call = *calls_.emplace_back(std::make_shared<Call>());
  call.request = request;
  scope_.Spawn(Perform(call), [this, &call, done = std::move(done)](Answer answer) mutable {
    if (!call.stream) End(call);
    done(std::move(answer));
  });
}

void VolumeCalls::Close() {
  scope_.Close();
  calls_.clear();
}

Status VolumeCalls::CheckRequest(const NodeVolumeRequest& request) const {
  if (stores_.empty()) return {Code::kUnimplemented, "no executor of the node has local volumes"};
  if (request.action() == Asked::UNKNOWN || !Asked::Action_IsValid(request.action())) {
    return {Code::kUnimplemented,
            "the node's swarmd is too old for this operation: upgrade swarmd there"};
  }
  if (request.action() != Asked::LIST && calls_.size() >= kMaxVolumeCalls) {
    return {Code::kResourceExhausted, fmt::format("the node works on {} requests about volumes, "
                                                  "which is its limit; try again later",
                                                  kMaxVolumeCalls)};
  }
  if (ParticipleOf(request).empty()) return Status::Ok();
  for (const auto& call : calls_) {
    const NodeVolumeRequest& other = call->request;
    if (other.volume().name() != request.volume().name() || ParticipleOf(other).empty()) continue;
    if (!ChangesVolume(request) && !ChangesVolume(other)) continue;
    return {Code::kFailedPrecondition,
            fmt::format("volume {} is being {}; try again when that has finished",
                        other.volume().name(), ParticipleOf(other))};
  }
  return Status::Ok();
}

Status VolumeCalls::CheckUnused(const NodeVolume& volume) const {
  const std::string task = users_->UserOf(volume);
  if (task.empty() && !volume.in_use()) return Status::Ok();
  return {Code::kFailedPrecondition,
          fmt::format("volume {} is in use by {}; try again when that has finished", volume.name(),
                      task.empty() ? "a container of the node's Docker Engine" : "task " + task),
          Cause::kInUse};
}

template <class Method, class Argument>
Async<VolumeCalls::Answer> VolumeCalls::Open(Call& call, Method method, Argument argument) {
  const Future<Result<std::unique_ptr<TaskStream>>> opened;
  (call.store->store->*method)(std::move(argument), opened.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(call.stream, co_await opened);
  co_return VolumeAnswer{.stream = std::make_unique<Transfer>(*this, call)};
}

Async<VolumeCalls::Answer> VolumeCalls::Perform(Call& call) {
  const NodeVolumeRequest& request = call.request;
  const std::string& name = request.volume().name();
  if (!IsFileOperation(request) && !request.snapshot_id().empty())
    co_return co_await ReadSnapshot(call);
  if (AsksFor(request, Asked::LIST, Asked::PROBE)) co_return co_await List(call);
  LockAgainstTasks(call, request.volume());
  if (IsFileOperation(request)) co_return co_await OperateOnFiles(call);

  const Result<NodeVolume> volume = co_await Find(call, name);
  if (volume.status().code() == Code::kNotFound && ChangesVolume(request)) {
    if (request.action() == Asked::REMOVE) co_return VolumeAnswer();
    co_return co_await CreateOrImport(call);
  }
  if (!volume.ok()) co_return volume.status();
  if (request.action() == Asked::MEASURE) co_return VolumeAnswer{.volumes = {Describe(*volume)}};
  const bool creates = request.action() == Asked::CREATE;
  const bool imports = request.action() == Asked::IMPORT;
  if (creates && request.volume().kind() == NodeVolume::FOLDER)
    co_return co_await CreateOrImport(call);
  if (creates || (imports && !request.replace()))
    co_return Status(Code::kAlreadyExists, fmt::format("volume {} already exists", name));
  if (ChangesVolume(request) || request.unused()) SWARM_CO_RETURN_IF_ERROR(CheckUnused(*volume));
  // Lock again with the volume as it was found, because the request may not have named its slot.
  LockAgainstTasks(call, *volume);
  if (imports) co_return co_await Open(call, &VolumeStore::ImportVolume, request.volume());
  if (request.action() == Asked::EXPORT)
    co_return co_await Open(call, &VolumeStore::ExportVolume, volume->name());
  const Future<Status> removed;
  call.store->store->RemoveVolume(volume->name(), removed.Callback());
  SWARM_CO_RETURN_IF_ERROR(co_await removed);
  co_return VolumeAnswer();
}

std::map<std::string, NodeVolume> VolumeCalls::VolumesBeingImported() const {
  std::map<std::string, NodeVolume> out;
  for (const auto& call : calls_) {
    if (call->request.action() != Asked::IMPORT) continue;
    (out[call->request.volume().name()] = call->request.volume()).set_incoming(true);
  }
  return out;
}

Async<VolumeCalls::Answer> VolumeCalls::List(Call& call) {
  // A volume whose import finishes during the listing may be in no executor's list.
  auto incoming = VolumesBeingImported();
  std::map<std::string, NodeVolume> by_name;
  if (call.request.action() == Asked::LIST) {
    const Future<VolumeLists> listed;
    ListStores(stores_, call.request.fresh_sizes(), scope_.loop(), call.weak_from_this(),
               listed.Callback());
    for (const VolumeLists lists = co_await listed; const auto& list : lists) {
      if (!list.ok()) co_return list.status();
      for (const NodeVolume& volume : *list) {
        const auto [first, is_new] = by_name.try_emplace(volume.name(), volume);
        if (!is_new && first->second.kind() != NodeVolume::FOLDER)
          first->second.set_warning(DuplicateVolumeText(first->second, volume));
      }
    }
  }
  by_name.merge(incoming);
  by_name.merge(VolumesBeingImported());
  for (const std::string& path : call.request.folders())
    by_name.emplace(path, PreexistingFolder(path));
  std::vector<NodeVolume> all;
  all.reserve(by_name.size());
  for (auto& [name, volume] : by_name) all.push_back(Describe(std::move(volume)));
  const Future<std::vector<NodeVolume>> probed;
  ProbeVolumes(stores_, std::move(all), scope_.loop(), call.weak_from_this(), probed.Callback());
  all = co_await probed;
  std::ranges::sort(all, {}, &NodeVolume::name);
  co_return VolumeAnswer{.volumes = std::move(all)};
}

Async<Result<NodeVolume>> VolumeCalls::Find(Call& call, const std::string& name) {
  const NodeVolumeRequest& request = call.request;
  const bool copies = IsFileOperation(request) || AsksFor(request, Asked::EXPORT, Asked::IMPORT);
  for (auto store = stores_.begin(); store != stores_.end(); ++store) {
    Result<NodeVolume> volume = co_await InspectIn(*store, name, AsksFor(request, Asked::MEASURE));
    if (volume.status().code() == Code::kNotFound) continue;
    call.store = &*store;
    // If two executors have the name, a copy of the wrong volume would pass for the real data.
    while (volume.ok() && copies && ++store != stores_.end()) {
      const Result<NodeVolume> other = co_await InspectIn(*store, volume->name(), false);
      if (other.ok() && other->path() != volume->path())
        co_return VolumeError(*volume, DuplicateVolumeText(*volume, *other));
    }
    co_return volume;
  }
  co_return Status(Code::kNotFound, fmt::format("volume {} not found", name));
}

Async<VolumeCalls::Answer> VolumeCalls::CreateOrImport(Call& call) {
  NodeVolume& volume = *call.request.mutable_volume();
  // The volume is absent, but a task that is being prepared may be about to create it.
  volume.clear_in_use();
  SWARM_CO_RETURN_IF_ERROR(CheckUnused(volume));
  SWARM_CO_ASSIGN_OR_RETURN(const auto chosen, StoreForNewVolume(stores_, volume.executor()));
  call.store = &stores_[chosen];
  volume.set_executor(call.store->executor);
  if (call.request.action() == Asked::IMPORT)
    co_return co_await Open(call, &VolumeStore::ImportVolume, volume);
  const Future<Status> created;
  call.store->store->CreateVolume(volume, created.Callback());
  SWARM_CO_RETURN_IF_ERROR(co_await created);
  SWARM_CO_ASSIGN_OR_RETURN(auto made, co_await InspectIn(*call.store, volume.name(), false));
  co_return VolumeAnswer{.volumes = {Describe(std::move(made))}};
}

Async<VolumeCalls::Answer> VolumeCalls::OperateOnFiles(Call& call) {
  const NodeVolumeRequest& request = call.request;
  std::vector<std::string> folders;
  for (int i = 0; i <= request.others_size(); ++i) {
    const NodeVolume& wanted = i == 0 ? request.volume() : request.others(i - 1);
    SWARM_CO_ASSIGN_OR_RETURN(NodeVolume volume, co_await Find(call, wanted.name()));
    if (volume.path().empty()) co_return VolumeError(volume, "only tasks see its files");
    if (!volume.warning().empty()) co_return VolumeError(volume, volume.warning());
    if (ChangesFiles(request) || request.action() == Asked::CHANGES) {
      SWARM_CO_RETURN_IF_ERROR(CheckUnused(volume));
      users_->Lock(&call, volume, conditions::OperationWaitText(volume.name(), "copied"));
    }
    if (!TakesSnapshot(request) && !request.snapshot_id().empty())
      co_return co_await ReadSnapshot(call);
    folders.push_back(volume.path());
    call.found.push_back(std::move(volume));
  }
  SWARM_CO_ASSIGN_OR_RETURN(auto operation, volumes::FileOperationFor(request, std::move(folders)));
  if (TakesSnapshot(request)) {
    operation.on_staged = Bind(scope_.loop(), call.weak_from_this(),
                               [this, &call](auto answer) { answer(BeginPause(call)); });
  }
  call.committing = Exchanges(request);
  co_return co_await Open(call, &VolumeStore::OpenFileOperation, std::move(operation));
}

Async<VolumeCalls::Answer> VolumeCalls::ReadSnapshot(Call& call) {
  const NodeVolumeRequest& request = call.request;
  for (const auto& taken : calls_) {
    const auto volume = std::ranges::find(taken->found, request.volume().name(), &NodeVolume::name);
    if (taken->request.snapshot_id() != request.snapshot_id() || volume == taken->found.end())
      continue;
    call.store = taken->store;
    const std::size_t at = volume - taken->found.begin();
    SWARM_CO_ASSIGN_OR_RETURN(auto operation,
                              volumes::FileOperationFor(request, {volume->path()}, at));
    co_return co_await Open(call, &VolumeStore::OpenFileOperation, std::move(operation));
  }
  co_return Status(Code::kAborted, "the snapshot has ended");
}

NodeVolume VolumeCalls::Describe(NodeVolume volume) const {
  volume.set_in_use(volume.in_use() || !users_->UserOf(volume).empty());
  return ForManagers(std::move(volume));
}

void VolumeCalls::LockAgainstTasks(Call& call, const NodeVolume& volume) {
  if (!ChangesVolume(call.request) && !call.request.unused()) return;
  const std::string participle = ParticipleOf(call.request);
  users_->Lock(&call, volume, conditions::OperationWaitText(volume.name(), participle));
}

// Returns the tasks that write to the volumes, for the helper that pauses them. No further writer
// starts until the snapshot's first output.
std::vector<volumes::helper::Writer> VolumeCalls::BeginPause(Call& call) {
  for (const NodeVolume& volume : call.found) {
    users_->Lock(&call, volume, conditions::SnapshotWaitText(volume.name()));
    call.paused.merge(users_->WritersOf(volume));
  }
  std::vector<volumes::helper::Writer> writers;
  for (const std::string& id : call.paused) {
    for (const auto& step : worker_.StepsOf(id))
      step->BeforePause(std::chrono::milliseconds(call.request.max_pause_ms()));
    const pb::TaskStatus status = worker_.StatusOf(id);
    // An engine names the cgroup after the container. Other executors may report any ID.
    const std::string& container = status.container().container_id();
    writers.emplace_back(container.size() > id.size() ? container : id,
                         status.state() == pb::RUNNING);
  }
  return writers;
}

void VolumeCalls::ReleaseTasks(Call& call) {
  for (const std::string& id : std::exchange(call.paused, {})) {
    for (const auto& step : worker_.StepsOf(id)) step->AfterPause();
  }
  users_->Unlock(&call);
}

void VolumeCalls::End(Call& call) {
  const auto held = call.shared_from_this();
  calls_.remove(held);
  ReleaseTasks(call);
}

}  // namespace swarm::agent
