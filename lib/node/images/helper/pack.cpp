#include "pack.h"

#include <fcntl.h>

#include <vector>

#include "base/fd.h"
#include "input.h"
#include "system.h"
#include "tar/writer.h"

namespace swarm::images::helper {
namespace {

void CheckWritten(const tar::Writer& out, bool written) {
  if (!written) Fail(kHelperCannotWork, out.Why());
}

void WriteHeader(tar::Writer& out, const std::string& name, std::size_t size) {
  CheckWritten(out, out.Begin({.path = name, .size = static_cast<std::int64_t>(size)}));
}

std::size_t DecompressedSize(int file) {
  std::size_t size = 0;
  Input input(file);
  for (auto bytes = input.Next(); !bytes.empty(); bytes = input.Next()) size += bytes.size();
  return size;
}

void PackFile(tar::Writer& out, const std::string& name, const std::string& path) {
  const base::Fd file(Check(open(path.c_str(), O_RDONLY | O_CLOEXEC), "open", path));
  if (HasZstd(file.get())) {
    // Decompress the file, because Docker Engine 20.10 cannot read zstd. The tar header needs the
    // uncompressed size, so the file is read twice.
    WriteHeader(out, name, DecompressedSize(file.get()));
    lseek(file.get(), 0, SEEK_SET);
    Input input(file.get());
    for (std::string_view bytes = input.Next(); !bytes.empty(); bytes = input.Next()) {
      CheckWritten(out, out.Write(bytes));
    }
    return;
  }
  struct stat status{};
  Check(fstat(file.get(), &status), "read", path);
  WriteHeader(out, name, static_cast<std::size_t>(status.st_size));
  std::vector<char> buffer(256 << 10);
  while (const int size = Check(static_cast<int>(read(file.get(), buffer.data(), buffer.size())),
                                "read", path)) {
    CheckWritten(out, out.Write({buffer.data(), static_cast<std::size_t>(size)}));
  }
}

}  // namespace

void Pack(std::uint64_t reserve, const std::string& manifest, std::span<const std::string> files) {
  DiskWriter disk(kHelperOutputFile, reserve);
  tar::Writer out([&disk](std::string_view bytes) {
    disk.Write(kHelperOutputFile, bytes, "the archive");
    return true;
  });
  for (; files.size() >= 2; files = files.subspan(2)) PackFile(out, files[0], files[1]);
  WriteHeader(out, "manifest.json", manifest.size());
  CheckWritten(out, out.Write(manifest) && out.Close());
}

}  // namespace swarm::images::helper
