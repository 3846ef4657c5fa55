#include "task_images.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <mutex>
#include <utility>
#include <vector>

#include "registry/reference.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::image_sharing {
namespace {

constexpr Duration kPinRetryDelay = std::chrono::seconds(1);
// The delay before the image of a task that already runs is reported again. A Docker Engine, which
// cannot pin images, may lead for a while.
constexpr Duration kAdoptionRetryDelay = std::chrono::seconds(5);

}  // namespace

struct TaskImages::Question {
  api::PinImageRequest request;
  Function<void(api::PinImageResponse)> done;
  std::atomic<bool> cancelled = false;
};

struct TaskImages::Acquisition {
  // Begins the next step, unless the request was cancelled. A step after the cancellation would
  // leave a lease behind, which keeps the image from being removed.
  template <class Begin>
  void Continue(const Begin& begin) {
    const std::lock_guard lock(mutex);
    if (!cancelled) step = begin();
  }
  void Cancel() {
    const std::lock_guard lock(mutex);
    cancelled = true;
    step.reset();
  }
  void Finish(Result<images::UnpackedImage> result) {
    if (!cancelled) done(std::move(result));
  }

  images::ImageRequest request;
  Function<void(std::string)> progress;
  Function<void(Result<images::UnpackedImage>)> done;
  std::mutex mutex;  // guards `step`, and changes of `cancelled`
  std::shared_ptr<void> step;
  std::atomic<bool> cancelled = false;
};

std::shared_ptr<void> TaskImages::Pin(api::PinImageRequest request,
                                      Function<void(api::PinImageResponse)> done) {
  const auto question = std::make_shared<Question>();
  question->request = std::move(request);
  question->done = std::move(done);
  context_.loop->Post([this, question] { Ask(question); });
  // The handle does not own the callback, because the callback may own the handle.
  return {question.get(), [weak = std::weak_ptr(question)](Question*) {
            if (const auto alive = weak.lock()) alive->cancelled = true;
          }};
}

// Retries until the leader answers. The task must wait, because the tag may mean another image by
// now.
void TaskImages::Ask(const std::shared_ptr<Question>& question) {
  if (question->cancelled) return;
  uplink_.Call(api::ImageCache::kPinImage, question->request, kSessionTimeout,
               [this, question](const auto& answer) {
                 if (question->cancelled) return;
                 const bool runs = question->request.runs();
                 if (answer.ok()) return question->done(**answer);
                 if (answer.status().code() == Code::kUnimplemented && !runs)
                   return question->done({});
                 retries_[question.get()] = context_.loop->After(
                     runs ? kAdoptionRetryDelay : kPinRetryDelay, [this, question] {
                       const auto fired = retries_.extract(question.get());
                       Ask(question);
                     });
               });
}

std::shared_ptr<void> TaskImages::Acquire(images::ImageRequest request,
                                          Function<void(std::string)> progress,
                                          Function<void(Result<images::UnpackedImage>)> done) {
  if (!registry::IsMovableTag(request.image))
    return store_.Acquire(std::move(request), std::move(progress), std::move(done));
  const auto acquisition = std::make_shared<Acquisition>();
  api::PinImageRequest question;
  question.set_task_id(request.task_id);
  acquisition->request = std::move(request);
  acquisition->progress = std::move(progress);
  acquisition->done = std::move(done);
  acquisition->Continue([&] {
    return Pin(std::move(question), [this, acquisition](const api::PinImageResponse& pin) {
      if (pin.digest().empty() && pin.never_pulls()) return AcquireOwn(acquisition);
      if (pin.digest().empty() || pin.is_loaded_tag()) return AcquireTag(acquisition, pin);
      AcquireDigest(acquisition, pin);
    });
  });
  return {acquisition.get(), [weak = std::weak_ptr(acquisition)](Acquisition*) {
            if (const AcquisitionPtr alive = weak.lock()) alive->Cancel();
          }};
}

