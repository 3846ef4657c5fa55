#include "verify.h"

#include <algorithm>
#include "kit/text.h"
#include "model/service.h"
#include "node_calls.h"
#include "recovery.h"
#include "save.h"
#include "save_volumes.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "volumes/stored_copies.h"
#include "volumes/task_mounts.h"

namespace swarm::backup {
namespace {

std::vector<ServicePtr> ScratchServices(const Reader& store) {
  auto found = store.Find<pb::Service>(By::NamePrefix(std::string(kScratchPrefix))).value();
  std::erase_if(found, [](const ServicePtr& service) {
    return !IsScratch(service->spec().annotations().name());
  });
  return found;
}

std::vector<api::LocalVolume> ScratchVolumes(const Reader& store) {
  std::vector<api::LocalVolume> found;
  const auto records = store.Find<pb::Resource>(
      By::CustomPrefix(volumes::kCopyNameIndex, std::string(kScratchPrefix)));
  for (const auto& record : *records) {
    api::LocalVolume copy;
    if (record->payload().UnpackTo(&copy) && IsScratch(copy.volume().name()) &&
        IsReady(store, copy.node_id()))
      found.push_back(copy);
  }
  return found;
}

Status Discard(std::string_view /*data*/) { return Status::Ok(); }

Status RemoveScratchServices(Job& job) {
  for (const ServicePtr& service : ScratchServices(*job.Read())) {
    pb::RemoveServiceRequest request;
    request.set_service_id(service->id());
    SWARM_RETURN_IF_ERROR(job.Call(pb::Control::kRemoveService, request).status());
  }
  return Status::Ok();
}

Status RunCheck(Job& job, pb::ServiceSpec spec, const std::string& node_id, const Policy& policy) {
  pb::CreateServiceRequest request;
  spec.mutable_annotations()->set_name(std::string(kScratchPrefix) + job.NewId());
  spec.mutable_task()->mutable_placement()->add_constraints("node.id==" + node_id);
  *request.mutable_spec() = std::move(spec);
  SWARM_ASSIGN_OR_RETURN(const auto created, job.Call(pb::Control::kCreateService, request));
  // Retry until the timeout, because a database refuses clients until it has replayed its log.
  for (const SteadyTime end = job.shared().component.SteadyNow() + policy.check_timeout;;) {
    SWARM_RETURN_IF_ERROR(job.Sleep(std::chrono::seconds(1)));
    Status checked =
        RunInTask(job, created.service(), node_id, policy.check, Discard, policy.check_timeout);
    if (checked.ok()) return RemoveScratchServices(job);
    if (job.shared().component.SteadyNow() >= end) return checked;
  }
}

// Returns the result in words, such as "its checksum is correct".
Result<std::string> VerifyVolumes(Job& job, const Repository& repository, const Items& group,
                                  std::vector<Restoration> all) {
  // Use the volume's own node. Another node may not be allowed to have the data or the check's
  // secrets.
  const std::string& node_id = group.front().copy.node_id();
  if (!IsReady(*job.Read(), node_id))
    return Status(Code::kFailedPrecondition, "its node is not ready");
  std::vector<std::string> scratch;
  for (Restoration& one : all) {
    one.target.mutable_volume()->set_name(
        scratch.emplace_back(std::string(kScratchPrefix) + job.NewId()));
    one.target.clear_stack();
  }
  std::map<std::string, ServicePtr> users;
  for (const Item& item : group) users.insert(item.writers.begin(), item.writers.end());
  const Status restored = RestoreVolumes(job, repository, all, false);
  const auto has_check = [](const auto& user) {
    return !PolicyOf(user.second->spec()).check.empty();
  };
  if (restored.code() == Code::kResourceExhausted && std::ranges::none_of(users, has_check)) {
    for (const Restoration& one : all) SWARM_RETURN_IF_ERROR(repository.Read(one.backup, Discard));
    return std::string(
        "it can be read completely, but its node has too little free space to restore it");
  }
  SWARM_RETURN_IF_ERROR(restored);
  for (const auto& [backup, target] : all) {
    Backup found;
    SWARM_RETURN_IF_ERROR(backup.by_file() ? ChecksumByFile(job, target, &found)
                                           : Checksum(job, target, "", &found));
    if (found.checksum() != backup.checksum() || found.file_bytes() != backup.file_bytes())
      return Status(Code::kDataLoss, "the restored files of " + backup.name() +
                                         " differ from those that were saved");
  }
  std::string result = "its checksum is correct";
  for (const auto& [name, service] : users) {
    const Policy policy = PolicyOf(service->spec());
    if (policy.check.empty()) continue;
    job.Begin("running the check of " + name);
    SWARM_RETURN_IF_ERROR(
        RunCheck(job, CheckSpecOf(service->spec(), group, scratch), node_id, policy)
            .WithContext("the command in swarm.backup.check of " + name));
    result += ", and the check of " + name + " has passed";
  }
  return result;
}

Result<std::string> VerifyState(Job& job, const Repository& repository, const History& good,
                                const Backup& state) {
  SWARM_RETURN_IF_ERROR(ReadState(repository, state).status());
  for (const std::string& id : state.images()) {
    const Backup* image = FindById(good, id);
    if (image == nullptr) return Status(Code::kDataLoss, "the repository lacks the image " + id);
    SWARM_RETURN_IF_ERROR(repository.Read(*image, Discard).WithContext("image " + image->name()));
  }
  job.Begin("checking the repository");
  SWARM_RETURN_IF_ERROR(repository.Check());
  return std::string("the backup and its images can be read, and the repository is complete");
}

Result<std::string> VerifyGroup(Job& job, const Repository& repository, const History& good,
                                const Items& group, const std::vector<Restoration>& all) {
  const Backup& first = all.front().backup;
  job.Begin("verifying " + group.front().Describe(), 0, &first.stack());
  if (first.kind() == Backup::CLUSTER) return VerifyState(job, repository, good, first);
  if (first.kind() == Backup::VOLUME) return VerifyVolumes(job, repository, group, all);
  SWARM_RETURN_IF_ERROR(repository.Read(first, Discard));
  return std::string("its dump can be read; no check runs on a dump");
}

}  // namespace

pb::ServiceSpec CheckSpecOf(const pb::ServiceSpec& service, const Items& group,
                            const std::vector<std::string>& scratch) {
  pb::ServiceSpec spec;
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  if (service.task().resources().has_limits())
    *spec.mutable_task()->mutable_resources()->mutable_limits() =
        service.task().resources().limits();
  pb::ContainerSpec& container = *spec.mutable_task()->mutable_container() =
      service.task().container();
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  if (const std::string* executor = model::Of(service).TextOf(option::kExecutor))
    option::kExecutor.Set(&labels, *executor);
  option::kVolumes.Set(&labels, "disposable");
  container.clear_labels();
  option::kNetworkMode.Set(container.mutable_labels(), "none");
  container.mutable_healthcheck()->Clear();
  container.mutable_healthcheck()->add_test("NONE");
  container.mutable_stop_grace_period()->set_seconds(1);

  pb::ContainerSpec original = container;
  container.clear_mounts();
  const auto is_own = [&service](const Item& item) {
    return item.users.contains(service.annotations().name());
  };
  for (const Item& item : group) {
    if (item.copy.volume().has_slot() && is_own(item))
      volumes::AddImageVolumes({item.copy.volume().slot().target()}, &original);
  }
  using Kind = model::Mount::Kind;
  for (const model::Mount& given : model::MountsOf(original)) {
    pb::Mount mount = given.spec();
    const auto item = std::ranges::find_if(
        group, [&](const Item& one) { return is_own(one) && Mounts(given, one); });
    if (item != group.end()) {
      mount.set_type(pb::Mount::VOLUME);
      mount.set_source(scratch[static_cast<std::size_t>(item - group.begin())]);
      mount.clear_bind_options();
      mount.mutable_volume_options()->clear_driver_config();
      mount.mutable_volume_options()->clear_labels();
      mount.mutable_volume_options()->set_nocopy(true);
    } else if (given.Is(Kind::kCluster) || (given.Is(Kind::kFolder) && !given.HoldsData())) {
      continue;  // a socket or a device accepts writes even on a read-only mount
    } else if (!given.Is(Kind::kMemory)) {
      mount.set_readonly(!mount.source().empty());
      if (mount.source().empty()) mount.clear_volume_options();
    }
    *container.add_mounts() = std::move(mount);
  }
  return spec;
}

bool HasScratch(const Reader& store) {
  return !ScratchServices(store).empty() || !ScratchVolumes(store).empty();
}

Status RemoveScratch(Job& job) {
  SWARM_RETURN_IF_ERROR(RemoveScratchServices(job));
  for (int attempts = 0;; ++attempts) {
    Status status;
    for (const api::LocalVolume& copy : ScratchVolumes(*job.Read())) {
      api::LocalVolumeRequest request;
      request.set_name(copy.volume().name());
      request.set_node_id(copy.node_id());
      if (const auto removed = job.Call(api::LocalVolumes::kRemoveLocalVolume, request);
          !removed.ok())
        status = removed.status();
    }
    if (status.ok() || attempts == 15) return status;
    // Retry, because the check's task may still be using the volume.
    SWARM_RETURN_IF_ERROR(job.Sleep(std::chrono::seconds(1)));
  }
}

Status VerifyGroups(Job& job, const api::BackupSettings& settings,
                    const std::vector<Items>& groups) {
  const Repository repository = job.Open(settings);
  job.Begin("opening the repository");
  SWARM_ASSIGN_OR_RETURN(History good, repository.List());
  good = GoodBackups(std::move(good));
  std::vector<Status> failures;
  for (const Items& group : groups) {
    const auto verify = [&]() -> Result<WallTime> {
      std::vector<Restoration> all;
      for (const Item& item : group) {
        SWARM_ASSIGN_OR_RETURN(all.emplace_back(), RestorationOf(good, item));
        // Refuse a backup that was made of another volume, because the service's check command
        // could read its data.
        const Backup& backup = all.back().backup;
        if (backup.name() != item.name() && backup.kind() != Backup::DUMP)
          return Status(Code::kNotFound, "it has no backup");
        if (StackWithRights(*job.Read(), backup) != item.copy.stack() ||
            backup.of_machine() != item.is_of_machine())
          return Status(Code::kNotFound, "it has no backup");
      }
      SWARM_ASSIGN_OR_RETURN(const std::string result,
                             VerifyGroup(job, repository, good, group, all));
      for (std::size_t i = 0; i < group.size(); ++i)
        job.Report("Verified " + group[i].Describe() + " of " +
                       kit::DateText(InstantOf(all[i].backup)) + ": " + result,
                   &all[i].backup);
      return job.Now();
    };
    const Result<WallTime> outcome = verify();
    // Record no failed verification if a volume was never saved. That is reported as another
    // problem.
    if (outcome.ok() || std::ranges::all_of(group, [](const Item& item) {
          return item.status.saved().has_good_at();
        }))
      SWARM_RETURN_IF_ERROR(job.Record(group, &api::BackupStatus::mutable_verified, outcome));
    if (!outcome.ok())
      failures.push_back(
          outcome.status().WithContext(group.front().Describe() + " was not verified"));
    // The leader removes any leftovers later.
    (void)RemoveScratch(job);
  }
  return CombineFailures(failures);
}

Status VerifyBackup(Job& job, const api::BackupRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const auto groups, RequestedGroups(job, settings, request));
  return VerifyGroups(job, settings, groups);
}

}  // namespace swarm::backup
