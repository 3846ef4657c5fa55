#include "tie_resolver.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "claims.h"
#include "model/service.h"
#include "swarm/times.h"

namespace swarm::local_volumes {
namespace {

constexpr Duration kTiesTtl = std::chrono::seconds(3);
// The TTL grows with the number of nodes, because all nodes are probed again each time that the
// ties expire while a task waits.
constexpr Duration kTtlPerNode = std::chrono::milliseconds(30);
// Wait this long after a new service, because Docker's client creates a stack's services one by
// one, and does not say which is the last.
constexpr Duration kQuietPeriod = std::chrono::seconds(2);
constexpr Duration kLongestDelay = std::chrono::seconds(30);
constexpr Duration kDelayPoll = std::chrono::milliseconds(100);

std::vector<ServicePtr> ServicesOfKey(const Reader& store, const std::string& key) {
  if (!key.starts_with(' ')) return ServicesOfStack(store, key);
  if (ServicePtr service = store.Get<pb::Service>(key.substr(1))) return {std::move(service)};
  return {};
}

std::set<std::string> FoldersOf(const Reader& store, const std::vector<ServicePtr>& services) {
  std::set<std::string> out;
  for (const ServicePtr& service : services) {
    if (model::Of(*service).IsGlobal() || model::Of(*service).IsDisposable()) continue;
    for (const VolumeMount& mount : MountsOf(service)) {
      if (mount.is_folder()) out.insert(mount.name);
    }
    // The claimed copies supply the paths that a template gives the other slots.
    for (const Copy& copy : FindCopies(store, OfService(ServiceName(*service)))) {
      if (IsFolder(copy)) out.insert(NameOf(copy));
    }
  }
  return out;
}

// Returns the nodes with copies that no live service claims. Such data may have been deleted on
// purpose and must then not be expected, so these nodes are asked again.
std::set<std::string> NodesWithIdleData(const Reader& store,
                                        const std::vector<ServicePtr>& services) {
  std::set<std::string> out;
  for (const ServicePtr& service : services) {
    for (const Copy& copy : RelatedCopies(store, service)) {
      if (copy.state() == Copy::PRESENT && !HasLiveClaim(store, copy)) out.insert(copy.node_id());
    }
  }
  return out;
}

std::multimap<std::string, std::string> EndingWriters(const Reader& store) {
  std::multimap<std::string, std::string> out;
  (void)store.FindTasks(By::DesiredState(pb::REMOVE), [&](const TaskPtr& task) {
    if (!IsOnNode(*task) || !HasVolumeMounts(*task->spec)) return true;
    const ServicePtr service = store.Get<pb::Service>(task->service_id);
    if (service && HasTasks(service->spec())) return true;
    for (const VolumeMount& mount : MountsOf(*task, nullptr)) {
      if (mount.writable()) out.emplace(mount.name, task->id);
    }
    return true;
  });
  return out;
}

struct Resolution {
  void CountAnswer() {
    if (--awaited > 0) return;
    FindGroups(services, &ties);
    done(std::move(ties));
  }

  std::vector<ServicePtr> services;
  Function<void(Ties)> done;
  Ties ties{};
  std::size_t awaited = 1;
};

}  // namespace

TieResolver::TieResolver(ComponentContext& context, NodeCalls& calls, Inventory& inventory,
                         TieCache& cache)
    : context_(context), calls_(calls), inventory_(inventory), cache_(cache) {
  cache_.Connect(context_.Bind(
      [this](const std::string& key) { Begin(key, context_.SteadyNow() + kLongestDelay); }));
}

void TieResolver::Begin(const std::string& key, SteadyTime deadline) {
  const ViewPtr view = context_.Read();
  const std::vector<ServicePtr> stored = ServicesOfKey(*view, key);
  if (context_.SteadyNow() < deadline && ShouldDelay(key, stored))
    return After(key, kDelayPoll, [this, key, deadline] { Begin(key, deadline); });
  const TieCache::PlannedDeployment deployment = cache_.DeploymentOf(key, false);
  std::vector<ServicePtr> all = deployment.services;
  std::erase_if(all, [&](const ServicePtr& planned) {
    const ServicePtr written = FindService(*view, ServiceName(*planned));
    return written && written->meta().version().index() > deployment.index;
  });
  all.insert(all.end(), stored.begin(), stored.end());
  Resolve(std::move(all), NodesWithIdleData(*view, stored), [this, key, stored](Ties ties) {
    for (const ServicePtr& one : stored) ties.versions[one->id()] = one->spec_version().index();
    ties.ending = EndingWriters(*context_.Read());
    const auto asked = ties.probes.empty() ? 0 : std::ssize(ties.probes.begin()->second);
    cache_.Put(key, std::make_shared<const Ties>(std::move(ties)));
    After(key, kTiesTtl + asked * kTtlPerNode, [this, key] { cache_.Expire(key); });
  });
}

bool TieResolver::ShouldDelay(const std::string& key, const std::vector<ServicePtr>& stored) const {
  const ViewPtr view = context_.Read();
  const TieCache::PlannedDeployment deployment = cache_.DeploymentOf(key, false);
  // Wait for the nodes' lists if a volume has no record: after the restore of an older backup, only
  // the nodes know that the data exists.
  const bool awaits_list = inventory_.AwaitsList();
  return std::ranges::any_of(stored, [&](const ServicePtr& service) {
    const Duration age = context_.Now() - ToWallTime(service->meta().created_at());
    const bool is_new = std::chrono::abs(age) < kQuietPeriod;
    if (is_new && !key.starts_with(' ') && !deployment.Find(ServiceName(*service))) return true;
    return awaits_list && std::ranges::any_of(MountsOf(service), [&view](const VolumeMount& mount) {
             return mount.binds_to_node && FindCopies(*view, Named(mount.name), 1).empty();
           });
  });
}

void TieResolver::Resolve(std::vector<ServicePtr> services, const std::set<std::string>& to_list,
                          Function<void(Ties)> done) {
  const ViewPtr view = context_.Read();
  const std::set<std::string> folders = FoldersOf(*view, services);
  const auto all = std::make_shared<Resolution>(Resolution{std::move(services), std::move(done)});
  all->ties.asked_at = context_.Now();
  const auto nodes =
      folders.empty() ? std::vector<NodePtr>() : view->Find<pb::Node>(By::All()).value();
  for (const NodePtr& node : nodes) {
    if (!CanBeAsked(node.get())) continue;
    ++all->awaited;
    calls_.Ask(RequestForFolders(node->id(), NodeRequest::PROBE, folders),
               [all, id = node->id()](const Result<Listing>& listing) {
                 for (const NodeVolume& folder : listing.ok() ? *listing : Listing()) {
                   if (folder.has_probe() && folder.probe().state() != FolderProbe::TIMED_OUT)
                     all->ties.probes[folder.name()][id] = folder.probe();
                 }
                 all->CountAnswer();
               });
  }
  inventory_.Refresh(to_list, false, [all] { all->CountAnswer(); });
}

void TieResolver::After(const std::string& key, Duration delay, Function<void()> fn) {
  timers_[key] = context_.loop().After(delay, [this, key, fn = std::move(fn)]() mutable {
    const auto ended = timers_.extract(key);
    fn();
  });
}

}  // namespace swarm::local_volumes
