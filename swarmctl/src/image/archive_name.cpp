#include "image/archive_name.h"

#include <archive_entry.h>
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>

#include "image/calls.h"
#include "tar/reader.h"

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

std::string ReadName(int archive_file) {
  tar::Reader reader(archive_file, kBlockBytes, tar::kGzip | tar::kBzip2 | tar::kXz | tar::kZstd);
  std::string oci_name;
  while (archive_entry* entry = reader.Next()) {
    const char* stored = archive_entry_pathname(entry);
    std::string_view path = stored != nullptr ? stored : "";
    if (path.starts_with("./")) path.remove_prefix(2);
    const std::int64_t size = archive_entry_size(entry);
    if ((path != "manifest.json" && path != "index.json") || size <= 0 || size > kMaxListBytes) {
      continue;
    }
    const bool is_docker_manifest = path == "manifest.json";
    std::string text(static_cast<std::size_t>(size), '\0');
    if (reader.Read(text) != text.size()) return "";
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
  // Restore the descriptor's position afterwards, because the stream's buffer relies on it.
  const int descriptor = fileno(file);
  const off_t position = lseek(descriptor, 0, SEEK_CUR);
  std::string name = lseek(descriptor, 0, SEEK_SET) == 0 ? ReadName(descriptor) : "";
  return lseek(descriptor, position, SEEK_SET) == position ? name : "";
}

}  // namespace swarm::ctl
