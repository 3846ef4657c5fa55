// Unpacks an import with libarchive. GNU tar would accept an archive that was cut off between two
// files as complete.
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <iconv.h>
#include <langinfo.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "base/strings.h"
#include "operations.h"

namespace swarm::volumes::program {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} * 1024;
constexpr la_int64_t kTarBlockBytes = 512;
constexpr la_int64_t kWritebackBytes = la_int64_t{8} << 20;
constexpr const char* kDefaultAcl = "system.posix_acl_default";

[[noreturn]] void RefuseInput(const char* why) {
  Exit(Code::kInvalidArgument, std::string("the input is not a whole tar archive: ") +
                                   (why != nullptr ? why : "it ends too early"));
}

// Returns the entry's normalized path within the volume, which is "." for the volume's root.
std::string NameInVolume(const char* name) {
  std::vector<std::string> parts = base::SplitNonEmpty(name != nullptr ? name : "", "/");
  std::erase(parts, ".");
  if (std::erase(parts, "..") > 0) {
    Exit(Code::kInvalidArgument,
         std::string("the archive's entry ") + name + " leads out of the volume");
  }
  return parts.empty() ? "." : base::Join(parts, "/");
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
    // Accept only ARCHIVE_OK. A warning means that libarchive would decompress by running a program
    // from the volume.
    for (const auto support : {archive_read_support_format_tar, archive_read_support_filter_gzip,
                               archive_read_support_filter_bzip2, archive_read_support_filter_xz,
                               archive_read_support_filter_zstd}) {
      if (support(input_) != ARCHIVE_OK) Exit(Code::kInternal, "libarchive lacks a decompressor");
    }
    // Otherwise some versions take files whose names begin with "._" for metadata of macOS.
    archive_read_set_format_option(input_, "tar", "mac-ext", nullptr);
    // No lookup of users by name is set, so the archive's numeric IDs are used.
    archive_write_disk_set_options(disk_, ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_PERM |
                                              ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_ACL);
  }

  void Run() {
    if (archive_read_open_fd(input_, 0, kReadBytes) != ARCHIVE_OK) FailToRead();
    archive_entry* entry = nullptr;
    for (int result = 0; (result = archive_read_next_header(input_, &entry)) != ARCHIVE_EOF;) {
      // libarchive warns of names that are not ASCII, and leaves their bytes as they are.
      if (result != ARCHIVE_OK && result != ARCHIVE_WARN) FailToRead();
      Add(entry);
    }
    if (!guessed_root_) RefuseInput("it has no entries");
    // A whole archive ends with blocks of zeros.
    if (archive_filter_bytes(input_, 0) - archive_read_header_position(input_) < kTarBlockBytes) {
      RefuseInput(nullptr);
    }
    CheckWritten(archive_write_close(disk_), "the folders");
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

  [[noreturn]] void FailToRead() const { RefuseInput(archive_error_string(input_)); }

  void CheckWritten(la_ssize_t result, const std::string& name) const {
    if (result >= 0) return;
    if (archive_errno(disk_) > 0) Fail(archive_errno(disk_), "write " + name);
    const char* why = archive_error_string(disk_);
    Exit(Code::kInvalidArgument, "cannot write " + name + ": " + (why != nullptr ? why : ""));
  }

  // restic's archives have no entry for the root, and a database refuses a folder that it does not
  // own. So if all entries have the same owner, the root gets that owner. It gets mode 0700 if all
  // entries are private too.
  void GuessRoot(const struct stat& info) {
    if (!guessed_root_) guessed_root_ = Root{info.st_uid, info.st_gid, 0700};
    if (guessed_root_->user != info.st_uid) guessed_root_ = Root();
    if (!S_ISLNK(info.st_mode) && (info.st_mode & 077) != 0) guessed_root_->mode = 0755;
  }

  void Add(archive_entry* entry) {
    const std::string name = NameInVolume(archive_entry_pathname(entry));
    const struct stat info = *archive_entry_stat(entry);
    // Ignore backup_manifest, which pg_basebackup adds on its client with an arbitrary owner.
    if (!guessed_root_ || name != "backup_manifest") GuessRoot(info);
    if (name == ".") {
      if (!S_ISDIR(info.st_mode)) RefuseInput("its root is not a folder");
      root_ = Root{info.st_uid, info.st_gid, info.st_mode & 07777, info.st_mtim};
    }
    archive_entry_copy_pathname(entry, name.c_str());
    if (const char* original = archive_entry_hardlink(entry)) {
      // Refuse a hard link with a size in a pax archive. libarchive would take the following
      // entries for the link's content, and skip them.
      if (archive_entry_size(entry) > 0 &&
          archive_format(input_) == ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE) {
        Exit(Code::kInvalidArgument,
             "the archive's hard link " + name +
                 " has a size; unpack the archive with GNU tar and pack it again");
      }
      archive_entry_copy_hardlink(entry, NameInVolume(original).c_str());
      // Clear the size. If the link had content, libarchive would open the existing file, which may
      // be a pipe.
      archive_entry_set_size(entry, 0);
    }
    // Devices get the number 0:0, which no driver has. The whiteouts of overlayfs have it too.
    archive_entry_set_rdev(entry, 0);
    CheckWritten(archive_write_header(disk_, entry), name);
    if (archive_entry_size(entry) > 0 && S_ISREG(info.st_mode)) AddContent(name);
    CheckWritten(archive_write_finish_entry(disk_), name);
    AddAttributes(entry, name);
  }

  void AddContent(const std::string& name) {
    for (la_int64_t flushed_until = 0;;) {
      const void* block = nullptr;
      std::size_t size = 0;
      la_int64_t offset = 0;
      const int result = archive_read_data_block(input_, &block, &size, &offset);
      if (result == ARCHIVE_EOF) return;
      if (result != ARCHIVE_OK) FailToRead();
      CheckWritten(archive_write_data_block(disk_, block, size, offset), name);
      if (offset - flushed_until < kWritebackBytes) continue;
      // Start the writeback while the rest arrives, so that the final sync has little left to do.
      const base::Fd file(open(name.c_str(), O_RDONLY));
      const la_int64_t end = offset - offset % kWritebackBytes;
      (void)sync_file_range(file.get(), flushed_until, end - flushed_until, SYNC_FILE_RANGE_WRITE);
      flushed_until = end;
    }
  }

  // Sets the extended attributes here, because libarchive would omit those that hold ACLs.
  void AddAttributes(archive_entry* entry, const std::string& path) {
    const char* name = nullptr;
    const void* bytes = nullptr;
    std::size_t size = 0;
    archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &name, &bytes, &size) == ARCHIVE_OK) {
      const std::string_view value(static_cast<const char*>(bytes), size);
      if (std::string_view(name) == kDefaultAcl) {
        default_acls_.emplace_back(path, value);
      } else {
        SetAttribute(path, name, value);
      }
    }
  }

  archive* const input_ = archive_read_new();
  archive* const disk_ = archive_write_disk_new();
  std::optional<Root> root_;
  std::optional<Root> guessed_root_;
  // Default ACLs are set last, because new files would inherit them.
  std::vector<std::pair<std::string, std::string>> default_acls_;
};

}  // namespace

void Unpack(const std::string& folder, const std::string& replaced) {
  Unpacker unpacker(replaced);
  // Load iconv before the chroot. libarchive calls it, and it would otherwise load its modules from
  // the unpacked files.
  iconv_t converter = iconv_open(nl_langinfo(CODESET), "UTF-8");
  if (reinterpret_cast<std::intptr_t>(converter) == -1 || iconv_close(converter) != 0 ||
      chroot(folder.c_str()) != 0 || chdir("/") != 0) {
    Fail(errno, "confine the import to its folder");
  }
  unpacker.Run();
  // Drain the padding after the archive's end, so that the sender does not block.
  char padding[4096];
  while (read(0, padding, sizeof padding) > 0) {
  }
}

}  // namespace swarm::volumes::program
