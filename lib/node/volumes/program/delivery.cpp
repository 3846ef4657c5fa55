// Delivers a project's files to a volume: see volumes/copied_files.h. Tasks may change the volume
// meanwhile, so no link in it is followed.
//
// A request without `copy` prepares a task whose predecessor may still run, so it brings only what
// the task cannot be prepared without. A request without `service` undoes a failed task's delivery.
#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/sendfile.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <ranges>
#include <set>

#include "base/fd.h"
#include "operations.h"
#include "volumes/copied_files.h"
#include "volumes/temporary_folder.h"

namespace swarm::volumes::program {
namespace {

constexpr std::size_t kLargestRecord = std::size_t{256} << 20;
constexpr std::size_t kMostRememberedServices = 200;

struct DeliveryRecord {
  struct Last {
    auto Fields(this auto& m) { return std::tie(m.service, m.copy); }
    bool operator==(const Last&) const = default;
    std::string service;
    std::string copy;
  };
  auto Fields(this auto& m) {
    return std::tie(m.files, m.deliveries, m.copies, m.current, m.replaced, m.withheld);
  }

  CopiedFiles files;
  // A service delivers each copy once. Otherwise the restart of a service that has not been updated
  // would take back what another service has delivered.
  std::vector<Last> deliveries;
  std::vector<std::string> copies;    // in the order in which they first came
  std::string current;                // the copy that was delivered last
  CopiedFiles replaced;               // the files that `current` has replaced
  std::vector<std::string> withheld;  // not replaced, because a task had them open for writing
};

// Returns nothing unless `name` is a folder.
std::optional<std::size_t> CountEntriesAt(int parent, const std::string& name) {
  const int folder = openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (folder < 0 && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP)) return std::nullopt;
  DIR* entries = folder < 0 ? nullptr : fdopendir(folder);
  if (entries == nullptr) Fail(errno, "read " + name);
  std::size_t count = 0;
  while (const dirent* entry = readdir(entries)) {
    const std::string_view found = entry->d_name;
    if (found != "." && found != "..") ++count;
  }
  closedir(entries);
  return count;
}

// A path's folder, which is open unless it is missing, and its name in that folder.
struct PlaceInVolume {
  base::Fd folder;
  std::string name;
};

class CopiedVolume {
 public:
  explicit CopiedVolume(const std::string& folder)
      : root_(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
    if (!root_) Fail(errno, "open " + folder);
  }

  int root() const { return root_.get(); }

