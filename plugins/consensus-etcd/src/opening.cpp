#include "opening.h"

#include <algorithm>
#include <utility>

#include "base/replaced_logs.h"
#include "encryption.h"
#include "local_file.h"
#include "membership_service.h"
#include "swarm/store_errors.h"

namespace swarm::etcd {
namespace {

constexpr Duration kOpeningTimeout = std::chrono::seconds(45);
constexpr Duration kJoinPause = std::chrono::seconds(1);

bool IsTemporaryJoinError(const Status& why) {
  return why.code() == Code::kUnavailable || why.cause() == Cause::kNoLeader;
}

records::LocalState LocalStateOf(const records::Group& group, const records::Member& self) {
  records::LocalState local;
  local.set_log_id(group.log_id());
  local.set_node_id(self.node_id());
  local.set_member_id(self.id());
  local.set_group_version(group.version());
  return local;
}

}  // namespace

Opening::Opening(Context& context)
    : context_(context), reader_(context), give_up_at_(context.Now() + kOpeningTimeout) {}

void Opening::Open(Done done) {
  done_ = std::move(done);
  const NodeInfo& node = context_.node;
  const auto local = LoadLocalState(context_.runtime.files(), node.state_dir);
  const Code code = local.status().code();
  replaces_folder_ =
      code == Code::kFailedPrecondition && !node.join_address.empty() && !node.force_new_cluster;
  if (local.ok()) {
    local_ = *local;
    context_.client.ExpectLog(local->log_id());
  } else if (code != Code::kNotFound && !replaces_folder_) {
    return Finish(local.status());
  }
  reader_.ReadState([this](const Result<State>& state) {
    if (state.ok()) return local_ ? Continue(*state) : CreateOrJoin(*state);
    if (!IsTransient(state.status())) return Finish(state.status());
    if (local_ && !context_.node.force_new_cluster) return Finish(*local_);
    const char* tls = context_.options.ca_file.empty() ? "" : ", and that etcd accepts cert_file";
    const char* lack = context_.options.endpoints.size() == 1 ? "no endpoint of etcd answers"
                                                              : "too few endpoints of etcd answer";
    Finish(Status(Code::kUnavailable, state.status().message() + "\nhint: " + lack +
                                          ". Check plugins.consensus.endpoints, that etcd runs" +
                                          tls));
  });
}

void Opening::Restore(const StoreImage& image, Done done) {
  done_ = std::move(done);
  reader_.ReadState([this, &image](const Result<State>& state) {
    if (!state.ok()) return Finish(state.status());
    state->group.exists() ? Finish(PrefixInUse(context_, *state)) : CreateNewLog(&image);
  });
}

// Continues with an existing log. The log is not validated here: Replica does that at every read.
void Opening::Continue(const State& state) {
  const NodeInfo& node = context_.node;
  if (node.force_new_cluster) return ForceNewCluster(state);
  const records::SealedGroup& sealed = state.group.value;
  replaces_folder_ = sealed.cluster_id() == node.cluster_id &&
                     sealed.log_id() != local_->log_id() && !node.join_address.empty();
  if (replaces_folder_) return CreateOrJoin(state);
  if (!node.force_join) return Finish(*local_);
  CompareLogs(state.alive.size() > state.alive.count(local_->member_id()));
}

// Checks whether the manager at the join address has the same log. The cluster may have been
// restored under another prefix, and this manager must then not keep leading its old log. But if
// other members of the old log still run, the join address may be a leftover, so only log an error.
void Opening::CompareLogs(bool others_run) {
  auto manager = DialManager(context_.network, context_.node.join_address);
  if (!manager.ok()) return Finish(*local_);
  manager_ = *std::move(manager);
  const auto compare = [this, others_run](const Reply<swarmd::v1::ProbeSharedLogResponse>& there) {
    if (!there.ok() || (*there)->log_id().empty() || (*there)->log_id() == local_->log_id())
      return Finish(*local_);
    const Status why(Code::kFailedPrecondition,
                     "the manager at " + context_.node.join_address +
                         " has another log of this cluster than the one under the prefix " +
                         context_.options.prefix +
                         "\n"
                         "hint: to join that manager, give this node the same plugins.consensus. "
                         "To continue with this prefix, stop that manager");
    if (!others_run) return Finish(why);
    context_.log.Error("The cluster's managers have two different logs, and exchange no changes",
                       {{"error", why.message()}});
    Finish(*local_);
  };
  CallProbe(*manager_, callbacks_.Wrap(context_.loop, compare));
}

void Opening::CreateOrJoin(const State& state) {
  const NodeInfo& node = context_.node;
  if (!state.group.exists() && node.join_address.empty()) return CheckAndCreateLog();
  if (!state.group.exists()) {
    return Finish(Status(Code::kFailedPrecondition,
                         "the prefix " + context_.options.prefix +
                             " in etcd holds no cluster to join\nhint: give this node the same "
                             "plugins.consensus as the manager at " +
                             node.join_address));
  }
  const records::SealedGroup& sealed = state.group.value;
  if (sealed.cluster_id() != node.cluster_id) return Finish(PrefixInUse(context_, state));
  // An earlier start may have stopped after joining the group but before writing the local file.
  const auto group = OpenGroup(sealed, LogKeysOf(node));
  if (const records::Member* self = group.ok() ? FindNode(*group, node.node_id) : nullptr) {
    if (!node.force_new_cluster) return Save(*group, 0);
    local_ = LocalStateOf(*group, *self);
    return ForceNewCluster(state);
  }
  if (node.join_address.empty()) return Finish(PrefixInUse(context_, state));
  Join(sealed.log_id());
}

void Opening::CheckAndCreateLog() {
  if (!context_.options.compact) return CreateNewLog(nullptr);
  context_.client.CheckRightToCompact(callbacks_.Wrap([this](const Status& right) {
    if (right.code() != Code::kPermissionDenied) return CreateNewLog(nullptr);
    Finish(Status(Code::kFailedPrecondition, right.message()));
  }));
}

void Opening::CreateNewLog(const StoreImage* image) {
  records::Group group = NewGroup(*context_.random);
  records::Member& self = AddMember(group, context_.node.node_id, *context_.random);
  self.set_address(context_.node.advertise_address);
  self.set_public_key(PublicKeyOf(context_.node.log_key));
  FencedWriter& writer = NewWriter();
  if (image == nullptr) return Create(group, nullptr);

  const std::uint64_t index = image->index.value();
  Result<std::string> sealed = SealImage(*SealerFor(group, context_.runtime), index, image->data);
  if (!sealed.ok()) return Finish(sealed.status());
  records::Snapshot snapshot;
  snapshot.mutable_position()->set_index(index);
  snapshot.set_trimmed(index);
  snapshot.set_size(sealed->size());
  // The snapshot's name has the term 0, so that it sorts before the snapshots of all leaders.
  writer.WritePieces(kSnapshotBlobs + Sortable(0) + Sortable(context_.random->Next()),
                     *std::move(sealed),
                     [this, group, snapshot](const Result<records::Blob>& blob) mutable {
                       if (!blob.ok()) return Finish(blob.status());
                       *snapshot.mutable_blob() = *blob;
                       Create(group, &snapshot);
                     });
}

void Opening::Create(const records::Group& group, const records::Snapshot* snapshot) {
  const auto sealed = SealGroup(group, context_.node.cluster_id, context_.runtime);
  if (!sealed.ok()) return Finish(sealed.status());
  const Layout& layout = context_.layout;
  const records::Position position =
      snapshot != nullptr ? snapshot->position() : records::Position();
  api::TxnRequest txn;
  AddCompare(txn, layout.position(), 0);
  AddDelete(txn, layout.log(), layout.position());
  AddPut(txn, layout.position(), position.SerializeAsString());
  if (snapshot != nullptr) {
    AddPut(txn, layout.snapshot(), snapshot->SerializeAsString());
  } else {
    AddDelete(txn, layout.snapshot());
  }
  writer_->Replace(layout.group(), 0, sealed->SerializeAsString(), std::move(txn),
                   [this, group, index = position.index()](const Result<std::int64_t>& written) {
                     written.ok() ? Save(group, index) : Finish(written.status());
                   });
}

// Implements --force-new-cluster: removes all other members. The log may be older than the log that
// this manager has seen. The group's version jumps ahead, so that the other managers notice their
// removal, whichever version they had seen.
void Opening::ForceNewCluster(const State& state) {
  records::LocalState without_progress = *local_;
  without_progress.clear_index();
  without_progress.clear_group_version();
  Result<records::Group> group =
      CheckState(context_, state, without_progress, LogKeysOf(context_.node));
  if (group.status().code() == Code::kNotFound) {
    return Finish(Status(Code::kFailedPrecondition,
                         "this node is not among the managers of the log in etcd\n"
                         "hint: use --force-new-cluster on a node that is among them, and start "
                         "this node without it"));
  }
  if (!group.ok()) return Finish(group.status());
  const records::Member self = *FindMember(*group, local_->member_id());
  group->clear_members();
  *group->add_members() = self;
  group->set_version(((std::max(group->version(), local_->group_version()) >> 32) + 1) << 32);
  const std::uint64_t index = state.position.value.index();
  RotateKey(*group, index, false, *context_.random);
  const auto sealed = SealGroup(*group, context_.node.cluster_id, context_.runtime);
  if (!sealed.ok()) return Finish(sealed.status());

  api::TxnRequest txn;
  AddCompare(txn, context_.layout.group(), state.group.revision);
  AddCompare(txn, context_.layout.position(), state.position.revision);
  AddPut(txn, context_.layout.group(), sealed->SerializeAsString());
  AddDelete(txn, context_.layout.leader());
  context_.client.Txn(
      Payload::Of(std::move(txn)),
      callbacks_.Wrap([this, forced = *group, index](const Reply<api::TxnResponse>& reply) {
        if (reply.ok() && (*reply)->succeeded()) return Save(forced, index);
        if (!reply.ok() && !IsTransient(reply.status())) return Finish(reply.status());
        if (context_.Now() < give_up_at_) return Open(std::exchange(done_, nullptr));
        Finish(Status(Code::kAborted,
                      "the log in etcd keeps changing\nhint: another manager works; stop it, or "
                      "start this one without --force-new-cluster"));
      }));
}

void Opening::Join(const std::string& log_id) {
  auto manager = DialManager(context_.network, context_.node.join_address);
  if (!manager.ok()) return Finish(manager.status());
  manager_ = *std::move(manager);
  swarmd::v1::JoinSharedLogRequest request;
  request.set_address(context_.node.advertise_address);
  request.set_public_key(PublicKeyOf(context_.node.log_key));
  CallJoin(*manager_, std::move(request),
           callbacks_.Wrap(context_.loop, [this, log_id](const Result<Payload>& reply) {
             OnJoined(log_id, reply);
           }));
}

void Opening::OnJoined(const std::string& log_id, const Result<Payload>& reply) {
  const NodeInfo& node = context_.node;
  if (!reply.ok() && IsTemporaryJoinError(reply.status()) && context_.Now() < give_up_at_) {
    timer_ = context_.loop->After(kJoinPause, [this, log_id] { Join(log_id); });
    return;
  }
  const std::string through = "joining the managers through " + node.join_address;
  if (!reply.ok()) return Finish(reply.status().WithContext(through));
  const auto response = reply->As<swarmd::v1::JoinSharedLogResponse>();
  records::SealedGroup sealed;
  if (!response.ok() || !sealed.ParseFromString((*response)->group()) ||
      sealed.log_id() != log_id) {
    return Finish(Status(Code::kFailedPrecondition,
                         through + ": they do not use the log under the prefix " +
                             context_.options.prefix +
                             "\nhint: give this node the same plugins.consensus as that manager"));
  }
  const auto group = OpenGroup(sealed, LogKeysOf(node));
  if (!group.ok()) return Finish(group.status().WithContext(through));
  context_.log.Info("Joined the managers", {{"members", std::to_string(group->members_size())}});
  Save(*group, 0);
}

// The writer retries forever, so a timer limits the total time.
FencedWriter& Opening::NewWriter() {
  timer_ = context_.loop->After(std::chrono::minutes(5), [this] {
    Finish(Status(Code::kUnavailable, "etcd has not accepted the new log within five minutes"));
  });
  return writer_.emplace(context_, 0, [this](const Status& why) {
    Finish(why.code() == Code::kAborted ? PrefixInUse(context_, {}) : why);
  });
}

void Opening::Save(const records::Group& group, std::uint64_t index) {
  const NodeInfo& node = context_.node;
  const records::Member* self = FindNode(group, node.node_id);
  if (self == nullptr) return Finish(Status(Code::kAborted, "the group has removed this manager"));
  if (replaces_folder_) {
    const auto moved = base::RetainLog(context_.runtime.files(), node.state_dir);
    if (!moved.ok()) return Finish(moved.status());
    context_.log.Warn("The former log of this manager was moved to another folder",
                      {{"folder", *moved}});
  }
  records::LocalState local = LocalStateOf(group, *self);
  local.set_index(index);
  const Status saved = SaveLocalState(context_.runtime.files(), node.state_dir, local);
  if (!saved.ok()) return Finish(saved);
  Finish(std::move(local));
}

void Opening::Finish(Result<records::LocalState> outcome) {
  timer_.reset();
  manager_.reset();
  if (writer_) writer_->Close();
  std::exchange(done_, nullptr)(std::move(outcome));
}

}  // namespace swarm::etcd
