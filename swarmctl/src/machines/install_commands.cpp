// swarmctl init ssh://HOST and swarmctl node add.
#include <fmt/format.h>
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "cli/errors.h"

#include <set>
#include "access/remote.h"
#include "base/node_name.h"
#include "cli/interrupt_note.h"
#include "cli/registration.h"
#include "cluster/join_command.h"
#include "cluster/membership_commands.h"
#include "contexts/contexts.h"
#include "machines/closed_ports.h"
#include "machines/newcomer.h"
#include "machines/plugin_installation.h"
#include "machines/remote_machine.h"
#include "machines/saved_machines.h"
#include "nodes/node_summary.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

Status OtherClusterError(const RemoteMachine& machine) {
  return machine.Error(
      "it belongs to another cluster (" + machine.facts().cluster_id +
      "), so nothing was changed\nhint: to use that cluster, run `swarmctl context create NAME " +
      machine.address() +
      "` if this is a manager. To abandon that cluster, run `sudo swarmctl leave --force` on the "
      "machine");
}

// Returns nullopt if the machine already has swarmd.
Result<std::optional<ReleaseFiles>> FilesToInstall(const RemoteMachine& machine,
                                                   ReleaseFolder& folder) {
  if (machine.facts().in_docker_swarm) {
    return machine.Error(
        "its Docker Engine belongs to a swarm, so nothing was changed\nhint: first move its stacks "
        "to other machines, then run `docker swarm leave` on it. On the last manager, that erases "
        "the swarm");
  }
  if (machine.facts().kind != MachineFacts::Kind::kEmpty) return std::optional<ReleaseFiles>();
  SWARM_ASSIGN_OR_RETURN(ReleaseFiles files, machine.FilesIn(folder));
  return std::optional(std::move(files));
}

Status InstallOrStart(RemoteMachine& machine, ReleaseFolder& folder) {
  SWARM_ASSIGN_OR_RETURN(const auto files, FilesToInstall(machine, folder));
  if (!files) {
    machine.Say("It keeps its installed swarmd" +
                (machine.facts().release.empty() ? "." : ", " + machine.facts().release + "."));
    return machine.Start();
  }
  SWARM_RETURN_IF_ERROR(machine.Upload(*files));
  return machine.Install(*files);
}

// Returns the name of the new cluster's context. `init` saves the context before it creates the
// cluster. So if the machine is already in a cluster, a matching context shows that this is a
// repeated run, and not somebody else's cluster.
Result<std::string> ContextForNewCluster(Invocation& run, const Contexts& contexts,
                                         const RemoteMachine& machine) {
  const std::string& cluster = machine.facts().cluster_id;
  const std::string given = run.flags.String("context");
  std::string known_as;
  for (const auto& [name, context] : contexts.by_name) {
    const bool fits = context.cluster_id.empty()
                          ? std::ranges::count(context.managers, machine.address()) > 0
                          : context.cluster_id == cluster;
    if (!fits) continue;
    if ((given.empty() || given == name) &&
        std::ranges::count(context.managers, machine.address()) > 0)
      return name;
    known_as = name;
  }
  if (!cluster.empty() && !known_as.empty())
    return machine.Error("it is a node of your cluster already\nhint: run `swarmctl context use " +
                         known_as + "`");
  if (!cluster.empty()) return OtherClusterError(machine);
  const std::string name = given.empty() ? machine.host() : given;
  if (!contexts.CheckHas(name).ok()) return name;
  return Bad("the context " + name +
             " exists, and belongs to another cluster\n"
             "hint: choose a new name with --context, or run `swarmctl context rm " +
             name + "`");
}

