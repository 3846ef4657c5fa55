#include "tie_cache.h"

#include <algorithm>
#include <utility>

#include "model/service.h"

namespace swarm::local_volumes {

std::string TieKeyOf(const pb::Service& service) {
  const std::string stack = model::StackOf(service);
  const bool in_stack = !stack.empty() && ServiceName(service).starts_with(stack + "_") &&
                        !model::Of(service).IsOneOff();
  return in_stack ? stack : " " + service.id();
}

void TieCache::Connect(std::function<void(const std::string&)> ask) {
  const std::lock_guard lock(mutex_);
  ask_ = std::move(ask);
  entries_.clear();
  unwritten_.clear();
  deployments_.clear();
}

std::shared_ptr<const Ties> TieCache::Find(const pb::Service& service) {
  const std::string key = TieKeyOf(service);
  std::unique_lock lock(mutex_);
  if (!ask_) return std::make_shared<const Ties>();
  Entry& entry = entries_[key];
  entry.used = true;
  if (entry.ties) {
    const auto known = entry.ties->versions.find(service.id());
    if (known != entry.ties->versions.end() && known->second == service.spec_version().index())
      return entry.ties;
  }
  Ask(key, std::move(lock));
  return nullptr;
}

void TieCache::Put(const std::string& key, std::shared_ptr<const Ties> ties) {
  const std::lock_guard lock(mutex_);
  entries_[key] = {std::move(ties)};
}

void TieCache::Expire(const std::string& key) {
  std::unique_lock lock(mutex_);
  if (entries_[key].used) return Ask(key, std::move(lock));
  entries_.erase(key);
}

void TieCache::Ask(const std::string& key, std::unique_lock<std::mutex> lock) {
  if (std::exchange(entries_[key].asked, true)) return;
  const auto ask = ask_;
  lock.unlock();
  ask(key);
}

void TieCache::PutUnwritten(const std::string& node_id, UnwrittenVolumes volumes) {
  const std::lock_guard lock(mutex_);
  unwritten_.erase(node_id);
  if (!volumes.empty()) unwritten_.emplace(node_id, std::move(volumes));
}

std::optional<TieCache::Unwritten> TieCache::FindUnwritten(const Copy& copy) const {
  const std::lock_guard lock(mutex_);
  const auto node = unwritten_.find(copy.node_id());
  if (node == unwritten_.end() || !node->second.contains(NameOf(copy))) return std::nullopt;
  return node->second.at(NameOf(copy));
}

ServicePtr TieCache::PlannedDeployment::Find(const std::string& service_name) const {
  for (const ServicePtr& service : services) {
    if (ServiceName(*service) == service_name) return service;
  }
  return nullptr;
}

void TieCache::PutDeployment(PlannedDeployment deployment) {
  // Dropping an old deployment is safe. Its stack is then placed as if it came from Docker's
  // client, which announces no deployments.
  constexpr std::size_t kKeptDeployments = 32;
  const std::lock_guard lock(mutex_);
  std::erase_if(deployments_, [&deployment](const PlannedDeployment& old) {
    return old.stack == deployment.stack && (old.dry_run || !deployment.dry_run);
  });
  deployments_.push_front(std::move(deployment));
  if (deployments_.size() > kKeptDeployments) deployments_.pop_back();
}

TieCache::PlannedDeployment TieCache::DeploymentOf(const std::string& stack, bool dry_run) const {
  const std::lock_guard lock(mutex_);
  for (const PlannedDeployment& one : deployments_) {
    if (one.stack == stack && one.dry_run == dry_run) return one;
  }
  return {};
}

void TieCache::DropPlannedService(const std::string& service_name) {
  const std::lock_guard lock(mutex_);
  for (PlannedDeployment& one : deployments_) std::erase(one.services, one.Find(service_name));
}

}  // namespace swarm::local_volumes
