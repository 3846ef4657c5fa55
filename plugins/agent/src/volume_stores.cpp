#include "volume_stores.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "swarm/bind.h"
#include "volumes/delegating_store.h"

namespace swarm::agent {
namespace {

constexpr std::size_t kLargestVolumeBytes = std::size_t{64} * 1024;

bool NamesSecret(const std::string& key) {
  constexpr const char* kWords[] = {"pass", "secret", "token", "key"};
  const std::string lower = base::ToLower(key);
  return std::ranges::any_of(kWords, [&](const char* word) { return lower.contains(word); });
}

// Removes the password from options such as "user=a,password=b" and "//a:b@server/share".
std::string WithoutPasswords(std::string value) {
  const std::size_t user = value.find("//");
  const std::size_t colon = value.find(':', user);
  const std::size_t host = value.rfind('@');
  if (host != std::string::npos && colon < host && value.find('=') > user) {
    value.erase(colon, host - colon);
  }
  std::vector<std::string> kept;
  const std::vector<std::string> parts = base::Split(value, ',');
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const std::size_t equals = parts[i].find('=');
    if (equals == std::string::npos || !NamesSecret(parts[i].substr(0, equals))) {
      kept.push_back(parts[i]);
      continue;
    }
    // CIFS escapes a comma in a password by doubling it.
    while (i + 1 < parts.size() && parts[i + 1].empty()) i += 2;
  }
  return base::Join(kept, ",");
}

}  // namespace

VolumeStores VolumeStoresOf(const Executors& executors) {
  VolumeStores out;
  for (const auto& [name, executor] : executors) {
    if (auto* store = dynamic_cast<volumes::VolumeStore*>(executor)) out.push_back({name, store});
  }
  return out;
}

Result<bool> UsesNodeVolumes(const NamedStore& store) {
  const auto* delegating = dynamic_cast<const volumes::DelegatingStore*>(store.store);
  if (delegating == nullptr) return true;
  return delegating->UsesNodeVolumes();
}

Result<std::size_t> StoreForNewVolume(const VolumeStores& stores, const std::string& executor) {
  // The named executor may be missing, because a volume may come from a node with other executors.
  const auto named = std::ranges::find(stores, executor, &NamedStore::executor);
  if (named != stores.end()) {
    SWARM_ASSIGN_OR_RETURN(const bool uses, UsesNodeVolumes(*named));
    if (uses) return static_cast<std::size_t>(named - stores.begin());
    return Status(
        Code::kFailedPrecondition,
        "the executor " + executor +
            " would not read the volume, because its executable does not declare the field "
            "`volumes`; give the service another executor with the label swarm.executor");
  }
  Status none(Code::kUnimplemented, "no executor of the node has local volumes");
  for (std::size_t i = 0; i < stores.size(); ++i) {
    const Result<bool> uses = UsesNodeVolumes(stores[i]);
    if (uses.ok() && *uses) return i;
    if (!uses.ok()) none = uses.status();
  }
  return none;
}

void ListStores(const VolumeStores& stores, bool fresh_sizes, const std::weak_ptr<Loop>& loop,
                const std::weak_ptr<void>& owner, Function<void(VolumeLists)> done) {
  struct Gathering {
    VolumeLists lists;
    std::size_t missing;
    Function<void(VolumeLists)> done;
  };
  const auto all = std::make_shared<Gathering>(Gathering{
      VolumeLists(stores.size(), std::vector<NodeVolume>()), stores.size(), std::move(done)});
  for (std::size_t i = 0; i < stores.size(); ++i) {
    const auto listed = [all, i, name = stores[i].executor](Result<std::vector<NodeVolume>> list) {
      if (list.ok()) {
        for (NodeVolume& volume : *list) volume.set_executor(name);
      } else {
        list = list.status().WithContext("the executor " + name + " cannot list its volumes");
      }
      all->lists[i] = std::move(list);
      if (--all->missing == 0) all->done(std::move(all->lists));
    };
    stores[i].store->ListVolumes(fresh_sizes, Bind(loop, owner, listed));
  }
}

void ProbeVolumes(const VolumeStores& stores, std::vector<NodeVolume> volumes,
                  const std::weak_ptr<Loop>& loop, const std::weak_ptr<void>& owner,
                  Function<void(std::vector<NodeVolume>)> done) {
  // Probe volumes in use first and plain folders last: time may run out, and a folder may be on a
  // hung share.
  std::ranges::stable_sort(volumes, {}, [](const NodeVolume& volume) {
    return std::pair(!volume.in_use(), volume.kind() == NodeVolume::FOLDER);
  });
  std::vector<std::string> paths;
  paths.reserve(volumes.size());
  for (const NodeVolume& volume : volumes) paths.push_back(volume.path());
  auto probed = Bind(loop, owner,
                     [volumes = std::move(volumes), done = std::move(done)](
                         const std::vector<volumes::FolderProbe>& probes) mutable {
                       for (std::size_t i = 0; i < probes.size(); ++i) {
                         if (probes[i].state() != volumes::FolderProbe::UNKNOWN)
                           *volumes[i].mutable_probe() = probes[i];
                       }
                       done(std::move(volumes));
                     });
  const auto local = std::ranges::find_if(stores, [](const NamedStore& one) {
    const Result<bool> uses = UsesNodeVolumes(one);
    return one.store->IsOnThisMachine() && uses.ok() && *uses;
  });
  if (local == stores.end()) return probed(std::vector<volumes::FolderProbe>());
  local->store->ProbeFolders(paths, std::move(probed));
}

NodeVolume PreexistingFolder(const std::string& path) {
  NodeVolume folder;
  folder.set_kind(NodeVolume::FOLDER);
  folder.set_name(path);
  folder.set_path(path);
  folder.set_preexisting(true);
  return folder;
}

NodeVolume ForManagers(NodeVolume volume) {
  if (volume.kind() == NodeVolume::FOLDER) volume.clear_executor();
  for (auto& [key, value] : *volume.mutable_options()) {
    value = NamesSecret(key) ? "" : WithoutPasswords(value);
  }
  if (volume.ByteSizeLong() <= kLargestVolumeBytes) return volume;
  volume.set_warning("its labels and options have more than 64 KiB, and are not shown");
  volume.clear_labels();
  if (volume.ByteSizeLong() > kLargestVolumeBytes) {
    volume.clear_options();
    volume.clear_path();
  }
  return volume;
}

}  // namespace swarm::agent
