#include "streams/copy_command.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/registration.h"
#include "model/service.h"
#include "output/meter.h"
#include "run/stopped_copy.h"
#include "stacks/short_names.h"
#include "streams/tar_files.h"
#include "streams/task_call.h"
#include "streams/task_choice.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::ctl {
namespace {

using RemoteInfo = StreamResponse::PathInfo;

struct CopyEnd {
  std::string path;
  PathKind kind = PathKind::kAbsent;
  std::uint64_t size = 0;  // of a file in a task
};

// An estimate: files that cannot be read count as empty.
std::uint64_t SizeOfLocalFiles(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const auto size_of = [](const fs::directory_entry& file) -> std::uint64_t {
    std::error_code unread;
    const std::uint64_t size = file.is_symlink(unread) ? 0 : file.file_size(unread);
    return unread ? 0 : size;
  };
  std::uint64_t total = size_of(fs::directory_entry(path, error));
  for (fs::recursive_directory_iterator it(path, error), end; !error && it != end;
       it.increment(error))
    total += size_of(*it);
  return total;
}

// The copy to or from one task.
class Copy {
 public:
  Copy(Invocation& run, std::string task_id) : run_(run), task_id_(std::move(task_id)) {}

  bool is_interrupted() const { return is_interrupted_; }

  // `input` has the archive if the source is "-".
  Status Upload(const CopyRequest& request, int input) {
    const std::string& source = request.source.path;
    const std::string& destination = request.destination.path;
    SWARM_ASSIGN_OR_RETURN(const CopyEnd to, StatRemote(destination, true));
    CopyEnd from;
    CopyPlan plan{to.path, ""};
    if (source != "-") {
      SWARM_ASSIGN_OR_RETURN(from, StatLocal(source, run_.flags.Bool("follow-link")));
      if (from.kind == PathKind::kAbsent) return {Code::kNotFound, source + " does not exist"};
      if (from.kind == PathKind::kOther) return NotFileOrFolderError(source);
      SWARM_ASSIGN_OR_RETURN(plan,
                             PlanCopy(source, from.kind == PathKind::kFolder, to.path, to.kind));
    } else if (to.kind != PathKind::kFolder) {
      return {Code::kFailedPrecondition,
              "cannot unpack standard input into " + destination + ": there is no such folder"};
    }
    StreamRequest first = FirstRequest();
    first.mutable_copy_in()->set_path(plan.folder);
    first.mutable_copy_in()->set_to_task_user(run_.flags.Bool("archive"));
    SWARM_ASSIGN_OR_RETURN(
        const auto call,
        TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kCopyIn, std::move(first)));
    const auto send = [&] {
      if (source == "-") return call->SendFrom(input);
      const auto write = [&](std::string_view block) { return call->SendData(block); };
      Status packed = PackFiles(from.path, plan.name, write, Skipped(), request.keeps_owners);
      if (packed.ok()) call->SendEnd();
      return packed;
    };
    return Transfer(
        *call, source, [&] { return source == "-" ? 0 : SizeOfLocalFiles(from.path); },
        [&] { return call->Exchange(send, [](const StreamResponse&) { return Status::Ok(); }); });
  }

  Status Download(const std::string& source, const std::string& destination) {
    SWARM_ASSIGN_OR_RETURN(const CopyEnd from, StatRemote(source, run_.flags.Bool("follow-link")));
    if (from.kind == PathKind::kAbsent) {
      return {Code::kNotFound, source + " does not exist in task " + task_id_};
    }
    if (destination == "-") return DownloadArchive(from);
    if (from.kind == PathKind::kOther) return NotFileOrFolderError(source);
    // Refuse a link as the destination. An earlier copy from a task may have created it, so the
    // task could choose which local file is overwritten.
    if (std::error_code ignored; std::filesystem::is_symlink(destination, ignored)) {
      return {Code::kFailedPrecondition,
              "cannot copy to " + destination +
                  ": it is a link\nhint: remove it, name the file that it " +
                  "leads to, or write " + destination + "/ if it leads to a folder"};
    }
    SWARM_ASSIGN_OR_RETURN(const CopyEnd to, StatLocal(destination, false));
    SWARM_ASSIGN_OR_RETURN(CopyPlan plan,
                           PlanCopy(source, from.kind == PathKind::kFolder, to.path, to.kind));
    // An archive of a folder's contents has no top entry that could get the new name.
    const bool contents = MeansContents(source) || MeansContents(from.path);
    SWARM_ASSIGN_OR_RETURN(const auto call, OpenDownload(from.path + (contents ? "/." : "")));
    if (contents && !plan.name.empty()) {
      plan = {plan.folder + "/" + plan.name, ""};
      SWARM_ASSIGN_OR_RETURN(const CopyEnd there, StatLocal(plan.folder, false));
      if (there.kind != PathKind::kFolder && mkdir(plan.folder.c_str(), ACCESSPERMS) != 0) {
        return SystemError("cannot create " + plan.folder);
      }
    }
    return Transfer(
        *call, source, [&from] { return from.size; }, [&] { return Unpack(*call, plan); });
  }

