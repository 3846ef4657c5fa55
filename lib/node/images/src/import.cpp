#include "import.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "registry/reference.h"

namespace swarm::images {
namespace {

constexpr int kMostLinksInARow = 8;
constexpr std::size_t kMostNamesOfArchive = 1000;

Status BadArchive(const std::string& why) { return {Code::kInvalidArgument, why}; }

bool HasNodePlatform(const Descriptor& entry) { return !ListedName(entry.platform).empty(); }

class Importer {
 public:
  Importer(Parts& parts, std::string folder) : parts_(parts), folder_(std::move(folder)) {}
  ~Importer() { (void)parts_.disk.files().RemoveAll(folder_); }
  Importer(const Importer&) = delete;
  Importer& operator=(const Importer&) = delete;

  Result<std::vector<ImageInfo>> Run(const std::string& path, const std::string& name,
                                     const std::stop_token& stop) {
    SWARM_RETURN_IF_ERROR(parts_.disk.Explain(parts_.disk.files().CreateDirectory(folder_, 0700)));
    SWARM_ASSIGN_OR_RETURN(const auto fields, parts_.helper.Run("split", {folder_}, path, stop));
    for (std::size_t i = 0; i + 2 < fields.size(); i += 3) {
      (fields[i] == "link" ? links_ : files_)[fields[i + 1]] = fields[i + 2];
    }
    // Newer engines write both index.json and manifest.json. Prefer the index, because only it has
    // the digests that registries know.
    SWARM_RETURN_IF_ERROR(ReadIndex().WithContext("index.json"));
    if (entries_.empty()) SWARM_RETURN_IF_ERROR(ReadSavedImages().WithContext("manifest.json"));
    if (entries_.empty()) {
      return BadArchive(
          "it holds no image; make an archive with `docker save`, or one in the OCI layout");
    }
    SWARM_ASSIGN_OR_RETURN(const auto roots, ChooseNames(name));

    // Verify that all images are complete before any name changes.
    std::map<std::string, ImportedImage> imported;
    for (const auto& [full_name, digest] : roots) {
      if (stop.stop_requested()) return Stopped();
      if (imported.contains(digest)) continue;
      SWARM_RETURN_IF_ERROR(
          ImportImage(digest, imported[digest]).WithContext("image " + ShortName(full_name)));
      SWARM_RETURN_IF_ERROR(ImportOtherPlatforms(imported[digest]));
    }
    std::vector<ImageInfo> out;
    for (const auto& [full_name, digest] : roots) {
      // Lock the name, because two archives with the same tag may be loaded concurrently.
      const auto lock = parts_.downloading.Lock(full_name, stop);
      if (!lock) return Stopped();
      ImportedImage whole = imported[digest];
      SWARM_ASSIGN_OR_RETURN(auto kept, AddEarlierPlatforms(full_name, whole));
      SWARM_RETURN_IF_ERROR(parts_.catalog.Add(
          whole.image, whole.indexes, full_name,
          {whole.digest(), whole.image->manifest, true, true, parts_.clock.Now()}));
      if (auto info = parts_.catalog.Find(full_name))
        out.emplace_back(std::move(*info)).kept_platforms = std::move(kept);
    }
    return out;
  }

 private:
  struct ImportedImage {
    const std::string& digest() const { return indexes.empty() ? image->manifest : indexes[0]; }

    ImagePtr image;
    std::vector<std::string> indexes;
  };

  std::string PathOf(const std::string& digest) const { return folder_ + "/" + HexOf(digest); }
  bool Has(const std::string& digest) const {
    return adopted_.contains(digest) || SizeOfFile(PathOf(digest));
  }

  Result<Descriptor> FileNamed(const std::string& name) const {
    std::string path = "/" + name.substr(name.starts_with("./") ? 2 : 0);
    for (int i = 0; i < kMostLinksInARow && links_.contains(path); ++i) path = links_.at(path);
    const auto found = files_.find(path);
    if (found == files_.end()) return BadArchive("the archive lacks " + Printable(name));
    return Descriptor{found->second, SizeOfFile(PathOf(found->second)).value_or(0)};
  }

  Result<std::string> Read(const std::string& digest, std::size_t most) const {
    SWARM_ASSIGN_OR_RETURN(const auto file, parts_.disk.files().Open(PathOf(digest), {}));
    SWARM_ASSIGN_OR_RETURN(const std::uint64_t size, file->Size());
    return file->Read(0, std::min<std::uint64_t>(size, most));
  }

  // Adds a document to the files of the archive.
  Result<Descriptor> Write(const std::string& text) const {
    Descriptor out{registry::DigestOf(text), text.size()};
    SWARM_RETURN_IF_ERROR(parts_.disk.Explain(
        WriteFileAtomically(parts_.disk.files(), PathOf(out.digest), text, 0600)));
    return out;
  }

