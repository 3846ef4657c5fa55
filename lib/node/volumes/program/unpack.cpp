// Unpacks an import with libarchive. GNU tar would accept an archive that was cut off between two
// files as complete.
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "operations.h"
#include "tar/extractor.h"
#include "tar/names.h"

namespace swarm::volumes::program {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} * 1024;
constexpr const char* kDefaultAcl = "system.posix_acl_default";

void CheckExtracted(const tar::Outcome& outcome) {
  if (outcome) return;
  const tar::Error& error = outcome.error();
  if (error.number != 0) Fail(error.number, error.action + (" " + error.path));
  Exit(error.code, error.message);
}

[[noreturn]] void RefuseInput(const std::string& why) {
  const tar::Error error = tar::NotWhole(why);
  Exit(error.code, error.message);
}

// Returns the entry's normalized path within the volume, which is "." for the volume's root.
std::string NameInVolume(const char* name) {
  const auto parts = tar::PartsOf(name, tar::DotDot::kRefuse);
  if (!parts) {
    Exit(Code::kInvalidArgument,
         std::string("the archive's entry ") + name + " leads out of the volume");
  }
  return parts->empty() ? "." : base::Join(*parts, "/");
}

void SetAttribute(const std::string& path, const std::string& name, std::string_view value) {
  if (lsetxattr(path.c_str(), name.c_str(), value.data(), value.size(), 0) == 0) return;
  // Tolerate a failure to set an SELinux label, which belongs to the policy of the source machine.
  if (name != "security.selinux") Fail(errno, "set the attribute " + name + " of " + path);
}

class Unpacker {
 public:
  explicit Unpacker(const std::string& replaced) {
    struct stat info{};
    if (stat(replaced.c_str(), &info) == 0 &&
        (info.st_uid != 0 || (info.st_mode & 07777) != 0755)) {
      root_ = Root{info.st_uid, info.st_gid, info.st_mode & 07777};
    }
  }

  void Run() {
    tar::Reader input(0, kReadBytes, tar::kGzip | tar::kBzip2 | tar::kXz | tar::kZstd);
    while (archive_entry* entry = input.Next()) Add(input, entry);
    if (input.failed()) RefuseInput(input.Why(tar::kEndsTooEarly));
    if (!guessed_root_) RefuseInput("it has no entries");
    if (input.EndMarkBytes() < tar::kRecordBytes) RefuseInput(tar::kEndsTooEarly);
    CheckExtracted(disk_.Close("the folders"));
    for (const auto& [path, acl] : default_acls_) SetAttribute(path, kDefaultAcl, acl);
    const Root root = root_.value_or(*guessed_root_);
    const timespec times[] = {{0, UTIME_OMIT}, root.modified};
    if (chown("/", root.user, root.group) != 0 || chmod("/", root.mode) != 0 ||
        utimensat(AT_FDCWD, "/", times, 0) != 0) {
      Fail(errno, "set the owner of the volume");
    }
  }

 private:
  struct Root {
    uid_t user = 0;
    gid_t group = 0;
    mode_t mode = 0755;
    timespec modified{0, UTIME_OMIT};
  };

  // restic's archives have no entry for the root, and a database refuses a folder that it does not
  // own. So if all entries have the same owner, the root gets that owner. It gets mode 0700 if all
  // entries are private too.
  void GuessRoot(const struct stat& info) {
    if (!guessed_root_) guessed_root_ = Root{info.st_uid, info.st_gid, 0700};
    if (guessed_root_->user != info.st_uid) guessed_root_ = Root();
    if (!S_ISLNK(info.st_mode) && (info.st_mode & 077) != 0) guessed_root_->mode = 0755;
  }

  void Add(tar::Reader& input, archive_entry* entry) {
    const std::string name = NameInVolume(archive_entry_pathname(entry));
    const struct stat info = *archive_entry_stat(entry);
    // Ignore backup_manifest, which pg_basebackup adds on its client with an arbitrary owner.
    if (!guessed_root_ || name != "backup_manifest") GuessRoot(info);
    if (name == ".") {
      if (!S_ISDIR(info.st_mode)) RefuseInput("its root is not a folder");
      root_ = Root{info.st_uid, info.st_gid, info.st_mode & 07777, info.st_mtim};
    }
    // Devices get the number 0:0, which no driver has. The whiteouts of overlayfs have it too.
    archive_entry_set_rdev(entry, 0);
    CheckExtracted(disk_.Add(input, entry, name, name));
    AddAttributes(entry, name);
  }

  // Sets the extended attributes here, because libarchive would omit those that hold ACLs.
  void AddAttributes(archive_entry* entry, const std::string& path) {
    const char* name = nullptr;
    const void* bytes = nullptr;
    std::size_t size = 0;
    archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &name, &bytes, &size) == 0) {
      const std::string_view value(static_cast<const char*>(bytes), size);
      if (std::string_view(name) == kDefaultAcl) {
        default_acls_.emplace_back(path, value);
      } else {
        SetAttribute(path, name, value);
      }
    }
  }

  tar::Extractor disk_{
      {.locate = NameInVolume, .sets_owners = true, .sets_acls = true, .writes_back = true}};
  std::optional<Root> root_;
  std::optional<Root> guessed_root_;
  // Default ACLs are set last, because new files would inherit them.
  std::vector<std::pair<std::string, std::string>> default_acls_;
};

}  // namespace

void Unpack(const std::string& folder, const std::string& replaced) {
  Unpacker unpacker(replaced);
  if (!tar::LoadCharacterSets() || chroot(folder.c_str()) != 0 || chdir("/") != 0) {
    Fail(errno, "confine the import to its folder");
  }
  unpacker.Run();
  tar::Drain(0);
}

}  // namespace swarm::volumes::program
