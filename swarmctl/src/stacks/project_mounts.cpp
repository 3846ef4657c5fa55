#include "stacks/project_mounts.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "compose/paths.h"
#include "model/service.h"
#include "output/words.h"
#include "stacks/mount_locations.h"
#include "stacks/project_files.h"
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
  Shipment shipment;
  std::string obstacle;  // why the path cannot be copied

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
      : facts_(facts), stack_(*stack), earlier_(EarlierLocations(*stack, facts)) {}

  MountReport Run() && {
    AdaptAbsoluteBinds(facts_, &stack_, &report_);
    CollectUses();
    CollectStoredWriters();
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
        path.uses.push_back(use);
      }
    }
  }

  // Records the writable mounts of the stored services that this deployment leaves alone, such as
  // those of other stacks or of inactive profiles. They keep writing after the deployment.
  void CollectStoredWriters() {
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
    path.kind = KindOfSource(path.source);
    const Result<MountLocation> chosen = ChooseLocation(path);
    if (!chosen.ok()) {
      report_.errors.push_back(
          path.uses.front().Message(absl::StrCat(path.path, " ", chosen.status().message())));
      return;
    }
    if (chosen->has_data()) data_[SourceOf(path.path)] = *chosen;
    WarnOfUnusedFiles(path, *chosen);
    // The services' names, by the description of the location that they get.
    std::map<std::string, std::set<std::string>> users;
    for (const PathUse& use : path.uses) {
      // Let a service keep its own location: two services that Docker's client deployed may have
      // got folders on different nodes.
      const MountLocation own = StoredLocation(facts_, *use.spec, *use.bind);
      const bool keeps = chosen->has_data() && (own.kind == Kind::kVolume || HasUsedBind(use, own));
      const MountLocation& location = keeps ? own : *chosen;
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
      if (own.kind == Kind::kVolume || !own.node_id.empty()) return own;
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
  // becomes a volume or an empty folder. An error's message continues a sentence that begins with
  // the path.
  Result<MountLocation> ChooseLocation(ProjectPath& path) {
    SWARM_ASSIGN_OR_RETURN(const MountLocation before, EarlierLocation(path));
    const std::string why_not_here = WhyNotHere(path);
    const bool shipped = before.kind == Kind::kShipped || before.kind == Kind::kShippedWritable;
    if (shipped && path.kind == SourceKind::kMissing) {
      return Refusal(
          "was copied by the last deployment, but is missing here; restore it, or remove the "
          "mount");
    }
    const auto writers = Overlapping(writers_, path.source);
    if (!writers.empty()) {
      path.obstacle = absl::StrCat("service ", writers.front()->second, " may write to it");
    }
    // This machine's copy of a folder must not replace the data that lies elsewhere.
    const bool elsewhere =
        path.kind != SourceKind::kFile &&
        (before.kind == Kind::kVolume || (!before.node_id.empty() && before != Here(path)));
    if (writers.empty() && !elsewhere && (shipped || !path.is_missing_or_empty()) && Read(path)) {
      return MountLocation{Kind::kShipped};
    }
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
    const bool writable_file = path.kind == SourceKind::kFile && !writers.empty();
    // A writable source may be copied as a last resort. The copy is read-only, so a write fails and
    // no data is lost silently.
    const bool writable_folder = path.kind == SourceKind::kFolder && !why_not_here.empty() &&
                                 writers.size() == 1 && writers.front()->first == path.source;
    if ((writable_file || writable_folder) &&
        (!why_not_here.empty() || mistaken || before.kind == Kind::kShippedWritable) &&
        Read(path)) {
      Warn(path,
           "is copied to the cluster read-only; add :ro, or use a named volume if the service "
           "writes to it");
      return MountLocation{Kind::kShippedWritable};
    }
    if (path.kind == SourceKind::kMissing && writers.empty()) {
      Warn(path, "does not exist and no service writes it, so it is an empty folder");
    }
    const bool stays_empty =
        before.kind == Kind::kEmpty && path.is_missing_or_empty() && writers.empty();
    if (why_not_here.empty() && !stays_empty) return Here(path);
    return ChooseWithoutNode(path, !writers.empty(), why_not_here);
  }

  static Result<MountLocation> ChooseWithoutNode(ProjectPath& path, bool written,
                                                 const std::string& why_not_here) {
    if (path.path.contains("{{")) {
      return Refusal("is a template, and " + why_not_here +
                     "; use a volume with a templated `name`");
    }
    if (!path.is_missing_or_empty()) {
      return Refusal(absl::StrCat(
          "cannot be copied to the cluster (", path.obstacle, "), and ", why_not_here, "; ",
          written && path.kind == SourceKind::kFolder ? "add :ro if it is only read, " : "",
          "put it into the image, use a named volume and fill it with `swarmctl volume import`, "
          "or deploy on the node that has it"));
    }
    if (written) return MountLocation{Kind::kVolume};
    // Use an empty folder. A volume would tie the tasks to one node, and would prevent copying once
    // the folder has files.
    path.shipment.folders = {""};
    return MountLocation{Kind::kEmpty};
  }

  // Reads the files into `path.shipment`. On failure, sets `path.obstacle` and returns false.
  bool Read(ProjectPath& path) {
    auto shipment = path.path.starts_with('~')
                        ? Result<Shipment>(Refusal("it is in a home folder, not in the project"))
                        : ReadShipment(path.source, path.path, &shipped_);
    if (!shipment.ok()) {
      path.obstacle = shipment.status().message();
      return false;
    }
    path.shipment = *std::move(shipment);
    if (const auto& name = path.shipment.private_path) {
      report_.warnings.push_back(path.uses.front().Message(
          absl::StrCat(path.path, *name,
                       " is private here, but all users in the container can read it; to prevent "
                       "that, use `secrets` with a `mode`")));
    }
    return true;
  }

  // Places a path in the same location as the data of a folder above or below it.
  Result<MountLocation> FromOverlap(const ProjectPath& path) {
    const std::string own = SourceOf(path.path);
    for (const auto* entry : Overlapping(data_, own)) {
      auto [other, location] = *entry;
      if (location.kind == Kind::kVolume) {
        if (!paths_.contains(other) || path.kind == SourceKind::kFile) continue;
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
    LabelLocation(path.path, location, use.spec);
    pb::Mount* mount = use.mount();
    if (location.kind == Kind::kVolume) {
      mount->set_type(pb::Mount::VOLUME);
      mount->set_source(NameForPath(stack_.name, path.path));
      mount->clear_bind_options();
      model::SetStack(stack_.name, mount->mutable_volume_options()->mutable_labels());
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
           ", so this global service runs only there; add :ro if it is small and only read, or use "
           "a named volume or an absolute path");
    }
  }

  std::string Where(const ProjectPath& path, const MountLocation& location) const {
    if (location.kind == Kind::kVolume) return "the volume " + NameForPath(stack_.name, path.path);
    return absl::StrCat(location.source, " on ",
                        location.node_id.empty() ? "each task's node"
                                                 : "node " + facts_.Hostname(location.node_id));
  }

  std::string Describe(const ProjectPath& path, const MountLocation& location) const {
    if (location.kind == Kind::kEmpty) return "is an empty folder";
    if (!location.has_data()) {
      return absl::StrCat("is copied to the cluster",
                          path.shipment.omits_git ? ", without .git" : "");
    }
    std::string text = "is " + Where(path, location);
    if (!location.node_id.empty()) text += ", so the tasks run there";
    if (path.is_missing_or_empty()) return text;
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
