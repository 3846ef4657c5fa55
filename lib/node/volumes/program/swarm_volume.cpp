// swarm-volume does all of swarmd's work on the files of volumes that may take long or hang.
//
//   measure               reads paths that each end with NUL. Prints a line for each: "DISK_BYTES
//                         ENTRIES FILE_BYTES", or "!ERRNO"
//   probe                 reads the same. Prints a line for each: "FLAGS IDENTITY INODE BOOT_ID",
//                         or less if it is no folder or cannot be reached. The foreign writers of
//                         a database follow, as in database_users.h
//   export FOLDER         prints a tar archive
//   import PARENT FOLDER [BYTES]
//                         unpacks its input below PARENT, and then gives it the place of FOLDER
//   sweep PARENT          deletes the temporary folders in PARENT, and ends abandoned pauses
//   note LIST CHANGE...   appends records to the file LIST, and prints them. "+PATH" adds a folder,
//                         "?PATH" adds it if it does not exist, and "-PATH" removes it
//
// The following operations carry out the actions of node_volumes.proto. N is the position of FOLDER
// among the snapshot's folders.
//
//   snapshot PARENT ID MAX_PAUSE_MS FOLDER...
//   index PARENT ID MAX_PAUSE_MS CHANGED_SINCE... FOLDER...
//   snapshot-export, snapshot-checksum, snapshot-changes or snapshot-read PARENT ID N FOLDER
//   checksum or patch PARENT FOLDER
//   exchange PARENT FOLDER FOLDER...
//   exchange_part or exchange_check PARENT PART FOLDER FOLDER...
//
// The program goes to the background at once, so swarmd never waits for it.
// volumes/helper_protocol.h says how it reports its outcome.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <span>
#include <vector>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <climits>
#include <csignal>
#include "base/bundled.h"
#include "base/child_process.h"
#include "file_index.h"
#include "freezer.h"
#include "operations.h"
#include "tree_copy.h"
#include "tree_writer.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes::program {
namespace {

void Export(const std::string& folder) {
  if (chdir(folder.c_str()) != 0) Fail(errno, "read " + folder);
  const base::Fd errors = base::MemoryFile();
  const pid_t tar = base::Spawn(
      {.command = {base::BundledProgram("tar"), "--create", "--file=-", "--format=posix",
                   "--numeric-owner", "--sparse", "--xattrs", "--xattrs-include=*",
                   "--pax-option=delete=atime,delete=ctime", "--blocking-factor=128",
                   "--warning=none", "--sort=name", "--totals", "."},
       .descriptors = {base::kDevNull, 1, errors.get()},
       .search_path = true});
  if (tar < 0) Exit(Code::kFailedPrecondition, "cannot run GNU tar; install it on the node");
  const int status = base::WaitForChild(tar);
  const std::string tar_errors = base::ReadMemoryFile(errors, std::size_t{16} << 20);
  // Accept the exit code 1, which GNU tar gives if files changed while it read them, as they do in
  // a volume in use. For other tars, 1 is a failure. So require the totals too, which only GNU tar
  // prints, after the end of the archive.
  if (WIFEXITED(status) && WEXITSTATUS(status) <= 1) {
    if (tar_errors.contains("Total bytes written")) return;
    Exit(Code::kFailedPrecondition, "tar has written no archive; install GNU tar on the node");
  }
  const std::string first =
      tar_errors.substr(0, std::min<std::size_t>(tar_errors.find('\n'), kLongestPacket));
  Exit(Code::kUnknown,
       "cannot read " + folder + ": " + (tar_errors.empty() ? "tar was killed" : first));
}

// A record consists of NUL, then "+", "-" or "=STACK", then the path and a newline. A torn write
// lacks the newline.
void AppendRecords(const std::filesystem::path& list, std::span<const std::string> changes) {
  std::string records;
  for (const std::string& change : changes) {
    const std::string path = change.substr(std::min(change.find('/'), change.size()));
    const bool adds = change[0] != '-';
    if (adds && (::access((path + "/").c_str(), F_OK) == 0 ? change[0] == '?' : errno != ENOENT))
      continue;
    records.append({'\0', change[0] == '?' ? '+' : change[0]}).append(change, 1).append("\n");
  }
  if (records.empty()) return;
  std::error_code reported_below;
  std::filesystem::create_directories(list.parent_path(), reported_below);
  const base::Fd parent(open(list.parent_path().c_str(), O_RDONLY | O_DIRECTORY));
  const base::Fd file(open(list.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600));
  if (!file || !base::WriteAll(file.get(), records) || fsync(file.get()) != 0 ||
      fsync(parent.get()) != 0) {
    Fail(errno, "write " + list.string());
  }
  (void)base::WriteAll(1, records);
}

void Patch(const std::string& folder) {
  TreeWriter writer(folder, false);
  writer.ApplyInput();
  if (ReceivePacket(kControlSocket) != kInputComplete) Exit(Code::kCancelled);
  if (syncfs(writer.folder()) != 0) Fail(errno, "write the files to the disk");
}

[[noreturn]] void Run(const std::string& operation, std::span<const std::string> arguments) {
  const pid_t background = fork();
  if (background < 0) Fail(errno, "start a process");
  if (background > 0) _exit(0);
  // A copy keeps two descriptors open for each level of folders.
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  const auto number = [&](std::size_t at) {
    return at < arguments.size() ? std::strtoull(arguments[at].c_str(), nullptr, 10) : 0;
  };
  const auto copy = [&] { return OpenSnapshot(arguments[0], arguments[1]) + "/" + arguments[2]; };
  if (operation == "measure") {
    MeasureFolders();
  } else if (operation == "probe") {
    ProbeFolders();
  } else if (operation == "export" && arguments.size() == 1) {
    Export(arguments[0]);
  } else if (operation == "snapshot" && arguments.size() > 3) {
    HoldSnapshot(arguments[0], arguments[1], std::chrono::milliseconds(number(2)),
                 arguments.subspan(3));
  } else if (operation == "index" && arguments.size() > 3 && arguments.size() % 2 == 1) {
    const std::size_t count = (arguments.size() - 3) / 2;
    HoldSnapshot(arguments[0], arguments[1], std::chrono::milliseconds(number(2)),
                 arguments.last(count), arguments.subspan(3, count));
  } else if (operation == "snapshot-read" && arguments.size() == 4) {
    ReadIndexed(arguments[3], copy());
  } else if (operation == "snapshot-export" && arguments.size() == 4) {
    Export(copy() + "/data");
  } else if (operation == "snapshot-checksum" && arguments.size() == 4) {
    PrintChecksum(copy() + "/data");
  } else if (operation == "snapshot-changes" && arguments.size() == 4) {
    CopyTree(arguments[3], copy(), Pass::kPrinted);
  } else if (operation == "checksum" && arguments.size() == 2) {
    PrintChecksum(arguments[1]);
  } else if (operation == "patch" && arguments.size() == 2) {
    Patch(arguments[1]);
  } else if (operation == "exchange" && arguments.size() % 2 == 1) {
    Exchange(arguments[0], "", arguments.subspan(1), false);
  } else if (operation.starts_with("exchange_") && arguments.size() >= 2) {
    Exchange(arguments[0], arguments[1], arguments.subspan(2), operation == "exchange_check");
  } else if (operation == "import" && arguments.size() >= 2) {
    if (number(2) > 0) RequireRoom(base::Fd(open(arguments[0].c_str(), O_RDONLY)).get(), number(2));
    Import(arguments[0], arguments[1]);
  } else if (operation == "sweep" && arguments.size() == 1) {
    EndAbandonedPauses();
    Sweep(arguments[0]);
  } else if (operation == "note" && !arguments.empty()) {
    alarm(kIdleSeconds);
    AppendRecords(arguments[0], arguments.subspan(1));
  } else {
    Exit(Code::kUnimplemented,
         "swarm-volume and swarmd are from different releases; restart swarmd");
  }
  Exit(Code::kOk);
}

}  // namespace

