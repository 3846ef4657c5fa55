#include "consensus/set_aside.h"

#include "swarm/files.h"

namespace swarm::consensus {

Result<std::string> SetAside(Runtime& runtime, const std::string& state_dir,
                             const std::vector<std::string>& entries) {
  FileSystem& files = runtime.files();
  const std::string parent = state_dir + "/replaced";
  int number = 1;
  while (files.Exists(parent + "/" + std::to_string(number))) ++number;
  const std::string folder = parent + "/" + std::to_string(number);
  bool moved = false;
  for (const std::string& entry : entries) {
    const std::string name = "/" + entry;
    if (!files.Exists(state_dir + name)) continue;
    SWARM_RETURN_IF_ERROR(files.CreateDirectory(folder, 0700));
    SWARM_RETURN_IF_ERROR(files.Rename(state_dir + name, folder + name));
    moved = true;
  }
  if (!moved) return std::string();
  for (const std::string& changed : {folder, parent, state_dir})
    SWARM_RETURN_IF_ERROR(files.SyncDirectory(changed));
  return folder;
}

}  // namespace swarm::consensus
