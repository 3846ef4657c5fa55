#include "volume_manager.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "conditions/volume_notes.h"
#include "constraint/nodes.h"
#include "generation/volumes.h"
#include "writes.h"

namespace swarm::volumes {
namespace {

using google::protobuf::util::MessageDifferencer;

constexpr std::size_t kEvictionsAtOnce = 1000;

// Returns whether only the status messages changed. This component writes those itself, and they
// must not trigger another attempt.
bool OnlyMessagesDiffer(const pb::Volume& before, const pb::Volume& after) {
  const auto plain = [](const pb::Volume& volume) {
    pb::Volume out = volume;
    out.clear_meta();
    for (auto& status : *out.mutable_publish_status()) status.clear_message();
    return out;
  };
  return MessageDifferencer::Equals(plain(before), plain(after));
}

// Returns whether the node's change may unblock volumes that wait for it.
bool MayUnblockVolumes(const pb::Node& before, const pb::Node& after) {
  const auto& was = before.description();
  const auto& is = after.description();
  return before.role() != after.role() ||
         before.spec().desired_role() != after.spec().desired_role() ||
         !MessageDifferencer::Equals(was.engine(), is.engine()) ||
         !std::equal(was.csi_info().begin(), was.csi_info().end(), is.csi_info().begin(),
                     is.csi_info().end(),
                     [](const auto& a, const auto& b) { return MessageDifferencer::Equals(a, b); });
}

// Returns whether the node has the CSI plugin. A plugin that attaches nothing need not answer
// NodeGetInfo, so a Docker Engine may list it only among the engine's plugins, and not in
// `csi_info`.
bool HasNodePlugin(const Reader& reader, const std::string& node_id, const std::string& driver) {
  const auto node = reader.Get<pb::Node>(node_id);
  if (!node) return false;
  return constraint::HasPlugin(*node, "csinode", driver) ||
         std::ranges::any_of(node->description().csi_info(),
                             [&driver](const auto& info) { return info.plugin_name() == driver; });
}

// Returns whether another node has the multi-node volume under the same CSI node ID. This happens
// when a machine has joined again as a new node.
bool SharesNodeId(const pb::Volume& volume, const std::string& node_id,
                  const std::string& csi_node_id) {
  if (volume.spec().access_mode().scope() == pb::VolumeAccessMode::SINGLE_NODE) return false;
  return std::ranges::any_of(volume.publish_status(), [&](const pb::VolumePublishStatus& other) {
    const std::string& id = conditions::CsiNodeIdOf(other.publish_context());
    return other.node_id() != node_id && !id.empty() && id == csi_node_id;
  });
}

// Returns whether the plugin refused permanently, so that there is no storage to delete.
bool NothingWasMade(const Status& status) {
  return status.code() == Code::kInvalidArgument || status.code() == Code::kOutOfRange ||
         status.code() == Code::kAlreadyExists || status.code() == Code::kUnimplemented;
}

}  // namespace

struct VolumeManager::Run {
  std::string volume_id;
  csi::Retrier::Done done;
  std::shared_ptr<const pb::Volume> volume;  // as the present step has found it
  Secrets secrets;
  Status missing_secret;
  std::set<std::string> skipped;      // nodes and tasks for which a step failed
  std::vector<std::string> to_evict;  // task IDs
  Status failure;                     // the first failure

  void End() { done(failure); }
};

VolumeManager::VolumeManager(ComponentContext& context, std::string self, const Plugins& plugins)
    : context_(context),
      self_(std::move(self)),
      controllers_(context, plugins),
      retrier_(context.loop(), [this](const std::string& volume_id, csi::Retrier::Done done) {
        auto run = std::make_shared<Run>();
        run->volume_id = volume_id;
        run->done = std::move(done);
        Continue(run);
      }) {}

void VolumeManager::Begin(const ViewPtr& view) { WakeAll(*view); }

void VolumeManager::Wake(const pb::Volume& volume) {
  retrier_.Wake(volume.id(), volume.spec().driver().name());
}

void VolumeManager::WakeAll(const Reader& reader) {
  // A query for all objects cannot fail.
  (void)reader.ForEach<pb::Volume>(By::All(), [this](const pb::Volume& stored) { Wake(stored); });
}

void VolumeManager::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kVolume) OnVolume(event);
    if (event.table == Table::kTask) OnTask(event);
    if (event.table == Table::kNode) OnNode(event);
  }
}

void VolumeManager::OnVolume(const Event& event) {
  const auto& volume = *event.As<pb::Volume>();
  if (event.change == Change::kRemove) return retrier_.Forget(volume.id());
  if (event.old_object && OnlyMessagesDiffer(*event.OldAs<pb::Volume>(), volume)) {
    return;
  }
  Wake(volume);
}

void VolumeManager::OnTask(const Event& event) {
  if (!event.task->extras) return;
  if (event.change != Change::kRemove && !IsTerminal(event.task->status.state)) return;
  for (const auto& attached : event.task->extras->volumes) {
    if (const auto volume = context_.Read()->Get<pb::Volume>(attached.id())) Wake(*volume);
  }
}

