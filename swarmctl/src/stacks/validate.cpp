#include "stacks/validate.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "manager/adapter.h"
#include "services/admission_warnings.h"
#include "stacks/data_plan.h"
#include "stacks/probes.h"
#include "swarmd/v1/deployments.calls.h"
#include "validation/writes.h"

namespace swarm::ctl {
namespace {

// Lists the writes that a deployment would make, in its order.
class WriteList {
 public:
  // The part of the plan from which a write comes.
  struct Origin {
    std::string where;
    const ServiceStep* step = nullptr;  // null unless the write creates or updates a service
  };

  WriteList(const Plan& plan, const PlannedBuilds& builds) : builds_(builds) {
    for (const ServiceStep& step : plan.services) {
      const auto build = builds.find(step.key);
      if (build == builds.end() || !build->second.loaded) continue;
      Add(step.where).set_load_image(build->second.name);
    }
    for (const NetworkStep& step : plan.networks) {
      *AddNew(step.where, "network", step.spec).mutable_create_network()->mutable_spec() =
          step.spec;
    }
    for (const auto& write : plan.secrets.writes) AddSecret(write);
    for (const auto& write : plan.configs.writes) AddConfig(write);
    has_more_than_services_ = !origins_.empty();
    for (const ServiceStep* step : InOrderOfNeeds(plan.services)) AddService(*step);
    for (const pb::Service* orphan : plan.orphans) AddRemoval(orphan);
  }

  const validation::Request& request() const { return request_; }
  const std::vector<Origin>& origins() const { return origins_; }
  bool has_more_than_services() const { return has_more_than_services_; }

 private:
  validation::Write& Add(const std::string& where, const ServiceStep* step = nullptr) {
    origins_.push_back({where, step});
    return *request_.add_writes();
  }

  template <class Spec>
  validation::Write& AddNew(const std::string& where, const std::string& kind, const Spec& spec,
                            const ServiceStep* step = nullptr) {
    validation::Write& write = Add(where, step);
    write.set_id(PlaceholderId(kind, spec.annotations().name()));
    return write;
  }

  // Removes the content of a secret or config, because the contents may be too large for one
  // request. A new object gets a one-byte placeholder instead. The plan has already checked the
  // real sizes.
  template <class Spec>
  static Spec WithoutData(Spec spec, bool is_new) {
    spec.set_data(is_new && !spec.data().empty() ? "-" : "");
    return spec;
  }

  void AddSecret(const PayloadPlan<pb::Secret, pb::SecretSpec>::Write& write) {
    const pb::SecretSpec spec = WithoutData(write.spec, write.stored == nullptr);
    if (write.stored == nullptr) {
      *AddNew(write.where, "secret", spec).mutable_create_secret()->mutable_spec() = spec;
      return;
    }
    pb::UpdateSecretRequest& update = *Add(write.where).mutable_update_secret();
    update.set_secret_id(write.stored->id());
    *update.mutable_secret_version() = write.stored->meta().version();
    *update.mutable_spec() = spec;
  }

  void AddConfig(const PayloadPlan<pb::Config, pb::ConfigSpec>::Write& write) {
    const pb::ConfigSpec spec = WithoutData(write.spec, write.stored == nullptr);
    if (write.stored == nullptr) {
      *AddNew(write.where, "config", spec).mutable_create_config()->mutable_spec() = spec;
      return;
    }
    pb::UpdateConfigRequest& update = *Add(write.where).mutable_update_config();
    update.set_config_id(write.stored->id());
    *update.mutable_config_version() = write.stored->meta().version();
    *update.mutable_spec() = spec;
  }

  void AddRemoval(const pb::Service* service) {
    if (!removed_.insert(service).second) return;
    Add("the removal of service " + NameOf(*service))
        .mutable_remove_service()
        ->set_service_id(service->id());
  }

  void AddService(const ServiceStep& step) {
    for (const pb::Service* orphan : step.displaces) AddRemoval(orphan);
    for (const pb::Service* orphan : step.predecessors) AddRemoval(orphan);
    pb::ServiceSpec spec = step.spec;
    if (const auto build = builds_.find(step.key); build != builds_.end()) {
      spec.mutable_task()->mutable_container()->set_image(build->second.image);
    } else if (step.action == Action::kNone) {
      return;
    }
    if (step.action == Action::kReplace) AddRemoval(step.stored);
    if (step.action == Action::kCreate || step.action == Action::kReplace) {
      *AddNew(step.where, "service", spec, &step).mutable_create_service()->mutable_spec() = spec;
      return;
    }
    pb::UpdateServiceRequest& update = *Add(step.where, &step).mutable_update_service();
    update.set_service_id(step.stored->id());
    *update.mutable_service_version() = step.stored->meta().version();
    *update.mutable_spec() = std::move(spec);
  }