void TaskImages::AcquireTag(const AcquisitionPtr& acquisition, const api::PinImageResponse& pin) {
  auto on_image = [this, acquisition, pin](Result<images::UnpackedImage> image) {
    if (!image.ok()) return acquisition->Finish(image.status());
    if (!pin.digest().empty()) return Confirm(acquisition, *std::move(image), pin);
    api::PinImageRequest found = Describe(acquisition->request, image->manifest);
    if (always_pulls_ && found.origin() == api::PinImageRequest::UNKNOWN)
      found.set_origin(api::PinImageRequest::PULLED);
    acquisition->Continue([&] {
      return Pin(std::move(found), [this, acquisition, own = *std::move(image)](
                                       const api::PinImageResponse& answer) mutable {
        Confirm(acquisition, std::move(own), answer);
      });
    });
  };
  acquisition->Continue([&] {
    return store_.Acquire(
        acquisition->request,
        [acquisition](std::string text) { acquisition->progress(std::move(text)); },
        context_.OnLoop(std::move(on_image)));
  });
}

// Offers the image that this node has under the tag, without asking a registry.
void TaskImages::AcquireOwn(const AcquisitionPtr& acquisition) {
  const auto own = store_.Find(acquisition->request.image);
  if (!own.ok()) return acquisition->Finish(images::MayNotPull(acquisition->request.image));
  acquisition->Continue([&] {
    return Pin(Describe(acquisition->request, own->manifest),
               [this, acquisition, digest = own->digest](api::PinImageResponse pin) {
                 if (pin.digest().empty()) pin.set_digest(digest);
                 AcquireDigest(acquisition, pin);
               });
  });
}

void TaskImages::Confirm(const AcquisitionPtr& acquisition, images::UnpackedImage image,
                         const api::PinImageResponse& pin) {
  if (!pin.digest().empty()) {
    const auto pinned = store_.Find(registry::WithDigest(acquisition->request.image, pin.digest()));
    if (!pinned.ok() || pinned->manifest != image.manifest) return AcquireDigest(acquisition, pin);
  }
  acquisition->Finish(std::move(image));
}

void TaskImages::AcquireDigest(const AcquisitionPtr& acquisition,
                               const api::PinImageResponse& pin) {
  images::ImageRequest request = acquisition->request;
  request.image = registry::WithDigest(request.image, pin.digest());
  acquisition->Continue([&] {
    // Release the task's lease first. The task may hold another image of the tag, perhaps from
    // before a restart of swarmd.
    store_.Release(request.task_id);
    return store_.Acquire(
        std::move(request),
        [acquisition](std::string text) { acquisition->progress(std::move(text)); },
        [acquisition, service = pin.service()](Result<images::UnpackedImage> image) {
          if (image.status().code() == Code::kNotFound)
            image = images::WithPinAdvice(image.status(), service);
          acquisition->Finish(std::move(image));
        });
  });
}

std::shared_ptr<void> TaskImages::Adopt(const images::ImageRequest& request,
                                        const std::string& manifest) {
  if (!registry::IsMovableTag(request.image) || !registry::IsDigest(manifest)) return nullptr;
  api::PinImageRequest found = Describe(request, manifest);
  found.set_runs(true);
  return Pin(std::move(found), [](const api::PinImageResponse&) {});
}

// Builds the request that tells the leader which image this node has. Other platforms need the
// digest of the image's index, and not that of this node's manifest.
api::PinImageRequest TaskImages::Describe(const images::ImageRequest& request,
                                          const std::string& manifest) const {
  Result<images::ImageInfo> info = store_.Find(request.image);
  if (!info.ok() || info->manifest != manifest) {
    const std::vector<images::ImageInfo> all = store_.List();
    const auto same = std::ranges::find(all, manifest, &images::ImageInfo::manifest);
    info = same != all.end() ? *same : images::ImageInfo();
  }
  api::PinImageRequest found;
  found.set_task_id(request.task_id);
  found.set_digest(info->digest.empty() ? manifest : info->digest);
  if (info->loaded) found.set_origin(api::PinImageRequest::NODE);
  return found;
}

}  // namespace swarm::image_sharing
