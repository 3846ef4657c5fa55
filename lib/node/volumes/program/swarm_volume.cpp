// swarm-volume does all of swarmd's work on the files of volumes that may take long or hang.
// volumes/helper_protocol.h defines its operations. It goes to the background at once, so swarmd
// never waits for it.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <span>
#include <variant>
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
#include "previous_daemon.h"
#include "tree_copy.h"
#include "tree_writer.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes::program {
namespace {

bool serves_previous_daemon = false;

void Export(const std::string& folder) {
  if (chdir(folder.c_str()) != 0) Fail(errno, "read " + folder);
  const base::Fd errors = base::MemoryFile();
  base::ChildProcess tar = base::Spawn(
      {.command = {base::BundledProgram("tar"), "--create", "--file=-", "--format=posix",
                   "--numeric-owner", "--sparse", "--xattrs", "--xattrs-include=*",
                   "--pax-option=delete=atime,delete=ctime", "--blocking-factor=128",
                   "--warning=none", "--sort=name", "--totals", "."},
       .descriptors = {base::kDevNull, 1, errors.get()},
       .search_path = true});
  if (!tar) Exit(Code::kFailedPrecondition, "cannot run GNU tar; install it on the node");
  const int status = tar.Wait();
  const std::string tar_errors = base::ReadMemoryFile(errors, std::size_t{16} << 20);
  // Accept the exit code 1, which GNU tar gives if files changed while it read them, as they do in
  // a volume in use. For other tars, 1 is a failure. So require the totals too, which only GNU tar
  // prints, after the end of the archive.
  if (WIFEXITED(status) && WEXITSTATUS(status) <= 1) {
    if (tar_errors.contains("Total bytes written")) return;
    Exit(Code::kFailedPrecondition, "tar has written no archive; install GNU tar on the node");
  }
  const std::string first = tar_errors.substr(0, tar_errors.find('\n'));
  Exit(Code::kUnknown,
       "cannot read " + folder + ": " + (tar_errors.empty() ? "tar was killed" : first));
}

// A record consists of NUL, then "+", "-" or "=STACK", then the path and a newline. A torn write
// lacks the newline.
void AppendRecords(const std::filesystem::path& list,
                   std::span<const helper::FolderChange> changes) {
  using enum helper::FolderChange::Kind;
  std::string records;
  for (const auto& [kind, path, stack] : changes) {
    if (path.contains('\0')) continue;
    if (kind != kRemove &&
        (::access((path + "/").c_str(), F_OK) == 0 ? kind == kAddIfMissing : errno != ENOENT))
      continue;
    const char sign = kind == kRemove ? '-' : kind == kSetStack ? '=' : '+';
    records.append({'\0', sign}).append(stack).append(path).append("\n");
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

struct Performer {
  void operator()(const helper::Measure& measure) const { MeasureFolders(measure.paths); }
  void operator()(const helper::Probe& probe) const {
    ProbeFolders(probe.paths,
                 serves_previous_daemon ? &previous_daemon::LineOf : &Encoded<helper::Finding>);
  }
  void operator()(const helper::Export& source) const { Export(FilesOf(source)); }
  void operator()(const helper::Read& source) const { ReadIndexed(source.folder, WorkOf(source)); }
  void operator()(const helper::Snapshot& snapshot) const { HoldSnapshot(parent, snapshot); }
  void operator()(const helper::Exchange& exchange) const { Exchange(parent, exchange); }
  void operator()(const helper::Deliver& request) const { Deliver(parent, request); }
  void operator()(const helper::Unlink& request) const { Unlink(parent, request); }
  void operator()(const helper::Copied& request) const { PrintCopied(request.folder); }

  void operator()(const helper::Note& note) const {
    alarm(kIdleSeconds);
    AppendRecords(note.list, note.changes);
  }

  void operator()(const helper::Sweep& /*sweep*/) const {
    EndAbandonedPauses();
    Sweep(parent);
  }

  void operator()(const helper::Checksum& source) const {
    helper::Send(kControlSocket, helper::Report{.volumes = {ChecksumOf(FilesOf(source))}});
  }

  void operator()(const helper::Changes& source) const {
    CopyTree(source.folder, WorkOf(source), Pass::kPrinted);
  }

  void operator()(const helper::Import& incoming) const {
    if (incoming.disk_bytes > 0)
      RequireRoom(base::Fd(open(parent.c_str(), O_RDONLY)).get(), incoming.disk_bytes);
    Import(parent, incoming.folder);
  }

  void operator()(const helper::Patch& patch) const {
    TreeWriter writer(patch.folder, false);
    writer.ApplyInput();
    if (!IsInputComplete()) Exit(Code::kCancelled);
    if (syncfs(writer.folder()) != 0) Fail(errno, "write the files to the disk");
  }

  std::string WorkOf(const helper::Source& source) const {
    return OpenSnapshot(parent, source.snapshot_id) + "/" + std::to_string(source.position);
  }

  std::string FilesOf(const helper::Source& source) const {
    return source.snapshot_id.empty() ? source.folder : WorkOf(source) + "/data";
  }

  const std::string& parent;
};

[[noreturn]] void Run(std::span<const std::string> arguments) {
  auto request = Decoded<helper::Request>(base::ReadAll(base::Fd(helper::kRequestFile).get()));
  serves_previous_daemon = !request;
  if (!request) request = previous_daemon::RequestIn(arguments);
  if (!request) Exit(Code::kUnimplemented, helper::kOtherRelease);
  const pid_t background = fork();
  if (background < 0) Fail(errno, "start a process");
  if (background > 0) _exit(0);
  // A copy keeps two descriptors open for each level of folders.
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  std::visit(Performer{request->parent}, request->operation);
  Exit(Code::kOk);
}

}  // namespace

void ExitWith(const Outcome& outcome) {
  if (serves_previous_daemon) {
    (void)base::WriteAll(kControlSocket, previous_daemon::PacketOf(outcome));
  } else {
    helper::Send(kControlSocket, outcome);
  }
  _exit(0);
}

void Exit(Code code, const std::string& why) { ExitWith(Outcome{code, why}); }

bool IsInputComplete() {
  return helper::As<helper::InputComplete>(helper::Receive(kControlSocket)) != nullptr;
}

int MillisecondsUntil(Deadline deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Deadline::clock::now());
  return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT_MAX));
}

