#include "lists.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <span>
#include <tuple>
#include <utility>

#include "access/redaction.h"
#include "access/task_error.h"
#include "base/json.h"
#include "base/strings.h"
#include "conditions/faults.h"
#include "cron/next_run.h"
#include "domains/protection.h"
#include "model/service.h"
#include "peers/peers.h"
#include "plugin_list/plugin_list.h"
#include "volumes/verdicts.h"

namespace swarm::webview {
namespace {

constexpr std::size_t kMostItems = 200;
// At most this many users of a volume, and warnings of a list, are shown.
constexpr std::size_t kMostDetails = 10;
// The page warns of a missing leader only after this time, which exceeds an ordinary election.
constexpr std::int64_t kLeaderlessMs = 3000;

using swarmd::v1::LocalVolume;
using swarmd::v1::VolumeNotice;
using task_counts::State;
using task_counts::StateName;
using task_counts::Verdict;
using ServicePtr = std::shared_ptr<const pb::Service>;

// Returns the name of a protobuf enum value in lower case, such as "running".
template <class Enum>
std::string EnumName(Enum value) {
  const auto* found = google::protobuf::GetEnumDescriptor<Enum>()->FindValueByNumber(value);
  return found == nullptr ? "unknown" : base::ToLower(found->name());
}

Status ReadNumber(std::string_view text, const char* name, std::size_t* out) {
  if (text.empty()) return Status::Ok();
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, *out);
  if (error == std::errc() && stop == end) return Status::Ok();
  return {Code::kInvalidArgument, std::string(name) + " is not a number"};
}

bool Matches(const Range& range, std::string_view text) {
  return range.search.empty() || base::ToLower(text).contains(range.search);
}

template <class M>
std::vector<std::shared_ptr<const M>> AllOf(const View& view) {
  auto all = view.Find<M>(By::All());
  if (!all.ok()) return {};
  return *std::move(all);
}

// Returns the items in `range`, in order. Items beyond the range are not sorted.
template <class Items, class Less, class Show>
Json Paginate(Items items, const Range& range, const Less& less, const Show& show) {
  const std::size_t begin = std::min(range.offset, items.size());
  const std::size_t end = std::min(begin + range.limit, items.size());
  const auto at = [&items](std::size_t place) {
    return items.begin() + static_cast<std::ptrdiff_t>(place);
  };
  std::partial_sort(items.begin(), at(end), items.end(), less);
  Json out = Json::array();
  for (auto item = at(begin); item != at(end); ++item) out.push_back(show(*item));
  return {{"total", items.size()}, {"items", std::move(out)}};
}

std::string NodeName(const View& view, const std::string& id) {
  const auto node = view.Get<pb::Node>(id);
  return node ? plugin_list::NameOf(*node) : id;
}

std::string ImageOf(const pb::TaskSpec& spec) {
  const std::string& image = spec.container().image();
  return image.substr(0, image.find('@'));
}

const char* ModeOf(const pb::ServiceSpec& spec) {
  switch (spec.mode_case()) {
    case pb::ServiceSpec::kGlobal:
      return "global";
    case pb::ServiceSpec::kReplicatedJob:
      return "job";
    case pb::ServiceSpec::kGlobalJob:
      return "global job";
    default:
      return "replicated";
  }
}

std::string VersionOf(const pb::Node& node) {
  const pb::NodeDescription& description = node.description();
  if (peers::RunsSwarmd(description)) return "swarmd " + std::string(peers::ReleaseOf(description));
  const std::string& version = description.engine().engine_version();
  return version.empty() ? "" : "Docker " + version;
}

// Returns "" for a worker. A follower hears only from the leader, so it judges other managers by
// the state that the leader has stored.
std::string_view ReachabilityOf(const Snapshot& cluster, const std::string& node_id) {
  const auto member = std::ranges::find(cluster.managers, node_id, &Member::node_id);
  if (member == cluster.managers.end()) return "";
  if (node_id == cluster.leader.node_id) return "leader";
  bool reachable = member->reachable;
  if (!member->self && !cluster.leader.self && !cluster.leader.node_id.empty()) {
    const auto node = cluster.view.Get<pb::Node>(node_id);
    const auto state = node ? node->status().state() : pb::NodeStatus::UNKNOWN;
    reachable = state == pb::NodeStatus::READY || (reachable && state != pb::NodeStatus::DOWN);
  }
  return reachable ? "reachable" : "unreachable";
}

bool IsReady(const Snapshot& cluster, const pb::Node& node) {
  return node.status().state() == pb::NodeStatus::READY &&
         ReachabilityOf(cluster, node.id()) != "unreachable";
}

bool Visible(const Snapshot& cluster, const pb::Annotations& annotations) {
  return cluster.caller.Sees(model::StackOf(annotations));
}

// The previous specification needs its own check, because an administrator may have moved the
// service here from another stack.
bool SeesPrevious(const Snapshot& cluster, const pb::Service& service) {
  return service.has_previous_spec() && Visible(cluster, service.previous_spec().annotations());
}

// Decides only whether the page offers a button. The call itself is authorized separately.
bool MayChangeServices(const Snapshot& cluster) {
  return cluster.caller.role != access::Role::kViewer;
}

const std::string& NameOf(const Verdict& item) { return item.service->spec().annotations().name(); }

// Masks the values that the caller may not see. The error of a task may quote its environment
// variables, or the options of the cluster's log driver.
std::string ShownError(const Snapshot& cluster, const std::string& error, const Task& task) {
  if (cluster.caller.role == access::Role::kViewer) return access::ErrorWithoutValues(error, task);
  const bool default_driver =
      task.extras && task.extras->log_driver && !task.spec->has_log_driver();
  if (cluster.caller.role == access::Role::kAdmin || !default_driver) return error;
  return access::ErrorWithoutValuesOf(error, *task.extras->log_driver);
}

std::span<const VolumeNotice> NoticesOf(const Snapshot& cluster, const pb::Service& service) {
  if (cluster.notices == nullptr) return {};
  const auto found = cluster.notices->find(service.id());
  if (found == cluster.notices->end()) return {};
  return found->second;
}

// Leaves out notices that the service's `reason` already contains.
Json NoticesToJson(std::span<const VolumeNotice> notices, const std::string& reason) {
  Json out = Json::array();
  for (const VolumeNotice& notice : notices) {
    if (notice.kind() == VolumeNotice::HOME || reason.contains(notice.text())) continue;
    out.push_back({{"kind", EnumName(notice.kind())}, {"text", notice.text()}});
  }
  return out;
}

std::vector<Verdict> VisibleServices(const Snapshot& cluster) {
  std::vector<Verdict> out;
  for (const ServicePtr& service : AllOf<pb::Service>(cluster.view)) {
    if (!Visible(cluster, service->spec().annotations())) continue;
    out.push_back(VerdictOn(cluster, *service));
    out.back().service = service;
  }
  return out;
}

// Maps all healthy states to one value, so that healthy objects are sorted by name alone.
State Urgency(State state) { return std::min(state, State::kRunning); }

// Describes a failure for the page: the task whose logs explain it, and the commands that help.
Json CauseToJson(const Snapshot& cluster, const pb::Service& service, const Verdict& verdict) {
  const auto update = service.update_status().state();
  const bool undone = update == pb::UpdateStatus::ROLLBACK_STARTED ||
                      update == pb::UpdateStatus::ROLLBACK_COMPLETED;
  const bool fails = verdict.state <= State::kPaused;
  if (!fails && !(undone && verdict.task)) return nullptr;
  const std::string& name = service.spec().annotations().name();
  const Task* task = verdict.task.get();
  const bool ran =
      task != nullptr && (task->status.state == pb::FAILED || task->status.state == pb::COMPLETE);
  Json commands = Json::array();
  commands.push_back((ran ? "swarmctl service logs " : "swarmctl service ps --all ") + name);
  if (update == pb::UpdateStatus::PAUSED && SeesPrevious(cluster, service) &&
      MayChangeServices(cluster)) {
    commands.push_back("swarmctl service rollback " + name);
  }
  Json out = {{"commands", std::move(commands)}};
  if (!fails) out["undone"] = ShownError(cluster, task->status.err, *task);
  if (ran) out["task"] = task->id;
  if (ran) out["taskName"] = ShortName(cluster.view, *task);
  return out;
}

Json SpecToJson(const Snapshot& cluster, pb::ServiceSpec spec, Json* network_names) {
  pb::TaskSpec& task = *spec.mutable_task();
  if (cluster.caller.role == access::Role::kViewer) access::HideValues(&task);
  if (task.has_container()) task.mutable_container()->clear_pull_options();
  // A message of an unknown type cannot be written as JSON.
  if (task.has_generic()) task.mutable_generic()->clear_payload();
  for (const pb::NetworkAttachmentConfig& attachment : task.networks()) {
    const auto network = cluster.view.Get<pb::Network>(attachment.target());
    if (network) (*network_names)[network->id()] = network->spec().annotations().name();
  }
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  const auto written = google::protobuf::util::MessageToJsonString(spec, &text, options);
  if (!written.ok()) return {{"task", {{"unreadable", written.ToString()}}}};
  return base::ParseJson(text);
}

bool IsOnLostNode(const LocalVolume& copy) {
  return copy.node_state() == LocalVolume::DOWN || copy.node_state() == LocalVolume::REMOVED;
}

// The words are those of `swarmctl volume ls`.
std::string VolumeState(const LocalVolume& copy) {
  if (!copy.operation().empty()) return "being " + copy.operation();
  if (copy.state() == LocalVolume::MISSING || copy.state() == LocalVolume::SET_ASIDE)
    return EnumName(copy.state());
  if (IsOnLostNode(copy)) return "node_" + EnumName(copy.node_state());
  if (copy.state() == LocalVolume::ASSUMED) return "not_reported";
  if (copy.volume().in_use()) return "in_use";
  return copy.tasks().empty() ? "unused" : "needed";
}

Json DescribeCopy(const LocalVolume& copy) {
  const swarmd::v1::NodeVolume& volume = copy.volume();
  const auto& users = copy.tasks().empty() ? copy.services() : copy.tasks();
  const int shown = std::min(users.size(), static_cast<int>(kMostDetails));
  Json out = {{"name", volume.name()},
              {"target", volume.slot().target()},
              {"node", copy.node_id()},
              {"nodeName", copy.hostname()},
              {"nodeState", EnumName(copy.node_state())},
              {"stack", copy.stack()},
              {"state", VolumeState(copy)},
              {"warning", volume.warning()},
              {"users", std::vector<std::string>(users.begin(), users.begin() + shown)},
              {"moreUsers", users.size() - shown}};
  if (copy.has_backed_up_at()) out["backup"] = copy.backed_up_at().seconds();
  if (volume.has_size()) out["size"] = volume.size().disk_bytes();
  return out;
}

}  // namespace

