#include "volume_calls.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/strings.h"
#include "reasons/reasons.h"
#include "swarm/bind.h"
#include "volumes/helper_protocol.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

// Calls on a hung network share never finish, so their number is limited.
constexpr std::size_t kMaxVolumeCalls = 256;

bool ChangesVolume(const NodeVolumeRequest& request) {
  return request.action() == NodeVolumeRequest::CREATE ||
         request.action() == NodeVolumeRequest::REMOVE ||
         request.action() == NodeVolumeRequest::IMPORT;
}

bool Exchanges(const NodeVolumeRequest& request) {
  return request.action() == NodeVolumeRequest::EXCHANGE ||
         request.action() == NodeVolumeRequest::EXCHANGE_PART;
}

bool ChangesFiles(const NodeVolumeRequest& request) {
  return request.action() == NodeVolumeRequest::PATCH || Exchanges(request);
}

bool TakesSnapshot(const NodeVolumeRequest& request) {
  return request.action() == NodeVolumeRequest::SNAPSHOT ||
         request.action() == NodeVolumeRequest::INDEX;
}

// The operations of the helper program swarm-volume are named after the actions.
std::string OperationOf(const NodeVolumeRequest& request) {
  return base::ToLower(NodeVolumeRequest::Action_Name(request.action()));
}

// Returns the action's past participle for messages, or "" if it may run beside any other action.
std::string ParticipleOf(const NodeVolumeRequest& request) {
  if (!request.snapshot_id().empty()) return "";
  if (request.action() == NodeVolumeRequest::CREATE) return "created";
  if (request.action() == NodeVolumeRequest::REMOVE) return "removed";
  if (request.action() == NodeVolumeRequest::IMPORT) return "imported";
  return request.action() == NodeVolumeRequest::EXPORT ? "exported" : "";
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

}  // namespace

struct VolumeCalls::Call : std::enable_shared_from_this<Call> {
  // Returns the name of the volume that is being looked for.
  const std::string& wanted() const {
    return (found.empty() ? request.volume() : request.others(static_cast<int>(found.size()) - 1))
        .name();
  }

  NodeVolumeRequest request;
  Answered done;
  std::vector<NodeVolume> found;
  std::size_t store = 0;     // the store that is being asked, or that has the volume
  std::size_t compared = 0;  // how many later stores were asked for a volume of that name
  bool created = false;
  std::unique_ptr<TaskStream> stream;
  bool reading = false;
  bool committing = false;  // the call changes the volume even if the leader disconnects
};

template <class Method>
auto VolumeCalls::Then(Call& call, Method method) {
  return Bind(loop_, call.weak_from_this(), [this, &call, method](auto&&... result) {
    (this->*method)(call, std::forward<decltype(result)>(result)...);
  });
}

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
      calls_.Then(*call, &VolumeCalls::End)();
    } else if (!call->reading) {
      Read([](const Result<StreamChunk>&) {});
    }
  }

  void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
    const auto call = call_.lock();
    if (!call) return done(Closed());
    call->reading = true;
    call->stream->Read(Bind(calls_.loop_, call_,
                            [calls = &calls_, own = call.get(),
                             done = std::move(done)](Result<StreamChunk> chunk) mutable {
                              own->reading = false;
                              if (TakesSnapshot(own->request))
                                calls->AfterPause(*own, chunk.status());
                              if (!chunk.ok() || chunk->end) calls->End(*own);
                              done(std::move(chunk));
                            }));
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
  if (stores_.empty())
    return done(Status(Code::kUnimplemented, "no executor of the node has local volumes"));
  if (request.action() < NodeVolumeRequest::LIST ||
      request.action() > NodeVolumeRequest::Action_MAX) {
    return done(Status(Code::kUnimplemented,
                       "the node's swarmd is too old for this operation: upgrade swarmd there"));
  }
  if (const Status busy = CheckOtherCalls(request); !busy.ok()) return done(busy);
  const auto call = calls_.emplace_back(std::make_shared<Call>());
  call->request = request;
  call->done = std::move(done);
  if (request.action() < NodeVolumeRequest::SNAPSHOT && !request.snapshot_id().empty())
    return ReadSnapshot(*call);
  if (request.action() == NodeVolumeRequest::PROBE) return AnswerList(*call, {}, {});
  if (request.action() != NodeVolumeRequest::LIST) {
    LockAgainstTasks(*call, request.volume());
    return Inspect(*call);
  }
  // Note the running imports first: a volume whose import finishes during the listing may be in no
  // executor's list.
  ListStores(stores_, request.fresh_sizes(), loop_, call,
             [this, own = call.get(), incoming = VolumesBeingImported()](VolumeLists lists) {
               AnswerList(*own, std::move(lists), incoming);
             });
}

