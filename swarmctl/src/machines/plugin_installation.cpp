#include "machines/plugin_installation.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>
#include "base/plugin_faults.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "conditions/faults.h"
#include "machines/former_plugin.h"
#include "machines/machine_plugins.h"
#include "machines/plugin_builds.h"
#include "machines/rolling_change.h"
#include "output/words.h"
#include "plugin_list/plugin_list.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Returns the arguments that are ssh addresses or, if `addresses` is false, all other arguments.
std::vector<std::string> ArgumentsThatAre(const Invocation& run, bool addresses) {
  std::vector<std::string> words = run.arguments;
  std::erase_if(words, [addresses](const std::string& word) {
    return word.starts_with(kSshScheme) != addresses;
  });
  return words;
}

NodeStep PluginStep(RemoteMachine& machine, std::string text, const FileChanges& changes) {
  return {std::move(text), [&machine, changes] { return SendChanges(machine, changes); },
          [&machine](const std::string& key) { return RestartWithChanges(machine, key); }};
}

// Fails if the node reports a fault of the plugin. The node's state would not show that fault,
// because a node is ready even while an optional plugin keeps failing.
Status CheckPluginRuns(const RemoteMachine& machine, const pb::Node& node,
                       const std::string& name) {
  const std::string& fault = conditions::MessageOf(
      node.description(),
      {conditions::FaultKind::kLogged, std::string(base::kFailedPluginModule) + name});
  return fault.empty() ? Status::Ok() : machine.Error(Escaped(fault));
}

bool HasSettings(const MachinePlugin& plugin) {
  const std::string text = plugin.settings.value_or(plugin.own_settings);
  return text.find_first_not_of("{} \n") != std::string::npos;
}

Status InstallPlugin(Invocation& run) {
  PluginBuilds reader(run);
  SWARM_ASSIGN_OR_RETURN(const auto builds, reader.ReadFiles(ArgumentsThatAre(run, false)));
  if (builds.empty()) return run.Misused("name the plugin's file, libswarm_NAME.so");
  const std::string& name = builds[0]->name;
  if (builds.size() !=
      static_cast<std::size_t>(std::ranges::count(builds, name, &PluginBuild::name)))
    return run.Misused("the files are builds of different plugins; install one plugin at a time");
  std::optional<std::string> settings;
  if (run.flags.Given("settings")) {
    SWARM_ASSIGN_OR_RETURN(settings, run.environment.read(run.flags.String("settings")));
  }
  SettingsComparison comparison;
  bool plugin_fails = false;
  FormerPlugin former(run, name);
  const auto plan = [&](const pb::Node& node, RemoteMachine& machine) -> Result<NodeStep> {
    SWARM_ASSIGN_OR_RETURN(MachinePlugins present, ReadMachinePlugins(machine, node));
    FileChanges changes;
    SWARM_RETURN_IF_ERROR(
        PlanInstallation(machine.facts(), present, name, builds, settings, &changes));
    const MachinePlugin& plugin = present.plugins[name];
    if (!settings) comparison.Add(node, plugin);
    NodeStep step{"has this build of " + name + " already"};
    if (!changes.empty()) {
      const std::string verb = plugin.IsUserPluginInUse() ? "updates " : "installs ";
      const std::string version =
          plugin_list::Of(node).value_or(plugin_list::List()).plugins[name].version;
      step = PluginStep(
          machine, verb + name + (version.empty() ? "" : ", which has version " + version + " now"),
          changes);
      SWARM_RETURN_IF_ERROR(former.Read(machine, present, changes));
    } else if (present.restart_due || !machine.facts().runs_release ||
               (plugin_list::Of(node) && !plugin.runs)) {
      step = PluginStep(machine, "restarts with " + name, changes);
    }
    step.check = [&machine, &name, &plugin_fails](const pb::Node& changed) {
      Status status = CheckPluginRuns(machine, changed, name);
      plugin_fails = !status.ok();
      return status;
    };
    return step;
  };
  RollingChange change(run, "change");
  SWARM_RETURN_IF_ERROR(change.Plan(ArgumentsThatAre(run, true), plan));
  SWARM_RETURN_IF_ERROR(comparison.Check(name));
  Status status = change.Apply();
  if (status.ok() || !plugin_fails) return status;
  return {Code::kFailedPrecondition,
          status.message() + "\nhint: that node keeps this build. Install a corrected build, or " +
              former.SaveForUndo()};
}