Result<Range> RangeOf(const http::ServerRequest& request) {
  Range range;
  range.search = base::ToLower(request.Query("search"));
  SWARM_RETURN_IF_ERROR(ReadNumber(request.Query("offset"), "offset", &range.offset));
  SWARM_RETURN_IF_ERROR(ReadNumber(request.Query("limit"), "limit", &range.limit));
  range.limit = std::min(range.limit, kMostItems);
  return range;
}

bool SeesTask(const access::Caller& caller, const View& view, const Task& task) {
  if (caller.stacks.empty()) return true;
  const ServicePtr service = view.Get<pb::Service>(task.service_id);
  return caller.Sees(
      model::StackOf(service ? service->spec().annotations() : *task.service_annotations));
}

ServicePtr FindService(const Snapshot& cluster, const std::string& id) {
  ServicePtr service = cluster.view.Get<pb::Service>(id);
  return service && Visible(cluster, service->spec().annotations()) ? service : nullptr;
}

TaskPtr FindTask(const Snapshot& cluster, const std::string& id) {
  TaskPtr task = cluster.view.GetTask(id);
  return task && SeesTask(cluster.caller, cluster.view, *task) ? task : nullptr;
}

Verdict VerdictOn(const Snapshot& cluster, const pb::Service& service) {
  const auto found = cluster.census.services.find(service.id());
  // The service may be newer than the census.
  if (found == cluster.census.services.end()) return {nullptr, State::kStarting};
  Verdict out = found->second.verdict;
  for (const VolumeNotice& notice : NoticesOf(cluster, service)) volumes::AddNotice(notice, &out);
  return out;
}

