#include "stacks/project_mounts.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "compose/paths.h"
#include "model/service.h"
#include "output/words.h"
#include "rollout/rollback.h"
#include "stacks/copy_planner.h"
#include "stacks/mount_locations.h"
#include "stacks/project_files.h"
#include "stacks/project_label.h"
#include "stacks/shipping.h"

namespace swarm::ctl {
namespace {

// One mount of one service.
struct PathUse {
  const std::string* key;
  pb::ServiceSpec* spec;
  const convert::Bind* bind;

  pb::ContainerSpec* container() const { return spec->mutable_task()->mutable_container(); }
  pb::Mount* mount() const { return container()->mutable_mounts(bind->mount); }
  std::string Message(const std::string& text) const {
    return absl::StrCat(bind->place, ": services.", *key, ": ", text);
  }
};

// A path is placed once for all services that mount it, so that they see the same files.
struct ProjectPath {
  std::string path;
  std::string source;  // on this machine
  SourceKind kind = SourceKind::kMissing;
  std::vector<PathUse> uses;
  MountPoints mount_points;
  Shipment shipment;
  std::string copy;  // the image that has its files
  bool omits_git = false;
  std::string obstacle;  // why the path cannot be copied
  // For a copied volume: the path whose volume it is, and the part of that volume to mount.
  const ProjectPath* holder = nullptr;
  std::string subpath;

  bool is_missing_or_empty() const {
    return kind == SourceKind::kMissing || kind == SourceKind::kEmptyFolder;
  }
};

// Returns the entries of a map for the path, the folders above it and all below it.
template <class Map>
auto Overlapping(const Map& by_source, const std::string& source) {
  std::vector<const typename Map::value_type*> out;
  for (std::string above = source; !above.empty(); above.resize(above.rfind('/'))) {
    if (const auto it = by_source.find(above); it != by_source.end()) out.push_back(&*it);
  }
  for (auto it = by_source.lower_bound(source + "/");
       it != by_source.end() && model::IsWithin(it->first, source); ++it) {
    out.push_back(&*it);
  }
  return out;
}

class MountPlacer {
 public:
  MountPlacer(const MountFacts& facts, convert::Stack* stack)
      : facts_(facts),
        stack_(*stack),
        earlier_(EarlierLocations(*stack, facts)),
        on_projects_node_(IsOnProjectsNode(facts, *stack)) {}

  MountReport Run() && {
    AdaptAbsoluteBinds(facts_, &stack_, &report_);
    CollectUses();
    CollectOtherWriters();
    for (auto& [source, path] : paths_) FindMountPoints(source, path);
    for (const auto& [path, location] : earlier_) {
      if (location.has_data()) data_.emplace(SourceOf(path), location);
    }
    // The map's order places a folder before the paths inside it.
    for (auto& [source, path] : paths_) Place(path);
    for (auto& [key, service] : stack_.services) Finish(key, &service);
    return std::move(report_);
  }

 private:
  using Kind = MountLocation::Kind;

  static constexpr char kNoCopies[] =
      "no node has this release of swarmd with the plugin images and the executor oci or docker";

  // Returns the key under which overlapping paths are found. "~/data" becomes "/~/data", so that
  // the key is the same for every user's home folder.
  std::string SourceOf(const std::string& path) const {
    return compose::JoinPath(path.starts_with('~') ? "/" : stack_.folder, path);
  }

  void NoteWriter(const pb::ServiceSpec& spec, const model::Mount& mount, bool relative) {
    if (!mount.Is(model::Mount::Kind::kFolder) || !mount.writable()) return;
    const std::string source = mount.source();
    // Ignore a mount above the project: a tool that mounts the whole machine does not make every
    // file of the project its data.
    const bool above = source != stack_.folder && model::IsWithin(stack_.folder, source);
    if (relative || !above) writers_.emplace(source, spec.annotations().name());
  }