Status RemovePlugin(Invocation& run) {
  const std::vector<std::string> names = ArgumentsThatAre(run, false);
  if (names.size() != 1) return run.Misused("name one plugin");
  const std::string& name = names[0];
  const auto plan = [&](const pb::Node& node, RemoteMachine& machine) -> Result<NodeStep> {
    SWARM_ASSIGN_OR_RETURN(MachinePlugins present, ReadMachinePlugins(machine, node));
    const MachinePlugin& plugin = present.plugins[name];
    if (!plugin.section.empty()) {
      return Bad("its /etc/swarmd/swarmd.yaml names " + name + " in plugins." + plugin.section +
                 "\nhint: remove that entry on each node, and run this command again");
    }
    FileChanges changes;
    if (plugin.settings) changes[SettingsPathOf(name)] = std::nullopt;
    for (const auto& [path, digest] : plugin.builds) changes[path] = std::nullopt;
    const std::string kept =
        plugin.own_file ? ", but keeps your file " + plugin.own_file->path : "";
    if (!changes.empty() || present.restart_due || plugin.IsUserPluginInUse())
      return PluginStep(machine, "removes " + name + kept, changes);
    return NodeStep{plugin.runs ? "keeps " + name + ", which comes with swarmd"
                                : "has no plugin " + name};
  };
  RollingChange change(run, "change");
  SWARM_RETURN_IF_ERROR(change.Plan(ArgumentsThatAre(run, true), plan));
  const bool removes = !run.flags.Bool("dry-run") && !change.AllAreCurrent();
  SWARM_RETURN_IF_ERROR(change.Apply());
  if (removes)
    run.out +=
        "The plugin's records stay in the cluster. `swarmctl plugin records ls` lists them.\n";
  return {};
}

// Fetches from the leader's machine the files that `machine` needs to run the same plugins. Removes
// the names of the copied plugins from `lacking`.
Result<FileChanges> PluginsOfLeader(Invocation& run, const pb::Node& leader,
                                    const RemoteMachine& machine, MachinePlugins present,
                                    const std::string& password,
                                    std::vector<std::string>* lacking) {
  RollingChange cluster(run, "change");
  SWARM_ASSIGN_OR_RETURN(const RemoteMachine* source, cluster.MachineOf(leader, password));
  SWARM_ASSIGN_OR_RETURN(const MachinePlugins wanted, ReadMachinePlugins(*source, leader));
  PluginBuilds reader(run);
  FileChanges changes;
  for (const auto& [name, plugin] : wanted.plugins) {
    if (!plugin.IsUserPluginInUse() || !present.plugins[name].section.empty()) continue;
    // Skip a plugin that replaces a part of the node, such as consensus, because a file in
    // plugins.d can only add plugins. For a worker, also skip a plugin with settings in the
    // leader's swarmd.yaml, because they may contain passwords.
    const bool is_added =
        plugin.section.empty() || plugin.section == "components" || plugin.section == "control";
    if (!is_added ||
        (!plugin.section.empty() && HasSettings(plugin) && run.flags.String("role") != "manager"))
      continue;
    std::erase(*lacking, name);
    // If a file that was set up by hand and a build from `plugin install` fit the same release, the
    // build wins, as it does on the leader. So the builds come last in `files`.
    std::vector<RemoteFile> files;
    if (plugin.own_file) files.push_back(*plugin.own_file);
    for (const auto& [path, digest] : plugin.builds) files.push_back({path, digest});
    std::vector<const PluginBuild*> builds;
    for (const RemoteFile& file : files) {
      SWARM_ASSIGN_OR_RETURN(const PluginBuild* build, reader.Fetch(*source, file));
      if (build != nullptr) builds.push_back(build);
    }
    SWARM_RETURN_IF_ERROR(PlanInstallation(machine.facts(), present, name, builds,
                                           plugin.settings.value_or(plugin.own_settings),
                                           &changes));
    machine.Say("It gets the plugin " + name + " from " + plugin_list::NameOf(leader) + ".");
  }
  return changes;
}

}  // namespace

Status PlanInstallation(const MachineFacts& machine, MachinePlugins& present,
                        const std::string& name, const std::vector<const PluginBuild*>& builds,
                        const std::optional<std::string>& settings, FileChanges* changes) {
  const MachinePlugin& plugin = present.plugins[name];
  bool fits = false;
  for (const PluginBuild* build : builds) {
    if (build->architecture != machine.architecture) continue;
    fits = fits || build->folder == present.folder;
    const auto installed = plugin.builds.find(build->path);
    if (installed == plugin.builds.end() || installed->second != build->digest) {
      (*changes)[build->path] = build->bytes;
    } else {
      changes->erase(build->path);
    }
  }
  if (!fits) {
    return Bad("no build of " + name + " fits its swarmd " + machine.release +
               "\nhint: build the plugin for " + machine.architecture +
               " with the SDK of that release");
  }
  if (!plugin.section.empty() && settings) {
    return Bad("its /etc/swarmd/swarmd.yaml has the settings of " + name +
               "\nhint: remove the entry there, or leave out --settings");
  }
  if (plugin.section.empty() && (settings ? settings != plugin.settings : !plugin.settings))
    (*changes)[SettingsPathOf(name)] = settings.value_or("");
  return {};
}

