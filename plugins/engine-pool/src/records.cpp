#include "records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "swarm/bind.h"
#include "swarm/ids.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::engine_pool {
namespace {

constexpr Duration kAnswerTime = std::chrono::seconds(10);
constexpr Duration kAgain = std::chrono::seconds(5);
// Changes come in crowds, such as after a start.
constexpr Duration kCrowd = std::chrono::milliseconds(50);

bool HasLabels(const pb::Resource& record, const Ledger::Labels& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&record](const auto& label) {
    return LabelOf(record, label.first.c_str()) == label.second;
  });
}

}  // namespace

Records::Records(Parts parts, Changed changed)
    : parts_(std::move(parts)),
      changed_(std::move(changed)),
      hosts_(parts_.loop, parts_.manager, [this] { changed_(All(all_)); }) {}

void Records::Begin() { Watch(); }

template <class Response, class Request>
void Records::Call(const char* method, Request request, std::function<void(Status)> done) {
  CallOptions options;
  options.timeout = kAnswerTime;
  CallUnary<Response>(*parts_.manager, std::string("/docker.swarmkit.v1.Control/") + method,
                      std::move(options), std::move(request),
                      Bind(std::weak_ptr(parts_.loop), std::weak_ptr(alive_),
                           [done = std::move(done)](const auto& reply) { done(reply.status()); }));
}