  void CollectUses() {
    for (auto& [key, service] : stack_.services) {
      for (const convert::Bind& bind : service.binds) {
        const PathUse use{&key, &service.spec, &bind};
        const model::Mount mount(*use.mount());
        NoteWriter(service.spec, mount, !bind.path.empty());
        if (bind.path.empty()) continue;
        ProjectPath& path = paths_[SourceOf(bind.path)];
        path.path = bind.path;
        path.source = mount.source();
        path.kind = KindOfSource(path.source);
        path.uses.push_back(use);
      }
    }
  }

  void FindMountPoints(const std::string& key, ProjectPath& path) const {
    for (const PathUse& use : path.uses) {
      const std::string folder = model::Mount(*use.mount()).target() + "/";
      const auto add = [&](const char* base, const std::string& name, bool is_file) {
        const std::string target = compose::JoinPath(base, name);
        if (target.starts_with(folder))
          path.mount_points[target.substr(folder.size())] = is_file ? S_IFREG : S_IFDIR;
      };
      for (const model::Mount& mount : model::MountsOf(*use.container())) {
        add("/", mount.target(),
            mount.Is(model::Mount::Kind::kFolder) &&
                KindOfSource(mount.source()) == SourceKind::kFile);
      }
      for (const auto& one : use.container()->secrets())
        add("/run/secrets", one.file().name(), true);
      for (const auto& one : use.container()->configs()) add("/", one.file().name(), true);
    }
    // Another path may become a part of this path's volume.
    for (const auto* other : Overlapping(paths_, key)) {
      if (other->first.size() > key.size() && other->second.kind == SourceKind::kMissing)
        path.mount_points.try_emplace(other->first.substr(key.size() + 1), S_IFDIR);
    }
  }

  // Records the writable mounts of the services that this deployment leaves alone: those of
  // inactive profiles, which may be run later, and the stored services of any stack.
  void CollectOtherWriters() {
    for (const auto& [source, key] : stack_.written_sources) {
      if (source == stack_.folder || !model::IsWithin(stack_.folder, source))
        writers_.emplace(source, convert::ServiceName(stack_.name, key));
    }
    std::set<std::string> deployed;
    for (const auto& one : stack_.services) deployed.insert(one.second.spec.annotations().name());
    for (const auto& [name, service] : facts_.services) {
      if (deployed.contains(name)) continue;
      std::set<std::string> relative;
      for (const auto& one : LabelledLocations(service.spec())) relative.insert(one.second.source);
      for (const model::Mount& mount : model::Of(service).Mounts()) {
        NoteWriter(service.spec(), mount, relative.contains(mount.spec().source()));
      }
    }
  }

