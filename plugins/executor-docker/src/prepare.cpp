// From nothing to a container that can be started.
#include <algorithm>
#include <utility>
#include <vector>

#include "attachment/start_gate.h"
#include "base/foreign_texts.h"
#include "base/oom_score.h"
#include "conditions/task_notes.h"
#include "core.h"
#include "json_read.h"
#include "model/service.h"
#include "names.h"
#include "registry/reference.h"
#include "service/image_renewal.h"
#include "swarm/times.h"
#include "volumes/staged_volumes.h"
#include "volumes/step_volumes.h"

namespace swarm::executor_docker {
namespace {

// Whether the task's user waits for a pull, so that an older image must not pass for its result.
bool InsistsOnPull(const model::Workload& task) {
  const auto renewal = services::RenewalOf(task);
  return task.IsOneOff() && renewal && renewal->origin == services::ImageOrigin::kRegistry;
}

// An engine with much to do makes a container slowly.
constexpr int kSlowCalls = 5;

std::vector<std::string> ImageVolumePaths(const nlohmann::json& image_config,
                                          const std::vector<BoundFile>& files) {
  std::vector<std::string> paths;
  for (const auto& volume : At(image_config, "Volumes").items()) {
    const bool of_windows = volume.key().find(':') == 1;
    const bool has_file = std::ranges::count(files, volume.key(), &BoundFile::target) > 0;
    if (!of_windows && !has_file) paths.push_back(volume.key());
  }
  return paths;
}

// The engine would give these volumes random names, and delete them with the container.
void NameSlotVolumes(const std::vector<std::string>& paths, pb::Task* task) {
  if (!conditions::HasSlotVolumes(*task)) return;
  pb::ContainerSpec* const spec = task->mutable_spec()->mutable_container();
  volumes::AddImageVolumes(paths, spec);
  for (pb::Mount& mount : *spec->mutable_mounts()) mount = volumes::WithSlotSource(*task, mount);
}

// For files that are copied into the container before it starts.
Status CheckNotBelowTmpfs(const pb::Task& task, const std::string& file) {
  for (const pb::Mount& mount : task.spec().container().mounts()) {
    if (mount.type() == pb::Mount::TMPFS && file.starts_with(mount.target() + "/")) {
      return {Code::kFailedPrecondition,
              file + " would be hidden by the tmpfs at " + mount.target() +
                  ", because this node copies secrets and configs into containers; run the service "
                  "on a node with a local engine and payload_dir"};
    }
  }
  return Status::Ok();
}

// An engine makes extra checks only in a start period, so that period lasts at least until the
// first regular check. If failures cannot stop the starting task anyway, it covers the retries too.
void AddEarlyChecks(const nlohmann::json& of_image, pb::Task* task) {
  const pb::HealthConfig& own = task->spec().container().healthcheck();
  if (own.test().empty() ? Texts(At(of_image, "Test")).size() < 2 : own.test_size() < 2) return;
  const auto merged = [&of_image](const google::protobuf::Duration& given, const char* key) {
    return ToDuration(given).count() != 0 ? ToDuration(given) : Duration(Number(At(of_image, key)));
  };
  const Duration given = merged(own.interval(), "Interval");
  const std::int64_t interval = given.count() == 0 ? 30 : given / std::chrono::seconds(1);
  if (interval <= 1) return;
  pb::HealthConfig& out = *task->mutable_spec()->mutable_container()->mutable_healthcheck();
  const std::int64_t period = merged(out.start_period(), "StartPeriod") / std::chrono::seconds(1);
  std::int64_t wanted = interval;
  if (model::Of(*task).Value(option::kMayStartUnhealthy)) {
    const std::int64_t retries =
        out.retries() > 0 ? out.retries() : Number(At(of_image, "Retries"));
    constexpr std::int64_t kLongestExtension = 600;
    wanted = period + std::min(std::min(interval, kLongestExtension) *
                                   (retries > 0 ? std::min(retries, kLongestExtension) : 3),
                               kLongestExtension);
  }
  if (period < wanted) out.mutable_start_period()->set_seconds(std::max(wanted, interval));
  if (merged(out.start_interval(), "StartInterval").count() == 0)
    out.mutable_start_interval()->set_seconds(1);
}

}  // namespace

Async<StepResult> Core::Prepare(Handle& handle) {
  Look look = co_await Inspect(handle);
  if (!look.ok()) co_return LookFailure(look.reply);
  if (!look.view) {
    StepResult created = co_await Create(handle);
    if (!created.status.ok()) co_return created;
    look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
    if (!look.view) co_return StepResult::Retry({Code::kAborted, "the container has disappeared"});
  }
  if (look.view->state == RunState::kRemoving) {
    co_return StepResult::Retry(
        {Code::kAborted, "an older container of the task is being removed"});
  }
  // Prepared before, and perhaps started: then it is whole.
  if (look.view->state != RunState::kCreated) co_return StepResult::Ok();
  StepResult connected = co_await ConnectNetworks(handle, look.view->networks);
  if (!connected.status.ok()) co_return connected;
  co_return co_await Upload(handle);
}

Async<StepResult> Core::Create(Handle& handle) {
  StepResult networks = co_await EnsureNetworks(handle);
  if (!networks.status.ok()) co_return networks;
  StepResult volumes = co_await EnsureVolumes(handle);
  if (!volumes.status.ok()) co_return volumes;
  if (compose_) {
    auto predecessor = co_await compose_->PredecessorOf(*handle.task);
    if (!predecessor.ok()) co_return StepResult::Retry(predecessor.status());
    handle.predecessor = *std::move(predecessor);
  }
  handle.image = co_await ChooseImage(handle);
  const std::string image = handle.image.name;
  if (handle.image.is_present) co_return co_await SendCreate(handle, image, Status::Ok());
  std::optional<images::KnownImage> known;
  if (loader_ && !registry::IsImageId(image)) known = co_await loader_->Find(handle);
  if (known && known->loaded) co_return co_await CreateFromCluster(handle, known->id, Status::Ok());
  const bool pull = co_await NeedsPull(handle.image);
  if (!pull) {
    StepResult created = co_await SendCreate(handle, image, Status::Ok());
    // An engine may know an image of which it has only the parts for other platforms.
    const bool lacks_image =
        created.status.code() == Code::kNotFound &&
        foreign::Says(created.status.message(), foreign::Phrase::kEngineNamesImage);
    if (!lacks_image) co_return created;
    if (!MayPull(handle.image)) {
      if (!known && handle.image.never_pulls)
        co_return StepResult::Failed(images::MayNotPull(image));
      if (!known) co_return created;
      co_return co_await CreateFromCluster(handle, known->id, Status::Ok());
    }
  }
  const std::string login = handle.task->spec().container().pull_options().registry_auth();
  Status pulled = co_await puller_->Pull(handle, image, login);
  if (pulled.code() == Code::kUnavailable) co_return StepResult::Retry(pulled);
  handle.image.is_pulled = pulled.ok();
  if (!pulled.ok()) {
    if (InsistsOnPull(model::Of(*handle.task))) co_return StepResult::Failed(pulled);
    if (known) {
      const bool has_own = co_await HasImage(image);
      if (!has_own) co_return co_await CreateFromCluster(handle, known->id, pulled);
    }
    parts_.log.Notice("pulling an image failed; using the engine's local image if there is one",
                      {{"image", image}, {"error", pulled.message()}});
    if (!handle.image.pinned_service.empty())
      pulled = images::WithPinAdvice(pulled, handle.image.pinned_service);
  }
  co_return co_await SendCreate(handle, image, pulled);
}

Async<StepResult> Core::CreateFromCluster(Handle& handle, std::string id, Status pulled) {
  const std::string image = handle.image.name;
  const Status loaded = co_await loader_->Load(handle, std::move(id));
  if (loaded.code() == Code::kUnavailable) co_return StepResult::Retry(loaded);
  if (!loaded.ok()) {
    const std::string before = pulled.ok() ? "" : "pulling failed: " + pulled.message() + "; ";
    co_return StepResult::Failed(
        loaded.WithContext(before + "giving the engine the cluster's image " + image + " failed"));
  }
  std::string name = registry::WithoutDigest(image) == image ? image : EngineTagOf(image);
  co_return co_await SendCreate(handle, std::move(name), Status::Ok());
}

bool Core::MayPull(const ImageChoice& image) const {
  return parts_.options.pull != PullPolicy::kNever && !image.never_pulls &&
         !registry::IsImageId(image.name) && registry::ParseReference(image.name).ok();
}

// A digest names content that cannot change, so what is there needs no registry.
Async<bool> Core::NeedsPull(ImageChoice image) {
  if (!MayPull(image)) co_return false;
  if (registry::WithoutDigest(image.name) == image.name && !image.prefers_own &&
      parts_.options.pull == PullPolicy::kAlways)
    co_return true;
  const bool has = co_await HasImage(std::move(image.name));
  co_return !has;
}

Async<bool> Core::HasImage(std::string image) {
  const nlohmann::json described = co_await DescribeImage(std::move(image));
  co_return !described.is_null();
}

Async<StepResult> Core::EnsureVolumes(Handle& handle) {
  const std::vector<nlohmann::json> bodies = VolumeBodies(handle.task->spec().container());
  for (const nlohmann::json& body : bodies) {
    engine::Request make = engine::Request::PostJson("/volumes/create", body);
    const engine::Reply made = co_await Make(std::move(make));
    if (!made.ok()) co_return FailureOf(made, "creating volume " + Text(body["Name"]) + " failed");
    if (volumes_->NoteIgnoredOptions(body, made)) {
      parts_.log.Notice(
          "the engine ignores a mount's options, because its volume already exists with different "
          "options",
          {{"task.id", handle.task_id}, {"volume", Text(body["Name"])}});
    }
  }
  const std::vector<volumes::BindFolder> folders = volumes::BindFoldersOf(*handle.task);
  const Status noted = co_await volumes_->AwaitNotedFolders(folders);
  if (!noted.ok()) co_return StepResult::Failed(noted);
  co_return StepResult::Ok();
}

// Asked each time: the engine may have been started again with other settings.
Async<Result<FileAccess>> Core::AskFileAccess() {
  engine::Request ask = engine::Request::Get("/info");
  const engine::Reply info = co_await link_->Ask(std::move(ask));
  if (info.engine_down()) co_return Status(Code::kUnavailable, info.status.message());
  if (!info.ok()) co_return info.status;
  const auto body = info.Json();
  if (!body.ok()) co_return body.status();
  co_return FileAccessOf(*body, parts_.options.engine.address.path);
}

Async<Result<CreateContext>> Core::ContextOf(Handle& handle) {
  CreateContext context;
  auto socket = privileges::SocketOfTask(*handle.task, parts_.machine.docker_socket);
  if (!socket.ok()) co_return socket.status();
  context.docker_socket = *std::move(socket);
  if (options().engine.address.local())
    context.oom_score = base::TaskOomScore(handle.task->spec().container().oom_score_adj());
  if (const auto version = link_->client().version()) context.api = *version;
  const std::string& credentials =
      handle.task->spec().container().privileges().credential_spec().config();
  if (!credentials.empty() && handle.dependencies) {
    const auto config = handle.dependencies->Config(credentials);
    if (!config.ok()) co_return config.status();
    context.credential_spec = (*config)->spec().data();
  }
  for (const TaskNetwork& network : EngineNetworksOf(*handle.task)) {
    const auto made = unmarked_networks_.find(network.id);
    if (network.unmarked && made != unmarked_networks_.end())
      context.unmarked_networks.insert(*made);
  }
  auto files = PayloadsOf(*handle.task, handle.dependencies.get());
  if (!files.ok()) co_return files.status();
  if (Connects(*handle.task)) {
    PayloadFile& pipe = files->emplace_back();
    pipe.target = attachment::kGatePipe;
    pipe.mode = 0444;  // The container's user may be any.
    pipe.pipe = true;
  }
  if (files->empty()) co_return context;
  if (parts_.machine.payloads) {
    const auto access = co_await AskFileAccess();
    if (!access.ok()) co_return access.status();
    auto bound = parts_.machine.payloads->Put(*handle.task, *files, *access);
    if (!bound.ok()) co_return bound.status();
    context.files = *std::move(bound);
    context.label_files = access->labelled;
    co_return context;
  }
  for (const PayloadFile& file : *files) {
    const Status visible = CheckNotBelowTmpfs(*handle.task, file.target);
    if (!visible.ok()) co_return visible;
    if (!file.secret || parts_.options.remote_secrets) continue;
    co_return Status(Code::kFailedPrecondition,
                     file.target +
                         ": secrets would be written to the disk of another machine's "
                         "engine; set remote_secrets to allow that");
  }
  co_return context;
}

Async<StepResult> Core::SendCreate(Handle& handle, std::string image, Status pulled) {
  if (handle.image.needs_pin) {
    const bool accepted = co_await OfferImage(handle, image);
    if (!accepted)
      co_return StepResult::Retry({Code::kAborted, "the other replicas run a different image"});
  }
  auto context = co_await ContextOf(handle);
  if (context.status().code() == Code::kUnavailable) co_return StepResult::Retry(context.status());
  if (!context.ok()) co_return StepResult::Failed(context.status());
  pb::Task task = *handle.task;
  if (Connects(task) || conditions::HasSlotVolumes(task) ||
      model::Of(task).Has(option::kPreStart)) {
    engine::Request ask = engine::Request::Get("/images/" + engine::Escape(image) + "/json");
    const engine::Reply found = co_await link_->Ask(std::move(ask));
    if (!found.ok()) co_return NotCreated(found, pulled, *handle.task);
    const auto described = found.Json();
    if (!described.ok()) co_return StepResult::Failed(described.status());
    const nlohmann::json& config = At(*described, "Config");
    if (context->api >= engine::ApiVersion{1, 44}) AddEarlyChecks(At(config, "Healthcheck"), &task);
    const std::vector<std::string> paths = ImageVolumePaths(config, context->files);
    const Status kept = volumes::CheckStepKeepsItsWrites(task, paths);
    if (!kept.ok()) co_return StepResult::Failed(kept);
    volumes::AddStagedVolumes(paths, &task);
    NameSlotVolumes(paths, &task);
    if (Connects(task)) {
      context->gate = {parts_.machine.gate, Texts(At(config, "Entrypoint")),
                       Texts(At(config, "Cmd")), EngineNetworksOf(*handle.task)};
      for (const auto& port : At(config, "ExposedPorts").items())
        context->gate->image_ports.push_back(port.key());
    }
  }
  if (handle.predecessor) {
    const Status taken =
        co_await volumes_->TakeOver(*handle.task, task.spec().container(), *handle.predecessor);
    if (!taken.ok()) co_return StepResult::Retry(taken);
    const nlohmann::json chosen = co_await DescribeImage(image);
    if (!chosen.is_null() && Text(At(chosen, "Id")) != handle.predecessor->image_id())
      compose_->NoteReplaced(handle.predecessor->id());
  }
  const Status followed =
      co_await volumes_->FollowPointers(task.mutable_spec()->mutable_container());
  if (followed.code() == Code::kUnavailable) co_return StepResult::Retry(followed);
  if (!followed.ok()) co_return StepResult::Failed(followed);
  auto body = CreateBody(task, *context);
  if (!body.ok()) co_return StepResult::Failed(body.status());
  (*body)["Image"] = image;
  const Status shared = co_await AddSharedNamespaces(task, *context, &*body);
  if (shared.code() == Code::kUnavailable) co_return StepResult::Retry(shared);
  if (!shared.ok()) co_return StepResult::Failed(shared);
  engine::Request request = engine::Request::PostJson("/containers/create", *body);
  request.query.emplace_back("name", ContainerName(*handle.task));
  request.timeout = kSlowCalls * parts_.options.engine.call_timeout;
  const engine::Reply made = co_await Make(std::move(request));
  if (made.ok()) {
    if (const auto answer = made.Json(); answer.ok()) {
      handle.container_id = Text(At(*answer, "Id"));
      for (const auto& warning : At(*answer, "Warnings")) {
        parts_.log.Notice("the engine reports a warning for a task's container",
                          {{"task.id", handle.task_id}, {"warning", Text(warning)}});
      }
    }
    co_return StepResult::Ok();
  }
  if (made.failure == engine::Failure::kConflict) {
    // The name is taken: by an earlier attempt whose answer was lost, or by somebody else.
    const Look look = co_await Inspect(handle);
    if (look.ok() && look.view) co_return StepResult::Ok();
  }
  co_return NotCreated(made, pulled, *handle.task);
}

StepResult Core::NotCreated(const engine::Reply& reply, const Status& pulled,
                            const pb::Task& task) {
  if (reply.failure == engine::Failure::kNotFound && !pulled.ok()) {
    const std::string& image = task.spec().container().image();
    return StepResult::Failed(pulled.WithContext("pulling " + image + " failed"));
  }
  return FailureOf(reply, "");
}

// Again each time until it is started: an earlier attempt may have been cut short.
Async<StepResult> Core::Upload(Handle& handle) {
  if (parts_.machine.payloads) co_return StepResult::Ok();
  auto files = PayloadsOf(*handle.task, handle.dependencies.get());
  if (!files.ok()) co_return StepResult::Failed(files.status());
  if (files->empty()) co_return StepResult::Ok();
  auto archive = TarOf(*files);
  if (!archive.ok()) co_return StepResult::Failed(archive.status());
  engine::Request request =
      engine::Request::Put("/containers/" + engine::Escape(handle.container_id) + "/archive");
  request.query.emplace_back("path", "/");
  request.content_type = "application/x-tar";
  request.body = *std::move(archive);
  const engine::Reply reply = co_await Make(std::move(request));
  if (reply.ok()) co_return StepResult::Ok();
  co_return FailureOf(reply, "writing secrets and configs into the container failed");
}

}  // namespace swarm::executor_docker
