#include "field_table.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/ip_address.h"
#include "base/strings.h"
#include "domains/label.h"
#include "grant_table.h"
#include "label_rights.h"
#include "model/service.h"
#include "mount_options/tmpfs.h"
#include "owner_table.h"
#include "volumes/stored_copies.h"

namespace swarm::access {
namespace field_table {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// Returns whether `text` is one of the space-separated words. A word that ends with a dot or a
// colon matches every text with that prefix.
bool MatchesAnyWord(std::string_view words, std::string_view text) {
  while (!words.empty()) {
    const std::size_t end = std::min(words.find(' '), words.size());
    if (option::Declaration{.key = words.substr(0, end)}.Covers(text)) return true;
    words.remove_prefix(std::min(end + 1, words.size()));
  }
  return false;
}

using VolumeDrivers = std::vector<std::pair<std::string, pb::Driver>>;  // by Owner::name

// Collects the values of one spec that a deployer may not set. A service may keep such a value as
// many times as its stored spec has it. The values are compared as texts, so a value's text must
// include every setting that limits its access. Otherwise a deployer could loosen that setting
// unnoticed.
struct RefusedValues {
  const Viewpoint& from;
  const Message& root;
  std::string path = {};             // of the field that is being checked
  const Message* element = nullptr;  // the enclosing list element, such as a mount
  // Maps a refused field and its value to the remedy.
  std::multimap<std::pair<std::string, std::string>, std::string> refused = {};
  std::optional<VolumeDrivers> drivers = {};

  // Returns an empty spec unless `root` is a service's spec.
  const pb::ServiceSpec& service() const {
    const auto* spec = dynamic_cast<const pb::ServiceSpec*>(&root);
    return spec != nullptr ? *spec : pb::ServiceSpec::default_instance();
  }
  bool Permits(const privileges::Asked& asked) const {
    return from.Permits(asked, &service() == &root ? &service().annotations() : nullptr);
  }

