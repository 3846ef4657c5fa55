#include "coverage.h"

#include <algorithm>
#include <numeric>
#include "access/volume_owner.h"
#include "conditions/node_report.h"
#include "last_policy.h"
#include "model/service.h"
#include "service/release_records.h"
#include "swarm/times.h"
#include "volumes/stored_copies.h"
#include "volumes/writers.h"

namespace swarm::backup {
namespace {

using api::LocalVolume;
using ItemsByName = std::map<std::string, std::map<std::string, Item>>;  // by name, then by node

constexpr Duration kFirstRetry = std::chrono::minutes(5);
// A backup is overdue once it is late by its schedule's period or by this time, whichever is
// shorter.
constexpr Duration kLongestDelay = std::chrono::hours(3);

constexpr const char* kReadOnlyReason =
    "it is a read-only folder or a single file of the machine; save it by other means";
constexpr const char* kNoHostAccessReason =
    "only tasks see its files; add the label swarm.backup.dump";

// Returns whether the copy is a read-only folder or a single file of the machine. No slot claims
// such a path.
bool IsOnlyRead(const LocalVolume& copy) {
  return copy.volume().preexisting() && copy.claims().empty();
}

// Adds the paths in a Compose project's folder that tasks only read. They have no record in the
// store, so they are taken from the service's labels.
void AddProjectPaths(const Reader& store, const ServicePtr& service, ItemsByName* items) {
  const model::Service user = model::Of(*service);
  for (const auto& [node_id, path] : user.ProjectPaths()) {
    const auto binds_path = [&path](const model::Mount& mount) {
      return mount.Is(model::Mount::Kind::kFolder) && mount.HoldsData() && mount.source() == path;
    };
    // The label alone is not trusted: any deployer can write it, but cannot add the bind mount.
    if (std::ranges::none_of(user.Mounts(), binds_path)) continue;
    const bool has_record = std::ranges::any_of(
        volumes::StoredCopies(store, path),
        [&node_id](const auto& copy) { return copy.node_id() == node_id && !IsOnlyRead(copy); });
    if (has_record) continue;
    const auto node = store.Get<pb::Node>(node_id);
    Item& item = (*items)[path][node_id];
    item.copy.Clear();
    item.copy.mutable_volume()->set_name(path);
    item.copy.mutable_volume()->set_kind(api::NodeVolume::FOLDER);
    item.copy.set_node_id(node_id);
    item.copy.set_hostname(node ? node->description().hostname() : node_id);
    item.copy.set_stack(model::StackOf(*service));
    item.created_at = ToWallTime(service->meta().created_at());
  }
}

void AddUser(const ServicePtr& service, bool writes, Item* item) {
  const std::string& name = service->spec().annotations().name();
  item->users[name] = service;
  if (writes) item->writers[name] = service;
}

// Builds the item for a mount of which no node has a copy.
Item UnreportedItem(const pb::Service& service, const model::Mount& mount) {
  Item item;
  item.copy.mutable_volume()->set_name(mount.source());
  item.copy.set_stack(model::StackOf(service));
  const bool is_bind = mount.Is(model::Mount::Kind::kFolder);
  if (mount.Is(model::Mount::Kind::kCluster)) {
    item.not_covered = "it is a cluster volume; use its storage's snapshots";
  } else if (is_bind && !mount.HoldsData()) {
    item.not_covered = "it is a part of the system, and holds no data";
    item.has_data = false;
  } else if (is_bind && !mount.writable()) {
    item.not_covered = kReadOnlyReason;
  } else if (!model::IsOnLocalDisk(mount.driver(), mount.driver_options())) {
    item.not_covered = kNoHostAccessReason;
  } else {
    item.not_covered = "no node has reported it yet";
    item.has_data = is_bind;
  }
  return item;
}

ItemsByName StoredItems(const Reader& store) {
  ItemsByName items;
  const auto records = store.Find<pb::Resource>(By::OfKind(volumes::kCopyKind));
  for (const auto& record : *records) {
    Item item;
    if (!record->payload().UnpackTo(&item.copy) || item.copy.state() == LocalVolume::SET_ASIDE ||
        IsScratch(item.name()))
      continue;
    item.copy.set_stack(access::StackWithRights(
        store, item.name(), access::OwningStack(store, item.name(), item.copy.stack())));
    item.created_at = ToWallTime(record->meta().created_at());
    items[item.name()][item.copy.node_id()] = item;
  }
  auto services = store.Find<pb::Service>(By::All()).value();
  std::erase_if(services, [](const ServicePtr& service) {
    return IsScratch(service->spec().annotations().name()) || model::Of(*service).IsOneOff();
  });
  for (const ServicePtr& service : services) AddProjectPaths(store, service, &items);
  std::map<std::string, ServicePtr> by_name;
  for (const ServicePtr& service : services) {
    by_name[service->spec().annotations().name()] = service;
    for (const model::Mount& mount : model::Of(*service).Mounts()) {
      // Skip anonymous volumes and templates, whose copies have other names.
      if (mount.source().empty() || mount.templated()) continue;
      auto& copies = items[mount.source()];
      if (copies.empty()) copies[""] = UnreportedItem(*service, mount);
      for (auto& [node, item] : copies) AddUser(service, mount.writable(), &item);
    }
  }
  // The VOLUMEs of images and the volumes with templated names are known only from claims.
  for (auto& [name, copies] : items) {
    for (auto& [node, item] : copies) {
      for (const LocalVolume::Claim& claim : item.copy.claims()) {
        const ServicePtr& service = by_name[claim.service()];
        if (!service || item.users.contains(claim.service())) continue;
        if (item.copy.volume().has_slot() ||
            std::ranges::any_of(model::Of(*service).Mounts(), &model::Mount::templated))
          AddUser(service, true, &item);
      }
    }
  }
  return items;
}

std::string WhyUnreachable(const Reader& store, const api::BackupSettings& settings,
                           const Item& item, bool asked_for) {
  const api::NodeVolume& volume = item.copy.volume();
  const auto node = store.Get<pb::Node>(item.copy.node_id());
  if (item.dumper) return "";
  if (node && !conditions::Has(node->description(), conditions::Ability::kServesVolumes))
    return "its node gives no access to its volumes";
  if (node && node->role() == pb::MANAGER && ContainsRepository(volume, settings))
    return "it contains the backup repository; move the repository, and run `swarmctl backup "
           "enable` with the new path";
  if (item.status.is_file()) return "it is a single file; mount its folder instead";
  if (!model::IsOnLocalDisk(volume.driver(), volume.options()) ||
      (item.copy.state() == LocalVolume::PRESENT && volume.path().empty()))
    return kNoHostAccessReason;
  // Leave out folders that are only read: a restore must not replace a folder such as
  // /etc/ssl/certs.
  if (IsOnlyRead(item.copy)) return kReadOnlyReason;
  if (volume.preexisting() && !asked_for)
    return "it is a folder of the machine; add the label swarm.backup=true";
  if (volume.executor() == "docker" && item.users.empty() && item.copy.stack().empty() &&
      item.copy.claims().empty())
    return "no service has used this volume of a Docker Engine";
  return "";
}

void SetTimes(const api::BackupSettings& settings, WallTime now, Item* item) {
  std::vector<cron::Expression> schedules;
  for (const std::string& text : item->schedules) {
    if (const auto schedule = cron::Expression::Parse(text); schedule.ok())
      schedules.push_back(*schedule);
  }
  const auto next = [&, zone = ZoneOf(settings)](WallTime after) {
    WallTime first = after + std::chrono::years(10);
    for (const cron::Expression& schedule : schedules) {
      if (const auto time = schedule.Next(std::chrono::floor<std::chrono::seconds>(after), zone))
        first = std::min<WallTime>(first, *time);
    }
    return first;
  };
  const api::BackupStatus::Attempts& saved = item->status.saved();
  const WallTime last = saved.has_good_at()
                            ? ToWallTime(saved.good_at())
                            : std::max(item->created_at, ToWallTime(settings.enabled_at()));
  // If the last backup lies in the future, the clock was ahead when it was made. The next backup is
  // then due at once.
  const WallTime due = last > now + std::chrono::hours(1) ? now - kLongestDelay : next(last);
  item->next_at = due;
  item->overdue_at = std::min(next(due), due + kLongestDelay);
  // An attempt may pause tasks, so the wait doubles after each failure.
  const WallTime failed = ToWallTime(saved.failed_at());
  if (failed >= due && failed <= now)
    item->next_at = std::min(next(failed), failed + std::max(kFirstRetry, failed - due));
}

// A dump can replace a volume only if a single service writes to it, because a dump has the data of
// one task.
// A stopped service can run no command, so its files are saved.
bool MayBeDumped(const Item& item) {
  if (item.writers.size() != 1 || item.copy.node_id().empty()) return false;
  const pb::Service& service = *item.writers.begin()->second;
  const Policy policy = PolicyOf(service.spec());
  return !policy.dump.empty() && policy.enabled.value_or(!model::Of(service).IsDisposable()) &&
         !model::Of(service).IsStopped() && service.spec().replicated().replicas() <= 1 &&
         model::StackOf(service) == item.copy.stack();
}

// Decides which volumes are saved as a dump instead of as files: the volume that the label
// swarm.backup.dump-path names, or else the service's only volume, or else its volumes with a
// database. If no volume qualifies, the dump is saved in addition to the files.
void ChooseDumps(Items* all) {
  std::map<std::pair<ServicePtr, std::string>, std::vector<Item*>> written;
  // How many volumes each service writes on each node, including those that others write too.
  std::map<std::pair<ServicePtr, std::string>, int> counts;
  for (Item& item : *all) {
    for (const auto& [name, service] : item.writers) ++counts[{service, item.copy.node_id()}];
    if (MayBeDumped(item))
      written[{item.writers.begin()->second, item.copy.node_id()}].push_back(&item);
  }
  Items extra;
  for (const auto& [place, items] : written) {
    const ServicePtr& service = place.first;
    const std::string path = PolicyOf(service->spec()).dump_path;
    for (Item* item : items) {
      const auto is_named = [&](const model::Mount& mount) {
        return mount.target() == path && Mounts(mount, *item);
      };
      if (path.empty() ? counts[place] == 1 || item->copy.volume().probe().database()
                       : std::ranges::any_of(model::Of(*service).Mounts(), is_named))
        item->dumper = service;
    }
    if (std::ranges::any_of(items, [](const Item* item) { return item->dumper != nullptr; }))
      continue;
    Item& dump = extra.emplace_back(*items.front());
    dump.copy.clear_volume();
    dump.copy.clear_origins();
    dump.copy.mutable_volume()->set_name(service->spec().annotations().name() + ".dump");
    dump.dumper = service;
    dump.is_extra_dump = true;
  }
  all->insert(all->end(), extra.begin(), extra.end());
}

// Returns the specs whose labels decide the item's policy: those of its writers, or else those of
// its readers. The policy of the volume's own stack always counts too, so another stack can ask for
// more backups but not for fewer.
std::vector<pb::ServiceSpec> PolicySpecsOf(const Reader& store, const Item& item) {
  const auto is_own = [&item](const auto& user) {
    return model::StackOf(*user.second) == item.copy.stack();
  };
  const bool has_own_writer = std::ranges::any_of(item.writers, is_own);
  std::vector<pb::ServiceSpec> specs;
  for (const auto& user : item.users) {
    if (item.writers.empty() || item.writers.contains(user.first) ||
        (is_own(user) && !has_own_writer))
      specs.push_back(user.second->spec());
  }
  const bool has_owner = item.users.empty() || !item.copy.stack().empty();
  if (has_owner && std::ranges::none_of(item.users, is_own))
    specs.push_back(LastPolicyOf(store, item.name()));
  return specs;
}

// If the services' policies differ, the item gets everything that any of them asks for.
void ApplyPolicies(const Reader& store, const api::BackupSettings& settings, WallTime now,
                   Item* item) {
  item->status = StatusOf(store, item->name(), item->copy.node_id());
  std::vector<Policy> policies;
  item->disposable = true;
  for (const pb::ServiceSpec& spec : PolicySpecsOf(store, *item)) {
    const bool disposable = model::Of(spec).IsDisposable();
    item->disposable = item->disposable && disposable;
    Policy policy = PolicyOf(spec);
    if (policy.enabled.value_or(!disposable)) policies.push_back(std::move(policy));
  }
  if (policies.empty()) {
    item->not_covered =
        item->disposable ? "it is disposable" : "the label swarm.backup=false leaves it out";
  } else if (!item->copy.node_id().empty()) {
    item->not_covered =
        WhyUnreachable(store, settings, *item,
                       std::ranges::count(policies, std::optional(true), &Policy::enabled) > 0);
  }
  if (!item->not_covered.empty()) return;
  const auto usual_keep = Retention::Parse(settings.keep());
  for (const Policy& policy : policies) {
    item->schedules.insert(policy.schedule.empty() ? settings.schedule() : policy.schedule);
    if (policy.keep || usual_keep.ok()) item->keep.Add(policy.keep ? *policy.keep : *usual_keep);
  }
  SetTimes(settings, now, item);
}

// Items that share any key are in the same group.
std::vector<std::string> GroupKeysOf(const Item& item) {
  if (item.dumper) return {item.copy.node_id() + " dump " + item.dumper->id()};
  std::vector<std::string> keys;
  for (const auto& [name, service] : item.writers.empty() ? item.users : item.writers)
    keys.push_back(item.copy.node_id() + " " + name);
  return keys;
}

}  // namespace

bool IsScratch(const std::string& name) {
  constexpr std::size_t kIdLength = 25;
  return name.starts_with(kScratchPrefix) &&
         name.substr(0, name.find('.')).size() == kScratchPrefix.size() + kIdLength &&
         !name.contains('_');
}

bool Item::IsClaimed() const {
  return std::ranges::any_of(copy.claims(),
                             [](const auto& claim) { return !claim.slots().empty(); });
}

std::string Item::Describe() const {
  if (is_state()) return "the cluster's state";
  return (is_extra_dump ? name() : volumes::DescribeData(name())) +
         (copy.node_id().empty() ? "" : " on node " + copy.hostname());
}

cron::Zone ZoneOf(const api::BackupSettings& settings) {
  const auto zone = cron::Zone::Find(settings.zone());
  return zone.ok() ? *zone : cron::Zone();
}

std::int64_t LastReleaseMs(const Reader& store, const std::string& stack) {
  WallTime last;
  for (const auto& release : services::kReleases.List(store, services::ReleaseKeyPrefix(stack)))
    last = std::max<WallTime>(last, ToWallTime(release.value.created_at()));
  return last.time_since_epoch() / std::chrono::milliseconds(1);
}

bool IsReady(const Reader& store, const std::string& node_id) {
  const auto node = store.Get<pb::Node>(node_id);
  return node && node->status().state() == pb::NodeStatus::READY;
}

Items CoverageOf(const Reader& store, const api::BackupSettings& settings, WallTime now) {
  Items all;
  for (auto& [name, copies] : StoredItems(store)) {
    for (auto& [node, item] : copies)
      all.emplace_back(std::move(item)).only_copy = copies.size() == 1;
  }
  ChooseDumps(&all);
  all.emplace_back().copy.mutable_volume()->set_name(kStateName);
  for (Item& item : all) ApplyPolicies(store, settings, now, &item);
  return all;
}

std::vector<Items> GroupsOf(const Items& items) {
  std::vector<std::size_t> parents(items.size());
  std::iota(parents.begin(), parents.end(), 0);
  const auto root = [&parents](std::size_t at) {
    while (parents[at] != at) at = parents[at];
    return at;
  };
  std::map<std::string, std::size_t> first_with_key;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!items[i].not_covered.empty()) continue;
    for (const std::string& key : GroupKeysOf(items[i]))
      parents[root(i)] = root(first_with_key.try_emplace(key, i).first->second);
  }
  std::vector<Items> groups(items.size());
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (items[i].not_covered.empty()) groups[root(i)].push_back(items[i]);
  }
  std::erase_if(groups, [](const Items& group) { return group.empty(); });
  return groups;
}

bool Mounts(const model::Mount& mount, const Item& item) {
  if (item.copy.volume().has_slot()) return mount.target() == item.copy.volume().slot().target();
  const std::string source = mount.source();
  const std::size_t placeholder = source.find("{{");
  if (placeholder == std::string::npos) return source == item.name();
  return item.name().starts_with(source.substr(0, placeholder)) &&
         item.name().ends_with(source.substr(source.rfind('}') + 1));
}

bool ContainsRepository(const api::NodeVolume& volume, const api::BackupSettings& settings) {
  const std::string& address = settings.repository().address();
  const std::string& folder = volume.name().starts_with('/') ? volume.name() : volume.path();
  return address.starts_with('/') && !folder.empty() &&
         model::IsWithin(model::CleanPath(address), model::CleanPath(folder));
}

bool MatchesRequest(const Item& item, const api::BackupRequest& request) {
  const auto fits = [](const std::string& wanted, const std::string& value) {
    return wanted.empty() || wanted == value;
  };
  return fits(request.name(), item.name()) && fits(request.stack(), item.copy.stack()) &&
         (fits(request.node(), item.copy.node_id()) || request.node() == item.copy.hostname());
}

}  // namespace swarm::backup
