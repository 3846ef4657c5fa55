#include "added_images.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "access.h"
#include "json_read.h"
#include "registry/reference.h"

namespace swarm::executor_docker {
namespace {

using AddedImage = swarmd::v1::EngineReport::Tag;

constexpr int kMostAddedImages = 10'000;

// Spells a name in one way, because engines and the cluster abbreviate names differently.
std::string CanonicalImageName(const std::string& name) {
  const auto reference = registry::ParseReference(name);
  if (registry::IsDigest(name) || !reference.ok()) return name;
  return reference->FamiliarName() + (reference->digest.empty() ? ":" : "@") +
         reference->digest_or_tag();
}

struct ListedImage {
  std::set<std::string> names;  // with tags or digests
  bool has_tag = false;
  std::uint64_t own_bytes = 0;
};
using ListedImages = std::map<std::string, ListedImage>;  // by ID

// Shared sizes take the engine time to compute.
Async<Result<ListedImages>> ListEngineImages(Link& link, bool with_sizes) {
  engine::Request list = engine::Request::Get("/images/json");
  if (with_sizes) list.query.emplace_back("shared-size", "1");
  const engine::Reply reply = co_await link.Ask(std::move(list));
  if (!reply.ok()) co_return AccessFailure(reply);
  const auto rows = reply.Json();
  if (!rows.ok()) co_return rows.status();
  ListedImages out;
  for (const nlohmann::json& row : *rows) {
    ListedImage& image = out[Text(At(row, "Id"))];
    for (const char* key : {"RepoTags", "RepoDigests"}) {
      for (const std::string& name : Texts(At(row, key))) {
        if (name.starts_with("<none>")) continue;
        image.names.insert(CanonicalImageName(name));
        image.has_tag = image.has_tag || !name.contains('@');
      }
    }
    // Engines before API 1.42 do not know the shared size, and report -1.
    const std::int64_t shared = std::max<std::int64_t>(Number(At(row, "SharedSize")), 0);
    image.own_bytes =
        static_cast<std::uint64_t>(std::max<std::int64_t>(Number(At(row, "Size")) - shared, 0));
  }
  co_return out;
}

// Decides which of our images an order removes.
class RemovalChoice {
 public:
  explicit RemovalChoice(const swarmd::v1::ImageOrder& order) : prunes_(order.has_engine_prune()) {
    for (const std::string& name : order.remove().images()) named_.insert(CanonicalImageName(name));
    for (const std::string& name : order.engine_prune().keep())
      kept_.insert(CanonicalImageName(name));
  }

  // Returns the name or the ID to delete, or "" if the image stays.
  std::string TargetOf(const AddedImage& entry, const ListedImage& image) const {
    const auto is_kept = [this](const std::string& name) {
      return kept_.contains(name.substr(name.find('@') + 1));
    };
    if (kept_.contains(entry.id()) || std::ranges::any_of(image.names, is_kept)) return "";
    // With containerd's store, removing a name with a digest also removes the image's tags.
    if (image.has_tag && entry.name().contains('@')) return "";
    const bool has_our_name = image.names.contains(entry.name());
    if (!prunes_ && !(has_our_name && named_.contains(entry.name()))) return "";
    if (has_our_name) return entry.name();
    return image.has_tag ? "" : entry.id();
  }

