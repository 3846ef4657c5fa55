#include "restore_stack.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "base/shell_word.h"
#include "images.h"
#include "kit/text.h"
#include "model/service.h"
#include "node_calls.h"
#include "recovery.h"
#include "restore_volumes.h"
#include "rollout/equivalence.h"
#include "rollout/rollback.h"
#include "service/image_pins.h"
#include "service/release_records.h"
#include "slot_volumes.h"
#include "swarmd/v1/images.calls.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmd/v1/releases.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "volumes/stored_copies.h"

namespace swarm::backup {
namespace {

using rollout::NameOf;

// The objects of a saved cluster state. Of the services, only the stack's are kept.
struct SavedStack {
  Backup state;
  pb::StoreSnapshot objects;
};

using ServicesByName = std::map<std::string, ServicePtr>;

Result<SavedStack> FindSavedStack(Job& job, const Repository& repository, const History& good,
                                  const api::BackupRequest& request) {
  for (auto state = good.rbegin(); state != good.rend(); ++state) {
    if (state->kind() != Backup::CLUSTER) continue;
    job.Begin("reading the cluster's state of " + kit::DateText(InstantOf(*state)));
    SWARM_ASSIGN_OR_RETURN(const Contents contents, ReadState(repository, *state));
    SavedStack saved{*state, {}};
    if (!saved.objects.ParseFromString(contents.store))
      return Status(Code::kDataLoss, "the objects of backup " + state->id() + " cannot be read");
    auto& services = *saved.objects.mutable_services();
    services.erase(std::remove_if(services.begin(), services.end(),
                                  [&request](const pb::Service& service) {
                                    return !rollout::IsServiceOf(request.stack(), service);
                                  }),
                   services.end());
    if (!services.empty()) return saved;
  }
  return Status(Code::kNotFound,
                "no backup of the cluster's state has the stack " +
                    kit::PrintableLine(request.stack(), 200) +
                    (request.has_at() ? " until that time" : "") +
                    "\nhint: deploy its files again. Without --services, this command restores its "
                    "volumes");
}

std::vector<api::LocalVolume> SavedCopies(const SavedStack& saved) {
  std::vector<api::LocalVolume> copies;
  for (const pb::Resource& resource : saved.objects.resources()) {
    api::LocalVolume copy;
    if (resource.kind() == volumes::kCopyKind && resource.payload().UnpackTo(&copy) &&
        copy.state() != api::LocalVolume::SET_ASIDE)
      copies.push_back(std::move(copy));
  }
  return copies;
}

// Returns the host folder that has the copy's files, or "" for a plain volume.
std::string FolderOf(const api::LocalVolume& copy) {
  const std::string& name = copy.volume().name();
  return name.starts_with('/')
             ? name
             : model::BoundFolder(copy.volume().driver(), copy.volume().options());
}

std::optional<api::FolderProbe> ProbeFolderOf(Job& job, api::LocalVolume copy) {
  copy.mutable_volume()->set_name(FolderOf(copy));
  return ProbeFolder(job, copy);
}

// Returns the ID of the node on which to create a deleted volume again, or "" if any node will do.
// A volume that is bound to a folder needs a node that has the folder. A missing folder is not
// created, because its disk may not be mounted.
Result<std::string> ChooseNodeFor(Job& job, api::LocalVolume copy) {
  const ViewPtr view = job.Read();
  const auto former = view->Get<pb::Node>(copy.node_id());
  if (FolderOf(copy).empty() || (former && !IsReady(*view, former->id())))
    return former ? former->id() : "";
  for (const auto& node : former ? std::vector{former} : view->Find<pb::Node>(By::All()).value()) {
    if (!IsReady(*view, node->id())) continue;
    copy.set_node_id(node->id());
    const auto probe = ProbeFolderOf(job, copy);
    if (probe ? probe->state() != api::FolderProbe::MISSING : former != nullptr) return node->id();
  }
  return Status(
      Code::kFailedPrecondition,
      "volume " + copy.volume().name() + " is bound to the folder " + FolderOf(copy) +
          (former ? ", which node " + copy.hostname() + " does not have" : ", which no node has") +
          "\nhint: mount its disk or create the folder, and repeat the command");
}

// Creates a deleted volume again if it had driver options. A restore by itself would create a plain
// volume, whose files no task would see.
Status CreateWithOptions(Job& job, const std::vector<api::LocalVolume>& saved,
                         api::LocalVolume* target) {
  const auto former = std::ranges::find_if(saved, [target](const api::LocalVolume& copy) {
    return copy.volume().name() == target->volume().name() && copy.node_id() == target->node_id();
  });
  if (former == saved.end() || former->volume().options().empty() ||
      target->volume().has_created_at())
    return Status::Ok();
  api::CreateLocalVolumeRequest request;
  request.set_name(former->volume().name());
  SWARM_ASSIGN_OR_RETURN(*request.mutable_node_id(), ChooseNodeFor(job, *former));
  *request.mutable_options() = former->volume().options();
  *request.mutable_labels() = former->volume().labels();
  const auto channel = access::ChannelAs(job.shared().own, job.caller());
  SWARM_ASSIGN_OR_RETURN(*target,
                         job.Call(api::LocalVolumes::kCreateLocalVolume, request, channel.get()));
  return Status::Ok();
}

// Returns whether the volume's files are gone. Returns false when in doubt, because existing data
// may be newer than its backup.
bool IsAbsent(Job& job, const api::LocalVolume& wanted) {
  const std::string& name = wanted.volume().name();
  if (!IsReady(*job.Read(), wanted.node_id()) && job.Read()->Get<pb::Node>(wanted.node_id()))
    return false;
  // If the volume is bound to a folder, probe the folder, which keeps its files when the volume is
  // deleted.
  if (!FolderOf(wanted).empty() && IsReady(*job.Read(), wanted.node_id())) {
    const auto probe = ProbeFolderOf(job, wanted);
    return probe && (probe->state() == api::FolderProbe::MISSING ||
                     (probe->state() == api::FolderProbe::FOLDER && !probe->has_files()));
  }
  return std::ranges::none_of(volumes::StoredCopies(*job.Read(), name), [](const auto& copy) {
    return copy.state() == api::LocalVolume::PRESENT;
  });
}

Status RestoreAbsentVolumes(Job& job, const api::BackupSettings& settings,
                            const api::BackupRequest& request, const ServicesByName& existing,
                            const std::vector<api::LocalVolume>& saved) {
  auto chosen = ChooseBackups(job, settings, request, false);
  if (chosen.status().code() == Code::kNotFound) return Status::Ok();
  SWARM_RETURN_IF_ERROR(chosen.status());
  // Skip the anonymous volumes of slots: a re-created service mounts volumes with other names
  // (slot_volumes.h). WarnOfSlotVolumes says how to get their files back.
  std::erase_if(*chosen, [&saved](const Restoration& one) {
    return std::ranges::any_of(saved, [&one](const api::LocalVolume& copy) {
      return copy.volume().has_slot() &&
             AreOfOneSlot(copy.volume().name(), one.target.volume().name());
    });
  });
  for (Restoration& one : *chosen)
    SWARM_RETURN_IF_ERROR(CreateWithOptions(job, saved, &one.target));
  std::erase_if(*chosen, [&](const Restoration& one) {
    const auto exists = [&existing](const auto& claim) {
      return existing.contains(claim.service());
    };
    if (std::ranges::none_of(one.target.claims(), exists) && IsAbsent(job, one.target))
      return false;
    job.Report("Left " + one.target.volume().name() + " as it is, because it still exists");
    return true;
  });
  return chosen->empty() ? Status() : RestoreAndReport(job, job.Open(settings), *chosen, "");
}

// Warns of each anonymous volume of `service` whose files are retained or in a backup. The warning
// names the new volume if the service's task starts before `deadline`.
void WarnOfSlotVolumes(Job& job, const History& good, const std::vector<api::LocalVolume>& saved,
                       const pb::Service& service, SteadyTime deadline) {
  for (const api::LocalVolume& former : saved) {
    if (former.volume().slot().service_id() != service.id()) continue;
    const std::string& name = former.volume().name();
    const Backup* backup = NewestOf(good, name, former.node_id(), true);
    // A retained volume may be newer than its backup.
    const bool is_retained =
        IsReady(*job.Read(), former.node_id()) &&
        std::ranges::any_of(volumes::StoredCopies(*job.Read(), name), [&former](const auto& copy) {
          return copy.node_id() == former.node_id() && copy.volume().has_created_at();
        });
    if (!is_retained &&
        (backup == nullptr || backup->kind() != Backup::VOLUME || backup->file_bytes() == 0))
      continue;
    job.Begin("waiting for the new volume of " + NameOf(service));
    while (SuccessorOf(*job.Read(), former).empty() &&
           job.shared().component.SteadyNow() < deadline) {
      if (!job.Sleep(std::chrono::milliseconds(200)).ok()) break;
    }
    job.Warn(SuccessorWarning(*job.Read(), former, is_retained ? "" : backup->id()));
  }
}

// Deploys a saved stack again. Missing networks, secrets and configs are created first, and get new
// IDs.
class StackBuilder {
 public:
  StackBuilder(Job& job, const Repository& repository, const History& good, const SavedStack& saved)
      : job_(job),
        repository_(repository),
        good_(good),
        saved_(saved),
        channel_(access::ChannelAs(job.shared().own, job.caller())) {}

