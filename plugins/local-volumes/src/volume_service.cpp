#include "volume_service.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <utility>

#include "claims.h"
#include "data_plan.h"
#include "model/service.h"
#include "project_folders.h"
#include "project_node.h"
#include "reports.h"
#include "second_writers.h"
#include "service/version.h"
#include "slots/standbys.h"
#include "swarm/admission.h"
#include "swarm/batch.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "users.h"

namespace swarm::local_volumes {

VolumeService::VolumeService(ComponentContext& context, InstanceContext& host,
                             std::shared_ptr<Channel> own, std::vector<void*> admissions,
                             TieCache& ties)
    : context_(context),
      admissions_(std::move(admissions)),
      background_(host.runtime().NewLoop("volume-lists", LoopKind::kBlocking)),
      calls_(context, std::move(own)),
      inventory_(context, calls_, *background_, ties, host.settings().GetDuration("interval")),
      ties_(ties),
      resolver_(context, calls_, inventory_, ties),
      author_(host, "local-volumes"),
      operations_(context.shared_loop(), context.logger()),
      unlocker_(context, {.name = "volume-locks"},
                [this](const std::string&, auto done) { UnlockInherited(std::move(done)); }),
      predecessors_(context, {.name = "volume-writers"},
                    [this](const std::string& id, auto done) {
                      context_.Update(
                          [id](Transaction& tx) { return EndAwaitedPredecessor(tx, id); },
                          std::move(done));
                    }),
      methods_(context, host.router()) {}

VolumeService::~VolumeService() { background_->Stop(); }

template <class Request>
Async<Status> VolumeService::Operate(Steps<Request> steps, std::shared_ptr<const Request> request,
                                     ServerStreamPtr client, UnaryReply reply) {
  Operation operation(context_, operations_, calls_, std::move(client), std::move(reply));
  const Plan plan = co_await operation.Run(std::bind_front(steps, &operation, std::cref(*request)));
  if (!plan.sources.empty()) inventory_.Invalidate(plan.sources.front().node_id());
  for (const Copy& target : plan.targets) inventory_.Invalidate(target.node_id());
  co_return Status::Ok();
}

template <class Request, class Response, MethodKind kKind>
void VolumeService::Serve(RpcMethod<Request, Response, kKind> method, Steps<Request> steps) {
  const auto unary = [this, steps](const CallContextPtr&, auto request, UnaryReply reply) {
    operations_.Spawn(Operate(steps, std::move(request), nullptr, std::move(reply)));
  };
  const auto stream = [this, steps](ServerStreamPtr client, auto request) {
    operations_.Spawn(Operate(steps, std::move(request), std::move(client), nullptr));
  };
  if constexpr (StreamsRequests(kKind)) {
    // The operation reads the requests after the first.
    methods_.Add(method, MakeServerStreamHandler<Request>(context_.Bind(stream)));
  } else if constexpr (kKind == MethodKind::kUnary) {
    methods_.Add(method, context_.Bind(unary));
  } else {
    methods_.Add(method, context_.Bind(stream));
  }
}

void VolumeService::Begin(const ViewPtr& view) {
  TakeOver(*view);
  ForgetProjects();
  inventory_.Begin(*view);
  const auto create = [this](const CallContextPtr& call, const auto& request, UnaryReply reply) {
    if (const Status refused = Admit(*call, *request); !refused.ok()) return reply(refused);
    operations_.Spawn(Operate(&Operation::Create, request, nullptr, std::move(reply)));
  };
  using Methods = api::LocalVolumes;
  methods_.Add(Methods::kCreateLocalVolume, context_.Bind(create));
  Serve(Methods::kRemoveLocalVolume, &Operation::Remove);
  Serve(Methods::kForgetLocalVolume, &Operation::Forget);
  Serve(Methods::kExportLocalVolume, &Operation::Export);
  Serve(Methods::kInspectCopiedVolume, &Operation::InspectCopied);
  Serve(Methods::kImportLocalVolume, &Operation::Import);
  Serve(Methods::kRestoreLocalVolumes, &Operation::Restore);
  Serve(Methods::kMoveLocalVolume, &Operation::Move);
  Serve(Methods::kCopyLocalVolume, &Operation::CopyFiles);
  const auto plan = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
    PlanData(request, std::move(reply));
  };
  methods_.Add(Methods::kGetDataPlan, context_.Bind(plan));
  methods_.Add(Methods::kListLocalVolumes,
               context_.Bind(std::bind_front(&VolumeService::List, this)));
  const auto notices = [this](const CallContextPtr&, auto request, UnaryReply reply) {
    Notices(std::move(request), std::move(reply));
  };
  methods_.Add(Methods::kListVolumeNotices, context_.Bind(notices));
}

