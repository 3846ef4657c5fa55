#include "pack.h"

#include <fcntl.h>

#include <memory>
#include <vector>

#include "base/fd.h"
#include "input.h"
#include "system.h"

namespace swarm::images::helper {
namespace {

void CheckWritten(archive* tar, la_ssize_t result) {
  if (result >= 0) return;
  const char* why = archive_error_string(tar);
  Fail(kHelperCannotWork, why != nullptr ? why : "libarchive cannot write");
}

void WriteHeader(archive* tar, const std::string& name, std::size_t size) {
  const std::shared_ptr<archive_entry> entry(archive_entry_new(), archive_entry_free);
  archive_entry_set_pathname(entry.get(), name.c_str());
  archive_entry_set_mode(entry.get(), AE_IFREG | 0644);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size));
  CheckWritten(tar, archive_write_header(tar, entry.get()));
}

std::size_t DecompressedSize(int file) {
  std::size_t size = 0;
  Input input(file);
  for (auto bytes = input.Next(); !bytes.empty(); bytes = input.Next()) size += bytes.size();
  return size;
}

void PackFile(archive* tar, const std::string& name, const std::string& path) {
  const base::Fd file(Check(open(path.c_str(), O_RDONLY | O_CLOEXEC), "open", path));
  if (HasZstd(file.get())) {
    // Decompress the file, because Docker Engine 20.10 cannot read zstd. The tar header needs the
    // uncompressed size, so the file is read twice.
    WriteHeader(tar, name, DecompressedSize(file.get()));
    lseek(file.get(), 0, SEEK_SET);
    Input input(file.get());
    for (std::string_view bytes = input.Next(); !bytes.empty(); bytes = input.Next()) {
      CheckWritten(tar, archive_write_data(tar, bytes.data(), bytes.size()));
    }
    return;
  }
  struct stat status{};
  Check(fstat(file.get(), &status), "read", path);
  WriteHeader(tar, name, static_cast<std::size_t>(status.st_size));
  std::vector<char> buffer(256 << 10);
  while (const int size = Check(static_cast<int>(read(file.get(), buffer.data(), buffer.size())),
                                "read", path)) {
    CheckWritten(tar, archive_write_data(tar, buffer.data(), static_cast<std::size_t>(size)));
  }
}

}  // namespace

void Pack(std::uint64_t reserve, const std::string& manifest, std::span<const std::string> files) {
  DiskWriter disk(kHelperOutputFile, reserve);
  const std::shared_ptr<archive> owner(archive_write_new(), archive_write_free);
  archive* const tar = owner.get();
  archive_write_set_format_gnutar(tar);
  archive_write_set_bytes_per_block(tar, 0);
  const auto store = [](archive*, void* to, const void* bytes, std::size_t size) {
    static_cast<DiskWriter*>(to)->Write(kHelperOutputFile, {static_cast<const char*>(bytes), size},
                                        "the archive");
    return static_cast<la_ssize_t>(size);
  };
  CheckWritten(tar, archive_write_open(tar, &disk, nullptr, store, nullptr));
  for (; files.size() >= 2; files = files.subspan(2)) PackFile(tar, files[0], files[1]);
  WriteHeader(tar, "manifest.json", manifest.size());
  CheckWritten(tar, archive_write_data(tar, manifest.data(), manifest.size()));
  CheckWritten(tar, archive_write_close(tar));
}

}  // namespace swarm::images::helper
