#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "streams/tar_files.h"
#include "streams/task_call.h"
#include "tar/names.h"
#include "tar/reader.h"

namespace swarm::ctl {
namespace {

class Unpacker {
 public:
  Unpacker(const CopyPlan& plan, const std::function<Result<std::string_view>()>& read,
           const SkippedFile& skipped)
      : plan_(plan), read_(read), skipped_(skipped) {}

  Status Run() {
    root_.Reset(open(plan_.folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!root_) return SystemError("cannot copy into " + plan_.folder);
    tar_.emplace([this]() -> std::optional<std::string_view> {
      const auto bytes = read_();
      read_error_ = bytes.status();
      return bytes.ok() ? std::optional(*bytes) : std::nullopt;
    });
    while (archive_entry* entry = tar_->Next()) SWARM_RETURN_IF_ERROR(Unpack(entry));
    if (tar_->failed()) return ArchiveError();
    for (const Folder& folder : created_ | std::views::reverse) {
      SWARM_ASSIGN_OR_RETURN(const base::Fd parent, OpenParent(folder.names));
      const char* name = folder.names.back().c_str();
      const timespec times[] = {{0, UTIME_OMIT}, {folder.modified, 0}};
      utimensat(parent.get(), name, times, AT_SYMLINK_NOFOLLOW);
      fchmodat(parent.get(), name, folder.mode, AT_SYMLINK_NOFOLLOW);
    }
    return Status::Ok();
  }

 private:
  using Names = std::vector<std::string>;
  struct Folder {
    Names names;
    mode_t mode;
    time_t modified;
  };

  Status ArchiveError() const {
    if (!read_error_.ok()) return read_error_;
    return {Code::kDataLoss, "cannot unpack what the task has sent: " + tar_->Why("it is broken")};
  }

  std::string DisplayPath(const Names& names) const {
    return plan_.folder + "/" + base::Join(names, "/");
  }

  // Returns the path components from the plan's folder to an entry. An empty list means that folder
  // itself.
  Result<Names> Locate(const char* path) {
    const std::string text = path ? path : "";
    const auto parts = tar::PartsOf(path, tar::DotDot::kRefuse);
    Names names = parts.value_or(Names());
    bool inside = path != nullptr && parts;
    if (inside && !plan_.name.empty()) {
      if (!top_ && !names.empty()) top_ = names[0];
      inside = !names.empty() && names[0] == *top_;
      if (inside) names[0] = plan_.name;
    }
    if (inside) return names;
    return Status(Code::kDataLoss, "the task has sent the file \"" + text +
                                       "\", which is outside of what is copied");
  }

  Result<base::Fd> OpenParent(const Names& names) const {
    base::Fd folder(fcntl(root_.get(), F_DUPFD_CLOEXEC, 0));
    for (std::size_t i = 0; folder && i + 1 < names.size(); ++i) {
      folder.Reset(
          openat(folder.get(), names[i].c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    }
    if (!folder) return SystemError("cannot write " + DisplayPath(names));
    return folder;
  }

  Status Unpack(archive_entry* entry) {
    SWARM_ASSIGN_OR_RETURN(const Names names, Locate(archive_entry_pathname(entry)));
    if (names.empty()) return Status::Ok();
    const mode_t type = archive_entry_filetype(entry);
    if (!archive_entry_hardlink(entry) && type != S_IFREG && type != S_IFDIR && type != S_IFLNK) {
      skipped_(DisplayPath(names));
      return Status::Ok();
    }
    SWARM_ASSIGN_OR_RETURN(const base::Fd parent, OpenParent(names));
    if (type == S_IFDIR) return MakeFolder(parent.get(), names, entry);
    // A file is renamed into place only when it is complete, so it is never written through a link.
    Status status = MakeTemporary(parent.get(), names, entry);
    if (status.ok() &&
        renameat(parent.get(), temporary_.c_str(), parent.get(), names.back().c_str()) != 0) {
      status = SystemError("cannot write " + DisplayPath(names));
    }
    unlinkat(parent.get(), temporary_.c_str(), 0);
    return status;
  }

  // A new folder gets its time and its final mode at the end, because its files are yet to be
  // written.
  Status MakeFolder(int parent, const Names& names, archive_entry* entry) {
    const mode_t mode = archive_entry_perm(entry) & ACCESSPERMS;
    const char* name = names.back().c_str();
    if (mkdirat(parent, name, S_IRWXU) == 0) {
      fchmodat(parent, name, mode | S_IRWXU, 0);
      created_.push_back({names, mode, archive_entry_mtime(entry)});
      return Status::Ok();
    }
    if (errno != EEXIST) return SystemError("cannot create " + DisplayPath(names));
    struct stat info{};
    if (fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(info.st_mode)) {
      return Status::Ok();
    }
    return {Code::kFailedPrecondition,
            "cannot replace " + DisplayPath(names) + " with a folder: it is a file or a link"};
  }

  Status MakeTemporary(int parent, const Names& names, archive_entry* entry) {
    const char* name = temporary_.c_str();
    const auto outcome = [&](bool good) {
      return good ? Status::Ok() : SystemError("cannot write " + DisplayPath(names));
    };
    if (const char* other = archive_entry_hardlink(entry)) {
      SWARM_ASSIGN_OR_RETURN(const Names target, Locate(other));
      if (target.empty()) return ArchiveError();
      SWARM_ASSIGN_OR_RETURN(const base::Fd folder, OpenParent(target));
      return outcome(linkat(folder.get(), target.back().c_str(), parent, name, 0) == 0);
    }
    if (archive_entry_filetype(entry) == S_IFLNK) {
      const char* target = archive_entry_symlink(entry);
      return target ? outcome(symlinkat(target, parent, name) == 0) : ArchiveError();
    }
    // An O_TMPFILE file is not left behind if swarmctl is killed. Not all file systems support it.
    base::Fd file(openat(parent, ".", O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600));
    const std::string opened = "/proc/self/fd/" + std::to_string(file.get());
    const bool unnamed = file && ::access(opened.c_str(), F_OK) == 0;
    if (!unnamed) file.Reset(openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!file) return outcome(false);
    while (const auto block = tar_->NextBlock()) {
      if (lseek(file.get(), block->offset, SEEK_SET) < 0 ||
          !base::WriteAll(file.get(), block->bytes))
        return outcome(false);
    }
    if (tar_->failed()) return ArchiveError();
    // Set the size explicitly, because a sparse file may end with a hole.
    if (ftruncate(file.get(), archive_entry_size(entry)) != 0) return outcome(false);
    const timespec times[] = {{0, UTIME_OMIT}, {archive_entry_mtime(entry), 0}};
    futimens(file.get(), times);
    fchmod(file.get(), archive_entry_perm(entry) & ACCESSPERMS);
    return outcome(!unnamed ||
                   linkat(AT_FDCWD, opened.c_str(), parent, name, AT_SYMLINK_FOLLOW) == 0);
  }

  const CopyPlan& plan_;
  const std::function<Result<std::string_view>()>& read_;
  const SkippedFile& skipped_;
  const std::string temporary_ = ".swarmctl-cp-" + std::to_string(getpid());
  base::Fd root_;
  std::optional<std::string> top_;  // the first path component, which all entries share
  Status read_error_;
  std::vector<Folder> created_;
  std::optional<tar::Reader> tar_;
};

}  // namespace

Status UnpackFiles(const CopyPlan& plan, const std::function<Result<std::string_view>()>& read,
                   const SkippedFile& skipped) {
  return Unpacker(plan, read, skipped).Run();
}

}  // namespace swarm::ctl