std::string ShortName(const View& view, const Task& task) {
  if (task.service_id.empty()) return task.id;
  // The slots of a job begin at 0.
  const ServicePtr service = task.slot == 0 ? view.Get<pb::Service>(task.service_id) : nullptr;
  const bool numbered = task.slot != 0 || (service && service->spec().has_replicated_job());
  return task.service_annotations->name() + "." +
         (numbered ? std::to_string(task.slot) : NodeName(view, task.node_id));
}

Json Overview(const Snapshot& cluster) {
  const std::vector<Verdict> services = VisibleServices(cluster);
  Census::OfNode tasks;
  std::size_t failing = 0;
  std::map<std::string, std::size_t> task_states;
  for (const Verdict& item : services) {
    tasks.running += item.counts.running;
    tasks.waiting += item.counts.waiting;
    if (item.state == State::kFailing) ++failing;
    const auto counted = cluster.census.services.find(item.service->id());
    if (counted == cluster.census.services.end()) continue;
    int state = 0;
    for (const std::uint64_t count : counted->second.states) {
      if (count > 0) task_states[EnumName(static_cast<pb::TaskState>(state))] += count;
      state += task_counts::kTaskStateStep;
    }
  }
  std::size_t ready = 0;
  std::size_t impaired = 0;
  std::map<std::string, std::size_t> node_states;
  const auto nodes = AllOf<pb::Node>(cluster.view);
  std::vector<const pb::Node*> managers;
  for (const auto& node : nodes) {
    if (node->role() == pb::MANAGER) managers.push_back(node.get());
    ++node_states[EnumName(node->status().state())];
    if (IsReady(cluster, *node)) ++ready;
    if (!conditions::Of(*node).empty()) ++impaired;
  }
  Json unreachable = Json::array();
  for (const Member& member : cluster.managers) {
    if (ReachabilityOf(cluster, member.node_id) != "unreachable") continue;
    unreachable.push_back(NodeName(cluster.view, member.node_id));
  }
  const auto networks = std::ranges::count_if(
      AllOf<pb::Network>(cluster.view),
      [&](const auto& network) { return Visible(cluster, network->spec().annotations()); });
  const LeaderInfo& leader = cluster.leader;
  return {
      {"tasks", task_states},
      {"running", tasks.running},
      {"waiting", tasks.waiting},
      {"services", services.size()},
      {"failing", failing},
      {"networks", networks},
      {"nodes", node_states},
      {"ready", ready},
      {"impaired", impaired},
      {"managers", cluster.managers.size()},
      {"unreachable", std::move(unreachable)},
      {"pluginDifferences", plugin_list::DifferencesOfManagers(managers)},
      {"leader", NodeName(cluster.view, leader.node_id)},
      {"leaderless", leader.node_id.empty() && leader.leaderless_ms >= kLeaderlessMs},
      {"user", {{"name", cluster.caller.name}, {"role", access::RoleName(cluster.caller.role)}}}};
}

