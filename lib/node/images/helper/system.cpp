#include "system.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace swarm::images::helper {

void PrintField(std::string_view field) {
  std::fwrite(field.data(), 1, field.size(), stdout);
  std::fputc('\0', stdout);
}

void Fail(HelperExit code, const std::string& why) {
  PrintField(why);
  std::fflush(stdout);
  _exit(code);
}

void FailToRead(const tar::Reader& from) {
  Fail(kHelperBadArchive, "it is not a complete tar archive: " + from.Why("it is damaged"));
}

int Check(int result, std::string_view action, std::string_view path) {
  if (result >= 0) return result;
  const int error = errno;
  const bool is_machine_fault = error == EIO || error == EROFS || error == EPERM ||
                                error == EACCES || error == ENOTSUP || error == ENOMEM ||
                                error == EMFILE;
  Fail(error == ENOSPC || error == EDQUOT ? kHelperDiskFull
       : is_machine_fault                 ? kHelperCannotWork
                                          : kHelperBadArchive,
       "cannot " + std::string(action) + " " + std::string(path.substr(0, 200)) + ": " +
           std::strerror(error));
}

void DiskWriter::Write(int fd, std::string_view bytes, std::string_view path) {
  Count(bytes.size());
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written < 0) Check(-1, "write", path);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
}

void DiskWriter::Count(std::uint64_t bytes) {
  constexpr std::uint64_t kBetweenChecks = 256 << 10;
  unchecked_ += bytes;
  if (unchecked_ < kBetweenChecks) return;
  unchecked_ = 0;
  struct statvfs disk{};
  if (fstatvfs(on_disk_, &disk) != 0 || disk.f_blocks == 0) return;
  if (disk.f_bavail * disk.f_frsize < reserve_ + bytes) Fail(kHelperDiskFull, "no space is left");
}

}  // namespace swarm::images::helper