void ExitWith(const std::string& outcome) {
  SendPacket(kControlSocket, outcome);
  _exit(0);
}

void Exit(Code code, const std::string& why) { ExitWith(OutcomePacket(code, why)); }

int MillisecondsUntil(Deadline deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Deadline::clock::now());
  return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT_MAX));
}

std::string RunInChild(const std::function<void()>& work, Deadline deadline, bool may_abort) {
  int ends[2];
  const pid_t child = socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0 ? fork() : -1;
  if (child < 0) return ErrorPacket(errno, "start a process");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(ends[1], kControlSocket);
    work();
    Exit(Code::kOk);
  }
  close(ends[1]);
  const base::Fd from_child(ends[0]);
  pollfd events[] = {{ends[0], POLLIN, 0}, {kControlSocket, 0, 0}};
  while (poll(events, may_abort ? 2 : 1, MillisecondsUntil(deadline)) < 0 && errno == EINTR) {
  }
  kill(child, SIGKILL);
  base::WaitForChild(child);
  const std::string outcome = ReceivePacket(ends[0]);
  return outcome.empty() ? OutcomePacket(Code::kAborted, "the copying process was killed")
                         : outcome;
}

std::string ErrorPacket(int error, const std::string& action) {
  const std::string text = "cannot " + action + ": " + std::strerror(error);
  if (error == ENOSPC || error == EDQUOT) {
    return OutcomePacket(Code::kResourceExhausted, text + "; free up space on the node's disk");
  }
  const bool lacks_rights = (error == EACCES || error == EPERM) && geteuid() != 0;
  return OutcomePacket(Code::kFailedPrecondition,
                       lacks_rights ? text + "; run swarmd as root on the node" : text);
}

void Fail(int error, const std::string& action) { ExitWith(ErrorPacket(error, action)); }

}  // namespace swarm::volumes::program

int main(int argc, char** argv) {
  if (argc < 2 || fcntl(swarm::volumes::kControlSocket, F_GETFD) < 0) {
    (void)swarm::base::WriteAll(
        2, "swarm-volume works on the files of volumes for swarmd. Do not run it directly.\n");
    return 2;
  }
  swarm::volumes::program::Run(argv[1], std::vector<std::string>(argv + 2, argv + argc));
}