Json Describe(const Snapshot& cluster, const pb::Service& service) {
  const pb::ServiceSpec& spec = service.spec();
  const Verdict verdict = VerdictOn(cluster, service);
  Json out = {{"id", service.id()},
              {"name", spec.annotations().name()},
              {"stack", model::StackOf(spec)},
              {"version", service.meta().version().index()},
              {"image", ImageOf(spec.task())},
              {"mode", ModeOf(spec)},
              {"running", verdict.counts.running},
              {"waiting", verdict.counts.waiting},
              {"wanted", verdict.counts.wanted},
              {"completed", verdict.counts.completed},
              {"health", StateName(verdict.state)},
              {"reason", verdict.reason},
              {"cause", CauseToJson(cluster, service, verdict)},
              {"notices", NoticesToJson(NoticesOf(cluster, service), verdict.reason)},
              {"hasPrevious", SeesPrevious(cluster, service)},
              {"mayChange", MayChangeServices(cluster)}};
  if (spec.has_replicated()) out["replicas"] = spec.replicated().replicas();
  if (const auto next = cron::NextRun(cluster.view, service))
    out["nextRun"] = next->time_since_epoch().count();
  if (service.job_status().has_last_execution())
    out["lastRun"] = service.job_status().last_execution().seconds();
  if (service.has_update_status()) {
    out["update"] = EnumName(service.update_status().state());
    out["updateMessage"] = service.update_status().message();
  }
  Json ports = Json::array();
  for (const pb::PortConfig& port : service.endpoint().ports()) {
    ports.push_back(std::to_string(port.published_port()) + ":" +
                    std::to_string(port.target_port()) + "/" + EnumName(port.protocol()));
  }
  out["ports"] = std::move(ports);
  out["domains"] = Json::array();
  for (const domains::Route& route : domains::RoutesOf(service.spec()))
    out["domains"].push_back(domains::UrlOf(route));
  return out;
}

