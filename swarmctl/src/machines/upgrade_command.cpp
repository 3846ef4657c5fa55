// swarmctl cluster upgrade.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "cli/errors.h"
#include "cli/registration.h"
#include "host/registry.h"
#include "machines/machine_plugins.h"
#include "machines/plugin_builds.h"
#include "machines/rolling_change.h"
#include "nodes/node_summary.h"
#include "output/words.h"
#include "plugin_list/plugin_list.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

class ClusterUpgrade {
 public:
  explicit ClusterUpgrade(Invocation& run) : run_(run), folder_(run), builds_(run) {}

  Status Run() {
    SWARM_ASSIGN_OR_RETURN(given_builds_, builds_.ReadFiles(run_.flags.Strings("plugin")));
    SWARM_RETURN_IF_ERROR(CheckRunningReleases());
    RollingChange change(run_, "upgrade");
    SWARM_RETURN_IF_ERROR(
        change.Plan(run_.arguments, std::bind_front(&ClusterUpgrade::PlanNode, this)));
    for (const PluginBuild* build : given_builds_) {
      if (!used_builds_.contains(build))
        run_.Warn(build->origin +
                  " is ignored: no node that will be upgraded needs it for the new release");
    }
    if (!refused_plugins_.empty()) {
      return {Code::kFailedPrecondition,
              "the new release would refuse these plugins, so no node was changed: " +
                  Join(std::vector(refused_plugins_.begin(), refused_plugins_.end()), ", ") +
                  "\nhint: build each with the new release's SDK, and add --plugin FILE"};
    }
    if (change.AllAreCurrent())
      run_.Warn("the folder has no newer release; --packages names another folder");
    return change.Apply();
  }

 private:
  // Includes the nodes of --skip, because they have to work with the upgraded nodes too.
  Status CheckRunningReleases() {
    SWARM_ASSIGN_OR_RETURN(const std::string target, folder_.Version());
    SWARM_ASSIGN_OR_RETURN(const auto found,
                           run_.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
    for (const pb::Node& node : found.nodes()) {
      const std::string release = SwarmdVersionOf(node);
      if (release.empty()) continue;
      const Status next = CheckIsNextRelease(release, target)
                              .WithContext("cannot upgrade " + plugin_list::NameOf(node) +
                                           ", so no node was changed");
      if (next.ok()) continue;
      if (node.status().state() != pb::NodeStatus::DOWN) return next;
      return next.WithMessage(next.message() +
                              "\nhint: it is down. If its machine is gone, run `swarmctl node rm " +
                              node.id() + "`");
    }
    return Status::Ok();
  }

  Result<NodeStep> PlanNode(const pb::Node& node, RemoteMachine& machine) {
    const MachineFacts& facts = machine.facts();
    SWARM_ASSIGN_OR_RETURN(const ReleaseFiles files, machine.FilesIn(folder_));
    if (facts.release == files.release && facts.runs_release)
      return NodeStep{"has " + files.release + " already"};
    if (IsEarlierRelease(files.release, facts.release))
      return Bad("it has " + facts.release + ", and cannot go back to " + files.release +
                 "\nhint: name the folder of the new release with --packages");
    // A node that has no agent reports no version to the cluster.
    SWARM_RETURN_IF_ERROR(CheckIsNextRelease(facts.release, files.release));
    std::string text = facts.release == files.release
                           ? "starts " + files.release
                           : "from " + facts.release + " to " + files.release;
    SWARM_ASSIGN_OR_RETURN(const FileChanges changes, PlanPlugins(node, machine, files, &text));
    // Sending the plugins' new builds early is safe even if swarmd restarts before the upgrade,
    // because the running release ignores builds for another release.
    const auto send = [&machine, files, changes]() -> Status {
      if (!changes.empty()) SWARM_RETURN_IF_ERROR(PutFiles(machine, changes));
      return machine.Upload(files);
    };
    return NodeStep{text, send, [&machine, files](const std::string& unlock_key) {
                      return machine.Install(files, unlock_key);
                    }};
  }

  // Returns the builds to send, and appends to `text` what will happen to each plugin.
  Result<FileChanges> PlanPlugins(const pb::Node& node, const RemoteMachine& machine,
                                  const ReleaseFiles& files, std::string* text) {
    SWARM_ASSIGN_OR_RETURN(const MachinePlugins present, ReadMachinePlugins(machine, node));
    FileChanges changes;
    for (const auto& entry : present.plugins) {
      const std::string& name = entry.first;
      const MachinePlugin& plugin = entry.second;
      if (!plugin.IsUserPluginInUse()) continue;
      SWARM_ASSIGN_OR_RETURN(const std::string folder, builds_.FolderOfRelease(files));
      const auto given = std::ranges::find_if(given_builds_, [&](const PluginBuild* build) {
        return build->name == name && build->Fits(machine, folder);
      });
      // Send only builds for the new release. A build that the running release would load needs the
      // checks of `plugin install`.
      if (given != given_builds_.end() && folder != present.folder) {
        used_builds_.insert(*given);
        changes[(*given)->path] = (*given)->bytes;
        *text += ", with the new build of " + name;
        continue;
      }
      if (plugin.builds.contains(host::PluginFile(folder, name))) continue;
      if (plugin.own_file) {
        SWARM_ASSIGN_OR_RETURN(const PluginBuild* build, builds_.Fetch(machine, *plugin.own_file));
        if (build != nullptr && build->Fits(machine, folder)) continue;
      }
      refused_plugins_.insert(name);
      *text += ", which would refuse the plugin " + name;
    }
    return changes;
  }

  Invocation& run_;
  ReleaseFolder folder_;
  PluginBuilds builds_;
  std::vector<const PluginBuild*> given_builds_;
  std::set<const PluginBuild*> used_builds_;
  std::set<std::string> refused_plugins_;
};

Command ClusterUpgradeCommand() {
  std::vector<FlagSpec> flags = RollingChangeFlags();
  flags.push_back(ReleaseFolderFlag());
  flags.push_back({.name = "plugin",
                   .kind = FlagKind::kRepeated,
                   .default_text = "",
                   .help = "File with a build of your plugin for the new release",
                   .completes = Completes::kFiles});
  return {
      "upgrade",
      {},
      "[ssh://USER@HOST...]",
      "Upgrade swarmd, one node at a time",
      std::move(flags),
      {},
      [](Invocation& run) { return ClusterUpgrade(run).Run(); },
      Completes::kNothing,
      "The command takes a backup, upgrades all nodes with the leader last, and stops at the "
      "first\n"
      "failure. Tasks keep running. Give addresses only for nodes that the command cannot find.\n"
      "Every node must run the previous release, or the new one."};
}

const RegisteredCommand kClusterUpgradeCommand(ClusterUpgradeCommand, {.group = "cluster"});

}  // namespace
}  // namespace swarm::ctl
