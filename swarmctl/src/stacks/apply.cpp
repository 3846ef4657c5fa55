#include "stacks/apply.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "access/left_out_aliases.h"
#include "domains/label.h"
#include "manager/payloads.h"
#include "output/words.h"
#include "services/admission_warnings.h"
#include "stacks/remove.h"
#include "storage/volume_notices.h"
#include "wait/group.h"

namespace swarm::ctl {
namespace {

// With a health check, a task runs only once it is healthy. Any other has to keep running a while.
Stage UsableStage(const pb::ServiceSpec& spec) {
  const auto& test = spec.task().container().healthcheck().test();
  const bool checked = !IsJob(spec) && !test.empty() && test.Get(0) != "NONE";
  return checked ? Stage::kReached : Stage::kSettled;
}

// Errors of the connection keep their text, from which the hint for the user is chosen.
Status Located(const Status& status, const std::string& where) {
  return IsUnanswered(status) ? status : status.WithContext(Escaped(where));
}

class Deployment {
 public:
  Deployment(Invocation& run, const Plan& plan, bool wait, bool atomic)
      : run_(run),
        plan_(plan),
        wait_(wait),
        atomic_(atomic),
        group_(run),
        nodes_(plan.services.size()) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      for (const ServiceStep::Need& need : plan.services[i].needs) {
        Node& needed = nodes_[need.step];
        (need.waits ? needed.waiting : needed.following).push_back({i, need.required});
      }
      nodes_[i].missing = plan.services[i].needs.size();
      if (nodes_[i].missing == 0) ready_.insert(i);
    }
  }

  Status Run() {
    Status status = WriteAll();
    PrintVolumeNotices(run_, services_, wait_, &plan_.data);
    if (!status.ok()) failures_.push_back(std::move(status));
    if (failures_.empty()) {
      // The release runs, so what is left over must not make it fail.
      Status removed = RemoveObsolete<Secrets>(plan_.secrets);
      if (removed.ok()) removed = RemoveObsolete<Configs>(plan_.configs);
      if (!removed.ok()) {
        run_.Warn("unused secrets and configs stay until the next deployment: " +
                  OneLine(removed.message()));
      }
      return Status::Ok();
    }
    WarnOfRest();
    for (std::size_t i = 0; i + 1 < failures_.size(); ++i) run_.Complain(failures_[i]);
    return failures_.back();
  }

 private:
  struct Dependant {
    std::size_t step;
    bool required;
  };
  // A service in the graph of dependencies. Each list is emptied once its services have been told.
  struct Node {
    std::vector<Dependant> following;  // they go on when this service is stored
    std::vector<Dependant> waiting;    // they go on when it is healthy or complete
    std::size_t missing = 0;           // its own needs that are not met yet
    bool written = false;
    bool skipped = false;
  };

  void Say(const std::string& kind, const std::string& name, const char* what) {
    run_.out += absl::StrCat(kind, " ", name, " ", what, "\n");
    run_.Flush();
  }

  Status WriteAll() {
    for (const NetworkStep& network : plan_.networks) SWARM_RETURN_IF_ERROR(CreateNetwork(network));
    SWARM_RETURN_IF_ERROR(WritePayloads<Secrets>(plan_.secrets));
    SWARM_RETURN_IF_ERROR(WritePayloads<Configs>(plan_.configs));
    while (decided_ < nodes_.size()) {
      SWARM_RETURN_IF_ERROR(ready_.empty() ? AwaitEvents()
                                           : Deploy(ready_.extract(ready_.begin()).value()));
    }
    // Volumes without a name are set aside with their service, and no rollback takes them back.
    if (!atomic_) SWARM_RETURN_IF_ERROR(PruneAll());
    while (wait_ && failures_.empty() && !group_.empty()) SWARM_RETURN_IF_ERROR(AwaitEvents());
    return PruneAll();
  }

  Status PruneAll() {
    if (!plan_.prune || !failures_.empty()) return Status::Ok();
    for (const pb::Service* orphan : plan_.orphans) SWARM_RETURN_IF_ERROR(Prune(orphan));
    return Status::Ok();
  }

  Status CreateNetwork(const NetworkStep& step) {
    pb::CreateNetworkRequest request;
    *request.mutable_spec() = step.spec;
    const auto made = run_.client.Call<pb::CreateNetworkResponse>("CreateNetwork", request);
    if (!made.ok()) return Located(made.status(), step.where);
    const std::string& name = step.spec.annotations().name();
    ids_[PlaceholderId("network", name)] = made->network().id();
    Say("network", name, "created");
    return Status::Ok();
  }

