#include "removal.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "model/service.h"
#include "service/image_pins.h"
#include "service/released_image.h"
#include "service/releases.h"
#include "swarm/times.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::image_sharing {
namespace {

// Maps an image's full name, or its digest if it is pinned, to the name of a service that uses it.
using ServicesByImage = std::map<std::string, std::string, std::less<>>;

std::string UseKey(const std::string& full_name) {
  const std::string_view pinned = PinnedDigest(full_name);
  return pinned.empty() ? full_name : std::string(pinned);
}

// `with_previous` adds the images that a rollback would need.
ServicesByImage ImagesOfServices(const Reader& reader, bool with_previous) {
  ServicesByImage out;
  const auto services = reader.Find<pb::Service>(By::All());
  if (!services.ok()) return out;
  std::set<std::string> seen;
  const auto add = [&](const pb::ServiceSpec& spec) {
    const auto add_image = [&](const std::string& image) {
      if (!seen.insert(image).second) return;
      const auto name = images::FullName(image);
      if (name.ok()) out[UseKey(*name)] = spec.annotations().name();
    };
    add_image(spec.task().container().image());
    for (const auto& [target, copy] : model::Of(spec).MembersOf(option::kCopy)) add_image(copy);
  };
  for (const auto& service : *services) {
    add(service->spec());
    if (with_previous) add(service->previous_spec());
  }
  if (with_previous) swarm::services::ForEachKeptSpec(reader, add);
  for (const auto& service : *services) {
    const std::string pinned = swarm::services::PinnedDigestOf(reader, *service);
    if (!pinned.empty()) out[pinned] = service->spec().annotations().name();
  }
  return out;
}

// Returns the name of a service that uses the image, or null.
const std::string* ServiceWith(const ServicesByImage& services, const api::Image& image) {
  for (const std::string* key : {&image.name(), &image.digest(), &image.manifest()}) {
    if (const auto found = services.find(*key); found != services.end()) return &found->second;
  }
  return nullptr;
}

// Pruning spares these, because a deployment may be about to use one: see PlanUnusedCopies.
bool IsCopyOfFiles(const api::Image& image) { return !image.files_digest().empty(); }

// Returns the part that a name shares with the other builds that swarmctl has made for one image
// name, such as "shop:1-build-" of "shop:1-build-4f1c0a9be6d2". Returns "" for any other name.
std::string_view BuildSeriesOf(std::string_view name) {
  constexpr std::size_t kIdDigits = 12;
  const std::string_view series = name.substr(0, name.find_last_not_of("0123456789abcdef") + 1);
  const bool is_build = name.size() == series.size() + kIdDigits &&
                        (series.ends_with(":build-") || series.ends_with("-build-"));
  return is_build ? series : std::string_view();
}

bool IsInCatalog(const Catalog& catalog, const api::Image& image) {
  const auto found = catalog.find(image.name());
  return found != catalog.end() && found->second.digest() == image.digest();
}

void OrderRemoval(const std::string& node, const api::Image& image, Removal* removal) {
  removal->orders[node].mutable_remove()->add_images(image.name().empty() ? image.digest()
                                                                          : image.name());
}

// Returns the names and digests that engines keep. They include the digests that only one node
// vouches for, because that node may have the only copy, and its tag may have moved on.
std::set<std::string> KeptInEngines(const ServicesByImage& services, const Reader& reader) {
  std::set<std::string> out;
  for (const auto& [image, service] : services) out.insert(image);
  const auto add = [&out](const api::ImagePin& pin) {
    for (const auto& [node, digest] : pin.node_digests()) out.insert(digest);
  };
  for (const auto& record : swarm::services::kImagePins.List(reader))
    std::ranges::for_each(record.value.pins(), add);
  (void)reader.ForEach<pb::Resource>(
      By::OfKind(swarm::services::kReleaseKind), [&add](const pb::Resource& record) {
        api::Release release;
        if (!record.payload().UnpackTo(&release)) return;
        for (const auto& [name, service] : release.services())
          add(swarm::services::PinOfReleasedImage(service.image_digest()));
      });
  return out;
}

void OrderEnginePrune(const std::string& node, const std::set<std::string>& kept,
                      Removal* removal) {
  api::ImageOrder& order = removal->orders[node];
  if (!order.has_prune()) order.mutable_remove();
  order.mutable_engine_prune()->mutable_keep()->Assign(kept.begin(), kept.end());
}

// Returns the images that `text` selects by name, ID prefix or digest. Names are matched before
// IDs, because a name can look like an ID prefix.
Result<std::vector<api::Image>> Match(const std::vector<api::Image>& all, const std::string& text) {
  std::vector<api::Image> out;
  if (const auto name = images::FullName(text); name.ok()) {
    std::ranges::copy_if(all, std::back_inserter(out),
                         [&](const api::Image& image) { return NameMatches(*name, image); });
  }
  if (!out.empty()) return out;
  constexpr std::string_view kAlgorithm = "sha256:";
  constexpr std::size_t kShortestId = 4;
  const std::string id = text.starts_with(kAlgorithm) ? text : std::string(kAlgorithm) + text;
  for (const api::Image& image : all) {
    if (id.size() < kAlgorithm.size() + kShortestId) break;
    if (!image.id().starts_with(id) && image.digest() != id) continue;
    if (!out.empty() && out.front().id() != image.id() && image.digest() != id) {
      return Status(Code::kInvalidArgument, "the IDs of several images begin with " + text);
    }
    out.push_back(image);
  }
  if (!out.empty()) return out;
  return Status(Code::kNotFound,
                "image " + text + " not found; `swarmctl image ls` lists all images");
}

}  // namespace

