// swarmctl service: ls, inspect, ps, logs, create, update, restart, rollback, remove.
#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include "audit/audit_commands.h"
#include "cli/command.h"
#include "cli/filters.h"
#include "cli/registration.h"
#include "domains/protection.h"
#include "manager/cluster_facts.h"
#include "manager/label_check.h"
#include "manager/releases.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "output/listing.h"
#include "output/table.h"
#include "registry/logins.h"
#include "registry/reference.h"
#include "rollout/plan_text.h"
#include "service/image_renewal.h"
#include "service/warnings.h"
#include "services/admission_warnings.h"
#include "services/earlier_spec.h"
#include "services/gateway_warnings.h"
#include "services/service_flags.h"
#include "services/service_summary.h"
#include "services/service_table.h"
#include "stacks/cluster_state.h"
#include "stacks/dependants.h"
#include "stacks/short_names.h"
#include "storage/volume_notices.h"
#include "swarmd/v1/releases.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/logs.h"
#include "tasks/service_reports.h"
#include "tasks/task_table.h"
#include "wait/failure_cause.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

Status ListServices(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  pb::ListServicesRequest request;
  auto keys = CommonFilters(request.mutable_filters());
  keys.push_back(TextFilter("runtime", request.mutable_filters()->mutable_runtimes()));
  SWARM_RETURN_IF_ERROR(ReadFilters(run, keys));
  SWARM_ASSIGN_OR_RETURN(auto found, run.client.Call(pb::Control::kListServices, request));
  return ShowServices(run, form, std::move(found));
}

// A network that cannot be read keeps its id.
pb::Service WithNetworkNames(Invocation& run, pb::Service service) {
  if (run.flags.Given("no-resolve")) return service;
  for (auto& use : *service.mutable_spec()->mutable_task()->mutable_networks()) {
    pb::GetNetworkRequest request;
    request.set_network_id(use.target());
    const auto found = run.client.Call(pb::Control::kGetNetwork, request);
    if (found.ok()) use.set_target(found->network().spec().annotations().name());
  }
  return service;
}

Status InspectService(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("service ID missing", "inspect command takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindNamedService(run, text, Purpose::kShow));
  return ShowOne(run, service, [&]() -> Status {
    pb::ListTasksRequest::Filters filters;
    filters.add_service_ids(service.id());
    SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(run.client, filters));
    SWARM_ASSIGN_OR_RETURN(const ServiceReport report, AskForReport(run, service));
    run.out += ServiceSummary(WithNetworkNames(run, service), report, run.now);
    if (!tasks.empty()) run.out += "\n" + TaskTable(run, std::move(tasks), run.flags.Bool("all"));
    PrintVolumeFaults(run, {service});
    return Status::Ok();
  });
}

Status TasksOfService(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("service ID missing");
  pb::ListTasksRequest request;
  std::vector<pb::Service> named;
  for (const std::string& text : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindNamedService(run, text, Purpose::kShow));
    request.mutable_filters()->add_service_ids(service.id());
    named.push_back(service);
  }
  SWARM_RETURN_IF_ERROR(ShowTasks(run, std::move(request)));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  if (form == Form::kText) PrintVolumeFaults(run, named);
  return Status::Ok();
}

Status ServiceLogs(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("missing service IDs");
  pb::LogSelector selector;
  task_output::LogQuery query;
  const bool removed = run.flags.Bool("removed");
  for (const std::string& text : run.arguments) {
    // A removed service's name must not lead to a service of some other stack.
    const Result<pb::Service> service = removed && !StackOfProject(run).ok()
                                            ? FindService(run.client, text)
                                            : FindNamedService(run, text, Purpose::kShow);
    if (service.ok()) {
      selector.add_service_ids(service->id());
    } else if (service.status().code() != Code::kNotFound) {
      return service.status();
    } else if (!removed) {
      return {Code::kNotFound,
              service.status().message() + "\nhint: --removed shows the logs of a removed service"};
    }
    if (!removed) continue;
    query.add_service_names(service.ok() ? service->spec().annotations().name() : text);
    if (const auto stack = StackOfProject(run); stack.ok() && !service.ok())
      query.add_service_names(convert::ServiceName(*stack, text));
  }
  return ShowLogs(run, selector, std::move(query));
}

std::vector<FlagSpec> ServiceLogFlags() {
  std::vector<FlagSpec> flags = LogFlags();
  flags.push_back(
      {"removed", 0, FlagKind::kBool, "", "Include the logs of removed services with this name"});
  return flags;
}

