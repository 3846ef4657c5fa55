#include "recovery.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/delimited_message_util.h>
#include <algorithm>
#include "images.h"
#include "restore_volumes.h"

namespace swarm::backup {
namespace {

Status StoreRecovery(Job& job, const api::Recovery& recovery) {
  return job.Write([recovery](Transaction& tx) { return kRecovery.Put(tx, kOnlyKey, recovery); });
}

// Each is loaded once, because its tag may get a newer image afterwards.
Status RecoverImages(Job& job, const Repository& repository, const History& all,
                     api::Recovery* recovery, std::vector<std::string>* missing) {
  auto& left = *recovery->mutable_state()->mutable_images();
  for (int i = left.size() - 1; i >= 0; --i) {
    const auto image = std::ranges::find(all, left[i], &Backup::id);
    const Status status =
        image == all.end()
            ? Status(Code::kNotFound, "the repository lacks the image " + left[i])
            : RestoreImage(job, repository, *image).WithContext("image " + image->name());
    status.ok() ? left.DeleteSubrange(i, 1) : missing->push_back(status.message());
    SWARM_RETURN_IF_ERROR(StoreRecovery(job, *recovery));
  }
  return Status::Ok();
}

// Unlike other tasks, those of a global service do not wait for the volume of another node.
bool HasGlobalUser(const Item& item) {
  return std::ranges::any_of(item.users,
                             [](const auto& user) { return user.second->spec().has_global(); });
}

// Returns whether tasks may start.
bool RecoverVolumes(Job& job, const Repository& repository, const History& good, const Items& lost,
                    std::vector<std::string>* missing) {
  for (const Item& item : lost) {
    if (!item.not_covered.empty() && !item.disposable && !item.users.empty())
      missing->push_back(item.Describe() + " was not covered: " + item.not_covered);
  }
  bool may_start = true;
  for (const Items& group : GroupsOf(lost)) {
    std::vector<Restoration> all;
    for (const Item& item : group) {
      const auto found = RestorationOf(good, item);
      found.ok() ? all.push_back(*found)
                 : missing->push_back(item.Describe() + ": " + found.status().message());
    }
    const Status status = all.empty() ? Status() : RestoreVolumes(job, repository, all, false);
    if (!status.ok()) missing->push_back(group.front().Describe() + ": " + status.message());
    const bool may_pass = !status.ok() && status.code() != Code::kFailedPrecondition;
    if (may_pass && std::ranges::any_of(group, HasGlobalUser)) may_start = false;
  }
  return may_start;
}

}  // namespace

Result<Contents> ReadState(const Repository& repository, const Backup& state) {
  Contents contents;
  std::string& bytes = contents.store;
  SWARM_RETURN_IF_ERROR(repository.Read(state, [&bytes](std::string_view data) {
    return bytes.append(data).size() < INT32_MAX
               ? Status()
               : Status(Code::kResourceExhausted, "the cluster's state has more than 2 GiB");
  }));
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                               static_cast<int>(bytes.size()));
  if (!google::protobuf::util::ParseDelimitedFromCodedStream(&contents.header, &input, nullptr))
    return Status(Code::kDataLoss, "the cluster's state cannot be read");
  bytes.erase(0, static_cast<std::size_t>(input.CurrentPosition()));
  return contents;
}

Result<FetchedState> FetchState(const Repository& repository, const api::RecoverySource& source) {
  SWARM_RETURN_IF_ERROR(CheckAccess(source.repository()));
  SWARM_RETURN_IF_ERROR(repository.Open());
  SWARM_ASSIGN_OR_RETURN(History good, repository.List());
  good = GoodBackups(std::move(good), source.at());
  const Backup* state = NewestOf(good, kStateName, "", true);
  if (state == nullptr)
    return Status(Code::kNotFound,
                  std::string("the repository has no backup of a cluster's state") +
                      (source.has_at() ? " until that time" : ""));
  FetchedState out{{}, source.repository(), {}};
  *out.recovery.mutable_state() = *state;
  *out.recovery.mutable_at() = source.at();
  SWARM_ASSIGN_OR_RETURN(out.contents, ReadState(repository, *state));
  return out;
}

Status ContinueRecovery(Job& job) {
  auto recovery = kRecovery.Get(*job.Read(), kOnlyKey);
  if (!recovery) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  const Repository repository = job.Open(settings.repository());
  job.Begin("opening the repository");
  const Result<History> all = repository.List();
  std::vector<std::string> missing;
  if (all.ok()) {
    SWARM_RETURN_IF_ERROR(RecoverImages(job, repository, *all, &*recovery, &missing));
    const ViewPtr view = job.Read();
    Items lost = CoverageOf(*view, settings, job.Now());
    std::erase_if(lost, [&](const Item& item) {
      const auto node = view->Get<pb::Node>(item.copy.node_id());
      return std::ranges::count(recovery->former_nodes(), item.copy.node_id()) == 0 ||
             (node && node->status().state() != pb::NodeStatus::DOWN);
    });
    if (RecoverVolumes(job, repository, GoodBackups(*all, recovery->at()), lost, &missing)) {
      SWARM_RETURN_IF_ERROR(job.Write(
          [id = recovery->paused_node()](Transaction& tx) { return ActivatePausedNode(tx, id); }));
      recovery->clear_paused_node();
    }
  } else {
    missing.push_back(all.status().message());
  }
  if (!recovery->paused_node().empty())
    missing.emplace_back("no task starts until that is mended, or until `swarmctl node activate`");
  missing.resize(std::min<std::size_t>(missing.size(), 500));
  recovery->mutable_missing()->Assign(missing.begin(), missing.end());
  recovery->set_tried(true);
  return StoreRecovery(job, *recovery);
}

Status ActivatePausedNode(Transaction& tx, const std::string& id) {
  const auto node = tx.Get<pb::Node>(id);
  if (!node || node->spec().availability() != pb::NodeSpec::PAUSE) return Status::Ok();
  auto changed = std::make_shared<pb::Node>(*node);
  changed->mutable_spec()->set_availability(pb::NodeSpec::ACTIVE);
  return tx.Update(std::move(changed));
}

}  // namespace swarm::backup
