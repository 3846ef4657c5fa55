#include "manager_registry.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/cluster_name.h"
#include "swarm/bind.h"
#include "swarm/ids.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/watch.calls.h"

namespace swarm::engine_pool {
namespace {

constexpr Duration kControlCallTimeout = std::chrono::seconds(10);
constexpr Duration kControlRetryDelay = std::chrono::seconds(5);
// The delay before the engines are listed again. Changes come in bursts, such as after a start, and
// one listing covers a whole burst.
constexpr Duration kDebounce = std::chrono::milliseconds(50);

bool HasLabels(const pb::Resource& record, const EngineRegistry::Labels& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&record](const auto& label) {
    return LabelOf(record, label.first.c_str()) == label.second;
  });
}

}  // namespace

ManagerRegistry::ManagerRegistry(Dependencies dependencies, Changed changed)
    : dependencies_(std::move(dependencies)),
      changed_(std::move(changed)),
      hosts_(dependencies_.loop, dependencies_.manager, [this] { changed_(All(all_)); }) {}

void ManagerRegistry::Begin() { Watch(); }

template <class Request, class Response>
void ManagerRegistry::Call(UnaryMethod<Request, Response> method, Request request,
                           std::function<void(Status)> done) {
  CallOptions options;
  options.timeout = kControlCallTimeout;
  CallUnary(*dependencies_.manager, method, std::move(options), std::move(request),
            Bind(std::weak_ptr(dependencies_.loop), std::weak_ptr(alive_),
                 [done = std::move(done)](const auto& reply) { done(reply.status()); }));
}

