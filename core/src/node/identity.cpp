#include <algorithm>
#include <utility>

#include "base/foreign_texts.h"
#include "base/strings.h"
#include "config/token_file.h"
#include "node/addresses.h"
#include "node/given_name.h"
#include "node/life.h"
#include "swarm/files.h"
#include "swarm/restore.h"

namespace swarm::node {
namespace {

Status NoRestorer() {
  return {Code::kFailedPrecondition,
          "no plugin restores backups; add `{use: defaults}` to plugins.components"};
}

constexpr std::string_view kPeersFile = "/state.json";
// So many sessions in a row that fail with an unknown authority are no accident.
constexpr int kUntrustedSessions = 5;

Result<std::string> ReadJoinToken(FileSystem& files, const std::string& path) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(path, {}));
  SWARM_ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, config::kMaxTokenFileBytes + 1));
  SWARM_ASSIGN_OR_RETURN(const auto tokens, config::FindTokens(bytes, path, "SWMTKN-"));
  if (tokens.size() == 1) return tokens.front();
  // The token decides whether the node becomes a manager.
  return Status(Code::kInvalidArgument,
                path + " holds several join tokens; keep only the one for this node's role");
}

// Without its certificate a node could only begin a cluster of its own, which nobody wants then.
Status LostCertificate(const std::string& folder, const std::string& manager) {
  return {Code::kFailedPrecondition, "this node was a member of the cluster with the manager " +
                                         manager + ", and has no certificate any more\nhint: put " +
                                         folder +
                                         "/certificates back from a backup of the folder, or start "
                                         "with a join address and token to join as "
                                         "a new node; to begin a new cluster remove " +
                                         folder + std::string(kPeersFile)};
}

}  // namespace

IdentityRequest Node::Life::Request() const {
  IdentityRequest request;
  request.state_dir = config_.node.state_dir;
  request.join_address = config_.join.address;
  request.join_token = config_.join.token;
  request.unlock_key = config_.node.unlock_key;
  request.force_new_cluster = info_.force_new_cluster;
  if (!state_.enters_new_cluster()) return request;
  const swarmd::v1::InitClusterRequest& options = state_.entering->options;
  pb::NodeSpec::Availability_Parse(base::ToUpper(options.node().availability()),
                                   &request.availability);
  request.address_pools.assign(options.address_pools().begin(), options.address_pools().end());
  request.subnet_size = options.subnet_size();
  request.data_path_port = options.data_path_port();
  return request;
}

Status Node::Life::Restore() {
  const std::string& file = config_.node.restore;
  if (file.empty() && !config_.node.restore_key_file.empty()) {
    logger_.Warn(
        "--restore-key-file is ignored without --restore: name the backup too, or remove "
        "the option from the command line or the configuration");
  }
  auto* restorer = host_->node().FindAs<Restorer>(Restorer::kRole);
  if (restorer == nullptr && file.empty()) return {};
  if (restorer == nullptr) return NoRestorer();
  const Status status = restorer->Restore({file, config_.node.restore_key_file, Request()});
  if (file.empty()) return status;
  SWARM_RETURN_IF_ERROR(status.WithContext(file + " was not restored"));
  return departure_.Forget().WithContext("node.state_dir");
}

void Node::Life::Recover(const swarmd::v1::RecoverySource& source) {
  const auto fetched = [this](Result<RemoteRestorer::WriteState> write) {
    const Status status = write.ok() ? (*write)(Request()) : write.status();
    status.ok() ? Identify(nullptr) : OnMembership({MembershipEvent::kNoCertificate, status});
  };
  auto* restorer = dynamic_cast<RemoteRestorer*>(host_->node().FindAs<Restorer>(Restorer::kRole));
  if (restorer != nullptr) return restorer->Fetch(source, Then(fetched));
  fetched(NoRestorer());
}

void Node::Life::Identify(const MembershipRequest* request) {
  Status status = request != nullptr ? UseRequest(*request) : Status::Ok();
  if (status.ok() && request != nullptr && request->options.has_from())
    return Recover(request->options.from());
  if (status.ok()) status = LoadIdentity();
  if (status.ok()) return;
  const bool locked = status.code() == Code::kUnauthenticated && config_.node.unlock_key.empty();
  OnMembership({locked ? MembershipEvent::kLocked : MembershipEvent::kNoCertificate, status});
}

