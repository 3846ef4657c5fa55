// Presents a RemoteTree to restic as a FUSE mount, called the view. Only this process and restic
// see the mount, so it disappears when they exit.
#define FUSE_USE_VERSION 31
#include <fuse_lowlevel.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstring>

#include "base/encoding.h"
#include "base/fd.h"
#include "base/strings.h"
#include "program.h"
#include "program_protocol.h"
#include "remote_tree.h"

namespace swarm::backup::program {
namespace {

// Nothing in the view ever changes.
constexpr double kCacheSeconds = 1e6;

struct View {
  RemoteTree tree;
  bool is_draft;
  // restic reads a file again if its ctime differs from that in the last backup. A file is
  // "unsettled" if it could change again without getting a new ctime. Such a file is shown with
  // this ctime, which no other backup has.
  std::int64_t unsettled_ctime =
      std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
};

View& ViewOf(fuse_req_t request) { return *static_cast<View*>(fuse_req_userdata(request)); }

const RemoteTree::Node& NodeOf(fuse_req_t request, fuse_ino_t number) {
  return ViewOf(request).tree.at(number - FUSE_ROOT_ID);
}

fuse_entry_param EntryOf(fuse_req_t request, std::size_t node) {
  const View& view = ViewOf(request);
  const volumes::ListedFile& file = view.tree.at(node).file;
  fuse_entry_param entry{};
  entry.ino = node + FUSE_ROOT_ID;
  entry.attr_timeout = entry.entry_timeout = kCacheSeconds;
  struct stat& info = entry.attr;
  // Readers of a folder skip an entry with the inode 0.
  info.st_ino = file.inode != 0 ? static_cast<ino_t>(file.inode) : 1;
  info.st_mode = static_cast<mode_t>(file.mode);
  info.st_nlink = static_cast<nlink_t>(std::max<std::int64_t>(file.links, 1));
  info.st_uid = static_cast<uid_t>(file.user);
  info.st_gid = static_cast<gid_t>(file.group);
  info.st_size = S_ISLNK(file.mode) ? std::ssize(file.link_target) : file.size;
  info.st_atim = info.st_mtim = {file.seconds, file.nanos};
  const bool is_unsettled = S_ISREG(file.mode) && (file.flags & volumes::kUnsettledFile) != 0;
  const std::int64_t changed_at = is_unsettled ? view.unsettled_ctime : file.changed_at;
  info.st_ctim = {changed_at / 1'000'000'000, changed_at % 1'000'000'000};
  return entry;
}

void Lookup(fuse_req_t request, fuse_ino_t folder, const char* name) {
  const auto node = ViewOf(request).tree.Find(folder - FUSE_ROOT_ID, name);
  const fuse_entry_param entry = node ? EntryOf(request, *node) : fuse_entry_param{};
  node ? fuse_reply_entry(request, &entry) : fuse_reply_err(request, ENOENT);
}

void GetStatus(fuse_req_t request, fuse_ino_t number, fuse_file_info* /*file*/) {
  const fuse_entry_param entry = EntryOf(request, number - FUSE_ROOT_ID);
  fuse_reply_attr(request, &entry.attr, kCacheSeconds);
}

void ReadLink(fuse_req_t request, fuse_ino_t number) {
  fuse_reply_readlink(request, NodeOf(request, number).file.link_target.c_str());
}

// Answers FUSE's readdirplus. The entries come with their attributes, so restic can examine an
// unchanged file without a further request.
void ReadFolder(fuse_req_t request, fuse_ino_t number, std::size_t size, off_t next,
                fuse_file_info* /*file*/) {
  std::string buffer(size, '\0');
  std::size_t used = 0;
  for (const auto& children = NodeOf(request, number).children; next < std::ssize(children);) {
    const std::size_t child = children[static_cast<std::size_t>(next++)];
    const fuse_entry_param entry = EntryOf(request, child);
    const std::size_t needed =
        fuse_add_direntry_plus(request, buffer.data() + used, size - used,
                               ViewOf(request).tree.at(child).file.name.c_str(), &entry, next);
    if (needed > size - used) break;
    used += needed;
  }
  fuse_reply_buf(request, buffer.data(), used);
}

// Bypasses the page cache, so that the volume evicts nothing from the leader's memory.
void Open(fuse_req_t request, fuse_ino_t /*number*/, fuse_file_info* file) {
  file->direct_io = 1;
  fuse_reply_open(request, file);
}

void Read(fuse_req_t request, fuse_ino_t number, std::size_t size, off_t at,
          fuse_file_info* /*file*/) {
  View& view = ViewOf(request);
  const auto data = view.tree.Read(number - FUSE_ROOT_ID, at, static_cast<std::int64_t>(size));
  if (!data && !view.is_draft) Fail(Failure::kFileIsGone);
  data ? fuse_reply_buf(request, data->data(), data->size()) : fuse_reply_err(request, ESTALE);
}

void ReplyWithBytes(fuse_req_t request, const std::string& bytes, std::size_t room) {
  if (room == 0) {
    fuse_reply_xattr(request, bytes.size());
  } else {
    bytes.size() > room ? fuse_reply_err(request, ERANGE)
                        : fuse_reply_buf(request, bytes.data(), bytes.size());
  }
}

void ListAttributes(fuse_req_t request, fuse_ino_t number, std::size_t room) {
  // After ENOSYS, the kernel stops asking for extended attributes.
  if (!ViewOf(request).tree.has_attributes())
    return static_cast<void>(fuse_reply_err(request, ENOSYS));
  const Words fields = base::Split(NodeOf(request, number).file.attributes, '\0');
  std::string names;
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
    // `restic dump` fails for an attribute name with "=". The stored list still has the attribute.
    if (!fields[i].contains('=')) names += fields[i] + '\0';
  }
  ReplyWithBytes(request, names, room);
}

void GetAttribute(fuse_req_t request, fuse_ino_t number, const char* name, std::size_t room) {
  const Words fields = base::Split(NodeOf(request, number).file.attributes, '\0');
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
    if (fields[i] == name)
      return ReplyWithBytes(request, base::DecodeBase64(fields[i + 1]).value_or(""), room);
  }
  fuse_reply_err(request, ENODATA);
}

