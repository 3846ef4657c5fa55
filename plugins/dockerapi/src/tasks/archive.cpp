#include "tasks/archive.h"

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <utility>

#include "base/encoding.h"
#include "base/strings.h"
#include "json_message.h"
#include "swarmd/v1/task_streams.calls.h"
#include "tasks/container_view.h"
#include "tasks/task_streams.h"

namespace swarm::dockerapi {
namespace {

using PathInfo = TaskStreamResponse::PathInfo;

// Returns the bits of Go's fs.FileMode.
std::uint32_t GoFileMode(const PathInfo& info) {
  const auto bit = [](bool set, unsigned index) { return set ? 1U << index : 0U; };
  const std::uint32_t mode = info.permissions();
  return (mode & 0777U) | bit(info.kind() == PathInfo::FOLDER, 31) |
         bit(info.kind() == PathInfo::LINK, 27) | bit((mode & S_ISUID) != 0, 23) |
         bit((mode & S_ISGID) != 0, 22) | bit((mode & S_ISVTX) != 0, 20) |
         bit(info.kind() == PathInfo::OTHER, 19);
}

std::string PathStatHeader(const std::string& path, const PathInfo& info) {
  const std::vector<std::string> names = base::SplitNonEmpty(path, "/");
  std::string json;
  {
    ObjectWriter out(json);
    out.Text("name", names.empty() ? "/" : names.back());
    out.Key("size") += std::to_string(info.size());
    out.Number("mode", GoFileMode(info));
    out.Key("mtime") += QuotedTime(info.modified_at());
    out.Text("linkTarget", info.link_target());
  }
  return base::EncodeBase64(json);
}

// Returns the first request of a call for a task's files, with only the task ID set. The caller
// still has to set `stat_path`, `copy_out` or `copy_in`.
Async<Result<TaskStreamRequest>> RequestForFiles(Api& api, const Call& call) {
  if (call.request.Query("path").empty()) {
    co_return Status(Code::kInvalidArgument, "bad parameter: path cannot be empty");
  }
  SWARM_CO_ASSIGN_OR_RETURN(const TaskContainer container,
                            co_await FindTaskContainer(api, call.object));
  SWARM_CO_RETURN_IF_ERROR(container.CheckNodeIsUp());
  TaskStreamRequest first;
  first.set_task_id(container.task->id());
  co_return first;
}

Async<Status> WriteArchive(const TaskCall& source, Exchange& client) {
  for (;;) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto reply, co_await ReadTaskStream(source));
    bool written = true;
    if (!reply->data().empty()) written = co_await WritePiece(client, reply->data());
    if (!written) co_return Status::Ok();
    if (reply->end_of_output()) co_return co_await AwaitEndOfCall(source);
  }
}

Async<Status> UploadArchive(Exchange& client, const TaskCall& target) {
  const Result<bool> copied = co_await CopyInputToTask(client, target);
  if (!copied.ok()) target.Cancel();
  co_return Status::Ok();
}

}  // namespace

AsyncResponse GetArchive(Api& api, const Call& call) {
  const std::string path(call.request.Query("path"));
  SWARM_CO_ASSIGN_OR_RETURN(TaskStreamRequest first, co_await RequestForFiles(api, call));
  first.mutable_stat_path()->set_path(path);
  SWARM_CO_ASSIGN_OR_RETURN(const auto stat,
                            OpenTaskStream(api, swarmd::v1::TaskStreams::kStatPath, first));
  SWARM_CO_ASSIGN_OR_RETURN(auto reply, co_await ReadTaskStream(stat));
  while (!reply->has_path_info()) {
    SWARM_CO_ASSIGN_OR_RETURN(reply, co_await ReadTaskStream(stat));
  }
  SWARM_CO_RETURN_IF_ERROR(co_await AwaitEndOfCall(stat));
  Response head = EmptyResponse();
  head.headers.emplace_back("X-Docker-Container-Path-Stat",
                            PathStatHeader(path, reply->path_info()));
  if (call.request.method == "HEAD") co_return head;

  first.mutable_copy_out()->set_path(path);
  SWARM_CO_ASSIGN_OR_RETURN(const auto source,
                            OpenTaskStream(api, swarmd::v1::TaskStreams::kCopyOut, first));
  const TaskStreamReply started = co_await ReadTaskStream(source);
  if (!started.ok()) co_return started.status();
  head.type = "application/x-tar";
  Async<Status> writer = WriteArchive(source, *call.exchange);
  co_return co_await StreamResponse(api, call, head, std::move(writer));
}

AsyncResponse PutArchive(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(TaskStreamRequest first, co_await RequestForFiles(api, call));
  first.mutable_copy_in()->set_path(std::string(call.request.Query("path")));
  first.mutable_copy_in()->set_to_task_user(QueryFlag(call.request, "copyUIDGID"));
  SWARM_CO_ASSIGN_OR_RETURN(const auto target,
                            OpenTaskStream(api, swarmd::v1::TaskStreams::kCopyIn, first));
  Async<Status> upload = UploadArchive(*call.exchange, target);
  upload.Start(api.scope);
  SWARM_CO_RETURN_IF_ERROR(co_await AwaitEndOfCall(target));
  co_return EmptyResponse();
}

}  // namespace swarm::dockerapi
