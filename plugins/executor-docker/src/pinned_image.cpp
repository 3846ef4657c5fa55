// Decides which of the engine's images a task runs if the leader has pinned its service's tag. The
// *pin* is the digest that the leader stores for the tag, so that all tasks run the same image.
#include <memory>
#include <string>
#include <utility>

#include "core.h"
#include "json_read.h"
#include "registry/reference.h"

namespace swarm::executor_docker {
namespace {

using swarmd::v1::PinImageRequest;
using swarmd::v1::PinImageResponse;

// Describes an inspected image for the leader. An image that was built on the engine has no
// registry digest, so its ID is used instead.
PinImageRequest DescribeForPin(const Handle& handle, const nlohmann::json& image) {
  PinImageRequest found;
  found.set_task_id(handle.task_id);
  found.set_id(Text(At(image, "Id")));
  found.set_digest(found.id());
  found.set_origin(PinImageRequest::NODE);
  const auto wanted = registry::ParseReference(handle.task->spec().container().image());
  for (const std::string& name : Texts(At(image, "RepoDigests"))) {
    const auto known = registry::ParseReference(name);
    if (!wanted.ok() || !known.ok() || known->FamiliarName() != wanted->FamiliarName() ||
        !registry::IsDigest(known->digest))
      continue;
    found.set_has_other_digests(found.origin() == PinImageRequest::UNKNOWN);
    found.set_digest(known->digest);
    found.set_origin(PinImageRequest::UNKNOWN);
  }
  return found;
}

}  // namespace

Async<nlohmann::json> Core::DescribeImage(std::string image) {
  engine::Request ask = engine::Request::Get("/images/" + engine::Escape(image) + "/json");
  const engine::Reply found = co_await link_->Ask(std::move(ask));
  if (!found.ok()) co_return nlohmann::json();
  auto described = found.Json();
  co_return described.ok() ? *std::move(described) : nlohmann::json();
}

Async<PinImageResponse> Core::AskForPin(PinImageRequest request) {
  const Future<PinImageResponse> answer;
  const std::shared_ptr<void> asking =
      parts_.machine.archives->Pin(std::move(request), answer.Callback());
  co_return co_await answer;
}

Async<ImageChoice> Core::ChooseImage(Handle& handle) {
  const std::string tag = handle.task->spec().container().image();
  ImageChoice choice{.name = tag};
  if (!loader_ || !registry::IsMovableTag(tag)) co_return choice;
  PinImageRequest question;
  question.set_task_id(handle.task_id);
  const PinImageResponse pin = co_await AskForPin(std::move(question));
  choice.needs_pin = pin.digest().empty();
  if (choice.needs_pin || pin.is_loaded_tag()) co_return choice;
  choice.pinned_service = pin.service();
  const nlohmann::json tagged = co_await DescribeImage(tag);
  const PinImageRequest present = DescribeForPin(handle, tagged);
  choice.is_present = present.digest() == pin.digest() || present.id() == pin.digest();
  if (choice.is_present) co_return choice;
  choice.is_present = co_await HasImage(pin.digest());
  choice.name = choice.is_present ? pin.digest() : registry::WithDigest(tag, pin.digest());
  co_return choice;
}

Async<bool> Core::OfferImage(Handle& handle, std::string image) {
  const nlohmann::json described = co_await DescribeImage(std::move(image));
  PinImageRequest found = DescribeForPin(handle, described);
  // Go on without a pin. Creating the container will report what is wrong.
  if (!registry::IsDigest(found.id())) co_return true;
  if (handle.image.is_pulled && found.origin() == PinImageRequest::UNKNOWN)
    found.set_origin(PinImageRequest::PULLED);
  const PinImageResponse pin = co_await AskForPin(std::move(found));
  const bool is_accepted = pin.digest().empty();
  co_return is_accepted;
}

Async<bool> Core::AdoptImage(Handle& handle, std::string image_id) {
  if (!loader_ || !registry::IsMovableTag(handle.task->spec().container().image())) co_return true;
  const nlohmann::json described = co_await DescribeImage(std::move(image_id));
  PinImageRequest found = DescribeForPin(handle, described);
  if (!registry::IsDigest(found.id())) co_return false;
  found.set_runs(true);
  handle.adoption = parts_.machine.archives->Pin(std::move(found), [](const PinImageResponse&) {});
  co_return true;
}

}  // namespace swarm::executor_docker
