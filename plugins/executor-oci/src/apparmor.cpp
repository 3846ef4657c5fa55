#include "apparmor.h"

#include <unistd.h>

#include <cstring>
#include <utility>

#include "base/child_process.h"
#include "base/strings.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

constexpr const char* kProfileName = "swarmd-default";

// All signals are allowed, because a container's own PID namespace keeps them from other processes.
// A runtime with a profile of its own may stack it with this profile, which gives labels with
// "//&". Socket families are denied here too, because seccomp cannot read them in the socketcall of
// 32-bit programs.
constexpr const char* kProfileRules = R"( flags=(attach_disconnected,mediate_deleted) {
  capability,
  file,
  network,
  signal,
  umount,
  ptrace (readby,tracedby),
  ptrace (read,trace) peer=@{profile_name},
  ptrace (read,trace) peer=@{profile_name}//&*,
  ptrace (read,trace) peer=*//&@{profile_name},
  deny mount,
  deny network alg,
  deny network vsock,
  deny /proc/[^0-9]** w,
  deny /proc/{kcore,sysrq-trigger} rwklx,
  deny /sys/{[^f]*,fs/[^c]*}/** wklx,
  deny /sys/{devices/virtual/powercap,firmware,kernel/security}/** rwklx,
}
)";

bool KernelHasProfile() {
  const std::string all = "\n" + supervisor::ReadWhole("/sys/kernel/security/apparmor/profiles");
  return all.contains(std::string("\n") + kProfileName + " (");
}

// Runs apparmor_parser. Returns an error message, or "".
std::string RunParser(const std::string& parser) {
  if (parser.empty()) return "apparmor_parser is missing; install the package apparmor";
  // Without an ABI, the network rules have no effect. ABIs after 3.0 would deny Unix sockets.
  const std::string abi = access("/etc/apparmor.d/abi/3.0", R_OK) == 0 ? "abi <abi/3.0>,\n" : "";
  const std::string profile = abi + "profile " + kProfileName + kProfileRules;
  const base::Captured run = base::Capture({.command = {parser, "--replace", "--skip-cache"}},
                                           {.input = profile,
                                            .timeout = std::chrono::minutes(1),
                                            .most_output = 500,
                                            .joins_errors = true});
  if (run.error != 0) return "cannot run " + parser + ": " + std::strerror(run.error);
  if (!run.status) return parser + " did not finish within a minute";
  if (run.status == 0 && KernelHasProfile()) return {};
  return parser + " has failed: " + std::string(base::Trim(run.output));
}

}  // namespace

bool AppArmor::IsEnabled() {
  return supervisor::ReadWhole("/sys/module/apparmor/parameters/enabled").starts_with('Y');
}

void AppArmor::Start(std::string parser, Logger logger) {
  parser_ = std::move(parser);
  logger_ = std::move(logger);
  if (IsEnabled()) Load();
}

void AppArmor::Load() {
  const std::string why = RunParser(parser_);
  loaded_ = KernelHasProfile();
  if (why.empty()) return;
  logger_.Warn(loaded_ ? "Containers keep the AppArmor profile that was loaded earlier"
                       : "Containers run without an AppArmor profile; remove the cause and restart "
                         "swarmd",
               {{"reason", why}});
}

std::string AppArmor::ProfileFor(const pb::ContainerSpec& spec, bool privileged) {
  if (privileged || spec.privileges().apparmor().mode() == pb::Privileges::AppArmorOpts::DISABLED) {
    return {};
  }
  // Reload the profile if it is gone: aa-remove-unknown unloads every profile that has no file.
  if (loaded_ && !KernelHasProfile()) Load();
  return loaded_ ? kProfileName : "";
}

}  // namespace swarm::executor_oci