Json Describe(const Snapshot& cluster, const pb::Node& node) {
  Census::OfNode tasks;
  if (cluster.caller.stacks.empty()) {
    const auto counted = cluster.census.nodes.find(node.id());
    if (counted != cluster.census.nodes.end()) tasks = counted->second;
  } else {
    const bool up = node.status().state() != pb::NodeStatus::DOWN;
    (void)cluster.view.FindTasks(By::Node(node.id()), [&](const TaskPtr& task) {
      if (!SeesTask(cluster.caller, cluster.view, *task)) return true;
      if (up && task->status.state == pb::RUNNING) ++tasks.running;
      if (task_counts::IsWaiting(*task)) ++tasks.waiting;
      return true;
    });
  }
  Json labels = Json::object();
  for (const auto& [key, value] : node.spec().annotations().labels()) labels[key] = value;
  const pb::NodeDescription& machine = node.description();
  const pb::Platform& platform = machine.platform();
  return {{"id", node.id()},
          {"name", plugin_list::NameOf(node)},
          {"role", EnumName(node.role())},
          {"reachability", ReachabilityOf(cluster, node.id())},
          {"availability", EnumName(node.spec().availability())},
          {"state", EnumName(node.status().state())},
          {"message", node.status().message()},
          {"conditions", conditions::Of(node)},
          {"address", node.status().addr()},
          {"version", VersionOf(node)},
          {"plugins", plugin_list::Names(plugin_list::Of(node).value_or(plugin_list::List()))},
          {"platform", platform.os().empty() ? "" : platform.os() + "/" + platform.architecture()},
          {"cpus", static_cast<double>(machine.resources().nano_cpus()) / 1e9},
          {"memory", machine.resources().memory_bytes()},
          {"labels", std::move(labels)},
          {"running", tasks.running},
          {"waiting", tasks.waiting},
          {"mayChange", cluster.caller.role == access::Role::kAdmin}};
}

