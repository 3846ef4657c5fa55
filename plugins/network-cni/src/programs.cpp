#include "programs.h"

#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/child_process.h"
#include "base/json.h"
#include "base/open_files.h"
#include "base/strings.h"

namespace swarm::network_cni {
namespace {

constexpr std::size_t kMostOutput = 1 << 20;
// The CNI error code for "try again later".
constexpr int kTryAgain = 11;

Status ErrorOf(const std::string& output, const std::string& error_output) {
  const Json error = base::ParseJson(output);
  std::string text = TextOf(error, "msg");
  const std::string details = TextOf(error, "details");
  if (!details.empty()) text += (text.empty() ? "" : ": ") + details;
  if (text.empty()) text = error_output.substr(0, error_output.find('\n'));
  if (text.empty()) text = "it failed without an error message";
  const bool again = error.count("code") > 0 && error.at("code") == kTryAgain;
  return {again ? Code::kUnavailable : Code::kUnknown, text};
}

}  // namespace

Result<std::string> Programs::Find(const std::string& type) const {
  std::string all;
  for (const std::string& folder : folders_) {
    std::string path = folder;
    path.append("/").append(type);
    if (::access(path.c_str(), X_OK) == 0) return path;
    if (!all.empty()) all += ", ";
    all += folder;
  }
  return Status(Code::kFailedPrecondition, "no program " + type + " in " + all +
                                               "; install it there, or name its folder in "
                                               "plugin_dirs");
}

Result<Json> Programs::Run(const ProgramCall& call, const Json& configuration) const {
  const std::string type = TextOf(configuration, "type");
  const std::string context = "CNI plugin " + type + ", " + call.command;
  SWARM_ASSIGN_OR_RETURN(const std::string path, Find(type));
  const char* search = getenv("PATH");
  std::vector<std::string> environment = {
      "CNI_COMMAND=" + call.command,
      "CNI_CONTAINERID=" + call.container,
      "CNI_IFNAME=" + call.interface,
      "CNI_NETNS=" + call.network_namespace,
      "CNI_PATH=" + base::Join(folders_, ":"),
      std::string("PATH=") + (search ? search : "/usr/sbin:/usr/bin:/sbin:/bin")};
  const base::Fd input = base::MemoryFile(base::WriteJson(configuration));
  const base::Fd output = base::MemoryFile();
  const base::Fd error_output = base::MemoryFile();
  if (!input || !output || !error_output) {
    return Status(Code::kResourceExhausted, context + ": " + std::strerror(errno));
  }
  const pid_t pid = base::Spawn({.command = {path},
                                 .environment = std::move(environment),
                                 .descriptors = {input.get(), output.get(), error_output.get()},
                                 .own_process_group = true});
  if (pid < 0) return Status(Code::kUnknown, context + ": " + std::strerror(errno));
  // posix_spawn cannot set the child's limit on open files, so set it here. The child is still
  // loading its program at this point.
  if (const auto limit = base::OriginalOpenFileLimit())
    prlimit(pid, RLIMIT_NOFILE, &*limit, nullptr);
  const auto status =
      base::WaitForChild(pid, std::chrono::duration_cast<std::chrono::milliseconds>(limit_));
  if (!status) return Status(Code::kDeadlineExceeded, context + ": it took too long");
  const std::string text = base::ReadMemoryFile(output, kMostOutput);
  if (*status != 0) {
    return ErrorOf(text, base::ReadMemoryFile(error_output, kMostOutput)).WithContext(context);
  }
  if (call.command != "ADD") return Json();
  Json answer = base::ParseJson(text);
  if (answer.is_object()) return answer;
  return Status(Code::kUnknown, context + ": its answer is not a JSON object");
}

}  // namespace swarm::network_cni