Outcome RunInChild(const std::function<void()>& work, Deadline deadline, bool may_abort) {
  int ends[2];
  const pid_t child = socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0 ? fork() : -1;
  if (child < 0) return Failure(errno, "start a process");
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
  const auto packet = helper::Receive(ends[0]);
  const auto* outcome = helper::As<Outcome>(packet);
  return outcome != nullptr ? *outcome : Outcome{Code::kAborted, "the copying process was killed"};
}

Outcome Failure(int error, const std::string& action) {
  const std::string text = "cannot " + action + ": " + std::strerror(error);
  if (error == ENOSPC || error == EDQUOT) {
    return Outcome{Code::kResourceExhausted, text + "; free up space on the node's disk"};
  }
  const bool lacks_rights = (error == EACCES || error == EPERM) && geteuid() != 0;
  return Outcome{Code::kFailedPrecondition,
                 lacks_rights ? text + "; run swarmd as root on the node" : text};
}

void Fail(int error, const std::string& action) { ExitWith(Failure(error, action)); }

}  // namespace swarm::volumes::program

int main(int argc, char** argv) {
  if (argc < 2 || fcntl(swarm::volumes::helper::kControlSocket, F_GETFD) < 0) {
    (void)swarm::base::WriteAll(
        2, "swarm-volume works on the files of volumes for swarmd. Do not run it directly.\n");
    return 2;
  }
  swarm::volumes::program::Run(std::vector<std::string>(argv + 1, argv + argc));
}