// Runs `init` with the user's flags, against the machine's control socket.
Status CreateClusterOn(Invocation& run, const RemoteMachine& machine, const std::string& context) {
  Flags flags = run.flags;
  std::vector<std::string> target = {"--socket=" + machine.address(), "--context=" + context};
  SWARM_RETURN_IF_ERROR(flags.Parse(target));
  Client client([&] { return run.environment.connect(machine.address()); },
                {.timeout = run.client.TimeLeft(), .clock = run.environment.steady});
  Invocation there(client, run.environment, std::move(flags), {});
  const Status creation = CreateOrFinishCluster(there);
  run.out += there.out.Take();
  run.err += there.err.Take();
  SWARM_RETURN_IF_ERROR(creation);
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, TheCluster(client));
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
  SWARM_RETURN_IF_ERROR(contexts.CheckHas(context));
  contexts.by_name[context].cluster_id = cluster.id();
  contexts.current = context;
  return WriteContexts(run.environment, contexts);
}

// Checks --name early. The node checks the name too, but only after the installation.
Status CheckNameFlag(Invocation& run) {
  if (!run.flags.Given("name") || base::IsNodeName(run.flags.String("name"))) return {};
  return run.Misused(base::kNodeNameRule);
}

Status InitThroughSsh(Invocation& run) {
  SWARM_RETURN_IF_ERROR(CheckNameFlag(run));
  if (run.arguments.size() > 1)
    return run.Misused("name one machine; `swarmctl node add` adds the others");
  if (run.flags.Given("force-new-cluster"))
    return Bad("--force-new-cluster does not install a machine; run `swarmctl -s " +
               run.arguments[0] + " init --force-new-cluster`");
  for (const char* flag : {"socket", "credentials"}) {
    if (run.flags.Given(flag))
      return run.Misused(std::string("give either a machine to install, or --") + flag);
  }
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
  std::string password;
  SWARM_ASSIGN_OR_RETURN(RemoteMachine machine,
                         RemoteMachine::Open(run, run.arguments[0], &password));
  SWARM_ASSIGN_OR_RETURN(const std::string name, ContextForNewCluster(run, contexts, machine));
  ReleaseFolder folder(run);
  const InterruptNote note = InterruptNote::ForRestOfCommand(
      run, "the setup of " + machine.host() +
               " is not complete, and the machine finishes an installation "
               "that has begun; run the command again to continue");
  SWARM_RETURN_IF_ERROR(InstallOrStart(machine, folder));
  SWARM_RETURN_IF_ERROR(machine.AllowUser());
  SWARM_ASSIGN_OR_RETURN(contexts, ReadContexts(run.environment));
  contexts.by_name.try_emplace(name, SavedContext{{machine.address()}, ""});
  SWARM_RETURN_IF_ERROR(WriteContexts(run.environment, contexts));
  if (const Status creation = CreateClusterOn(run, machine, name); !creation.ok())
    return machine.Error(RemoteErrorText(creation, machine.address()).value_or(creation.message()));
  run.out += "\n" + machine.host() +
             " is the cluster's manager. Your commands now go there, through the context " + name +
             ".\nTo add machines, run `swarmctl node add ssh://HOST`.\n";
  const std::string& overriding = run.environment.default_context;
  if (!overriding.empty() && overriding != name)
    run.Warn("the context has no effect until you unset SWARM_SOCKET and SWARM_CONTEXT");
  return {};
}

Status JoinThroughSsh(Invocation& run, RemoteMachine& machine, const Newcomer& plan,
                      const std::string& token) {
  // A node's removal cannot be undone, so first check that the new machine can take its place.
  if (!plan.replaces.empty()) SWARM_RETURN_IF_ERROR(CheckReachesManager(run, machine));
  for (const pb::Node& dead : plan.replaces) SWARM_RETURN_IF_ERROR(ReplaceNode(run, machine, dead));
  const bool renamed = plan.name != machine.facts().hostname;
  const bool inherits = std::ranges::any_of(plan.replaces, [&plan](const pb::Node& node) {
    return node.description().hostname() == plan.name;
  });
  if (renamed && !run.flags.Given("name")) {
    machine.Say("It is called " + plan.name +
                (inherits ? ", like the node that it replaces."
                          : ", because another node is called " + machine.facts().hostname + "."));
  }
  SWARM_ASSIGN_OR_RETURN(const std::string manager, AddressToJoin(run.client));
  const bool named = renamed || run.flags.Given("name");
  std::vector<std::string> call = {"join_cluster", token, manager, named ? plan.name : ""};
  for (const FlagSpec& flag : JoinClusterCommand().flags) {
    if (run.flags.Given(flag.name) && flag.name != "name")
      call.push_back("--" + flag.name + "=" + run.flags.String(flag.name));
  }
  if (const Status joined = machine.Run(call); !joined.ok()) {
    const Status error = ExplainFailedJoin(run, machine, joined);
    if (!renamed || !inherits) return error;
    return error.WithMessage(
        error.message() +
        "\nhint: the former node is removed already. When you repeat the command, add --name " +
        plan.name + ", or its tasks will not find their data");
  }
  return machine.ReadFacts();
}

