#include "exporter.h"

#include <utility>

#include "swarm/times.h"

namespace swarm::image_sharing {

// Chooses between this node's image and the cluster's as the image store does: an image that was
// loaded from an archive wins over a pulled image, and otherwise the newer wins.
void Exporter::Find(images::ImageRequest request,
                    Function<void(Result<images::KnownImage>)> done) noexcept {
  uplink_.Find({request.task_id, request.image},
               [this, image = request.image,
                done = std::move(done)](const Result<api::Image>& shared) mutable {
                 const auto own = store_.Find(image);
                 if (!own.ok() && !shared.ok()) return done(shared.status());
                 const bool use_own =
                     !shared.ok() ||
                     (own.ok() && std::pair(own->loaded, own->named_at) >
                                      std::pair(shared->loaded(), ToWallTime(shared->named_at())));
                 if (use_own) return done(images::KnownImage{own->id, own->loaded});
                 // Prefer this node's ID for the same digest, because the ID from the leader may
                 // belong to another platform's image.
                 const bool same = own.ok() && own->digest == shared->digest();
                 done(images::KnownImage{same ? own->id : shared->id(), shared->loaded()});
               });
}

std::shared_ptr<void> Exporter::Export(images::ImageRequest request, std::string tag,
                                       Function<void(std::string)> progress,
                                       Function<void(Result<images::Archive>)> done) noexcept {
  std::string task = request.task_id;
  auto write = [this, task = std::move(task), tag = std::move(tag),
                done = std::move(done)](const Result<images::UnpackedImage>& image) mutable {
    if (!image.ok()) return done(image.status());
    const std::string path = store_.TemporaryPath();
    auto open = [this, task, path, id = image->id,
                 done = std::move(done)](const Status& written) mutable {
      store_.Release(task);
      FileSystem& files = context_.runtime.files();
      auto file = files.Open(path, {});
      (void)files.Remove(path);
      if (!written.ok()) return done(written);
      if (!file.ok()) return done(file.status());
      done(images::Archive{id, *std::move(file)});
    };
    store_.Export(task, tag, path, context_.OnDisk(std::move(open)));
  };
  return store_.AcquirePacked(std::move(request), std::move(progress),
                              context_.OnDisk(std::move(write)));
}

}  // namespace swarm::image_sharing
