#include <algorithm>
#include <utility>

#include "config/token_file.h"
#include "node/addresses.h"
#include "node/life.h"
#include "swarm/files.h"

namespace swarm::node {
namespace {

constexpr std::string_view kPeersFile = "/state.json";
// So many sessions in a row that fail for want of trust are no accident.
constexpr int kStrangers = 5;

Result<std::string> ReadJoinToken(FileSystem& files, const std::string& path) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(path, {}));
  SWARM_ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, config::kMaxTokenFileBytes + 1));
  SWARM_ASSIGN_OR_RETURN(const auto tokens, config::FindTokens(bytes, path, "SWMTKN-"));
  if (tokens.size() == 1) return tokens.front();
  // The token decides whether the node becomes a manager.
  return Status(Code::kInvalidArgument,
                path + " holds several join tokens; keep only the one for this node's role");
}

Result<std::string> JoinToken(Runtime& runtime, const config::NodeConfig::Join& join) {
  if (!join.token.empty() || join.token_file.empty()) return join.token;
  auto token = ReadJoinToken(runtime.files(), join.token_file);
  if (!token.ok()) return token.status().WithContext("join.token_file");
  return token;
}

}  // namespace

IdentityRequest Node::Life::Request() const {
  IdentityRequest request;
  request.state_dir = config_.node.state_dir;
  request.join_address = config_.join.address;
  request.join_token = join_token_;
  request.unlock_key = config_.node.unlock_key;
  request.force_new_cluster = info_.force_new_cluster;
  return request;
}

Status Node::Life::Identify() {
  identities_ = host_->node().FindAs<IdentityProvider>(kIdentityRole);
  if (identities_ == nullptr) {
    return {Code::kFailedPrecondition,
            "no plugin provides identity/1; name one under plugins.ca, as `ca: {use: ca}`"};
  }
  // The file may be gone once the node has joined.
  auto token = JoinToken(runtime_, config_.join);
  if (token.ok()) join_token_ = *token;
  SWARM_ASSIGN_OR_RETURN(std::vector<Peer> known, LoadManagers());
  IdentityRequest request = Request();
  const std::string former = FormerManager(known);
  if (request.join_address.empty()) request.join_address = former;
  auto identity = identities_->LoadOrCreate(request);
  if (identity.ok()) {
    Identified(std::move(*identity), std::move(known));
    return {};
  }
  const bool joins = identity.status().code() == Code::kNotFound && !request.join_address.empty();
  if (!joins) return identity.status();
  SWARM_RETURN_IF_ERROR(token.status());
  if (config_.join.address.empty() && join_token_.empty()) return WasMember(former);
  logger_.Info("joining a cluster", {{"manager", request.join_address}});
  identities_->Join(request, Then<Result<NodeIdentity>>([address = request.join_address](
                                                            Life& life, Result<NodeIdentity> got) {
                      if (!got.ok()) return life.Refuse(got.status());
                      const std::vector<Peer> managers = {{"", address}};
                      // A crash may come before any manager tells of the others.
                      life.SaveManagers(managers);
                      life.Identified(std::move(*got), managers);
                    }));
  return {};
}

void Node::Life::Identified(NodeIdentity identity, std::vector<Peer> known) {
  if (entering_) {
    if (const Status entered = departure_->Forget(); !entered.ok()) return Refuse(entered);
  }
  UseIdentity(std::move(identity));
  waiting_.reset();
  info_.node_id = identity_.node_id;
  info_.cluster_id = identity_.cluster_id;
  info_.root_key_pem = identity_.root_key_pem;
  logger_ = logger_.With("node.id", identity_.node_id);
  role_.desired = identity_.role;
  log_marker_.emplace(runtime_.files(), config_.node.state_dir, identity_.node_id);
  if (identity_.role == pb::MANAGER) {
    if (Status found = log_marker_->CheckLog(); !found.ok()) return End(found, StopMode::kDetach);
  }
  if (config_.node.safe_mode && (identity_.role != pb::MANAGER || !info_.root_key_pem.empty())) {
    config_.node.safe_mode = false;
    logger_.Warn("--safe-mode is ignored, because this node is a worker or founds a cluster");
  }
  managers_ = std::make_shared<KnownManagers>(
      network_, runtime_.NewRandom(), identity_.node_id,
      Each<std::vector<Peer>>(
          [](Life& life, const std::vector<Peer>& peers) { life.SaveManagers(peers); }));
  managers_->Begin(known);
  UseJoinAddress(known);
  KeepIdentityValid();
  if (identity_.role == pb::MANAGER) return OnRole({RoleEvent::kCertificate, pb::MANAGER});
  if (managers_->Empty()) {
    return End({Code::kFailedPrecondition,
                "this node is a worker of cluster " + identity_.cluster_id +
                    " and knows no manager of it; name one with --join-addr or join.address"},
               StopMode::kDetach);
  }
  if (log_marker_->HasTraces()) {
    // The process ended while its manager stopped.
    role_.phase = RolePhase::kStopping;
    ForgetLog();
  } else {
    StandBy();
  }
  StartExecutors(0);
}