Result<pb::Node> NodeOfMachine(Invocation& run, const RemoteMachine& machine) {
  if (machine.facts().node_id.empty())
    return machine.Error("it has joined, but its state folder has no certificate");
  pb::GetNodeRequest request;
  request.set_node_id(machine.facts().node_id);
  const auto found = run.client.Call(pb::Control::kGetNode, request);
  if (found.ok()) return found->node();
  if (found.status().code() != Code::kNotFound) return found.status();
  return machine.Error(
      "it was removed from this cluster\nhint: start swarmd if it is stopped, run `sudo swarmctl "
      "leave --force` on the machine, "
      "and add it again");
}

Status AddMachine(Invocation& run, RemoteMachine& machine, const Newcomer& plan,
                  const std::string& token) {
  const bool is_member = !machine.facts().cluster_id.empty();
  if (!is_member) SWARM_RETURN_IF_ERROR(JoinThroughSsh(run, machine, plan, token));
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, NodeOfMachine(run, machine));
  if (is_member) SWARM_RETURN_IF_ERROR(machine.Run({"await_ready", ""}));
  const std::string role = node.role() == pb::MANAGER ? "manager" : "worker";
  if (role == "manager") SWARM_RETURN_IF_ERROR(machine.AllowUser());
  SWARM_RETURN_IF_ERROR(
      SaveMachines(run, machine.facts().cluster_id, {{node.id(), machine.address()}}));
  machine.Say("It is a " + role + " of the cluster (" + node.id() + ").");
  for (const FlagSpec& flag : JoinClusterCommand().flags) {
    if (is_member && run.flags.Given(flag.name))
      run.Warn(machine.host() + " had joined already, so --" + flag.name + " changes nothing now");
  }
  if (!is_member && run.flags.Bool("replace") && plan.replaces.empty())
    run.Warn(machine.host() +
             " did not replace a node, because no node that is down has its name or address");
  if (run.flags.Given("role") && role != run.flags.String("role"))
    run.Warn(machine.host() +
             " keeps its role; change it with `swarmctl node promote` or `demote`");
  return {};
}

void WarnOfMixedVersions(Invocation& run) {
  const auto found = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
  if (!found.ok()) return;
  std::set<std::string> versions;
  for (const pb::Node& node : found->nodes()) versions.insert(SwarmdVersionOf(node));
  versions.erase("");
  if (versions.size() > 1)
    run.Warn(
        "the nodes have different versions of swarmd; see `swarmctl node ls` and `swarmctl cluster "
        "upgrade`");
}

