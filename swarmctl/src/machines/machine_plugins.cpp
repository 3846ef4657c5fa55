#include "machines/machine_plugins.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <yaml-cpp/yaml.h>
#include <cstring>
#include <filesystem>
#include <vector>
#include "base/encoding.h"
#include "host/installed.h"
#include "output/words.h"
#include "plugin_list/plugin_list.h"

namespace swarm::ctl {
namespace {

// One line of the output of remote_plugins.sh: "KIND VALUE PATH".
struct PluginFact {
  std::string kind;
  std::string value;
  std::filesystem::path path;
};

Result<std::vector<PluginFact>> AskForFacts(const RemoteMachine& machine,
                                            const std::vector<std::string>& call) {
  SWARM_ASSIGN_OR_RETURN(const std::string said, machine.Call(call));
  std::vector<PluginFact> facts;
  for (const std::string& line : Split(said, '\n')) {
    std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    words.resize(3);
    facts.push_back({words[0], words[1], words[2]});
  }
  return facts;
}

std::string PluginOfFile(const std::filesystem::path& file) {
  return absl::StrReplaceAll(file.stem().string().substr(std::strlen("libswarm_")), {{"_", "-"}});
}

// Returns the plugin names that `use` can refer to in that section of swarmd.yaml.
std::vector<std::string> PluginsMeantBy(const std::string& use, const std::string& section,
                                        const MachinePlugins& known) {
  const std::string prefixed = use.starts_with(section + "-") ? use : section + "-" + use;
  if (section == "executor" || section == "network") return {prefixed};
  if (section != "consensus") return {use};
  // The prefix "consensus-" is optional. Until the node runs the plugin, the entry can mean the
  // name with or without the prefix.
  for (const std::string& name : {prefixed, use}) {
    if (known.plugins.contains(name) && known.plugins.at(name).runs) return {name};
  }
  return {prefixed, use};
}

void ReadPluginEntry(const std::string& section, const YAML::Node& entry, MachinePlugins* out) {
  YAML::Node settings = YAML::Clone(entry);
  settings.remove("use");
  for (const std::string& name : PluginsMeantBy(entry["use"].as<std::string>(), section, *out)) {
    out->plugins[name].section = section;
    out->plugins[name].own_settings = YAML::Dump(settings) + "\n";
  }
}

// Records in `out` the plugins that swarmd.yaml names. Returns the folders of its plugins.path.
std::vector<std::string> ReadPluginSections(const std::string& configuration, MachinePlugins* out) {
  std::vector<std::string> path;
  try {
    const YAML::Node root = YAML::Load(configuration);
    for (const auto& section : root["plugins"]) {
      const auto key = section.first.as<std::string>();
      if (key == "path") {
        path = section.second.as<std::vector<std::string>>();
      } else if (section.second.IsMap()) {
        ReadPluginEntry(key, section.second, out);
      } else {
        for (const YAML::Node& entry : section.second) ReadPluginEntry(key, entry, out);
      }
    }
  } catch (const YAML::Exception&) {
    // Ignore the error here: the machine's swarmd checks the file before any restart, and explains
    // it.
    return path;
  }
  return path;
}

}  // namespace

Result<MachinePlugins> ReadMachinePlugins(const RemoteMachine& machine, const pb::Node& node) {
  MachinePlugins out;
  if (const auto running = plugin_list::Of(node)) {
    for (const auto& [name, plugin] : running->plugins) out.plugins[name].runs = true;
  }
  std::vector<std::string> call;
  SWARM_ASSIGN_OR_RETURN(auto facts, AskForFacts(machine, {"plugin_facts"}));
  for (const auto& [kind, value, path] : facts) {
    if (kind == "folder") out.folder = value;
    if (kind == "restart_due") out.restart_due = true;
    if (kind == "file") out.plugins[PluginOfFile(path)].builds[path] = "sha256:" + value;
    if (kind != "yaml") continue;
    const std::string text = base::DecodeBase64(value).value_or("");
    if (path == SettingsPathOf(path.stem())) {
      out.plugins[path.stem()].settings = text;
    } else {
      call = ReadPluginSections(text, &out);
    }
  }
  if (call.empty()) return out;
  call.insert(call.begin(), "plugin_files");
  SWARM_ASSIGN_OR_RETURN(facts, AskForFacts(machine, call));
  for (const auto& [kind, value, path] : facts) {
    if (kind != "file") continue;
    std::optional<RemoteFile>& first = out.plugins[PluginOfFile(path)].own_file;
    if (!first) first = RemoteFile{path, "sha256:" + value};
  }
  return out;
}

std::string SettingsPathOf(const std::string& plugin) {
  return absl::StrCat("/etc/swarmd/", host::kAddedPluginsFolder, "/", plugin, ".yaml");
}

Status SendChanges(RemoteMachine& machine, const FileChanges& changes) {
  std::map<std::string, std::string> files;
  // Settings are written after the builds and deleted before them, so the node can always start.
  std::string written;
  std::string deleted;
  for (const auto& [path, content] : changes) {
    const std::string name = content ? std::to_string(files.size()) : "-";
    if (content) files[name] = *content;
    std::string& list = content ? written : deleted;
    const bool first = path.ends_with(".so") == content.has_value();
    list.insert(first ? 0 : list.size(), absl::StrCat(name, " ", path, "\n"));
  }
  files["changes"] = written + deleted;
  return machine.Upload(files);
}

Status RestartWithChanges(RemoteMachine& machine, const std::string& unlock_key) {
  return machine.Run({"install_release", "plugins", kUploadFolder, "0", unlock_key});
}

Status PutFiles(RemoteMachine& machine, const FileChanges& changes) {
  SWARM_RETURN_IF_ERROR(SendChanges(machine, changes));
  return machine.Run({"put_files", kUploadFolder});
}

}  // namespace swarm::ctl