Status Node::Life::UseRequest(const MembershipRequest& request) {
  if (request.kind == MembershipRequest::kUnlock) {
    config_.node.unlock_key = request.secret;
    return {};
  }
  config_.join = {request.manager, request.secret, ""};
  info_.auto_lock = config_.node.auto_lock || request.options.auto_lock();
  // The record stays until the node has a certificate. After a crash in the middle of a join, the
  // next start would otherwise found a cluster.
  SWARM_RETURN_IF_ERROR(departure_.Leave(configured_address_));
  SWARM_RETURN_IF_ERROR(SaveGivenName(files_, config_, request.options.node().name()));
  ReadName();
  addresses_.Load();
  addresses_.Use(request.options);
  return addresses_.Save();
}

Status Node::Life::LoadIdentity() {
  identities_ = host_->node().FindAs<IdentityProvider>(kIdentityRole);
  if (identities_ == nullptr) {
    return {Code::kFailedPrecondition,
            "no plugin provides identity/1; name one under plugins.ca, or leave that section out"};
  }
  // The file may be gone once the node has joined.
  config::NodeConfig::Join& join = config_.join;
  Result<std::string> token = join.token;
  if (join.token.empty() && !join.token_file.empty())
    token = ReadJoinToken(files_, join.token_file);
  if (token.ok()) join.token = *token;
  SWARM_ASSIGN_OR_RETURN(const std::vector<Peer> known, LoadManagers());
  IdentityRequest request = Request();
  const std::string former = FormerManager(known);
  if (request.join_address.empty()) request.join_address = former;
  auto identity = identities_->LoadOrCreate(request);
  if (identity.ok()) {
    // A node that was stopped during its promotion has no log, so only now is it known to manage.
    if (identity->role == pb::MANAGER && !former.empty() && !CheckAddresses(true).ok()) {
      AwaitAddresses(true);
    } else {
      Identified(std::move(*identity), known);
    }
    return {};
  }
  const bool joins = identity.status().code() == Code::kNotFound && !request.join_address.empty();
  if (!joins) return identity.status();
  SWARM_RETURN_IF_ERROR(token.status().WithContext("join.token_file"));
  if (join.address.empty() && join.token.empty()) return LostCertificate(request.state_dir, former);
  logger_.Info("joining a cluster", {{"manager", request.join_address}});
  const auto joined = [this, address = request.join_address](Result<NodeIdentity> got) {
    if (!got.ok()) return OnMembership({MembershipEvent::kNoCertificate, got.status()});
    const std::vector<Peer> managers = {{"", address}};
    just_joined_ = true;
    // A crash may come before any manager tells of the others.
    SaveManagers(managers);
    Identified(std::move(*got), managers);
  };
  identities_->Join(request, Then(joined));
  return {};
}