std::vector<NodeVolume> VolumeCalls::VolumesBeingImported() const {
  std::vector<NodeVolume> out;
  for (const auto& call : calls_) {
    if (call->request.action() != NodeVolumeRequest::IMPORT) continue;
    out.emplace_back(call->request.volume()).set_incoming(true);
  }
  return out;
}

void VolumeCalls::AnswerList(Call& call, VolumeLists lists,
                             const std::vector<NodeVolume>& incoming) {
  std::map<std::string, NodeVolume> by_name;
  for (auto& list : lists) {
    if (!list.ok()) return Finish(call, list.status());
    for (NodeVolume& volume : *list) {
      NodeVolume& first = by_name[volume.name()];
      if (first.name().empty()) {
        first = std::move(volume);
      } else if (first.kind() != NodeVolume::FOLDER) {
        first.set_warning(DuplicateVolumeText(first, volume));
      }
    }
  }
  for (const NodeVolume& volume : incoming) by_name.emplace(volume.name(), volume);
  for (const NodeVolume& volume : VolumesBeingImported()) by_name.emplace(volume.name(), volume);
  for (const std::string& path : call.request.folders())
    by_name.emplace(path, PreexistingFolder(path));
  std::vector<NodeVolume> all;
  for (auto& [name, volume] : by_name) {
    volume.set_in_use(volume.in_use() || !users_->UserOf(volume).empty());
    all.push_back(ForManagers(std::move(volume)));
  }
  ProbeVolumes(stores_, std::move(all), loop_, call.weak_from_this(),
               [this, &call](std::vector<NodeVolume> probed) {
                 std::ranges::sort(probed, {}, &NodeVolume::name);
                 Finish(call, VolumeAnswer{.volumes = std::move(probed)});
               });
}

Status VolumeCalls::CheckOtherCalls(const NodeVolumeRequest& request) const {
  if (request.action() != NodeVolumeRequest::LIST && calls_.size() >= kMaxVolumeCalls) {
    return {Code::kResourceExhausted,
            "the node works on " + std::to_string(kMaxVolumeCalls) +
                " requests about volumes, which is its limit; try again later"};
  }
  if (ParticipleOf(request).empty()) return Status::Ok();
  for (const auto& call : calls_) {
    const NodeVolumeRequest& other = call->request;
    if (other.volume().name() != request.volume().name() || ParticipleOf(other).empty()) continue;
    if (!ChangesVolume(request) && !ChangesVolume(other)) continue;
    return {Code::kFailedPrecondition, "volume " + other.volume().name() + " is being " +
                                           ParticipleOf(other) +
                                           "; try again when that has finished"};
  }
  return Status::Ok();
}

void VolumeCalls::LockAgainstTasks(Call& call, const NodeVolume& volume) {
  if (!ChangesVolume(call.request) && !call.request.unused()) return;
  users_->Lock(
      &call, volume,
      reasons::DataWaitText(volume.name()) + ", which is being " + ParticipleOf(call.request));
}

void VolumeCalls::Inspect(Call& call) {
  stores_[call.store].store->InspectVolume(call.wanted(),
                                           call.request.action() == NodeVolumeRequest::MEASURE,
                                           Then(call, &VolumeCalls::OnInspected));
}

void VolumeCalls::OnInspected(Call& call, Result<NodeVolume> volume) {
  if (volume.ok()) return OnFound(call, *std::move(volume));
  if (volume.status().code() != Code::kNotFound || call.created)
    return Finish(call, volume.status());
  if (++call.store < stores_.size()) return Inspect(call);
  OnAbsent(call);
}

Status VolumeCalls::CheckUnused(const NodeVolume& volume) const {
  const std::string task = users_->UserOf(volume);
  if (task.empty() && !volume.in_use()) return Status::Ok();
  return {Code::kFailedPrecondition,
          "volume " + volume.name() + " is in use by " +
              (task.empty() ? "a container of the node's Docker Engine" : "task " + task) +
              "; try again when that has finished",
          Cause::kInUse};
}

