#include "manager/feed.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "output/words.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/watch.calls.h"

namespace swarm::ctl {
namespace {

// A manager that supports Watch sends its first message at once.
constexpr Duration kFirstMessageTimeout = std::chrono::seconds(5);

pb::WatchRequest RequestFor(const Feed::Options& options) {
  pb::WatchRequest out;
  out.set_include_old_object(options.service_id.empty());
  for (const std::string& kind : options.kinds) {
    auto* entry = out.add_entries();
    entry->set_kind(kind);
    entry->set_action(static_cast<pb::WatchActionKind>(
        pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
    if (options.service_id.empty()) continue;
    if (kind == "service") {
      entry->add_filters()->set_id(options.service_id);
    } else {
      entry->add_filters()->set_service_id(options.service_id);
    }
  }
  return out;
}

const std::string& IdOf(const pb::Object& object) {
  return WithObject(object, [](const auto& o) -> const std::string& { return o.id(); });
}

const pb::Meta& MetaOf(const pb::Object& object) {
  return WithObject(object, [](const auto& o) -> const pb::Meta& { return o.meta(); });
}

// Drops the fields that no reader uses, because there may be many tasks.
void DropUnusedFields(pb::Task* task) {
  task->clear_spec();
  task->clear_networks();
  task->clear_endpoint();
}
template <class Object>
void DropUnusedFields(Object*) {}

using Objects = std::vector<pb::Object>;

template <class Request, class Response, class Item>
Status Add(Client& client, UnaryMethod<Request, Response> method,
           google::protobuf::RepeatedPtrField<Item>* (Response::*items)(),
           Item* (pb::Object::*place)(), Objects* out) {
  auto response = client.Call(method, Request());
  if (!response.ok()) return response.status();
  for (Item& item : *((*response).*items)()) {
    DropUnusedFields(&item);
    (out->emplace_back().*place)()->Swap(&item);
  }
  return Status::Ok();
}

Status AddAll(Client& client, const std::string& kind, Objects* out) {
  using O = pb::Object;
  if (kind == "node") {
    return Add(client, pb::Control::kListNodes, &pb::ListNodesResponse::mutable_nodes,
               &O::mutable_node, out);
  }
  if (kind == "service") {
    return Add(client, pb::Control::kListServices, &pb::ListServicesResponse::mutable_services,
               &O::mutable_service, out);
  }
  if (kind == "task") {
    return Add(client, pb::Control::kListTasks, &pb::ListTasksResponse::mutable_tasks,
               &O::mutable_task, out);
  }
  if (kind == "network") {
    return Add(client, pb::Control::kListNetworks, &pb::ListNetworksResponse::mutable_networks,
               &O::mutable_network, out);
  }
  if (kind == "secret") {
    return Add(client, pb::Control::kListSecrets, &pb::ListSecretsResponse::mutable_secrets,
               &O::mutable_secret, out);
  }
  if (kind == "config") {
    return Add(client, pb::Control::kListConfigs, &pb::ListConfigsResponse::mutable_configs,
               &O::mutable_config, out);
  }
  if (kind == "volume") {
    return Add(client, pb::Control::kListVolumes, &pb::ListVolumesResponse::mutable_volumes,
               &O::mutable_volume, out);
  }
  return Add(client, pb::Control::kListClusters, &pb::ListClustersResponse::mutable_clusters,
             &O::mutable_cluster, out);
}

}  // namespace

Result<Feed::News> Feed::Take() {
  News out;
  if (!changes_ && !watch_unsupported_) SWARM_RETURN_IF_ERROR(Begin(&out));
  if (changes_) {
    SWARM_RETURN_IF_ERROR(Listen(&out));
  } else if (options_.service_id.empty()) {
    SWARM_RETURN_IF_ERROR(PollAndCompare(&out));
  }
  return out;
}

Status Feed::Begin(News* out) {
  // Replay past changes only on the first stream, not after a reconnect.
  const bool past = options_.past && !has_begun_;
  Metadata metadata;
  if (past) metadata.emplace("swarm-resume", "oldest");
  SWARM_ASSIGN_OR_RETURN(
      Answers answers, client_.Open(pb::Watch::kWatch, RequestFor(options_), std::move(metadata)));
  // Normally the stream begins with an empty message. If past changes were requested, they come
  // first, and the empty message marks their end.
  Result<std::optional<Payload>> first = std::optional<Payload>();
  if (answers.Wait(kFirstMessageTimeout)) first = answers.Next();
  // Unavailable does not mean unsupported: another manager may answer soon.
  if (first.status().code() == Code::kUnavailable) return first.status();
  watch_unsupported_ = !first.ok() || !*first;
  out->anew = true;
  if (watch_unsupported_) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto message, (*first)->As<pb::WatchMessage>());
  replaying_ = past;
  AddChanges(*message, out);
  if (options_.present) {
    SWARM_ASSIGN_OR_RETURN(Objects all, All());
    for (pb::Object& object : all) {
      Change& change = out->changes.emplace_back(Change{{}, now_()});
      change.event.set_action(pb::WATCH_ACTION_CREATE);
      change.event.mutable_object()->Swap(&object);
    }
  }
  has_begun_ = true;
  changes_.emplace(std::move(answers));
  return Status::Ok();
}

Status Feed::Listen(News* out) {
  // Block until all past changes have been read, but do not wait for new changes.
  while (replaying_ || changes_->Wait(Duration(0))) {
    const auto next = changes_->Next();
    if (!next.ok() || !*next) {
      // The manager is stopping, or this client was too slow. The next Take starts a new stream.
      changes_.reset();
      replaying_ = false;
      return Status::Ok();
    }
    SWARM_ASSIGN_OR_RETURN(const auto message, (*next)->As<pb::WatchMessage>());
    AddChanges(*message, out);
  }
  return Status::Ok();
}

void Feed::AddChanges(const pb::WatchMessage& message, News* out) {
  if (message.events().empty()) {
    replaying_ = false;
    known_.clear();
  }
  for (const auto& event : message.events()) {
    Change& change = out->changes.emplace_back(Change{event, now_()});
    const pb::Meta& meta = MetaOf(event.object());
    if (event.action() != pb::WATCH_ACTION_REMOVE && meta.has_updated_at()) {
      change.at = ToWallTime(meta.updated_at());
    }
    if (replaying_) CompleteReplayedChange(&change);
  }
}

// Completes a replayed change from earlier changes. The manager's log does not have an object's
// previous version, and has only the ID of a removed object.
void Feed::CompleteReplayedChange(Change* change) {
  pb::WatchMessage::Event& event = change->event;
  if (event.action() != pb::WATCH_ACTION_REMOVE) latest_ = std::max(latest_, change->at);
  change->at = latest_;
  const auto [before, is_new] = known_.try_emplace(IdOf(event.object()), event.object());
  if (!is_new) {
    *event.mutable_old_object() = std::move(before->second);
    before->second = event.object();
  }
  if (event.action() != pb::WATCH_ACTION_REMOVE) return;
  if (event.has_old_object()) *event.mutable_object() = event.old_object();
  known_.erase(before);
}

Status Feed::PollAndCompare(News* out) {
  SWARM_ASSIGN_OR_RETURN(Objects all, All());
  const bool is_baseline = !has_begun_ && !options_.present;
  has_begun_ = true;
  std::map<std::string, pb::Object> now;
  const auto add_change = [&](pb::WatchActionKind action, const pb::Object& object,
                              const pb::Object* before) {
    if (is_baseline) return;
    Change& change = out->changes.emplace_back(Change{{}, now_()});
    change.event.set_action(action);
    *change.event.mutable_object() = object;
    if (before) *change.event.mutable_old_object() = *before;
  };
  for (pb::Object& object : all) {
    const std::string id = IdOf(object);
    const auto before = known_.find(id);
    if (before == known_.end()) {
      add_change(pb::WATCH_ACTION_CREATE, object, nullptr);
    } else if (MetaOf(object).version().index() != MetaOf(before->second).version().index()) {
      add_change(pb::WATCH_ACTION_UPDATE, object, &before->second);
    }
    now[id] = std::move(object);
  }
  for (const auto& [id, object] : known_) {
    if (!now.contains(id)) add_change(pb::WATCH_ACTION_REMOVE, object, nullptr);
  }
  known_ = std::move(now);
  return Status::Ok();
}

Result<Objects> Feed::All() {
  Objects out;
  for (const std::string& kind : options_.kinds) {
    SWARM_RETURN_IF_ERROR(AddAll(client_, kind, &out));
  }
  return out;
}

}  // namespace swarm::ctl
