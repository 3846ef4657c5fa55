#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "cli/registration.h"
#include "streams/copy_plan.h"
#include "streams/tar_files.h"
#include "streams/task_call.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::ctl {
namespace {

using RemoteInfo = StreamResponse::PathInfo;

struct CopyEnd {
  std::string path;
  PathKind kind = PathKind::kAbsent;
};

// One run of the command.
class Copy {
 public:
  Copy(Invocation& run, std::string task_id) : run_(run), task_id_(std::move(task_id)) {}

  Status Upload(const std::string& source, const std::string& destination) {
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
    SWARM_ASSIGN_OR_RETURN(
        const auto call,
        TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kCopyIn, std::move(first)));
    const auto send = [&] {
      if (source == "-") return call->SendFrom(STDIN_FILENO);
      const auto write = [&](std::string_view block) { return call->SendData(block); };
      Status packed = PackFiles(from.path, plan.name, write, Skipped());
      if (packed.ok()) call->SendEnd();
      return packed;
    };
    return call->Exchange(send, [](const StreamResponse&) { return Status::Ok(); });
  }

  Status Download(const std::string& source, const std::string& destination) {
    SWARM_ASSIGN_OR_RETURN(const CopyEnd from, StatRemote(source, run_.flags.Bool("follow-link")));
    if (from.kind == PathKind::kAbsent) {
      return {Code::kNotFound, source + " does not exist in task " + task_id_};
    }
    if (destination == "-") return DownloadArchive(from.path);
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
    std::shared_ptr<const StreamResponse> last;
    bool ended = false;
    const auto read = [&]() -> Result<std::string_view> {
      while (!ended) {
        SWARM_ASSIGN_OR_RETURN(last, call->Next());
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

 private:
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
    return [this](const std::string& path) {
      run_.Warn(path + " is left out: it is a device, a socket or a named pipe");
      run_.Flush();
    };
  }

  Result<std::unique_ptr<TaskCall>> OpenDownload(const std::string& path) {
    StreamRequest first = FirstRequest();
    first.mutable_copy_out()->set_path(path);
    return TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kCopyOut, std::move(first));
  }

  Status DownloadArchive(const std::string& path) {
    if (isatty(STDOUT_FILENO) != 0) {
      return {Code::kInvalidArgument,
              "a tar archive is not written to a terminal\n"
              "hint: redirect the output, or name a file or a folder"};
    }
    SWARM_ASSIGN_OR_RETURN(const auto call, OpenDownload(path));
    return call->Exchange(Status::Ok, [](const StreamResponse& response) {
      return base::WriteAll(STDOUT_FILENO, response.data())
                 ? Status::Ok()
                 : SystemError("cannot write the archive");
    });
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
    return CopyEnd{path, info.kind() == RemoteInfo::OTHER ? PathKind::kOther : PathKind::kFile};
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
};

Status RunCopy(Invocation& run) {
  if (run.arguments.size() != 2) return run.Misused("name a source and a destination");
  const CopyArgument source = ParseCopyArgument(run.arguments[0]);
  const CopyArgument destination = ParseCopyArgument(run.arguments[1]);
  if (source.task.empty() == destination.task.empty()) {
    return run.Misused("exactly one of the two paths must be in a task, such as web:/etc/hosts");
  }
  const bool upload = source.task.empty();
  const CopyArgument& remote = upload ? destination : source;
  if (remote.path.empty()) return run.Misused("name a path after \"" + remote.task + ":\"");
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, FindTaskToEnter(run, remote.task));
  Copy copy(run, task.id());
  return upload ? copy.Upload(source.path, destination.path)
                : copy.Download(source.path, destination.path);
}

Command CopyCommand() {
  Command command{"cp",
                  {},
                  "<source> <destination>",
                  "Copy files and folders to or from a task",
                  {{"follow-link", 'L', FlagKind::kBool, "",
                    "If the source is a symbolic link, copy its target"}},
                  {},
                  RunCopy,
                  Completes::kFiles};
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
}  // namespace swarm::ctl
