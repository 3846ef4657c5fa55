#include "companion/program.h"

#include <dlfcn.h>
#include <unistd.h>

#include <filesystem>

namespace swarm::companion {
namespace {

std::string FolderOf(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash);
}

std::string FolderOfThisLibrary() {
  Dl_info info{};
  if (dladdr(reinterpret_cast<void*>(&FolderOfThisLibrary), &info) == 0 || !info.dli_fname)
    return ".";
  return FolderOf(info.dli_fname);
}

std::string ProgramFolder() {
  std::string path(4096, '\0');
  const ssize_t size = readlink("/proc/self/exe", path.data(), path.size());
  path.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return FolderOf(path);
}

// A Docker Engine may be asked to mount the program, so the path must be canonical. The engine has
// a different working directory, and may not see the folders that precede a "..".
std::string CanonicalPath(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::canonical(path, error);
  return error ? path : whole.string();
}

}  // namespace

Result<std::string> FindProgram(FileSystem& files, std::string_view name,
                                const std::string& configured, std::string_view setting) {
  if (!configured.empty()) {
    if (files.Exists(configured)) return CanonicalPath(configured);
    return Status(Code::kNotFound, "setting " + std::string(setting) + ": no file " + configured);
  }
  const std::string own = FolderOfThisLibrary();
  std::string searched;
  for (const std::string& folder : {own, own + "/../bin", own + "/../../../bin", ProgramFolder(),
                                    ProgramFolder() + "/../bin"}) {
    const std::string path = folder + "/" + std::string(name);
    if (files.Exists(path)) return CanonicalPath(path);
    searched += (searched.empty() ? "" : ", ") + path;
  }
  return Status(Code::kNotFound, "the helper program " + std::string(name) + " was not found in " +
                                     searched + "; give its path in the setting " +
                                     std::string(setting));
}

}  // namespace swarm::companion
