#include "programs.h"

#include <unistd.h>

#include <cstdlib>
#include <cstring>

#include "base/child_process.h"
#include "base/json.h"
#include "base/open_files.h"
#include "base/strings.h"

namespace swarm::network_cni {
namespace {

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
  const base::Captured run =
      base::Capture({.command = {path},
                     .environment = std::move(environment),
                     .own_process_group = true,
                     .open_files = base::OriginalOpenFileLimit()},
                    {.input = base::WriteJson(configuration),
                     .timeout = std::chrono::duration_cast<std::chrono::milliseconds>(limit_)});
  if (run.error != 0) return Status(Code::kUnknown, context + ": " + std::strerror(run.error));
  if (!run.status) return Status(Code::kDeadlineExceeded, context + ": it took too long");
  if (run.status != 0) return ErrorOf(run.output, run.errors).WithContext(context);
  if (call.command != "ADD") return Json();
  Json answer = base::ParseJson(run.output);
  if (answer.is_object()) return answer;
  return Status(Code::kUnknown, context + ": its answer is not a JSON object");
}

}  // namespace swarm::network_cni