 private:
  // Runs `work`, which uses the call, and meanwhile shows the progress and looks for Ctrl-C.
  Status Transfer(TaskCall& call, const std::string& source,
                  const std::function<std::uint64_t()>& measure,
                  const std::function<Status()>& work) {
    Meter meter(run_, "Copying " + Escaped(source));
    std::optional<std::uint64_t> total;
    const auto look_for_interrupt = [&] {
      is_interrupted_ = !run_.environment.pause(Duration::zero());
      if (is_interrupted_) call.Cancel();
    };
    look_for_interrupt();
    Status status = Attend(work, [&] {
      look_for_interrupt();
      if (!total) total = measure();
      meter.Bytes(call.bytes(), *total);
    });
    meter.Erase();
    for (const std::string& path : skipped_)
      run_.Warn(path + " is left out: it is a device, a socket or a named pipe");
    return status;
  }

  Status Unpack(TaskCall& call, const CopyPlan& plan) {
    std::shared_ptr<const StreamResponse> last;
    bool ended = false;
    const auto read = [&]() -> Result<std::string_view> {
      while (!ended) {
        SWARM_ASSIGN_OR_RETURN(last, call.Next());
        ended = last == nullptr;
        if (last && !last->data().empty()) return std::string_view(last->data());
      }
      return std::string_view();
    };
    SWARM_RETURN_IF_ERROR(UnpackFiles(plan, read, Skipped()));
    // Read to the end of the call: only its status confirms that nothing is missing.
    while (!ended) SWARM_RETURN_IF_ERROR(read().status());
    return Status::Ok();
  }

  static Status NotFileOrFolderError(const std::string& path) {
    return {Code::kFailedPrecondition,
            "cannot copy " + path + ": it is neither a file nor a folder"};
  }

  StreamRequest FirstRequest() const {
    StreamRequest first;
    first.set_task_id(task_id_);
    return first;
  }

  SkippedFile Skipped() {
    return [this](const std::string& path) { skipped_.push_back(path); };
  }

  Result<std::unique_ptr<TaskCall>> OpenDownload(const std::string& path) {
    StreamRequest first = FirstRequest();
    first.mutable_copy_out()->set_path(path);
    return TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kCopyOut, std::move(first));
  }

  Status DownloadArchive(const CopyEnd& from) {
    if (isatty(STDOUT_FILENO) != 0) {
      return {Code::kInvalidArgument,
              "a tar archive is not written to a terminal\n"
              "hint: redirect the output, or name a file or a folder"};
    }
    SWARM_ASSIGN_OR_RETURN(const auto call, OpenDownload(from.path));
    const auto write = [](const StreamResponse& response) {
      return base::WriteAll(STDOUT_FILENO, response.data())
                 ? Status::Ok()
                 : SystemError("cannot write the archive");
    };
    return Transfer(
        *call, from.path, [&from] { return from.size; },
        [&] { return call->Exchange(Status::Ok, write); });
  }

  // Asks what kind of file `path` is in the task. With `follow`, a link is resolved once. A link
  // that is not followed counts as a file.
  Result<CopyEnd> StatRemote(const std::string& path, bool follow) {
    StreamRequest first = FirstRequest();
    first.mutable_stat_path()->set_path(path);
    SWARM_ASSIGN_OR_RETURN(
        const auto call,
        TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kStatPath, std::move(first)));
    const auto response = call->Next();
    if (response.status().code() == Code::kNotFound) return CopyEnd{path, PathKind::kAbsent};
    SWARM_RETURN_IF_ERROR(response.status());
    if (!*response) return Status(Code::kInternal, "the node sent no information about " + path);
    SWARM_RETURN_IF_ERROR(call->Next().status());
    const RemoteInfo& info = (*response)->path_info();
    if (info.kind() == RemoteInfo::LINK && follow) return StatRemote(info.link_target(), false);
    if (info.kind() == RemoteInfo::FOLDER) return CopyEnd{path, PathKind::kFolder};
    return CopyEnd{path, info.kind() == RemoteInfo::OTHER ? PathKind::kOther : PathKind::kFile,
                   static_cast<std::uint64_t>(info.size())};
  }

  static Result<CopyEnd> StatLocal(const std::string& path, bool follow) {
    struct stat info{};
    if (lstat(path.c_str(), &info) != 0) {
      if (errno == ENOENT) return CopyEnd{path, PathKind::kAbsent};
      return SystemError("cannot use " + path);
    }
    if (S_ISLNK(info.st_mode) && follow) {
      std::error_code error;
      const auto target = std::filesystem::canonical(path, error);
      if (!error) return StatLocal(target, false);
      return Status(Code::kFailedPrecondition,
                    "cannot use " + path + ": it is a link that leads to no file");
    }
    if (S_ISDIR(info.st_mode)) return CopyEnd{path, PathKind::kFolder};
    const bool file = S_ISREG(info.st_mode) || S_ISLNK(info.st_mode);
    return CopyEnd{path, file ? PathKind::kFile : PathKind::kOther};
  }

  Invocation& run_;
  const std::string task_id_;
  std::vector<std::string> skipped_;
  bool is_interrupted_ = false;
};

using TemporaryFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

// Standard input can be read only once, but each task needs the archive.
Result<TemporaryFile> SaveInput() {
  TemporaryFile file(std::tmpfile(), std::fclose);
  if (!file) return SystemError("cannot create a temporary file");
  std::string chunk(kStreamChunkBytes, '\0');
  while (const ssize_t size = read(STDIN_FILENO, chunk.data(), chunk.size())) {
    if (size < 0) return SystemError("cannot read the input");
    if (!base::WriteAll(fileno(file.get()), {chunk.data(), static_cast<std::size_t>(size)}))
      return SystemError("cannot write a temporary file");
  }
  return file;
}

std::string StateAfterInterrupt(const CopyRequest& request, std::size_t done, std::size_t tasks) {
  if (!request.is_upload()) {
    return request.destination.path == "-" ? "The archive is incomplete."
                                           : "Files may be missing in " + request.destination.path +
                                                 ", but none is incomplete.";
  }
  const std::string state = "Files may be missing in " + request.destination.task + ":" +
                            request.destination.path + ", and the last one may be incomplete.";
  return tasks == 1 ? state
                    : state + " " + CountText(done, tasks, "tasks") + " have the whole copy.";
}

Status RunCopy(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const CopyRequest request, CopyRequestOf(run));
  auto tasks = FindTasksToEnter(run, request.remote().task);
  if (tasks.status().code() == Code::kFailedPrecondition) {
    const auto service = FindNamedService(run, request.remote().task, Purpose::kChange);
    if (service.ok() && model::Of(*service).IsStopped())
      return CopyFilesOfStopped(run, request, *service);
  }
  SWARM_RETURN_IF_ERROR(tasks.status());
  if (!request.is_upload() || !run.flags.Bool("all")) tasks->resize(1);
  return CopyFiles(run, request, *tasks);
}

Command CopyCommand() {
  Command command{"cp",
                  {},
                  "<source> <destination>",
                  "Copy files and folders to or from a task",
                  CopyFlags(),
                  {},
                  RunCopy,
                  Completes::kFiles};
  command.flags.push_back(
      {"all", 0, FlagKind::kBool, "", "Copy into all running tasks of the service"});
  command.about =
      "Write a path in a task as <task|service>:<path>. If the destination is a folder, the "
      "source\n"
      "is copied into it; otherwise the destination is the name of the copy. A source that ends "
      "in\n"
      "/. means the folder's contents, and - means a tar archive on standard input or output.";
  return command;
}

const RegisteredCommand kCopyCommand(CopyCommand);

}  // namespace

std::vector<FlagSpec> CopyFlags() {
  return {{"archive", 'a', FlagKind::kBool, "",
           "Give the copies in a task to the task's user, or else keep their owners"},
          {"follow-link", 'L', FlagKind::kBool, "",
           "If the source is a symbolic link, copy its target"},
          IndexFlag()};
}

Result<CopyRequest> CopyRequestOf(Invocation& run) {
  if (run.arguments.size() != 2) return run.Misused("name a source and a destination");
  CopyRequest request{ParseCopyArgument(run.arguments[0]), ParseCopyArgument(run.arguments[1]),
                      run.flags.Bool("archive")};
  if (request.source.task.empty() == request.destination.task.empty()) {
    return run.Misused("exactly one of the two paths must be in a task, such as web:/etc/hosts");
  }
  if (request.remote().path.empty())
    return run.Misused("name a path after \"" + request.remote().task + ":\"");
  return request;
}

Status CopyFiles(Invocation& run, const CopyRequest& request, const std::vector<pb::Task>& tasks,
                 const CopyReport& report) {
  const std::string& source = request.source.path;
  TemporaryFile saved(nullptr, std::fclose);
  if (request.is_upload() && source == "-" && tasks.size() > 1) {
    SWARM_ASSIGN_OR_RETURN(saved, SaveInput());
  }
  const int input = saved ? fileno(saved.get()) : STDIN_FILENO;
  for (std::size_t done = 0; done < tasks.size(); ++done) {
    if (saved) lseek(input, 0, SEEK_SET);
    if (report) report(tasks[done], false);
    Copy copy(run, tasks[done].id());
    Status status = request.is_upload() ? copy.Upload(request, input)
                                        : copy.Download(source, request.destination.path);
    if (!status.ok() && copy.is_interrupted()) {
      run.err += "The copy was interrupted. " +
                 Escaped(StateAfterInterrupt(request, done, tasks.size())) + "\n";
      run.exit_code = 128 + SIGINT;
      break;
    }
    if (!status.ok()) return status;
    if (report) report(tasks[done], true);
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