Json Describe(const Snapshot& cluster, const Task& task) {
  const TaskStatusValue& status = task.status;
  Json out = {{"id", task.id},
              {"name", TaskName(task)},
              {"shortName", ShortName(cluster.view, task)},
              {"slot", task.slot},
              {"service", task.service_id},
              {"serviceName", task.service_annotations->name()},
              {"node", task.node_id},
              {"nodeName", NodeName(cluster.view, task.node_id)},
              {"image", ImageOf(*task.spec)},
              {"state", EnumName(status.state)},
              {"desired", EnumName(task.desired_state)},
              {"message", status.message},
              {"error", ShownError(cluster, status.err, task)},
              {"since", TaskTimestamp(task).seconds},
              {"mayEnter", MayChangeServices(cluster) && status.state == pb::RUNNING}};
  if (status.container && (status.state == pb::COMPLETE || status.state == pb::FAILED)) {
    out["exitCode"] = status.container->exit_code;
  }
  return out;
}

Json Definition(const Snapshot& cluster, const pb::Service& service) {
  Json networks = Json::object();
  const pb::ServiceSpec& previous = SeesPrevious(cluster, service)
                                        ? service.previous_spec()
                                        : pb::ServiceSpec::default_instance();
  Json out = {{"spec", SpecToJson(cluster, service.spec(), &networks)},
              {"previous", SpecToJson(cluster, previous, &networks)},
              {"specVersion", service.spec_version().index()},
              {"warnings", domains::ProtectionWarnings(service.spec(), previous)},
              {"redacted", cluster.caller.role == access::Role::kViewer}};
  out["networks"] = std::move(networks);
  return out;
}

Json Stacks(const Snapshot& cluster, const Range& range) {
  struct Stack {
    std::string_view name;
    const Verdict* worst = nullptr;
    std::size_t services = 0;
    std::size_t failing = 0;
    std::uint64_t running = 0;
    std::uint64_t wanted = 0;
    std::int64_t changed = 0;
  };
  const std::vector<Verdict> services = VisibleServices(cluster);
  std::map<std::string_view, Stack> by_name;
  for (const Verdict& item : services) {
    const std::string_view name = model::StackOf(*item.service);
    if (name.empty() || !Matches(range, name)) continue;
    Stack& stack = by_name[name];
    stack.name = name;
    if (stack.worst == nullptr || item.state < stack.worst->state) stack.worst = &item;
    ++stack.services;
    if (item.state == State::kFailing) ++stack.failing;
    stack.changed = std::max(stack.changed, item.service->meta().updated_at().seconds());
    if (model::Of(item.service->spec()).IsJob()) continue;
    stack.running += item.counts.running;
    stack.wanted += item.counts.wanted;
  }
  std::vector<Stack> stacks;
  stacks.reserve(by_name.size());
  for (const auto& [name, stack] : by_name) stacks.push_back(stack);
  const auto order = [](const Stack& stack) {
    return std::pair(Urgency(stack.worst->state), stack.name);
  };
  return Paginate(
      std::move(stacks), range, [&](const Stack& a, const Stack& b) { return order(a) < order(b); },
      [](const Stack& stack) -> Json {
        const std::string& reason = stack.worst->reason;
        return {{"name", stack.name},
                {"health", StateName(stack.worst->state)},
                {"reason", reason.empty() ? "" : NameOf(*stack.worst) + ": " + reason},
                {"services", stack.services},
                {"failing", stack.failing},
                {"running", stack.running},
                {"wanted", stack.wanted},
                {"changed", stack.changed}};
      });
}

Json Services(const Snapshot& cluster, std::string_view stack, const Range& range) {
  std::vector<Verdict> services = VisibleServices(cluster);
  std::erase_if(services, [&](const Verdict& item) {
    return (!stack.empty() && model::StackOf(*item.service) != stack) ||
           !Matches(range, NameOf(item) + " " + ImageOf(item.service->spec().task()));
  });
  const auto order = [](const Verdict& item) {
    return std::pair(Urgency(item.state), std::string_view(NameOf(item)));
  };
  return Paginate(
      std::move(services), range, [&](const auto& a, const auto& b) { return order(a) < order(b); },
      [&](const Verdict& item) { return Describe(cluster, *item.service); });
}