void VolumeService::OnCommit(const Commit& commit) {
  inventory_.OnCommit(commit);
  bool folder_is_gone = false;
  bool project_has_shrunk = false;
  for (const Event& event : commit.events) {
    if (event.table == Table::kTask) {
      EndPredecessorOf(*event.task);
      if (event.old_task && !IsWanted(*event.task)) ReturnClaimsOf(*event.old_task);
    } else if (event.table == Table::kService) {
      const auto& service = *event.As<pb::Service>();
      event.change == Change::kRemove ? ties_.DropPlannedService(ServiceName(service))
                                      : FollowFolders(service);
      project_has_shrunk |=
          event.change == Change::kRemove && TieKeyOf(service) == model::StackOf(service);
    } else if (event.table == Table::kResource && event.change == Change::kRemove) {
      const auto copy = CopyIn(*event.As<pb::Resource>());
      folder_is_gone = folder_is_gone || (copy && IsFolder(*copy));
    }
  }
  if (project_has_shrunk) ForgetProjects();
  if (!folder_is_gone) return;
  // A machine that has joined again may have inherited the folder.
  const auto all = context_.Read()->Find<pb::Service>(By::All());
  for (const ServicePtr& service : *all) FollowFolders(*service);
}

void VolumeService::ForgetProjects() {
  // If this write fails, the next removal of a service or the next leader repeats it.
  context_.Update(&ForgetRemovedProjects, [](const Status&) {});
}

void VolumeService::EndPredecessorOf(const Task& task) {
  if (WaitsForWriter(task)) predecessors_.Enqueue(task.id);
}

// A standby task took over its slot's claims when it was assigned. If the standby is withdrawn,
// return the claims to the task on the unreachable node, which the standby was to replace.
void VolumeService::ReturnClaimsOf(const Task& withdrawn) {
  if (!slots::IsStandby(withdrawn) || withdrawn.node_id.empty() ||
      !HasVolumeMounts(*withdrawn.spec))
    return;
  context_.Update(
      [id = slots::KeptTaskOf(withdrawn)](Transaction& tx) { return AdoptTask(tx, id); },
      // If this write fails, the next list from that task's node repeats it.
      [](const Status&) {});
}

void VolumeService::FollowFolders(const pb::Service& service) {
  if (!FollowProjectFolders(*context_.Read(), service)) return;
  const auto write = [id = service.id()](Transaction& tx) {
    const ServicePtr stored = tx.Get<pb::Service>(id);
    auto spec = stored ? FollowProjectFolders(tx, *stored) : std::nullopt;
    if (!spec) return Status::Ok();
    auto changed = std::make_shared<pb::Service>(*stored);
    services::BeginVersion(*std::move(spec), changed.get());
    return tx.Update(std::move(changed));
  };
  author_.Update(context_,
                 {service.id(), "FollowFolder",
                  "the node that has the service's folder has rejoined the cluster"},
                 write, [this, name = ServiceName(service)](const Status& status) {
                   if (status.ok()) return;
                   context_.logger().Warn(
                       "the node that has a service's folder has a new ID, but the service keeps "
                       "the old ID until its next deployment",
                       {{"service", name}, {"error", status.ToString()}});
                 });
}

// Unlocks the copies of the last leader's operations, and claims the volumes of existing tasks,
// because that leader may have lacked this plugin. The orchestrator and the scheduler start later,
// so these writes precede their writes.
void VolumeService::TakeOver(const View& view) {
  std::vector<std::string> tasks;
  (void)view.ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    if (!HasVolumeMounts(service.spec().task())) return;
    FollowFolders(service);
    for (const TaskPtr& task : TasksOf(view, By::Service(service.id()))) {
      if (IsOnNode(*task)) tasks.push_back(task->id);
    }
  });
  const auto done = [this](const Status& status) {
    if (status.ok()) return;
    context_.logger().Warn("cannot take over volumes", {{"error", status.ToString()}});
  };
  for (const TaskPtr& task :
       TasksOf(view, By::Or({By::TaskState(pb::PENDING), By::TaskState(pb::STARTING)})))
    EndPredecessorOf(*task);
  inherited_locks_ = FindCopies(view, Locked(""));
  if (!inherited_locks_.empty()) unlocker_.Enqueue("all");
  if (!tasks.empty()) context_.Batch(ForEach(std::move(tasks), &AdoptTask), done);
}

void VolumeService::UnlockInherited(kit::Reconciler::Done done) {
  const auto unlock = [locked = inherited_locks_](Transaction& tx) {
    for (const Copy& copy : locked) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
    return Status::Ok();
  };
  context_.Update(unlock, std::move(done));
}

