#include "image/archive_name.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>

#include "image/calls.h"

namespace swarm::ctl {
namespace {

constexpr std::size_t kBlockBytes = 1 << 16;
constexpr std::int64_t kMaxListBytes = 1 << 20;

// Returns the text at the JSON pointer `name`, if the array at `list` has exactly one entry.
std::string NameAt(const nlohmann::json& file, const char* list, const char* name) {
  const nlohmann::json::json_pointer entries(list);
  const nlohmann::json::json_pointer text(name);
  const bool named = file.contains(entries) && file.at(entries).size() == 1 &&
                     file.contains(text) && file.at(text).is_string();
  return named ? file.at(text).get<std::string>() : "";
}

std::string ReadName(archive* reader) {
  std::string oci_name;
  archive_entry* entry = nullptr;
  while (archive_read_next_header(reader, &entry) == ARCHIVE_OK) {
    const char* stored = archive_entry_pathname(entry);
    std::string_view path = stored != nullptr ? stored : "";
    if (path.starts_with("./")) path.remove_prefix(2);
    const std::int64_t size = archive_entry_size(entry);
    if ((path != "manifest.json" && path != "index.json") || size <= 0 || size > kMaxListBytes) {
      continue;
    }
    const bool is_docker_manifest = path == "manifest.json";
    std::string text(static_cast<std::size_t>(size), '\0');
    if (archive_read_data(reader, text.data(), text.size()) != size) return "";
    const auto file = nlohmann::json::parse(text, nullptr, false);
    if (is_docker_manifest)
      return file.size() == 1 ? NameAt(file, "/0/RepoTags", "/0/RepoTags/0") : "";
    oci_name = NameAt(file, "/manifests", "/manifests/0/annotations/io.containerd.image.name");
    if (!oci_name.empty()) continue;
    oci_name =
        NameAt(file, "/manifests", "/manifests/0/annotations/org.opencontainers.image.ref.name");
    // This annotation is often only a tag, which is not a usable name.
    if (oci_name.find_first_of(":/") == std::string::npos) oci_name.clear();
  }
  return oci_name;
}

}  // namespace

Status MakeSeekable(OpenFile* file, const std::string& source) {
  if (*file && lseek(fileno(file->get()), 0, SEEK_CUR) == 0) return Status::Ok();
  const char* chosen = std::getenv("TMPDIR");
  const std::string folder = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
  const auto cannot_keep = [&] {
    return Status(Code::kFailedPrecondition, "cannot keep the archive in " + folder +
                                                 " to read its name: " + std::strerror(errno) +
                                                 "\nhint: give --name, or set TMPDIR");
  };
  std::string path = folder + "/swarmctl-XXXXXX";
  const int descriptor = mkostemp(path.data(), O_CLOEXEC);
  if (descriptor < 0) return cannot_keep();
  unlink(path.c_str());
  OpenFile copy(fdopen(descriptor, "w+b"), std::fclose);
  if (!copy) return cannot_keep();
  std::FILE* input = *file ? file->get() : stdin;
  std::string block(kBlockBytes, '\0');
  while (const std::size_t size = std::fread(block.data(), 1, block.size(), input)) {
    if (std::fwrite(block.data(), 1, size, copy.get()) != size) return cannot_keep();
  }
  if (std::ferror(input) != 0) return CannotRead(source);
  if (std::fseek(copy.get(), 0, SEEK_SET) != 0) return cannot_keep();
  *file = std::move(copy);
  return Status::Ok();
}

std::string OnlyNameInArchive(std::FILE* file) {
  const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_filter_bzip2(reader.get());
  archive_read_support_filter_xz(reader.get());
  archive_read_support_filter_zstd(reader.get());
  archive_read_support_format_tar(reader.get());
  const bool open = archive_read_open_FILE(reader.get(), file) == ARCHIVE_OK;
  std::string name = open ? ReadName(reader.get()) : "";
  return std::fseek(file, 0, SEEK_SET) == 0 ? name : "";
}

}  // namespace swarm::ctl
