#include "compose_containers.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "access.h"
#include "engine_volumes.h"
#include "json_read.h"
#include "model/service.h"
#include "names.h"
#include "registry/reference.h"
#include "swarm/files.h"

namespace swarm::executor_docker {
namespace {

constexpr int kMostComposeContainers = 2000;
constexpr Duration kComposeListTimeout = std::chrono::seconds(10);
constexpr const char* kComposeProjectLabel = "com.docker.compose.project";

auto PlaceInProject(const ComposeContainer& container) {
  return std::tuple(container.project(), container.service(), container.number());
}

bool HasLegacy(const ComposeContainer& container) {
  return !container.replaced() || !container.volumes().empty();
}

// Reads a row of GET /containers/json. Returns nothing for a task and for `docker compose run`.
std::optional<ComposeContainer> ParseComposeContainer(const nlohmann::json& row) {
  const auto label = [&row](const std::string& key) {
    return Text(At(At(row, "Labels"), key.c_str()));
  };
  ComposeContainer out;
  out.set_project(label(kComposeProjectLabel));
  out.set_service(label("com.docker.compose.service"));
  if (out.project().empty() || out.service().empty() ||
      label("com.docker.compose.oneoff") == "True" || !label(std::string(kLabelTaskId)).empty())
    return std::nullopt;
  const std::string digits = label("com.docker.compose.container-number");
  std::uint64_t number = 1;
  (void)std::from_chars(digits.data(), digits.data() + digits.size(), number);
  out.set_number(number);
  out.set_id(Text(At(row, "Id")));
  out.set_name(NameOfContainer(row));
  out.set_image(Text(At(row, "Image")));
  out.set_image_id(Text(At(row, "ImageID")));
  const std::string state = Text(At(row, "State"));
  out.set_runs(state == "running" || state == "paused" || state == "restarting");
  for (const nlohmann::json& mount : At(row, "Mounts")) {
    if (const std::string name = Text(At(mount, "Name")); IsAnonymousVolume(name))
      (*out.mutable_volumes())[model::CleanPath(Text(At(mount, "Destination")))] = name;
  }
  return out;
}

}  // namespace

ComposeContainers::ComposeContainers(Link& link, Runtime& runtime, Logger log,
                                     const std::string& state_dir)
    : link_(link),
      files_(runtime.files()),
      log_(std::move(log)),
      path_(state_dir + "/compose-containers"),
      disk_(runtime.NewLoop("docker-compose", LoopKind::kBlocking)) {
  const auto saved = ReadFile(files_, path_);
  if (saved.ok() && !known_.ParseFromString(*saved)) {
    known_.Clear();
    log_.Notice("the record of Compose's containers is damaged, and is begun anew",
                {{"path", path_}});
  }
}

Async<Status> ComposeContainers::Observe() {
  engine::Request list = engine::Request::Get("/containers/json").Within(kComposeListTimeout);
  list.query.emplace_back("all", "1");
  list.query.emplace_back("filters", engine::Filters({{"label", {kComposeProjectLabel}}}));
  const engine::Reply reply = co_await link_.Ask(std::move(list));
  if (!reply.ok()) co_return AccessFailure(reply);
  const auto rows = reply.Json();
  if (!rows.ok()) co_return rows.status();
  // The engine lists the newest container first. Compose leaves two in one place if it is
  // interrupted, and then the one that runs counts.
  std::map<decltype(PlaceInProject({})), ComposeContainer> present;
  for (const nlohmann::json& row : *rows) {
    const std::optional<ComposeContainer> container = ParseComposeContainer(row);
    if (!container) continue;
    ComposeContainer& held =
        present.try_emplace(PlaceInProject(*container), *container).first->second;
    if (container->runs() && !held.runs()) held = *container;
  }
  for (auto& [place, container] : present) {
    // The list has an ID in place of a tag that has moved.
    if (!registry::IsImageId(container.image())) continue;
    const auto seen = std::ranges::find(known_.containers(), container.id(), &ComposeContainer::id);
    if (seen != known_.containers().end()) {
      container.set_image(seen->image());
      continue;
    }
    const auto described =
        co_await Inspect("/containers/" + engine::Escape(container.id()) + "/json");
    if (!described.ok()) co_return described.status();
    container.set_image(Text(At(At(*described, "Config"), "Image")));
  }
  const swarmd::v1::EngineReport before = known_;
  auto& all = *known_.mutable_containers();
  for (ComposeContainer& old : all) {
    auto now = present.extract(PlaceInProject(old));
    // A container that was started again has taken its place back.
    if (now && now.mapped().id() == old.id() && (old.runs() || !now.mapped().runs()))
      now.mapped().set_replaced(old.replaced());
    if (now) old = std::move(now.mapped());
    if (!now) old.set_runs(false);
  }
  for (auto& [place, container] : present) *all.Add() = std::move(container);
  if (all.size() > kMostComposeContainers)
    all.DeleteSubrange(0, all.size() - kMostComposeContainers);
  has_observed_ = true;
  if (!google::protobuf::util::MessageDifferencer::Equals(before, known_)) Save();
  co_return Status::Ok();
}

Async<Result<std::vector<ComposeContainer>>> ComposeContainers::OfProject(std::string project) {
  const Status observed = co_await Observe();
  if (!observed.ok()) co_return observed;
  std::vector<ComposeContainer> out;
  for (const ComposeContainer& container : known_.containers()) {
    if (container.project() == project && HasLegacy(container)) out.push_back(container);
  }
  for (ComposeContainer& container : out) {
    auto left = co_await WithoutLostParts(container);
    if (!left.ok()) co_return left.status();
    container = *std::move(left);
  }
  co_return out;
}

Async<Result<std::optional<ComposeContainer>>> ComposeContainers::PredecessorOf(pb::Task task) {
  const model::Workload workload = model::Of(task);
  const auto find = [&]() -> std::optional<ComposeContainer> {
    for (const ComposeContainer& container : known_.containers()) {
      // A task of a global service has no slot.
      if (HasLegacy(container) && container.project() == workload.deployed_stack() &&
          container.project() + "_" + container.service() == workload.name() &&
          container.number() ==
              (workload.IsJob() ? task.slot() + 1 : std::max<std::uint64_t>(task.slot(), 1)))
        return container;
    }
    return std::nullopt;
  };
  // Most tasks replace nothing, and need no call.
  if (workload.deployed_stack().empty() || (has_observed_ && !find()))
    co_return std::optional<ComposeContainer>();
  const Status observed = co_await Observe();
  if (!observed.ok()) co_return observed;
  const std::optional<ComposeContainer> found = find();
  if (!found) co_return found;
  auto left = co_await WithoutLostParts(*found);
  if (!left.ok()) co_return left.status();
  co_return std::optional(*std::move(left));
}

void ComposeContainers::NoteReplaced(const std::string& container_id) {
  auto& all = *known_.mutable_containers();
  const auto found = std::ranges::find(all, container_id, &ComposeContainer::id);
  if (found == all.end() || found->replaced()) return;
  found->set_replaced(true);
  Save();
}

Async<Result<ComposeContainer>> ComposeContainers::WithoutLostParts(ComposeContainer container) {
  const auto image = co_await Inspect("/images/" + engine::Escape(container.image_id()) + "/json");
  if (!image.ok()) co_return image.status();
  if (image->is_null() || container.replaced()) container.clear_image_id();
  const std::map<std::string, std::string> volumes(container.volumes().begin(),
                                                   container.volumes().end());
  for (const auto& [target, name] : volumes) {
    const auto volume = co_await Inspect("/volumes/" + engine::Escape(name));
    if (!volume.ok()) co_return volume.status();
    if (volume->is_null()) container.mutable_volumes()->erase(target);
  }
  co_return container;
}

Async<Result<nlohmann::json>> ComposeContainers::Inspect(std::string path) {
  engine::Request request = engine::Request::Get(std::move(path));
  const engine::Reply reply = co_await link_.Ask(std::move(request));
  if (reply.failure == engine::Failure::kNotFound) co_return nlohmann::json();
  if (!reply.ok()) co_return AccessFailure(reply);
  co_return reply.Json();
}

void ComposeContainers::Save() {
  disk_->Post([this, bytes = known_.SerializeAsString()] {
    (void)files_.CreateDirectory(path_.substr(0, path_.rfind('/')), 0700);
    const Status saved = WriteFileAtomically(files_, path_, bytes, 0600);
    if (saved.ok()) return;
    log_.Warn("cannot save the record of Compose's containers",
              {{"path", path_}, {"error", saved.message()}});
  });
}

}  // namespace swarm::executor_docker