void ManagerRegistry::Watch() {
  watch_again_.reset();
  pb::WatchRequest request;
  auto* entry = request.add_entries();
  entry->set_kind(kKind);
  entry->set_action(static_cast<pb::WatchActionKind>(
      pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
  watch_ = OpenStream(*dependencies_.manager, pb::Watch::kWatch, {}, std::move(request));
  Read();
}

// Each event only triggers a new listing. There are few engines, and a list cannot miss a change.
void ManagerRegistry::Read() {
  watch_.Read(
      Bind(std::weak_ptr(dependencies_.loop), std::weak_ptr(alive_), [this](const auto& message) {
        if (message.ok() && *message) {
          ListSoon(kDebounce);
          return Read();
        }
        watch_again_ = dependencies_.loop->After(kControlRetryDelay, [this] { Watch(); });
      }));
}

void ManagerRegistry::ListSoon(Duration delay) {
  if (list_again_) return;
  list_again_ = dependencies_.loop->After(delay, [this] {
    const auto fired = std::move(list_again_);
    List();
  });
}

void ManagerRegistry::List() {
  pb::ListResourcesRequest request;
  request.mutable_filters()->set_kind(kKind);
  CallOptions options;
  options.timeout = kControlCallTimeout;
  CallUnary(*dependencies_.manager, pb::Control::kListResources, std::move(options),
            std::move(request),
            Bind(std::weak_ptr(dependencies_.loop), std::weak_ptr(alive_),
                 [this, generation = generation_](const auto& r) {
                   if (!r.ok()) {  // for example, there is no leader
                     return ListSoon(kControlRetryDelay);
                   }
                   // Another list has arrived meanwhile, and this list may be older.
                   if (generation != generation_) return ListSoon(kDebounce);
                   ++generation_;
                   all_.clear();
                   for (const pb::Resource& record : (*r)->resources()) {
                     all_[record.annotations().name()] = record;
                   }
                   OnList();
                 }));
}

void ManagerRegistry::OnList() {
  if (generation_ == 0) return;
  std::map<std::string, bool> hosts;
  for (const auto& [address, record] : all_) {
    const std::string host = LabelOf(record, kHost);
    if (!host.empty() && host != dependencies_.node_id)
      hosts[host] = LabelOf(record, kHostRole) == kWorker;
    for (const auto& [source, engines] : lists_) {
      const bool from_it = LabelOf(record, kSource) == SourceLabel(source);
      if (from_it && !engines.contains(address)) Remove(address);
    }
  }
  hosts_.Follow(hosts);
  changed_(all_);
}

std::string ManagerRegistry::SourceLabel(const std::string& source) const {
  return source + " of " + dependencies_.node_id;
}

void ManagerRegistry::Offer(const Lists& lists, bool) {
  const Lists before = std::exchange(lists_, lists);
  for (const auto& [source, engines] : lists_) {
    const auto known = before.find(source);
    for (const std::string& address : engines) {
      const Status trusted = CheckTrust(address, dependencies_.options.access);
      if (!trusted.ok()) {
        dependencies_.logger.Warn("an engine cannot be a node",
                                  {{"list", source}, {"reason", trusted.message()}});
      } else if (known == before.end() || !known->second.contains(address)) {
        Add(address, {{kHost, dependencies_.node_id},
                      {kClaim, NewId(*dependencies_.random)},
                      {kSource, SourceLabel(source)}});
      }
    }
  }
  OnList();
}

void ManagerRegistry::Add(const std::string& address, const Labels& labels) {
  pb::CreateExtensionRequest kind;
  kind.mutable_annotations()->set_name(kKind);
  kind.set_description(kKindText);
  Call(pb::Control::kCreateExtension, std::move(kind), [this, address, labels](const Status&) {
    // Ignore the status: if the kind "engine" is still missing, CreateResource fails too.
    pb::CreateResourceRequest record;
    record.set_kind(kKind);
    record.mutable_annotations()->set_name(address);
    record.mutable_annotations()->mutable_labels()->insert(labels.begin(), labels.end());
    Call(pb::Control::kCreateResource, std::move(record),
         [this, address, labels](const Status& status) {
           adding_.erase(address);
           if (status.ok() || status.code() == Code::kAlreadyExists) return;
           adding_[address] = dependencies_.loop->After(
               kControlRetryDelay, [this, address, labels] { Add(address, labels); });
         });
  });
}

void ManagerRegistry::Claim(const std::string& address) {
  Set(address,
      {{kHost, dependencies_.node_id}, {kClaim, NewId(*dependencies_.random)}, {kHostRole, ""}});
}

void ManagerRegistry::Set(const std::string& address, const Labels& labels) {
  const auto record = all_.find(address);
  if (record == all_.end() || HasLabels(record->second, labels)) return;
  pb::Resource changed = record->second;
  for (const auto& [name, value] : labels) SetLabel(name.c_str(), value, &changed);
  pb::UpdateResourceRequest update;
  update.set_resource_id(changed.id());
  *update.mutable_resource_version() = changed.meta().version();
  *update.mutable_annotations() = changed.annotations();
  Call(pb::Control::kUpdateResource, std::move(update),
       [this](const Status& status) { ListAgainIfFailed(status); });
}

// Lists again after a failed write. A failed write causes no event, so nothing else would trigger
// the listing that retries it.
void ManagerRegistry::ListAgainIfFailed(const Status& written) {
  if (written.ok() || retry_) return;
  retry_ = dependencies_.loop->After(kControlRetryDelay, [this] {
    const auto fired = std::move(retry_);
    ListSoon(kDebounce);
  });
}

void ManagerRegistry::Remove(const std::string& address) {
  const auto record = all_.find(address);
  if (record == all_.end()) return;
  pb::RemoveResourceRequest remove;
  remove.set_resource_id(record->second.id());
  Call(pb::Control::kRemoveResource, std::move(remove),
       [this](const Status& status) { ListAgainIfFailed(status); });
}

void ManagerRegistry::RemoveNode(const std::string& node_id) {
  pb::RemoveNodeRequest remove;
  remove.set_node_id(node_id);
  remove.set_force(true);
  Call(pb::Control::kRemoveNode, std::move(remove), [this, node_id](const Status& s) {
    if (s.ok() || s.code() == Code::kNotFound) return;
    dependencies_.logger.Warn("the node of a removed engine is still there",
                              {{"node.id", node_id}, {"error", s.message()}});
  });
}

void ManagerRegistry::GetAccess(const std::string&, const std::string&, Answer<Access> done) {
  dependencies_.loop->Post(Bind(std::weak_ptr(alive_), [this, done = std::move(done)] {
    done(dependencies_.options.access);
  }));
}

// Fetches the join token each time, because it may have been rotated.
void ManagerRegistry::Admit(const JoinRequest& join, Answer<Admission> done) {
  CallOptions options;
  options.timeout = kControlCallTimeout;
  pb::ListClustersRequest clusters;
  clusters.mutable_filters()->add_names(base::kClusterName);
  CallUnary(
      *dependencies_.manager, pb::Control::kListClusters, options, std::move(clusters),
      Bind(std::weak_ptr(dependencies_.loop), std::weak_ptr(alive_),
           [node_id = join.node_id, done = std::move(done)](const auto& listed) {
             if (!listed.ok()) return done(listed.status());
             if ((*listed)->clusters().empty()) {
               return done(
                   Status(Code::kUnavailable, "this manager does not know its cluster yet"));
             }
             done(Admission{(*listed)->clusters(0).root_ca().join_tokens().worker(), node_id});
           }));
}

}  // namespace swarm::engine_pool
