#include "engine_images.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <utility>

#include "access.h"
#include "engine_networks.h"
#include "json_read.h"
#include "registry/reference.h"

namespace swarm::executor_docker {
namespace {

// The reverse of EngineTagOf. Returns "" for any other tag.
std::string DigestOfCopy(const std::string& tag) {
  constexpr std::string_view kMark = ":sha256-";
  const std::size_t at = tag.rfind(kMark);
  if (at == std::string::npos) return "";
  std::string digest = "sha256:" + tag.substr(at + kMark.size());
  return registry::IsDigest(digest) ? digest : "";
}

void DescribeTag(const nlohmann::json& image, swarmd::v1::EngineReport::Tag* tag) {
  using google::protobuf::util::TimeUtil;
  constexpr std::size_t kMostBytesOfDefaults = 1024;
  const auto read_time = [](const nlohmann::json& text, google::protobuf::Timestamp* time) {
    return TimeUtil::FromString(Text(text), time) && time->seconds() > 0;
  };
  tag->set_size(static_cast<std::uint64_t>(std::max<std::int64_t>(Number(At(image, "Size")), 0)));
  if (!read_time(At(image, "Created"), tag->mutable_created_at())) tag->clear_created_at();
  if (!read_time(At(At(image, "Metadata"), "LastTagTime"), tag->mutable_named_at()))
    tag->clear_named_at();
  const nlohmann::json& config = At(image, "Config");
  swarmd::v1::ImageDefaults& defaults = *tag->mutable_defaults();
  for (std::string& word : Texts(At(config, "Entrypoint")))
    defaults.add_entrypoint(std::move(word));
  for (std::string& word : Texts(At(config, "Cmd"))) defaults.add_command(std::move(word));
  for (const auto& port : At(config, "ExposedPorts").items())
    defaults.add_exposed_ports(port.key());
  // These are only shown, so they must not make the report too large.
  if (defaults.ByteSizeLong() > kMostBytesOfDefaults) defaults.Clear();
  const std::vector<std::string> test = Texts(At(At(config, "Healthcheck"), "Test"));
  defaults.set_has_health_check(!test.empty() && test[0] != "NONE");
  defaults.set_platform(Text(At(image, "Os")) + "/" + Text(At(image, "Architecture")));
}

}  // namespace

std::vector<std::string> RegistryDigestsOf(const nlohmann::json& image, const std::string& name) {
  std::vector<std::string> out;
  const auto wanted = registry::ParseReference(name);
  for (const std::string& listed : Texts(At(image, "RepoDigests"))) {
    const auto known = registry::ParseReference(listed);
    if (wanted.ok() && known.ok() && known->FamiliarName() == wanted->FamiliarName() &&
        registry::IsDigest(known->digest))
      out.push_back(known->digest);
  }
  return out;
}

void EngineImages::Describe(swarmd::v1::ListImagesRequest request,
                            Function<void(Result<swarmd::v1::EngineReport>)> done) noexcept {
  loop_->Post(
      [self = shared_from_this(), request = std::move(request), done = std::move(done)]() mutable {
        self->link_.scope().Spawn(self->AskReport(std::move(request)), std::move(done));
      });
}

void EngineImages::RemoveImages(
    swarmd::v1::ImageOrder order,
    Function<void(Result<swarmd::v1::RemoveImagesResponse>)> done) noexcept {
  loop_->Post(
      [self = shared_from_this(), order = std::move(order), done = std::move(done)]() mutable {
        self->link_.scope().Spawn(self->FollowOrder(std::move(order)), std::move(done));
      });
}

Async<Result<swarmd::v1::RemoveImagesResponse>> EngineImages::FollowOrder(
    swarmd::v1::ImageOrder order) {
  swarmd::v1::RemoveImagesResponse out;
  if (added_ != nullptr) {
    SWARM_CO_ASSIGN_OR_RETURN(out, co_await added_->Remove(std::move(order)));
  }
  has_listed_ = false;
  SWARM_CO_ASSIGN_OR_RETURN(const auto copies, co_await RemoveHeldCopies());
  out.mutable_names()->Add(copies.begin(), copies.end());
  co_return out;
}

Async<Result<swarmd::v1::EngineReport>> EngineImages::AskReport(
    swarmd::v1::ListImagesRequest request) {
  swarmd::v1::EngineReport out;
  for (const std::string& name : request.names()) {
    if (!registry::IsMovableTag(name)) continue;
    engine::Request ask = engine::Request::Get("/images/" + engine::Escape(name) + "/json");
    const engine::Reply found = co_await link_.Ask(std::move(ask));
    if (found.failure == engine::Failure::kNotFound) continue;
    if (!found.ok()) co_return AccessFailure(found);
    const auto image = found.Json();
    if (!image.ok()) co_return image.status();
    swarmd::v1::EngineReport::Tag& tag = *out.add_tags();
    tag.set_name(name);
    tag.set_id(Text(At(*image, "Id")));
    DescribeTag(*image, &tag);
    for (std::string& digest : RegistryDigestsOf(*image, name)) tag.add_digests(std::move(digest));
  }
  SWARM_CO_RETURN_IF_ERROR(co_await AddEngineNetworks(link_, request, &out));
  if (compose_ == nullptr) co_return out;
  const auto containers = co_await compose_->OfProject(request.stack());
  if (!containers.ok()) co_return containers.status();
  out.mutable_containers()->Assign(containers->begin(), containers->end());
  co_return out;
}

Async<Result<std::vector<std::string>>> EngineImages::RemoveHeldCopies() {
  if (!has_listed_) {
    engine::Request list = engine::Request::Get("/images/json");
    const engine::Reply reply = co_await link_.Ask(std::move(list));
    if (!reply.ok()) co_return AccessFailure(reply);
    const auto images = reply.Json();
    if (!images.ok()) co_return images.status();
    for (const nlohmann::json& image : *images) {
      for (const std::string& tag : Texts(At(image, "RepoTags"))) {
        if (!DigestOfCopy(tag).empty()) to_remove_.insert(tag);
      }
    }
    has_listed_ = true;
  }
  std::vector<std::string> removed;
  const std::set<std::string> tags = to_remove_;
  for (const std::string& tag : tags) {
    if (!archives_.Has(DigestOfCopy(tag))) {
      // Without `force`, the engine keeps an image that a container has, even a stopped one.
      engine::Request remove = engine::Request::Delete("/images/" + engine::Escape(tag));
      const engine::Reply reply = co_await link_.Ask(std::move(remove));
      if (reply.ok()) removed.push_back(tag);
      if (!reply.ok() && reply.failure != engine::Failure::kNotFound) continue;
    }
    to_remove_.erase(tag);
  }
  co_return removed;
}

}  // namespace swarm::executor_docker