  Status ReadIndex() {
    const auto file = FileNamed("index.json");
    if (!file.ok()) return Status::Ok();
    SWARM_ASSIGN_OR_RETURN(const std::string text, Read(file->digest, kLargestDocument + 1));
    SWARM_ASSIGN_OR_RETURN(Manifest index, ParseManifest(text));
    entries_ = std::move(index.manifests);
    return Status::Ok();
  }

  // Archives in the older format have no OCI manifests, so this creates them.
  Status ReadSavedImages() {
    const auto file = FileNamed("manifest.json");
    if (!file.ok()) return Status::Ok();
    SWARM_ASSIGN_OR_RETURN(const std::string text, Read(file->digest, kLargestDocument + 1));
    SWARM_ASSIGN_OR_RETURN(const auto images, ParseSavedImages(text));
    for (const SavedImage& image : images) {
      SWARM_ASSIGN_OR_RETURN(const Descriptor config, FileNamed(image.config));
      std::vector<Descriptor> layers;
      for (const std::string& name : image.layers) {
        SWARM_ASSIGN_OR_RETURN(Descriptor layer, FileNamed(name));
        SWARM_ASSIGN_OR_RETURN(const std::string magic, Read(layer.digest, 4));
        layer.media_type = "application/vnd.oci.image.layer.v1.tar";
        if (magic.starts_with("\x1f\x8b")) layer.media_type += "+gzip";
        if (magic == "\x28\xb5\x2f\xfd") layer.media_type += "+zstd";
        layers.push_back(std::move(layer));
      }
      SWARM_ASSIGN_OR_RETURN(Descriptor entry, Write(WriteManifest(config, layers)));
      if (image.names.empty()) entries_.push_back(entry);
      for (const std::string& name : image.names) {
        entry.name = name;
        entries_.push_back(entry);
      }
      if (entries_.size() > kMostNamesOfArchive) return BadArchive("it has more than 1000 names");
    }
    return Status::Ok();
  }

  // Chooses the best platform among those that the archive really holds. Its index often lists
  // more.
  Result<Descriptor> Choose(std::vector<Descriptor> entries) const {
    std::erase_if(entries, [this](const Descriptor& entry) { return !Has(entry.digest); });
    if (entries.empty()) return BadArchive("the archive lacks its manifest");
    auto suited = ChooseManifest(entries, parts_.platform);
    if (suited.ok()) return suited;
    const auto other = std::ranges::find_if(entries, HasNodePlatform);
    if (other != entries.end()) return *other;
    return entries.size() > 1 ? suited : entries[0];
  }

  // Maps each full name to the digest of its index or manifest. `given` is the name from the user,
  // or empty.
  Result<std::map<std::string, std::string>> ChooseNames(const std::string& given) const {
    std::map<std::string, std::vector<Descriptor>> by_name;
    for (const Descriptor& entry : entries_) by_name[entry.name].push_back(entry);
    if (by_name.size() > 1 && by_name.erase("") > 0) {
      parts_.options.log(
          "Entries of an archive that have no name, such as signatures, were not loaded");
    }
    std::map<std::string, std::string> out;
    const Status several = BadArchive(
        "it holds several images, so one name is not enough; save them with their names");
    for (const auto& [name, entries] : by_name) {
      if (name.empty() && given.empty()) return BadArchive("its image has no name; give it a name");
      SWARM_ASSIGN_OR_RETURN(Descriptor chosen, Choose(entries));
      // Entries that share a name are one image only if they are for different platforms.
      for (const Descriptor& entry : entries) {
        if (name.empty() && entry.digest != chosen.digest &&
            entry.platform.ToString() == chosen.platform.ToString())
          return several;
      }
      SWARM_ASSIGN_OR_RETURN(const std::string full_name, FullName(given.empty() ? name : given));
      if (full_name.contains('@') && !full_name.ends_with(chosen.digest)) {
        return BadArchive("the image " + full_name + " has another digest, " + chosen.digest);
      }
      if (!full_name.contains('@') && std::ranges::count_if(entries, HasNodePlatform) > 1) {
        SWARM_ASSIGN_OR_RETURN(chosen, Write(WriteIndex(entries)));
      }
      if (out.emplace(full_name, chosen.digest).first->second != chosen.digest) return several;
    }
    return out;
  }

  Status Adopt(const std::string& digest) {
    if (adopted_.contains(digest)) return Status::Ok();
    if (!Has(digest))
      return BadArchive("the blob " + digest + " is missing from the archive or damaged");
    pins_.push_back(parts_.collector.Pin({digest}));
    adopted_.insert(digest);
    return parts_.blobs.Adopt(PathOf(digest), digest);
  }

