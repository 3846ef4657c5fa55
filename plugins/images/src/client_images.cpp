#include "client_images.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "copies.h"
#include "exporter.h"
#include "operator_service.h"

namespace swarm::image_sharing {
namespace {

constexpr char kClientPrefix[] = "client-";
// The node's image store accepts no larger manifest or configuration.
constexpr std::size_t kDocumentBytes = 4 << 20;

}  // namespace

Result<std::unique_ptr<ClientImages>> ClientImages::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(NodeImages * node, FindNodeImages(context));
  return std::make_unique<ClientImages>(*node);
}

void ClientImages::Start(Function<void(Status)> done) noexcept {
  for (const std::string& lease : node_.store().Leases()) {
    if (lease.starts_with(kClientPrefix)) node_.store().Release(lease);
  }
  done(Status::Ok());
}

std::vector<images::ImageInfo> ClientImages::List() const noexcept {
  std::vector<images::ImageInfo> all = node_.store().List();
  // Whoever may inspect images could otherwise learn about the files of any project.
  std::erase_if(all, [](const images::ImageInfo& info) { return !info.files_digest.empty(); });
  const std::vector<std::string> listed = node_.store().Leases();
  const std::set<std::string> leases(listed.begin(), listed.end());
  std::map<std::string, std::size_t> copies;  // by manifest
  for (const auto& info : all)
    copies[info.manifest] += leases.count(CopyLease(info.name, info.digest));
  for (auto& info : all) info.tasks -= std::min(info.tasks, copies[info.manifest]);
  return all;
}

void ClientImages::Remove(std::string image, bool force,
                          Function<void(Result<images::Removed>)> done) noexcept {
  node_.store().Remove(std::move(image), force, std::move(done));
}

std::shared_ptr<const images::ImageConfig> ClientImages::ConfigOfTask(
    const std::string& task_id) const noexcept {
  return node_.store().ConfigOfTask(task_id);
}

Result<std::vector<std::string>> ClientImages::BlobsOf(std::string_view image) const noexcept {
  return node_.store().BlobsOf(image);
}

Result<std::string> ClientImages::ReadBlob(std::string_view digest,
                                           std::uint64_t offset) const noexcept {
  return node_.store().ReadBlob(digest, offset, kChunkBytes);
}

void ClientImages::ReadDocument(std::string digest,
                                Function<void(Result<std::string>)> done) noexcept {
  node_.node_context().disk->Post(
      [&store = node_.store(), digest = std::move(digest), done = std::move(done)]() mutable {
        done(store.ReadBlob(digest, 0, kDocumentBytes));
      });
}

std::shared_ptr<void> ClientImages::Pull(
    std::string image, std::string registry_auth, Function<void(std::string)> progress,
    Function<void(Result<images::UnpackedImage>)> done) noexcept {
  const std::string lease = NewLease();
  return WithLease(
      lease, node_.store().AcquireFromRegistry({lease, std::move(image), std::move(registry_auth)},
                                               std::move(progress), std::move(done)));
}

void ClientImages::Tag(images::ImageInfo image, std::string name,
                       Function<void(Status)> done) noexcept {
  node_.node_context().loop->Post([&operators = node_.operators(), image = std::move(image),
                                   name = std::move(name), done = std::move(done)]() mutable {
    operators.Tag(std::move(image), std::move(name), std::move(done));
  });
}

std::shared_ptr<void> ClientImages::Save(const images::ImageInfo& image, std::string tag,
                                         Function<void(Result<images::Archive>)> done) noexcept {
  const std::string lease = NewLease();
  // The image store finds a digest under any name. Use a name without a real registry, so that
  // nothing is pulled if the image was just removed.
  return WithLease(lease,
                   node_.exporter().Export({lease, "local.invalid/image@" + image.manifest, ""},
                                           std::move(tag), nullptr, std::move(done)));
}

void ClientImages::ReadArchive(images::Archive archive, std::uint64_t offset,
                               Function<void(Result<std::string>)> done) noexcept {
  node_.node_context().disk->Post(
      [file = std::move(archive.file), offset, done = std::move(done)]() mutable {
        done(file->Read(offset, kChunkBytes));
      });
}

std::string ClientImages::NewLease() { return kClientPrefix + std::to_string(++last_lease_); }

std::shared_ptr<void> ClientImages::WithLease(std::string lease, std::shared_ptr<void> call) {
  return {&node_.store(),
          [lease = std::move(lease), call = std::move(call)](images::Store* store) mutable {
            call.reset();
            store->Release(lease);
          }};
}

}  // namespace swarm::image_sharing