// An action that copies data fails if two executors have a volume of this name, because a copy of
// the wrong volume would be mistaken for the real data.
bool VolumeCalls::HasCheckedForDuplicates(Call& call, const NodeVolume& volume) {
  const bool copies = call.request.action() >= NodeVolumeRequest::SNAPSHOT ||
                      call.request.action() == NodeVolumeRequest::EXPORT ||
                      call.request.action() == NodeVolumeRequest::IMPORT;
  const std::size_t next = call.store + ++call.compared;
  if (!copies || next >= stores_.size()) return true;
  const auto compare = [this, &call, volume, next](Result<NodeVolume> other) {
    if (!other.ok() || other->path() == volume.path()) return OnFound(call, volume);
    other->set_executor(stores_[next].executor);
    Finish(call, Status(Code::kFailedPrecondition,
                        "volume " + volume.name() + ": " + DuplicateVolumeText(volume, *other)));
  };
  stores_[next].store->InspectVolume(volume.name(), false,
                                     Bind(loop_, call.weak_from_this(), compare));
  return false;
}

void VolumeCalls::OnFound(Call& call, NodeVolume volume) {
  volume.set_executor(stores_[call.store].executor);
  if (!HasCheckedForDuplicates(call, volume)) return;
  const NodeVolumeRequest& request = call.request;
  if (request.action() >= NodeVolumeRequest::SNAPSHOT) return AddFound(call, std::move(volume));
  const Status unused = CheckUnused(volume);
  if (request.action() == NodeVolumeRequest::MEASURE || call.created) {
    volume.set_in_use(!unused.ok());
    return Finish(call, VolumeAnswer{.volumes = {ForManagers(std::move(volume))}});
  }
  if (request.action() == NodeVolumeRequest::CREATE &&
      request.volume().kind() == NodeVolume::FOLDER)
    return OnAbsent(call);
  const bool imports = request.action() == NodeVolumeRequest::IMPORT;
  if (request.action() == NodeVolumeRequest::CREATE || (imports && !request.replace())) {
    return Finish(call,
                  Status(Code::kAlreadyExists, "volume " + volume.name() + " already exists"));
  }
  if (!unused.ok() && (ChangesVolume(request) || request.unused())) return Finish(call, unused);
  // Lock again with the volume as it was found, because the request may not have named its slot.
  LockAgainstTasks(call, volume);
  volumes::VolumeStore& store = *stores_[call.store].store;
  if (imports) return store.ImportVolume(request.volume(), Then(call, &VolumeCalls::OnOpened));
  if (request.action() == NodeVolumeRequest::EXPORT) {
    return store.ExportVolume(volume.name(), Then(call, &VolumeCalls::OnOpened));
  }
  store.RemoveVolume(volume.name(), Then(call, &VolumeCalls::OnChanged));
}

void VolumeCalls::AddFound(Call& call, NodeVolume volume) {
  const NodeVolumeRequest& request = call.request;
  if (volume.path().empty() || !volume.warning().empty()) {
    return Finish(
        call, Status(Code::kFailedPrecondition,
                     "volume " + volume.name() + ": " +
                         (volume.path().empty() ? "only tasks see its files" : volume.warning())));
  }
  if (ChangesFiles(request) || request.action() == NodeVolumeRequest::CHANGES) {
    if (const Status unused = CheckUnused(volume); !unused.ok()) return Finish(call, unused);
    users_->Lock(&call, volume, reasons::DataWaitText(volume.name()) + ", which is being copied");
  }
  if (!TakesSnapshot(request) && !request.snapshot_id().empty()) return ReadSnapshot(call);
  call.found.push_back(std::move(volume));
  if (std::ssize(call.found) <= request.others_size()) {
    call.store = call.compared = 0;
    return Inspect(call);
  }
  volumes::FileOperation operation{
      OperationOf(request), {}, request.action() == NodeVolumeRequest::PATCH};
  if (TakesSnapshot(request)) {
    if (const Status bad = volumes::CheckVolumeName(request.snapshot_id()); !bad.ok())
      return Finish(call, bad);
    operation.arguments = {request.snapshot_id(), std::to_string(request.max_pause_ms())};
    operation.on_staged = Then(call, &VolumeCalls::AnswerWithWriters);
  }
  for (const std::int64_t since : request.changed_since())
    operation.arguments.push_back(std::to_string(since));
  if (request.action() >= NodeVolumeRequest::EXCHANGE_PART)
    operation.arguments.push_back(request.part());
  for (const NodeVolume& found : call.found) operation.arguments.push_back(found.path());
  call.committing = Exchanges(request);
  stores_[call.store].store->OpenFileOperation(std::move(operation),
                                               Then(call, &VolumeCalls::OnOpened));
}

