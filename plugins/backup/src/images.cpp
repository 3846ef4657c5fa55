#include "images.h"

#include <algorithm>
#include <cstdio>
#include <numeric>
#include <set>

#include "model/service.h"
#include "registry/reference.h"
#include "service/releases.h"
#include "swarm/times.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::backup {
namespace {

constexpr std::size_t kTarBlock = 512;

// Writes the tar header by hand, because linking libarchive would add its libraries to every
// swarmd.
Status WriteTarEntry(const Sink& sink, const std::string& name, std::uint64_t size,
                     const Source& content) {
  std::string header(kTarBlock, '\0');
  const auto put = [&header](std::size_t at, std::string_view text) {
    header.replace(at, text.size(), text);
  };
  put(0, name);
  put(100, "0000644");
  // GNU tar's binary size field has no limit of 8 GiB.
  header[124] = '\x80';
  for (std::size_t i = 0; i < 8; ++i) header[135 - i] = static_cast<char>(size >> (8 * i));
  put(148, "        0");
  put(257, "ustar  ");
  const unsigned sum = std::accumulate(header.begin(), header.end(), 0U,
                                       [](unsigned a, unsigned char b) { return a + b; });
  (void)std::snprintf(&header[148], 7, "%06o", sum & 0777777U);
  SWARM_RETURN_IF_ERROR(sink(header));
  SWARM_RETURN_IF_ERROR(content(sink));
  return sink(std::string((kTarBlock - (size % kTarBlock)) % kTarBlock, '\0'));
}

// Unlike the format of `docker save`, the OCI layout keeps the digests that releases refer to.
Status WriteOciLayout(Job& job, const std::string& digest, const Sink& sink) {
  images::LocalImages& store = *job.shared().images;
  const auto write_text = [&sink](const std::string& name, const std::string& text) {
    return WriteTarEntry(sink, name, text.size(), [&text](const Sink& to) { return to(text); });
  };
  SWARM_ASSIGN_OR_RETURN(const auto blobs, store.BlobsOf("image@" + digest));
  SWARM_RETURN_IF_ERROR(write_text("oci-layout", R"({"imageLayoutVersion":"1.0.0"})"));
  for (const std::string& blob : std::set(blobs.begin(), blobs.end())) {
    std::uint64_t size = 0;
    const Source read = [&](const Sink& to) -> Status {
      for (size = 0;;) {
        SWARM_ASSIGN_OR_RETURN(const std::string piece, store.ReadBlob(blob, size));
        if (piece.empty()) return Status::Ok();
        size += piece.size();
        SWARM_RETURN_IF_ERROR(to(piece));
      }
    };
    SWARM_RETURN_IF_ERROR(read([&job](std::string_view) { return job.CheckMayContinue(); }));
    SWARM_RETURN_IF_ERROR(
        WriteTarEntry(sink, "blobs/sha256/" + blob.substr(blob.find(':') + 1), size, read));
    job.Advance(size);
    if (blob != digest) continue;
    SWARM_RETURN_IF_ERROR(write_text(
        "index.json",
        R"({"schemaVersion":2,"manifests":[{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":")" +
            digest + R"(","size":)" + std::to_string(size) + "}]}"));
  }
  return sink(std::string(2 * kTarBlock, '\0'));
}

// Fails unless this node has all platforms of the image. An image is backed up only once, so a
// missing platform would never be added.
Status CheckWholeCopy(Job& job, const api::Image& image) {
  const auto is_whole = [&image](const images::ImageInfo& own) {
    return own.digest == image.digest() && std::ssize(own.platforms) >= image.platforms_size();
  };
  if (image.platforms_size() <= 1 || std::ranges::any_of(job.shared().images->List(), is_whole))
    return Status::Ok();
  return {Code::kUnavailable, "the leader has not copied all of its platforms yet; back up again"};
}