// Checks the caller's permission for a new volume's driver options, as if a service had them. This
// is needed because a service can later mount the volume by its name alone.
Status VolumeService::Admit(const CallContext& call,
                            const api::CreateLocalVolumeRequest& request) const {
  if (request.options().empty()) return Status::Ok();
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name(request.name());
  *spec.mutable_annotations()->mutable_labels() = request.labels();
  pb::Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
  mount.set_type(pb::Mount::VOLUME);
  *mount.mutable_volume_options()->mutable_driver_config()->mutable_options() = request.options();
  for (void* provider : admissions_) {
    auto& admission = *static_cast<Admission*>(provider);
    if (admission.DecidesPrivileges())
      SWARM_RETURN_IF_ERROR(admission.Check({spec, nullptr, &call}));
  }
  return Status::Ok();
}

void VolumeService::List(ServerStreamPtr client,
                         std::shared_ptr<const api::ListLocalVolumesRequest> request) {
  std::set<std::string> nodes;
  if (request->refresh()) {
    const ViewPtr now = context_.Read();
    for (const auto& [id, report] : inventory_.Reports()) {
      const NodePtr node = now->Get<pb::Node>(id);
      if (node && MatchesNodeFilter(*node, request->node_id())) nodes.insert(id);
    }
  }
  inventory_.Refresh(nodes, true, [this, client, request] {
    background_->Post([client, request, view = context_.Read(), reports = inventory_.Reports()] {
      if (client->context()->cancelled()) return;
      for (auto& part : ListVolumes(*view, reports, *request)) {
        client->Send(Payload::Of(std::move(part)), [](bool) {});
      }
      client->Finish(Status::Ok());
    });
  });
}

void VolumeService::Notices(std::shared_ptr<const api::ListVolumeNoticesRequest> request,
                            UnaryReply reply) {
  // The nodes of a few tasks are enough to reveal the image's VOLUMEs.
  constexpr int kTasksOfService = 100;
  std::set<std::string> nodes;
  const ViewPtr now = context_.Read();
  if (request->refresh()) {
    const std::set<std::string> ids(request->service_ids().begin(), request->service_ids().end());
    for (const std::string& id : ids) {
      int seen = 0;
      (void)now->FindTasks(By::Service(id), [&](const TaskPtr& task) {
        if (IsWanted(*task)) nodes.insert(task->node_id);
        return ++seen < kTasksOfService;
      });
    }
  }
  inventory_.Refresh(nodes, false, [this, request, reply = std::move(reply)]() mutable {
    background_->Post([request, view = context_.Read(), answer = std::move(reply)]() mutable {
      answer(Payload::Of(ListNotices(*view, *request)));
    });
  });
}

void VolumeService::PlanData(const std::shared_ptr<const api::DataPlanRequest>& request,
                             UnaryReply reply) {
  constexpr int kMaxPlannedServices = 2000;
  if (request->stack().empty() || request->services_size() > kMaxPlannedServices)
    return reply(Status(Code::kInvalidArgument,
                        "a plan must name its stack, and can have at most 2,000 services"));
  const ViewPtr now = context_.Read();
  const std::vector<ServicePtr> planned = PlannedServices(*now, *request);
  std::set<std::string> nodes;
  for (const auto& services : {planned, ServicesOfStack(*now, request->stack())}) {
    for (const ServicePtr& service : services) {
      for (const Copy& copy : RelatedCopies(*now, service)) nodes.insert(copy.node_id());
    }
  }
  // Ask the nodes for volumes that have no record, because Docker Compose or a person may have
  // created a volume since its node's last list. A large cluster is searched only for external
  // volumes.
  constexpr std::size_t kMostNodesToSearch = 16;
  const bool is_small = now->Count(Table::kNode) <= kMostNodesToSearch;
  const auto is_sought = [&](const VolumeMount& mount) {
    return (mount.external() || (is_small && mount.binds_to_node && !mount.is_folder())) &&
           !mount.templated() && RankedCopies(*now, mount.name).empty();
  };
  const bool has_unknown_volume = std::ranges::any_of(planned, [&](const ServicePtr& service) {
    return std::ranges::any_of(MountsOf(service), is_sought);
  });
  if (has_unknown_volume) {
    const auto all = now->Find<pb::Node>(By::All());
    for (const NodePtr& node : *all) {
      if (CanBeAsked(node.get())) nodes.insert(node->id());
    }
  }
  auto answer = [this, request, planned, reply = std::move(reply)](const Ties& ties) mutable {
    const ViewPtr view = context_.Read();
    api::DataPlan plan = MakeDataPlan(*view, ties, *request);
    if (std::ranges::count(plan.notices(), api::VolumeNotice::REFUSAL, &api::VolumeNotice::kind) ==
        0)
      ties_.PutDeployment({request->stack(), request->dry_run(), planned, view->index().value()});
    reply(Payload::Of(std::move(plan)));
  };
  resolver_.Resolve(planned, nodes, [this, answer = std::move(answer)](Ties ties) mutable {
    background_->Post(
        [answer = std::move(answer), ties = std::move(ties)]() mutable { answer(ties); });
  });
}

}  // namespace swarm::local_volumes