  void Warn(const ProjectPath& path, const std::string& text) {
    report_.warnings.push_back(path.uses.front().Message(absl::StrCat(path.path, " ", text)));
  }
  static Status Refusal(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

  void Place(ProjectPath& path) {
    const Result<MountLocation> chosen = ChooseLocation(path);
    if (!chosen.ok()) {
      report_.errors.push_back(
          path.uses.front().Message(absl::StrCat(path.path, " ", chosen.status().message())));
      return;
    }
    if (chosen->has_data() && (path.holder == nullptr || path.holder == &path))
      data_[SourceOf(path.path)] = *chosen;
    WarnOfUnusedFiles(path, *chosen);
    if (chosen->kind == Kind::kVolume) CopyOwnerOfFolder(path);
    // The services' names, by the description of the location that they get.
    std::map<std::string, std::set<std::string>> users;
    for (const PathUse& use : path.uses) {
      // Let a service keep its own location: two services that Docker's client deployed may have
      // got folders on different nodes.
      const MountLocation own = StoredLocation(facts_, *use.spec, *use.bind);
      const bool keeps = chosen->has_data() && HoldsData(path, own) &&
                         (own.kind == Kind::kVolume || HasUsedBind(use, own)) &&
                         chosen->kind != Kind::kCopiedVolume;
      const bool live = !chosen->has_data() && IsLive(path, use);
      const MountLocation location = keeps ? own : live ? Here(path) : *chosen;
      Apply(path, use, location);
      users[Describe(path, location)].insert(use.spec->annotations().name());
    }
    for (const auto& [text, names] : users) {
      report_.choices.push_back(
          absl::StrCat("mount ", path.path, " of ", Join(names, ", "), " ", text));
    }
  }

  void WarnOfUnusedFiles(const ProjectPath& path, const MountLocation& used) {
    const bool elsewhere =
        used.kind == Kind::kVolume || (!used.node_id.empty() && used != Here(path));
    if (path.is_missing_or_empty() || !elsewhere) return;
    const bool readable =
        used.kind == Kind::kBind && used.node_id == facts_.here.id && facts_.here.sees(used.source);
    const std::optional<bool> same = readable ? HasFilesOf(used.source, path.source) : std::nullopt;
    if (same.value_or(false)) return;
    Warn(path,
         absl::StrCat(same ? "differs" : "may differ", " from ", Where(path, used),
                      ", which the tasks keep using; ",
                      path.kind == SourceKind::kFile
                          ? "add :ro to deploy it if it is only read, or copy it there"
                          : "copy the changes there; if the current data is on this machine, "
                            "remove the stack, "
                            "run `swarmctl volume forget " +
                                (used.kind == Kind::kVolume ? NameForPath(stack_.name, path.path)
                                                            : used.source) +
                                "` and deploy again"));
  }

  // Whether the stored service has used the bind mount at `own`.
  bool HasUsedBind(const PathUse& use, const MountLocation& own) const {
    const auto nodes = facts_.last_nodes.find(use.spec->annotations().name());
    return own.kind == Kind::kBind &&
           (!own.node_id.empty() || (nodes != facts_.last_nodes.end() && !nodes->second.empty()));
  }

  // Returns the path's location on the node that runs swarmctl, or a location of kind kNone.
  MountLocation Here(const ProjectPath& path) const {
    if (!facts_.nodes.contains(facts_.here.id) || !facts_.here.sees(path.source)) return {};
    return {Kind::kBind, facts_.here.id, path.source};
  }

  // Whether the mount is a bind mount even if no service writes to it. A service that is placed
  // independently of the project's node gets a copy, so that it is not tied to this machine.
  bool IsLive(const ProjectPath& path, const PathUse& use) const {
    return on_projects_node_ && Here(path).kind == Kind::kBind &&
           MayRunOn(*use.spec, facts_.nodes.at(facts_.here.id)) &&
           !AsksForCluster(stack_, *use.key) && !model::Of(*use.spec).Value(option::kRebalance);
  }

  // Whether an earlier location may have files that this machine's must not replace.
  bool HoldsData(const ProjectPath& path, const MountLocation& location) const {
    if (!location.has_data()) return false;
    if (path.is_missing_or_empty() || !Overlapping(writers_, path.source).empty()) return true;
    if (path.kind == SourceKind::kFile) return false;
    // The leader lists the folders that tasks have mounted writable.
    const auto overlaps = [&location](const swarmd::v1::LocalVolume& folder) {
      const std::string& name = folder.volume().name();
      return folder.node_id() == location.node_id && name.starts_with('/') &&
             (model::IsWithin(name, location.source) || model::IsWithin(location.source, name));
    };
    return location.is_volume() ||
           (location != Here(path) && !location.node_id.empty() &&
            (!facts_.has_data_rules() || std::ranges::any_of(facts_.volumes, overlaps)));
  }

  // Returns why the path cannot be bound on this machine, or "".
  std::string WhyNotHere(const ProjectPath& path) const {
    if (Here(path).kind == Kind::kNone) return "no node is known to have it";
    for (const PathUse& use : path.uses) {
      if (MayRunOn(*use.spec, facts_.nodes.at(facts_.here.id))) continue;
      return absl::StrCat("a drain or a constraint keeps service ", *use.key, " from this node");
    }
    return "";
  }

  // Returns the path's location in earlier deployments. Fails if it has data in several locations.
  Result<MountLocation> EarlierLocation(const ProjectPath& path) const {
    MountLocation untied;
    for (const PathUse& use : path.uses) {
      MountLocation own = StoredLocation(facts_, *use.spec, *use.bind);
      if (own.is_volume() || !own.node_id.empty()) return own;
      if (own.kind == Kind::kBind) untied = std::move(own);
    }
    MountLocation out = untied;
    std::vector<std::string> places;
    for (auto [it, end] = earlier_.equal_range(path.path); it != end; ++it) {
      if (it->second.has_data()) places.push_back(Where(path, it->second));
      if (it->second.has_data() || !out.has_data()) out = it->second;
    }
    if (places.size() > 1) {
      return Refusal(absl::StrCat("has data in ", Join(places, " and in "),
                                  "; keep one, and forget the ",
                                  "others with `swarmctl volume forget NAME --node NODE`"));
    }
    const bool only_here = out.kind == Kind::kBind && out.node_id.empty() &&
                           facts_.nodes.size() == 1 && out.source == Here(path).source;
    return only_here ? Here(path) : out;
  }

  // Decides whether the path is copied, stays at its earlier location, is bound on this machine, or
  // becomes a volume or an empty folder. If the result holds no data, live mounts do not use it. An
  // error's message continues a sentence that begins with the path.
  Result<MountLocation> ChooseLocation(ProjectPath& path) {
    SWARM_ASSIGN_OR_RETURN(const MountLocation before, EarlierLocation(path));
    if (before.is_copy() && path.kind == SourceKind::kMissing) return MissingHere();
    const auto writers = Overlapping(writers_, path.source);
    const bool written = !writers.empty();
    if (written)
      path.obstacle = absl::StrCat("service ", writers.front()->second, " may write to it");
    const bool all_live =
        std::ranges::all_of(path.uses, [&](const PathUse& use) { return IsLive(path, use); });
    if (!written && !HoldsData(path, before) && !path.is_missing_or_empty()) {
      if (all_live) return Here(path);
      if (const auto copy = CopyReadOnly(path, before)) return *copy;
      // The earlier location has another version of the files.
      if (WhyNotHere(path).empty()) return Here(path);
      if (!before.has_data()) return CannotCopy(path);
    }
    if (before.kind == Kind::kCopiedVolume) return CopyToVolume(path);
    // If the file was missing at an earlier deployment, that deployment took it for a folder and
    // gave it a volume. Do not keep that location.
    const bool mistaken = before.kind == Kind::kVolume && path.kind == SourceKind::kFile;
    if (before.has_data() && !mistaken) return before;
    SWARM_ASSIGN_OR_RETURN(const MountLocation around, FromOverlap(path));
    if (around.has_data()) return around;
    const auto creates = [](const PathUse& use) { return use.bind->creates; };
    if (path.kind == SourceKind::kMissing && std::ranges::none_of(path.uses, creates)) {
      return Refusal("does not exist, and create_host_path is false; create it");
    }
    if (path.kind == SourceKind::kMissing && !written) {
      Warn(path, "does not exist and no service writes it, so it is an empty folder");
    }
    const bool is_template = path.path.contains("{{");
    if (WhyNotHere(path).empty() && (written || all_live || is_template)) return Here(path);
    if (is_template) {
      return Refusal("is a template, and " + WhyNotHere(path) +
                     "; use a volume with a templated `name`");
    }
    if (!path.is_missing_or_empty()) return CopyWritten(path, before);
    if (written) return MountLocation{Kind::kVolume};
    // Use an empty folder. A volume would tie the tasks to one node, and would prevent copying once
    // the folder has files.
    path.shipment.folders = {""};
    return MountLocation{Kind::kEmpty};
  }

  static Status MissingHere() {
    return Refusal(
        "was copied by the last deployment, but is missing here; restore it, or remove the mount");
  }

  Status CannotCopy(const ProjectPath& path, const std::string& advice = "") const {
    const std::string why_not_here = WhyNotHere(path);
    return Refusal(absl::StrCat(
        "cannot be copied to the cluster (", path.obstacle, ")",
        why_not_here.empty() ? "" : ", and ", why_not_here, "; ", advice,
        "put it into the image, use a named volume and fill it with `swarmctl volume import`, "
        "or deploy on the node that has it"));
  }

  CopySupport SupportFor(const ProjectPath& path) const {
    CopySupport least = CopySupport::kAllNodes;
    for (const PathUse& use : path.uses)
      least = std::min(least, SupportOfCopies(facts_, *use.spec));
    return least;
  }

  // On failure, sets `path.obstacle`.
  std::optional<MountLocation> CopyReadOnly(ProjectPath& path, const MountLocation& before) {
    if (!IsInProject(path)) return std::nullopt;
    const CopySupport support = SupportFor(path);
    // Secrets reach every node, so a small mount keeps the service from none.
    if (support == CopySupport::kNoNode ||
        (support == CopySupport::kSomeNodes && before.kind != Kind::kCopied)) {
      auto shipment = ReadShipment(path.source, path.path, &shipped_);
      if (shipment.ok()) {
        path.shipment = *std::move(shipment);
        path.omits_git = path.shipment.omits_git;
        return MountLocation{Kind::kShipped};
      }
      path.obstacle = shipment.status().message() + ", and " + kNoCopies;
    }
    if (support == CopySupport::kNoNode || !Pack(path)) return std::nullopt;
    return MountLocation{Kind::kCopied};
  }

  // For a path with content that some service may write, or a folder above or below it.
  Result<MountLocation> CopyWritten(ProjectPath& path, const MountLocation& before) {
    if (path.kind != SourceKind::kFile || writers_.contains(path.source)) return CopyToVolume(path);
    // The folder above it is a volume without the project's files.
    if (const auto copy = CopyReadOnly(path, before)) return *copy;
    return CannotCopy(path);
  }

  Result<MountLocation> CopyToVolume(ProjectPath& path) {
    path.holder = &path;
    // Data is often missing from a checkout, which is no reason to delete it.
    if (path.is_missing_or_empty()) return KeepStoredCopy(path);
    if (SupportFor(path) == CopySupport::kNoNode) {
      path.obstacle = absl::StrCat("it may be written, and ", kNoCopies);
      return CannotCopy(path, "add :ro if it is only read, ");
    }
    const bool is_file = path.kind == SourceKind::kFile;
    // The name is a part of the mount, so it must not depend on the checkout.
    if (is_file) path.subpath = std::filesystem::path(path.path).filename().string();
    const auto content = IsInProject(path) ? Pack(path) : std::nullopt;
    if (!content) return CannotCopy(path);
    report_.deliveries.push_back({path.uses.front().Message(""), path.path,
                                  NameOfVolume(stack_.name, path.path, Kind::kCopiedVolume),
                                  FilesToDeliver(*content, path.subpath), is_file,
                                  report_.uploads.contains(path.path)});
    return MountLocation{Kind::kCopiedVolume};
  }

  // A new volume gets the owner and mode of an empty folder, through a copy that has no files.
  void CopyOwnerOfFolder(ProjectPath& path) {
    if (SupportFor(path) != CopySupport::kAllNodes) return;
    const std::string volume = NameOfVolume(stack_.name, path.path, Kind::kVolume);
    for (const PathUse& use : path.uses) {
      const std::string target = model::Mount(*use.mount()).target();
      const auto stored = facts_.StoredMount(*use.spec, target);
      if (!stored || stored->source() != volume) continue;
      // Keep the stored copy, so that another checkout replaces no task.
      const pb::Service& service = facts_.services.at(use.spec->annotations().name());
      const std::string copy = model::Of(service).MembersOf(option::kCopy)[target];
      if (facts_.copies->contains(rollout::DigestIn(copy))) path.copy = copy;
      return;
    }
    if (path.kind != SourceKind::kEmptyFolder || path.path.starts_with('~')) return;
    auto content = ReadCopy(path.source, path.path, {});
    if (!content.ok()) return Warn(path, "loses its owner: " + content.status().message());
    const struct stat top = content->entries.at("").info;
    if (top.st_uid == 0 && top.st_gid == 0 && (top.st_mode & 07777) == 0755) return;
    std::erase_if(content->entries, [](const auto& one) { return !one.first.empty(); });
    const auto packed = PackCopy(*content, stack_.name);
    if (!packed.ok()) return Warn(path, "loses its owner: " + packed.status().message());
    path.copy = (report_.uploads[path.path] = *packed).reference;
  }

  Result<MountLocation> KeepStoredCopy(ProjectPath& path) const {
    const std::string volume = NameOfVolume(stack_.name, path.path, Kind::kCopiedVolume);
    bool is_mounted = false;
    for (const auto& [name, service] : facts_.services) {
      for (const model::Mount& mount : model::Of(service).Mounts()) {
        const std::string& subpath = mount.spec().volume_options().subpath();
        // A mount of the whole volume shows that the others mount parts of a folder.
        if (mount.source() != volume || (is_mounted && !subpath.empty())) continue;
        is_mounted = true;
        path.subpath = subpath;
        path.copy = model::Of(service).MembersOf(option::kCopy)[mount.target()];
      }
    }
    // Nothing says whether it was a file or a folder.
    if (!is_mounted && path.kind == SourceKind::kMissing) return MissingHere();
    return MountLocation{Kind::kCopiedVolume};
  }

  static bool IsInProject(ProjectPath& path) {
    if (!path.path.starts_with('~')) return true;
    path.obstacle = "it is in a home folder, not in the project";
    return false;
  }

  // Sets `path.copy`, or else `path.obstacle`.
  std::optional<CopyContent> Pack(ProjectPath& path) {
    auto content = ReadCopy(path.source, path.path, path.mount_points);
    Status status = content.status();
    for (const PathUse& use : path.uses) {
      if (status.ok() && path.copy.empty())
        path.copy = UnchangedCopy(facts_, *use.spec, model::Mount(*use.mount()).target(), *content);
    }
    if (status.ok() && path.copy.empty()) {
      const auto packed = PackCopy(*content, stack_.name);
      status = packed.status();
      if (status.ok()) path.copy = (report_.uploads[path.path] = *packed).reference;
    }
    if (!status.ok()) {
      path.obstacle = status.message();
      return std::nullopt;
    }
    path.omits_git = content->omits_git;
    return *std::move(content);
  }

  // Places a path in the same location as the data of a folder above or below it.
  Result<MountLocation> FromOverlap(ProjectPath& path) {
    const std::string own = SourceOf(path.path);
    for (const auto* entry : Overlapping(data_, own)) {
      auto [other, location] = *entry;
      if (location.is_volume()) {
        if (!paths_.contains(other) || other == own) continue;
        if (location.kind == Kind::kCopiedVolume && own.size() > other.size()) {
          const std::string part = own.substr(other.size() + 1);
          if (IsMountedOver(path, paths_.at(other), part)) break;
          return ShareVolume(path, paths_.at(other), part);
        }
        if (path.kind == SourceKind::kFile) continue;
        SWARM_RETURN_IF_ERROR(CheckSeparable(path, paths_.at(other)));
      } else if (own.size() > other.size()) {
        location.source += own.substr(other.size());
        return location;
      } else if (location.source.ends_with(other.substr(own.size()))) {
        location.source.resize(location.source.size() - (other.size() - own.size()));
        return location;
      }
    }
    return MountLocation();
  }

  // Whether each service that mounts `folder` hides its `part` under a mount of `path`. Nobody can
  // then tell that `path` has a volume of its own.
  static bool IsMountedOver(const ProjectPath& path, const ProjectPath& folder,
                            const std::string& part) {
    return std::ranges::all_of(folder.uses, [&](const PathUse& outer) {
      const std::string target = model::Mount(*outer.mount()).target() + "/" + part;
      return std::ranges::any_of(path.uses, [&](const PathUse& inner) {
        return inner.spec == outer.spec && model::Mount(*inner.mount()).target() == target;
      });
    });
  }

  Result<MountLocation> ShareVolume(ProjectPath& path, const ProjectPath& folder,
                                    const std::string& part) const {
    if (path.kind != SourceKind::kFile && !SupportsSubpaths(facts_)) {
      return Refusal("is a part of " + folder.path +
                     ", which is a volume, and needs Docker Engine 26 for that; mount the same "
                     "folder in both places, or deploy on a node");
    }
    path.holder = &folder;
    path.subpath = part;
    return MountLocation{Kind::kCopiedVolume};
  }

  // Checks that `path` can have a separate volume although it overlaps the path `volume`. One
  // volume cannot serve both, because a subpath would have to exist in it already. Fails if
  // different services mount the two paths, since they may exchange files through them. Otherwise
  // it only warns.
  Status CheckSeparable(const ProjectPath& path, const ProjectPath& volume) {
    const auto keys = [](const ProjectPath& of) {
      std::set<std::string> out;
      for (const PathUse& use : of.uses) out.insert(*use.key);
      return out;
    };
    const std::string text =
        "would not share its files with " + volume.path + ", which is a volume";
    if (keys(path) != keys(volume)) {
      return Refusal(text + "; mount the same folder in both places, or folders beside each other");
    }
    Warn(path, text);
    return Status::Ok();
  }

  void Apply(const ProjectPath& path, const PathUse& use, const MountLocation& location) {
    const bool is_copied_volume = location.kind == Kind::kCopiedVolume;
    const ProjectPath& holder = is_copied_volume ? *path.holder : path;
    LabelLocation(holder.path, location, use.spec);
    pb::Mount* mount = use.mount();
    const std::string target = model::Mount(*mount).target();
    if ((location.is_volume() || location.kind == Kind::kCopied) && !holder.copy.empty())
      option::kCopy.Set(use.container()->mutable_labels(), holder.copy, target);
    if (location.is_volume()) {
      // Filling would give the volume to the image's user, whom the service does not run as.
      const bool keeps_owner = !holder.copy.empty() && !use.container()->user().empty();
      mount->set_type(pb::Mount::VOLUME);
      mount->set_source(NameOfVolume(stack_.name, holder.path, location.kind));
      mount->clear_bind_options();
      model::SetStack(stack_.name, mount->mutable_volume_options()->mutable_labels());
      mount->mutable_volume_options()->set_nocopy(is_copied_volume || keeps_owner);
      mount->mutable_volume_options()->set_subpath(is_copied_volume ? path.subpath : "");
    } else if (location.kind == Kind::kCopied) {
      // The node puts the copy in its place. To the managers, it is a mount without data.
      mount->Clear();
      mount->set_type(pb::Mount::TMPFS);
      mount->set_target(target);
      mount->set_readonly(true);
      mount->mutable_tmpfs_options()->set_mode(0755);
    } else if (location.kind == Kind::kBind) {
      mount->set_source(location.source);
      const bool folder = path.is_missing_or_empty() || path.kind == SourceKind::kFolder;
      if (use.bind->creates) {
        AllowFolderCreation(facts_, *use.spec, folder && !location.node_id.empty(), mount);
      }
      TieToNode(path, use, location.node_id);
    } else {
      AddShipment(path.shipment, *use.bind, use.container(), &stack_);
      replaced_.insert(use.bind);
    }
  }

  // Records that the service must run on the node that has the path. Finish adds the constraint.
  void TieToNode(const ProjectPath& path, const PathUse& use, const std::string& node_id) {
    const auto warn = [&](const std::string& text) {
      report_.warnings.push_back(use.Message(text));
    };
    if (node_id.empty()) {
      return warn(absl::StrCat("no single node is known to have ", path.path,
                               ", so it stays as it was deployed; if it has no data, run `swarmctl "
                               "service remove ",
                               use.spec->annotations().name(), "` and deploy again"));
    }
    const std::string location_text =
        absl::StrCat(path.path, " is on node ", facts_.Hostname(node_id));
    const auto [tie, fresh] = ties_.try_emplace(use.spec, node_id);
    if (tie->second != node_id) {
      report_.errors.push_back(use.Message(
          absl::StrCat(location_text, ", and another of the service's mounts on node ",
                       facts_.Hostname(tie->second), "; use a named volume for the new one")));
    }
    if (!fresh) return;
    if (!facts_.nodes.contains(node_id) || !MayRunOn(*use.spec, facts_.nodes.at(node_id))) {
      warn(
          location_text +
          ", which is removed, drained or excluded by a constraint, so the tasks wait; to run "
          "them elsewhere, use a named volume and fill it with `swarmctl volume copy` or `import`");
    } else if (model::Of(*use.spec).IsGlobal()) {
      warn(location_text +
           ", so this global service runs only there; add :ro if it is only read, or use "
           "a named volume or an absolute path");
    }
  }

  std::string Where(const ProjectPath& path, const MountLocation& location) const {
    if (location.is_volume()) {
      const ProjectPath& holder = path.holder != nullptr ? *path.holder : path;
      return "the volume " + NameOfVolume(stack_.name, holder.path, location.kind);
    }
    return absl::StrCat(location.source, " on ",
                        location.node_id.empty() ? "each task's node"
                                                 : "node " + facts_.Hostname(location.node_id));
  }

  std::string Describe(const ProjectPath& path, const MountLocation& location) const {
    if (location.kind == Kind::kEmpty) return "is an empty folder";
    const char* omitted = path.omits_git ? ", without .git" : "";
    if (!location.has_data()) return absl::StrCat("is copied to the cluster", omitted);
    if (location.kind == Kind::kCopiedVolume && !path.is_missing_or_empty())
      return absl::StrCat("is copied to ", Where(path, location), omitted);
    std::string text = "is " + Where(path, location);
    if (!location.node_id.empty()) text += ", so the tasks run there";
    if (path.is_missing_or_empty() || (location == Here(path) && path.obstacle.empty()))
      return text;
    if (location == Here(path)) return absl::StrCat(text, " (", path.obstacle, ")");
    const bool untied = location.kind == Kind::kBind && location.node_id.empty();
    return untied ? text : text + "; the copy here is not used";
  }

  void Finish(const std::string& key, convert::StackService* service) {
    pb::TaskSpec* task = service->spec.mutable_task();
    if (const auto tie = ties_.find(&service->spec); tie != ties_.end()) {
      task->mutable_placement()->add_constraints("node.id==" + tie->second);
    }
    for (; !service->binds.empty(); service->binds.pop_back()) {
      const convert::Bind& bind = service->binds.back();
      if (report_.errors.empty() && !facts_.has_data_rules())
        WarnOfOtherSource({&key, &service->spec, &bind});
      if (replaced_.contains(&bind)) {
        task->mutable_container()->mutable_mounts()->DeleteSubrange(bind.mount, 1);
      }
    }
  }

  // Warns if a writable mount gets another source than in the stored service. A moved Compose file
  // or a variable such as PWD can cause that unintentionally.
  void WarnOfOtherSource(const PathUse& use) {
    const model::Mount mount(*use.mount());
    const auto stored = facts_.StoredMount(*use.spec, mount.target());
    if (!stored || !stored->WritesData() || stored->Is(model::Mount::Kind::kAnonymous) ||
        stored->source() == mount.source()) {
      return;
    }
    report_.warnings.push_back(
        use.Message(absl::StrCat(stored->target(), " changes from ", stored->source(), " to ",
                                 mount.source(), ", and its data is not moved")));
  }

  const MountFacts& facts_;
  convert::Stack& stack_;
  const std::multimap<std::string, MountLocation> earlier_;
  const bool on_projects_node_;
  std::map<std::string, ProjectPath> paths_;  // keyed by SourceOf(path)
  // The volumes and binds that are known so far, keyed by SourceOf(path).
  std::map<std::string, MountLocation> data_;
  // For each source that is mounted writable, the name of a service that mounts it so.
  std::map<std::string, std::string> writers_;
  // The ID of the node to which each service is tied.
  std::map<const pb::ServiceSpec*, std::string> ties_;
  std::set<const convert::Bind*> replaced_;  // the binds that copied files replace
  ShipmentSize shipped_;
  MountReport report_;
};

}  // namespace

MountReport PlaceMounts(const MountFacts& facts, convert::Stack* stack) {
  return MountPlacer(facts, stack).Run();
}

}  // namespace swarm::ctl
