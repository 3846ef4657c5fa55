#include "stacks/mount_locations.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <utility>

#include "model/service.h"
#include "service/payload_version.h"
#include "stacks/cluster_state.h"

namespace swarm::ctl {
namespace {

using LocationKind = MountLocation::Kind;

// The label's value is one of these words, or NODE_ID:SOURCE.
constexpr std::array<std::pair<LocationKind, std::string_view>, 6> kLocationWords = {
    {{LocationKind::kCopied, "copied"},
     {LocationKind::kCopiedVolume, "copied-volume"},
     {LocationKind::kShipped, "shipped"},
     {LocationKind::kShippedWritable, "shipped-writable"},
     {LocationKind::kEmpty, "empty"},
     {LocationKind::kVolume, "volume"}}};

// Returns the suffix that a path has in every copy of the project: "/data" for "./data" and
// "../data".
std::string TailOfPath(const std::string& path) {
  const std::string tail = model::CleanPath(path.substr(path.starts_with('~') ? 1 : 0));
  return tail == "/" ? "" : tail;
}

// Returns the project path for which a node's folder was mounted, or "".
std::string PathOfFolder(const swarmd::v1::LocalVolume& folder, const convert::Stack& stack,
                         const MountFacts& facts) {
  const std::string& source = folder.volume().name();
  std::string best;
  for (const auto& [key, service] : stack.services) {
    const std::string& name = service.spec.annotations().name();
    // Match by suffix only if this service has claimed the folder and was then removed. If it still
    // exists, it has given the folder up. A folder without claims may match too: a cluster that was
    // restored from a backup has no claims for the folders that were created after that backup.
    const bool claimed =
        folder.claims().empty() ||
        (!facts.services.contains(name) &&
         std::ranges::count(folder.claims(), name, &swarmd::v1::LocalVolume::Claim::service) > 0);
    for (const convert::Bind& bind : service.binds) {
      if (model::Of(service.spec).Mounts()[bind.mount].source() == source) return bind.path;
      const std::string tail = TailOfPath(bind.path);
      if (claimed && source.ends_with(tail) && tail.size() > TailOfPath(best).size()) {
        best = bind.path;
      }
    }
  }
  return best;
}

void AddLocation(const std::string& path, const MountLocation& location,
                 std::multimap<std::string, MountLocation>* all) {
  const auto [begin, end] = all->equal_range(path);
  const auto same = [&location](const auto& entry) { return entry.second == location; };
  if (location.kind != LocationKind::kNone && std::none_of(begin, end, same)) {
    all->emplace(path, location);
  }
}

}  // namespace

MountLocations LabelledLocations(const pb::ServiceSpec& spec) {
  MountLocations out;
  const model::Service service = model::Of(spec);
  for (const auto& [path, value] : service.MembersOf(option::kProjectPath)) {
    for (const auto& [kind, word] : kLocationWords) {
      if (value == word) out[path].kind = kind;
    }
    const auto place = model::ParseProjectPath(value);
    if (!place) continue;
    // Trust the label only if a mount confirms it: anybody who may write labels could name a
    // folder, but only mounts pass admission.
    for (const model::Mount& mount : service.Mounts()) {
      if (mount.Is(model::Mount::Kind::kFolder) && mount.source() == place->path)
        out[path] = {LocationKind::kBind, place->node_id, mount.spec().source()};
    }
  }
  return out;
}

void LabelLocation(const std::string& path, const MountLocation& location, pb::ServiceSpec* spec) {
  std::string value =
      location.node_id.empty() ? "" : model::ProjectPathValue(location.node_id, location.source);
  for (const auto& [kind, word] : kLocationWords) {
    if (location.kind == kind) value = word;
  }
  if (value.empty()) return;
  option::kProjectPath.Set(spec->mutable_annotations()->mutable_labels(), value, path);
}

std::string NameForPath(const std::string& stack, const std::string& path) {
  // A secret's name has up to 64 characters. The path's digest takes 9, a version suffix 11 and the
  // underscore 1. This many remain for the stack's name and the path.
  constexpr std::size_t kRoom = 43;
  std::string words = TailOfPath(path).erase(0, 1);
  // Replace underscores too, or the name could be mistaken for another stack's object.
  std::ranges::replace_if(
      words, [](char c) { return !absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '.'; },
      '-');
  const std::size_t length = std::min(words.size(), kRoom - std::min(kRoom, stack.size()));
  return absl::StrCat(stack, "_", words.substr(words.size() - length), ".",
                      services::NameOfVersion("", path).substr(1, 8));
}

std::string NameOfVolume(const std::string& stack, const std::string& path, LocationKind kind) {
  return NameForPath(stack, kind == LocationKind::kCopiedVolume ? path + "/." : path);
}

std::optional<model::Mount> UnlabelledBind(const MountFacts& facts, const pb::ServiceSpec& spec,
                                           const convert::Bind& bind) {
  const auto service = facts.services.find(spec.annotations().name());
  if (bind.path.empty() || service == facts.services.end()) return std::nullopt;
  const MountLocations labelled = LabelledLocations(service->second.spec());
  const std::string tail = TailOfPath(bind.path);
  const auto fits = [&](const model::Mount& stored) {
    const auto names_it = [&](const auto& one) {
      return one.second.source == stored.spec().source();
    };
    return stored.Is(model::Mount::Kind::kFolder) && stored.source().ends_with(tail) &&
           std::ranges::none_of(labelled, names_it);
  };
  const model::Service wanted = model::Of(spec);
  auto found = facts.StoredMount(spec, wanted.Mounts()[bind.mount].target());
  if (found) return fits(*found) ? found : std::nullopt;
  if (tail.empty() || labelled.contains(bind.path)) return std::nullopt;
  // The file may have changed the target, so match by source. Prefer the shortest source: "./data"
  // is /srv/data rather than /srv/db/data.
  for (const model::Mount& stored : model::Of(service->second).Mounts()) {
    if (!fits(stored) || wanted.MountAt(stored.target())) continue;
    if (!found || stored.source().size() < found->source().size()) found = stored;
  }
  return found;
}

MountLocation StoredLocation(const MountFacts& facts, const pb::ServiceSpec& spec,
                             const convert::Bind& bind) {
  const std::string& name = spec.annotations().name();
  if (!facts.services.contains(name)) return {};
  const auto mount = UnlabelledBind(facts, spec, bind);
  if (!mount) return LabelledLocations(facts.services.at(name).spec())[bind.path];
  const auto nodes = facts.last_nodes.find(name);
  const bool known =
      nodes != facts.last_nodes.end() && nodes->second.size() == 1 && !model::Of(spec).IsGlobal();
  return {LocationKind::kBind, known ? *nodes->second.begin() : "", mount->spec().source()};
}

std::multimap<std::string, MountLocation> EarlierLocations(const convert::Stack& stack,
                                                           const MountFacts& facts) {
  std::multimap<std::string, MountLocation> out;
  for (const auto& [name, service] : facts.services) {
    if (model::StackOf(service) != stack.name) continue;
    for (const auto& [path, location] : LabelledLocations(service.spec())) {
      AddLocation(path, location, &out);
    }
  }
  // The project's paths, by the name that a volume for the path would have.
  std::map<std::string, std::pair<std::string, LocationKind>> paths;
  for (const auto& [key, service] : stack.services) {
    for (const convert::Bind& bind : service.binds) {
      if (bind.path.empty()) continue;
      for (const auto kind : {LocationKind::kVolume, LocationKind::kCopiedVolume})
        paths[NameOfVolume(stack.name, bind.path, kind)] = {bind.path, kind};
      // If the stored mount has no known node, it may never have worked, so leftover volumes and
      // folders take precedence.
      const MountLocation stored = StoredLocation(facts, service.spec, bind);
      if (!stored.node_id.empty()) AddLocation(bind.path, stored, &out);
    }
  }
  std::multimap<std::string, MountLocation> left;
  for (const swarmd::v1::LocalVolume& copy : facts.volumes) {
    if (copy.state() == swarmd::v1::LocalVolume::SET_ASIDE) continue;
    const std::string& name = copy.volume().name();
    if (paths.contains(name)) AddLocation(paths.at(name).first, {paths.at(name).second}, &left);
    if (copy.volume().kind() == swarmd::v1::NodeVolume::FOLDER && copy.stack() == stack.name) {
      AddLocation(PathOfFolder(copy, stack, facts), {LocationKind::kBind, copy.node_id(), name},
                  &left);
    }
  }
  std::erase_if(left,
                [&](const auto& one) { return one.first.empty() || out.contains(one.first); });
  out.merge(left);
  return out;
}

}  // namespace swarm::ctl
