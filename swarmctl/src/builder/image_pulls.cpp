// Each pull is a one-off job. Its node prepares the task, and then waits for a client that never
// attaches, so nothing of the image runs. That way a pull has the rights, logins and executor of a
// service.
#include "builder/image_pulls.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <random>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "compose_commands/container_names.h"
#include "conditions/node_report.h"
#include "image/calls.h"
#include "model/service.h"
#include "output/meter.h"
#include "registry/logins.h"
#include "registry/lookup.h"
#include "registry/pinning.h"
#include "registry/reference.h"
#include "stacks/cluster_state.h"
#include "stacks/local_node.h"
#include "swarmkit/v1/control.calls.h"
#include "wait/observer.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;
using convert::PullPolicy;

// The pull of one image.
struct WantedPull {
  pb::ServiceSpec user;              // the first service with this image, with its login
  bool is_optional = true;           // all its services can be built instead
  std::set<std::string> nodes = {};  // IDs; "" leaves the choice to the scheduler
  std::size_t open = 0;              // the nodes that have not finished
  Status outcome = {};
  Status lookup = {};  // an error if the registry has not answered this machine
};

// Returns why the service's image is not pulled, or null.
const char* ReasonToSkip(const convert::StackService& service, const ClusterTags& tags,
                         const PullOptions& options) {
  const std::string tag = TaggedName(service.spec.task().container().image());
  if (service.build && service.build->image.empty()) return "Skipped No image to be pulled";
  if (service.build && options.skips_buildable) return "Skipped Image can be built";
  if (service.pull.kind == PullPolicy::kNever || service.pull.kind == PullPolicy::kBuild)
    return "Skipped";
  if (!tags.LoadedDigest(tag).empty()) return "Skipped Image was loaded into the cluster";
  const bool only_missing = options.only_missing || service.pull.kind == PullPolicy::kMissing;
  return only_missing && !tag.ends_with(":latest") && tags.Has(tag)
             ? "Skipped Image is already present locally"
             : nullptr;
}

// Leaves out the images that can be built, because a failed pull is no error for them.
convert::Stack PartThatMustBePulled(const convert::Stack& stack, const std::string& flag,
                                    const ClusterTags& tags) {
  std::set<std::string> built;
  for (const auto* services : {&stack.services, &stack.image_lenders}) {
    for (const auto& [key, service] : *services) {
      if (service.build) built.insert(TaggedName(service.spec.task().container().image()));
    }
  }
  convert::Stack part;
  part.name = stack.name;
  for (const auto& [key, service] : stack.services) {
    const std::string& image = service.spec.task().container().image();
    const bool pulls = flag.empty() || flag == "policy"
                           ? service.pull.kind == PullPolicy::kAlways
                           : flag == "always" && service.pull.kind != PullPolicy::kBuild;
    if (pulls && registry::IsMovableTag(image) && !built.contains(TaggedName(image)) &&
        tags.LoadedDigest(TaggedName(image)).empty())
      part.services.emplace_back(key, service).second.pull = {PullPolicy::kAlways};
  }
  return part;
}

pb::ServiceSpec JobThatPulls(const pb::ServiceSpec& user, const std::string& node, WallTime now) {
  const std::string& name = user.annotations().name();
  pb::ServiceSpec job;
  job.mutable_annotations()->set_name(name.substr(0, 51) + "-pull-" +
                                      base::FormatHex(std::random_device()() & 0xffffff, 6));
  option::Labels* labels = job.mutable_annotations()->mutable_labels();
  model::SetStack(model::StackOf(user), labels);
  option::kRunOf.Set(labels, name);
  option::kVolumes.Set(labels, "disposable");
  if (const auto executor = model::Of(user).Get(option::kExecutor))
    option::kExecutor.Set(labels, *executor);
  job.mutable_replicated_job()->set_max_concurrent(1);
  job.mutable_replicated_job()->set_total_completions(1);
  job.mutable_endpoint()->set_mode(pb::EndpointSpec::DNSRR);
  pb::TaskSpec& task = *job.mutable_task();
  task.mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  *task.mutable_placement() = user.task().placement();
  task.mutable_placement()->add_constraints(
      conditions::ConstraintFor(conditions::Ability::kRunsOneOffJobs));
  if (!node.empty()) task.mutable_placement()->add_constraints("node.id==" + node);
  pb::ContainerSpec& container = *task.mutable_container();
  container.set_image(user.task().container().image());
  if (user.task().container().has_pull_options())
    *container.mutable_pull_options() = user.task().container().pull_options();
  // An image need not have a command.
  container.add_command("/dev/null");
  option::kNetworkMode.Set(container.mutable_labels(), "none");
  services::AskForRenewal({services::ImageOrigin::kRegistry, now}, &job);
  return job;
}

