#include "host_service.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "addresses.h"
#include "base/cluster_name.h"
#include "labels.h"
#include "swarm/batch.h"
#include "swarm/files.h"
#include "swarm/gateway.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/engine_hosts.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::engine_pool {
namespace {

using std::chrono::seconds;

constexpr Duration kTimeoutCheckInterval = seconds(1);
// A worker counts as unreachable after this long without a call. Its engines' nodes count as down
// only after fifteen seconds, and by then another host has taken them over.
constexpr Duration kWorkerTimeout = seconds(4);
constexpr Duration kUnclaimedTimeout = seconds(6);
constexpr Duration kCertificateTimeout = seconds(15);
// How long to wait for a worker to report that it has stopped a removed engine's tasks.
constexpr Duration kTaskStopTimeout = seconds(20);

// Returns a callback that replies with an empty Response, or with the error.
template <class Response>
auto Answer(UnaryReply reply) {
  return [reply = std::move(reply)](const Status& status) mutable {
    status.ok() ? reply(Payload::Of(Response())) : reply(status);
  };
}

Result<own::GetEngineAccessResponse> Read(const Access& access, bool remote, FileSystem& files) {
  own::GetEngineAccessResponse out;
  out.set_plain(access.plain);
  out.mutable_docker()->insert(access.docker.begin(), access.docker.end());
  if (!remote || !access.tls) return out;
  const auto read = [&files](const std::string& path, std::string* text) -> Status {
    if (path.empty()) return Status::Ok();
    SWARM_ASSIGN_OR_RETURN(*text, ReadFile(files, path));
    return Status::Ok();
  };
  SWARM_RETURN_IF_ERROR(read(access.tls->ca, out.mutable_tls_ca()));
  SWARM_RETURN_IF_ERROR(read(access.tls->cert, out.mutable_tls_cert()));
  SWARM_RETURN_IF_ERROR(read(access.tls->key, out.mutable_tls_key()));
  out.set_tls_name(access.tls->server_name);
  return out;
}

}  // namespace

Result<std::unique_ptr<Instance>> HostService::Create(InstanceContext& host) {
  SWARM_ASSIGN_OR_RETURN(const Options options, ReadOptions(host.settings()));
  return MakeComponent(host, {"engine-hosts", {Table::kResource, Table::kNode}},
                       [&host, access = options.access](ComponentContext& context) {
                         Gateway* gateway = FindGateway(host);
                         return std::make_unique<HostService>(
                             context, host, access,
                             gateway != nullptr ? gateway->OpenChannel() : nullptr);
                       });
}

HostService::HostService(ComponentContext& context, InstanceContext& host, Access access,
                         std::shared_ptr<Channel> manager)
    : context_(context),
      host_(host),
      access_(std::move(access)),
      manager_(std::move(manager)),
      files_(host.runtime().NewLoop("engine-access", LoopKind::kBlocking)),
      epoch_(context.NewId()),
      started_at_(context.SteadyNow()) {}

HostService::~HostService() {
  methods_.Clear();
  files_->Stop();
}

template <class Request, class Response>
void HostService::Serve(UnaryMethod<Request, Response> method,
                        void (HostService::*handle)(const std::string& worker, const Request&,
                                                    UnaryReply)) {
  auto handler = context_.Bind([this, handle](const CallContextPtr& call,
                                              const std::shared_ptr<const Request>& request,
                                              UnaryReply reply) {
    const std::string worker = call->caller() ? call->caller()->node_id : "";
    const Status may = CheckWorker(*context_.Read(), worker);
    if (!may.ok()) return reply(may);
    (this->*handle)(worker, *request, std::move(reply));
  });
  methods_.Add(method, std::move(handler));
}