  template <class Kind, class Payloads>
  Status WritePayloads(const Payloads& payloads) {
    for (const auto& write : payloads.writes) {
      const std::string& name = write.spec.annotations().name();
      if (write.stored != nullptr) {
        SWARM_RETURN_IF_ERROR(Located(Relabel<Kind>(*write.stored, write.spec), write.where));
        continue;
      }
      const auto made = Kind::Create(run_.client, write.spec);
      if (!made.ok()) return Located(made.status(), write.where);
      ids_[PlaceholderId(Kind::kWord, name)] = made->id();
      Say(Kind::kWord, name, "created");
    }
    return Status::Ok();
  }

  template <class Kind>
  Status Relabel(const typename Kind::Object& stored, const typename Kind::Spec& spec) {
    Status status = Kind::Update(run_.client, stored, spec);
    if (!IsVersionConflict(status)) return status;
    SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run_.client));
    const auto now = std::ranges::find(all, stored.id(), &Kind::Object::id);
    return now == all.end() ? status : Kind::Update(run_.client, *now, spec);
  }

  template <class Kind, class Payloads>
  Status RemoveObsolete(const Payloads& payloads) {
    for (const auto* old : payloads.obsolete) {
      Status status = Kind::Remove(run_.client, old->id());
      if (IsUnanswered(status)) return status;
      // One that somebody has begun to use is left for a later deployment.
      if (status.ok()) Say(Kind::kWord, NameOf(*old), "removed");
    }
    return Status::Ok();
  }

  Status Prune(const pb::Service* orphan) {
    return pruned_.insert(orphan).second ? RemoveService(run_, *orphan) : Status::Ok();
  }

  // A service that is only stopped keeps its volumes without a name for a rollback.
  Status EndTasksOf(const pb::Service* orphan) {
    if (!atomic_ || !orphan->spec().has_replicated() || pruned_.contains(orphan))
      return Prune(orphan);
    pb::ServiceSpec spec = orphan->spec();
    spec.mutable_replicated()->set_replicas(0);
    SWARM_RETURN_IF_ERROR(Update(*orphan, spec).status());
    Say("service", NameOf(*orphan), "stopped");
    return Status::Ok();
  }

  Status Deploy(std::size_t index) {
    const ServiceStep& step = plan_.services[index];
    for (const pb::Service* orphan : step.displaces) SWARM_RETURN_IF_ERROR(Prune(orphan));
    for (const pb::Service* orphan : step.predecessors) SWARM_RETURN_IF_ERROR(EndTasksOf(orphan));
    const auto service = Write(step);
    if (!service.ok()) return Located(service.status(), step.where);
    for (const domains::Route& route : domains::RoutesOf(service->spec())) {
      Say("service", step.name(), ("has the address " + domains::UrlOf(route)).c_str());
    }
    services_.push_back(*service);
    Node& node = nodes_[index];
    node.written = true;
    ++decided_;
    Release(&node.following);
    if (!wait_ && node.waiting.empty()) return Status::Ok();
    using Change = ServiceGroup::Change;
    Change change = Change::kNew;
    if (step.action == Action::kNone) change = Change::kNone;
    if (step.action == Action::kUpdate) change = Change::kUpdated;
    group_.Add(index, *service, change, wait_ ? Stage::kSettled : UsableStage(step.spec));
    return Status::Ok();
  }

  Result<pb::Service> Write(const ServiceStep& step) {
    if (step.action == Action::kNone) {
      Say("service", step.name(), "unchanged");
      return *step.stored;
    }
    if (step.action == Action::kReplace) SWARM_RETURN_IF_ERROR(RemoveService(run_, *step.stored));
    const bool create = step.action == Action::kCreate || step.action == Action::kReplace;
    const pb::ServiceSpec spec = WithIds(step.spec);
    for (int attempt = 1;; ++attempt) {
      auto service = create ? Create(spec) : Update(*step.stored, spec);
      if (service.ok()) {
        for (const auto& text : access::LeftOutAliases(spec, service->spec())) run_.Warn(text);
        const char* again = IsJob(spec) ? "runs again, because its last run failed"
                                        : "starts the tasks again that were given up";
        const char* updated = step.action == Action::kRerun ? again : "updated";
        Say("service", step.name(), create ? "created" : updated);
      }
      // A port is free only after the allocator has seen that its service gave it up.
      const bool busy = !step.taken_ports.empty() && service.status().cause() == Cause::kInUse;
      if (!busy || attempt == kMostBusyAttempts || !run_.environment.pause(kPollInterval)) {
        return service;
      }
    }
  }

  pb::ServiceSpec WithIds(pb::ServiceSpec spec) const {
    const auto resolve = [this](std::string* id) {
      if (const auto made = ids_.find(*id); made != ids_.end()) *id = made->second;
    };
    for (auto& use : *spec.mutable_task()->mutable_networks()) resolve(use.mutable_target());
    for (auto& use : *Secrets::Uses(&spec)) resolve(use.mutable_secret_id());
    for (auto& use : *Configs::Uses(&spec)) resolve(use.mutable_config_id());
    return spec;
  }

  Result<pb::Service> Create(const pb::ServiceSpec& spec) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = spec;
    SWARM_ASSIGN_OR_RETURN(const auto made,
                           run_.client.Call<pb::CreateServiceResponse>("CreateService", request));
    ShowAdmissionWarnings(run_, made);
    return made.service();
  }

  // The manager itself changes a service's version, for example when an update makes progress.
  Result<pb::Service> Update(const pb::Service& stored, const pb::ServiceSpec& spec) {
    constexpr int kMostConflicts = 10;
    pb::UpdateServiceRequest request;
    request.set_service_id(stored.id());
    *request.mutable_service_version() = stored.meta().version();
    *request.mutable_spec() = spec;
    for (int attempt = 1;; ++attempt) {
      const auto answer = run_.client.Call<pb::UpdateServiceResponse>("UpdateService", request);
      if (answer.ok()) {
        ShowAdmissionWarnings(run_, *answer);
        return answer->service();
      }
      if (!IsVersionConflict(answer.status()) || attempt == kMostConflicts) return answer.status();
      pb::GetServiceRequest get;
      get.set_service_id(stored.id());
      SWARM_ASSIGN_OR_RETURN(const auto now,
                             run_.client.Call<pb::GetServiceResponse>("GetService", get));
      *request.mutable_service_version() = now.service().meta().version();
      // Somebody else may have forced an update meanwhile, and undoing that would force another.
      const std::uint64_t raised = spec.task().force_update() - stored.spec().task().force_update();
      request.mutable_spec()->mutable_task()->set_force_update(
          now.service().spec().task().force_update() + raised);
    }
  }

  Status AwaitEvents() {
    SWARM_ASSIGN_OR_RETURN(const auto events, group_.Next());
    for (const ServiceGroup::Event& event : events) {
      if (!event.failure.ok()) {
        Fail(event.tag, event.failure);
      } else if (event.stage >= UsableStage(plan_.services[event.tag].spec)) {
        Release(&nodes_[event.tag].waiting);
      }
    }
    return Status::Ok();
  }

  void Release(std::size_t index) {
    if (--nodes_[index].missing == 0) ready_.insert(index);
  }
  void Release(std::vector<Dependant>* dependants) {
    for (const Dependant& dependant : std::exchange(*dependants, {})) Release(dependant.step);
  }

  // Skips all services that cannot do without this one, directly or not.
  void Fail(std::size_t index, const Status& failure) {
    std::vector<Dependant> affected = std::exchange(nodes_[index].waiting, {});
    if (wait_ || std::ranges::any_of(affected, &Dependant::required)) {
      failures_.push_back(failure);
    } else {
      run_.Warn(OneLine(failure.message()) + " (no service requires it)");
    }
    while (!affected.empty()) {
      const Dependant dependant = affected.back();
      affected.pop_back();
      Node& node = nodes_[dependant.step];
      if (!dependant.required) {
        Release(dependant.step);
      } else if (!std::exchange(node.skipped, true)) {
        ++decided_;
        affected.insert(affected.end(), node.following.begin(), node.following.end());
        affected.insert(affected.end(), node.waiting.begin(), node.waiting.end());
      }
    }
  }

  void WarnOfRest() {
    constexpr std::size_t kMostNames = 10;
    std::vector<std::string> names;
    std::size_t count = 0;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_[i].written || plan_.services[i].action == Action::kNone) continue;
      if (++count <= kMostNames) names.push_back(plan_.services[i].name());
    }
    if (count == 0) return;
    run_.Warn(
        absl::StrCat("not deployed: ", Join(names, ", "),
                     count > kMostNames ? absl::StrCat(" and ", count - kMostNames, " more") : "",
                     "; the same command continues from here"));
  }

  static constexpr int kMostBusyAttempts = 150;

  Invocation& run_;
  const Plan& plan_;
  const bool wait_;
  const bool atomic_;
  ServiceGroup group_;
  std::vector<Node> nodes_;  // one for each of the plan's services
  std::set<std::size_t> ready_;
  std::size_t decided_ = 0;                 // the services that are written or skipped
  std::map<std::string, std::string> ids_;  // of the created objects, by their placeholders
  std::set<const pb::Service*> pruned_;
  std::vector<pb::Service> services_;  // those that are written or unchanged
  std::vector<Status> failures_;
};

}  // namespace

Status ApplyPlan(Invocation& run, const Plan& plan, bool wait, bool atomic) {
  return Deployment(run, plan, wait, atomic).Run();
}

}  // namespace swarm::ctl
