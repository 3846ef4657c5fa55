#include "image_builder.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>

#include "images/sha256.h"
#include "swarm/check.h"

namespace swarm::images::test {
namespace {

#if defined(__aarch64__)
constexpr const char* kArchitecture = "arm64";
#else
constexpr const char* kArchitecture = "amd64";
#endif

using Entry = std::unique_ptr<archive_entry, void (*)(archive_entry*)>;
Entry NewEntry() { return {archive_entry_new(), archive_entry_free}; }

class Writer {
 public:
  Writer(int format, int filter) {
    archive_write_set_format(archive_.get(), format);
    archive_write_add_filter(archive_.get(), filter);
    // Omit the timestamp, so that the same input gives the same digest.
    if (filter == ARCHIVE_FILTER_GZIP)
      archive_write_set_options(archive_.get(), "!timestamp,compression-level=1");
    archive_write_set_bytes_in_last_block(archive_.get(), 1);
    const auto append = [](archive*, void* out, const void* bytes, std::size_t size) {
      static_cast<std::string*>(out)->append(static_cast<const char*>(bytes), size);
      return static_cast<la_ssize_t>(size);
    };
    archive_write_open(archive_.get(), &out_, nullptr, append, nullptr);
  }

  void Add(archive_entry* entry, const std::string& content) {
    archive_entry_set_size(entry, static_cast<la_int64_t>(content.size()));
    SWARM_CHECK(archive_write_header(archive_.get(), entry) >= ARCHIVE_WARN,
                "libarchive takes the entry");
    if (!content.empty()) archive_write_data(archive_.get(), content.data(), content.size());
  }

  std::string Finish() {
    archive_write_close(archive_.get());
    return std::move(out_);
  }

