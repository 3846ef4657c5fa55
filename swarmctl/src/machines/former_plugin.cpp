#include "machines/former_plugin.h"

#include <filesystem>
#include "base/shell_word.h"
#include "host/registry.h"
#include "pki/text_keys.h"
#include "runtime/linux_files.h"
#include "swarm/files.h"

namespace swarm::ctl {

Status FormerPlugin::Read(const RemoteMachine& machine, const MachinePlugins& present,
                          const FileChanges& changes) {
  const MachinePlugin& plugin = present.plugins.at(name_);
  if (!plugin.IsUserPluginInUse()) return {};
  if (!settings_ && changes.contains(SettingsPathOf(name_))) settings_ = plugin.settings;
  std::optional<RemoteFile> file = plugin.own_file;
  const auto installed = plugin.builds.find(host::PluginFile(present.folder, name_));
  if (installed != plugin.builds.end()) file = RemoteFile{installed->first, installed->second};
  if (!file) return {};
  SWARM_ASSIGN_OR_RETURN(const PluginBuild* build, reader_.Fetch(machine, *file));
  if (build != nullptr) builds_.emplace(build->architecture + build->folder, build);
  return {};
}

std::string FormerPlugin::SaveForUndo() const {
  if (builds_.empty()) return "run `swarmctl plugin remove " + name_ + "`";
  const auto folder =
      std::filesystem::path(run_.environment.contexts_file).replace_filename("backups");
  bool saved = !run_.environment.contexts_file.empty();
  std::error_code reported_by_write;
  if (saved) create_directories(folder, reported_by_write);
  const auto save = [&](const std::string& bytes, const char* extension) {
    // Put the digest in the name, so that a later failed installation cannot overwrite the last
    // good file.
    const std::string digest = pki::Sha256Digest(bytes);
    const std::string path = folder / (name_ + "-" + digest.substr(digest.size() - 8) + extension);
    saved = saved && WriteFileAtomically(*runtime::MakeLinuxFileSystem(), path, bytes, 0600).ok();
    return " " + base::ShellWord(path);
  };
  std::string command = "swarmctl plugin upgrade";
  for (const auto& [kind, build] : builds_) command += save(build->bytes, ".so");
  if (settings_) command += " --settings" + save(*settings_, ".yaml");
  return saved ? "go back with `" + command + "`" : "your own copy of the former build";
}

}  // namespace swarm::ctl