// Tells the helper that takes a snapshot which tasks write to the volumes, so that it can pause
// those tasks. It also locks the volumes, so that no further writer starts until the snapshot's
// first output (see AfterPause).
void VolumeCalls::AnswerWithWriters(Call& call, Function<void(Result<std::string>)> answer) {
  std::set<std::string> writers;
  for (const NodeVolume& volume : call.found) {
    users_->Lock(&call, volume, "waiting for a snapshot of volume " + volume.name());
    for (const std::string& id : users_->WritersOf(volume)) {
      const pb::TaskStatus status = status_of_(id);
      // An engine names the cgroup after the container. Other executors may report any ID.
      const std::string& container = status.container().container_id();
      const std::string& name = container.size() > id.size() ? container : id;
      writers.insert(status.state() == pb::RUNNING ? name : volumes::kMayNotRun + name);
    }
  }
  const std::string all = base::Join(writers, " ");
  if (all.size() < volumes::kLongestAnswer) return answer(all);
  answer(Status(Code::kFailedPrecondition, "too many tasks write to it"));
}

void VolumeCalls::AfterPause(Call& call, const Status& status) {
  users_->Unlock(&call);
  // After a failure, run the operation "sweep" of swarm-volume, which ends abandoned pauses. All
  // processes of the snapshot may have been killed while the writers were paused.
  if (!status.ok())
    stores_[call.store].store->OpenFileOperation({"sweep"}, [](const auto& /*stream*/) {});
}

void VolumeCalls::ReadSnapshot(Call& call) {
  const std::string& id = call.request.snapshot_id();
  for (const auto& snapshot : calls_) {
    const auto volume = std::ranges::find(snapshot->found, call.wanted(), &NodeVolume::name);
    if (snapshot->request.snapshot_id() != id || volume == snapshot->found.end()) continue;
    return stores_[snapshot->store].store->OpenFileOperation(
        {.name = "snapshot-" + OperationOf(call.request),
         .arguments = {id, std::to_string(volume - snapshot->found.begin()), volume->path()},
         .whole_input = call.request.blocks()},
        Then(call, &VolumeCalls::OnOpened));
  }
  Finish(call, Status(Code::kAborted, "the snapshot has ended"));
}

void VolumeCalls::OnAbsent(Call& call) {
  NodeVolume& volume = *call.request.mutable_volume();
  if (call.request.action() == NodeVolumeRequest::REMOVE) return Finish(call, VolumeAnswer());
  if (!ChangesVolume(call.request)) {
    return Finish(call, Status(Code::kNotFound, "volume " + call.wanted() + " not found"));
  }
  // Check for users although the volume is absent: a task that is being prepared may be about to
  // create it.
  volume.clear_in_use();
  if (const Status unused = CheckUnused(volume); !unused.ok()) return Finish(call, unused);
  const Result<std::size_t> chosen = StoreForNewVolume(stores_, volume.executor());
  if (!chosen.ok()) return Finish(call, chosen.status());
  call.store = *chosen;
  volume.set_executor(stores_[call.store].executor);
  volumes::VolumeStore& store = *stores_[call.store].store;
  if (call.request.action() == NodeVolumeRequest::IMPORT) {
    return store.ImportVolume(volume, Then(call, &VolumeCalls::OnOpened));
  }
  call.created = true;
  store.CreateVolume(volume, Then(call, &VolumeCalls::OnChanged));
}

void VolumeCalls::OnChanged(Call& call, const Status& status) {
  if (!status.ok()) return Finish(call, status);
  if (call.created) return Inspect(call);
  Finish(call, VolumeAnswer());
}

void VolumeCalls::OnOpened(Call& call, Result<std::unique_ptr<TaskStream>> stream) {
  if (!stream.ok()) return Finish(call, stream.status());
  call.stream = *std::move(stream);
  call.done(VolumeAnswer{.stream = std::make_unique<Transfer>(*this, call)});
}

void VolumeCalls::Finish(Call& call, Result<VolumeAnswer> answer) {
  End(call);
  call.done(std::move(answer));
}

// Removes the call and unlocks its volumes. `call` stays valid here, because the running callback
// keeps it alive until it returns.
void VolumeCalls::End(Call& call) {
  calls_.remove(call.shared_from_this());
  users_->Unlock(&call);
}

}  // namespace swarm::agent