class Puller {
 public:
  Puller(Invocation& run, const convert::Stack& stack, const PullOptions& options)
      : run_(run), stack_(stack), options_(options), tags_(ClusterTags::Read(run, stack)) {}
  Puller(const Puller&) = delete;
  Puller& operator=(const Puller&) = delete;
  ~Puller() {
    for (const auto& [id, image] : jobs_) Remove(id);
  }

  Status Run() {
    SWARM_RETURN_IF_ERROR(tags_.status());
    if (!tags_.listed().has_of_stack()) {
      return {
          Code::kFailedPrecondition,
          "this leader cannot pull ahead of a deployment; upgrade it, or use `up --pull always`"};
    }
    SWARM_RETURN_IF_ERROR(ChoosePulls());
    for (const auto& [image, pull] : pulls_) Say(image, "Pulling");
    if (options_.dry_run) return Status::Ok();
    AskRegistries([this](const std::string& image) { return MayFallBack(image); });
    SWARM_RETURN_IF_ERROR(AwaitNodes());
    for (const auto& [image, pull] : pulls_) {
      if (pull.outcome.ok()) continue;
      const Status failure = pull.outcome.WithContext("pulling " + image + " failed");
      if (pull.is_optional || options_.ignores_failures) {
        run_.Warn(failure.message() + (pull.is_optional ? "; `up` builds it instead" : ""));
      } else {
        run_.Complain(failure);
      }
    }
    return Status::Ok();
  }

  // Pulls the images whose registries do not answer this machine, and returns their tags.
  Result<std::set<std::string>> PullUnresolved() {
    SWARM_RETURN_IF_ERROR(ChoosePulls());
    AskRegistries([](const std::string&) { return true; });
    std::erase_if(pulls_, [](const auto& one) { return one.second.lookup.ok(); });
    for (const auto& [image, pull] : pulls_) Say(image, "Pulling");
    if (!pulls_.empty()) SWARM_RETURN_IF_ERROR(AwaitNodes());
    std::set<std::string> pulled;
    for (const auto& [image, pull] : pulls_) {
      if (!pull.outcome.ok()) return pull.outcome.WithContext("pulling " + image + " failed");
      pulled.insert(TaggedName(image));
    }
    return pulled;
  }