// It was for the first start. A member knows its managers, who may be others by now, and has to
// come back although that one is gone.
void Node::Life::UseJoinAddress(const std::vector<Peer>& known) {
  const std::string& address = config_.join.address;
  const auto is_it = [&](const Peer& peer) { return peer.address == address; };
  if (address.empty() || std::any_of(known.begin(), known.end(), is_it)) return;
  const bool manages = identity_.role == pb::MANAGER;
  if (known.empty() || !manages) managers_->AddLastResort({"", address});
  only_join_address_ = known.empty();
  // A guest names none that is meant.
  if (only_worker_) return;
  logger_.Write(
      manages ? LogLevel::kWarn : LogLevel::kInfo,
      "this node is a member of a cluster already, which it goes on with: the join address "
      "is not used to join. For another cluster remove certificates, raft and state.json "
      "from the state directory",
      {{"cluster.id", identity_.cluster_id},
       {"join.address", address},
       {"state_dir", config_.node.state_dir}});
}

Result<std::vector<Peer>> Node::Life::LoadManagers() {
  // A new cluster has no other managers, whatever the file says.
  if (info_.force_new_cluster) return std::vector<Peer>();
  const std::string path = config_.node.state_dir + std::string(kPeersFile);
  const auto text = ReadFile(runtime_.files(), path);
  if (text.status().code() == Code::kNotFound) return std::vector<Peer>();
  if (!text.ok()) return text.status();
  auto peers = ParsePeers(*text);
  if (peers.ok()) return peers;
  return Status(peers.status().code(),
                path + ": " + peers.status().message() +
                    "\nhint: remove this list of the managers. A manager finds the others in its "
                    "log. A worker then needs --join-addr with a manager's address for one start");
}

// One that is not this node itself, as which an earlier life of it may be listed.
std::string Node::Life::FormerManager(const std::vector<Peer>& known) const {
  const std::vector<OwnAddress> own = OwnAddresses();
  const std::string advertised = AdvertisedAddress();
  const auto other = std::find_if(known.begin(), known.end(), [&](const Peer& peer) {
    return !IsOwn(peer.address, config_.listen.remote, advertised, own);
  });
  return other == known.end() ? "" : other->address;
}

// Without its certificate a node could only begin a cluster of its own, which nobody wants then.
Status Node::Life::WasMember(const std::string& manager) const {
  const std::string& folder = config_.node.state_dir;
  return {Code::kFailedPrecondition,
          "this node was a member of the cluster with the manager " + manager +
              ", and has no certificate any more\nhint: put " + folder +
              "/certificates back from a backup, or start with a join address and token to join as "
              "a new node; to begin a new cluster remove " +
              folder + std::string(kPeersFile)};
}

void Node::Life::SaveManagers(const std::vector<Peer>& peers) {
  const Status saved = WriteFileAtomically(
      runtime_.files(), config_.node.state_dir + std::string(kPeersFile), FormatPeers(peers), 0600);
  if (!saved.ok()) logger_.Warn("the list of managers was not saved", {{"error", saved.message()}});
}

void Node::Life::KeepIdentityValid() {
  RenewalParts parts;
  parts.state_dir = config_.node.state_dir;
  parts.identity = identity_;
  parts.managers = managers_;
  parts.changed = Each<NodeIdentity>(
      [](Life& life, NodeIdentity identity) { life.OnIdentityChanged(std::move(identity)); });
  renewal_ = identities_->KeepValid(std::move(parts));
}