void SettingsComparison::Add(const pb::Node& node, const MachinePlugin& plugin) {
  const bool gets_defaults = plugin.section.empty() && !plugin.settings;
  if (node.spec().desired_role() != pb::MANAGER && !gets_defaults) return;
  const std::string text = HasSettings(plugin) ? plugin.settings.value_or(plugin.own_settings) : "";
  nodes_[Trim(text)].push_back(plugin_list::NameOf(node));
  accepts_flag_ = accepts_flag_ || plugin.section.empty();
}

Status SettingsComparison::Check(const std::string& name) const {
  if (nodes_.size() < 2 || !accepts_flag_) return {};
  std::vector<std::string> groups;
  groups.reserve(nodes_.size());
  for (const auto& [text, nodes] : nodes_) groups.push_back(Join(nodes, ", "));
  return Bad("the nodes would have different settings for " + name + " (" + Join(groups, "; ") +
             "), so nothing was changed\nhint: give the settings with --settings FILE");
}

Status BringPlugins(Invocation& run, RemoteMachine& machine, const std::string& password) {
  if (!machine.facts().cluster_id.empty()) return {};
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  const auto leader = std::ranges::find_if(
      found.nodes(), [](const pb::Node& node) { return node.manager_status().leader(); });
  const auto running = leader == found.nodes().end() ? std::nullopt : plugin_list::Of(*leader);
  if (!running) return {};
  // A cluster that runs only shipped plugins needs no login to its leader.
  SWARM_ASSIGN_OR_RETURN(const std::string listed, machine.Call({"plugin_names"}));
  const std::vector<std::string> available = Split(listed, '\n');
  std::vector<std::string> own;
  for (const auto& [name, plugin] : running->plugins) {
    // An executor or a network plugin may suit only the leader's own machine, so it is not copied.
    if (!plugin.of_machine && (!plugin.version.empty() || std::ranges::count(available, name) == 0))
      own.push_back(name);
  }
  if (own.empty()) return {};
  SWARM_ASSIGN_OR_RETURN(const MachinePlugins present, ReadMachinePlugins(machine, {}));
  std::erase_if(own, [&present](const std::string& name) {
    return present.plugins.contains(name) && !present.plugins.at(name).section.empty();
  });
  if (own.empty()) return {};
  std::vector<std::string> lacking = own;
  const auto changes = PluginsOfLeader(run, *leader, machine, present, password, &lacking);
  if (changes.ok() && !lacking.empty()) {
    run.Warn(machine.host() + " does not get these plugins of the leader: " + Join(lacking, ", ") +
             ". If it needs them, set them up there as on the leader");
  }
  Status status = changes.status();
  if (changes.ok() && (!changes->empty() || present.restart_due)) {
    SWARM_RETURN_IF_ERROR(SendChanges(machine, *changes));
    status = RestartWithChanges(machine, "");
    if (status.code() == Code::kAborted) return status;
  }
  if (status.ok()) return {};
  const std::string text = "cannot copy the cluster's plugins (" + Join(own, ", ") + ") to " +
                           machine.host() + ": " + status.message();
  if (run.flags.String("role") == "manager") {
    return {
        Code::kFailedPrecondition,
        text +
            "\nhint: a manager needs them, so it has not joined. You can also add it as a worker, "
            "run `swarmctl plugin install FILE`, and promote it"};
  }
  run.Warn(OneLine(Join(Split(text, '\n'), "; ")) +
           ". It joins without them; `swarmctl plugin install FILE` adds a plugin");
  return {};
}

namespace {

Command PluginInstallCommand() {
  std::vector<FlagSpec> flags = RollingChangeFlags();
  flags.push_back({.name = "settings",
                   .default_text = "",
                   .help = "YAML file with the plugin's settings (default: its current settings)",
                   .completes = Completes::kFiles});
  return {
      "install",
      {"upgrade"},
      "FILE... [ssh://USER@HOST...]",
      "Install or upgrade a plugin, one node at a time",
      std::move(flags),
      {},
      InstallPlugin,
      Completes::kFiles,
      "The files are builds of one plugin: one for each CPU and release in the cluster. Each node\n"
      "restarts as in `swarmctl cluster upgrade`, and tasks keep running. If the command is "
      "interrupted, run it again."};
}

const RegisteredCommand kPluginInstallCommand(PluginInstallCommand, {.group = "plugin"});

Command PluginRemoveCommand() {
  return {"remove",
          {"rm"},
          "NAME [ssh://USER@HOST...]",
          "Remove a plugin, one node at a time",
          RollingChangeFlags(),
          {},
          RemovePlugin,
          Completes::kNothing,
          "Each node restarts as in `swarmctl cluster upgrade`. The plugin's records stay."};
}

const RegisteredCommand kPluginRemoveCommand(PluginRemoveCommand, {.group = "plugin"});

}  // namespace
}  // namespace swarm::ctl