// What went wrong in reading flags is about the command line; anything else is not.
Status Apply(Invocation& run, ServiceVerb verb, pb::ServiceSpec* spec) {
  const Status status = ApplyServiceFlags(verb, run.flags, run.client, spec);
  if (status.code() == Code::kInvalidArgument) return run.Misused(status.message());
  return status.ok() ? Logins(run).Apply(spec) : status;
}

void NoteIfStopped(Invocation& run, const pb::Service& service) {
  if (!model::Of(service).IsStopped()) return;
  const std::string name = Escaped(service.spec().annotations().name());
  run.err += "Note: service " + name +
             " is stopped, and runs nothing until `swarmctl service start " + name +
             ConnectionFlags(run.flags) + "`\n";
}

// Prints the id, which scripts read, before anything takes time. `before`: null for a new service.
Status Written(Invocation& run, const pb::Service& service, Aim aim, const pb::Service* before) {
  run.out += service.id() + "\n";
  NoteIfStopped(run, service);
  for (const domains::Route& route : domains::RoutesOf(service.spec())) {
    run.err += "service " + Escaped(service.spec().annotations().name()) + " has the address " +
               domains::UrlOf(route) + "\n";
  }
  const bool has_domain = domains::LabelOf(service.spec()) != nullptr;
  const bool protects_more =
      before != nullptr &&
      !domains::ProtectionOf(before->spec()).Covers(domains::ProtectionOf(service.spec()));
  if (protects_more)
    run.err +=
        "Note: the tasks are replaced, so that proxies with outdated rules cannot reach them\n";
  if (has_domain && before != nullptr &&
      (protects_more || !google::protobuf::util::MessageDifferencer::Equivalent(
                            before->spec().task(), service.spec().task()))) {
    const std::string note =
        rollout::DowntimeNote(before->spec(), service.spec(), "--update-order start-first");
    if (!note.empty()) run.err += "Note: " + Escaped(note) + "\n";
  }
  const std::string warning = services::WarningAbout(service.spec());
  if (!warning.empty()) run.Warn(warning);
  LabelCheck(run).Warn("service " + service.spec().annotations().name(), service.spec());
  WarnOfPlacement(run, service.spec(), before ? &before->spec() : nullptr,
                  ReadClusterFacts(run.client, !service.spec().task().networks().empty()));
  run.Flush();
  const Status status =
      ShallWait(run) ? AwaitService(run, service, aim, before == nullptr) : Status::Ok();
  PrintVolumeNotices(run, {service}, ShallWait(run) && status.ok());
  if (has_domain && ShallWait(run) && status.ok()) WarnOfGateway(run);
  return status;
}

// As words: the image, unless --image names it, and the command's arguments.
Status TakeWords(Invocation& run, pb::ContainerSpec* container) {
  auto word = run.arguments.begin();
  if (!run.flags.Given("image")) {
    if (word == run.arguments.end()) {
      return run.Misused("image missing: name it as an argument or by --image");
    }
    container->set_image(*word++);
  }
  if (word == run.arguments.end()) return Status::Ok();
  if (run.flags.Given("args")) {
    return run.Misused(
        "the container's arguments are given twice: after the image and with --args");
  }
  container->mutable_args()->Assign(word, run.arguments.end());
  return Status::Ok();
}

// The image's own name, as far as a service may have it: "nginx" of "docker.io/library/nginx:1.27".
std::string NameFor(const std::string& image) {
  constexpr std::size_t kLongest = 55;  // leaves room for a number
  const std::string last = image.substr(image.rfind('/') + 1);
  std::string out;
  for (const char c : last.substr(0, std::min(last.find_first_of(":@"), kLongest))) {
    out += std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '-';
  }
  const auto first = out.find_first_not_of('-');
  if (first == std::string::npos) return "service";
  return out.substr(first, out.find_last_not_of('-') - first + 1);
}

// With another name as long as the one that was found for it is taken.
Result<pb::CreateServiceResponse> CreateNamed(Invocation& run, pb::CreateServiceRequest request) {
  constexpr int kMostNames = 1000;
  pb::Annotations* annotations = request.mutable_spec()->mutable_annotations();
  const bool named = run.flags.Given("name");
  const std::string name = NameFor(request.spec().task().container().image());
  if (!named) annotations->set_name(name);
  for (int number = 2;; ++number) {
    auto response = run.client.Call(pb::Control::kCreateService, request);
    if (response.ok()) ShowAdmissionWarnings(run, *response);
    const bool taken = response.status().code() == Code::kAlreadyExists;
    if (named || !taken || number > kMostNames) return response;
    annotations->set_name(name + "-" + std::to_string(number));
  }
}

