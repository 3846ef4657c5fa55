// The configuration of a node: a YAML file and flags that override it, checked against the schema
// of the core and of every plugin it names. Errors are complete: every mistake of a file, each one
// line "file:line:column: ..." naming key, value, what is allowed, and the nearest valid key.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "config/tree.h"
#include "host/host.h"
#include "swarm/export.h"
#include "swarm/plugin.h"
#include "swarm/status.h"

namespace swarm::config {

struct NodeConfig {
  struct Node {
    std::string hostname;  // empty: the machine's
    std::string state_dir;
    bool leave_on_stop = false;  // on_stop: leave; else detach
    bool force_new_cluster = false;
    bool auto_lock = false;
    std::string unlock_key;
    std::string unlock_key_file;            // read when `unlock_key` is empty
    std::vector<std::string> external_cas;  // "protocol=cfssl,url=https://..."
    std::string generic_resources;          // "gpu=UUID1,fpga=2"
    bool safe_mode = false;
    std::string restore;  // the file of a backup
    std::string restore_key_file;
  } node;
  struct Listen {
    std::string remote;     // "host:port"; empty: none
    std::string advertise;  // empty: detected by peers
    std::string metrics;    // empty: none
    std::string debug;      // empty: none
    struct Control {
      std::string socket;
      unsigned mode = 0;
      std::string group;  // empty: unchanged
      bool plaintext = false;
    } control;
  } listen;
  struct Join {
    std::string address;  // empty: existing state or a new cluster
    std::string token;
    std::string token_file;  // read when `token` is empty
  } join;
  struct Log {
    std::string level;
    std::string format;  // "text" or "json"
  } log;
  std::vector<std::string> plugin_path;
  std::vector<host::ConfiguredPlugin> plugins;
  // Whether a new node without a join address creates a cluster, as SwarmKit's swarmd does.
  // Otherwise it waits for `swarmctl init` or `swarmctl join`. The file's key `version` decides.
  bool creates_cluster_by_default = true;
};

// A value from the command line, in place of the file's. Applied in order; a list's first override
// replaces it, later ones with the same key add to it.
//   key: "join.address"; "plugins.consensus.election_timeout"; for a section that is a list, the
//   entry's plugin comes in between: "plugins.executor.vm.memory".
//   "plugins.consensus" or "plugins.executor" alone choose the plugin: `use: <value>`.
struct Override {
  std::string flag;  // "--join-addr": stands in messages where a file's place would
  std::string key;
  std::string value;
  // Ignored, instead of an error, when the plugins in use have no such key.
  bool if_known = false;
};

// Finds the descriptor of a plugin, as PluginRegistry::Load does.
using FindPlugin = std::function<Result<const PluginDescriptor*>(
    std::string_view name, const std::vector<std::string>& path)>;

struct AutoExecutor {
  std::string name;
  bool becomes_default = true;  // unless the file marks another executor
};

// Chooses the executor for which `use: auto` stands on a node with this state folder.
// `unversioned`: the file has no `version`, or version 1.
using ChooseExecutor =
    std::function<Result<AutoExecutor>(const std::string& state_dir, bool unversioned)>;

// The plugins that a node runs where its file says nothing else. The core knows none of them: the
// program hands them in.
struct StandardSet {
  std::string_view yaml = "plugins: {}";  // the built-in configuration
  ChooseExecutor choose = nullptr;
  std::string_view auto_help = {};  // explains `use: auto` in the printed default
  // Adds what one plugin needs of another. It runs after the flags are applied.
  std::function<void(Node& root)> complete = nullptr;
};

// A file that adds one plugin to a configuration, in the section that fits its roles.
struct AddedPlugin {
  std::string name;
  std::string file;      // its name in messages
  std::string settings;  // a YAML map; may be empty
};

struct LoadResult {
  NodeConfig config;                // of use only without errors
  std::vector<std::string> errors;  // in order of their place
};

// `text`: the file's content; `file`: its name in messages.
SWARM_EXPORT LoadResult Load(std::string_view text, std::string_view file,
                             const std::vector<Override>& overrides, const FindPlugin& find,
                             const StandardSet& standard = {},
                             const std::vector<AddedPlugin>& added = {});

// A complete YAML file with every key commented: the core's, and those of the plugins in use, or
// that could be (`available`, commented out). Loading it gives the same as "version: 3".
SWARM_EXPORT Result<std::string> PrintDefault(
    const FindPlugin& find, const StandardSet& standard,
    const std::vector<const PluginDescriptor*>& available);

}  // namespace swarm::config
