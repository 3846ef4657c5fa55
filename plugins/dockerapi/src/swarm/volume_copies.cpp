#include "swarm/volume_copies.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/json.h"
#include "base/strings.h"
#include "base/time_text.h"
#include "engines/finder.h"
#include "model/service.h"
#include "pki/text_keys.h"
#include "rights/client.h"
#include "swarm/streams.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::dockerapi {
namespace {

using ::swarmd::v1::NodeVolume;

constexpr Duration kCopyListTimeout = std::chrono::seconds(10);
constexpr Duration kNoticeTimeout = std::chrono::seconds(3);

// Returns the engine that has the copy, or null. A copy that its node has not reported has no known
// executor, and is assumed to be in that node's engine.
const Engine* EngineOfCopy(const std::vector<EnginePtr>& engines, const LocalVolume& copy) {
  const std::string& executor = copy.volume().executor();
  if (!executor.empty() && executor != "docker") return nullptr;
  const auto found = std::ranges::find(engines, copy.node_id(), &Engine::node_id);
  return found == engines.end() ? nullptr : found->get();
}

// Returns whether the volume belongs to the standalone containers of its engine.
bool IsStandaloneVolume(const LocalVolume& copy) {
  return copy.volume().executor() == "docker" && copy.stack().empty() && copy.claims().empty() &&
         copy.services().empty();
}

std::string VolumeDriverOf(const NodeVolume& volume) {
  return volume.driver().empty() ? "local" : volume.driver();
}

std::map<std::string, std::string> LabelsOfCopy(const LocalVolume& copy) {
  option::Labels labels = copy.volume().labels();
  if (!copy.stack().empty() && model::StackOf(labels).empty())
    model::SetStack(copy.stack(), &labels);
  return {labels.begin(), labels.end()};
}

bool CopyFits(const Api& api, const LocalVolume& copy, const Filters& filters) {
  const auto in_name = [&copy](const std::string& part) {
    // Docker accepts a regular expression. Only its anchors are supported here, which scripts use
    // to match a whole name.
    return ("^" + copy.volume().name() + "$").find(part) != std::string::npos;
  };
  const bool unused = !IsNeeded(copy);
  // Scripts remove all dangling volumes to clean one machine, so list only this node's as dangling.
  if (filters.Has("dangling") && unused && api.manager.active() &&
      copy.node_id() != api.manager.self().node_id)
    return false;
  return (!filters.Has("name") || std::ranges::any_of(filters.Of("name"), in_name)) &&
         filters.Fits("driver", VolumeDriverOf(copy.volume())) &&
         filters.FitsFlag("dangling", unused) && filters.FitsLabels(LabelsOfCopy(copy));
}

// Returns the shortest unambiguous name of each copy. With `qualified`, each name begins with its
// node.
std::vector<std::string> NamesOfCopies(const std::vector<LocalVolume>& copies, bool qualified) {
  std::map<std::string, int> counts;
  for (const LocalVolume& copy : copies) {
    ++counts[copy.volume().name()];
    ++counts[copy.hostname() + "/" + copy.volume().name()];
  }
  std::vector<std::string> names;
  names.reserve(copies.size());
  for (const LocalVolume& copy : copies) {
    std::string name = copy.volume().name();
    if (qualified || counts[name] > 1) name = copy.hostname() + "/" + copy.volume().name();
    if (name.starts_with('/') || counts[name] > 1)
      name = copy.node_id() + "/" + copy.volume().name();
    names.push_back(std::move(name));
  }
  return names;
}

Result<swarmd::v1::CreateLocalVolumeRequest> ReadNewCopy(const Api& api, const Json& body) {
  static constexpr Field kShape[] = {
      {"Name", "name"}, {"DriverOpts", "options"}, {"Labels", "labels"}};
  swarmd::v1::CreateLocalVolumeRequest create;
  SWARM_RETURN_IF_ERROR(Read(body, kShape, &create));
  const std::string driver = TextIn(body, "Driver");
  if (!driver.empty() && driver != "local") {
    return Status(Code::kInvalidArgument,
                  "a local volume cannot have the driver " + driver +
                      " here. Add --scope and --sharing to create a volume of the cluster");
  }
  if (create.name().empty()) {
    constexpr std::size_t kHexDigits = 64;
    const std::string digest = pki::Sha256Digest(
        api.manager.self().node_id + std::to_string(api.clock.Now().time_since_epoch().count()));
    create.set_name(digest.substr(digest.size() - kHexDigits));
    (*create.mutable_labels())[kAnonymousVolumeLabel] = "";
  }
  return create;
}

// The leader's notices are about volumes of nodes, and about folders that a service writes.
bool MayCauseNotice(const model::Mount& mount) {
  using enum model::Mount::Kind;
  return mount.Is(kFolder) ? mount.WritesData() : mount.Is(kVolume) || mount.Is(kAnonymous);
}

bool IsTiedToVolume(const model::Service& service) {
  if (service.IsDisposable() || service.IsPerNode()) return false;
  return std::ranges::any_of(service.Mounts(), [](const model::Mount& mount) {
    return mount.Is(model::Mount::Kind::kVolume) && mount.HoldsDataOnNode();
  });
}

}  // namespace