std::vector<api::Image> ListAll(const Catalog& catalog, const Directory& directory) {
  std::map<std::pair<std::string, std::string>, api::Image> rows;
  for (const auto& [name, image] : catalog) rows[{name, image.digest()}] = image;
  for (const std::string& node : directory.Nodes()) {
    for (const api::Image& image : directory.ImagesOf(node)) {
      api::Image& row = rows.try_emplace({image.name(), image.digest()}, image).first->second;
      row.clear_loaded_here();
      row.add_nodes(node);
    }
  }
  std::vector<api::Image> out;
  out.reserve(rows.size());
  for (auto& [key, row] : rows) out.push_back(std::move(row));
  return out;
}

std::map<std::string, TaskPtr> ImagesOfTasks(const std::string& node, const Reader& reader) {
  std::map<std::string, TaskPtr> as_written;
  (void)reader.FindTasks(By::Node(node), [&](const TaskPtr& task) {
    if (task->status.state <= pb::RUNNING) as_written[task->spec->container().image()] = task;
    return true;
  });
  std::map<std::string, TaskPtr> out;
  for (const auto& [image, task] : as_written) {
    if (const auto name = images::FullName(image); name.ok()) out[*name] = task;
  }
  return out;
}

Result<Removal> PlanRemove(const api::RemoveImageRequest& request, const Catalog& catalog,
                           const Directory& directory, const Reader& reader) {
  SWARM_ASSIGN_OR_RETURN(const auto matches, Match(ListAll(catalog, directory), request.image()));
  // Unlike an image, a copy that a rollback needs cannot be pulled or built again.
  const ServicesByImage services =
      ImagesOfServices(reader, std::ranges::any_of(matches, IsCopyOfFiles));
  Removal out;
  for (const api::Image& image : matches) {
    const std::string* service = ServiceWith(services, image);
    if (service != nullptr && !request.force()) {
      return Status(Code::kFailedPrecondition,
                    "image " + request.image() + " is used by service " + *service +
                        "; remove or update that service first, or add --force");
    }
    if (IsInCatalog(catalog, image)) out.withdrawn.push_back(image.name());
    for (const std::string& node : image.nodes()) OrderRemoval(node, image, &out);
  }
  return out;
}

