#include "worker_registry.h"

#include <chrono>

#include "pki/key_file.h"
#include "pki/node_files.h"
#include "pki/private_key.h"
#include "pki/root_ca.h"
#include "swarm/bind.h"
#include "swarm/files.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/engine_hosts.calls.h"

namespace swarm::engine_pool {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The call Attend is the worker's heartbeat, and returns the list of engines. The leader frees a
// worker's engines after four seconds without such a call.
constexpr Duration kAttendInterval = seconds(1);
constexpr Duration kAttendRetryDelay = milliseconds(300);
constexpr Duration kAttendDelayAfterChange = milliseconds(30);
// The pause if the leader does not implement these calls, or denies them to this worker.
constexpr Duration kAttendAfterRefusal = seconds(10);
constexpr Duration kLeaderCallTimeout = seconds(5);
constexpr Duration kAttendTimeout = seconds(2);
constexpr Duration kGiveUpTimeout = seconds(2);

own::ClaimedEngine Claimed(const std::string& address, const std::string& claim) {
  own::ClaimedEngine out;
  out.set_address(address);
  out.set_claim(claim);
  return out;
}

// Writes the credentials from the leader to files, because engine clients accept only file paths.
Result<Access> WriteCredentialFiles(const own::GetEngineAccessResponse& from_leader,
                                    FileSystem& files, const std::string& folder) {
  Access out;
  out.plain = from_leader.plain();
  out.docker = {from_leader.docker().begin(), from_leader.docker().end()};
  if (from_leader.tls_ca().empty() && from_leader.tls_cert().empty()) return out;
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(folder, 0700));
  const auto write = [&](const char* name, const std::string& text, std::string* path) -> Status {
    if (text.empty()) return Status::Ok();
    *path = folder + "/" + name;
    return WriteFileAtomically(files, *path, text, 0600);
  };
  out.tls.emplace().server_name = from_leader.tls_name();
  SWARM_RETURN_IF_ERROR(write("ca.pem", from_leader.tls_ca(), &out.tls->ca));
  SWARM_RETURN_IF_ERROR(write("cert.pem", from_leader.tls_cert(), &out.tls->cert));
  SWARM_RETURN_IF_ERROR(write("key.pem", from_leader.tls_key(), &out.tls->key));
  return out;
}

Status StoreIdentity(const own::AdmitEngineResponse& admitted, const pki::PrivateKey& key,
                     Runtime& runtime, const std::string& folder) {
  pki::NodeFiles files(runtime.files(), folder);
  const auto random = runtime.NewRandom();
  SWARM_ASSIGN_OR_RETURN(std::string key_pem, pki::KeyFile({key, {}, false}).Format("", *random));
  SWARM_RETURN_IF_ERROR(files.WriteRoot(admitted.roots()));
  return files.WritePair({admitted.certificate(), std::move(key_pem)});
}

}  // namespace

WorkerRegistry::WorkerRegistry(Dependencies dependencies, Changed changed)
    : dependencies_(std::move(dependencies)), changed_(std::move(changed)) {}

template <class Request, class Response, class Done>
void WorkerRegistry::Call(UnaryMethod<Request, Response> method, Duration within, Request request,
                          Done done) {
  using Reply = Result<std::shared_ptr<const Response>>;
  if (!manager_) manager_ = dependencies_.managers->Select();
  if (!manager_) {
    return dependencies_.loop->Post(Bind(std::weak_ptr(alive_), [done = std::move(done)] {
      done(Reply(Status(Code::kUnavailable, "this worker knows no manager")));
    }));
  }
  CallOptions options;
  options.timeout = within;
  CallUnary(
      *manager_, method, std::move(options), std::move(request),
      Bind(std::weak_ptr(dependencies_.loop), std::weak_ptr(alive_),
           [this, asked = std::weak_ptr(manager_), done = std::move(done)](const Reply& reply) {
             if (const auto manager = asked.lock()) NoteOutcome(manager, reply.status());
             done(reply);
           }));
}

// After a call to a manager has failed, the next call chooses another manager.
void WorkerRegistry::NoteOutcome(const std::shared_ptr<Channel>& manager, const Status& status) {
  const bool unreachable =
      status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded;
  if (!unreachable && status.code() != Code::kUnimplemented) return;
  if (unreachable) dependencies_.managers->Report(manager, false);
  if (manager_ == manager) manager_.reset();
}

template <class Value>
void WorkerRegistry::RunBlocking(std::function<Result<Value>()> work, Answer<Value> done) {
  dependencies_.blocking->Post(
      [work = std::move(work), done = Bind(std::weak_ptr(dependencies_.loop), std::weak_ptr(alive_),
                                           std::move(done))]() mutable { done(work()); });
}

void WorkerRegistry::AttendLater(Duration delay) {
  attend_ = dependencies_.loop->After(delay, [this] { Attend(); });
}

void WorkerRegistry::Attend() {
  attend_.reset();
  own::AttendRequest request;
  request.set_revision(revision_);
  Call(own::EngineHosts::kAttend, kAttendTimeout, std::move(request),
       [this, asked = revision_, generation = generation_](const auto& response) {
         const Status& status = response.status();
         if (std::exchange(logged_error_, status.message()) != status.message() && !status.ok()) {
           dependencies_.logger.Warn(
               "the managers do not answer this worker's request to manage Docker Engines",
               {{"reason", status.message()}});
         }
         const bool refused =
             status.code() == Code::kUnimplemented || status.code() == Code::kPermissionDenied;
         if (!attend_) {
           AttendLater(status.ok() ? kAttendInterval
                       : refused   ? kAttendAfterRefusal
                                   : kAttendRetryDelay);
         }
         if (!response.ok()) return;
         if (!offered_) SendOffer();
         // The leader omits the list if its revision equals `asked`, so compare with `asked` and
         // not with revision_, which may have changed. Also ignore the list if another list has
         // arrived meanwhile, because this list may be older.
         if ((*response)->revision() != asked && generation == generation_) OnList(**response);
       });
}