void Node::Life::Identified(NodeIdentity identity, const std::vector<Peer>& known) {
  const Status entered = state_.enters_new_cluster() ? departure_.Forget() : Status::Ok();
  if (!entered.ok()) return OnMembership({MembershipEvent::kNoCertificate, entered});
  UseIdentity(std::move(identity));
  info_.node_id = identity_.node_id;
  info_.cluster_id = identity_.cluster_id;
  info_.root_key_pem = identity_.root_key_pem;
  logger_ = logger_.With("node.id", identity_.node_id);
  role_.desired = identity_.role;
  log_marker_.emplace(files_, config_.node.state_dir, identity_.node_id);
  if (identity_.role == pb::MANAGER) {
    if (Status found = log_marker_->CheckLog(); !found.ok()) return Fail(found);
  }
  if (config_.node.safe_mode && (identity_.role != pb::MANAGER || !info_.root_key_pem.empty())) {
    config_.node.safe_mode = false;
    logger_.Warn(
        "--safe-mode is ignored, because this node is a worker or is creating a cluster. It only "
        "disables your own plugins");
  }
  info_.safe_mode = config_.node.safe_mode;
  managers_ = std::make_shared<KnownManagers>(
      *setup_.network, runtime_.NewRandom(), identity_.node_id,
      Then([this](const std::vector<Peer>& peers) { SaveManagers(peers); }));
  managers_->Begin(known);
  UseJoinAddress(known);
  const auto changed = [this](NodeIdentity renewed) {
    UseIdentity(std::move(renewed));
    listeners_->SetCredentials(identity_.credentials);
    if (agent_ != nullptr) agent_->SetTlsInfo(identity_.tls_info);
    OnRole({RoleEvent::kCertificate, identity_.role});
  };
  renewal_ = identities_->KeepValid({config_.node.state_dir, identity_, managers_, Then(changed)});
  if (identity_.role == pb::MANAGER) return OnRole({RoleEvent::kCertificate, pb::MANAGER});
  if (managers_->Empty()) {
    return Fail({Code::kFailedPrecondition,
                 "this node is a worker of cluster " + identity_.cluster_id +
                     " and knows no manager's address; set one with --join-addr or join.address"});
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

// The join address was meant for the first start. A member knows its managers, who may be others by
// now, and has to come back although that one is gone.
void Node::Life::UseJoinAddress(const std::vector<Peer>& known) {
  const std::string& address = config_.join.address;
  const auto is_it = [&](const Peer& peer) { return peer.address == address; };
  if (address.empty() || std::any_of(known.begin(), known.end(), is_it)) return;
  const bool manages = identity_.role == pb::MANAGER;
  if (known.empty() || !manages) managers_->AddLastResort({"", address});
  only_join_address_ = known.empty();
  // The join address of a guest is only a placeholder.
  if (setup_.only_worker) return;
  logger_.Write(manages ? LogLevel::kWarn : LogLevel::kInfo,
                "this node is already a member of a cluster and stays in it: the join address is "
                "ignored, unless this cluster was restored at that address. To join another "
                "cluster, remove certificates, raft and state.json from the state directory",
                {{"cluster.id", identity_.cluster_id},
                 {"join.address", address},
                 {"state_dir", config_.node.state_dir}});
}

Result<std::vector<Peer>> Node::Life::LoadManagers() {
  // A new cluster has no other managers, whatever the file says.
  if (info_.force_new_cluster) return std::vector<Peer>();
  const std::string path = config_.node.state_dir + std::string(kPeersFile);
  const auto text = ReadFile(files_, path);
  if (text.status().code() == Code::kNotFound) return std::vector<Peer>();
  if (!text.ok()) return text.status();
  auto peers = ParsePeers(*text);
  if (peers.ok()) return peers;
  return Status(peers.status().code(),
                path + ": " + peers.status().message() +
                    "\nhint: remove this list of the managers. A manager finds the others in its "
                    "log. A worker then needs --join-addr with a manager's address for one start");
}

// Returns the address of a known manager other than this node, which may be listed from before.
std::string Node::Life::FormerManager(const std::vector<Peer>& known) const {
  const std::vector<OwnAddress> own = OwnAddresses();
  const std::string advertised = addresses_.advertise();
  const std::string bound = addresses_.listen();
  const auto other = std::find_if(known.begin(), known.end(), [&](const Peer& peer) {
    return !IsOwn(peer.address, bound, advertised, own);
  });
  return other == known.end() ? "" : other->address;
}

void Node::Life::SaveManagers(const std::vector<Peer>& peers) {
  const Status saved = WriteFileAtomically(files_, config_.node.state_dir + std::string(kPeersFile),
                                           FormatPeers(peers), 0600);
  if (!saved.ok()) logger_.Warn("the list of managers was not saved", {{"error", saved.message()}});
  PublishMembership();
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
  metrics_.SetIdentity(identity_.cluster_id, identity_.node_id);
  if (setup_.on_credentials) setup_.on_credentials(identity_.credentials);
  OnMembership(
      {manages ? MembershipEvent::kManagerCertificate : MembershipEvent::kWorkerCertificate});
}

void Node::Life::OnNode(const pb::Node& node) noexcept {
  Then([this](const pb::Node& now) {
    node_ = now;
    if (IsRecorded(now)) OnMembership({MembershipEvent::kRecorded});
    if (on_duty_) {
      for (WorkerDuty* duty : Duties()) duty->OnNode(now);
    }
    const pb::NodeRole desired = setup_.only_worker ? pb::WORKER : now.spec().desired_role();
    OnRole({RoleEvent::kNode, desired, now.role()});
    if (now.certificate().status().state() == pb::IssuanceStatus::ROTATE) Renew(std::nullopt);
  })(node);
}

// The dispatcher writes a new node's description. The allocator then gives it an address on the
// ingress network, and the founder of a locked cluster replaces the key that it had in the clear.
bool Node::Life::IsRecorded(const pb::Node& node) const {
  const auto is_overlay = [](const pb::PluginDescription& plugin) {
    return plugin.type() == "Network" && plugin.name() == "overlay";
  };
  if (std::ranges::any_of(node.description().engine().plugins(), is_overlay) &&
      node.attachments().empty())
    return false;
  const bool founds_locked = info_.auto_lock && !info_.root_key_pem.empty();
  return node.has_description() && (!founds_locked || !node.certificate().certificate().empty());
}

void Node::Life::OnRootCa(const std::string& roots_pem) noexcept {
  Then([this, roots_pem] {
    if (renewal_) renewal_->SetRoots(roots_pem);
  })();
}

void Node::Life::OnSessionEnd(const Status& why) noexcept {
  metrics_.session->Set(0);
  Then([this, why] {
    if (why.cause() == Cause::kNodeRemoved) return OnExpelled();
    if (why.cause() == Cause::kUnknownAuthority) OnUnknownAuthority(why);
    if (foreign::Says(why.message(), foreign::Phrase::kCannotEncrypt)) {
      const std::string hint =
          "\nhint: this node gets no tasks until that is corrected. To take it out of the cluster, "
          "run `swarmctl leave --force`";
      OnMembership({MembershipEvent::kRefused, why.WithMessage(why.message() + hint)});
    }
  })();
}

// A manager that was known before may be mistaken for a moment; a whole cluster is not.
void Node::Life::OnUnknownAuthority(const Status& why) {
  const std::string& folder = config_.node.state_dir;
  if (!state_.has_session && only_join_address_) {
    return Fail(
        Status(why.code(), why.message() + "\nhint: this node's certificate and the manager at " +
                               config_.join.address +
                               " belong to different clusters; to join that manager's cluster, "
                               "remove certificates and raft from the state directory " +
                               folder));
  }
  if (++untrusted_sessions_ != kUntrustedSessions) return;
  logger_.Error(
      "the managers' certificates have a different root CA than this node's: the cluster may have "
      "been restored from before its root was rotated. To join it again, stop this node, remove "
      "certificates, raft and state.json from the state directory, and start it with a join "
      "address and token",
      {{"state_dir", folder}});
}

// This is logged once. The agent goes on asking, because whoever removed it may restore a backup.
void Node::Life::OnExpelled() {
  // A manager whose group works hears of its removal from that.
  if (HasLeader() || role_.expelled) return;
  // A manager that starts after its removal has no log to go on with, so it frees its machine.
  if (identity_.role == pb::MANAGER && !service_.ready() && !config_.node.safe_mode) {
    logger_.Warn(
        "this node was removed from its cluster, and leaves it now. It keeps its volumes, and "
        "`swarmctl join` lets it join again");
    return Submit(std::make_shared<MembershipRequest>(
        MembershipRequest{MembershipRequest::kLeave, [](const Status&) {}}));
  }
  const Status why(
      Code::kFailedPrecondition,
      "this node was removed from its cluster, which gives it no more tasks. Restoring a backup "
      "also removes the nodes that joined after the backup was made\n"
      "hint: to let it join again, run `swarmctl leave --force` and `swarmctl join` here. Or stop "
      "it, remove certificates, raft and state.json from the state directory " +
          config_.node.state_dir + ", and start it with a join address and token");
  logger_.Error("this node was removed from its cluster", {{"error", why.message()}});
  // Whoever runs a guest decides what follows.
  if (setup_.only_worker) return Fail({Code::kNotFound, why.message()});
  not_manager_.SetReason(why);
  OnRole({RoleEvent::kExpelled});
}

}  // namespace swarm::node