  const PlannedBuilds& builds_;
  validation::Request request_;
  std::vector<Origin> origins_;  // one for each write
  std::set<const pb::Service*> removed_;
  bool has_more_than_services_ = false;
};

using Refusals = std::map<std::size_t, std::string>;  // by the index of the write

Result<Refusals> AskForRefusals(Invocation& run,
                                UnaryMethod<validation::Request, validation::Response> method,
                                const WriteList& writes) {
  SWARM_ASSIGN_OR_RETURN(const auto answer, run.client.Call(method, writes.request()));
  // Without --dry-run, the real writes return the same warnings.
  if (run.flags.Bool("dry-run")) ShowAdmissionWarnings(run, answer);
  Refusals out;
  for (const validation::Refusal& refusal : answer.refusals()) {
    if (refusal.write() < writes.origins().size()) out[refusal.write()] = refusal.message();
  }
  return out;
}

Status ProbeServices(Client& client, const WriteList& writes, Refusals* refusals) {
  for (std::size_t i = 0; i < writes.origins().size(); ++i) {
    const ServiceStep* step = writes.origins()[i].step;
    if (step == nullptr || step->action == Action::kNone || refusals->contains(i)) continue;
    Status answer = ProbeStep(client, *step);
    if (IsUnanswered(answer)) return answer;
    if (!answer.ok()) (*refusals)[i] = answer.message();
  }
  return Status::Ok();
}

Result<Refusals> FindRefusals(Invocation& run, const WriteList& writes, std::string* unchecked) {
  constexpr const char* kPartialCheckSuffix =
      ", so each service was checked alone; networks, secrets, configs and images may still be "
      "refused when they are written";
  Refusals refusals;
  if (writes.origins().empty()) return refusals;
  if (const Status bad = validation::CheckRequest(writes.request()); !bad.ok()) {
    *unchecked = bad.message() + kPartialCheckSuffix;
  } else {
    auto all = AskForRefusals(run, swarmd::v1::Deployments::kValidateDeployment, writes);
    if (!IsLacking(all.status())) return all;
    SWARM_ASSIGN_OR_RETURN(refusals,
                           AskForRefusals(run, swarmd::v1::Deployments::kCheckRights, writes));
    if (writes.has_more_than_services()) *unchecked = all.status().message() + kPartialCheckSuffix;
  }
  SWARM_RETURN_IF_ERROR(ProbeServices(run.client, writes, &refusals));
  return refusals;
}

// Has the managers check the plan's writes, and adds their refusals to the plan's errors.
Status Validate(Invocation& run, const PlannedBuilds& builds, Plan* plan) {
  const WriteList writes(*plan, builds);
  SWARM_ASSIGN_OR_RETURN(const Refusals refusals, FindRefusals(run, writes, &plan->unchecked));
  std::map<std::string, std::string> names;
  for (const auto& [key, build] : builds) {
    names[build.image] = names[build.name] = build.name_in_file;
  }
  for (const auto& [index, text] : refusals) {
    plan->errors.push_back(
        absl::StrCat(writes.origins()[index].where, ": ", absl::StrReplaceAll(text, names)));
  }
  return Status::Ok();
}

// Escapes the error, but keeps the line break before a manager's hint.
std::string EscapedButForHint(const std::string& error) {
  return absl::StrReplaceAll(Escaped(error), {{"\\nhint: ", "\nhint: "}});
}

}  // namespace

Status CheckPlan(Invocation& run, const std::string& stack, Plan* plan,
                 const PlannedBuilds& builds) {
  constexpr std::size_t kMostErrors = 20;
  if (plan->errors.empty()) SWARM_RETURN_IF_ERROR(AskForDataPlan(run, stack, plan));
  // Skip the validation after errors, because the manager would only repeat them or their
  // consequences.
  if (plan->errors.empty() && !run.flags.Bool("no-validate")) {
    SWARM_RETURN_IF_ERROR(Validate(run, builds, plan));
  }
  // Report obstacles (reasons why no node can run a service) only if the manager refused nothing,
  // because the advice to wait for new nodes would not help with a refusal.
  const bool reports_obstacles = plan->errors.empty() && !run.flags.Bool("no-validate");
  if (reports_obstacles) plan->errors = plan->obstacles;
  const std::size_t count = plan->errors.size();
  if (count == 0) return Status::Ok();
  for (std::size_t i = 0; i < std::min(count, kMostErrors); ++i) {
    std::string error = plan->errors[i];
    // The leader and the planner name the flag of `stack deploy`.
    if (plan->as_compose) absl::StrReplaceAll({{" --prune", " --remove-orphans"}}, &error);
    run.Complain({Code::kInvalidArgument, EscapedButForHint(error)});
  }
  return {Code::kInvalidArgument,
          absl::StrCat("stack ", Escaped(stack), " was not changed",
                       count > kMostErrors ? absl::StrCat("; there are ", count, " errors") : "",
                       reports_obstacles
                           ? "; to deploy it for nodes that will join later, add --no-validate"
                           : "")};
}

}  // namespace swarm::ctl
