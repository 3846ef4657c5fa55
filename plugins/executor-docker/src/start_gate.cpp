#include "start_gate.h"

#include <dlfcn.h>

#include <filesystem>

#include "posix_file.h"

namespace swarm::executor_docker {
namespace {

namespace fs = std::filesystem;

constexpr const char* kLastStart = "/started";

fs::path PluginFolder() {
  Dl_info found{};
  if (dladdr(reinterpret_cast<const void*>(&FindGate), &found) == 0) return ".";
  return fs::path(found.dli_fname).parent_path();
}

}  // namespace

Result<std::string> FindGate(const std::string& configured) {
  std::error_code error;
  if (!configured.empty()) {
    if (fs::exists(configured, error)) return configured;
    return Status(Code::kNotFound, "setting gate: no file " + configured);
  }
  const fs::path plugin = PluginFolder();
  const fs::path program = fs::read_symlink("/proc/self/exe", error).parent_path();
  std::string looked;
  for (const fs::path& folder :
       {plugin, plugin / "../bin", plugin / "../../../bin", program, program / "../bin"}) {
    const fs::path path = fs::absolute(folder / "swarm-gate", error).lexically_normal();
    if (fs::exists(path, error)) return path.string();
    looked += (looked.empty() ? "" : ", ") + path.string();
  }
  return Status(Code::kNotFound, "the program swarm-gate is at none of " + looked +
                                     "; name it with the setting gate");
}

PayloadFile GatePipe() {
  constexpr std::uint32_t kAnyUser = 0444;
  PayloadFile out;
  out.target = kGatePipe;
  out.mode = kAnyUser;
  out.pipe = true;
  return out;
}

Result<bool> OpenGate(const std::string& folder, const std::string& start) {
  const std::string path = folder + kPipeName;
  const Descriptor out(open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (out.get() < 0 && errno == ENXIO) return WasOpened(folder, start);
  if (out.get() < 0) return SystemError("cannot open " + path);
  // If the program ends just now, this reader keeps the next line from raising a signal here.
  const Descriptor reader(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  // Noted first: if swarmd ends in between, the program still waits, and the next swarmd sees that.
  const std::string note = folder + kLastStart;
  const Descriptor noted(open(note.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (noted.get() < 0 || !WriteAll(noted.get(), start)) return SystemError("cannot write " + note);
  if (!WriteAll(out.get(), "1")) return SystemError("cannot write to " + path);
  return true;
}

bool WasOpened(const std::string& folder, const std::string& start) {
  return !start.empty() && ReadAll(folder + kLastStart) == start;
}

}  // namespace swarm::executor_docker
