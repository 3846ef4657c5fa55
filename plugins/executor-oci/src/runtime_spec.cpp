#include "runtime_spec.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/json.h"
#include "base/strings.h"
#include "container_setup.h"
#include "devices.h"
#include "seccomp_compiler.h"
#include "seccomp_profile.h"

namespace swarm::executor_oci {
namespace {

using nlohmann::json;
using supervisor::Plan;
using supervisor::PlanMount;
using supervisor::RuntimeMount;
using Words = std::vector<std::string>;

// A Docker Engine puts the init program at this path, so scripts look for it there.
constexpr const char* kInitPath = "/sbin/docker-init";

constexpr std::size_t kMaxCachedFilters = 64;

std::vector<RuntimeMount> KernelMounts(bool privileged) {
  const char* access = privileged ? "rw" : "ro";
  return {{"/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}},
          {"/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}},
          {"/dev/pts",
           "devpts",
           "devpts",
           {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}},
          {"/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}},
          {"/dev/shm", "tmpfs", "shm", {"nosuid", "noexec", "nodev", "mode=1777", "size=65536k"}},
          {"/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", access}},
          {"/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", access}}};
}

// Adds ro, nosuid, nodev and noexec if the mount asks for them or its source has them. A bind mount
// does not inherit these flags, because crun sets only the flags that it is passed.
void AddRestrictions(const PlanMount& mount, Words* options) {
  struct statvfs source{};
  const std::string& path = mount.device.empty() ? mount.source : mount.device;
  // Without the option `bind`, a volume's device is a file in /dev or a server's name, whose flags
  // are irrelevant.
  const bool bound = mount.device.empty() || mount.options.contains("bind");
  if (bound) (void)statvfs(path.c_str(), &source);
  for (const auto& [name, flag] : {std::pair{"ro", ST_RDONLY},
                                   {"nosuid", ST_NOSUID},
                                   {"nodev", ST_NODEV},
                                   {"noexec", ST_NOEXEC}}) {
    const bool asked =
        ("," + mount.options + ",").find("," + std::string(name) + ",") != std::string::npos;
    if (asked || (source.f_flag & flag) != 0) options->emplace_back(name);
  }
}

RuntimeMount TaskMount(const PlanMount& mount, const std::string& staged) {
  Words options;
  if (mount.read_only) options.emplace_back("ro");
  if (mount.kind == PlanMount::Kind::kTmpfs) {
    options.insert(options.end(), {"nosuid", "nodev", mount.executable ? "exec" : "noexec"});
    Words own = base::SplitNonEmpty(mount.options, ",");
    // Drop the default mode, which is the first option. The supervisor then takes the mode from the
    // image's folder.
    if (mount.default_mode) own.erase(own.begin());
    options.insert(options.end(), own.begin(), own.end());
    return {mount.target, "tmpfs", "tmpfs", options};
  }
  constexpr const char* kPropagations[] = {"private", "slave", "shared"};
  AddRestrictions(mount, &options);
  options.emplace_back("rbind");
  options.push_back(std::string(mount.propagation_recursive ? "r" : "") +
                    kPropagations[static_cast<std::size_t>(mount.propagation)]);
  return {mount.target, "bind", staged, options};
}

// `init` is the path of the init program, or empty.
std::vector<RuntimeMount> Mounts(const Plan& plan, const std::string& bundle, bool privileged,
                                 const std::string& init) {
  std::vector<RuntimeMount> own;
  own.reserve(plan.mounts.size() + plan.files.size() + 1);
  for (std::size_t i = 0; i < plan.mounts.size(); ++i) {
    own.push_back(TaskMount(plan.mounts[i], bundle + "/mounts/" + std::to_string(i)));
  }
  const Words read_only = {"bind", "ro", "rprivate"};
  for (std::size_t i = 0; i < plan.files.size(); ++i) {
    own.push_back(
        {plan.files[i].target, "bind", bundle + "/files/" + std::to_string(i), read_only});
  }
  if (!init.empty()) own.push_back({kInitPath, "bind", init, read_only});
  // A mount must come after the mounts that contain it.
  std::ranges::stable_sort(
      own, {}, [](const RuntimeMount& mount) { return std::ranges::count(mount.target, '/'); });
  std::vector<RuntimeMount> out = KernelMounts(privileged);
  std::erase_if(out, [&](const RuntimeMount& usual) {
    return std::ranges::any_of(own, [&](const RuntimeMount& mount) {
      return (usual.target + "/").starts_with(mount.target + "/");
    });
  });
  out.insert(out.end(), own.begin(), own.end());
  return out;
}

json Process(const Plan& plan, const Words& capabilities) {
  json out = {
      {"noNewPrivileges", plan.no_new_privileges},
      {"oomScoreAdj", plan.oom_score_adjustment},
      {"capabilities",
       {{"bounding", capabilities}, {"effective", capabilities}, {"permitted", capabilities}}}};
  const auto limit = [](std::int64_t value) {
    return value < 0 ? std::numeric_limits<std::uint64_t>::max()
                     : static_cast<std::uint64_t>(value);
  };
  for (const supervisor::PlanLimit& ulimit : plan.limits) {
    const std::string type = "RLIMIT_" + base::ToUpper(ulimit.name);
    out["rlimits"].push_back(
        {{"type", type}, {"soft", limit(ulimit.soft)}, {"hard", limit(ulimit.hard)}});
  }
  return out;
}

json LinuxSection(const pb::Task& task, const Plan& plan, bool privileged) {
  json out;
  for (const char* type : {"mount", "pid", "ipc", "uts", "cgroup"})
    out["namespaces"].push_back({{"type", type}});
  if (!UsesHostNetwork(task)) {
    out["namespaces"].push_back({{"type", "network"}});
    // Any user may listen on any port, and ping.
    out["sysctl"] = {{"net.ipv4.ip_unprivileged_port_start", "0"},
                     {"net.ipv4.ping_group_range", "0 2147483647"}};
  }
  for (const auto& [name, value] : task.spec().container().sysctls()) out["sysctl"][name] = value;
  const bool shared = std::ranges::any_of(plan.mounts, [](const PlanMount& mount) {
    return mount.propagation == PlanMount::Propagation::kShared;
  });
  out["rootfsPropagation"] = shared ? "rshared" : "rslave";
  if (privileged) return out;
  out["maskedPaths"] = Words{"/proc/acpi",
                             "/proc/asound",
                             "/proc/interrupts",
                             "/proc/kcore",
                             "/proc/keys",
                             "/proc/latency_stats",
                             "/proc/sched_debug",
                             "/proc/scsi",
                             "/proc/timer_list",
                             "/proc/timer_stats",
                             "/sys/devices/virtual/powercap",
                             "/sys/firmware"};
  out["readonlyPaths"] =
      Words{"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"};
  return out;
}

Result<SeccompFilter> Seccomp(const pb::Task& task, const Words& capabilities, bool privileged,
                              const ContainerHost& host) {
  using Options = pb::Privileges::SeccompOpts;
  const Options& asked = task.spec().container().privileges().seccomp();
  SeccompFilter out;
  if (asked.mode() == Options::CUSTOM) {
    SWARM_ASSIGN_OR_RETURN(out.json, CustomSeccomp(asked.profile(), capabilities));
    return out;
  }
  if (privileged || asked.mode() == Options::UNCONFINED) return out;
  auto& known = host.default_filters;
  if (const auto found = known.find(capabilities); found != known.end()) return found->second;
  SWARM_ASSIGN_OR_RETURN(out.json, DefaultSeccomp(host.seccomp_profile, capabilities));
  out.program = CompileSeccomp(out.json);
  if (known.size() >= kMaxCachedFilters) known.clear();
  return known[capabilities] = std::move(out);
}

}  // namespace

Result<supervisor::PlanContainer> DescribeContainer(const pb::Task& task, const Plan& plan,
                                                    const supervisor::NodeRules& rules,
                                                    const ContainerHost& host) {
  const pb::ContainerSpec& spec = task.spec().container();
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labelled, privileges::ReadLabels(task));
  const bool privileged = labelled.privileged;
  const Words capabilities = supervisor::CapabilityNames(
      rules.permissions.capabilities & (privileged ? ~std::uint64_t{0} : plan.capabilities));
  supervisor::PlanContainer out;
  out.id = task.id();
  out.runtime = host.runtime;
  out.runtime_root = host.runtime_root;
  out.terminal = spec.tty();

