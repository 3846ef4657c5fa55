// swarmctl node: ls, inspect, ps, update, remove, and the changes of availability and role.
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "cli/command.h"
#include "cli/filters.h"
#include "cli/list_changes.h"
#include "cli/registration.h"
#include "cluster/join_command.h"
#include "constraint/constraint.h"
#include "manager/label_check.h"
#include "manager/resolve.h"
#include "model/options.h"
#include "monitoring/usage.h"
#include "nodes/answering_node.h"
#include "nodes/engine_reasons.h"
#include "nodes/node_data.h"
#include "nodes/node_spec.h"
#include "nodes/node_summary.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "swarmd/v1/usage.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/task_table.h"
#include "wait/drain.h"

namespace swarm::ctl {
namespace {

const std::string& ShownName(const pb::Node& node) {
  const std::string& name = node.spec().annotations().name();
  return name.empty() ? node.description().hostname() : name;
}

std::string ShownManagerStatus(const pb::Node& node) {
  if (node.has_manager_status()) {
    return pb::RaftMemberStatus::Reachability_Name(node.manager_status().reachability()) +
           (node.manager_status().leader() ? " *" : "");
  }
  return node.spec().desired_role() == pb::MANAGER ? "UNKNOWN" : "";
}

using UsageByNode = std::map<std::string, ::swarmd::v1::NodeUsage>;

// Of all nodes if `id` is empty. A leader that gives no figures soon does not hold up the rest.
UsageByNode UsageOfNodes(Client& client, const std::string& id = "") {
  ::swarmd::v1::GetUsageRequest request;
  request.set_nodes(true);
  if (!id.empty()) request.add_node_ids(id);
  const auto usage =
      client.CallWithin(std::chrono::seconds(2), swarmd::v1::Usage::kGetUsage, std::move(request));
  if (!usage.ok()) return {};
  UsageByNode out;
  for (const auto& row : (*usage)->nodes()) out[row.node_id()] = row;
  return out;
}

// Why it takes no tasks, or not all.
std::string ErrorOfNode(const pb::Node& node, const ::swarmd::v1::NodeUsage& usage,
                        const std::map<std::string, std::string>& reasons) {
  if (node.status().state() == pb::NodeStatus::READY) return Join(ErrorsOf(node, usage), "; ");
  const auto reason = reasons.find(node.id());
  return reason != reasons.end() && !reason->second.empty() ? reason->second
                                                            : node.status().message();
}

Status ListNodes(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  pb::ListNodesRequest request;
  auto* filters = request.mutable_filters();
  auto keys = CommonFilters(filters);
  keys.push_back(LabelFilter("node.label", filters->mutable_node_labels()));
  keys.push_back(WordFilter("role", *pb::NodeRole_descriptor(), filters->mutable_roles()));
  keys.push_back(WordFilter("membership", *pb::NodeSpec::Membership_descriptor(),
                            filters->mutable_memberships()));
  SWARM_RETURN_IF_ERROR(ReadFilters(run, keys));
  SWARM_ASSIGN_OR_RETURN(auto found, run.client.Call(pb::Control::kListNodes, request));
  SortByName(found.mutable_nodes(), ShownName);
  const bool all_ready = std::all_of(
      found.nodes().begin(), found.nodes().end(),
      [](const pb::Node& node) { return node.status().state() == pb::NodeStatus::READY; });
  const auto reasons = all_ready ? std::map<std::string, std::string>() : EngineReasons(run.client);
  UsageByNode usage;
  if (form == Form::kText || form == Form::kTemplate) usage = UsageOfNodes(run.client);
  const bool any_disk = std::ranges::any_of(
      found.nodes(), [&usage](const pb::Node& node) { return usage[node.id()].has_disk(); });
  const bool any_error =
      !all_ready || std::ranges::any_of(found.nodes(), [&usage](const pb::Node& node) {
        return !ErrorsOf(node, usage[node.id()]).empty();
      });
  const bool any_version = std::ranges::any_of(
      found.nodes(), [](const pb::Node& node) { return !SwarmdVersionOf(node).empty(); });
  using Use = Column::Use;
  ShowObjects(run, form, found.nodes(), ListTable(),
              {"ID",
               "Name",
               {"Membership", Use::kExpendable},
               "Status",
               "Availability",
               "Manager Status",
               {"Hostname", Use::kField},
               {"Role", Use::kField},
               {"Address", Use::kField},
               {"Engine Version", Use::kField},
               {"Labels", Use::kField},
               {"Version", any_version ? Use::kShown : Use::kField},
               {"Disk Free", any_disk ? Use::kExpendable : Use::kField},
               {"Error", any_error ? Use::kShown : Use::kField}},
              [&reasons, &usage](const pb::Node& node) {
                return std::vector<std::string>{
                    node.id(),
                    ShownName(node),
                    pb::NodeSpec::Membership_Name(node.spec().membership()),
                    pb::NodeStatus::State_Name(node.status().state()),
                    pb::NodeSpec::Availability_Name(node.spec().availability()),
                    ShownManagerStatus(node),
                    node.description().hostname(),
                    ToLower(pb::NodeRole_Name(node.spec().desired_role())),
                    node.status().addr(),
                    node.description().engine().engine_version(),
                    PairText(node.spec().annotations().labels(), ","),
                    SwarmdVersionOf(node),
                    DiskFreeText(usage[node.id()]),
                    OneLine(ErrorOfNode(node, usage[node.id()], reasons))};
              });
  return Status::Ok();
}

Status InspectNode(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("node ID missing", "inspect command takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, text));
  return ShowOne(run, node, [&]() -> Status {
    pb::ListTasksRequest::Filters filters;
    filters.add_node_ids(node.id());
    SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(run.client, filters));
    run.out += NodeSummary(node, UsageOfNodes(run.client, node.id())[node.id()]);
    if (!tasks.empty()) run.out += "\n" + TaskTable(run, std::move(tasks), run.flags.Bool("all"));
    return Status::Ok();
  });
}

Status TasksOfNode(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("node ID missing");
  pb::ListTasksRequest request;
  for (const std::string& text : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, text));
    request.mutable_filters()->add_node_ids(node.id());
  }
  return ShowTasks(run, std::move(request));
}

