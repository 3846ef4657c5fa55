// The user's plugins on another machine: which it has, and how to change their files.
#pragma once

#include <map>
#include <optional>
#include <string>
#include "machines/remote_machine.h"

namespace swarm::ctl {

struct RemoteFile {
  std::string path;
  std::string digest;  // as of pki::Sha256Digest
};

struct MachinePlugin {
  bool IsUsersAndNeeded() const {
    return (own_file || !builds.empty()) && (settings || !section.empty() || runs);
  }

  // `swarmctl plugin install` has made these.
  std::optional<std::string> settings;
  std::map<std::string, std::string> builds;  // digests, by path
  // The operator has made these by hand.
  std::string section;       // in which swarmd.yaml names the plugin; empty if it does not
  std::string own_settings;  // of that entry
  std::optional<RemoteFile> own_file;  // in a folder of plugins.path

  bool runs = false;  // as the node has told the cluster
};

struct MachinePlugins {
  std::string folder;        // for the builds that fit its swarmd; empty before release 0.5
  bool restart_due = false;  // an earlier change was interrupted
  std::map<std::string, MachinePlugin> plugins;  // by name; shipped plugins have no files
};

// `node` is empty for a machine that has not joined.
Result<MachinePlugins> ReadMachinePlugins(const RemoteMachine& machine, const pb::Node& node);

std::string SettingsPathOf(const std::string& plugin);

// New contents by path. A path without a content is deleted.
using FileChanges = std::map<std::string, std::optional<std::string>>;

Status SendChanges(RemoteMachine& machine, const FileChanges& changes);
// Checks and makes the changes that were sent, and restarts swarmd. It undoes them if swarmd does
// not come back, also if the connection is lost.
Status RestartWithChanges(RemoteMachine& machine, const std::string& unlock_key);
// Sends and makes the changes, without a check or a restart.
Status PutFiles(RemoteMachine& machine, const FileChanges& changes);

}  // namespace swarm::ctl