void HostService::Begin(const ViewPtr& view) {
  if (const auto all = view->Find<pb::Resource>(By::OfKind(kKind)); all.ok()) {
    for (const auto& record : *all) FollowEngine(*record, false);
  }
  Serve(own::EngineHosts::kAttend, &HostService::Attend);
  Serve(own::EngineHosts::kOfferEngines, &HostService::Offer);
  Serve(own::EngineHosts::kClaimEngine, &HostService::Claim);
  Serve(own::EngineHosts::kReportEngine, &HostService::Report);
  Serve(own::EngineHosts::kGetEngineAccess, &HostService::GetAccess);
  Serve(own::EngineHosts::kAdmitEngine, &HostService::Admit);
  Serve(own::EngineHosts::kRetireNode, &HostService::Retire);
  Serve(own::EngineHosts::kGiveUpEngines, &HostService::GiveUp);
  CheckTimeouts();
}

void HostService::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kResource) {
      const auto& record = *event.As<pb::Resource>();
      if (record.kind() == kKind) FollowEngine(record, event.change == Change::kRemove);
    } else if (event.table == Table::kNode) {
      FollowNode(*event.As<pb::Node>());
    }
  }
}

void HostService::FollowEngine(const pb::Resource& record, bool removed) {
  ++revision_;
  const std::string& address = record.annotations().name();
  const std::string node_id = LabelOf(record, kNode);
  const bool at_worker = LabelOf(record, kHostRole) == kWorker;
  if (removed || !LabelOf(record, kHost).empty()) {
    unclaimed_since_.erase(address);
  } else {
    unclaimed_since_.emplace(address, context_.SteadyNow());
  }
  if (node_id.empty()) return;
  if (removed && at_worker)
    pending_removals_[node_id] = {LabelOf(record, kHost), context_.SteadyNow()};
  if (removed || !at_worker) {
    address_by_node_.erase(node_id);
  } else if (const std::string ip = IpOf(address); !ip.empty()) {
    address_by_node_[node_id] = ip;
  }
}

// An engine's node connects from the machine of its host, so managers record the host's address for
// it. This function replaces that address by the engine's address.
void HostService::FollowNode(const pb::Node& node) {
  AnswerPendingCertificate(node.id());
  const auto shown = address_by_node_.find(node.id());
  if (shown == address_by_node_.end() || node.status().addr().empty()) return;
  if (node.status().addr() == shown->second) return;
  context_.Update(
      [node_id = node.id(), ip = shown->second](Transaction& tx) -> Status {
        const auto now = tx.Get<pb::Node>(node_id);
        if (!now || now->status().addr() == ip) return Status::Ok();
        auto changed = std::make_shared<pb::Node>(*now);
        changed->mutable_status()->set_addr(ip);
        return tx.Update(std::move(changed));
      },
      [](const Status&) {});
}

void HostService::Attend(const std::string& worker, const own::AttendRequest& request,
                         UnaryReply reply) {
  last_call_[worker] = context_.SteadyNow();
  own::AttendResponse response;
  response.set_revision(epoch_ + "-" + std::to_string(revision_));
  if (response.revision() != request.revision()) {
    const auto all = context_.Read()->Find<pb::Resource>(By::OfKind(kKind));
    if (!all.ok()) return reply(all.status());
    for (const auto& record : *all) *response.add_engines() = *record;
  }
  reply(Payload::Of(std::move(response)));
}

void HostService::Offer(const std::string& worker, const own::OfferEnginesRequest& request,
                        UnaryReply reply) {
  auto taken = std::make_shared<std::vector<std::string>>();
  const auto random = std::shared_ptr<Random>(host_.runtime().NewRandom());
  context_.Update(
      [worker, request, taken, random](Transaction& tx) {
        return OfferEngines(tx, worker, request, [&random] { return NewId(*random); }, taken.get());
      },
      [taken, reply = std::move(reply)](const Status& status) mutable {
        if (!status.ok()) return reply(status);
        own::OfferEnginesResponse response;
        response.mutable_taken()->Add(taken->begin(), taken->end());
        reply(Payload::Of(std::move(response)));
      });
}