void VolumeManager::OnNode(const Event& event) {
  const ViewPtr view = context_.Read();
  if (view->Count(Table::kVolume) == 0) return;
  const auto& node = *event.As<pb::Node>();
  if (event.change == Change::kRemove || !event.old_object ||
      MayUnblockVolumes(*event.OldAs<pb::Node>(), node)) {
    WakeAll(*view);
  }
}

void VolumeManager::Continue(const RunPtr& run) {
  const ViewPtr view = context_.Read();
  run->volume = view->Get<pb::Volume>(run->volume_id);
  if (!run->volume) return run->End();
  const Step step = NextStep(*view, *run->volume, run->skipped,
                             controllers_.MayAttach(run->volume->spec().driver().name()));
  if (step.action == Action::kNone) return run->End();
  run->missing_secret = {};
  // Volumes must not change while a manager is a Docker Engine that is too old for them. Check that
  // before calling the plugin, whose answer could otherwise not be stored.
  if (const Status may = generation::CheckVolumesMayChange(*view, self_); !may.ok()) {
    return Fail(run, {}, may);
  }
  if (step.action == Action::kEvict) return Evict(run, *view);
  if (step.action == Action::kRecord) {
    return Write(run, step,
                 [id = run->volume_id](Transaction& tx) { return WriteAdvance(tx, id); });
  }
  // A Docker Engine lets a secret be removed while a volume names it. Then refuse to begin using
  // the volume, but still try to detach and delete it, which many plugins do without secrets.
  const Status secrets = ReadSecrets(*view, *run->volume, &run->secrets);
  const bool begins_use = step.action == Action::kAttach ||
                          (step.action == Action::kCreate && !run->volume->pending_delete());
  if (!secrets.ok() && begins_use) return Fail(run, step, secrets);
  run->missing_secret = secrets;
  RunStep(run, step);
}

// Each task gets its own transaction, so that a failed write does not block the others.
void VolumeManager::Evict(const RunPtr& run, const Reader& reader) {
  if (run->to_evict.empty()) {
    (void)reader.FindTasks(By::VolumeAttachment(run->volume_id), [&run](const TaskPtr& task) {
      if (NeedsEviction(*task) && !run->skipped.contains(task->id))
        run->to_evict.push_back(task->id);
      return true;
    });
  }
  const auto left = std::make_shared<std::size_t>(std::min(run->to_evict.size(), kEvictionsAtOnce));
  for (std::size_t count = *left; count > 0; --count) {
    const std::string task_id = std::move(run->to_evict.back());
    run->to_evict.pop_back();
    context_.Update(
        [id = run->volume_id, task_id](Transaction& tx) { return WriteEviction(tx, id, task_id); },
        [this, run, left, task_id](const Status& status) {
          if (!status.ok()) run->skipped.insert(task_id);
          if (!status.ok() && run->failure.ok()) {
            run->failure = status;
            context_.logger().Warn("A task of a drained cluster volume cannot be stopped yet",
                                   {{"volume.id", run->volume_id},
                                    {"task.id", task_id},
                                    {"error", status.ToString()}});
          }
          if (--*left == 0) Continue(run);
        });
  }
}

void VolumeManager::RunStep(const RunPtr& run, const Step& step) {
  const std::string& driver = run->volume->spec().driver().name();
  const bool unmade = run->volume->pending_delete() && step.action == Action::kCreate;
  if (unmade && !controllers_.Has(driver)) {
    return Write(run, step,
                 [id = run->volume_id](Transaction& tx) { return WriteDeleted(tx, id); });
  }
  controllers_.Find(driver, [this, run, step](const Result<Controller>& controller) {
    if (!controller.ok()) return Fail(run, step, controller.status());
    if (step.action == Action::kCreate) return Create(run, *controller);
    if (step.action == Action::kDelete) return Delete(run, *controller);
    if (step.action == Action::kAttach) return Attach(run, *controller, step.node_id);
    if (step.action == Action::kDetach) return Detach(run, *controller, step.node_id);
    controller->abilities.publishes ? StoreCsiNodeId(run, step) : Continue(run);
  });
}

// Also runs for a volume that is pending deletion: an earlier call may have created the storage
// although its answer was lost, and only this call reveals the storage's ID.
void VolumeManager::Create(const RunPtr& run, const Controller& controller) {
  CreateStorage(controller, *run->volume, std::move(run->secrets),
                context_.Bind([this, run](const Result<pb::VolumeInfo>& info) {
                  if (info.ok()) {
                    return Write(run, {}, [id = run->volume_id, info = *info](Transaction& tx) {
                      return WriteCreated(tx, id, info);
                    });
                  }
                  if (!run->volume->pending_delete() || !NothingWasMade(info.status())) {
                    return Fail(run, {Action::kCreate}, info.status());
                  }
                  Write(run, {},
                        [id = run->volume_id](Transaction& tx) { return WriteDeleted(tx, id); });
                }));
}