fuse_session* Mount(const std::string& mount_point, View* view) {
  fuse_lowlevel_ops operations{};
  operations.lookup = Lookup;
  operations.getattr = GetStatus;
  operations.readlink = ReadLink;
  operations.readdirplus = ReadFolder;
  operations.open = Open;
  operations.read = Read;
  operations.listxattr = ListAttributes;
  operations.getxattr = GetAttribute;
  std::array<std::string, 2> words = {"swarm-backup", "-oro,nodev,nosuid,noexec"};
  std::array<char*, 3> pointers = {words[0].data(), words[1].data(), nullptr};
  fuse_args arguments = FUSE_ARGS_INIT(2, pointers.data());
  mkdir(mount_point.c_str(), 0700);
  const bool is_private =
      unshare(CLONE_NEWNS) == 0 && mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0;
  fuse_session* session =
      is_private ? fuse_session_new(&arguments, &operations, sizeof operations, view) : nullptr;
  if (session == nullptr || fuse_session_mount(session, mount_point.c_str()) != 0)
    Fail(Failure::kNoFuse);
  return session;
}

// Forks a child that only keeps the FUSE connection open. If this process is killed, the kernel
// closes its descriptors first, and then kills restic and the child. Without the child, restic's
// reads would fail in between, and restic could store a snapshot that lacks the unread files.
//
// restic must not inherit the descriptor instead. While it waits for a FUSE answer, it cannot die
// until the connection closes, so it would hang for ever.
void HoldConnection() {
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child < 0) Fail("cannot start a process");
  if (child > 0) return;
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, nullptr);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  while (getppid() == parent) pause();
  _exit(0);
}

bool HasEnded(pid_t child) {
  siginfo_t info{};
  return waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

}  // namespace

int RunInView(const std::string& mount_point, const std::string& name, bool is_draft,
              const Words& command) {
  View view{RemoteTree(name), is_draft};
  fuse_session* const session = Mount(mount_point, &view);
  fcntl(fuse_session_fd(session), F_SETFD, FD_CLOEXEC);
  fcntl(fuse_session_fd(session), F_SETFL, O_NONBLOCK);
  const pid_t restic = StartRestic(command, mount_point + "/" + name, 1);
  HoldConnection();
  // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): its flags are a set of bits
  fuse_buf buffer{};
  for (std::uint64_t requests = 1;;) {
    if (fuse_session_receive_buf(session, &buffer) > 0) {
      fuse_session_process_buf(session, &buffer);
      if (++requests % 64 == 0) (void)base::WriteAll(1, "\n");
      continue;
    }
    if (fuse_session_exited(session) != 0) Fail("its view of the volume was unmounted");
    pollfd events = {fuse_session_fd(session), POLLIN, 0};
    if (poll(&events, 1, 20) == 0 && HasEnded(restic)) break;
  }
  const int code = AwaitRestic(restic);
  // Exit code 3 means that restic has skipped files, which is acceptable in a draft (a preliminary
  // backup).
  _exit(is_draft && code == 3 ? 0 : code);
}

}  // namespace swarm::backup::program