Status CreateService(Invocation& run) {
  pb::CreateServiceRequest request;
  pb::ServiceSpec* spec = request.mutable_spec();
  spec->mutable_replicated()->set_replicas(1);
  SWARM_RETURN_IF_ERROR(TakeWords(run, spec->mutable_task()->mutable_container()));
  SWARM_RETURN_IF_ERROR(Apply(run, ServiceVerb::kCreate, spec));
  SWARM_ASSIGN_OR_RETURN(const auto response, CreateNamed(run, std::move(request)));
  return Written(run, response.service(), Aim::kSpec, nullptr);
}

pb::UpdateServiceRequest UpdateOf(const pb::Service& service) {
  pb::UpdateServiceRequest request;
  request.set_service_id(service.id());
  *request.mutable_service_version() = service.meta().version();
  *request.mutable_spec() = service.spec();
  return request;
}

bool LastUpdateWasRestart(const pb::Service& service) {
  pb::ServiceSpec before = service.previous_spec();
  const std::uint64_t restarts = service.spec().task().force_update();
  if (!service.has_previous_spec() || before.task().force_update() == restarts) return false;
  before.mutable_task()->set_force_update(restarts);
  return google::protobuf::util::MessageDifferencer::Equals(before, service.spec());
}

// As Docker's client does it, whatever the last update was.
Status UndoLastUpdate(Invocation& run, const pb::Service& service) {
  pb::UpdateServiceRequest request = UpdateOf(service);
  request.set_rollback(pb::UpdateServiceRequest::PREVIOUS);
  SWARM_ASSIGN_OR_RETURN(const auto response,
                         run.client.Call(pb::Control::kUpdateService, request));
  ShowAdmissionWarnings(run, response);
  if (LastUpdateWasRestart(service)) {
    run.Warn(
        "the last update only restarted the service, so its settings stay as they are; "
        "`swarmctl service history " +
        service.spec().annotations().name() + "` shows earlier changes");
  }
  return Written(run, response.service(), Aim::kRollback, &service);
}

// Whether any flag says what the service is to be like.
bool ChangesSpec(const Flags& flags) {
  const auto specs = ServiceFlags(ServiceVerb::kUpdate);
  return flags.Given(RegistryLoginFlag().name) ||
         std::any_of(specs.begin(), specs.end(), [&flags](const FlagSpec& flag) {
           return flag.name != "rollback" && flags.Given(flag.name);
         });
}

// Handles --pull. Naming the present tag again together with --force means the same.
Status ApplyPull(Invocation& run, const pb::ServiceSpec& stored, pb::ServiceSpec* spec) {
  const std::string& image = spec->task().container().image();
  const bool is_same = image == stored.task().container().image();
  if (!is_same) option::kImageRenewal.Erase(spec->mutable_annotations()->mutable_labels());
  if (run.flags.Bool("pull") && !registry::IsMovableTag(image)) {
    return {Code::kFailedPrecondition,
            "the image " + Escaped(image) +
                " is no tag, so it cannot change\nhint: name a tag with --image"};
  }
  const bool repeats_tag = run.flags.Given("image") && run.flags.Bool("force");
  if (!is_same || !registry::IsMovableTag(image) || (!run.flags.Bool("pull") && !repeats_tag))
    return Status::Ok();
  spec->mutable_task()->set_force_update(stored.task().force_update() + 1);
  services::AskForRenewal({services::ImageOrigin::kRegistry, run.now}, spec);
  return Status::Ok();
}

Status UpdateService(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("service ID missing", "update command takes exactly 1 argument"));
  if (run.flags.Bool("rollback") && ChangesSpec(run.flags)) {
    return run.Misused("--rollback cannot be combined with other changes");
  }
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindNamedService(run, text, Purpose::kChange));
  if (run.flags.Bool("rollback")) return UndoLastUpdate(run, service);
  pb::UpdateServiceRequest request = UpdateOf(service);
  SWARM_RETURN_IF_ERROR(Apply(run, ServiceVerb::kUpdate, request.mutable_spec()));
  SWARM_RETURN_IF_ERROR(ApplyPull(run, service.spec(), request.mutable_spec()));
  if (google::protobuf::util::MessageDifferencer::Equals(request.spec(), service.spec())) {
    const bool names_tag = run.flags.Given("image") &&
                           registry::IsMovableTag(service.spec().task().container().image());
    return {Code::kFailedPrecondition,
            names_tag ? "no changes detected\n"
                        "hint: to use the image that the tag points to now, add --pull"
                      : "no changes detected"};
  }
  SWARM_ASSIGN_OR_RETURN(const auto response,
                         run.client.Call(pb::Control::kUpdateService, request));
  ShowAdmissionWarnings(run, response);
  return Written(run, response.service(), Aim::kSpec, &service);
}

