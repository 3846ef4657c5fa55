#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>

#include "streams/tar_files.h"
#include "streams/task_call.h"

namespace swarm::ctl {
namespace {

class Packer {
 public:
  Packer(const std::function<bool(std::string_view)>& write, const SkippedFile& skipped)
      : write_(write), skipped_(skipped) {}

  Status Run(const std::string& source, const std::string& name) {
    // GNU's format takes names as bytes, whatever the locale.
    archive_write_set_format_gnutar(tar_.get());
    archive_write_set_bytes_per_block(tar_.get(), kStreamChunkBytes);
    archive_write_set_bytes_in_last_block(tar_.get(), 1);
    if (archive_write_open(tar_.get(), this, nullptr, OnBlock, nullptr) != ARCHIVE_OK) {
      return Failed(source);
    }
    Status status = name.empty() ? AddContents(source, "") : Add(source, name);
    if (status.ok() && archive_write_close(tar_.get()) != ARCHIVE_OK) status = Failed(source);
    // Discard all further output. Freeing the archive writes its trailer, which would make a broken
    // copy look complete.
    discarding_ = true;
    return stopped_ ? Status::Ok() : status;
  }

 private:
  static la_ssize_t OnBlock(archive*, void* packer, const void* data, std::size_t size) {
    auto& self = *static_cast<Packer*>(packer);
    if (!self.discarding_ && !self.stopped_) {
      self.stopped_ = !self.write_({static_cast<const char*>(data), size});
    }
    return static_cast<la_ssize_t>(size);
  }

  Status Failed(const std::string& path) const {
    const char* why = archive_error_string(tar_.get());
    return {Code::kInternal, "cannot pack " + path + (why ? std::string(": ") + why : "")};
  }

  Status Add(const std::string& path, const std::string& name) {
    if (stopped_) return Status::Ok();
    struct stat info{};
    if (lstat(path.c_str(), &info) != 0) return SystemError("cannot read " + path);
    if (!S_ISREG(info.st_mode) && !S_ISDIR(info.st_mode) && !S_ISLNK(info.st_mode)) {
      skipped_(path);
      return Status::Ok();
    }
    const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                              archive_entry_free);
    archive_entry_copy_pathname(entry.get(), name.c_str());
    archive_entry_set_mode(entry.get(), info.st_mode);
    archive_entry_set_mtime(entry.get(), info.st_mtime, 0);
    archive_entry_set_size(entry.get(), S_ISREG(info.st_mode) ? info.st_size : 0);
    if (S_ISLNK(info.st_mode)) {
      std::error_code error;
      archive_entry_copy_symlink(entry.get(), std::filesystem::read_symlink(path, error).c_str());
      if (error) return Unreadable(path, error);
    }
    if (archive_write_header(tar_.get(), entry.get()) < ARCHIVE_WARN) return Failed(path);
    if (S_ISDIR(info.st_mode)) return AddContents(path, name + "/");
    return S_ISREG(info.st_mode) ? AddData(path, info.st_size) : Status::Ok();
  }

  Status AddContents(const std::string& folder, const std::string& prefix) {
    std::error_code error;
    std::filesystem::directory_iterator next(folder, error);
    for (; !error && next != std::filesystem::directory_iterator(); next.increment(error)) {
      SWARM_RETURN_IF_ERROR(Add(next->path(), prefix + next->path().filename().string()));
    }
    return error ? Unreadable(folder, error) : Status::Ok();
  }

  Status AddData(const std::string& path, off_t left) {
    const base::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return SystemError("cannot read " + path);
    while (left > 0 && !stopped_) {
      const ssize_t size =
          read(file.get(), block_.data(), std::min(block_.size(), static_cast<std::size_t>(left)));
      if (size < 0) return SystemError("cannot read " + path);
      if (size == 0) return {Code::kAborted, path + " has become shorter while it was copied"};
      if (archive_write_data(tar_.get(), block_.data(), static_cast<std::size_t>(size)) < 0) {
        return Failed(path);
      }
      left -= size;
    }
    return Status::Ok();
  }

  static Status Unreadable(const std::string& path, const std::error_code& error) {
    errno = error.value();
    return SystemError("cannot read " + path);
  }

  const std::function<bool(std::string_view)>& write_;
  const SkippedFile& skipped_;
  std::string block_ = std::string(kStreamChunkBytes, '\0');
  bool stopped_ = false;  // `write_` has returned false
  bool discarding_ = false;
  const std::unique_ptr<archive, decltype(&archive_write_free)> tar_{archive_write_new(),
                                                                     archive_write_free};
};

}  // namespace

Status PackFiles(const std::string& source, const std::string& name,
                 const std::function<bool(std::string_view)>& write, const SkippedFile& skipped) {
  return Packer(write, skipped).Run(source, name);
}

}  // namespace swarm::ctl
