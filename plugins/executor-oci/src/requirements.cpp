#include "requirements.h"

#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/capability.h>
#include <linux/magic.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <vector>

#include "base/bundled.h"
#include "base/strings.h"
#include "machine_check/probes.h"
#include "supervisor/controllers.h"
#include "supervisor/setup.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

using machine_check::Report;

// Unlike /proc/filesystems, this also finds a module that is not loaded yet.
bool LacksFileSystem(const char* type) {
  constexpr unsigned kCloseOnExec = 1;
  const base::Fd context(static_cast<int>(syscall(SYS_fsopen, type, kCloseOnExec)));
  return !context && errno == ENODEV;
}

// cgroup v2 guards devices with BPF. This check passes an invalid descriptor, so a kernel with that
// support fails with another error than EINVAL or ENOSYS.
bool LacksDeviceFilter() {
  bpf_attr request;
  std::memset(&request, 0, sizeof request);
  request.query.target_fd = ~0U;
  request.query.attach_type = BPF_CGROUP_DEVICE;
  return syscall(SYS_bpf, BPF_PROG_QUERY, &request, sizeof request) != 0 &&
         (errno == EINVAL || errno == ENOSYS);
}

void CheckKernel(bool has_devices_controller, Report& report) {
  if (syscall(SYS_mount_setattr, -1, "", 0, nullptr, 0) != 0 && errno == ENOSYS)
    report.Error("containers need Linux 5.12 or later; boot a newer kernel");
  std::vector<std::string> missing;
  for (const std::string kind : {"pid", "ipc", "uts"}) {
    if (::access(("/proc/self/ns/" + kind).c_str(), F_OK) != 0 && errno == ENOENT)
      missing.push_back("CONFIG_" + base::ToUpper(kind) + "_NS");
  }
  if (LacksFileSystem("overlay")) missing.emplace_back("CONFIG_OVERLAY_FS");
  if (LacksFileSystem("mqueue")) missing.emplace_back("CONFIG_POSIX_MQUEUE");
  // A kernel with seccomp filters rejects the null address with another error than EINVAL.
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) != 0 && errno == EINVAL)
    missing.emplace_back("CONFIG_SECCOMP_FILTER");
  if (!has_devices_controller && LacksDeviceFilter()) missing.emplace_back("CONFIG_CGROUP_BPF");
  if (!missing.empty())
    report.Error(machine_check::KernelLacks(base::Join(missing, ", "), "no container starts"));
}

void CheckKernelAndGroups(Report& report) {
  const auto controllers =
      supervisor::WritableControllers(supervisor::ReadWhole("/proc/self/mountinfo"));
  CheckKernel(controllers && controllers->contains("devices"), report);
  if (!controllers) {
    return report.Error(
        "containers need cgroups, and none are mounted for writing; run `mount -t cgroup2 none "
        "/sys/fs/cgroup`, also at each boot");
  }
  for (const std::string name : {"memory", "cpu", "pids"}) {
    if (!controllers->contains(name))
      report.Warn(name + " limits cannot be enforced: " + supervisor::LacksController(name));
  }
}

void CheckPrograms(const Settings& settings, Report& report) {
  if (const auto init = FindInstalled(settings.GetString("init"), "init"); !init.ok())
    report.Warn("services with `init` cannot run: " + init.status().message());
  const auto want_gnu = [&report](const std::string& program, const char* loss,
                                  const char* package) {
    if (machine_check::VersionOf(program).contains(package)) return;
    report.Warn(program + " is missing or is not the GNU version, so " + loss + "; install " +
                package);
  };
  want_gnu(base::BundledProgram("tar"), "volumes cannot be exported, moved or backed up",
           "GNU tar");
  // Look only for "coreutils" in the version text, because Ubuntu's Rust coreutils accept GNU's
  // flags too.
  want_gnu(base::Bundled("/bin/cp"),
           "new volumes lack the extended attributes of the image's files", "coreutils");
  want_gnu(base::BundledProgram("rm"), "temporary copies of volumes stay on the disk", "coreutils");
}

// Warns if Ubuntu's AppArmor profile for crun is loaded. With no-new-privileges, crun stacks the
// container's profile on top of that profile, which may then deny sockets to the container.
void CheckRuntimesProfile(const std::string& runtime, Report& report) {
  const bool ubuntu = ::access("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", F_OK) == 0;
  if (!ubuntu || runtime != "/usr/bin/crun") return;
  const std::string loaded = "\n" + supervisor::ReadWhole("/sys/kernel/security/apparmor/profiles");
  if (!loaded.contains("\ncrun (")) return;
  report.Warn(
      "Ubuntu's AppArmor profile for crun may deny sockets to services with no-new-privileges; run "
      "`ln -s /etc/apparmor.d/crun /etc/apparmor.d/disable/; apparmor_parser -R "
      "/etc/apparmor.d/crun`");
}

}  // namespace

Result<std::string> FindInstalled(const std::string& name, const std::string& key) {
  if (std::string path = base::FindInstalled(name); !path.empty()) return path;
  return Status(Code::kFailedPrecondition,
                "the program " + name + " is not installed; install it, or name another one as `" +
                    key + "` of the executor oci, and restart swarmd");
}

Status CheckRights() {
  if (geteuid() == 0 && supervisor::OwnPermissions().Has(CAP_SYS_ADMIN)) return {};
  return {Code::kFailedPrecondition, "swarmd does not run as root with the capability SYS_ADMIN"};
}

Status CheckStateFolder(const std::string& folder) {
  std::error_code ignored;
  std::filesystem::path existing = std::filesystem::absolute(folder, ignored);
  struct statfs disk{};
  while (statfs(existing.c_str(), &disk) != 0 && existing.has_relative_path())
    existing = existing.parent_path();
  if (disk.f_type != OVERLAYFS_SUPER_MAGIC && disk.f_type != NFS_SUPER_MAGIC) return {};
  return {Code::kFailedPrecondition,
          folder +
              " is on overlayfs or NFS, where containers cannot have their writable layers; move "
              "node.state_dir to a local file system"};
}

Result<std::string> ReadSeccompProfile(const std::string& file) {
  const base::Fd opened(open(base::Bundled(file).c_str(), O_RDONLY | O_CLOEXEC));
  if (!opened) {
    return Status(Code::kFailedPrecondition,
                  "the seccomp profile cannot be read (" + supervisor::WithErrno(file) +
                      "); install the package golang-github-containers-common and restart swarmd");
  }
  return base::ReadAll(opened.get());
}

void CheckMachine(const Settings& settings, Report& report) {
  if (const Status rights = CheckRights(); rights.ok()) {
    CheckKernelAndGroups(report);
  } else {
    report.Error(rights.message() + ", so no container starts; run it as root");
  }
  const auto runtime = FindInstalled(settings.GetString("runtime"), "runtime");
  report.Require(runtime.status());
  const std::string& own_folder = settings.GetString("state_dir");
  report.Require(CheckStateFolder(own_folder.empty() ? report.state_dir : own_folder));
  report.Require(ReadSeccompProfile(settings.GetString("seccomp_profile")).status());
  if (!report.thorough) return;
  CheckPrograms(settings, report);
  if (runtime.ok()) CheckRuntimesProfile(*runtime, report);
}

}  // namespace swarm::executor_oci