// The request that "web=3" stands for.
Result<pb::UpdateServiceRequest> ScalingOf(Invocation& run, const std::string& text) {
  const auto equal = text.rfind('=');
  if (equal == 0 || equal == std::string::npos) {
    return run.Misused("a service to scale is written like web=3: " + text);
  }
  const auto replicas = ParseUint(text.substr(equal + 1), 10, 64);
  if (!replicas.ok()) return run.Misused("a service to scale is written like web=3: " + text);
  const std::string name = text.substr(0, equal);
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindNamedService(run, name, Purpose::kChange));
  if (!service.spec().has_replicated()) {
    return Status(Code::kFailedPrecondition,
                  "service " + name + " is not replicated: only replicated services can be scaled");
  }
  pb::UpdateServiceRequest request = UpdateOf(service);
  request.mutable_spec()->mutable_replicated()->set_replicas(*replicas);
  return request;
}

Status UpdateAll(Invocation& run, const std::vector<pb::UpdateServiceRequest>& requests,
                 bool waits) {
  std::vector<pb::Service> written;
  for (const pb::UpdateServiceRequest& request : requests) {
    SWARM_ASSIGN_OR_RETURN(const auto response,
                           run.client.Call(pb::Control::kUpdateService, request));
    ShowAdmissionWarnings(run, response);
    NoteIfStopped(run, response.service());
    written.push_back(response.service());
    run.out += response.service().id() + "\n";
  }
  run.Flush();
  const Status status = waits ? AwaitServices(run, written) : Status::Ok();
  PrintVolumeNotices(run, written, waits && status.ok());
  return status;
}

Status Scale(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("service missing, such as web=3");
  // Nothing changes before all are understood.
  std::vector<pb::UpdateServiceRequest> requests;
  for (const std::string& text : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(requests.emplace_back(), ScalingOf(run, text));
  }
  return UpdateAll(run, requests, ShallWait(run));
}

Result<std::vector<std::vector<pb::Service>>> ServicesToRestart(Invocation& run) {
  std::vector<pb::Service> named;
  std::vector<pb::Service> others;
  std::set<std::string> stacks;
  for (const std::string& text : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(pb::Service service, FindNamedService(run, text, Purpose::kChange));
    const std::string stack = model::Of(service).stack();
    if (!stack.empty() && stacks.insert(stack).second) {
      SWARM_ASSIGN_OR_RETURN(const auto listed, ServicesOf(run.client, stack));
      others.append_range(listed.services());
    }
    if (!std::ranges::contains(named, service.id(), &pb::Service::id))
      named.push_back(std::move(service));
  }
  return GroupsToRestart(std::move(named), others);
}

Status RestartServices(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("service ID missing");
  SWARM_ASSIGN_OR_RETURN(auto groups, ServicesToRestart(run));
  for (std::vector<pb::Service>& group : groups) {
    std::vector<pb::UpdateServiceRequest> requests;
    for (pb::Service& service : group) {
      // A dependant may have changed while its dependencies restarted.
      if (&group != &groups.front()) {
        SWARM_ASSIGN_OR_RETURN(service, FindService(run.client, service.id()));
      }
      pb::TaskSpec& task = *requests.emplace_back(UpdateOf(service)).mutable_spec()->mutable_task();
      task.set_force_update(task.force_update() + 1);
      option::kStopped.Erase(
          requests.back().mutable_spec()->mutable_annotations()->mutable_labels());
    }
    SWARM_RETURN_IF_ERROR(UpdateAll(run, requests, ShallWait(run) || &group != &groups.back()));
  }
  return Status::Ok();
}