void Node::Life::Renew(std::optional<pb::NodeRole> role) {
  if (renewal_) renewal_->Renew(role);
}

void Node::Life::UseIdentity(NodeIdentity identity) {
  identity_ = std::move(identity);
  info_.root_certificate_pem = identity_.credentials->roots_pem;
  const bool manages = identity_.role == pb::MANAGER;
  router_.SetSelf(
      {identity_.node_id, identity_.cluster_id, {manages ? "swarm-manager" : "swarm-worker"}});
  membership_.Set(manages ? Standing::kManager : Standing::kWorker, identity_.node_id);
  numbers_.SetIdentity(identity_.cluster_id, identity_.node_id);
  if (on_credentials_) on_credentials_(identity_.credentials);
}

void Node::Life::OnIdentityChanged(NodeIdentity identity) {
  UseIdentity(std::move(identity));
  listeners_->SetCredentials(identity_.credentials);
  if (agent_ != nullptr) agent_->SetTlsInfo(identity_.tls_info);
  OnRole({RoleEvent::kCertificate, identity_.role});
}

void Node::Life::OnNode(const pb::Node& node) noexcept {
  Post([node](Life& life) {
    if (!life.ending_) life.FollowNode(node);
  });
}

void Node::Life::FollowNode(const pb::Node& node) {
  node_ = node;
  SettleDecision();
  if (on_duty_) {
    for (WorkerDuty* duty : Duties()) duty->OnNode(node);
  }
  const pb::NodeRole desired = only_worker_ ? pb::WORKER : node.spec().desired_role();
  OnRole({RoleEvent::kNode, desired, node.role()});
  if (node.certificate().status().state() == pb::IssuanceStatus::ROTATE) Renew(std::nullopt);
}

void Node::Life::OnRootCa(const std::string& roots_pem) noexcept {
  Post([roots_pem](Life& life) {
    if (!life.ending_ && life.renewal_) life.renewal_->SetRoots(roots_pem);
  });
}

void Node::Life::OnSessionEnd(const Status& why) noexcept {
  numbers_.session->Set(0);
  // SwarmKit's text, which managers send.
  if (why.message().find("was removed from swarm") != std::string::npos) {
    return Post([](Life& life) { life.OnExpelled(); });
  }
  if (why.cause() == Cause::kUnknownAuthority) {
    Post([why](Life& life) { life.OnStrangers(why); });
  }
}

// A manager that was known before may be mistaken for a moment; a whole cluster is not.
void Node::Life::OnStrangers(const Status& why) {
  if (ending_) return;
  const std::string& folder = config_.node.state_dir;
  if (!had_session_ && only_join_address_) {
    return End(Status(why.code(),
                      why.message() + "\nhint: this node's certificate and the manager at " +
                          config_.join.address +
                          " are of different clusters; to join that one, remove certificates and "
                          "raft from the state directory " +
                          folder),
               StopMode::kDetach);
  }
  if (++strangers_ != kStrangers) return;
  logger_.Error(
      "the managers show certificates of another root than this node's: the cluster may have been "
      "restored from before its root was rotated. To join it anew stop this node, remove "
      "certificates, raft and state.json from the state directory, and start it with a join "
      "address and token",
      {{"state_dir", folder}});
}

// Said once: the agent goes on asking, since whoever removed it may restore a backup.
void Node::Life::OnExpelled() {
  // A manager whose group works hears of its removal from that.
  if (ending_ || HasLeader() || role_.expelled) return;
  const Status why(
      Code::kFailedPrecondition,
      "this node was removed from its cluster, which gives it no more tasks\nhint: to let it join "
      "again stop it, remove certificates, raft and state.json from the state directory " +
          config_.node.state_dir + ", and start it with a join address and token");
  logger_.Error("this node was removed from its cluster", {{"error", why.message()}});
  // Whoever runs a guest decides what follows.
  if (only_worker_) return End({Code::kNotFound, why.message()}, StopMode::kDetach);
  bystander_.SetReason(why);
  OnRole({RoleEvent::kExpelled});
}

void Node::Life::OnReadmitted() {
  if (ending_) return;
  logger_.Info("the cluster has taken this node back");
  bystander_.SetReason(Bystander::NotManager());
  OnRole({RoleEvent::kReadmitted});
}

}  // namespace swarm::node
