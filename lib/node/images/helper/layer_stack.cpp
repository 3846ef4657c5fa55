#include "layer_stack.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/xattr.h>

#include <cerrno>
#include <ranges>
#include <utility>

#include "input.h"
#include "progress.h"
#include "system.h"

namespace swarm::images::helper {
namespace {

constexpr int kOpenFolder = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

bool IsOpaque(int folder) {
  char value = 0;
  return fgetxattr(folder, kOpaqueAttribute, &value, 1) == 1 && value == 'y';
}

}  // namespace

LayerStack::LayerStack(const std::string& top)
    : layers_folder_(
          Check(open(ParentOf(top).c_str(), O_PATH | O_CLOEXEC), "open", ParentOf(top))) {
  layers_.emplace_back(Check(open(top.c_str(), kOpenFolder), "open", top));
}

bool LayerStack::OpenDownTo(std::size_t depth) {
  if (depth > 0 && layers_folder_) {
    const std::vector<std::string> names = AwaitLowerLayers();
    for (const std::string& name : std::views::reverse(names)) {
      layers_.emplace_back(
          Check(openat(layers_folder_.get(), name.c_str(), kOpenFolder), "open", name));
    }
    layers_folder_.Reset();
  }
  return depth < layers_.size();
}

std::optional<LayerStack::Found> LayerStack::Find(const std::string& path, bool below) {
  const std::vector<std::string> parents = ComponentsOf(ParentOf(path));
  for (std::size_t depth = 0; OpenDownTo(depth); ++depth) {
    const base::Fd& layer = layers_[depth];
    Found found{
        base::Fd(Check(openat(layer.get(), ".", kOpenFolder), "look for", path)), BaseOf(path), {}};
    bool hides_lower = false;
    for (const std::string& name : parents) {
      const int next = openat(found.parent.get(), name.c_str(), kOpenFolder);
      // A file or link hides the folders of the same name in lower layers.
      if (next < 0 && (errno == ENOTDIR || errno == ELOOP)) return std::nullopt;
      if (next < 0 && errno != ENOENT) Check(next, "look for", path);
      found.parent.Reset(next);
      if (!found.parent) break;
      hides_lower = hides_lower || IsOpaque(next);
    }
    if (found.parent && (depth > 0 || !below) &&
        fstatat(found.parent.get(), found.name.c_str(), &found.status, AT_SYMLINK_NOFOLLOW) == 0) {
      const bool whiteout = S_ISCHR(found.status.st_mode) && found.status.st_rdev == 0;
      if (whiteout) return std::nullopt;
      return found;
    }
    if (hides_lower) break;
  }
  return std::nullopt;
}

std::set<std::string> LayerStack::NamesInRoot() {
  std::set<std::string> out;
  for (std::size_t depth = 0; OpenDownTo(depth); ++depth) {
    DIR* folder = fdopendir(Check(openat(layers_[depth].get(), ".", kOpenFolder), "list", "/"));
    if (folder == nullptr) Fail(kHelperCannotWork, "cannot list a lower layer");
    while (const dirent* entry = readdir(folder)) out.insert(entry->d_name);
    closedir(folder);
  }
  out.erase(".");
  out.erase("..");
  return out;
}

}  // namespace swarm::images::helper
