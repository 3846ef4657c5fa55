#include "recovery.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/delimited_message_util.h>
#include <algorithm>
#include <set>
#include "base/shell_word.h"
#include "base/strings.h"
#include "constraint/eligibility.h"
#include "images.h"
#include "kit/text.h"
#include "node_calls.h"
#include "restore_volumes.h"
#include "volumes/stored_copies.h"
#include "volumes/writers.h"

namespace swarm::backup {
namespace {

Status StoreRecovery(Job& job, const api::Recovery& recovery) {
  return job.Write([recovery](Transaction& tx) { return kRecovery.Put(tx, kOnlyKey, recovery); });
}

// A recovery's record has at most this many messages of each kind.
constexpr int kMaxRecoveryMessages = 500;

void NoteRestored(const std::string& what, api::Recovery* recovery) {
  if (recovery->restored_size() < kMaxRecoveryMessages &&
      std::ranges::count(recovery->restored(), what) == 0)
    recovery->add_restored(what);
}

// Each image is loaded only once, because its tag may get a newer image afterwards.
Status RecoverImages(Job& job, const Repository& repository, const History& all,
                     api::Recovery* recovery, std::vector<std::string>* missing) {
  auto& left = *recovery->mutable_state()->mutable_images();
  for (int i = left.size() - 1; i >= 0; --i) {
    const Backup* image = FindById(all, left[i]);
    const Status status =
        image == nullptr
            ? Status(Code::kNotFound, "the repository lacks the image " + left[i])
            : RestoreImage(job, repository, *image).WithContext("image " + image->name());
    if (status.ok()) NoteRestored("image " + image->name(), recovery);
    status.ok() ? left.DeleteSubrange(i, 1) : missing->push_back(status.message());
    SWARM_RETURN_IF_ERROR(StoreRecovery(job, *recovery));
  }
  return Status::Ok();
}

// Returns whether a global service uses the item. Its tasks would start with an empty volume,
// because they do not wait for the volume of another node.
bool HasGlobalUser(const Item& item) {
  return std::ranges::any_of(item.users,
                             [](const auto& user) { return user.second->spec().has_global(); });
}

// Returns whether no node can take the copy of a lost node, because the service is global and each
// remaining node has its own copy.
bool HasCopyOnEachNode(const Reader& store, const Item& item) {
  const auto nodes = store.Find<pb::Node>(By::All()).value();
  return HasGlobalUser(item) && std::ranges::all_of(nodes, [&](const auto& node) {
           return !IsReady(store, node->id()) ||
                  std::ranges::count(volumes::StoredCopies(store, item.name()), node->id(),
                                     &api::LocalVolume::node_id) > 0;
         });
}

// Returns whether a node has its own content at this path, as each machine has for /etc/ssl/certs.
bool HasOwnContent(Job& job, const Item& item) {
  const auto nodes = job.Read()->Find<pb::Node>(By::All()).value();
  return item.name().starts_with('/') && std::ranges::any_of(nodes, [&](const auto& node) {
           api::LocalVolume there = item.copy;
           there.set_node_id(node->id());
           const auto probe =
               IsReady(*job.Read(), node->id()) ? ProbeFolder(job, there) : std::nullopt;
           return probe && (probe->has_files() || probe->state() == api::FolderProbe::NO_FOLDER);
         });
}

// Handles a lost node's copy that no remaining node can take (see HasCopyOnEachNode). Adds it to
// `missing` unless its backup is empty, because the copies of a global service hold different data.
void NoteSurplusCopy(const History& good, const Item& item, api::Recovery* recovery,
                     std::vector<std::string>* missing) {
  const auto found = RestorationOf(good, item);
  if (!found.ok()) return missing->push_back(item.Describe() + ": " + found.status().message());
  const Backup& backup = found->backup;
  if (backup.kind() == Backup::VOLUME && backup.file_bytes() == 0)
    return NoteRestored("not " + item.Describe() + ", which was empty", recovery);
  missing->push_back(
      item.Describe() +
      ": each node already has another copy for its global service\nhint: add a node. "
      "If its task starts empty, run `swarmctl backup restore " +
      base::ShellWord(item.name()) + " --id " + backup.id() + " --node NODE`");
}

// Restores the volumes in `lost`, and adds each failure to `missing`. Returns whether tasks may
// start.
bool RecoverVolumes(Job& job, const Repository& repository, const History& good, const Items& lost,
                    api::Recovery* recovery, std::vector<std::string>* missing) {
  for (const Item& item : lost) {
    if (item.not_covered.empty() || !item.has_data || item.disposable || item.users.empty())
      continue;
    if (item.writers.empty() && HasOwnContent(job, item)) {
      NoteRestored(
          "not " + item.name() + ", which tasks only read; they use the copy on their own machine",
          recovery);
    } else {
      missing->push_back(item.Describe() + " was not covered: " + item.not_covered);
    }
  }
  bool may_start = true;
  // A node holds only one volume of each name, so the copies that replicas need are restored first.
  std::vector<Items> groups = GroupsOf(lost);
  std::ranges::stable_partition(
      groups, [](const Items& group) { return std::ranges::any_of(group, &Item::IsClaimed); });
  for (const Items& group : groups) {
    if (HasCopyOnEachNode(*job.Read(), group.front())) {
      for (const Item& item : group) NoteSurplusCopy(good, item, recovery, missing);
      continue;
    }
    std::vector<Restoration> all;
    for (const Item& item : group) {
      const auto found = RestorationOf(good, item);
      found.ok() ? all.push_back(*found)
                 : missing->push_back(item.Describe() + ": " + found.status().message());
    }
    std::vector<std::string> warnings;
    const Status status =
        all.empty() ? Status() : RestoreVolumes(job, repository, all, false, "", &warnings);
    if (!status.ok()) missing->push_back(group.front().Describe() + ": " + status.message());
    for (const Restoration& one : status.ok() ? all : std::vector<Restoration>()) {
      const std::string warning = EmptinessWarning(good, one);
      NoteRestored(volumes::DescribeData(one.target.volume().name()) + " of " +
                       kit::DateText(InstantOf(one.backup)) +
                       (warning.empty() ? "" : ", but " + warning),
                   recovery);
    }
    for (const std::string& warning : warnings) NoteRestored("WARNING: " + warning, recovery);
    const bool is_temporary = !status.ok() && status.code() != Code::kFailedPrecondition;
    if (is_temporary && std::ranges::any_of(group, HasGlobalUser)) may_start = false;
  }
  return may_start;
}

// Finds the volumes that were first saved after the cluster's state, and so are missing from it.
void FindLaterVolumes(const Reader& store, const History& good, const Backup& state,
                      std::vector<std::string>* missing) {
  std::set<std::string> named;
  for (const Backup& backup : good) {
    if (backup.kind() > Backup::DUMP || backup.instant_ms() <= state.instant_ms() ||
        !volumes::StoredCopies(store, backup.name()).empty() ||
        (backup.kind() == Backup::DUMP && backup.name().ends_with(".dump")) ||
        !named.insert(backup.name()).second)
      continue;
    missing->push_back(volumes::DescribeData(backup.name()) +
                       (backup.stack().empty() ? "" : " of stack " + backup.stack()) +
                       " is newer than the saved state of the cluster; run `swarmctl backup " +
                       (backup.kind() == Backup::DUMP
                            ? "export " + base::ShellWord(backup.name()) + " FILE"
                            : "restore " + base::ShellWord(backup.name())) +
                       "`, and deploy its services again");
  }
}

// Finds the stacks whose volumes were saved during a release that the saved state lacks.
void FindLostReleases(const History& good, const Backup& state, std::vector<std::string>* missing) {
  std::set<std::string> stacks;
  for (auto backup = good.rbegin(); backup != good.rend(); ++backup) {
    if (backup->released_ms() <= state.instant_ms() || !stacks.insert(backup->stack()).second)
      continue;
    missing->push_back("the release of stack " + backup->stack() + " of " +
                       kit::DateText(WallTime(std::chrono::milliseconds(backup->released_ms()))) +
                       " is newer than the saved state of the cluster, but the backup of " +
                       backup->name() + " has that release's data; deploy the stack again");
  }
}

void FindUnplacedServices(const Reader& store, std::vector<std::string>* missing) {
  const auto nodes = store.Find<pb::Node>(By::All()).value();
  const auto services = store.Find<pb::Service>(By::All()).value();
  for (const ServicePtr& service : services) {
    const constraint::Eligibility eligible(*service, store);
    const auto suits = [&](const auto& node) {
      return IsReady(store, node->id()) && eligible.Allows(*node);
    };
    const pb::ServiceSpec& spec = service->spec();
    const bool wants_tasks = spec.has_global() || spec.replicated().replicas() > 0;
    if (!wants_tasks || model::Of(spec).IsStopped() ||
        spec.task().placement().constraints().empty() || std::ranges::any_of(nodes, suits))
      continue;
    missing->push_back("service " + spec.annotations().name() +
                       " does not run, because no node meets its constraints (" +
                       base::Join(spec.task().placement().constraints(), ", ") +
                       "); add or label a node, or deploy its stack again");
  }
}

}  // namespace

Result<Contents> ReadState(const Repository& repository, const Backup& state) {
  Contents contents;
  std::string& bytes = contents.store;
  SWARM_RETURN_IF_ERROR(repository.Read(state, [&bytes](std::string_view data) {
    return bytes.append(data).size() < INT32_MAX
               ? Status()
               : Status(Code::kResourceExhausted, "the cluster's state is larger than 2 GiB");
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
  const std::uint32_t generation = NewestGeneration(good);
  good = GoodBackups(std::move(good), source.at());
  const Backup* state = NewestOf(good, kStateName, "", true);
  if (state == nullptr)
    return Status(Code::kNotFound,
                  std::string("the repository has no backup of a cluster's state") +
                      (source.has_at() ? " until that time" : ""));
  FetchedState out{{}, source.repository(), {}, generation};
  out.recovery.set_until_ms(good.back().instant_ms());
  *out.recovery.mutable_state() = *state;
  *out.recovery.mutable_at() = source.at();
  SWARM_ASSIGN_OR_RETURN(out.contents, ReadState(repository, *state));
  return out;
}

Status ContinueRecovery(Job& job) {
  auto recovery = kRecovery.Get(*job.Read(), kOnlyKey);
  if (!recovery) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  const Repository repository = job.Open(settings);
  job.Begin("opening the repository");
  const Result<History> all = repository.List();
  std::vector<std::string> missing;
  if (all.ok()) {
    SWARM_RETURN_IF_ERROR(RecoverImages(job, repository, *all, &*recovery, &missing));
    const ViewPtr view = job.Read();
    Items lost = CoverageOf(*view, settings, job.Now());
    std::erase_if(lost, [&](const Item& item) {
      const auto node = view->Get<pb::Node>(item.copy.node_id());
      if (item.copy.node_id().empty()) return item.is_state();
      return item.is_extra_dump ||
             std::ranges::count(recovery->former_nodes(), item.copy.node_id()) == 0 ||
             (node && node->status().state() != pb::NodeStatus::DOWN);
    });
    // Ignore later backups, because the former cluster may still be making them.
    History good = GoodBackups(*all, recovery->at());
    std::erase_if(good, [until = recovery->until_ms()](const Backup& backup) {
      return until != 0 && backup.instant_ms() > until;
    });
    if (RecoverVolumes(job, repository, good, lost, &*recovery, &missing)) {
      SWARM_RETURN_IF_ERROR(job.Write(
          [id = recovery->paused_node()](Transaction& tx) { return ActivatePausedNode(tx, id); }));
      recovery->clear_paused_node();
    }
    FindLaterVolumes(*job.Read(), good, recovery->state(), &missing);
    FindLostReleases(good, recovery->state(), &missing);
    FindUnplacedServices(*job.Read(), &missing);
  } else {
    missing.push_back(all.status().message());
  }
  if (!recovery->paused_node().empty())
    missing.emplace_back(
        "no task starts until that is fixed, or until you run `swarmctl node activate`");
  missing.resize(std::min<std::size_t>(missing.size(), kMaxRecoveryMessages));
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