  void Refuse(const std::string& key, std::string value, const std::string& remedy) {
    if (const auto* network = dynamic_cast<const pb::NetworkAttachmentConfig*>(element)) {
      value.append(" on ").append(network->target());
    }
    refused.emplace(std::pair(key.empty() ? path : path + "[" + key + "]", std::move(value)),
                    remedy);
  }
  // Refuses the value unless the grant has the permission `asked`. `first` is put before the
  // remedy's text.
  void RequirePermission(const privileges::Asked& asked, std::string value,
                         const std::string& key = "", const std::string& first = "") {
    if (Permits(asked)) return;
    Refuse(key, std::move(value), first + privileges::HowToPermit(from.caller.name, {asked}));
  }
};

constexpr const char* kLeaveOut = "leave it out, or ask an administrator to set it";

void CheckReservedLabels(const option::Labels& labels, LabelledObject object, RefusedValues& out) {
  for (const auto& [key, value] : labels) {
    const std::optional<option::Needs> needs = NeedsOfLabel(key, object);
    if (!needs) {
      out.Refuse(key, value, std::string("check its spelling, ") + kLeaveOut);
    } else if (needs == option::Needs::kExecPermission) {
      out.RequirePermission({privileges::Kind::kExec, ""}, value, key);
    } else if (needs == option::Needs::kLabelPermission) {
      out.RequirePermission({privileges::Kind::kLabel, key}, value, key,
                            "check its spelling, leave it out, or ");
    }
  }
}

void CheckObjectLabels(const pb::Annotations& object, RefusedValues& out) {
  const auto* root = out.root.GetDescriptor();
  LabelledObject kind = LabelledObject::kPayload;
  if (root == pb::ServiceSpec::descriptor()) kind = LabelledObject::kService;
  if (root == pb::NetworkSpec::descriptor()) kind = LabelledObject::kNetwork;
  CheckReservedLabels(object.labels(), kind, out);
}

void CheckContainerLabels(const pb::ContainerSpec& container, RefusedValues& out) {
  CheckReservedLabels(container.labels(), LabelledObject::kContainer, out);
}

// Refuses reserved labels and the label of another team's stack, because nodes and the leader
// identify the owner of a volume by its labels.
void CheckVolumeLabels(const pb::Mount::VolumeOptions& volume, RefusedValues& out) {
  CheckReservedLabels(volume.labels(), LabelledObject::kVolume, out);
  if (out.from.NamesForeignStack(volume.labels()))
    out.Refuse(kStackLabel, model::StackOf(volume.labels()), "name one of your own stacks");
}

// Returns the permission that the driver needs if it mounts a network share. A share is mounted
// with the node's identity, so it may expose the data of any stack.
std::optional<privileges::Asked> AskedByShare(const pb::Driver& driver) {
  const auto type = driver.options().find("type");
  if (type == driver.options().end() || !MatchesAnyWord("nfs nfs4 cifs smb3 ceph", type->second)) {
    return std::nullopt;
  }
  return privileges::Asked{privileges::Kind::kDriver, type->second};
}

// Returns a text that identifies the files which the mount exposes with this driver. The text is
// stable, because protobuf's text form sorts maps.
std::string FilesOf(const pb::Driver& driver, const pb::Mount& mount, const RefusedValues& out) {
  std::string files = driver.ShortDebugString() + '\n' + mount.volume_options().subpath();
  if (!files.contains("{{")) return files;
  pb::Annotations read_by_templates = out.service().annotations();
  if (!files.contains(".Labels")) read_by_templates.clear_labels();
  return files + '\n' + read_by_templates.ShortDebugString();
}

// Requires the permission `asked` for a mount of `files`. Write access is recorded as a separate
// value, so a deployer can make a stored mount read-only, but cannot make it writable.
void RequireFileAccess(const privileges::Asked& asked, const std::string& files,
                       const pb::Mount& mount, RefusedValues& out, const std::string& first) {
  out.RequirePermission(asked, "read " + files, "", first);
  if (!mount.readonly()) out.RequirePermission(asked, "write " + files, "", first);
}

void CheckNetworkShare(const pb::Mount::VolumeOptions& volume, RefusedValues& out) {
  const auto asked = AskedByShare(volume.driver_config());
  if (!asked) return;
  const auto* listed = dynamic_cast<const pb::Mount*>(out.element);
  const pb::Mount& mount = listed != nullptr ? *listed : pb::Mount::default_instance();
  RequireFileAccess(*asked, FilesOf(volume.driver_config(), mount, out), mount, out, "");
}

// Returns the volumes' driver options: those that nodes report, and those in the mounts of the
// deployer's services.
VolumeDrivers DriversOfVolumes(const Viewpoint& from) {
  VolumeDrivers all;
  if (const auto copies = from.view->Find<pb::Resource>(By::OfKind(volumes::kCopyKind));
      copies.ok()) {
    for (const auto& resource : *copies) {
      swarmd::v1::LocalVolume copy;
      if (!copy.ParseFromString(resource->payload().value())) continue;
      if (copy.volume().options().empty()) continue;
      pb::Driver& driver = all.emplace_back(copy.volume().name(), pb::Driver()).second;
      driver.set_name(copy.volume().driver());
      *driver.mutable_options() = copy.volume().options();
    }
  }
  const auto services = from.view->Find<pb::Service>(By::All());
  if (!services.ok()) return all;
  for (const auto& service : *services) {
    const pb::Annotations& annotations = service->spec().annotations();
    if (!from.Owns(annotations)) continue;
    for (const model::Mount& one : model::Of(*service).Mounts()) {
      // Rights are compared by what the user wrote, so the driver's name is not normalised.
      const pb::Mount& mount = one.spec();
      const pb::Driver& driver = mount.volume_options().driver_config();
      if (mount.type() != pb::Mount::VOLUME || driver.options().empty()) continue;
      all.emplace_back(VolumeNameOf(mount.source(), annotations.name()), driver);
    }
  }
  return all;
}

// Checks the options of an existing volume, because it keeps them whatever a later mount says.
void CheckExistingVolume(const pb::Mount& mount, RefusedValues& out) {
  if (mount.type() != pb::Mount::VOLUME) return;
  if (!out.drivers) out.drivers = DriversOfVolumes(out.from);
  const std::string name = VolumeNameOf(mount.source(), out.service().annotations().name());
  std::set<std::string> seen;
  for (const auto& [volume, driver] : *out.drivers) {
    if (!MayBeSameVolume(name, volume)) continue;
    auto asked = privileges::AskedByVolume(driver);
    if (!asked) asked = AskedByShare(driver);
    if (!asked || out.Permits({privileges::Kind::kVolume, volume, IsPattern(volume)})) continue;
    const std::string files = FilesOf(driver, mount, out);
    if (!seen.insert(files).second) continue;
    RequireFileAccess(*asked, files, mount, out,
                      "the volume " + mount.source() + " has options that need a permission: ");
  }
}

void CheckSubpath(const pb::Mount::VolumeOptions& volume, RefusedValues& out) {
  if (std::ranges::count(base::Split(volume.subpath(), '/'), "..") == 0) return;
  out.Refuse("", volume.subpath(), "name a path inside the volume, without ..");
}

void CheckTmpfsOptions(const pb::Mount::TmpfsOptions& tmpfs, RefusedValues& out) {
  const std::string all = base::Join(mount_options::ParseTmpfsOptions(tmpfs.options()), ",");
  for (const std::string& option : base::SplitNonEmpty(all, ",")) {
    const std::string name = option.substr(0, option.find('='));
    if (!MatchesAnyWord(
            "defaults exec noexec nosuid nodev ro rw size mode uid gid nr_inodes nr_blocks "
            "atime noatime nodiratime relatime strictatime",
            name)) {
      out.Refuse(name, option, kLeaveOut);
    }
  }
}

void CheckOomScore(const pb::ContainerSpec& container, RefusedValues& out) {
  if (container.oom_score_adj() >= 0) return;
  out.Refuse("", std::to_string(container.oom_score_adj()),
             "use 0 or more, because the kernel would kill the tasks of others first");
}

void CheckGracePeriod(const pb::ContainerSpec& container, RefusedValues& out) {
  const auto grace = std::chrono::floor<std::chrono::seconds>(model::GraceOf(container));
  if (grace > std::chrono::days(1))
    out.Refuse("", std::to_string(grace.count()), "use at most 24h");
}

void CheckUlimits(const pb::ContainerSpec& container, RefusedValues& out) {
  for (const auto& limit : container.ulimits()) {
    if (MatchesAnyWord(
            "as core cpu data fsize locks memlock msgqueue nofile nproc rss rttime sigpending "
            "stack",
            limit.name()) ||
        (limit.soft() == 0 && limit.hard() == 0)) {
      continue;
    }
    out.Refuse(limit.name(), limit.ShortDebugString(), kLeaveOut);
  }
}

// Accepts only the sysctls that belong to the container's own namespaces.
void CheckSysctls(const pb::ContainerSpec& container, RefusedValues& out) {
  for (const auto& [name, value] : container.sysctls()) {
    if (!MatchesAnyWord(
            "net. fs.mqueue. kernel.domainname kernel.msgmax kernel.msgmnb kernel.msgmni "
            "kernel.sem kernel.shmall kernel.shmmax kernel.shmmni kernel.shm_rmid_forced",
            name)) {
      out.Refuse(name, value, "leave it out, because it is a setting of the whole machine");
    }
  }
}

// Refuses all but harmless log options if no log driver is named. The options then go to the
// default log driver, for which they may name sockets and files of the node.
void CheckLogOptions(const pb::TaskSpec& task, RefusedValues& out) {
  if (!task.log_driver().name().empty()) return;
  for (const auto& [key, value] : task.log_driver().options()) {
    if (!MatchesAnyWord(
            "max-size max-file compress mode max-buffer-size tag labels labels-regex env "
            "env-regex",
            key)) {
      out.Refuse(key, value, "name the log driver that this option is for");
    }
  }
}

// A generic resource needs the permission for GPUs, because engines give a task the GPUs that it
// reserves.
void CheckGenericResources(const pb::Resources& resources, RefusedValues& out) {
  for (const auto& one : resources.generic()) {
    out.RequirePermission({privileges::Kind::kGpus, ""}, one.ShortDebugString());
  }
}

void CheckAttachmentOptions(const pb::NetworkAttachmentConfig& attachment, RefusedValues& out) {
  for (const auto& [key, value] : attachment.driver_attachment_opts()) {
    if (!MatchesAnyWord("com.docker.network.endpoint.sysctls com.docker.network.endpoint.ifname",
                        key)) {
      out.Refuse(key, value, kLeaveOut);
    }
  }
}

void CheckMtu(const pb::NetworkSpec& network, RefusedValues& out) {
  const auto& options = network.driver_config().options();
  const auto mtu = options.find("com.docker.network.driver.mtu");
  if (mtu == options.end()) return;
  const auto bytes = std::strtoll(mtu->second.c_str(), nullptr, 10);
  if (bytes < 576 || bytes > 65535) out.Refuse(mtu->first, mtu->second, "use 576 to 65535");
}

void CheckSubnet(const pb::IPAMConfig& config, RefusedValues& out) {
  const auto subnet = base::IpPrefix::Parse(config.subnet());
  if (!subnet) return;  // the leader refuses it
  std::vector<std::string> taken = {"127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4"};
  if (const auto nodes = out.from.view->Find<pb::Node>(By::All()); nodes.ok()) {
    for (const auto& node : *nodes) taken.push_back(node->status().addr());
  }
  const auto overlaps = [&subnet](const std::string& text) {
    const auto other = base::IpPrefix::Parse(text);
    return other && subnet->Overlaps(*other);
  };
  if (subnet->bits >= 16 && std::ranges::none_of(taken, overlaps)) return;
  out.Refuse(config.subnet(), "",
             "leave it out, or use at most a /16 without addresses of nodes, loopback, link-local "
             "or multicast");
}

// Returns the ports that the cluster itself uses. A task that published one would answer in place
// of the node. docs/reference/install.md lists these ports.
std::string PortsOfCluster(pb::PortConfig::Protocol protocol, const Reader& objects) {
  if (protocol == pb::PortConfig::SCTP) return "";
  if (protocol == pb::PortConfig::UDP) {
    const auto cluster = ClusterOf(objects);
    return "7946 4789 " + std::to_string(cluster ? cluster->vxlanudpport() : 0);
  }
  std::string own = "4242 2377 7946 2376 4246 9323";
  if (const auto nodes = objects.Find<pb::Node>(By::All()); nodes.ok()) {
    for (const auto& node : *nodes) {
      if (!node->has_manager_status()) continue;
      own += " " + base::HostPort::Split(node->manager_status().addr()).port;
    }
  }
  return own;
}

void CheckPublishedPort(const pb::PortConfig& port, RefusedValues& out) {
  const std::string number = std::to_string(port.published_port() & 0xffffU);
  // The publish mode and the address label decide where the port is open, so they are part of the
  // value.
  std::string where = std::to_string(port.protocol()) + " " + std::to_string(port.publish_mode());
  for (const auto* labels :
       {&out.service().annotations().labels(), &out.service().task().container().labels()}) {
    if (const auto* address = option::kPublishAddress.TextIn(*labels)) where += " " + *address;
  }
  if (number != "0" && MatchesAnyWord(PortsOfCluster(port.protocol(), *out.from.view), number)) {
    out.Refuse(number, where, "the cluster itself uses this port; publish another one");
  }
  out.RequirePermission({privileges::Kind::kPort, number}, where, number);
}

// Checks each port here instead of in Walk, which skips unset fields. A port whose `published_port`
// is unset is published too.
void CheckPublishedPorts(const pb::EndpointSpec& endpoint, RefusedValues& out) {
  out.path += ".published_port";
  for (const pb::PortConfig& port : endpoint.ports()) CheckPublishedPort(port, out);
}

std::string WildcardOf(const std::string& host) {
  return "*" + host.substr(std::min(host.find('.'), host.size()));
}

// Returns the host names of the domains of all services that are not the caller's.
std::set<std::string> HostsOfOthers(const Viewpoint& from) {
  std::set<std::string> hosts;
  const auto services = from.view->Find<pb::Service>(By::All());
  for (const auto& service : *services) {
    if (from.Owns(service->spec().annotations())) continue;
    for (const domains::Route& route : domains::RoutesOf(service->spec())) hosts.insert(route.host);
  }
  return hosts;
}

// Checks the service's domains. A single hint covers all missing permissions.
void CheckDomains(const pb::ServiceSpec& service, RefusedValues& out) {
  if (domains::LabelOf(service) == nullptr) return;
  const std::set<std::string> taken = HostsOfOthers(out.from);
  std::vector<domains::Route> routes;
  std::vector<privileges::Asked> missing;
  for (domains::Route& route : domains::RoutesOf(service)) {
    privileges::Asked asked{privileges::Kind::kDomain, route.host};
    asked.shared =
        taken.contains(route.host) || taken.contains(WildcardOf(route.host)) ||
        (route.host.starts_with('*') && std::ranges::count(taken, route.host, WildcardOf) > 0);
    if (out.Permits(asked)) continue;
    if (std::ranges::count(missing, asked) == 0) missing.push_back(std::move(asked));
    routes.push_back(std::move(route));
  }
  out.path = "domain";
  for (const domains::Route& route : routes) {
    const bool shared = std::ranges::find(missing, route.host, &privileges::Asked::what)->shared;
    const std::string remedy =
        shared && route.host.starts_with('*')
            ? "choose another name, or let an administrator deploy the wildcard"
            : privileges::HowToPermit(out.from.caller.name, missing);
    out.Refuse(route.host, route.path,
               shared ? "another stack answers at this domain, so " + remedy : remedy);
  }
}

// Checks the value of a field of `owner`. The template `On` below makes a ValueCheck from a
// function that takes a concrete message type.
using ValueCheck = void (*)(const Message& owner, RefusedValues& out);

template <class Owner, void (*Check)(const Owner&, RefusedValues&)>
void On(const Message& owner, RefusedValues& out) {
  Check(static_cast<const Owner&>(owner), out);
}

// Who may set a field.
enum class Right {
  kFree,        // any deployer; for a message, the rows of its own fields decide
  kChangeable,  // any deployer, even on a service with privileges from an administrator
  kPermission,  // CheckReach, CheckAliases or the check of the request decides
  kAdmin,
};

struct Row {
  std::string_view message;
  std::string_view fields;  // separated by blanks
  Right right = Right::kFree;
  // If set, this function checks the message and collects the values that a deployer may not set.
  ValueCheck check_value = nullptr;
};

using enum Right;
using Container = pb::ContainerSpec;
using VolumeOptions = pb::Mount::VolumeOptions;

constexpr Row kRows[] = {
    {"Annotations", "name", kPermission},
    {"Annotations", "labels", kFree, On<pb::Annotations, CheckObjectLabels>},
    {"Annotations", "indices", kAdmin},
    {"IndexEntry", "key val"},
    {"Driver", "name options", kPermission},

    {"ServiceSpec", "task replicated global replicated_job global_job endpoint"},
    {"ServiceSpec", "annotations", kFree, On<pb::ServiceSpec, CheckDomains>},
    {"ServiceSpec", "update rollback", kChangeable},
    {"ServiceSpec", "networks", kPermission},
    {"ReplicatedService", "replicas", kChangeable},
    {"ReplicatedJob", "max_concurrent total_completions", kChangeable},
    {"UpdateConfig", "parallelism delay failure_action monitor max_failure_ratio order"},
    {"EndpointSpec", "mode"},
    {"EndpointSpec", "ports", kPermission, On<pb::EndpointSpec, CheckPublishedPorts>},
    {"PortConfig", "name protocol target_port published_port publish_mode"},
    {"NetworkAttachmentConfig", "target aliases addresses", kPermission},
    {"NetworkAttachmentConfig", "driver_attachment_opts", kFree,
     On<pb::NetworkAttachmentConfig, CheckAttachmentOptions>},

    {"TaskSpec", "container resources placement"},
    {"TaskSpec", "restart force_update", kChangeable},
    {"TaskSpec", "generic networks resource_references", kPermission},
    {"TaskSpec", "log_driver", kPermission, On<pb::TaskSpec, CheckLogOptions>},
    {"TaskSpec", "attachment", kAdmin},
    {"NetworkAttachmentSpec", "container_id"},
    {"GenericRuntimeSpec", "kind payload"},
    {"ResourceReference", "resource_id resource_type", kPermission},
    {"RestartPolicy", "condition delay max_attempts window"},
    {"Placement", "constraints preferences platforms max_replicas"},
    {"PlacementPreference", "spread"},
    {"SpreadOver", "spread_descriptor"},
    {"Platform", "architecture os"},
    {"ResourceRequirements", "reservations swap_bytes memory_swappiness"},
    {"ResourceRequirements", "limits", kChangeable},
    {"Resources", "nano_cpus memory_bytes"},
    {"Resources", "generic", kPermission, On<pb::Resources, CheckGenericResources>},
    {"GenericResource", "named_resource_spec discrete_resource_spec"},
    {"NamedGenericResource", "kind value"},
    {"DiscreteGenericResource", "kind value"},

    {"ContainerSpec",
     "image command args env dir user groups privileges init tty open_stdin read_only stop_signal "
     "mounts hosts dns_config healthcheck isolation pidsLimit capability_drop"},
    {"ContainerSpec", "hostname secrets configs capability_add", kPermission},
    {"ContainerSpec", "pull_options", kChangeable},
    {"ContainerSpec", "stop_grace_period", kChangeable, On<Container, CheckGracePeriod>},
    {"ContainerSpec", "labels", kFree, On<Container, CheckContainerLabels>},
    {"ContainerSpec", "sysctls", kFree, On<Container, CheckSysctls>},
    {"ContainerSpec", "ulimits", kFree, On<Container, CheckUlimits>},
    {"ContainerSpec", "oom_score_adj", kFree, On<Container, CheckOomScore>},
    {"ContainerSpec.PullOptions", "registry_auth"},
    {"ContainerSpec.DNSConfig", "nameservers search options"},
    {"ContainerSpec.Ulimit", "name soft hard"},
    {"HealthConfig", "test interval timeout retries start_period start_interval"},
    {"SecretReference", "secret_id secret_name file"},
    {"ConfigReference", "config_id config_name file runtime"},
    {"FileTarget", "name uid gid mode"},
    {"Privileges", "credential_spec no_new_privileges"},
    {"Privileges", "selinux_context seccomp apparmor", kPermission},
    {"Privileges.CredentialSpec", "config", kPermission},
    {"Privileges.CredentialSpec", "file registry", kAdmin},
    {"Privileges.SELinuxContext", "disable user role type level", kPermission},
    {"Privileges.SeccompOpts", "mode profile", kPermission},
    {"Privileges.AppArmorOpts", "mode", kPermission},

    {"Mount", "target readonly consistency bind_options volume_options tmpfs_options"},
    {"Mount", "type", kPermission},
    {"Mount", "source", kPermission, On<pb::Mount, CheckExistingVolume>},
    {"Mount.BindOptions",
     "propagation nonrecursive createmountpoint readonlynonrecursive readonlyforcerecursive"},
    {"Mount.VolumeOptions", "nocopy"},
    {"Mount.VolumeOptions", "labels", kFree, On<VolumeOptions, CheckVolumeLabels>},
    {"Mount.VolumeOptions", "subpath", kFree, On<VolumeOptions, CheckSubpath>},
    {"Mount.VolumeOptions", "driver_config", kPermission, On<VolumeOptions, CheckNetworkShare>},
    {"Mount.TmpfsOptions", "size_bytes mode"},
    {"Mount.TmpfsOptions", "options", kFree, On<pb::Mount::TmpfsOptions, CheckTmpfsOptions>},

    {"NetworkSpec", "annotations ipv6_enabled internal ipam attachable"},
    {"NetworkSpec", "driver_config", kPermission, On<pb::NetworkSpec, CheckMtu>},
    {"NetworkSpec", "ingress network", kPermission},
    {"IPAMOptions", "driver configs"},
    {"IPAMConfig", "family range gateway reserved"},
    {"IPAMConfig", "subnet", kFree, On<pb::IPAMConfig, CheckSubnet>},
    {"SecretSpec", "annotations data templating"},
    {"SecretSpec", "driver", kPermission},
    {"ConfigSpec", "annotations data templating"},
};

// Returns null for a field that is not listed.
const Row* RowOf(const FieldDescriptor& field) {
  static const auto kByField = [] {
    std::unordered_map<const FieldDescriptor*, const Row*> rows;
    const auto* pool = google::protobuf::DescriptorPool::generated_pool();
    for (const Row& row : kRows) {
      const std::string prefix = "docker.swarmkit.v1." + std::string(row.message) + ".";
      for (const std::string& name : base::Split(row.fields, ' ')) {
        rows[pool->FindFieldByName(prefix + name)] = &row;
      }
    }
    return rows;
  }();
  const auto found = kByField.find(&field);
  return found == kByField.end() ? nullptr : found->second;
}

bool HasOwnFields(const FieldDescriptor& field) {
  return field.message_type() != nullptr && !field.is_map() &&
         field.message_type()->file()->package() != "google.protobuf";
}

// Returns the value of the field as text, for comparison with the stored spec.
std::string ValueOf(const Message& owner, const FieldDescriptor& field) {
  std::string all;
  const int count = field.is_repeated() ? owner.GetReflection()->FieldSize(owner, &field) : 1;
  for (int i = 0; i < count; ++i) {
    std::string one;
    google::protobuf::TextFormat::PrintFieldValueToString(owner, &field,
                                                          field.is_repeated() ? i : -1, &one);
    all += one;
  }
  return all;
}

// Checks all set fields of `message` recursively against kRows.
void Walk(const Message& message, const std::string& prefix, RefusedValues& out) {
  const auto& reflection = *message.GetReflection();
  const auto& unknown = reflection.GetUnknownFields(message);
  for (int i = 0; i < unknown.field_count(); ++i) {
    out.path = prefix + "field " + std::to_string(unknown.field(i).number());
    google::protobuf::UnknownFieldSet one;
    one.AddField(unknown.field(i));
    std::string value;
    one.SerializeToString(&value);
    out.Refuse("", value, "this manager does not know it; leave it out, or upgrade the managers");
  }
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const FieldDescriptor* field : fields) {
    const std::string path = out.path = prefix + std::string(field->name());
    const Row* row = RowOf(*field);
    const bool unknown_value =
        field->enum_type() != nullptr && !field->is_repeated() &&
        field->enum_type()->FindValueByNumber(reflection.GetEnumValue(message, field)) == nullptr;
    if (row == nullptr || row->right == kAdmin || unknown_value) {
      // Ignore empty text, which clients send for a choice that was not made.
      std::string value = ValueOf(message, *field);
      if (value != "\"\"") out.Refuse("", std::move(value), kLeaveOut);
      continue;
    }
    if (row->check_value != nullptr) row->check_value(message, out);
    if (!HasOwnFields(*field)) continue;
    if (!field->is_repeated()) {
      Walk(reflection.GetMessage(message, field), path + ".", out);
      continue;
    }
    for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
      const Message& element = reflection.GetRepeatedMessage(message, field, i);
      const Message* outer = std::exchange(out.element, &element);
      Walk(element, path + ".", out);
      out.element = outer;
    }
  }
}

}  // namespace field_table