void Records::Watch() {
  watch_again_.reset();
  pb::WatchRequest request;
  auto* entry = request.add_entries();
  entry->set_kind(kKind);
  entry->set_action(static_cast<pb::WatchActionKind>(
      pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
  watch_ = parts_.manager->Open("/docker.swarmkit.v1.Watch/Watch", {});
  watch_->Send(Payload::Of(std::move(request)), [](bool) {});
  watch_->CloseSend();
  Read();
}

// What has changed is of no interest: there are few, and a list cannot miss any.
void Records::Read() {
  watch_->Read(Bind(std::weak_ptr(parts_.loop), std::weak_ptr(alive_),
                    [this](const Result<std::optional<Payload>>& message) {
                      if (message.ok() && *message) {
                        ListSoon(kCrowd);
                        return Read();
                      }
                      watch_again_ = parts_.loop->After(kAgain, [this] { Watch(); });
                    }));
}

void Records::ListSoon(Duration delay) {
  if (list_again_) return;
  list_again_ = parts_.loop->After(delay, [this] {
    const auto fired = std::move(list_again_);
    List();
  });
}

void Records::List() {
  pb::ListResourcesRequest request;
  request.mutable_filters()->set_kind(kKind);
  CallOptions options;
  options.timeout = kAnswerTime;
  CallUnary<pb::ListResourcesResponse>(
      *parts_.manager, "/docker.swarmkit.v1.Control/ListResources", std::move(options),
      std::move(request),
      Bind(std::weak_ptr(parts_.loop), std::weak_ptr(alive_), [this](const auto& r) {
        if (!r.ok()) {  // such as without a leader
          return ListSoon(kAgain);
        }
        all_.clear();
        for (const pb::Resource& record : (*r)->resources()) {
          all_[record.annotations().name()] = record;
        }
        listed_ = true;
        OnList();
      }));
}

void Records::OnList() {
  if (!listed_) return;
  std::map<std::string, bool> hosts;
  for (const auto& [address, record] : all_) {
    const std::string host = LabelOf(record, kHost);
    if (!host.empty() && host != parts_.node_id)
      hosts[host] = LabelOf(record, kHostRole) == kWorker;
    for (const auto& [source, engines] : lists_) {
      const bool from_it = LabelOf(record, kSource) == SourceLabel(source);
      if (from_it && !engines.contains(address)) Remove(address);
    }
  }
  hosts_.Follow(hosts);
  changed_(all_);
}

std::string Records::SourceLabel(const std::string& source) const {
  return source + " of " + parts_.node_id;
}

void Records::Offer(const Lists& lists, bool) {
  const Lists before = std::exchange(lists_, lists);
  for (const auto& [source, engines] : lists_) {
    const auto known = before.find(source);
    for (const std::string& address : engines) {
      const Status trusted = CheckTrust(address, parts_.options.access);
      if (!trusted.ok()) {
        parts_.logger.Warn("an engine cannot be a node",
                           {{"list", source}, {"reason", trusted.message()}});
      } else if (known == before.end() || !known->second.contains(address)) {
        Add(address, {{kHost, parts_.node_id},
                      {kClaim, NewId(*parts_.random)},
                      {kSource, SourceLabel(source)}});
      }
    }
  }
  OnList();
}

void Records::Add(const std::string& address, const Labels& labels) {
  pb::CreateExtensionRequest kind;
  kind.mutable_annotations()->set_name(kKind);
  kind.set_description(kKindText);
  Call<pb::CreateExtensionResponse>(
      "CreateExtension", std::move(kind), [this, address, labels](const Status&) {
        // Whether there is the kind now shows here.
        pb::CreateResourceRequest record;
        record.set_kind(kKind);
        record.mutable_annotations()->set_name(address);
        record.mutable_annotations()->mutable_labels()->insert(labels.begin(), labels.end());
        Call<pb::CreateResourceResponse>(
            "CreateResource", std::move(record), [this, address, labels](const Status& status) {
              adding_.erase(address);
              if (status.ok() || status.code() == Code::kAlreadyExists) return;
              adding_[address] =
                  parts_.loop->After(kAgain, [this, address, labels] { Add(address, labels); });
            });
      });
}

void Records::Claim(const std::string& address) {
  Set(address, {{kHost, parts_.node_id}, {kClaim, NewId(*parts_.random)}, {kHostRole, ""}});
}

void Records::Set(const std::string& address, const Labels& labels) {
  const auto record = all_.find(address);
  if (record == all_.end() || HasLabels(record->second, labels)) return;
  pb::Resource changed = record->second;
  for (const auto& [name, value] : labels) SetLabel(name.c_str(), value, &changed);
  pb::UpdateResourceRequest update;
  update.set_resource_id(changed.id());
  *update.mutable_resource_version() = changed.meta().version();
  *update.mutable_annotations() = changed.annotations();
  // If it does not work, something has changed, and that brings the next list.
  Call<pb::UpdateResourceResponse>("UpdateResource", std::move(update), [](const Status&) {});
}

void Records::Remove(const std::string& address) {
  const auto record = all_.find(address);
  if (record == all_.end()) return;
  pb::RemoveResourceRequest remove;
  remove.set_resource_id(record->second.id());
  // If it does not work, the next list brings it again.
  Call<pb::RemoveResourceResponse>("RemoveResource", std::move(remove), [](const Status&) {});
}

void Records::RemoveNode(const std::string& node_id) {
  pb::RemoveNodeRequest remove;
  remove.set_node_id(node_id);
  remove.set_force(true);
  Call<pb::RemoveNodeResponse>("RemoveNode", std::move(remove), [this, node_id](const Status& s) {
    if (s.ok() || s.code() == Code::kNotFound) return;
    parts_.logger.Warn("the node of a removed engine is still there",
                       {{"node.id", node_id}, {"error", s.message()}});
  });
}

void Records::GetAccess(const std::string&, const std::string&, Answer<Access> done) {
  parts_.loop->Post(
      Bind(std::weak_ptr(alive_), [this, done = std::move(done)] { done(parts_.options.access); }));
}

// The token is asked for each time: it may have been rotated.
void Records::Admit(const Applicant& applicant, Answer<Admission> done) {
  CallOptions options;
  options.timeout = kAnswerTime;
  pb::ListClustersRequest clusters;
  clusters.mutable_filters()->add_names("default");
  CallUnary<pb::ListClustersResponse>(
      *parts_.manager, "/docker.swarmkit.v1.Control/ListClusters", options, std::move(clusters),
      Bind(std::weak_ptr(parts_.loop), std::weak_ptr(alive_),
           [node_id = applicant.node_id, done = std::move(done)](const auto& listed) {
             if (!listed.ok()) return done(listed.status());
             if ((*listed)->clusters().empty()) {
               return done(
                   Status(Code::kUnavailable, "this manager does not know its cluster yet"));
             }
             done(Admission{(*listed)->clusters(0).root_ca().join_tokens().worker(), node_id});
           }));
}

}  // namespace swarm::engine_pool