  // Moves the blobs of one image from the archive into the store. If `digest` is an index, Choose
  // picks the platform.
  Status ImportImage(std::string digest, ImportedImage& out) {
    for (;;) {
      SWARM_RETURN_IF_ERROR(Adopt(digest));
      SWARM_ASSIGN_OR_RETURN(const std::string text, parts_.blobs.ReadDocument(digest));
      const auto manifest = ParseManifest(text);
      if (!manifest.ok()) return manifest.status().WithContext("its manifest");
      if (!manifest->is_index) {
        SWARM_RETURN_IF_ERROR(Adopt(manifest->config.digest));
        break;
      }
      if (out.indexes.size() == kDeepestIndex)
        return BadArchive("its indexes are nested too deeply");
      out.indexes.push_back(digest);
      SWARM_ASSIGN_OR_RETURN(const Descriptor chosen, Choose(manifest->manifests));
      digest = chosen.digest;
    }
    SWARM_ASSIGN_OR_RETURN(out.image, ReadImage(parts_.blobs, digest));
    for (std::size_t i = 0; i < out.image->layers.size(); ++i) {
      const Descriptor& layer = out.image->layers[i];
      SWARM_RETURN_IF_ERROR(Adopt(layer.digest));
      // Compare an uncompressed layer, recognized by tar's magic "ustar", with its digest in the
      // configuration. Compressed layers are compared when they are unpacked.
      SWARM_ASSIGN_OR_RETURN(const std::string magic, parts_.blobs.Read(layer.digest, 257, 5));
      if (magic == "ustar" && layer.digest != out.image->configuration.diff_ids[i]) {
        return BadArchive("layer " + std::to_string(i + 1) +
                          " does not match the layer that its configuration names");
      }
    }
    return Status::Ok();
  }

  Status ImportOtherPlatforms(const ImportedImage& first) {
    for (const std::string& digest : first.indexes) {
      SWARM_ASSIGN_OR_RETURN(const std::string text, parts_.blobs.ReadDocument(digest));
      SWARM_ASSIGN_OR_RETURN(const Manifest index, ParseManifest(text));
      for (const Descriptor& entry : index.manifests) {
        if (!HasNodePlatform(entry) || adopted_.contains(entry.digest)) continue;
        ImportedImage other;
        const Status status = ImportImage(entry.digest, other);
        // Skip an incomplete platform: an engine saves only the layers that it has pulled.
        if (status.code() != Code::kInvalidArgument) SWARM_RETURN_IF_ERROR(status);
      }
    }
    return Status::Ok();
  }

  // Merges a single-platform image with the tag's other platforms, and returns their names. If the
  // tag has this architecture already, the image is a new version, so the other platforms are
  // dropped as outdated.
  Result<std::vector<std::string>> AddEarlierPlatforms(const std::string& full_name,
                                                       ImportedImage& imported) {
    const std::vector<std::string> none;
    const auto present = parts_.catalog.Find(full_name);
    if (!present || !present->loaded || full_name.contains('@')) return none;
    auto all = ReadContents(parts_.blobs, imported.digest()).platforms;
    if (all.size() != 1) return none;
    const Contents earlier = ReadContents(parts_.blobs, present->digest);
    std::vector<std::string> kept;
    for (const auto& [platform, image] : earlier.platforms) {
      if (image->config.digest == imported.image->config.digest) continue;
      if (image->configuration.platform.architecture ==
          imported.image->configuration.platform.architecture)
        return none;
      if (all.emplace(platform, image).second) kept.push_back(platform);
    }
    if (kept.empty() || all.size() > kMostPlatforms) return none;
    pins_.push_back(parts_.collector.Pin({earlier.blobs.begin(), earlier.blobs.end()}));
    adopted_.insert(earlier.blobs.begin(), earlier.blobs.end());
    std::vector<Descriptor> entries;
    for (const auto& [name, image] : all) {
      SWARM_ASSIGN_OR_RETURN(const Platform platform, ParsePlatform(name));
      entries.push_back({image->manifest, parts_.blobs.BytesOf(image->manifest),
                         "application/vnd.oci.image.manifest.v1+json", platform});
    }
    SWARM_ASSIGN_OR_RETURN(const Descriptor index, Write(WriteIndex(entries)));
    imported = {};
    SWARM_RETURN_IF_ERROR(ImportImage(index.digest, imported));
    return kept;
  }

  Parts& parts_;
  const std::string folder_;
  std::map<std::string, std::string> files_;  // digests by name
  std::map<std::string, std::string> links_;
  std::vector<Descriptor> entries_;
  std::set<std::string> adopted_;
  std::vector<std::shared_ptr<void>> pins_;
};

}  // namespace

Result<std::vector<ImageInfo>> ImportArchive(Parts& parts, const std::string& path,
                                             const std::string& name, const std::stop_token& stop) {
  parts.collector.Collect(SizeOfFile(path).value_or(0));
  const auto import = [&] {
    return Importer(parts, parts.disk.TemporaryPath()).Run(path, name, stop);
  };
  auto images = import();
  if (IsDiskFull(images.status()) && parts.collector.CollectAll()) images = import();
  if (images.ok()) return images;
  parts.collector.Sweep();
  return images.status().WithContext("cannot load the archive");
}

}  // namespace swarm::images
