// What a Docker Engine cannot do. Clients refuse a command with the sentence from this table.
// Threading: [any]; constants and pure functions.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace swarm::peers {

struct Ability {
  // The beginning of the full names of its RPC methods. An ability without methods has a plain
  // name.
  std::string_view key;
  // The plugin that gives swarmd the ability. Empty if every swarmd has it.
  std::string_view plugin;
  // What the user loses without it. The client appends the reason.
  std::string_view lack;
  std::string_view hint = {};
  // False if the ability depends on the node that the client is connected to, whoever leads.
  bool needs_leader = true;
};

inline constexpr auto kAbilities = std::to_array<Ability>({
    {"/swarmd.v1.LocalVolumes/", "local-volumes", "local volumes are not known"},
    {"/swarmd.v1.Releases/", "releases", "the cluster has no release history",
     "to go back, deploy the earlier files, or use `swarmctl service rollback`"},
    {"/swarmd.v1.Variables/", "releases", "the cluster cannot store variables"},
    {"/swarmd.v1.Deployments/", "", "a deployment cannot be checked as a whole"},
    {"/swarmd.v1.Lifecycle/", "", "services cannot be stopped or started",
     "`swarmctl service scale NAME=0` ends the tasks of a replicated service"},
    {"/swarmd.v1.TaskLists/", "", "the states of services are not computed"},
    {"/swarmd.v1.Problems/", "", "problems are not reported",
     "use `swarmctl service ls` and `swarmctl node ls` instead"},
    {"/swarmd.v1.Gateway/", "gateway", "the cluster serves no domains"},
    {"/swarmd.v1.AdmissionServers/", "admission-http", "admission servers cannot be asked"},
    {"/swarmd.v1.Usage/", "usage", "no usage data is collected",
     "on a Docker Engine, `docker stats` shows its own containers"},
    {"/swarmd.v1.BackupRepository/", "backup", "volumes cannot be backed up or restored",
     "`swarmctl cluster backup --local` saves the cluster's state without volumes"},
    {"/swarmd.v1.Backups/CreateBackup", "backup", "the leader cannot make backups",
     "--local copies the data of the manager that you are connected to"},
    {"replaced versions", "", "a rollback would bring the former value back",
     "create it under a new name, and deploy the services with that name"},
    {"handovers", "", "a task stops before its replacement is ready"},
    {"logs of removed services", "", "the logs of removed services are not available"},

    {"/swarmd.v1.Backups/CreateLocalBackup", "backup", "this manager cannot make backups", "",
     false},
    {"/swarmd.v1.Grants/", "access", "this node does not support grants",
     "run the command on a swarmd manager", false},
    {"/swarmd.v1.Audit/", "audit", "this manager keeps no audit log", "ask another manager", false},
    {"/swarmd.v1.Images/", "images", "this node has no image store",
     "on a Docker Engine, use `docker image` instead", false},
    {"/swarmd.v1.TaskStreams/", "task-streams", "this manager cannot connect to tasks",
     "use another manager", false},
});

// Returns the row for a method's full name or for a key, or null.
constexpr const Ability* AbilityOf(std::string_view name) {
  const auto row = std::ranges::find_if(
      kAbilities, [name](const Ability& ability) { return name.starts_with(ability.key); });
  return row == kAbilities.end() ? nullptr : &*row;
}

inline constexpr const Ability& kLocalVolumes = *AbilityOf("/swarmd.v1.LocalVolumes/");
inline constexpr const Ability& kReplacedVersions = *AbilityOf("replaced versions");
inline constexpr const Ability& kHandovers = *AbilityOf("handovers");
inline constexpr const Ability& kLogsOfRemovedServices = *AbilityOf("logs of removed services");
inline constexpr const Ability& kImageStore = *AbilityOf("/swarmd.v1.Images/");
inline constexpr const Ability& kTaskStreams = *AbilityOf("/swarmd.v1.TaskStreams/");

}  // namespace swarm::peers