// A node's object changes with its state, so the version that was read may be old by now.
Status WithNewestVersion(const std::function<Status()>& change) {
  constexpr int kAttempts = 5;
  Status status;
  for (int i = 0; i < kAttempts; ++i) {
    status = change();
    if (status.cause() != Cause::kSequenceConflict) break;
  }
  return status;
}

Status SetAvailability(Invocation& run, pb::NodeSpec::Availability availability,
                       std::string_view already) {
  return run.ForEach("missing node ID", [&](const std::string& text) -> Status {
    return WithNewestVersion([&]() -> Status {
      SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, text));
      if (node.spec().availability() == availability) {
        return {Code::kFailedPrecondition, "Node " + text + " " + std::string(already)};
      }
      pb::NodeSpec spec = node.spec();
      spec.set_availability(availability);
      return WriteNodeSpec(run.client, node, spec);
    });
  });
}

Status DrainNodes(Invocation& run) {
  const bool moves = run.flags.Bool("move-volumes");
  if (moves && run.arguments.size() > 1) {
    return run.Misused(
        "--move-volumes takes one node\n"
        "hint: to keep the data off the other nodes, pause them first");
  }
  const bool waits = run.flags.Bool("wait");
  const bool forces = run.flags.Bool("force");
  std::vector<std::string> drained;
  const Status written = run.ForEach("missing node ID", [&](const std::string& text) -> Status {
    pb::Node node;
    if (moves) {
      SWARM_ASSIGN_OR_RETURN(node, FindNode(run.client, text));
      SWARM_RETURN_IF_ERROR(MoveVolumesAway(run, node));
    }
    const Status status = WithNewestVersion([&]() -> Status {
      SWARM_ASSIGN_OR_RETURN(node, FindNode(run.client, text));
      pb::NodeSpec spec = node.spec();
      spec.set_availability(pb::NodeSpec::DRAIN);
      if (forces) option::kDrain.Set(spec.mutable_annotations()->mutable_labels(), "force");
      if (forces || node.spec().availability() != pb::NodeSpec::DRAIN)
        return WriteNodeSpec(run.client, node, spec);
      if (moves || waits) return Status::Ok();
      return {Code::kFailedPrecondition, "Node " + text + " was already drained"};
    });
    if (!status.ok()) return status;
    WarnOfDowntime(run, node);
    WarnOfDrainedData(run, node);
    WarnOfWaitingProjects(run, node);
    drained.push_back(node.id());
    return status;
  });
  if (!written.ok() || !waits) return written;
  // All are drained by now, so no task moves from one of them to the next.
  for (const std::string& id : drained) SWARM_RETURN_IF_ERROR(AwaitDrain(run, id));
  return Status::Ok();
}

// The user's next command would otherwise run into the change of leaders.
void AwaitOtherLeader(Invocation& run, const std::string& former) {
  for (int looks = 0; looks < 50 && run.environment.pause(std::chrono::milliseconds(100));
       ++looks) {
    const Result<pb::Node> node = FindNode(run.client, former);
    if (!node.ok() || !node->manager_status().leader()) return;
  }
}