Status Rollback(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("service ID missing", "rollback command takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindNamedService(run, text, Purpose::kChange));
  swarmd::v1::GetRollbackTargetRequest question;
  question.set_service_id(service.id());
  const auto target = run.client.Call(swarmd::v1::Releases::kGetRollbackTarget, question);
  SWARM_RETURN_IF_ERROR(target.status());
  if (!target->known() || (!target->has_spec() && !service.has_previous_spec())) {
    return UndoLastUpdate(run, service);
  }
  if (!target->has_spec()) {
    const std::string& name = service.spec().annotations().name();
    return {Code::kFailedPrecondition,
            "service " + name + " has no other version that ran successfully\n" +
                "hint: to undo its last update anyway, run: swarmctl service update --rollback " +
                name + ConnectionFlags(run.flags)};
  }
  SWARM_RETURN_IF_ERROR(CheckStillExist(run.client, target->spec(), &service));
  pb::UpdateServiceRequest request = UpdateOf(service);
  Logins logins(run);
  SWARM_ASSIGN_OR_RETURN(*request.mutable_spec(),
                         EarlierSpec(run, logins, target->spec(), &service));
  SWARM_ASSIGN_OR_RETURN(const auto response,
                         run.client.Call(pb::Control::kUpdateService, request));
  ShowAdmissionWarnings(run, response);
  return Written(run, response.service(), Aim::kSpec, &service);
}

Status RemoveNamedServices(Invocation& run) {
  std::vector<pb::Service> removed;
  SWARM_RETURN_IF_ERROR(
      run.ForEach("service ID missing", [&run, &removed](const std::string& text) -> Status {
        SWARM_ASSIGN_OR_RETURN(pb::Service service, FindNamedService(run, text, Purpose::kChange));
        pb::RemoveServiceRequest request;
        request.set_service_id(service.id());
        SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kRemoveService, request).status());
        run.out += text + "\n";
        removed.push_back(std::move(service));
        return Status::Ok();
      }));
  if (!ShallWait(run)) return Status::Ok();
  run.Flush();
  for (const pb::Service& service : removed) SWARM_RETURN_IF_ERROR(AwaitRemoval(run, service));
  return Status::Ok();
}

std::vector<FlagSpec> WithWaiting(std::vector<FlagSpec> flags) {
  for (FlagSpec& flag : WaitFlags()) flags.push_back(std::move(flag));
  return flags;
}

std::vector<FlagSpec> WritingFlags(ServiceVerb verb) {
  std::vector<FlagSpec> flags = ServiceFlags(verb);
  flags.push_back(RegistryLoginFlag());
  return WithWaiting(std::move(flags));
}

constexpr const char* kCreateAbout =
    "Without --name, the service is named after its image. Flags can also follow the image, but\n"
    "not its command.\n"
    "If a flag takes several strings, separate them with commas or repeat the flag. Put a\n"
    "string that contains a comma in double quotes: --tmpfs '\"/tmp:size=1m,ro\"'. Between\n"
    "NAME=value strings, a comma separates only if another NAME= follows, so\n"
    "--env LIST=1,2,3 is one variable.";
constexpr const char* kUpdateAbout =
    "Changes only the settings that you give. --env and --label keep the other names, and\n"
    "--env-rm, --network-add and so on change single items. Tasks are replaced one at a time\n"
    "unless --update-parallelism is set.";
constexpr const char* kScaleAbout = "Give one or more services, each as SERVICE=REPLICAS.";

Command ServiceCommands() {
  constexpr auto kNames = Completes::kServices;
  return {"service",
          {"svc"},
          "",
          "Create, update and scale individual services",
          {},
          {{"create",
            {},
            "[image [argument...]]",
            "Create a service",
            WritingFlags(ServiceVerb::kCreate),
            {},
            CreateService,
            Completes::kNothing,
            kCreateAbout,
            1},
           ServiceHistoryCommand(),
           {"inspect",
            {},
            "<service>",
            "Inspect a service",
            {AllTasksFlag(), FormatFlag(), WholeTextFlag()},
            {},
            InspectService,
            kNames},
           {"logs",
            {"log"},
            "<service...>",
            "Show the logs of services",
            ServiceLogFlags(),
            {},
            ServiceLogs,
            kNames,
            kLogsAbout},
           {"ls",
            {"list"},
            "",
            "List services",
            ListFlags(std::string(kCommonFilters) + ", runtime"),
            {},
            ListServices},
           {"ps",
            {},
            "<service...>",
            "List the tasks of services",
            TaskListFlags(),
            {},
            TasksOfService,
            kNames},
           {"remove",
            {"rm"},
            "<service...>",
            "Remove services",
            WithWaiting({}),
            {},
            RemoveNamedServices,
            kNames},
           {"restart",
            {},
            "<service...>",
            "Restart services, following their update policies",
            WithWaiting({}),
            {},
            RestartServices,
            kNames},
           {"rollback",
            {},
            "<service>",
            "Roll a service back to the last different version that ran",
            WithWaiting({}),
            {},
            Rollback,
            kNames},
           {"scale",
            {},
            "<service>=<replicas>...",
            "Change the number of replicas of services",
            WithWaiting({}),
            {},
            Scale,
            kNames,
            kScaleAbout},
           {"update",
            {},
            "<service>",
            "Update a service",
            WritingFlags(ServiceVerb::kUpdate),
            {},
            UpdateService,
            kNames,
            kUpdateAbout}},
          nullptr};
}

const RegisteredCommand kServiceCommands(ServiceCommands);

}  // namespace
}  // namespace swarm::ctl