void HostService::Claim(const std::string& worker, const own::ClaimEngineRequest& request,
                        UnaryReply reply) {
  last_call_[worker] = context_.SteadyNow();
  context_.Update([worker, address = request.address(), claim = context_.NewId()](
                      Transaction& tx) { return ClaimEngine(tx, worker, address, claim); },
                  Answer<own::ClaimEngineResponse>(std::move(reply)));
}

void HostService::Report(const std::string& worker, const own::ReportEngineRequest& request,
                         UnaryReply reply) {
  context_.Update([worker, request](Transaction& tx) { return ReportEngine(tx, worker, request); },
                  Answer<own::ReportEngineResponse>(std::move(reply)));
}

void HostService::GetAccess(const std::string& worker, const own::GetEngineAccessRequest& request,
                            UnaryReply reply) {
  const auto record = FindClaimed(*context_.Read(), worker, request.engine());
  if (!record.ok()) return reply(record.status());
  files_->Post([&files = host_.runtime().files(), access = access_,
                remote = IsRemote(request.engine().address()), reply = std::move(reply)]() mutable {
    auto read = Read(access, remote, files);
    read.ok() ? reply(Payload::Of(*std::move(read)))
              : reply(read.status().WithContext("on the leading manager"));
  });
}

void HostService::Admit(const std::string& worker, const own::AdmitEngineRequest& request,
                        UnaryReply reply) {
  auto node_id = std::make_shared<std::string>();
  context_.Update(
      [worker, request, new_id = context_.NewId(), node_id](Transaction& tx) {
        return AdmitEngine(tx, worker, request, new_id, node_id.get());
      },
      [this, node_id, csr = request.csr(), reply = std::move(reply)](const Status& status) mutable {
        if (!status.ok()) return reply(status);
        pending_certificates_[*node_id] = {csr, std::move(reply), context_.SteadyNow()};
        AnswerPendingCertificate(*node_id);
      });
}

// Replies once the CA has signed the certificate request that is in the store.
void HostService::AnswerPendingCertificate(const std::string& node_id) {
  const auto found = pending_certificates_.find(node_id);
  if (found == pending_certificates_.end()) return;
  const ViewPtr view = context_.Read();
  const auto node = view->Get<pb::Node>(node_id);
  const auto state = node ? node->certificate().status().state() : pb::IssuanceStatus::FAILED;
  const bool done = state == pb::IssuanceStatus::ISSUED || state == pb::IssuanceStatus::FAILED ||
                    node->certificate().csr() != found->second.csr;
  if (!done) return;
  UnaryReply reply = std::move(found->second.reply);
  const bool signed_now =
      node && state == pb::IssuanceStatus::ISSUED && node->certificate().csr() == found->second.csr;
  pending_certificates_.erase(found);
  const auto clusters = view->Find<pb::Cluster>(By::Name(base::kClusterName));
  if (!signed_now || !clusters.ok() || clusters->empty()) {
    const std::string why = node ? node->certificate().status().err() : "its node was removed";
    return reply(Status(Code::kUnavailable, "the engine's node got no certificate: " + why));
  }
  own::AdmitEngineResponse response;
  response.set_node_id(node_id);
  response.set_certificate(node->certificate().certificate());
  response.set_roots(clusters->front()->root_ca().ca_cert());
  reply(Payload::Of(std::move(response)));
}

void HostService::Retire(const std::string& worker, const own::RetireNodeRequest& request,
                         UnaryReply reply) {
  const auto removal = pending_removals_.find(request.node_id());
  if (removal != pending_removals_.end() && removal->second.host == worker) {
    pending_removals_.erase(removal);
    RemoveNode(request.node_id());
  }
  reply(Payload::Of(own::RetireNodeResponse()));
}

void HostService::RemoveNode(const std::string& node_id) {
  if (!manager_) return;
  pb::RemoveNodeRequest remove;
  remove.set_node_id(node_id);
  remove.set_force(true);
  CallUnary(*manager_, pb::Control::kRemoveNode, {}, std::move(remove),
            [logger = context_.logger(), node_id](const auto& removed) {
              if (removed.ok() || removed.status().code() == Code::kNotFound) return;
              logger.Warn("the node of a removed engine is still there",
                          {{"node.id", node_id}, {"error", removed.status().message()}});
            });
}