Json Nodes(const Snapshot& cluster, const Range& range) {
  auto nodes = AllOf<pb::Node>(cluster.view);
  std::erase_if(nodes, [&](const auto& node) {
    return !Matches(range, plugin_list::NameOf(*node) + " " + node->status().addr());
  });
  const auto order = [&](const pb::Node& node) {
    return std::tuple(IsReady(cluster, node), conditions::Of(node).empty(),
                      node.role() != pb::MANAGER, plugin_list::NameOf(node), node.id());
  };
  return Paginate(
      std::move(nodes), range, [&](const auto& a, const auto& b) { return order(*a) < order(*b); },
      [&](const auto& node) { return Describe(cluster, *node); });
}

Json Networks(const Snapshot& cluster, const Range& range) {
  auto networks = AllOf<pb::Network>(cluster.view);
  std::erase_if(networks, [&](const auto& network) {
    const pb::Annotations& annotations = network->spec().annotations();
    return !Visible(cluster, annotations) || !Matches(range, annotations.name());
  });
  return Paginate(
      std::move(networks), range,
      [](const auto& a, const auto& b) {
        return a->spec().annotations().name() < b->spec().annotations().name();
      },
      [](const std::shared_ptr<const pb::Network>& network) -> Json {
        Json subnets = Json::array();
        for (const pb::IPAMConfig& config : network->ipam().configs()) {
          subnets.push_back(config.subnet());
        }
        const std::string& driver = network->driver_state().name();
        return {{"id", network->id()},
                {"name", network->spec().annotations().name()},
                {"stack", model::StackOf(*network)},
                {"driver", driver.empty() ? network->spec().driver_config().name() : driver},
                {"subnets", std::move(subnets)}};
      });
}

Json Volumes(const VolumeParts& parts, std::string_view service, std::string_view node_id,
             const Range& range) {
  std::vector<const LocalVolume*> copies;
  Json warnings = Json::array();
  for (const auto& part : parts) {
    for (const std::string& warning : part->warnings()) {
      if (warnings.size() < kMostDetails) warnings.push_back(warning);
    }
    for (const LocalVolume& copy : part->volumes()) {
      if (!node_id.empty() && copy.node_id() != node_id) continue;
      if (!service.empty() && std::ranges::count(copy.services(), service) == 0) continue;
      if (Matches(range, copy.volume().name()) || Matches(range, copy.hostname()) ||
          Matches(range, copy.stack())) {
        copies.push_back(&copy);
      }
    }
  }
  const auto order = [](const LocalVolume* copy) {
    const bool is_healthy = copy->state() != LocalVolume::MISSING && !IsOnLostNode(*copy);
    return std::tuple(is_healthy, std::string_view(copy->volume().name()),
                      std::string_view(copy->node_id()));
  };
  Json out = Paginate(
      std::move(copies), range, [&](const auto* a, const auto* b) { return order(a) < order(b); },
      [](const LocalVolume* copy) { return DescribeCopy(*copy); });
  out["warnings"] = std::move(warnings);
  return out;
}

Json TasksOfService(const Snapshot& cluster, const OrderedTasks& tasks, const Range& range) {
  Json items = Json::array();
  auto task =
      std::next(tasks.begin(), static_cast<std::ptrdiff_t>(std::min(range.offset, tasks.size())));
  for (; task != tasks.end() && items.size() < range.limit; ++task) {
    items.push_back(Describe(cluster, **task));
  }
  return {{"total", tasks.size()}, {"items", std::move(items)}};
}

Json TasksOfNode(const Snapshot& cluster, const std::string& id, const Range& range) {
  std::vector<TaskPtr> tasks;
  (void)cluster.view.FindTasks(By::Node(id), [&](const TaskPtr& task) {
    if (SeesTask(cluster.caller, cluster.view, *task)) tasks.push_back(task);
    return true;
  });
  return Paginate(std::move(tasks), range, ListOrder(),
                  [&](const TaskPtr& task) { return Describe(cluster, *task); });
}

}  // namespace swarm::webview
