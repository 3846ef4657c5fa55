#include "backups.h"

#include <utility>

#include "swarm/bind.h"
#include "swarm/fingerprint.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmd/v1/backup.calls.h"

namespace swarm::backup {
namespace {

constexpr std::size_t kPieceBytes = std::size_t{512} << 10U;
// Each transfer keeps a version of the store in memory for as long as its client reads.
constexpr std::size_t kMaxTransfers = 4;

Status Stopping() { return {Code::kUnavailable, "the manager is stopping; try again"}; }

}  // namespace

Result<std::unique_ptr<Backups>> Backups::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  SWARM_ASSIGN_OR_RETURN(Consensus * consensus, context.Require<Consensus>());
  return std::make_unique<Backups>(context, *store, *consensus);
}

Backups::~Backups() {
  if (loop_) loop_->Stop();
}

template <class Fn>
auto Backups::OnLoop(Fn fn) {
  return Bind(loop_, std::weak_ptr(loop_), std::move(fn));
}

void Backups::Start(Function<void(Status)> done) noexcept {
  loop_ = context_.runtime().NewLoop("backup", LoopKind::kBlocking);
  for (const bool confirm : {true, false}) {
    auto registration = context_.router().Register(
        confirm ? swarmd::v1::Backups::kCreateBackup.path
                : swarmd::v1::Backups::kCreateLocalBackup.path,
        MakeServerStreamHandler<swarmd::v1::CreateBackupRequest>(
            OnLoop([this, confirm](ServerStreamPtr stream, const auto& /*request*/) {
              Open(std::move(stream), confirm);
            })));
    if (!registration.ok()) return done(registration.status());
    registrations_.push_back(std::move(*registration));
  }
  done({});
}

void Backups::Stop(Function<void()> done) noexcept {
  if (!loop_) return done();
  registrations_.clear();
  loop_->Post([this, done = std::move(done)]() mutable {
    stopped_ = true;
    while (!transfers_.empty()) End(transfers_.begin()->first, Stopping());
    done();
  });
}

void Backups::Open(ServerStreamPtr stream, bool confirm) {
  if (stopped_) return stream->Finish(Stopping());
  if (transfers_.size() == kMaxTransfers) {
    return stream->Finish(
        {Code::kResourceExhausted, "this manager is sending " + std::to_string(kMaxTransfers) +
                                       " backups already; wait for one to finish"});
  }
  const std::uint64_t id = ++last_id_;
  transfers_.emplace(id, Transfer{std::move(stream)});
  if (!confirm) return Begin(id, {});
  consensus_.ConfirmLeadership(OnLoop([this, id](const Status& status) { Begin(id, status); }));
}

void Backups::Begin(std::uint64_t id, const Status& confirmed) {
  if (stopped_ || !confirmed.ok()) return End(id, confirmed);
  const ViewPtr view = store_.Read();
  if (view->Count(Table::kCluster) == 0) {
    return End(id, {Code::kUnavailable, "this manager has not received the cluster's data yet"});
  }
  auto pieces = StorePieces::Of(*view);
  if (!pieces.ok()) return End(id, pieces.status());

  swarmd::v1::BackupPiece first;
  swarmd::v1::BackupHeader& header = *first.mutable_header();
  header.set_cluster_id(context_.node().cluster_id);
  header.set_node_id(context_.node().node_id);
  header.set_version(kSdkVersion);
  SetTimestamp(context_.runtime().clock().Now(), header.mutable_time());
  header.set_index(view->index().value());
  header.set_objects(pieces->objects());
  for (const Member& member : consensus_.Members()) {
    swarmd::v1::BackupHeader::Member& added = *header.add_members();
    added.set_raft_id(member.raft_id.value());
    added.set_node_id(member.node_id);
    added.set_address(member.address);
  }
  Transfer& transfer = transfers_.at(id);
  transfer.pieces = std::move(*pieces);
  transfer.stream->Send(Payload::Of(std::move(first)),
                        OnLoop([this, id](bool sent) { SendNext(id, sent); }));
}

// Only one piece is in flight at a time, so a slow client does not use up memory.
void Backups::SendNext(std::uint64_t id, bool sent) {
  if (stopped_) return;
  Transfer& transfer = transfers_.at(id);
  if (!sent) return End(id, {Code::kCancelled, "the client has disconnected"});
  if (transfer.pieces.done()) return End(id, {});
  swarmd::v1::BackupPiece piece;
  piece.set_data(transfer.pieces.Next(kPieceBytes));
  piece.set_last(transfer.pieces.done());
  transfer.stream->Send(Payload::Of(std::move(piece)),
                        OnLoop([this, id](bool arrived) { SendNext(id, arrived); }));
}

void Backups::End(std::uint64_t id, const Status& status) {
  if (const auto ended = transfers_.extract(id)) ended.mapped().stream->Finish(status);
}

}  // namespace swarm::backup