Async<Result<VolumeCopies>> ListOwnCopies(Api& api) {
  VolumeCopies out;
  if (api.engines.any() || !IsAdmin(api.caller)) co_return out;
  const Membership::Now self = api.membership.Look();
  if (self.standing == Standing::kOutside || self.standing == Standing::kLocked) {
    out.warnings.emplace_back(
        "this node lists its volumes only while it is in a cluster, and unlocked: run `swarmctl "
        "init`, `swarmctl join` or `swarmctl unlock` first");
    co_return out;
  }
  Manager node = Manager::OfNode(api.node);
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed,
                            co_await node.Call(swarmd::v1::OwnVolumes::kListOwnVolumes,
                                               swarmd::v1::ListOwnVolumesRequest()));
  for (const NodeVolume& volume : listed->volumes()) {
    if (volume.kind() == NodeVolume::FOLDER) continue;
    LocalVolume& copy = out.copies.emplace_back();
    *copy.mutable_volume() = volume;
    copy.set_node_id(self.node_id);
  }
  co_return out;
}

Async<Result<VolumeCopies>> ListCopies(Api& api, const std::string& name,
                                       const std::string& node_id, bool refresh) {
  if (!api.manager.active()) co_return co_await ListOwnCopies(api);
  VolumeCopies out;
  swarmd::v1::ListLocalVolumesRequest list;
  list.set_name(name);
  list.set_node_id(node_id);
  list.set_refresh(refresh);
  CallOptions options;
  options.timeout = kCopyListTimeout;
  SWARM_CO_ASSIGN_OR_RETURN(const auto stream,
                            api.manager.Open(swarmd::v1::LocalVolumes::kListLocalVolumes,
                                             std::move(list), std::move(options)));
  for (;;) {
    const auto part = co_await ReadNext(stream);
    if (part.status().code() == Code::kUnimplemented) {
      if (!api.engines.any())
        out.warnings.emplace_back("the leader keeps no list of local volumes");
      co_return out;
    }
    if (!part.ok()) co_return part.status();
    if (!*part) co_return out;
    for (const LocalVolume& copy : (*part)->volumes()) {
      if (copy.volume().kind() != NodeVolume::FOLDER) out.copies.push_back(copy);
    }
    out.warnings.insert(out.warnings.end(), (*part)->warnings().begin(), (*part)->warnings().end());
  }
}