// Returns a warning about the services whose tasks stop if the node gets `role`, or "". Call it
// before the change, which ends those tasks at once.
std::string RoleWarning(Client& client, const pb::Node& node, pb::NodeRole role) {
  if (role == node.spec().desired_role()) return "";
  pb::ListTasksRequest::Filters filters;
  filters.add_node_ids(node.id());
  filters.add_desired_states(pb::RUNNING);
  const auto tasks = ListTasks(client, filters);
  if (!tasks.ok()) return "";
  std::set<std::string> service_ids;
  for (const pb::Task& task : *tasks) {
    if (!task.service_id().empty()) service_ids.insert(task.service_id());
  }
  pb::Node changed = node;
  changed.set_role(role);
  std::vector<std::string> names;
  for (const std::string& id : service_ids) {
    // A task may predate its service's constraints.
    const Result<pb::Service> service = FindService(client, id);
    if (!service.ok()) continue;
    const auto constraints = constraint::Parse(service->spec().task().placement().constraints());
    if (constraints.ok() && constraint::Match(*constraints, node) &&
        !constraint::Match(*constraints, changed))
      names.push_back(service->spec().annotations().name());
  }
  if (names.empty()) return "";
  std::ranges::sort(names);
  const std::string name = NodeForHint(client, node);
  return "the tasks of " + Join(names, ", ") + " stop on node " + name +
         " because of a constraint on node.role, and start again only if another node fits. To "
         "undo the change, run `swarmctl node " +
         (role == pb::MANAGER ? "demote " : "promote ") + name + "`";
}

// Returns the command's arguments, with the node that answers the command last. That node cannot
// demote other nodes once it is a worker.
std::vector<std::string> AnsweringNodeLast(Invocation& run) {
  std::vector<std::string> names = run.arguments;
  if (names.size() < 2) return names;
  std::ranges::stable_partition(names, [&](const std::string& name) {
    const Result<pb::Node> node = FindNode(run.client, name);
    return !node.ok() || !IsAnsweringNode(run, *node);
  });
  return names;
}

Status SetRole(Invocation& run, pb::NodeRole role, std::string_view already) {
  const auto names = role == pb::WORKER ? AnsweringNodeLast(run) : run.arguments;
  return run.ForEach(names, "missing node ID", [&](const std::string& text) -> Status {
    return WithNewestVersion([&]() -> Status {
      SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, text));
      if (node.spec().desired_role() == role) {
        return {Code::kFailedPrecondition, "Node " + text + " " + std::string(already)};
      }
      pb::NodeSpec spec = node.spec();
      spec.set_desired_role(role);
      const std::string warning = RoleWarning(run.client, node, role);
      SWARM_RETURN_IF_ERROR(WriteNodeSpec(run.client, node, spec));
      if (!warning.empty()) run.Warn(warning);
      if (node.manager_status().leader()) AwaitOtherLeader(run, node.id());
      return Status::Ok();
    });
  });
}

Status ApplyFlagsToNode(Invocation& run, const std::string& text) {
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, text));
  pb::NodeSpec spec = node.spec();
  if (run.flags.Given("availability")) {
    const std::string wanted = run.flags.String("availability");
    pb::NodeSpec::Availability availability{};
    if (!pb::NodeSpec::Availability_Parse(ToUpper(wanted), &availability)) {
      return run.Misused("--availability must be active, pause or drain: " + wanted);
    }
    spec.set_availability(availability);
  }
  if (run.flags.Given("role")) {
    const std::string wanted = run.flags.String("role");
    if (wanted != "worker" && wanted != "manager") {
      return run.Misused("--role must be worker or manager: " + wanted);
    }
    spec.set_desired_role(wanted == "manager" ? pb::MANAGER : pb::WORKER);
  }
  if (run.flags.Given("label")) {
    auto* labels = spec.mutable_annotations()->mutable_labels();
    if (ReplacesList(run.flags, "label")) labels->clear();
    for (const std::string& label : run.flags.Strings("label")) {
      const auto equal = label.find('=');
      if (equal == std::string::npos) {
        return run.Misused("malformed label for node " + label);
      }
      (*labels)[Trim(label.substr(0, equal))] = Trim(label.substr(equal + 1));
    }
  }
  const Status changed =
      ChangePairs(ChangeOf(run.flags, "label"), spec.mutable_annotations()->mutable_labels());
  if (!changed.ok()) return run.Misused(changed.message());
  const auto shown = [](const pb::NodeSpec& s) {
    return std::tuple(PairText(s.annotations().labels(), "\n"), s.availability(), s.desired_role());
  };
  if (shown(spec) == shown(node.spec())) {
    return {Code::kFailedPrecondition, "No change for node " + text};
  }
  const std::string warning = RoleWarning(run.client, node, spec.desired_role());
  SWARM_RETURN_IF_ERROR(WriteNodeSpec(run.client, node, spec));
  if (!warning.empty()) run.Warn(warning);
  LabelCheck(run).Warn("node " + text, spec);
  if (run.flags.Given("availability") && spec.availability() == pb::NodeSpec::DRAIN) {
    WarnOfDowntime(run, node);
    WarnOfDrainedData(run, node);
    WarnOfWaitingProjects(run, node);
  }
  return Status::Ok();
}