Removal PlanPrune(const api::PruneImagesRequest& request, const Catalog& catalog,
                  const Directory& directory, const Reader& reader) {
  const ServicesByImage services = ImagesOfServices(reader, true);
  Removal out;
  for (const auto& [name, image] : catalog) {
    if (request.all() && !IsCopyOfFiles(image) && ServiceWith(services, image) == nullptr)
      out.withdrawn.push_back(name);
  }
  for (const std::string& node : directory.Nodes()) {
    // A worker does not know the services, and may have the only copy of an image that was loaded
    // on it.
    const bool has_only_copy =
        request.all() &&
        std::ranges::any_of(directory.ImagesOf(node), [&](const api::Image& image) {
          return image.loaded_here() && ServiceWith(services, image) != nullptr;
        });
    if (!directory.managers().contains(node) && !has_only_copy) {
      *out.orders[node].mutable_prune() = request;
      continue;
    }
    // Managers, and workers with such a copy, also keep the images that other nodes' tasks may
    // need.
    const auto tasks = ImagesOfTasks(node, reader);
    for (const api::Image& image : directory.ImagesOf(node)) {
      const bool needed = IsCopyOfFiles(image) || ServiceWith(services, image) != nullptr ||
                          (image.loaded() && !image.name().empty() && !request.all()) ||
                          std::ranges::any_of(tasks, [&](const auto& task) {
                            return NameMatches(task.first, image);
                          });
      if (!needed) OrderRemoval(node, image, &out);
    }
  }
  const std::set<std::string> kept = KeptInEngines(services, reader);
  for (const std::string& node : directory.Nodes()) {
    if (directory.HasEngine(node)) OrderEnginePrune(node, kept, &out);
  }
  return out;
}

Removal PlanEnginePrune(const std::vector<std::string>& nodes, const Reader& reader) {
  const std::set<std::string> kept = KeptInEngines(ImagesOfServices(reader, true), reader);
  Removal out;
  for (const std::string& node : nodes) OrderEnginePrune(node, kept, &out);
  return out;
}

Removal PlanUnusedCopies(const Catalog& catalog, const Directory& directory, const Reader& reader,
                         std::set<std::string>* unused) {
  std::vector<api::Image> copies = ListAll(catalog, directory);
  std::erase_if(copies, [](const api::Image& image) { return !IsCopyOfFiles(image); });
  const std::set<std::string> before = std::exchange(*unused, {});
  Removal out;
  if (copies.empty()) return out;
  const ServicesByImage services = ImagesOfServices(reader, true);
  for (const api::Image& image : copies) {
    if (ServiceWith(services, image) != nullptr) continue;
    unused->insert(image.digest());
    if (!before.contains(image.digest())) continue;
    if (IsInCatalog(catalog, image)) out.withdrawn.push_back(image.name());
    for (const std::string& node : image.nodes()) OrderRemoval(node, image, &out);
  }
  return out;
}

Removal PlanOldestTag(const Catalog& catalog, const Directory& directory, const Reader& reader) {
  const ServicesByImage services = ImagesOfServices(reader, true);
  std::vector<api::Image> all = ListAll(catalog, directory);
  std::ranges::sort(all, std::greater(),
                    [](const api::Image& image) { return ToWallTime(image.named_at()); });
  std::set<std::string> superseded;
  std::set<std::string_view> seen_series;
  const api::Image* oldest = nullptr;
  for (const api::Image& image : all) {
    if (!IsInCatalog(catalog, image) || IsCopyOfFiles(image)) continue;
    const std::string repository = image.name().substr(0, image.name().rfind(':'));
    const std::string_view series = BuildSeriesOf(image.name());
    const bool is_newest_build = !series.empty() && seen_series.insert(series).second;
    if (ServiceWith(services, image) != nullptr) {
      superseded.insert(repository);
    } else if (superseded.contains(repository) && !is_newest_build) {
      oldest = &image;
    }
  }
  Removal out;
  if (oldest == nullptr) return out;
  out.withdrawn.push_back(oldest->name());
  for (const std::string& node : oldest->nodes()) OrderRemoval(node, *oldest, &out);
  return out;
}

}  // namespace swarm::image_sharing
