// Derives the permissions that a service needs, from its labels and from its Docker Swarm fields.
#include <algorithm>
#include <array>
#include <ranges>

#include "base/strings.h"
#include "model/service.h"
#include "privileges/allowance.h"
#include "privileges/grant.h"
#include "privileges/labels.h"
#include "swarm/store.h"

namespace swarm::privileges {
namespace {

class AskedList {
 public:
  void Add(Asked asked) {
    if (std::find(all_.begin(), all_.end(), asked) == all_.end()) all_.push_back(std::move(asked));
  }
  void Add(Kind kind, const std::string& what = "") { Add({kind, what}); }
  std::vector<Asked> Take() && { return std::move(all_); }

 private:
  std::vector<Asked> all_;
};

// A mount of an unknown folder. Only the permission `mount` without a pattern covers it.
Asked AnyFolder() { return {Kind::kMount, "", true}; }

bool HasTemplate(std::string_view text) { return text.contains("{{"); }

// Returns whether these options of mount(8) may make the kernel ignore the type of file system, as
// it does for a bind mount.
bool MayBind(std::string_view options) {
  const auto binds = [](const std::string& option) {
    return option == "bind" || option == "rbind" || option == "remount" || option == "move";
  };
  return HasTemplate(options) || std::ranges::any_of(base::Split(options, ','), binds);
}

// File systems whose content is not the node's.
bool IsRemoteOrMemory(std::string_view type) {
  constexpr std::array<std::string_view, 6> kTypes = {"nfs",  "nfs4", "cifs",
                                                      "smb3", "ceph", "tmpfs"};
  return std::ranges::contains(kTypes, type);
}

// Returns whether a file system of this type exposes only the block device that it is given.
bool IsOnDisk(std::string_view type) {
  constexpr std::array<std::string_view, 7> kTypes = {"ext2",  "ext3", "ext4", "xfs",
                                                      "btrfs", "vfat", "exfat"};
  return std::ranges::contains(kTypes, type);
}

// Reads the mount as it was written: a cleaned path could hide what the node makes of it.
void AddMount(const pb::Mount& mount, const Labelled& labelled, AskedList* out) {
  if (mount.type() == pb::Mount::BIND && labelled.viewer_socket &&
      model::IsDockerSocket(mount.source())) {
    out->Add(Kind::kViewerSocket, mount.source());
  } else if (mount.type() == pb::Mount::BIND || mount.type() == pb::Mount::NPIPE) {
    out->Add(AskedByFolder(mount.source()));
  } else if (mount.type() == pb::Mount::TMPFS) {
    // These options could turn the tmpfs into a bind mount. A backslash counts too, because the
    // options are JSON, in which an escape could hide such a word.
    const std::string& options = mount.tmpfs_options().options();
    const auto has = [&options](const char* word) { return options.contains(word); };
    if (has("bind") || has("remount") || has("move") || has("\\")) out->Add(AnyFolder());
  } else if (auto asked = AskedByVolume(mount.volume_options().driver_config())) {
    out->Add(*std::move(asked));
  }
}

bool ChangesProfile(const pb::Privileges& privileges) {
  const pb::Privileges::SELinuxContext& selinux = privileges.selinux_context();
  return privileges.seccomp().mode() != pb::Privileges::SeccompOpts::DEFAULT ||
         privileges.apparmor().mode() != pb::Privileges::AppArmorOpts::DEFAULT ||
         selinux.disable() || !selinux.user().empty() || !selinux.role().empty() ||
         !selinux.type().empty() || !selinux.level().empty();
}

// Whether a runtime acts on the annotation, for example by loading a library of the node, writing
// to one of its files, or adding a device.
bool InstructsRuntime(const std::string& annotation) {
  constexpr std::array<std::string_view, 8> kMarks = {
      "run.oci.",       "org.systemd.", "org.criu.",          "module.wasm.",
      "io.containerd.", "dev.gvisor.",  "io.katacontainers.", "cdi.k8s.io/"};
  return std::ranges::any_of(kMarks,
                             [&](std::string_view mark) { return annotation.contains(mark); });
}

// Some keys give as much as a capability does, so they need its permission too.
void AddEquivalentCapabilities(const ContainerKeys& keys, AskedList* out) {
  // With a writable /proc/sys, root in a container can make the kernel run a program on the node.
  if (keys.unmasked_paths ||
      std::ranges::any_of(std::views::keys(keys.annotations), InstructsRuntime))
    out->Add(AskedByCapability("SYS_ADMIN"));
  // All containers of a node share one real-time budget.
  if (keys.cpu_rt_runtime > 0) out->Add(AskedByCapability("SYS_NICE"));
}

// Returns the executor that may run the tasks outside of a container, or "".
std::string UnconfinedExecutor(const pb::ServiceSpec& spec) {
  // Docker Engines install such a task as a plugin of their own.
  if (spec.task().has_generic()) return "plugin";
  const std::string name(model::Of(spec).Value(option::kExecutor));
  return name == "oci" || name == "docker" || name == "sim" ? "" : name;
}

bool IsHostNetwork(const std::string& target, const Reader* objects) {
  if (target == "host") return true;
  const auto network = objects ? objects->Get<pb::Network>(target) : nullptr;
  return network && network->spec().driver_config().name() == "host";
}

bool UsesHostNetwork(const pb::ServiceSpec& spec, const Reader* objects) {
  const auto is_host = [objects](const pb::NetworkAttachmentConfig& network) {
    return IsHostNetwork(network.target(), objects);
  };
  // Check the service's deprecated field `networks` too, because managers still honour it.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  const auto& older = spec.networks();
#pragma GCC diagnostic pop
  return std::ranges::any_of(spec.task().networks(), is_host) ||
         std::ranges::any_of(older, is_host);
}

std::vector<Asked> ListOf(const pb::ServiceSpec& spec, const Labelled& labelled,
                          const Reader* objects) {
  AskedList out;
  for (Asked& asked : AskedOfNode(labelled)) out.Add(std::move(asked));
  const pb::ContainerSpec& container = spec.task().container();
  for (const std::string& name : container.capability_add()) out.Add(AskedByCapability(name));
  for (const model::Mount& mount : model::MountsOf(container))
    AddMount(mount.spec(), labelled, &out);
  if (UsesHostNetwork(spec, objects)) out.Add(Kind::kHostNetwork);
  if (ChangesProfile(container.privileges()) || labelled.keys.ChangesConfinement())
    out.Add(Kind::kSecurityProfile);
  AddEquivalentCapabilities(labelled.keys, &out);
  if (const std::string executor = UnconfinedExecutor(spec); !executor.empty())
    out.Add(Kind::kExecutor, executor);
  // The options of all log drivers but these three can name sockets and files of the node.
  const pb::Driver& log = spec.task().log_driver();
  if (!log.options().empty() && !log.name().empty() && log.name() != "json-file" &&
      log.name() != "local" && log.name() != "journald")
    out.Add(Kind::kDriver, log.name());
  return std::move(out).Take();
}

}  // namespace

// Engines take "CAP_NET_ADMIN", "net_admin" and "NET_ADMIN".
Asked AskedByCapability(std::string_view name) {
  std::string upper = base::ToUpper(name);
  if (upper.starts_with("CAP_")) upper.erase(0, 4);
  // "ALL" needs a permission for every capability. A pattern such as "A*" must not match it.
  return upper == "ALL" ? Asked{Kind::kCapability, "", true} : Asked{Kind::kCapability, upper};
}

// A path may mean another folder on the node: templates are expanded there, ".." leads elsewhere,
// "/srv/." would match the pattern "/srv/*", and the kernel stops at a zero byte. Such a path needs
// the permission to mount any folder.
Asked AskedByFolder(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const std::string parts = path == "/" ? path : path + "/";
  const bool open = HasTemplate(path) || parts.contains("/../") || parts.contains("/./") ||
                    parts.contains("//") || path.contains('\0');
  return open ? AnyFolder() : Asked{Kind::kMount, std::move(path)};
}

// The driver `local` hands its options to mount(2), so most of them reach the node's files.
std::optional<Asked> AskedByVolume(const pb::Driver& driver) {
  if (driver.options().empty()) return std::nullopt;
  if (!driver.name().empty() && driver.name() != "local") {
    return HasTemplate(driver.name()) ? AnyFolder() : Asked{Kind::kDriver, driver.name()};
  }
  const auto option = [&driver](const std::string& key) {
    return driver.options().contains(key) ? driver.options().at(key) : std::string();
  };
  const std::string type = option("type");
  const std::string device = option("device");
  const std::string options = option("o");
  // The only other option is `size`, which is a quota.
  if (type.empty() && device.empty() && options.empty()) return std::nullopt;
  const bool binds = MayBind(options);
  if (!binds && IsRemoteOrMemory(type)) return std::nullopt;
  const bool shows_device = !HasTemplate(options) && (binds || IsOnDisk(type));
  return shows_device && device.starts_with('/') ? AskedByFolder(device) : AnyFolder();
}

Result<std::vector<Asked>> AskedBy(const pb::ServiceSpec& spec, const Reader* objects) {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(spec));
  return ListOf(spec, labelled, objects);
}

Result<std::vector<Asked>> AddedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                   const Reader* objects) {
  if (!stored) return AskedBy(spec, objects);
  const auto labelled = ReadLabels(spec);
  const auto had = ReadLabels(*stored);
  // Tolerate a malformed label that another manager has already stored. No node grants anything for
  // it, and the service must stay changeable.
  if (!labelled.ok() && labelled.status() != had.status()) return labelled.status();
  std::vector<Asked> asked = ListOf(spec, labelled.ok() ? *labelled : Labelled(), objects);
  if (asked.empty() || !IsSameProgram(spec, *stored)) return asked;
  const std::vector<Asked> before = ListOf(*stored, had.ok() ? *had : Labelled(), objects);
  std::erase_if(asked, [&before](const Asked& one) {
    return std::find(before.begin(), before.end(), one) != before.end();
  });
  return asked;
}

}  // namespace swarm::privileges