Status UpdateNode(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("node ID missing", "update command takes exactly 1 argument"));
  return WithNewestVersion([&] { return ApplyFlagsToNode(run, text); });
}

Status RemoveNode(Invocation& run) {
  return run.ForEach("missing node ID", [&run](const std::string& text) -> Status {
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, text));
    pb::RemoveNodeRequest request;
    request.set_node_id(node.id());
    request.set_force(run.flags.Bool("force"));
    // The node has usually gone, so a refresh would only wait for it.
    const std::vector<LocalVolume> data = DataOnNode(run, node, false);
    const Status status = run.client.Call(pb::Control::kRemoveNode, request).status();
    if (status.ok()) WarnOfRemovedData(run, data);
    if (status.cause() != Cause::kNodeNotDown) return status;
    return {status.code(),
            status.message() +
                "\nhint: wait until `swarmctl node ls` shows it as DOWN, or add --force"};
  });
}

Command Change(std::string name, std::string summary, std::function<Status(Invocation&)> fn) {
  return {std::move(name),  {}, "<node name or ID...>", std::move(summary), {}, {}, std::move(fn),
          Completes::kNodes};
}

Command NodeCommands() {
  const FlagSpec force{"force", 'f', FlagKind::kBool, "", "Remove the node even if it is not down"};
  const FlagSpec label{"label", 0, FlagKind::kPairs, "",
                       "Node labels (key=value); the others stay, and '' removes all"};
  constexpr auto kNames = Completes::kNodes;
  FlagSpec availability{"availability", 0, FlagKind::kString, "",
                        "Availability of the node (active|pause|drain)"};
  availability.choices = {"active", "pause", "drain"};
  FlagSpec role{"role", 0, FlagKind::kString, "", "Role of the node (worker|manager)"};
  role.choices = {"worker", "manager"};
  std::vector<FlagSpec> update = {label, availability, role};
  for (FlagSpec& flag : PairChangeFlags("label", "a label")) update.push_back(flag);
  using Spec = pb::NodeSpec;
  return {
      "node",
      {},
      "",
      "Add, list, drain and remove nodes",
      {},
      {Change(
           "activate", "Activate a node, so that it can get new tasks",
           [](Invocation& run) { return SetAvailability(run, Spec::ACTIVE, "is already active"); }),
       Change("demote", "Demote a node from a manager to a worker",
              [](Invocation& run) { return SetRole(run, pb::WORKER, "is already a worker"); }),
       {"drain",
        {},
        "<node name or ID...>",
        "Drain a node: stop its tasks and run them elsewhere",
        {{"force", 0, FlagKind::kBool, "",
          "Stop its tasks at once, even if no replacement can start"},
         {"move-volumes", 0, FlagKind::kBool, "",
          "First move the local volumes of services to other nodes"},
         {"wait", 0, FlagKind::kBool, "",
          "Wait until the node's tasks have stopped; see also --timeout"}},
        {},
        DrainNodes,
        kNames,
        "Each task keeps running until its replacement is ready, or with start-first, until its\n"
        "replacement is running. Local volumes stay on the node, and the command lists them. With\n"
        "--move-volumes, the node is drained only after its tasks' data has arrived on other "
        "nodes."},
       {"inspect",
        {},
        "<node name or ID>",
        "Inspect a node",
        {AllTasksFlag(), FormatFlag(), WholeTextFlag()},
        {},
        InspectNode,
        kNames},
       JoinCommand(),
       {"ls",
        {"list"},
        "",
        "List nodes",
        ListFlags(std::string(kCommonFilters) + ", node.label, role, membership"),
        {},
        ListNodes},
       Change(
           "pause", "Pause a node: it keeps its tasks but gets no new ones",
           [](Invocation& run) { return SetAvailability(run, Spec::PAUSE, "was already paused"); }),
       Change("promote", "Promote a node to a manager",
              [](Invocation& run) { return SetRole(run, pb::MANAGER, "is already a manager"); }),
       {"ps",
        {},
        "<node name or ID...>",
        "List the tasks of nodes",
        TaskListFlags(),
        {},
        TasksOfNode,
        kNames},
       {"remove", {"rm"}, "<node name or ID...>", "Remove nodes", {force}, {}, RemoveNode, kNames},
       {"update", {}, "<node name or ID>", "Update a node", update, {}, UpdateNode, kNames}},
      nullptr};
}

const RegisteredCommand kNodeCommands(NodeCommands);

}  // namespace
}  // namespace swarm::ctl
