#include "tar/extractor.h"

#include <archive.h>
#include <fcntl.h>
#include <unistd.h>

#include <cstdint>

#include "base/fd.h"

namespace swarm::tar {

Extractor::Extractor(const ExtractOptions& options)
    : options_(options), disk_(archive_write_disk_new(), archive_write_free) {
  archive_write_disk_set_options(disk_.get(),
                                 ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
                                     (options.sets_owners ? ARCHIVE_EXTRACT_OWNER : 0) |
                                     (options.sets_acls ? ARCHIVE_EXTRACT_ACL : 0));
}

Outcome Extractor::Add(Reader& input, archive_entry* entry, const std::string& path,
                       const std::string& shown) {
  archive_entry_copy_pathname(entry, path.c_str());
  if (const char* original = archive_entry_hardlink(entry)) {
    // Refuse a hard link with a size in a pax archive. libarchive would take the following entries
    // for the link's content, and skip them.
    if (archive_entry_size(entry) > 0 && input.IsPax()) {
      return std::unexpected(
          Error{Code::kInvalidArgument,
                "the archive's hard link " + path +
                    " has a size; unpack the archive with GNU tar and pack it again"});
    }
    archive_entry_copy_hardlink(entry, options_.locate(original).c_str());
    // Clear the size. If the link had content, libarchive would open the existing file, which may
    // be a device or a pipe.
    archive_entry_set_size(entry, 0);
  }
  if (archive_write_header(disk_.get(), entry) < 0) return Unwritable(shown);
  if (archive_entry_size(entry) > 0 && archive_entry_filetype(entry) == AE_IFREG) {
    if (Outcome added = AddContent(input, path, shown); !added) return added;
  }
  return archive_write_finish_entry(disk_.get()) < 0 ? Unwritable(shown) : Outcome();
}

Outcome Extractor::AddContent(Reader& input, const std::string& path, const std::string& shown) {
  constexpr std::int64_t kWritebackBytes = std::int64_t{8} << 20;
  std::int64_t flushed_until = 0;
  while (const auto block = input.NextBlock()) {
    const auto [bytes, offset] = *block;
    if (archive_write_data_block(disk_.get(), bytes.data(), bytes.size(), offset) < 0)
      return Unwritable(shown);
    if (!options_.writes_back || offset - flushed_until < kWritebackBytes) continue;
    const base::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    const std::int64_t end = offset - offset % kWritebackBytes;
    (void)sync_file_range(file.get(), flushed_until, end - flushed_until, SYNC_FILE_RANGE_WRITE);
    flushed_until = end;
  }
  return input.failed() ? std::unexpected(NotWhole(input.Why(kEndsTooEarly))) : Outcome();
}

Outcome Extractor::Close(const std::string& shown) {
  return archive_write_close(disk_.get()) < 0 ? Unwritable(shown) : Outcome();
}

std::unexpected<Error> Extractor::Unwritable(const std::string& shown) const {
  if (const int number = archive_errno(disk_.get()); number > 0)
    return std::unexpected(Error{.number = number, .action = "write", .path = shown});
  const char* why = archive_error_string(disk_.get());
  return std::unexpected(
      Error{Code::kInvalidArgument, "cannot write " + shown + ": " + (why ? why : kEndsTooEarly)});
}

Error NotWhole(const std::string& why) {
  return {Code::kInvalidArgument, "the input is not a whole tar archive: " + why};
}

void Drain(int fd) {
  char padding[4096];
  while (read(fd, padding, sizeof padding) > 0) {
  }
}

}  // namespace swarm::tar