  Status Deploy(const std::string& stack, const ServicesByName& existing) {
    api::ApplyReleaseRequest request;
    request.set_stack(stack);
    std::map<std::string, std::uint32_t> steps;
    // Add a step for each service that still exists. These steps write nothing, but the new
    // services may have to wait for them.
    for (const auto& [name, service] : existing) {
      steps.emplace(name, steps.size());
      api::ReleasePlan::Step& step = *request.mutable_plan()->add_steps();
      *step.mutable_spec() = service->spec();
      step.mutable_stored()->set_id(service->id());
      step.mutable_stored()->set_name(name);
      step.mutable_stored()->set_spec_version(service->spec_version().index());
      job_.Report("Left service " + name + " as it is, because it still exists");
    }
    for (const pb::Service& service : saved_.objects.services()) {
      if (!steps.emplace(NameOf(service), steps.size()).second) continue;
      api::ReleasePlan::Step& step = *request.mutable_plan()->add_steps();
      step.set_where("backup " + saved_.state.id() + ": " + NameOf(service));
      step.set_action(api::ReleasePlan::CREATE);
      *step.mutable_spec() = service.spec();
      SWARM_RETURN_IF_ERROR(ProvideObjects(step.mutable_spec()->mutable_task()));
      SWARM_RETURN_IF_ERROR(ProvideImage(service, step.mutable_spec()));
      SWARM_RETURN_IF_ERROR(ProvideCopies(service));
    }
    const api::Release last = LastRelease(stack);
    for (const auto& [name, needed] : last.migration_needs()) {
      for (const std::string& other : needed.names()) {
        if (!steps.contains(name) || !steps.contains(other)) continue;
        auto& need =
            *request.mutable_plan()->mutable_steps(static_cast<int>(steps[name]))->add_needs();
        need.set_step(steps[other]);
        need.set_waits(!std::ranges::contains(needed.not_awaited(), other));
      }
    }
    SWARM_ASSIGN_OR_RETURN(const auto response,
                           job_.Call(api::Releases::kApplyRelease, request, channel_.get()));
    if (!response.stale()) return Status::Ok();
    return {Code::kAborted, "stack " + stack + " has changed meanwhile\nhint: repeat the command"};
  }