Async<Result<LocalVolume>> FindCopy(Api& api, const std::string& text) {
  const QualifiedName wanted = SplitName(text);
  const Status missing(Code::kNotFound, "volume " + text + " not found");
  if (wanted.name.empty()) co_return missing;
  SWARM_CO_ASSIGN_OR_RETURN(VolumeCopies listed, co_await ListCopies(api, wanted.name, "", false));
  std::erase_if(listed.copies, [&](const LocalVolume& copy) {
    if (copy.volume().name() != wanted.name) return true;
    if (wanted.engine.empty()) return api.engines.any() && !IsInEngines(api, copy);
    return wanted.engine != copy.hostname() && wanted.engine != copy.node_id();
  });
  if (listed.copies.empty()) co_return missing;
  if (listed.copies.size() == 1) co_return std::move(listed.copies.front());
  co_return Status(Code::kInvalidArgument,
                   "volume " + text + " is on several nodes, each with its own data. Name one of " +
                       base::Join(NamesOfCopies(listed.copies, true), ", "));
}

AsyncResponse CreateCopy(Api& api, const Json& body) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto create, ReadNewCopy(api, body));
  const auto created =
      co_await api.manager.Call(swarmd::v1::LocalVolumes::kCreateLocalVolume, create);
  if (created.ok())
    co_return JsonResponse(base::WriteJson(CopyToJson(**created, create.name())), 201);
  if (created.status().code() == Code::kUnimplemented) {
    co_return Status(Code::kInvalidArgument,
                     "the leader creates volumes of the cluster only. Add --scope and --sharing to "
                     "create one. A local volume is created when a task mounts it");
  }
  if (created.status().code() != Code::kAlreadyExists) co_return created.status();
  // In Docker, creating an existing volume is not an error.
  SWARM_CO_ASSIGN_OR_RETURN(const VolumeCopies listed,
                            co_await ListCopies(api, create.name(), "", false));
  if (listed.copies.empty()) co_return created.status();
  co_return JsonResponse(base::WriteJson(CopyToJson(listed.copies.front(), create.name())), 201);
}

Future<Status> RemoveCopy(Api& api, const LocalVolume& copy) {
  swarmd::v1::LocalVolumeRequest remove;
  remove.set_name(copy.volume().name());
  remove.set_node_id(copy.node_id());
  return api.manager.WithTimeout(kLongTimeout)
      .Run(swarmd::v1::LocalVolumes::kRemoveLocalVolume, std::move(remove));
}

Status ManagerOnlyRemovalError(const LocalVolume& copy) {
  const std::string& name = copy.volume().name();
  return {Code::kUnavailable,
          "This node is not a swarm manager, so it does not know whether a service needs volume " +
              name + ". To delete its data, run `swarmctl volume rm " + name + " --node " +
              copy.node_id() + "` on a manager"};
}

bool IsInEngines(Api& api, const LocalVolume& copy) {
  return EngineOfCopy(api.engines.Ready(), copy) != nullptr;
}

bool IsNeeded(const LocalVolume& copy) {
  return !copy.services().empty() || !copy.tasks().empty() || !copy.operation().empty() ||
         copy.volume().in_use() || copy.volume().incoming() || copy.kept_for_rollback() ||
         copy.volume().kind() == NodeVolume::SLOT;
}

Json CopyToJson(const LocalVolume& copy, const std::string& name) {
  const NodeVolume& volume = copy.volume();
  Json out;
  out["Name"] = name;
  out["Driver"] = VolumeDriverOf(volume);
  out["Mountpoint"] = volume.path();
  out["Scope"] = "local";
  out["Labels"] = LabelsOfCopy(copy);
  out["Options"] = Json::object();
  for (const auto& [key, value] : volume.options()) out["Options"][key] = value;
  if (volume.has_created_at()) {
    out["CreatedAt"] = base::TimeText(volume.created_at().seconds(), 0, base::Fraction::kShortest);
  }
  // Clients show the space of a volume without references as reclaimable.
  out["UsageData"]["RefCount"] = std::max(copy.tasks_size(), IsNeeded(copy) ? 1 : 0);
  out["UsageData"]["Size"] =
      volume.has_size() ? static_cast<std::int64_t>(volume.size().disk_bytes()) : -1;
  // Add the Status only for a copy from the leader's list, because only the leader knows the state
  // and the users. Only those copies have a hostname or a `node_state` other than READY.
  if (!copy.hostname().empty() || copy.node_state() != LocalVolume::READY)
    AddCopyStatus(copy, &out);
  return out;
}