  PlaceInVolume Find(const std::string& path) const {
    PlaceInVolume out{base::Fd(dup(root())), ""};
    for (const auto part : std::views::split(path, '/')) {
      if (!out.name.empty()) {
        out.folder = base::Fd(
            openat(out.folder.get(), out.name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW));
        if (!out.folder && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
          Fail(errno, "open the folder of " + path);
      }
      out.name.assign(part.begin(), part.end());
      if (out.name.empty() || out.name == "." || out.name == ".." || out.name.contains('\0'))
        return {};
      if (!out.folder) break;
    }
    return out;
  }

  CopiedFiles Describe(const std::vector<std::string>& paths) const {
    CopiedFiles out;
    for (const std::string& path : paths) {
      if (path.ends_with('/')) {
        out.push_back(DescribeEntries(path));
        continue;
      }
      const PlaceInVolume place = Find(path);
      auto file =
          place.folder ? DescribeFile(place.folder.get(), place.name, path) : CopiedFile{path};
      if (!file) Fail(errno, "read " + path);
      out.push_back(*std::move(file));
    }
    return out;
  }

  bool IsOpenForWriting(const std::string& path) const {
    const PlaceInVolume place = Find(path);
    const base::Fd file(
        openat(place.folder.get(), place.name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK));
    // The kernel refuses the lease for such a file, and sends SIGIO if a writer comes later.
    (void)std::signal(SIGIO, SIG_IGN);
    return file && fcntl(file.get(), F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
  }

  // Without a readable record, every file counts as a task's, so none is overwritten.
  DeliveryRecord ReadRecord() const {
    struct stat info{};
    if (fstatat(root(), kDeliveryRecord, &info, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(info.st_mode))
      return {};
    const base::Fd file(openat(root(), kDeliveryRecord, O_RDONLY | O_NOFOLLOW | O_NONBLOCK));
    if (!file) Fail(errno, std::string("read ") + kDeliveryRecord);
    return Decoded<DeliveryRecord>(base::ReadAll(file.get(), kLargestRecord))
        .value_or(DeliveryRecord());
  }

 private:
  CopiedFile DescribeEntries(const std::string& path) const {
    const PlaceInVolume place = Find(FolderOf(path));
    const auto count = place.folder ? CountEntriesAt(place.folder.get(), place.name) : std::nullopt;
    return count ? CopiedFile{path, S_IFDIR, std::to_string(*count)} : CopiedFile{path};
  }

  const base::Fd root_;
};

class Deliverer {
 public:
  Deliverer(const std::string& parent, const helper::Deliver& request, const CopiedVolume& volume)
      : request_(request), volume_(volume), work_(CreateTemporaryFolder(parent, &work_path_)) {
    if (!work_) Fail(errno, "create a folder in " + parent);
    is_file_ = !S_ISDIR(StatusOf(request.source).st_mode);
  }
  ~Deliverer() { DeleteTree(work_path_); }

  void Run(DeliveryRecord record) {
    const bool is_repeated = !request_.copy.empty() && request_.copy == record.current;
    if (is_repeated) NoteRevertedFiles(&record);
    FileChanges changes = ChangesBetween(record.files, ReadSource());
    if (request_.copy.empty() && !record.files.empty()) {
      std::erase_if(changes, [own = request_.subpath + "/"](const auto& one) {
        return !own.starts_with(one.first + "/") && !one.first.starts_with(own);
      });
    }
    const CopiedFiles present = volume_.Describe(PathsToCompare(changes));
    // A conflict arises here if a task has changed the file since swarmctl looked. The task's file
    // stays, and so does the old entry in the record, from which swarmctl learns of the conflict.
    for (const std::string& path : ConflictsOf(changes, present)) {
      changes.erase(path);
      changes.erase(changes.lower_bound(path + "/"), changes.lower_bound(path + char{'/' + 1}));
    }
    for (const CopiedFile& file : present) present_[file.path] = file;
    WithholdOpenFiles(&changes, &record);
    if (!is_repeated) record.replaced.clear();

    // Files reach the disk before they get their names, or a power cut could leave empty files
    // that would count as a task's.
    for (const auto& [path, change] : changes) {
      if (Replaces(change) && change.after.exists() && !change.after.is_folder())
        Stage(change.after);
    }
    Sync();
    if (record.files.empty() && !is_file_) SetOwnerAndMode(volume_.root(), request_.source);
    std::set<std::string> kept;
    for (const auto& [path, change] : changes | std::views::reverse) {
      if (!MakeRoom(change)) kept.insert(path);
    }
    std::map<std::string, CopiedFile> delivered;
    for (const CopiedFile& file : record.files) delivered[file.path] = file;
    for (const auto& [path, change] : changes) {
      if (kept.contains(path) || !Put(change)) continue;
      delivered[path] = change.after;
      if (!is_repeated && Replaces(change) && S_ISREG(change.before.mode) && change.after.exists())
        record.replaced.push_back(change.before);
    }
    record.files.clear();
    for (auto& [path, file] : delivered) {
      if (file.exists()) record.files.push_back(std::move(file));
    }
    if (!request_.copy.empty()) NoteDelivery(&record);
    WriteRecord(record);
  }

  // An empty folder brings only its owner and mode. It leaves no record, because a database may
  // insist on an empty folder.
  static void AdoptOwner(const CopiedVolume& volume, const std::string& source) {
    struct stat info{};
    if (fstat(volume.root(), &info) == 0 && info.st_uid == 0 && info.st_gid == 0 &&
        CountEntriesAt(volume.root(), ".") == 0U)
      SetOwnerAndMode(volume.root(), source);
  }

 private:
  static struct stat StatusOf(const std::string& path) {
    struct stat info{};
    if (lstat(path.c_str(), &info) != 0) Fail(errno, "read " + path);
    return info;
  }
  static void Require(bool done, const std::string& path) {
    if (!done) Fail(errno, "write " + path);
  }
  static void SetOwnerAndMode(int file, const std::string& like) {
    const struct stat info = StatusOf(like);
    Require(fchown(file, info.st_uid, info.st_gid) == 0 && fchmod(file, info.st_mode & 07777) == 0,
            like);
  }

  void Sync() const { Require(syncfs(volume_.root()) == 0, "the files to the disk"); }
  std::string SourceOf(const std::string& path) const {
    return is_file_ ? request_.source : request_.source + "/" + path;
  }

  CopiedFiles ReadSource() const {
    CopiedFiles out;
    const auto add = [&](const std::string& path) {
      auto file = DescribeFile(AT_FDCWD, SourceOf(path), path);
      if (!file) Fail(errno, "read " + SourceOf(path));
      const bool plain = S_ISREG(file->mode) || S_ISLNK(file->mode) || file->is_folder();
      if (plain && path != kDeliveryRecord) out.push_back(*std::move(file));
    };
    if (is_file_) {
      add(request_.subpath);
      return out;
    }
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator it(request_.source, error), end;
         !error && it != end; it.increment(error)) {
      add(it->path().string().substr(request_.source.size() + 1));
    }
    if (error) Fail(error.value(), "read " + request_.source);
    return out;
  }

  // A step delivers while the old task runs, which may save its version again when it stops.
  void NoteRevertedFiles(DeliveryRecord* record) const {
    std::map<std::string, CopiedFile> reverted;
    for (const CopiedFile& old : record->replaced) {
      if (volume_.Describe({old.path}).front().HasContentOf(old)) reverted[old.path] = old;
    }
    for (CopiedFile& file : record->files) {
      if (const auto old = reverted.find(file.path); old != reverted.end()) file = old->second;
    }
  }

  // What a task writes to a file that has been replaced would be lost.
  void WithholdOpenFiles(FileChanges* changes, DeliveryRecord* record) const {
    record->withheld.clear();
    for (const auto& [path, change] : *changes) {
      if (Replaces(change) && S_ISREG(present_.at(path).mode) && volume_.IsOpenForWriting(path))
        record->withheld.push_back(path);
    }
    for (const std::string& path : record->withheld) changes->erase(path);
  }

  // Whether the volume gets other content at the path, and not only other permissions.
  bool Replaces(const FileChange& change) const {
    return !change.before.HasContentOf(change.after) &&
           !present_.at(change.after.path).HasContentOf(change.after);
  }

  void Stage(const CopiedFile& file) {
    const std::string name = std::to_string(staged_.size());
    staged_[file.path] = name;
    if (S_ISLNK(file.mode))
      return Require(symlinkat(file.content.c_str(), work_.get(), name.c_str()) == 0, file.path);
    const base::Fd to(openat(work_.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600));
    Fill(to, file.path);
    SetOwnerAndMode(to.get(), SourceOf(file.path));
  }

  void Fill(const base::Fd& to, const std::string& path) const {
    const base::Fd from(open(SourceOf(path).c_str(), O_RDONLY | O_NOFOLLOW));
    Require(from && to, path);
    for (ssize_t sent = 1; sent > 0;)
      Require((sent = sendfile(to.get(), from.get(), nullptr, 1 << 30)) >= 0, path);
    const timespec times[] = {{0, UTIME_OMIT}, StatusOf(SourceOf(path)).st_mtim};
    Require(futimens(to.get(), times) == 0, path);
  }

  // Staging may take minutes, during which other tasks keep writing.
  bool HasChangedSinceComparison(const PlaceInVolume& place, const std::string& path) const {
    const CopiedFile& seen = present_.at(path);
    if (!seen.exists() || seen.is_folder()) return false;
    const auto now = DescribeFile(place.folder.get(), place.name, path);
    return !now || (now->exists() && !now->HasContentOf(seen));
  }

  // Removes what a rename would not replace. A folder with files of a task stays. Returns false if
  // a task has just changed the file.
  bool MakeRoom(const FileChange& change) const {
    const CopiedFile& now = present_.at(change.after.path);
    if (!Replaces(change) || !now.exists()) return true;
    if (change.after.exists() && !change.after.is_folder() && !now.is_folder()) return true;
    const PlaceInVolume place = volume_.Find(now.path);
    if (!place.folder) return true;
    if (HasChangedSinceComparison(place, now.path)) return false;
    if (unlinkat(place.folder.get(), place.name.c_str(), now.is_folder() ? AT_REMOVEDIR : 0) != 0)
      Require(errno == ENOTEMPTY || errno == ENOENT || errno == EBUSY, now.path);
    return true;
  }

  // Entrypoints often give a volume to their own user. A new file then belongs to that user too.
  void FollowOwner(const PlaceInVolume& place, const CopiedFile& file, int folder,
                   const std::string& name) const {
    struct stat like{};
    if (fstatat(place.folder.get(), place.name.c_str(), &like, AT_SYMLINK_NOFOLLOW) != 0 ||
        file.is_folder()) {
      if (is_file_ || fstat(place.folder.get(), &like) != 0) return;
      const struct stat own = StatusOf(SourceOf(FolderOf(file.path)));
      if (like.st_uid == own.st_uid && like.st_gid == own.st_gid) return;
    }
    Require(fchownat(folder, name.c_str(), like.st_uid, like.st_gid, AT_SYMLINK_NOFOLLOW) == 0,
            file.path);
  }

  // Running tasks have a single file's inode mounted, and would go on writing to a replaced one.
  void Overwrite(const PlaceInVolume& place, const CopiedFile& file) const {
    const base::Fd to(openat(place.folder.get(), place.name.c_str(),
                             O_WRONLY | O_TRUNC | O_NOFOLLOW | O_NONBLOCK));
    Fill(to, file.path);
    Require(fchmod(to.get(), file.mode & 07777) == 0 && fsync(to.get()) == 0, file.path);
  }

  // Returns false if something that a task has made is in the way.
  bool Put(const FileChange& change) const {
    const CopiedFile& file = change.after;
    if (!file.exists()) return true;
    const PlaceInVolume place = volume_.Find(file.path);
    const char* name = place.name.c_str();
    if (!place.folder) return !Replaces(change);
    if (const auto staged = staged_.find(file.path); staged != staged_.end()) {
      FollowOwner(place, file, work_.get(), staged->second);
      if (HasChangedSinceComparison(place, file.path)) return false;
      if (is_file_ && S_ISREG(present_.at(file.path).mode)) {
        Overwrite(place, file);
        return true;
      }
      const unsigned flags = present_.at(file.path).exists() ? 0 : RENAME_NOREPLACE;
      if (renameat2(work_.get(), staged->second.c_str(), place.folder.get(), name, flags) == 0)
        return true;
      Require(errno == EISDIR || errno == EEXIST || errno == EBUSY, file.path);
      return false;
    }
    if (S_ISLNK(file.mode)) return true;
    if (Replaces(change)) {
      Require(mkdirat(place.folder.get(), name, 0700) == 0 || errno == EEXIST, file.path);
    } else if ((present_.at(file.path).mode & S_IFMT) != (file.mode & S_IFMT)) {
      return true;
    }
    const base::Fd opened(openat(place.folder.get(), name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK));
    if (!opened) return false;
    // A folder that is new to the record may be left from a delivery that was cut off.
    if (file.is_folder() && !change.before.is_folder() && IsUnfinished(opened.get())) {
      SetOwnerAndMode(opened.get(), SourceOf(file.path));
      FollowOwner(place, file, place.folder.get(), place.name);
    } else if (change.before.exists()) {
      Require(fchmod(opened.get(), file.mode & 07777) == 0, file.path);
    }
    return true;
  }

  static bool IsUnfinished(int folder) {
    struct stat info{};
    return fstat(folder, &info) == 0 && info.st_uid == 0 && (info.st_mode & 0777) == 0700;
  }

  void NoteDelivery(DeliveryRecord* record) const {
    auto& copies = record->copies;
    if (copies.size() >= kMostRememberedServices) copies.erase(copies.begin());
    if (!std::ranges::contains(copies, request_.copy)) copies.push_back(request_.copy);
    record->current = request_.copy;
    // Later copies have been undone, and an incomplete one is not done, so they may come again.
    const bool is_complete = record->withheld.empty();
    const std::set<std::string> due(
        std::ranges::find(copies, request_.copy) + (is_complete ? 1 : 0), copies.end());
    auto& all = record->deliveries;
    std::erase_if(all, [&](const auto& last) {
      return last.service == request_.service || due.contains(last.copy);
    });
    if (all.size() >= kMostRememberedServices) all.erase(all.begin());
    if (is_complete && !request_.service.empty()) all.push_back({request_.service, request_.copy});
  }

  void WriteRecord(const DeliveryRecord& record) const {
    const base::Fd file(openat(work_.get(), kDeliveryRecord, O_WRONLY | O_CREAT, 0600));
    Require(file && base::WriteAll(file.get(), Encoded(record)), kDeliveryRecord);
    Sync();
    Require(renameat(work_.get(), kDeliveryRecord, volume_.root(), kDeliveryRecord) == 0 &&
                fsync(volume_.root()) == 0,
            kDeliveryRecord);
  }

  const helper::Deliver& request_;
  const CopiedVolume& volume_;
  std::string work_path_;
  const base::Fd work_;
  bool is_file_ = false;
  std::map<std::string, CopiedFile> present_;
  std::map<std::string, std::string> staged_;  // names in `work_`, by path
};

std::string PathOfLink(const std::string& parent, const std::string& name) {
  return parent + "/.swarm-file-" + name;
}

// A task mounts a single file through a hard link outside the volume. It could not use the file's
// own path: another task could turn that into a symbolic link to any file of the node.
void LinkFile(const CopiedVolume& volume, const std::string& subpath, const std::string& link) {
  const PlaceInVolume place = volume.Find(subpath);
  struct stat info{};
  if (!place.folder ||
      fstatat(place.folder.get(), place.name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    Exit(Code::kFailedPrecondition, subpath + " is missing in the volume");
  if (!S_ISREG(info.st_mode)) return;
  unlink(link.c_str());
  if (linkat(place.folder.get(), place.name.c_str(), AT_FDCWD, link.c_str(), 0) != 0)
    Fail(errno, "link " + subpath);
  if (lstat(link.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) {
    unlink(link.c_str());
    Exit(Code::kAborted, subpath + " has just been replaced");
  }
  (void)base::WriteAll(1, link);
}

bool IsDeliveryDue(const helper::Deliver& request, const CopiedVolume& volume,
                   const DeliveryRecord& record) {
  if (!request.copy.empty()) {
    return !std::ranges::contains(record.deliveries,
                                  DeliveryRecord::Last{request.service, request.copy});
  }
  if (record.files.empty()) return true;
  struct stat wanted{};
  if (request.subpath.empty() || lstat(request.source.c_str(), &wanted) != 0 ||
      (S_ISDIR(wanted.st_mode) &&
       lstat((request.source + "/" + request.subpath).c_str(), &wanted) != 0))
    return false;
  const PlaceInVolume place = volume.Find(request.subpath);
  struct stat now{};
  return fstatat(place.folder.get(), place.name.c_str(), &now, AT_SYMLINK_NOFOLLOW) != 0 ||
         (now.st_mode & S_IFMT) != (wanted.st_mode & S_IFMT);
}

// A withheld file is shown as changed since its delivery, so that swarmctl sees a conflict.
CopiedFiles DeliveredFilesOf(DeliveryRecord record) {
  for (CopiedFile& file : record.files) {
    if (std::ranges::contains(record.withheld, file.path)) file.content = "withheld";
  }
  return std::move(record.files);
}

}  // namespace

void Deliver(const std::string& parent, const helper::Deliver& request) {
  // The lock is not the volume's own folder, which a task could keep locked.
  const base::Fd lock(open((parent + "/.swarm-delivery").c_str(), O_RDONLY | O_CREAT, 0600));
  if (!lock || flock(lock.get(), LOCK_EX) != 0) Fail(errno, "lock " + parent);
  const CopiedVolume volume(request.folder);
  DeliveryRecord record = volume.ReadRecord();
  if (record.files.empty() && CountEntriesAt(AT_FDCWD, request.source) == 0U) {
    Deliverer::AdoptOwner(volume, request.source);
  } else if (IsDeliveryDue(request, volume, record)) {
    Deliverer(parent, request, volume).Run(std::move(record));
  }
  if (!request.subpath.empty()) LinkFile(volume, request.subpath, PathOfLink(parent, request.link));
}

void Unlink(const std::string& parent, const helper::Unlink& request) {
  const std::string link = PathOfLink(parent, request.link);
  if (unlink(link.c_str()) != 0 && errno != ENOENT) Fail(errno, "remove " + link);
}

void PrintCopied(const std::string& folder) {
  const CopiedVolume volume(folder);
  const std::string input = base::ReadAll(0);
  const auto paths = Decoded<std::vector<std::string>>(input);
  if (!input.empty() && !paths) Exit(Code::kInvalidArgument, "the list of paths is malformed");
  (void)base::WriteAll(
      1, Encoded(paths ? volume.Describe(*paths) : DeliveredFilesOf(volume.ReadRecord())));
}

}  // namespace swarm::volumes::program