 private:
  api::Release LastRelease(const std::string& stack) const {
    api::Release last;
    for (const pb::Resource& resource : saved_.objects.resources()) {
      const auto release = services::kReleases.In(resource);
      if (release && release->stack() == stack && release->number() > last.number())
        last = *release;
    }
    return last;
  }

  // Replaces `id` by the ID of the cluster's object with the same name. Creates that object if
  // necessary.
  template <class Request, class Response, class Object>
  Status Provide(UnaryMethod<Request, Response> create,
                 const google::protobuf::RepeatedPtrField<Object>& table, std::string* id) {
    const auto saved = std::ranges::find(table, *id, &Object::id);
    if (saved == table.end() || job_.Read()->Get<Object>(*id)) return Status::Ok();
    const auto find = [&] { return job_.Read()->Find<Object>(By::Name(NameOf(*saved))).value(); };
    if (find().empty()) {
      Request request;
      *request.mutable_spec() = saved->spec();
      const std::string& kind = Object::descriptor()->name();
      SWARM_RETURN_IF_ERROR(job_.Call(create, request, channel_.get())
                                .status()
                                .WithContext(base::ToLower(kind) + " " + NameOf(*saved)));
    }
    const auto present = find();
    if (present.empty()) return {Code::kAborted, NameOf(*saved) + " was removed meanwhile"};
    if constexpr (!std::is_same_v<Object, pb::Network>) {
      if (present.front()->spec().data() != saved->spec().data())
        job_.Warn(NameOf(*saved) +
                  " has another value now, and the services get the current value");
    }
    *id = present.front()->id();
    return Status::Ok();
  }