void AddCopyStatus(const LocalVolume& copy, Json* volume) {
  // Keep a Status that the volume's driver has set.
  if (!volume->is_object() || FindField(*volume, "Status") != nullptr) return;
  Json& status = (*volume)["Status"];
  status["Node"] = copy.hostname();
  status["NodeID"] = copy.node_id();
  status["NodeState"] = base::ToLower(LocalVolume::NodeState_Name(copy.node_state()));
  status["State"] = base::ToLower(LocalVolume::State_Name(copy.state()));
  status["Services"] = std::vector<std::string>(copy.services().begin(), copy.services().end());
  status["Tasks"] = std::vector<std::string>(copy.tasks().begin(), copy.tasks().end());
  if (copy.volume().has_size()) status["Size"] = copy.volume().size().disk_bytes();
  if (!copy.volume().warning().empty()) status["Warning"] = copy.volume().warning();
}

void MergeCopies(Api& api, const std::vector<LocalVolume>& copies, const Filters& filters,
                 Json* volumes) {
  if (copies.empty()) return;
  if (!volumes->is_array()) *volumes = Json::array();
  std::multimap<std::string, std::size_t> index_by_name;
  for (std::size_t i = 0; i < volumes->size(); ++i)
    index_by_name.emplace(TextIn((*volumes)[i], "Name"), i);
  const bool has_engines = api.engines.any();
  const std::vector<EnginePtr> engines = api.engines.Ready();
  const std::vector<std::string> names = NamesOfCopies(copies, has_engines);
  for (std::size_t i = 0; i < copies.size(); ++i) {
    const LocalVolume& copy = copies[i];
    if (const Engine* engine = EngineOfCopy(engines, copy)) {
      std::string name = api.engines.NameOf(*engine) + "/" + copy.volume().name();
      if (!index_by_name.contains(name)) name = copy.volume().name();
      if (index_by_name.count(name) == 1)
        AddCopyStatus(copy, &(*volumes)[index_by_name.find(name)->second]);
      continue;
    }
    // Hide other engines' standalone volumes, or Compose would take them for those of its project.
    if (has_engines && IsStandaloneVolume(copy)) continue;
    if (CopyFits(api, copy, filters)) volumes->push_back(CopyToJson(copy, names[i]));
  }
}

Async<std::vector<std::string>> VolumeWarnings(Api& api, const std::string& service_id,
                                               const pb::ServiceSpec& spec) {
  std::vector<std::string> warnings;
  const model::Service service = model::Of(spec);
  // Check a stack's service even if it has no mounts: it may replace a service whose image had a
  // VOLUME.
  if (service.stack().empty() && std::ranges::none_of(service.Mounts(), MayCauseNotice))
    co_return warnings;
  swarmd::v1::ListVolumeNoticesRequest list;
  list.add_service_ids(service_id);
  Manager manager = api.manager.WithTimeout(kNoticeTimeout);
  const auto listed =
      co_await manager.Call(swarmd::v1::LocalVolumes::kListVolumeNotices, std::move(list));
  const std::string subject = "service " + spec.annotations().name() + ": ";
  if (listed.ok()) {
    for (const swarmd::v1::VolumeNotice& notice : (*listed)->notices()) {
      if (notice.kind() != swarmd::v1::VolumeNotice::HOME)
        warnings.push_back(subject + notice.text());
    }
  } else if (listed.status().code() != Code::kUnimplemented) {
    warnings.push_back(subject + "its volumes were not checked: " + listed.status().message());
  } else if (IsTiedToVolume(service)) {
    warnings.push_back(
        subject +
        "the leader does not keep tasks with their volumes, so a task may start on another node "
        "with an empty volume. The constraint node.hostname==NODE prevents that");
  }
  co_return warnings;
}

}  // namespace swarm::dockerapi