// Returns the images to save, keyed by the names under which they are to be loaded.
Result<std::map<std::string, api::Image>> NeededImages(Job& job) {
  std::set<std::string> named;
  const auto add = [&named](const pb::ServiceSpec& spec) {
    named.insert(spec.task().container().image());
    for (const auto& [target, copy] : model::Of(spec).MembersOf(option::kCopy)) named.insert(copy);
  };
  const ViewPtr view = job.Read();
  services::ForEachKeptSpec(*view, add);
  SWARM_ASSIGN_OR_RETURN(const auto services, view->Find<pb::Service>(By::All()));
  for (const ServicePtr& service : services) {
    add(service->spec());
    add(service->previous_spec());
  }
  SWARM_ASSIGN_OR_RETURN(const auto all,
                         job.Call(api::Images::kListImages, api::ListImagesRequest()));
  std::map<std::string, api::Image> needed;
  for (const std::string& name : named) {
    const auto wanted = registry::ParseReference(name);
    if (!wanted.ok()) continue;
    const std::string repository = wanted->registry + "/" + wanted->repository;
    for (const api::Image& image : all.images()) {
      const bool fits = wanted->digest.empty() ? image.name() == repository + ":" + wanted->tag
                                               : image.digest() == wanted->digest ||
                                                     image.manifest() == wanted->digest;
      if (fits && image.loaded() && !image.name().empty()) {
        // Take the newest image of the tag: a worker still lists the earlier image until it starts
        // another task with that tag.
        api::Image& chosen = needed.try_emplace(image.name(), image).first->second;
        if (ToWallTime(image.named_at()) > ToWallTime(chosen.named_at())) chosen = image;
      }
      // The image has no name because a later load has taken its tag.
      if (fits && image.name().empty() &&
          job.shared().images->BlobsOf("image@" + image.digest()).ok())
        needed.try_emplace(repository + "@" + image.digest(), image);
    }
  }
  return needed;
}

}  // namespace

Result<std::vector<std::string>> SaveImages(Job& job, const Repository& repository,
                                            const History& history, std::vector<Status>* failures) {
  std::vector<std::string> ids;
  if (job.shared().images == nullptr) return ids;
  SWARM_ASSIGN_OR_RETURN(const auto needed, NeededImages(job));
  for (const auto& [name, image] : needed) {
    Backup backup = job.NewBackup(Backup::IMAGE, name);
    backup.set_checksum(image.digest());
    backup.set_file_bytes(image.size());
    const auto old = std::ranges::find_if(history, [&](const Backup& one) {
      return one.name() == backup.name() && one.checksum() == backup.checksum();
    });
    if (old != history.end()) {
      ids.push_back(LastingIdOf(*old));
      continue;
    }
    // Name the image only to an admin. A deployer's backup may save the cluster's state too, but
    // must not reveal the images of other stacks.
    job.Begin(job.is_admin() ? "saving image " + name : "saving images", image.size());
    const Status whole = CheckWholeCopy(job, image);
    const auto saved = repository.Save(backup, [&](const Sink& sink) {
      SWARM_RETURN_IF_ERROR(whole);
      return WriteOciLayout(job, backup.checksum(), sink);
    });
    if (!saved.ok()) {
      failures->push_back(saved.status().WithContext("image " + name));
      ids.push_back(name);
      continue;
    }
    job.Report("Saved image " + name, &*saved);
    ids.push_back(saved->id());
  }
  return ids;
}

Status RestoreImage(Job& job, const Repository& repository, const Backup& backup) {
  job.Begin("restoring image " + backup.name(), backup.file_bytes());
  api::LoadImagesRequest first;
  first.set_name(backup.name());
  const auto stream = job.OpenStream(api::Images::kLoadImages, std::move(first));
  SWARM_RETURN_IF_ERROR(repository.Read(backup, [&](std::string_view data) {
    api::LoadImagesRequest piece;
    piece.set_data(std::string(data));
    job.Advance(data.size());
    return job.Send(*stream, Payload::Of(std::move(piece)));
  }));
  stream->CloseSend();
  return job.Finish(*stream);
}

}  // namespace swarm::backup