void WorkerRegistry::OnList(const own::AttendResponse& response) {
  revision_ = response.revision();
  ++generation_;
  all_.clear();
  for (const pb::Resource& record : response.engines()) {
    all_[record.annotations().name()] = record;
  }
  changed_(all_);
}

void WorkerRegistry::Offer(const Lists& lists, bool complete) {
  offer_.Clear();
  std::set<std::string> all;
  for (const auto& [source, engines] : lists) all.insert(engines.begin(), engines.end());
  for (const std::string& address : all) offer_.add_addresses(address);
  offer_.set_complete(complete);
  offered_ = false;
  SendOffer();
}

void WorkerRegistry::SendOffer() {
  offered_ = true;
  Call(own::EngineHosts::kOfferEngines, kLeaderCallTimeout, offer_, [this](const auto& response) {
    if (!response.ok()) {
      offered_ = false;  // the offer is resent when the leader answers
      return;
    }
    for (const std::string& address : (*response)->taken()) {
      dependencies_.logger.Warn(
          "an engine cannot be a node: an engine of another node has the same socket path. Use "
          "a link to the socket instead, with a unique path",
          {{"engine", address}});
    }
    AttendLater(kAttendDelayAfterChange);
  });
}

void WorkerRegistry::Claim(const std::string& address) {
  if (!claiming_.insert(address).second) return;
  own::ClaimEngineRequest request;
  request.set_address(address);
  Call(own::EngineHosts::kClaimEngine, kLeaderCallTimeout, std::move(request),
       [this, address](const auto& response) {
         // Fetch the whole list again, to see whether another node was
         // quicker.
         if (!response.ok()) revision_.clear();
         claiming_.erase(address);
         AttendLater(kAttendDelayAfterChange);
       });
}

void WorkerRegistry::Set(const std::string& address, const Labels& labels) {
  const auto record = all_.find(address);
  const auto state = labels.find(kState);
  const auto reason = labels.find(kReason);
  if (record == all_.end() || state == labels.end() || reason == labels.end()) return;
  if (LabelOf(record->second, kState) == state->second &&
      LabelOf(record->second, kReason) == reason->second) {
    return;
  }
  own::ReportEngineRequest request;
  *request.mutable_engine() = Claimed(address, LabelOf(record->second, kClaim));
  request.set_state(state->second);
  request.set_reason(reason->second);
  // Update the local record too. Otherwise each change of another engine would cause this report to
  // be sent again.
  SetLabel(kState, state->second, &record->second);
  SetLabel(kReason, reason->second, &record->second);
  Call(own::EngineHosts::kReportEngine, kLeaderCallTimeout, std::move(request),
       [this](const auto& response) {
         // Fetch the whole list again, to see which reports must be
         // repeated.
         if (!response.ok()) revision_.clear();
       });
}

void WorkerRegistry::RemoveNode(const std::string& node_id) {
  own::RetireNodeRequest request;
  request.set_node_id(node_id);
  // If this call is lost, the leader removes the node a little later.
  Call(own::EngineHosts::kRetireNode, kLeaderCallTimeout, std::move(request), [](const auto&) {});
}

void WorkerRegistry::GetAccess(const std::string& address, const std::string& claim,
                               Answer<Access> done) {
  own::GetEngineAccessRequest request;
  *request.mutable_engine() = Claimed(address, claim);
  Call(own::EngineHosts::kGetEngineAccess, kLeaderCallTimeout, std::move(request),
       [this, claim, done = std::move(done)](const auto& response) {
         if (!response.ok()) return done(response.status());
         RunBlocking<Access>(
             [&files = dependencies_.runtime.files(), own = dependencies_.options.access,
              from_leader = *response,
              folder = dependencies_.folder + "/" + claim + "/tls"]() -> Result<Access> {
               SWARM_ASSIGN_OR_RETURN(Access access,
                                      WriteCredentialFiles(*from_leader, files, folder));
               if (own.tls) access.tls = own.tls;
               access.plain = access.plain || own.plain;
               for (const auto& [name, value] : own.docker) access.docker[name] = value;
               return access;
             },
             done);
       });
}

void WorkerRegistry::Admit(const JoinRequest& join, Answer<Admission> done) {
  const auto key = pki::PrivateKey::Generate();
  const auto csr = key.ok() ? pki::MakeCsr(*key) : Result<std::string>(key.status());
  own::AdmitEngineRequest request;
  *request.mutable_engine() = Claimed(join.address, join.claim);
  request.set_engine_id(join.engine_id);
  if (csr.ok()) request.set_csr(*csr);
  Call(own::EngineHosts::kAdmitEngine, kLeaderCallTimeout, std::move(request),
       [this, key, folder = join.folder, done = std::move(done)](const auto& response) {
         if (!key.ok() || !response.ok()) return done(key.ok() ? response.status() : key.status());
         RunBlocking<Admission>(
             [&runtime = dependencies_.runtime, key = *key, folder,
              admitted = *response]() -> Result<Admission> {
               SWARM_RETURN_IF_ERROR(StoreIdentity(*admitted, key, runtime, folder));
               return Admission{"", admitted->node_id()};
             },
             done);
       });
}

void WorkerRegistry::End(Function<void()> done) {
  attend_.reset();
  Call(own::EngineHosts::kGiveUpEngines, kGiveUpTimeout, own::GiveUpEnginesRequest(),
       [done = std::make_shared<Function<void()>>(std::move(done))](const auto&) { (*done)(); });
}

}  // namespace swarm::engine_pool