void VolumeManager::Delete(const RunPtr& run, const Controller& controller) {
  DeleteStorage(controller, *run->volume, std::move(run->secrets),
                context_.Bind([this, run](const Status& status) {
                  if (!status.ok()) return Fail(run, {Action::kDelete}, status);
                  Write(run, {},
                        [id = run->volume_id](Transaction& tx) { return WriteDeleted(tx, id); });
                }));
}

void VolumeManager::Attach(const RunPtr& run, const Controller& controller,
                           const std::string& node_id) {
  const Step step{Action::kAttach, node_id};
  const ViewPtr view = context_.Read();
  const std::string& driver = run->volume->spec().driver().name();
  // A Docker Engine without the plugin would never report that it has unpublished the volume.
  if (!HasNodePlugin(*view, node_id, driver)) {
    return Fail(
        run, step,
        {Code::kFailedPrecondition, "node " + node_id + " has no CSI plugin \"" + driver +
                                        "\" that answers; name it under csi_plugins of its agent"});
  }
  std::string csi_node_id;
  if (controller.abilities.publishes) {
    csi_node_id = ReportedNodeId(*view, *run->volume, node_id);
    if (csi_node_id.empty()) {
      return Fail(run, step,
                  {Code::kFailedPrecondition,
                   "the CSI plugin \"" + driver + "\" on node " + node_id +
                       " does not answer NodeGetInfo with an id; see the plugin's log there"});
    }
    // Store the ID first, so that every later leader knows where the volume may be attached.
    if (csi_node_id != StoredNodeId(*run->volume, node_id)) return StoreCsiNodeId(run, step);
  }
  volumes::Attach(controller, *run->volume, csi_node_id, std::move(run->secrets),
                  context_.Bind([this, run, step, csi_node_id](Result<Context> context) {
                    if (!context.ok()) return Fail(run, step, context.status());
                    if (!csi_node_id.empty()) conditions::SetCsiNodeId(csi_node_id, &*context);
                    Write(run, step,
                          [id = run->volume_id, step, context = *context](Transaction& tx) {
                            return WriteAttached(tx, id, step.node_id, context);
                          });
                  }));
}

void VolumeManager::Detach(const RunPtr& run, const Controller& controller,
                           const std::string& node_id) {
  const Step step{Action::kDetach, node_id};
  const auto detached = [this, run, step](const Status& status) {
    if (!status.ok()) return Fail(run, step, status);
    Write(run, step, [id = run->volume_id, step](Transaction& tx) {
      return WriteDetached(tx, id, step.node_id);
    });
  };
  std::string csi_node_id = StoredNodeId(*run->volume, node_id);
  // Fall back to the node's report, because a Docker Engine as leader stores no ID.
  if (csi_node_id.empty()) csi_node_id = ReportedNodeId(*context_.Read(), *run->volume, node_id);
  // Without an ID, nothing was attached, so skip the call. It would detach the volume from all
  // nodes. Many plugins refuse such a call, and the others would take the volume from a node that
  // is down but may still write.
  if (csi_node_id.empty() || SharesNodeId(*run->volume, node_id, csi_node_id)) return detached({});
  volumes::Detach(controller, *run->volume, csi_node_id, std::move(run->secrets),
                  context_.Bind(detached));
}

void VolumeManager::StoreCsiNodeId(const RunPtr& run, const Step& step) {
  const std::string csi_node_id = ReportedNodeId(*context_.Read(), *run->volume, step.node_id);
  if (csi_node_id.empty()) return Continue(run);
  Write(run, step, [id = run->volume_id, step, csi_node_id](Transaction& tx) {
    return WriteNodeId(tx, id, step.node_id, csi_node_id);
  });
}

void VolumeManager::Write(const RunPtr& run, const Step& step, TransactionFn fn) {
  context_.Update(
      [self = self_, fn = std::move(fn)](Transaction& tx) mutable -> Status {
        SWARM_RETURN_IF_ERROR(generation::CheckVolumesMayChange(tx, self));
        return fn(tx);
      },
      [this, run, step](const Status& status) {
        if (!status.ok()) return Fail(run, step, status);
        Continue(run);
      });
}

void VolumeManager::Fail(const RunPtr& run, const Step& step, const Status& why) {
  if (run->failure.ok()) run->failure = why;
  std::string error = why.message();
  if (!run->missing_secret.ok()) error += " (" + run->missing_secret.message() + ")";
  context_.logger().Warn(
      "An operation on a cluster volume has to wait",
      {{"volume.id", run->volume_id}, {"node.id", step.node_id}, {"error", error}});
  if (step.node_id.empty()) return run->End();
  run->skipped.insert(step.node_id);
  // Store no error message if only the ID is missing, because the volume works on that node.
  if (step.action == Action::kIdentify) return Continue(run);
  const std::string message = (step.action == Action::kAttach ? "error publishing volume: "
                                                              : "error unpublishing volume: ") +
                              error;
  Write(run, {}, [id = run->volume_id, step, message](Transaction& tx) {
    return WriteMessage(tx, id, step.node_id, message);
  });
}

}  // namespace swarm::volumes