bool IsListed(const google::protobuf::FieldDescriptor& field) {
  return field_table::RowOf(field) != nullptr;
}

Status CheckFields(const Viewpoint& from, const std::string& subject,
                   const google::protobuf::Message& spec, const google::protobuf::Message* stored) {
  field_table::RefusedValues wanted{from, spec};
  field_table::Walk(spec, "", wanted);
  if (!wanted.refused.empty() && stored != nullptr) {
    field_table::RefusedValues had{from, *stored};
    field_table::Walk(*stored, "", had);
    for (const auto& kept : had.refused) {
      const auto found = wanted.refused.find(kept.first);
      if (found != wanted.refused.end()) wanted.refused.erase(found);
    }
  }
  if (wanted.refused.empty()) return Status::Ok();
  // The value is not quoted, because it may hold a password.
  const auto& [what, remedy] = *wanted.refused.begin();
  return {Code::kPermissionDenied,
          subject + ": a deployer cannot set this " + what.first + "; " + remedy};
}

void ClearChangeable(google::protobuf::Message* spec) {
  const auto& reflection = *spec->GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection.ListFields(*spec, &fields);
  for (const auto* field : fields) {
    const auto* row = field_table::RowOf(*field);
    if (row != nullptr && row->right == field_table::Right::kChangeable) {
      reflection.ClearField(spec, field);
    } else if (field_table::HasOwnFields(*field) && !field->is_repeated()) {
      ClearChangeable(reflection.MutableMessage(spec, field));
    }
  }
}

}  // namespace swarm::access