Status AddMachines(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("name a machine, as ssh://USER@HOST");
  const std::string role = run.flags.String("role");
  if (role != "worker" && role != "manager") return run.Misused("--role must be worker or manager");
  if (run.flags.Given("name") && run.arguments.size() > 1)
    return run.Misused("--name can be used with only one machine");
  SWARM_RETURN_IF_ERROR(CheckNameFlag(run));
  const auto found = TheCluster(run.client);
  if (found.status().code() == Code::kUnavailable && !run.flags.Given("socket"))
    return Bad(
        "no manager answers on this machine\n"
        "hint: create a cluster with `swarmctl init ssh://HOST`, or choose one with `swarmctl "
        "context use`");
  SWARM_RETURN_IF_ERROR(found.status());
  const pb::Cluster& cluster = *found;
  const pb::JoinTokens& tokens = cluster.root_ca().join_tokens();
  if (tokens.worker().empty())
    return {Code::kPermissionDenied, "only the admin role may add machines"};
  // Check all machines first, so that a mistake in the last address shows before any is changed.
  std::vector<RemoteMachine> machines;
  std::map<std::string, Newcomer> plans;  // by the machine's address
  std::vector<std::string> names;
  ReleaseFolder folder(run);
  std::string password;
  for (const std::string& address : run.arguments) {
    if (std::ranges::count(machines, address, &RemoteMachine::address) > 0) continue;
    SWARM_ASSIGN_OR_RETURN(RemoteMachine machine, RemoteMachine::Open(run, address, &password));
    const std::string& id = machine.facts().cluster_id;
    if (!id.empty() && id != cluster.id()) return OtherClusterError(machine);
    if (!id.empty()) SWARM_RETURN_IF_ERROR(NodeOfMachine(run, machine).status());
    SWARM_RETURN_IF_ERROR(FilesToInstall(machine, folder).status());
    if (id.empty()) {
      SWARM_ASSIGN_OR_RETURN(plans[address], PlanNewcomer(run, machine, names));
      names.push_back(plans[address].name);
    }
    machines.push_back(std::move(machine));
  }
  const InterruptNote note = InterruptNote::ForRestOfCommand(run, "no machine was changed");
  for (std::size_t done = 0; RemoteMachine& machine : machines) {
    note.Set(
        fmt::format("the setup of {1} ({0}) is not complete, and the machine finishes an "
                    "installation that has begun; run the command again to continue",
                    fmt::format("machine {} of {}", ++done, machines.size()), machine.host()));
    if (machines.size() > 1) machine.Say(fmt::format("Machine {} of {}", done, machines.size()));
    SWARM_RETURN_IF_ERROR(InstallOrStart(machine, folder));
    SWARM_RETURN_IF_ERROR(BringPlugins(run, machine, password));
    SWARM_RETURN_IF_ERROR(AddMachine(run, machine, plans[machine.address()],
                                     role == "manager" ? tokens.manager() : tokens.worker()));
  }
  note.Set("all machines have joined; `swarmctl network check` tests the ports between them");
  WarnOfMixedVersions(run);
  CheckNetworkOf(run, machines);
  return {};
}

// `init`, for this machine or for the machine that its argument names.
Command InitAnywhereCommand() {
  Command command = InitCommand();
  command.arguments = "[ssh://USER@HOST]";
  command.about =
      "With an ssh:// address, the command checks that machine, installs swarmd, and creates the\n"
      "cluster there. It then saves a context and makes it the current context; --context sets "
      "its\n"
      "name. If the command is interrupted, run it again.";
  command.flags.push_back(ReleaseFolderFlag());
  command.run = [here = std::move(command.run)](Invocation& run) {
    if (!run.arguments.empty()) return InitThroughSsh(run);
    return run.flags.Given("packages") ? run.Misused("--packages needs a machine to install")
                                       : here(run);
  };
  return command;
}

const RegisteredCommand kInitAnywhereCommand(InitAnywhereCommand);

Command NodeAddCommand() {
  std::vector<FlagSpec> flags = JoinClusterCommand().flags;
  flags.push_back({.name = "role",
                   .default_text = "worker",
                   .help = "Role of the new nodes: worker or manager",
                   .choices = {"worker", "manager"}});
  flags.push_back({"replace", 0, FlagKind::kBool, "",
                   "Replace a node that is down and has the machine's name or address"});
  flags.push_back(ReleaseFolderFlag());
  return {
      "add",
      {},
      "ssh://USER@HOST...",
      "Install swarmd on machines over ssh, and join them to the cluster",
      std::move(flags),
      {},
      AddMachines,
      Completes::kNothing,
      "The command uses your ssh client, and sudo unless the user is root. If it is interrupted,\n"
      "run it again. A machine that has the address of a node that is down replaces that node. A\n"
      "machine whose hostname is in use gets another node name. At the end, the command lists any\n"
      "closed ports between the nodes."};
}

const RegisteredCommand kNodeAddCommand(NodeAddCommand, {.group = "node"});

}  // namespace
}  // namespace swarm::ctl