 private:
  const bool prunes_;
  std::set<std::string> named_;
  std::set<std::string> kept_;
};

}  // namespace

AddedImages::AddedImages(Link& link, Runtime& runtime, Logger log, const std::string& state_dir)
    : link_(link),
      files_(runtime.files()),
      log_(std::move(log)),
      path_(state_dir + "/added-images"),
      disk_(runtime.NewLoop("docker-added", LoopKind::kBlocking)) {
  const auto saved = ReadFile(files_, path_);
  if (saved.ok() && !added_.ParseFromString(*saved)) {
    added_.Clear();
    log_.Notice("the record of the images in the engine is damaged, and is begun anew",
                {{"path", path_}});
  }
}

Async<std::optional<std::string>> AddedImages::IdOf(std::string name) {
  engine::Request ask = engine::Request::Get("/images/" + engine::Escape(name) + "/json");
  const engine::Reply found = co_await link_.Ask(std::move(ask));
  if (found.failure == engine::Failure::kNotFound) co_return std::string();
  if (!found.ok()) co_return std::nullopt;
  const auto described = found.Json();
  if (!described.ok()) co_return std::nullopt;
  co_return Text(At(*described, "Id"));
}

Async<std::optional<AddedImages::Before>> AddedImages::LookBefore(std::string name) {
  const std::optional<std::string> id = co_await IdOf(std::move(name));
  const Result<ListedImages> listed = co_await ListEngineImages(link_, false);
  if (!id || !listed.ok()) co_return std::nullopt;
  Before out{*id, {}};
  for (const auto& [listed_id, image] : *listed) out.users_ids.insert(listed_id);
  for (const AddedImage& entry : added_.tags()) out.users_ids.erase(entry.id());
  co_return out;
}

Async<bool> AddedImages::Note(std::string name, Before before) {
  const std::optional<std::string> id = co_await IdOf(name);
  if (!id || id->empty() || id == before.id || before.users_ids.contains(*id)) co_return false;
  const auto has = [this](const std::string& its_name, const std::string& its_id) {
    return std::ranges::any_of(added_.tags(), [&](const AddedImage& entry) {
      return entry.name() == its_name && entry.id() == its_id;
    });
  };
  name = CanonicalImageName(name);
  if (!before.id.empty() && !has(name, before.id)) name.clear();
  if (has(name, *id)) co_return true;
  if (added_.tags_size() >= kMostAddedImages) added_.mutable_tags()->DeleteSubrange(0, 1);
  AddedImage& entry = *added_.add_tags();
  entry.set_name(std::move(name));
  entry.set_id(*id);
  Save();
  co_return true;
}

Async<Result<swarmd::v1::RemoveImagesResponse>> AddedImages::Remove(swarmd::v1::ImageOrder order) {
  swarmd::v1::RemoveImagesResponse out;
  const swarmd::v1::EngineReport entries = added_;
  if (entries.tags().empty()) co_return out;
  const RemovalChoice choice(order);
  SWARM_CO_ASSIGN_OR_RETURN(ListedImages listed, co_await ListEngineImages(link_, true));
  for (const AddedImage& entry : entries.tags()) {
    const auto image = listed.find(entry.id());
    if (image == listed.end()) {
      Forget(entry);
      continue;
    }
    const std::string target = choice.TargetOf(entry, image->second);
    if (target.empty()) continue;
    const std::uint64_t bytes = image->second.own_bytes;
    // Without `force`, the engine keeps an image that a container has, even a stopped one.
    engine::Request remove = engine::Request::Delete("/images/" + engine::Escape(target));
    const engine::Reply reply = co_await link_.Ask(std::move(remove));
    if (!reply.ok()) continue;
    Forget(entry);
    if (target != entry.id()) out.add_names(target);
    // The removal changes which layers the other images share.
    SWARM_CO_ASSIGN_OR_RETURN(listed, co_await ListEngineImages(link_, true));
    if (listed.contains(entry.id())) continue;
    out.add_ids(entry.id());
    out.set_freed_bytes(out.freed_bytes() + bytes);
  }
  co_return out;
}

void AddedImages::Forget(const AddedImage& entry) {
  auto& all = *added_.mutable_tags();
  const auto found = std::ranges::find_if(all, [&entry](const AddedImage& other) {
    return other.name() == entry.name() && other.id() == entry.id();
  });
  if (found == all.end()) return;
  all.erase(found);
  Save();
}

void AddedImages::Save() {
  disk_->Post([this, bytes = added_.SerializeAsString()] {
    (void)files_.CreateDirectory(path_.substr(0, path_.rfind('/')), 0700);
    const Status saved = WriteFileAtomically(files_, path_, bytes, 0600);
    if (saved.ok()) return;
    log_.Warn("cannot save the record of the images in the engine",
              {{"path", path_}, {"error", saved.message()}});
  });
}

}  // namespace swarm::executor_docker
