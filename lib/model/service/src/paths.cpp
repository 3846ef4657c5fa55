#include "model/paths.h"

#include <algorithm>
#include <filesystem>

namespace swarm::model {

std::string CleanPath(std::string_view path) {
  // The leader asks for each mount of each task, and nearly all paths are clean already.
  if (path.starts_with('/') && !path.ends_with('/') && !path.contains("//") && !path.contains("/."))
    return std::string(path);
  std::string out = std::filesystem::path(std::string("/").append(path)).lexically_normal();
  while (out.starts_with("//")) out.erase(0, 1);
  if (out.size() > 1 && out.back() == '/') out.pop_back();
  return out;
}

bool IsWithin(std::string_view path, std::string_view folder) {
  return folder == "/" || path == folder ||
         (path.starts_with(folder) && path[folder.size()] == '/');
}

bool IsSystemPath(std::string_view path) {
  constexpr std::string_view kSystem[] = {"/dev", "/proc", "/sys", "/etc/localtime"};
  // Paths that overlap a Docker Engine's data count too. They cannot be given bind options, because
  // those imply private propagation, which the engine refuses there.
  constexpr std::string_view kEngineData = "/var/lib/docker";
  return std::ranges::any_of(kSystem, [path](auto folder) { return IsWithin(path, folder); }) ||
         path.ends_with(".sock") || IsWithin(path, kEngineData) || IsWithin(kEngineData, path);
}

bool MayHoldData(std::string_view path) {
  return !IsSystemPath(path) && path != "/tmp" && !IsWithin(path, "/run") &&
         !IsWithin(path, "/var/run");
}

bool IsScratchTarget(std::string_view target) {
  return target == "/tmp" || target == "/run" || target == "/var/run";
}

bool IsDockerSocket(std::string_view path) {
  return path == "/var/run/docker.sock" || path == "/run/docker.sock";
}

}  // namespace swarm::model