void HostService::GiveUp(const std::string& worker, const own::GiveUpEnginesRequest&,
                         UnaryReply reply) {
  Free(worker, Answer<own::GiveUpEnginesResponse>(std::move(reply)));
}

void HostService::Free(const std::string& worker, Function<void(Status)> done) {
  std::vector<std::string> records;
  if (const auto all = context_.Read()->Find<pb::Resource>(By::OfKind(kKind)); all.ok()) {
    for (const auto& record : *all) {
      if (LabelOf(*record, kHost) == worker) records.push_back(record->id());
    }
  }
  context_.Batch(ForEach(std::move(records),
                         [worker](Transaction& tx, const std::string& record_id) {
                           return FreeEngine(tx, worker, record_id);
                         }),
                 std::move(done));
}

bool HostService::IsUnreachable(const std::string& worker) const {
  const auto heard = last_call_.find(worker);
  // A new leader has not heard from any worker yet, so count from the start of its leadership.
  const SteadyTime last =
      heard == last_call_.end() ? started_at_ : std::max(started_at_, heard->second);
  return context_.SteadyNow() - last > kWorkerTimeout;
}

void HostService::CheckTimeouts() {
  timeout_timer_ = context_.loop().After(kTimeoutCheckInterval, [this] { CheckTimeouts(); });
  const SteadyTime now = context_.SteadyNow();
  const ViewPtr view = context_.Read();
  const auto all = view->Find<pb::Resource>(By::OfKind(kKind));
  if (!all.ok()) return;
  std::set<std::string> workers;
  for (const auto& record : *all) {
    if (LabelOf(*record, kHostRole) == kWorker) workers.insert(LabelOf(*record, kHost));
    const auto since = unclaimed_since_.find(record->annotations().name());
    if (since != unclaimed_since_.end() && now - since->second > kUnclaimedTimeout)
      RecordWhyUnclaimed(*record);
  }
  for (const std::string& worker : workers) {
    const auto node = view->Get<pb::Node>(worker);
    // A promoted worker keeps its engines.
    if (node && node->role() == pb::MANAGER) continue;
    if (!IsUnreachable(worker) && CheckWorker(*view, worker).ok()) continue;
    if (!freeing_.insert(worker).second) continue;
    context_.logger().Warn("a worker that hosts engines is gone: other nodes may take them over",
                           {{"node.id", worker}});
    Free(worker, [this, worker](const Status&) { freeing_.erase(worker); });
  }
  // Erasing an entry drops its pending call, and the worker then retries.
  std::erase_if(pending_certificates_, [now](const auto& entry) {
    return now - entry.second.since > kCertificateTimeout;
  });
  std::erase_if(pending_removals_, [this, now](const auto& entry) {
    const bool late = now - entry.second.since > kTaskStopTimeout;
    if (late) RemoveNode(entry.first);
    return late;
  });
}

void HostService::RecordWhyUnclaimed(const pb::Resource& record) {
  const std::string reason =
      "no eligible node has taken over this engine. Such a worker needs the plugin engine-pool in "
      "its configuration, and the label swarm.engine-host=true";
  if (LabelOf(record, kReason) == reason) return;
  context_.Update(
      [id = record.id(), reason](Transaction& tx) -> Status {
        const auto now = tx.Get<pb::Resource>(id);
        if (!now || !LabelOf(*now, kHost).empty()) return Status::Ok();
        auto changed = std::make_shared<pb::Resource>(*now);
        SetLabel(kState, LabelOf(*now, kNode).empty() ? kPending : kLost, changed.get());
        SetLabel(kReason, reason, changed.get());
        return tx.Update(std::move(changed));
      },
      [](const Status&) {});
}

}  // namespace swarm::engine_pool