  json process = Process(plan, capabilities);
  if (const std::string profile = host.apparmor.ProfileFor(spec, privileged); !profile.empty())
    process["apparmorProfile"] = profile;
  std::string init;
  if (spec.init().value()) {
    if (!host.init.ok()) return host.init.status();
    init = *host.init;
    out.init = {kInitPath, "--"};
  }
  out.process = base::WriteJson(process);
  if (labelled.privileged_hooks) {
    for (json& set : process["capabilities"])
      set = supervisor::CapabilityNames(rules.permissions.capabilities);
    out.privileged_process = base::WriteJson(process);
  }

  json section = LinuxSection(task, plan, privileged);
  section["cgroupsPath"] = "/" + rules.cgroup_parent + "/" + task.id() + rules.group_suffix;
  SWARM_ASSIGN_OR_RETURN(const std::vector<DeviceNode> devices, FindDevices(labelled));
  // The supervisor sets the limits of memory, CPU time and processes itself.
  section["resources"]["devices"].push_back({{"allow", privileged}, {"access", "rwm"}});
  AddDeviceNodes(devices, privileged, &section);
  SWARM_ASSIGN_OR_RETURN(const SeccompFilter seccomp,
                         Seccomp(task, capabilities, privileged, host));
  if (!seccomp.json.empty()) section["seccomp"] = base::ParseJson(seccomp.json);
  json annotations = json::object();
  if (!seccomp.program.empty()) annotations["run.oci.seccomp_bpf_data"] = seccomp.program;
  const std::string bundle = rules.state_dir + "/tasks/" + task.id() + "/bundle";
  out.mounts = Mounts(plan, bundle, privileged, init);
  // The root is relative to the bundle, because runc refuses a path with a symbolic link in it.
  out.config = base::WriteJson({{"ociVersion", "1.0.2"},
                                {"annotations", std::move(annotations)},
                                {"hostname", plan.hostname},
                                {"root", {{"path", "rootfs"}, {"readonly", plan.read_only}}},
                                {"linux", std::move(section)}});
  return out;
}

}  // namespace swarm::executor_oci
