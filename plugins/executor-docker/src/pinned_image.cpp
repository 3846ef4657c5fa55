// Decides which of the engine's images a task runs if the leader has pinned its service's tag. The
// *pin* is the digest that the leader stores for the tag, so that all tasks run the same image.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core.h"
#include "json_read.h"
#include "model/service.h"
#include "registry/reference.h"

namespace swarm::executor_docker {
namespace {

using swarmd::v1::PinImageRequest;
using swarmd::v1::PinImageResponse;

// Returns whether the task keeps the image of the Compose container whose place it takes.
bool KeepsImageOfPredecessor(const Handle& handle) {
  if (!handle.predecessor || handle.predecessor->image_id().empty() ||
      model::Of(*handle.task).Has(option::kImageRenewal))
    return false;
  const auto had = registry::ParseReference(handle.predecessor->image());
  const auto has = registry::ParseReference(handle.task->spec().container().image());
  return had.ok() && has.ok() && had->FamiliarName() == has->FamiliarName() && had->tag == has->tag;
}

}  // namespace

// An image that was built on the engine has no registry digest, so its ID is used instead.
Async<PinImageRequest> Core::DescribeForPin(Handle& handle, nlohmann::json image) {
  const std::string tag = handle.task->spec().container().image();
  const nlohmann::json tagged = co_await DescribeImage(tag);
  const std::vector<std::string> digests = RegistryDigestsOf(image, tag);
  PinImageRequest found;
  found.set_task_id(handle.task_id);
  found.set_has_engine(true);
  if (std::string id = Text(At(tagged, "Id")); registry::IsDigest(id))
    found.set_tagged_id(std::move(id));
  if (image.is_null()) co_return found;
  found.set_id(Text(At(image, "Id")));
  found.set_digest(digests.empty() ? found.id() : digests.back());
  found.set_origin(digests.empty() ? PinImageRequest::NODE : PinImageRequest::UNKNOWN);
  found.set_has_other_digests(digests.size() > 1);
  co_return found;
}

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
  PinImageRequest question = co_await DescribeForPin(handle, nlohmann::json());
  const PinImageResponse pin = co_await AskForPin(std::move(question));
  choice.needs_pin = pin.digest().empty();
  choice.prefers_own = choice.needs_pin && pin.prefers_own();
  choice.never_pulls = choice.needs_pin && pin.never_pulls();
  if ((choice.needs_pin && !(choice.prefers_own && KeepsImageOfPredecessor(handle))) ||
      pin.is_loaded_tag())
    co_return choice;
  const std::string wanted = choice.needs_pin ? handle.predecessor->image_id() : pin.digest();
  choice.pinned_service = pin.service();
  const nlohmann::json tagged = co_await DescribeImage(tag);
  choice.is_present = Text(At(tagged, "Id")) == wanted ||
                      std::ranges::contains(RegistryDigestsOf(tagged, tag), wanted);
  if (choice.is_present) co_return choice;
  choice.is_present = co_await HasImage(wanted);
  choice.name = choice.is_present ? wanted : registry::WithDigest(tag, wanted);
  co_return choice;
}

Async<bool> Core::OfferImage(Handle& handle, std::string image) {
  const nlohmann::json described = co_await DescribeImage(std::move(image));
  PinImageRequest found = co_await DescribeForPin(handle, described);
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
  PinImageRequest found = co_await DescribeForPin(handle, described);
  if (!registry::IsDigest(found.id())) co_return false;
  found.set_runs(true);
  handle.adoption = parts_.machine.archives->Pin(std::move(found), [](const PinImageResponse&) {});
  co_return true;
}

}  // namespace swarm::executor_docker