 private:
  std::string out_;
  const std::unique_ptr<archive, int (*)(archive*)> archive_{archive_write_new(),
                                                             archive_write_free};
};

std::string Quoted(const std::string& text) { return '"' + text + '"'; }

std::string List(const std::vector<std::string>& items) {
  std::string out;
  for (const std::string& item : items) out.append(out.empty() ? "" : ",").append(item);
  return "[" + out + "]";
}

std::string DigestOf(const std::string& bytes) {
  Sha256 hash;
  hash.Add(bytes);
  return hash.Finish();
}

std::string Descriptor(const std::string& type, const std::string& blob,
                       const std::string& more = "") {
  return R"({"mediaType":)" + Quoted(type) + R"(,"digest":)" + Quoted(DigestOf(blob)) +
         R"(,"size":)" + std::to_string(blob.size()) + more + "}";
}

// The first media type in a manifest is its own.
std::string TypeOf(const std::string& manifest) {
  const std::size_t from = manifest.find("application/");
  return manifest.substr(from, manifest.find('"', from) - from);
}

std::string Index(const std::vector<std::string>& entries) {
  return R"({"schemaVersion":2,"mediaType":"application/vnd.oci.image.index.v1+json","manifests":)" +
         List(entries) + "}";
}

std::string AddBlob(BuiltImage& image, const std::string& blob) {
  return image.blobs.emplace(DigestOf(blob), blob).first->first;
}

}  // namespace

std::string Tar(const std::vector<TarEntry>& entries) {
  constexpr unsigned kTypes[] = {AE_IFREG, AE_IFDIR, AE_IFLNK, AE_IFREG, AE_IFIFO, AE_IFCHR};
  Writer writer(ARCHIVE_FORMAT_TAR_PAX_RESTRICTED, ARCHIVE_FILTER_NONE);
  for (const TarEntry& given : entries) {
    const Entry entry = NewEntry();
    archive_entry_set_pathname(entry.get(), given.name.c_str());
    archive_entry_set_mode(entry.get(), kTypes[given.type] | given.mode);
    archive_entry_set_uid(entry.get(), given.user);
    archive_entry_set_gid(entry.get(), given.group);
    archive_entry_set_mtime(entry.get(), kTarTime, 0);
    if (given.type == TarEntry::kSymbolicLink)
      archive_entry_set_symlink(entry.get(), given.content.c_str());
    if (given.type == TarEntry::kHardLink)
      archive_entry_set_hardlink(entry.get(), given.content.c_str());
    if (given.type == TarEntry::kCharacterDevice)
      archive_entry_set_rdev(entry.get(), makedev(1, 3));  // /dev/null
    for (const auto& [name, value] : given.attributes) {
      archive_entry_xattr_add_entry(entry.get(), name.c_str(), value.data(), value.size());
    }
    writer.Add(entry.get(), given.type == TarEntry::kFile ? given.content : "");
  }
  return writer.Finish();
}

std::string TarOfFolder(const std::string& folder) {
  namespace fs = std::filesystem;
  std::map<std::string, fs::path> sorted;
  for (const auto& file : fs::recursive_directory_iterator(folder))
    sorted[file.path().lexically_relative(folder)] = file.path();
  Writer writer(ARCHIVE_FORMAT_TAR_PAX_RESTRICTED, ARCHIVE_FILTER_NONE);
  const std::shared_ptr<archive> disk(archive_read_disk_new(), archive_read_free);
  std::map<la_int64_t, std::string> first_names;  // by inode
  for (const auto& [name, path] : sorted) {
    const Entry entry = NewEntry();
    archive_entry_copy_sourcepath(entry.get(), path.c_str());
    archive_entry_set_pathname(entry.get(), name.c_str());
    SWARM_CHECK(
        archive_read_disk_entry_from_file(disk.get(), entry.get(), -1, nullptr) >= ARCHIVE_WARN,
        path.c_str());
    archive_entry_sparse_clear(entry.get());
    archive_entry_set_fflags(entry.get(), 0, 0);
    std::ostringstream content;
    if (archive_entry_filetype(entry.get()) == AE_IFREG) {
      const auto [first, is_new] = first_names.emplace(archive_entry_ino64(entry.get()), name);
      if (is_new)
        content << std::ifstream(path).rdbuf();
      else
        archive_entry_set_hardlink(entry.get(), first->second.c_str());
    }
    writer.Add(entry.get(), content.str());
  }
  return writer.Finish();
}

std::string Compress(const std::string& bytes, Compression compression) {
  if (compression == Compression::kNone) return bytes;
  Writer writer(ARCHIVE_FORMAT_RAW,
                compression == Compression::kGzip ? ARCHIVE_FILTER_GZIP : ARCHIVE_FILTER_ZSTD);
  const Entry entry = NewEntry();
  archive_entry_set_filetype(entry.get(), AE_IFREG);
  writer.Add(entry.get(), bytes);
  return writer.Finish();
}

BuiltImage BuildImage(const ImageSpec& spec) {
  BuiltImage out;
  out.name = spec.name;
  out.architecture = spec.architecture.empty() ? kArchitecture : spec.architecture;
  std::string layer_type = "application/vnd.oci.image.layer.v1.tar";
  if (spec.compression != Compression::kNone)
    layer_type += spec.compression == Compression::kGzip ? "+gzip" : "+zstd";
  if (spec.docker_types) layer_type = "application/vnd.docker.image.rootfs.diff.tar.gzip";
  std::vector<std::string> diff_ids;
  std::vector<std::string> layers;
  for (const std::string& tar : spec.layers) {
    const std::string blob = Compress(tar, spec.compression);
    diff_ids.push_back(Quoted(DigestOf(tar)));
    layers.push_back(Descriptor(layer_type, blob));
    out.layers.push_back(AddBlob(out, blob));
  }
  const std::string config = R"({"created":"2023-11-14T22:13:20Z","os":"linux","architecture":)" +
                             Quoted(out.architecture) + R"(,"config":)" + spec.config +
                             R"(,"rootfs":{"type":"layers","diff_ids":)" + List(diff_ids) + "}}";
  out.id = AddBlob(out, config);
  out.manifest = R"({"schemaVersion":2,"mediaType":)" +
                 Quoted(spec.docker_types ? "application/vnd.docker.distribution.manifest.v2+json"
                                          : "application/vnd.oci.image.manifest.v1+json") +
                 R"(,"config":)" +
                 Descriptor(spec.docker_types ? "application/vnd.docker.container.image.v1+json"
                                              : "application/vnd.oci.image.config.v1+json",
                            config) +
                 R"(,"layers":)" + List(layers) + "}";
  out.digest = AddBlob(out, out.manifest);
  return out;
}

BuiltImage BuildIndex(const std::string& name, const std::vector<BuiltImage>& platforms) {
  BuiltImage out;
  out.name = name;
  std::vector<std::string> entries;
  for (const BuiltImage& image : platforms) {
    entries.push_back(Descriptor(
        TypeOf(image.manifest), image.manifest,
        R"(,"platform":{"os":"linux","architecture":)" + Quoted(image.architecture) + "}"));
    out.blobs.insert(image.blobs.begin(), image.blobs.end());
  }
  out.manifest = Index(entries);
  out.digest = AddBlob(out, out.manifest);
  return out;
}

std::string OciArchive(const std::vector<BuiltImage>& images) {
  std::vector<TarEntry> files = {{"oci-layout", R"({"imageLayoutVersion":"1.0.0"})"}};
  std::vector<std::string> entries;
  for (const BuiltImage& image : images) {
    for (const auto& [digest, blob] : image.blobs)
      files.push_back({"blobs/sha256/" + HexOf(digest), blob});
    entries.push_back(Descriptor(
        TypeOf(image.manifest), image.manifest,
        image.name.empty()
            ? ""
            : R"(,"annotations":{"io.containerd.image.name":)" + Quoted(image.name) + "}"));
  }
  files.push_back({"index.json", Index(entries)});
  return Tar(files);
}

std::string DockerArchive(const std::vector<BuiltImage>& images) {
  std::vector<TarEntry> files;
  std::vector<std::string> entries;
  std::map<std::string, std::string> first_names;  // by digest
  for (const BuiltImage& image : images) {
    const std::string config = HexOf(image.id) + ".json";
    files.push_back({config, image.blobs.at(image.id)});
    std::vector<std::string> layers;
    for (const std::string& digest : image.layers) {
      const std::string name = std::to_string(files.size()) + "/layer.tar";
      // Docker writes a layer that occurs again as a link.
      const auto [first, is_new] = first_names.emplace(digest, name);
      files.push_back(is_new ? TarEntry{name, image.blobs.at(digest)}
                             : TarEntry{name, "../" + first->second, TarEntry::kSymbolicLink});
      layers.push_back(Quoted(name));
    }
    entries.push_back(R"({"Config":)" + Quoted(config) + R"(,"RepoTags":)" +
                      (image.name.empty() ? "null" : List({Quoted(image.name)})) + R"(,"Layers":)" +
                      List(layers) + "}");
  }
  files.push_back({"manifest.json", List(entries)});
  return Tar(files);
}

}  // namespace swarm::images::test