  Status ProvideObjects(pb::TaskSpec* task) {
    const pb::StoreSnapshot& objects = saved_.objects;
    for (pb::NetworkAttachmentConfig& network : *task->mutable_networks()) {
      SWARM_RETURN_IF_ERROR(
          Provide(pb::Control::kCreateNetwork, objects.networks(), network.mutable_target()));
    }
    if (!task->has_container()) return Status::Ok();
    for (pb::SecretReference& secret : *task->mutable_container()->mutable_secrets()) {
      SWARM_RETURN_IF_ERROR(
          Provide(pb::Control::kCreateSecret, objects.secrets(), secret.mutable_secret_id()));
    }
    for (pb::ConfigReference& config : *task->mutable_container()->mutable_configs()) {
      SWARM_RETURN_IF_ERROR(
          Provide(pb::Control::kCreateConfig, objects.configs(), config.mutable_config_id()));
    }
    return Status::Ok();
  }

  std::string SavedDigestOf(const pb::Service& service) const {
    for (const pb::Resource& resource : saved_.objects.resources()) {
      if (!resource.annotations().name().ends_with(service.id())) continue;
      const auto record = services::kImagePins.In(resource);
      if (record && !record->pins().empty() &&
          services::SameScope(record->pins(0), services::PinScopeOf(service)))
        return record->pins(0).digest();
    }
    return rollout::DigestIn(service.spec().task().container().image());
  }

  // An image is available only if a ready node has it. `present` also lists the images that only
  // lost nodes had.
  bool IsAvailable(const api::ListImagesResponse& present, const std::string& digest) const {
    return std::ranges::any_of(present.images(), [&](const api::Image& one) {
      return one.digest() == digest && std::ranges::any_of(one.nodes(), [&](const auto& node) {
               return IsReady(*job_.Read(), node);
             });
    });
  }

  // Loads the copies of the project's files that the service mounts.
  Status ProvideCopies(const pb::Service& service) {
    for (const auto& [target, copy] : model::Of(service).MembersOf(option::kCopy)) {
      SWARM_ASSIGN_OR_RETURN(const auto present,
                             job_.Call(api::Images::kListImages, api::ListImagesRequest()));
      const std::string digest = rollout::DigestIn(copy);
      if (IsAvailable(present, digest)) continue;
      for (const std::string& id : saved_.state.images()) {
        const Backup* found = FindById(good_, id);
        if (found == nullptr || found->checksum() != digest) continue;
        SWARM_RETURN_IF_ERROR(
            RestoreImage(job_, repository_, *found).WithContext("the files at " + target));
        break;
      }
    }
    return Status::Ok();
  }

  // The service gets exactly the image that it ran, because a moved tag could upgrade its data.
  Status ProvideImage(const pb::Service& service, pb::ServiceSpec* spec) {
    if (job_.shared().images == nullptr || !spec->task().has_container()) return Status::Ok();
    const std::string image = rollout::FamiliarImage(spec->task().container().image());
    const std::string digest = SavedDigestOf(service);
    SWARM_ASSIGN_OR_RETURN(const auto present,
                           job_.Call(api::Images::kListImages, api::ListImagesRequest()));
    std::string tagged = rollout::DigestsOfTags(present).by_tag[image];
    for (const std::string& id : saved_.state.images()) {
      const Backup* found = FindById(good_, id);
      if (found == nullptr ||
          (digest.empty() ? rollout::FamiliarImage(found->name()) != image
                          : found->checksum() != digest) ||
          IsAvailable(present, found->checksum()))
        continue;
      Backup loaded = *found;
      // Restore the tag only if it means no other image, because other services may follow it.
      if ((tagged.empty() || tagged == found->checksum()) &&
          rollout::FamiliarImage(found->name()) == image) {
        tagged = found->checksum();
      } else if (rollout::DigestIn(found->name()).empty()) {
        loaded.set_name(found->name().substr(0, found->name().rfind(':')) + "@" +
                        found->checksum());
      }
      SWARM_RETURN_IF_ERROR(RestoreImage(job_, repository_, loaded).WithContext("image " + image));
      break;
    }
    if (digest.empty() || digest == tagged || !rollout::DigestIn(image).empty())
      return Status::Ok();
    spec->mutable_task()->mutable_container()->set_image(image + "@" + digest);
    // Put the digest into the label too, as if the Compose file had named it. The next deployment
    // then sees that the file has no digest, and follows the tag again.
    (*spec->mutable_annotations()->mutable_labels())[rollout::kImageLabel] = image + "@" + digest;
    return Status::Ok();
  }

