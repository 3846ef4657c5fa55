#include "plugin_finder.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

namespace swarm::daemon {
namespace {

// Where this build's or installation's plugins lie, seen from the program itself.
PluginFinder::Folders ShippedFolders() {
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) return {};
  const auto root = program.parent_path().parent_path();
  PluginFinder::Folders out;
  for (const auto& folder : {root / "plugins", root / SWARM_PLUGIN_DIR}) {
    if (std::filesystem::is_directory(folder, error)) out.push_back(folder.string());
  }
  return out;
}

// Plugins of earlier releases have successors that do the same work and take the same settings, so
// a configuration that names one goes on as it is.
std::string ShippedName(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 2> kSuccessors = {
      {{"standalone", "raft"}, {"proxy-direct", "proxy-raft"}}};
  for (const auto& [former, successor] : kSuccessors) {
    if (name == former) return std::string(successor);
  }
  return std::string(name);
}

}  // namespace

PluginFinder::PluginFinder(Folders from_flags)
    : from_flags_(std::move(from_flags)), shipped_(ShippedFolders()) {}

PluginFinder::Folders PluginFinder::UserFolders(const Folders& configured) const {
  Folders out = from_flags_;
  out.insert(out.end(), configured.begin(), configured.end());
  // The shipped folder stays last, also if the user lists it.
  std::erase_if(out, [this](const std::string& folder) {
    return std::ranges::any_of(shipped_, [&folder](const std::string& shipped) {
      std::error_code missing;
      return std::filesystem::equivalent(folder, shipped, missing);
    });
  });
  return out;
}

PluginFinder::Folders PluginFinder::Path(const Folders& configured) const {
  Folders out = UserFolders(configured);
  out.insert(out.end(), shipped_.begin(), shipped_.end());
  return out;
}

Result<const PluginDescriptor*> PluginFinder::Find(std::string_view name,
                                                   const Folders& configured) {
  if (const PluginDescriptor* known = registry_.Find(name)) return known;
  const std::string shipped = ShippedName(name);
  const auto users_file = host::FindPluginFile(UserFolders(configured), name);
  if (!users_file && shipped != name) {
    notes_.insert(shipped + " does the work of " + std::string(name) +
                  " now, with the same settings");
    return Find(shipped, configured);
  }
  auto found = registry_.Load(name, Path(configured));
  if (!users_file || !host::FindPluginFile(shipped_, shipped)) return found;
  if (!found.ok()) {
    return Status(found.status().code(), found.status().message() + "; to use the shipped plugin " +
                                             shipped + " instead, remove that file");
  }
  notes_.insert(*users_file + " is used in place of the shipped plugin " + shipped);
  return found;
}

std::vector<std::string> PluginFinder::Warnings(const Folders& configured) const {
  std::vector<std::string> out;
  for (const std::string& folder : UserFolders(configured)) {
    if (access((folder + "/.").c_str(), X_OK) == 0) continue;
    const char* why = std::strerror(errno);
    out.push_back("the plugin folder " + folder + " cannot be searched: " + why +
                  "; correct plugins.path or --plugin-path");
  }
  return out;
}

}  // namespace swarm::daemon
