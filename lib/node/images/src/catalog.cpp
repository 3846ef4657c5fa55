#include "catalog.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <system_error>
#include <utility>

#include "base/strings.h"
#include "images/project_copy.h"
#include "registry/reference.h"

namespace swarm::images {
namespace {

constexpr std::size_t kMostIndexesOfImage = 64;

template <class T>
bool Contains(const std::vector<T>& list, const T& item) {
  return std::find(list.begin(), list.end(), item) != list.end();
}

// Returns whether the error means that a record is permanently unusable.
bool IsBroken(const Status& status) {
  return status.code() == Code::kNotFound || status.code() == Code::kDataLoss ||
         status.code() == Code::kInvalidArgument;
}

bool Replaces(const Name& next, const Name& present) {
  if (present.loaded) return next.loaded && next.named_at > present.named_at;
  return next.loaded || next.digest != present.digest || next.manifest != present.manifest;
}

}  // namespace

Result<std::string> FullName(std::string_view image) {
  SWARM_ASSIGN_OR_RETURN(const registry::Reference name, registry::ParseReference(image));
  if (!name.digest.empty() && !registry::IsDigest(name.digest)) {
    return Status(Code::kInvalidArgument,
                  std::string(image) + ": only SHA-256 is supported; use that digest or a tag");
  }
  return name.registry + "/" + name.repository +
         (name.digest.empty() ? ":" + name.tag : "@" + name.digest);
}

std::string ShortName(std::string_view full_name) {
  for (const std::string_view prefix : {"docker.io/library/", "docker.io/"}) {
    if (!full_name.starts_with(prefix)) continue;
    const std::string_view rest = full_name.substr(prefix.size());
    if (const auto again = FullName(rest); again.ok() && *again == full_name)
      return std::string(rest);
  }
  return std::string(full_name);
}

bool IsLeaseName(std::string_view task_id) {
  return !task_id.empty() && task_id.size() <= 128 && task_id[0] != '.' &&
         std::all_of(task_id.begin(), task_id.end(), [](unsigned char c) {
           return std::isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

std::vector<std::string> Image::Digests() const {
  std::vector<std::string> out = {manifest, config.digest};
  for (const Descriptor& layer : layers) out.push_back(layer.digest);
  return out;
}

Result<ImagePtr> ReadImage(const Blobs& blobs, const std::string& manifest) {
  SWARM_ASSIGN_OR_RETURN(const std::string text, blobs.ReadDocument(manifest));
  auto parsed = ParseManifest(text);
  if (!parsed.ok()) return parsed.status().WithContext("its manifest");
  if (parsed->is_index) return Status(Code::kInvalidArgument, manifest + " is an index");
  SWARM_ASSIGN_OR_RETURN(const std::string config, blobs.ReadDocument(parsed->config.digest));
  auto configuration = ParseConfiguration(config);
  if (!configuration.ok()) return configuration.status().WithContext("its configuration");
  Image out{manifest,
            std::move(parsed->config),
            std::move(parsed->layers),
            std::move(*configuration),
            {}};
  if (out.configuration.diff_ids.size() != out.layers.size()) {
    return Status(Code::kInvalidArgument,
                  "its manifest and its configuration name different numbers of layers");
  }
  // A chain id is the hash of a layer's digest and the chain id below it. In OCI, the base layer's
  // chain id is its plain digest, but here it is hashed too. Otherwise an image could give the
  // chain id of another image's top layer as the digest of its base layer, and so reuse that layer
  // or unpack other files under its id.
  std::string chain;
  for (const std::string& diff_id : out.configuration.diff_ids) {
    chain = registry::DigestOf(chain.append(" ").append(diff_id));
    out.chain_ids.push_back(chain);
  }
  if (out.chain_ids.empty()) out.chain_ids.push_back(registry::DigestOf(""));
  return std::make_shared<const Image>(std::move(out));
}

Contents ReadContents(const Blobs& blobs, const std::string& digest) {
  Contents out;
  const auto is_here = [&blobs](const Descriptor& blob) { return blobs.Has(blob.digest); };
  std::vector<Descriptor> found = {Descriptor{digest}};
  std::set<std::string> seen;
  for (std::size_t i = 0; i < found.size() && out.platforms.size() < kMostPlatforms; ++i) {
    const Descriptor next = found[i];
    if (!seen.insert(next.digest).second) continue;
    const auto text = blobs.ReadDocument(next.digest);
    const auto manifest = ParseManifest(text.ok() ? *text : "");
    if (!manifest.ok()) continue;
    if (manifest->is_index) {
      out.blobs.insert(next.digest);
      std::ranges::copy_if(manifest->manifests, std::back_inserter(found), is_here);
      continue;
    }
    const auto image = ReadImage(blobs, next.digest);
    if (!image.ok() || !std::ranges::all_of((*image)->layers, is_here)) continue;
    // Prefer the platform that the index states to the platform in the image's configuration,
    // because nodes choose an image by the index.
    const std::string name = ListedName(
        next.platform.architecture.empty() ? (*image)->configuration.platform : next.platform);
    if (name.empty() || !out.platforms.emplace(name, *image).second) continue;
    for (std::string& blob : (*image)->Digests()) out.blobs.insert(std::move(blob));
  }
  return out;
}

Status Catalog::Open() {
  FileSystem& files = disk_.files();
  for (const auto& [part, open] :
       {std::pair("images", &Catalog::OpenImage), std::pair("names", &Catalog::OpenName)}) {
    SWARM_ASSIGN_OR_RETURN(const auto records, files.List(disk_.Path(part)));
    for (const std::string& record : records) {
      const Status opened = (this->*open)(record);
      if (opened.ok()) continue;
      if (!IsBroken(opened)) return opened;
      options_.log("The record " + disk_.Path(part, record) + " is removed: " + opened.message());
      SWARM_RETURN_IF_ERROR(files.Remove(disk_.Path(part, record)));
    }
  }
  SWARM_ASSIGN_OR_RETURN(const auto tasks, files.List(disk_.Path("leases")));
  for (const std::string& task : tasks) {
    std::error_code error;
    const auto image =
        images_.find(std::filesystem::read_symlink(disk_.Path("leases", task), error).string());
    if (image == images_.end()) {
      SWARM_RETURN_IF_ERROR(files.Remove(disk_.Path("leases", task)));
      continue;
    }
    leases_[task] = image->first;
    ++image->second.tasks;
  }
  return Status::Ok();
}

Status Catalog::OpenImage(const std::string& file) {
  const std::string manifest = "sha256:" + file;
  if (!registry::IsDigest(manifest)) return {Code::kInvalidArgument, "it is not an image record"};
  Entry entry;
  SWARM_ASSIGN_OR_RETURN(entry.image, ReadImage(Blobs(disk_), manifest));
  SWARM_ASSIGN_OR_RETURN(const std::string text, ReadFile(disk_.files(), RecordOf(manifest)));
  std::istringstream words(text);
  for (std::string index; words >> index;) {
    if (!registry::IsDigest(index)) continue;
    entry.indexes.push_back(index);
    entry.contents[index] = ReadContents(Blobs(disk_), index);
  }
  struct stat status{};
  stat(RecordOf(manifest).c_str(), &status);
  entry.last_used =
      WallTime(std::chrono::seconds(status.st_mtim.tv_sec) + Duration(status.st_mtim.tv_nsec));
  images_[manifest] = std::move(entry);
  return Status::Ok();
}

Status Catalog::OpenName(const std::string& file) {
  const std::string path = disk_.Path("names", file);
  SWARM_ASSIGN_OR_RETURN(const std::string text, ReadFile(disk_.files(), path));
  std::istringstream words(text);
  std::string full_name;
  Name name;
  std::int64_t nanos = 0;
  words >> full_name >> name.digest >> name.manifest >> name.loaded >> name.loaded_here >> nanos;
  if (!words || FileOfName(full_name) != path || !registry::IsDigest(name.digest) ||
      !images_.contains(name.manifest)) {
    return {Code::kInvalidArgument, "it names no image"};
  }
  name.named_at = WallTime(Duration(nanos));
  names_[full_name] = std::move(name);
  return Status::Ok();
}

ImageInfo Catalog::Describe(const Entry& entry, const std::string& full_name, const Name& name) {
  const Image& image = *entry.image;
  ImageInfo out;
  out.name = full_name;
  out.digest = name.digest;
  out.manifest = image.manifest;
  out.id = image.config.digest;
  const auto add_size = [&out](const Image& one) {
    out.size += one.config.size;
    for (const Descriptor& layer : one.layers) out.size += layer.size;
  };
  add_size(image);
  if (const auto index = entry.contents.find(name.digest); index != entry.contents.end()) {
    for (const auto& [platform, other] : index->second.platforms) {
      out.platforms.push_back(platform);
      if (other->manifest != image.manifest) add_size(*other);
    }
  } else if (std::string own = ListedName(image.configuration.platform); !own.empty()) {
    out.platforms.push_back(std::move(own));
  }
  out.loaded = name.loaded;
  out.loaded_here = name.loaded_here;
  out.named_at = name.named_at;
  out.created = image.configuration.created;
  out.volumes = image.configuration.container.volumes;
  const ImageConfig& container = image.configuration.container;
  out.platform = ListedName(image.configuration.platform);
  out.entrypoint = container.entrypoint;
  out.cmd = container.cmd;
  out.exposed_ports = container.exposed_ports;
  out.has_health_check = container.healthcheck && !container.healthcheck->test().empty() &&
                         container.healthcheck->test(0) != "NONE";
  const auto& labels = container.labels;
  if (const auto found = labels.find(kCopyDigestLabel); found != labels.end())
    out.files_digest = Printable(found->second, 80);
  out.last_used = entry.last_used;
  out.tasks = entry.tasks;
  return out;
}

ImageInfo Catalog::DescribeNameless(const Entry& entry, const std::string& digest) {
  return Describe(entry, "", {digest, entry.image->manifest, false, false, {}});
}

std::vector<ImageInfo> Catalog::List() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> named;
  for (const auto& [full_name, name] : names_) named.insert({name.manifest, name.digest});
  std::vector<ImageInfo> out;
  for (const auto& [manifest, entry] : images_) {
    const auto has_several = [](const auto& index) { return index.second.platforms.size() > 1; };
    if (std::ranges::any_of(entry.contents, has_several)) {
      // List each nameless index separately. Two indexes may share this node's image and differ in
      // the images for other platforms, and a stack's release may need either index.
      for (const std::string& index : entry.indexes) {
        if (!named.contains(index)) out.push_back(DescribeNameless(entry, index));
      }
    } else if (!named.contains(manifest)) {
      out.push_back(DescribeNameless(entry, entry.indexes.empty() ? manifest : entry.indexes[0]));
    }
  }
  for (const auto& [full_name, name] : names_)
    out.push_back(Describe(images_.at(name.manifest), full_name, name));
  return out;
}

std::optional<ImageInfo> Catalog::Find(const std::string& full_name) const {
  const std::lock_guard lock(mutex_);
  if (const auto found = names_.find(full_name); found != names_.end()) {
    return Describe(images_.at(found->second.manifest), full_name, found->second);
  }
  const std::size_t at = full_name.find('@');
  if (at == std::string::npos) return std::nullopt;
  const std::string digest = full_name.substr(at + 1);
  for (const auto& [other, name] : names_) {
    if (name.digest == digest) return Describe(images_.at(name.manifest), other, name);
  }
  for (const auto& [manifest, entry] : images_) {
    if (manifest == digest || Contains(entry.indexes, digest))
      return DescribeNameless(entry, digest);
  }
  return std::nullopt;
}

ImagePtr Catalog::Get(const std::string& manifest) const {
  const std::lock_guard lock(mutex_);
  const auto found = images_.find(manifest);
  return found == images_.end() ? nullptr : found->second.image;
}

std::vector<std::string> Catalog::IndexesOf(const std::string& manifest) const {
  const std::lock_guard lock(mutex_);
  const auto found = images_.find(manifest);
  return found == images_.end() ? std::vector<std::string>() : found->second.indexes;
}

std::set<std::string> Catalog::BlobsOfIndex(const ImageInfo& info) const {
  const std::lock_guard lock(mutex_);
  const auto found = images_.find(info.manifest);
  if (found == images_.end() || !found->second.contents.contains(info.digest)) return {};
  return found->second.contents.at(info.digest).blobs;
}

std::set<std::string> Catalog::Needed() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> out;
  for (const auto& [manifest, entry] : images_) {
    for (const auto& list : {entry.image->Digests(), entry.image->chain_ids, entry.indexes})
      out.insert(list.begin(), list.end());
    for (const auto& [index, held] : entry.contents)
      out.insert(held.blobs.begin(), held.blobs.end());
  }
  return out;
}

Status Catalog::Add(const ImagePtr& image, const std::vector<std::string>& indexes,
                    const std::string& full_name, Name name) {
  std::unique_lock writing(writing_);
  const std::vector<std::string> before = IndexesOf(image->manifest);
  std::vector<std::string> all = indexes;
  for (const std::string& index : before) {
    if (!Contains(all, index) && all.size() < kMostIndexesOfImage) all.push_back(index);
  }
  std::map<std::string, Contents> contents;
  for (const std::string& index : all) contents[index] = ReadContents(Blobs(disk_), index);
  const bool several = contents.contains(name.digest) && contents[name.digest].platforms.size() > 1;
  const bool new_image = !Get(image->manifest) ||
                         !std::is_permutation(all.begin(), all.end(), before.begin(), before.end());
  bool new_name = true;
  {
    const std::lock_guard lock(mutex_);
    if (const auto present = names_.find(full_name); present != names_.end()) {
      // A load on this node must replace the existing name. So make it newer than that name, whose
      // time may come from another node's clock.
      if (name.loaded_here)
        name.named_at = std::max(name.named_at, present->second.named_at + Duration(1));
      new_name = Replaces(name, present->second);
      name.loaded_here = name.loaded_here ||
                         (present->second.loaded_here && present->second.manifest == name.manifest);
    }
  }
  if (new_image) SWARM_RETURN_IF_ERROR(Write(RecordOf(image->manifest), base::Join(all, "\n")));
  Status named;
  if (new_name) {
    std::ostringstream text;
    text << full_name << '\n'
         << name.digest << '\n'
         << name.manifest << '\n'
         << name.loaded << ' ' << name.loaded_here << ' '
         << name.named_at.time_since_epoch().count() << '\n';
    named = Write(FileOfName(full_name), text.str());
  }
  {
    const std::lock_guard lock(mutex_);
    Entry& entry = images_[image->manifest];
    entry.image = image;
    entry.indexes = std::move(all);
    entry.contents = std::move(contents);
    entry.last_used = clock_.Now();
    if (new_name && named.ok()) names_[full_name] = std::move(name);
  }
  writing.unlock();
  if (new_image || new_name || several) Notify();
  return named;
}

Status Catalog::RemoveName(const std::string& full_name) {
  {
    const std::lock_guard writing(writing_);
    SWARM_RETURN_IF_ERROR(disk_.files().Remove(FileOfName(full_name)));
    const std::lock_guard lock(mutex_);
    names_.erase(full_name);
  }
  Notify();
  return disk_.files().SyncDirectory(disk_.Path("names"));
}

Status Catalog::RemoveIndex(const std::string& manifest, const std::string& index) {
  std::unique_lock writing(writing_);
  std::vector<std::string> rest = IndexesOf(manifest);
  const auto found = Find("@" + index);
  if (!found || !found->name.empty() || std::erase(rest, index) == 0) return Status::Ok();
  SWARM_RETURN_IF_ERROR(Write(RecordOf(manifest), base::Join(rest, "\n")));
  {
    const std::lock_guard lock(mutex_);
    images_.at(manifest).indexes = std::move(rest);
    images_.at(manifest).contents.erase(index);
  }
  writing.unlock();
  Notify();
  return Status::Ok();
}

Status Catalog::Remove(const std::string& manifest, bool even_loaded, Removed& removed) {
  std::unique_lock writing(writing_);
  std::vector<std::string> names;
  {
    const std::lock_guard lock(mutex_);
    const auto image = images_.find(manifest);
    if (image == images_.end()) return Status::Ok();
    if (const std::size_t tasks = image->second.tasks; tasks > 0) {
      return {Code::kFailedPrecondition,
              std::to_string(tasks) + (tasks == 1 ? " task uses it" : " tasks use it")};
    }
    for (const auto& [full_name, name] : names_) {
      if (name.manifest != manifest) continue;
      if (name.loaded_here && !even_loaded)
        return {Code::kFailedPrecondition, "it was loaded on this node"};
      names.push_back(full_name);
    }
    for (const std::string& name : names) names_.erase(name);
    removed.names.insert(removed.names.end(), names.begin(), names.end());
    removed.ids.push_back(image->second.image->config.digest);
    images_.erase(image);
  }
  FileSystem& files = disk_.files();
  Status result = files.Remove(RecordOf(manifest));
  for (const std::string& name : names) {
    if (result.ok()) result = files.Remove(FileOfName(name));
  }
  for (const char* part : {"images", "names"}) {
    if (result.ok()) result = files.SyncDirectory(disk_.Path(part));
  }
  writing.unlock();
  Notify();
  return result;
}

std::vector<std::string> Catalog::Leases() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  out.reserve(leases_.size());
  for (const auto& [task, manifest] : leases_) out.push_back(task);
  return out;
}

ImagePtr Catalog::LeasedBy(const std::string& task_id) const {
  const std::lock_guard lock(mutex_);
  const auto found = leases_.find(task_id);
  return found == leases_.end() ? nullptr : images_.at(found->second).image;
}

// A lease is not synced to disk. Only a crash of the machine can lose it, and that ends its
// container too.
Status Catalog::Lease(const std::string& task_id, const std::string& manifest) {
  {
    const std::lock_guard lock(mutex_);
    const auto image = images_.find(manifest);
    if (image == images_.end()) return {Code::kNotFound, "it has been removed"};
    if (!leases_.emplace(task_id, manifest).second) return Status::Ok();
    ++image->second.tasks;
    image->second.last_used = clock_.Now();
  }
  const std::string path = disk_.Path("leases", task_id);
  unlink(path.c_str());
  if (symlink(manifest.c_str(), path.c_str()) == 0) return Status::Ok();
  const Status why = SystemError("create", path);
  Release(task_id);
  return why.code() == Code::kResourceExhausted ? disk_.Full()
                                                : Status(Code::kInternal, why.message());
}

std::string Catalog::Release(const std::string& task_id) {
  const std::lock_guard lock(mutex_);
  auto lease = leases_.extract(task_id);
  if (!lease) return "";
  Entry& entry = images_.at(lease.mapped());
  --entry.tasks;
  entry.last_used = clock_.Now();
  return std::move(lease.mapped());
}

void Catalog::PersistRelease(const std::string& task_id, const std::string& manifest) {
  unlink(disk_.Path("leases", task_id).c_str());
  if (!manifest.empty()) utimensat(AT_FDCWD, RecordOf(manifest).c_str(), nullptr, 0);
}

Status Catalog::Write(const std::string& path, const std::string& text) {
  return disk_.Explain(WriteFileAtomically(disk_.files(), path, text, 0600));
}

std::string Catalog::FileOfName(const std::string& full_name) const {
  return disk_.Path("names", HexOf(registry::DigestOf(full_name)));
}

void Catalog::Notify() {
  const std::lock_guard lock(notifying_);
  if (options_.on_change) options_.on_change();
}

}  // namespace swarm::images
