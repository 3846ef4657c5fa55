// Lists and changes the user's plugins on another machine.
#pragma once

#include <map>
#include <optional>
#include <string>
#include "machines/remote_machine.h"

namespace swarm::ctl {

struct RemoteFile {
  std::string path;
  std::string digest;  // as pki::Sha256Digest returns it
};

struct MachinePlugin {
  // Whether the user has supplied the plugin's file, and the node is configured to run it or runs
  // it.
  bool IsUserPluginInUse() const {
    return (own_file || !builds.empty()) && (settings || !section.empty() || runs);
  }

  // `settings` and `builds` (the plugin's .so files) come from `swarmctl plugin install`.
  std::optional<std::string> settings;
  std::map<std::string, std::string> builds;  // digests, by path
  // The next three fields describe what the operator has set up by hand.
  std::string section;                 // the section of swarmd.yaml that names the plugin, if any
  std::string own_settings;            // the settings in that section's entry
  std::optional<RemoteFile> own_file;  // the plugin's file in a folder of plugins.path

  bool runs = false;  // whether the node reports to the cluster that it runs the plugin
};

struct MachinePlugins {
  std::string folder;        // holds the builds for the installed swarmd; empty before release 0.5
  bool restart_due = false;  // an earlier change was interrupted
  std::map<std::string, MachinePlugin> plugins;  // by name; shipped plugins have no files
};

// `node` is empty for a machine that has not joined.
Result<MachinePlugins> ReadMachinePlugins(const RemoteMachine& machine, const pb::Node& node);

std::string SettingsPathOf(const std::string& plugin);

// The new content of each file, by path. nullopt deletes the file.
using FileChanges = std::map<std::string, std::optional<std::string>>;

Status SendChanges(RemoteMachine& machine, const FileChanges& changes);
// Checks and applies the changes that were sent, and restarts swarmd. The machine undoes them if
// swarmd does not come back, even if the ssh connection is lost.
Status RestartWithChanges(RemoteMachine& machine, const std::string& unlock_key);
// Sends and applies the changes, without checking them or restarting swarmd.
Status PutFiles(RemoteMachine& machine, const FileChanges& changes);

}  // namespace swarm::ctl