 private:
  // The nodes that take tasks and have some of the stack's, by the names of their services.
  using NodesOfServices = std::map<std::string, std::set<std::string>>;
  Result<NodesOfServices> FindNodes(const pb::ListServicesResponse& stored) {
    std::vector<std::string> ids;
    for (const pb::Service& service : stored.services()) ids.push_back(service.id());
    SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(run_.client, ids));
    SWARM_ASSIGN_OR_RETURN(nodes_, AllNodes(run_.client));
    NodesOfServices out;
    for (const auto& [id, seen] : all) {
      for (const auto& [slot, tasks] : rollout::SlotsOf(seen)) {
        if (TakesTasks(tasks.front()->node_id))
          out[NameOf(seen.service)].insert(tasks.front()->node_id);
      }
    }
    return out;
  }

  bool TakesTasks(const std::string& id) const {
    const auto node = nodes_.find(id);
    return node != nodes_.end() && node->second->status().state() == pb::NodeStatus::READY &&
           node->second->spec().availability() == pb::NodeSpec::ACTIVE;
  }

  Status ChoosePulls() {
    SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run_.client, stack_.name));
    SWARM_ASSIGN_OR_RETURN(NodesOfServices placed, FindNodes(stored));
    SWARM_ASSIGN_OR_RETURN(const LocalNode here, FindLocalNode(run_));
    std::string project_node = TakesTasks(here.id) ? here.id : "";
    if (!placed.empty()) project_node = *placed.begin()->second.begin();
    Logins logins(run_);
    for (const auto& [key, service] : stack_.services) {
      const std::string& image = service.spec.task().container().image();
      if (const char* reason = ReasonToSkip(service, tags_, options_)) {
        Say(image, reason);
        continue;
      }
      pb::ServiceSpec spec = service.spec;
      const std::string& name = service.spec.annotations().name();
      const auto old = std::ranges::find(stored.services(), name, &NameOf<pb::Service>);
      if (old != stored.services().end()) KeepLogin(old->spec(), &spec);
      SWARM_RETURN_IF_ERROR(logins.Apply(&spec));
      const auto pull = pulls_.try_emplace(image, WantedPull{spec}).first;
      pull->second.is_optional = pull->second.is_optional && service.build;
      const bool is_free = spec.task().placement().constraints().empty();
      if (placed[name].empty()) placed[name] = {is_free ? project_node : ""};
      // These nodes were chosen for the stored service, or under other constraints.
      if (!placed[name].contains(""))
        pull->second.user.mutable_task()->mutable_placement()->clear_constraints();
      pull->second.nodes.insert_range(placed[name]);
    }
    return Status::Ok();
  }

  // If the registry fails, a node's store falls back on the image that it has. An engine's job
  // fails instead.
  bool MayFallBack(const std::string& image) const {
    return registry::IsMovableTag(image) && tags_.IsInStore(TaggedName(image)) &&
           !tags_.RunsInEngine(pulls_.at(image).user);
  }

  template <class Filter>
  void AskRegistries(const Filter& is_asked_for) {
    if (run_.environment.registry_timeout == Duration::zero()) return;
    std::set<ImageQuery> queries;
    for (const auto& [image, pull] : pulls_) {
      if (is_asked_for(image))
        queries.insert({image, pull.user.task().container().pull_options().registry_auth(), ""});
    }
    for (const auto& [query, answer] : LookUpImages(queries, run_.environment.registry_timeout))
      pulls_.at(query.image).lookup = answer.status();
  }

  // A fallback must not pass for a pull, so the registry must answer this machine or the leader.
  Status ConfirmPull(const std::string& image, const std::string& job) {
    const Status& lookup = pulls_.at(image).lookup;
    return lookup.ok() || !MayFallBack(image) || LeaderFindsTagOf(job) ? Status::Ok() : lookup;
  }

  bool LeaderFindsTagOf(const std::string& service) {
    swarmd::v1::ListImagesRequest request;
    request.set_stack(stack_.name);
    request.add_look_up(service);
    const auto answer = ListImages(run_, std::move(request));
    return answer.ok() && answer->of_stack().services().contains(service) &&
           !answer->of_stack().services().at(service).registry_digest().empty();
  }

  Status AwaitNodes() {
    std::deque<std::pair<std::string, std::string>> waiting;  // images and nodes
    for (auto& [image, pull] : pulls_) {
      for (const std::string& node : pull.nodes) waiting.emplace_back(image, node);
      pull.open = pull.nodes.size();
    }
    const std::size_t total = waiting.size();
    Pacer pacer(run_, "the pull of stack");
    for (Status going = pacer.Begin(); !waiting.empty() || !jobs_.empty();
         going = pacer.Rest(50ms, {})) {
      if (going.code() == Code::kCancelled)
        return going.WithMessage("the pull was interrupted; no service was changed");
      SWARM_RETURN_IF_ERROR(going);
      for (; !waiting.empty() && jobs_.size() < options_.most_at_once; waiting.pop_front())
        SWARM_RETURN_IF_ERROR(Begin(waiting.front().first, waiting.front().second));
      SWARM_ASSIGN_OR_RETURN(const std::string activity, LookAtJobs());
      meter_.Text(CountText(total - waiting.size() - jobs_.size(), total, "pulls done") +
                  (activity.empty() ? "" : "; " + activity));
    }
    return Status::Ok();
  }

  Status Begin(const std::string& image, const std::string& node) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = JobThatPulls(pulls_.at(image).user, node, run_.now);
    const auto made = run_.client.Call(pb::Control::kCreateService, request);
    SWARM_RETURN_IF_ERROR(made.status().WithContext("pulling " + image + " failed"));
    jobs_[made->service().id()] = image;
    return Status::Ok();
  }

  // Ends the jobs that have an outcome. Returns what one of the others is doing.
  Result<std::string> LookAtJobs() {
    const auto ids = jobs_ | std::views::keys | std::ranges::to<std::vector>();
    SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(run_.client, ids));
    std::string activity;
    for (const std::string& id : ids) {
      const auto seen = all.find(id);
      if (seen == all.end()) {
        End(id, {Code::kAborted, "its job was removed"});
      } else if (!seen->second.tasks.empty()) {
        const Task& task = *seen->second.tasks.front();
        const pb::TaskState state = task.status.state;
        if (state > pb::RUNNING || (state < pb::READY && !task.status.err.empty())) {
          End(id, {Code::kFailedPrecondition, rollout::ReasonOf(task)});
        } else if (state >= pb::READY) {
          End(id, ConfirmPull(jobs_.at(id), NameOf(seen->second.service)));
        } else if (state == pb::PREPARING) {
          activity = rollout::ReasonOf(task);
        }
      }
    }
    return activity;
  }

  void End(const std::string& id, const Status& outcome) {
    const std::string image = jobs_.extract(id).mapped();
    Remove(id);
    WantedPull& pull = pulls_.at(image);
    if (pull.outcome.ok()) pull.outcome = outcome;
    if (--pull.open == 0) Say(image, pull.outcome.ok() ? "Pulled" : "Error");
  }

  // The leader removes a job that is left over.
  void Remove(const std::string& id) {
    pb::RemoveServiceRequest request;
    request.set_service_id(id);
    (void)run_.client.Call(pb::Control::kRemoveService, request);
  }

  void Say(const std::string& image, const char* what) {
    meter_.Erase();
    PrintProgress(run_, "Image", image, what);
  }

  Invocation& run_;
  const convert::Stack& stack_;
  const PullOptions options_;
  const ClusterTags tags_;
  Meter meter_{run_, "Pulling"};
  task_counts::Nodes nodes_;
  std::map<std::string, WantedPull> pulls_;  // by image
  std::map<std::string, std::string> jobs_;  // images by the IDs of their jobs
};

}  // namespace

Status PullImages(Invocation& run, const convert::Stack& stack, const PullOptions& options) {
  return Puller(run, stack, options).Run();
}

Result<ClusterTags> ReadTagsAfterPulls(Invocation& run, const convert::Stack& stack) {
  ClusterTags tags = ClusterTags::Read(run, stack);
  if (!stack.as_compose || run.flags.Bool("dry-run") || !tags.listed().has_of_stack()) return tags;
  const convert::Stack pulled_part = PartThatMustBePulled(stack, run.flags.String("pull"), tags);
  if (pulled_part.services.empty()) return tags;
  SWARM_ASSIGN_OR_RETURN(auto pulled, Puller(run, pulled_part, {}).PullUnresolved());
  if (pulled.empty()) return tags;
  tags = ClusterTags::Read(run, stack);
  tags.SetJustPulled(std::move(pulled));
  return tags;
}

}  // namespace swarm::ctl
