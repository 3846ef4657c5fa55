#include <cerrno>

#include "base/fd.h"
#include "copy.h"
#include "tar/pack_files.h"

namespace swarm::supervisor::copy {

void Pack(const std::string& path, int own_files) {
  constexpr std::size_t kBlockBytes = std::size_t{64} * 1024;
  // Without this folder, a file that the task replaces meanwhile could be opened as a device.
  if (own_files < 0) Fail(EBADF, "read", path);
  std::string name = path.substr(0, path.find_last_not_of('/') + 1);
  name.erase(0, name.rfind('/') + 1);
  tar::Writer out([](std::string_view bytes) { return base::WriteAll(1, bytes); }, kBlockBytes);
  Check(tar::PackFiles(out, path, name.empty() || name == ".." ? "." : name,
                       {.includes = [](const std::string&, mode_t mode) { return !S_ISSOCK(mode); },
                        .keeps_owners = true,
                        .own_files = own_files}));
}

}  // namespace swarm::supervisor::copy