  Job& job_;
  const Repository& repository_;
  const History& good_;
  const SavedStack& saved_;
  const std::shared_ptr<Channel> channel_;
};

// Waits until the stack's release has created its services, and returns the release's failure. The
// wait ends at `deadline`, because a service may wait for a long migration.
Status AwaitServices(Job& job, const std::string& stack, SteadyTime deadline) {
  api::WatchReleaseRequest request;
  request.set_stack(stack);
  std::string failure;
  while (job.shared().component.SteadyNow() < deadline) {
    SWARM_ASSIGN_OR_RETURN(const auto progress, job.Call(api::Releases::kWatchRelease, request));
    for (const api::RolloutEvent& event : progress.events()) {
      if (event.kind() == api::RolloutEvent::FAILURE) failure = event.text();
    }
    if (progress.failed()) {
      return {Code::kFailedPrecondition,
              absl::StrCat("stack ", stack, " was not deployed completely: ", failure,
                           "\nhint: remove the cause, and repeat the command")};
    }
    if (progress.done()) break;
    request.set_id(progress.id());
    *request.mutable_cursor() = progress.cursor();
  }
  return Status::Ok();
}

}  // namespace

Status RestoreStack(Job& job, const api::BackupRequest& request) {
  const std::string& stack = request.stack();
  if (stack.empty() ||
      !(request.name() + request.id() + request.part() + request.new_name()).empty())
    return {Code::kInvalidArgument, "--services needs --stack, and takes no volume"};
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  const Repository repository = job.Open(settings);
  job.Begin("opening the repository");
  SWARM_ASSIGN_OR_RETURN(History good, repository.List());
  good = GoodBackups(std::move(good), request.at());
  SWARM_ASSIGN_OR_RETURN(const SavedStack saved, FindSavedStack(job, repository, good, request));
  SWARM_ASSIGN_OR_RETURN(const auto services, job.Read()->Find<pb::Service>(By::All()));
  ServicesByName existing;
  for (const ServicePtr& service : services) {
    if (rollout::IsServiceOf(stack, *service)) existing[NameOf(*service)] = service;
  }
  const auto exists = [&existing](const pb::Service& one) {
    return existing.contains(NameOf(one));
  };
  if (std::ranges::all_of(saved.objects.services(), exists)) {
    return {Code::kAlreadyExists,
            "stack " + stack + " exists, with all the services that it had at " +
                kit::DateText(InstantOf(saved.state)) +
                "\nhint: --at chooses an earlier backup. Leave out --services to restore the "
                "stack's volumes. `swarmctl stack history " +
                base::ShellWord(stack) + "` lists its earlier releases"};
  }
  job.OutliveClient();
  const std::vector<api::LocalVolume> copies = SavedCopies(saved);
  SWARM_RETURN_IF_ERROR(RestoreAbsentVolumes(job, settings, request, existing, copies));
  job.Begin("creating the services");
  SWARM_RETURN_IF_ERROR(StackBuilder(job, repository, good, saved).Deploy(stack, existing));
  SWARM_RETURN_IF_ERROR(
      AwaitServices(job, stack, job.shared().component.SteadyNow() + std::chrono::seconds(20)));
  job.Report("Stack " + stack + " is being deployed as it was at " +
             kit::DateText(InstantOf(saved.state)) + "; `swarmctl stack watch " +
             base::ShellWord(stack) + "` follows the release");
  const SteadyTime deadline = job.shared().component.SteadyNow() + std::chrono::seconds(20);
  for (const pb::Service& service : saved.objects.services()) {
    if (!exists(service)) WarnOfSlotVolumes(job, good, copies, service, deadline);
  }
  return Status::Ok();
}

}  // namespace swarm::backup
