#include "node_calls.h"

#include "access/task_error.h"
#include "base/crc32c.h"
#include "base/strings.h"
#include "kit/text.h"
#include "swarmd/v1/task_streams.calls.h"
#include "volumes/file_operation.h"

namespace swarm::backup {

NodeRequest RequestAbout(const api::LocalVolume& copy, NodeRequest::Action action,
                         const std::string& snapshot_id) {
  NodeRequest request;
  request.set_node_id(copy.node_id());
  request.set_action(action);
  request.mutable_volume()->set_name(copy.volume().name());
  request.set_snapshot_id(snapshot_id);
  request.set_reads_report(true);
  return request;
}

std::shared_ptr<ClientStream> OpenAtNode(Job& job, const NodeRequest& request) {
  api::TaskStreamRequest first;
  *first.mutable_volume() = request;
  return job.OpenStream(api::NodeVolumes::kOpen, std::move(first));
}

Status ReadOutput(Job& job, ClientStream& stream, const Sink& sink, Duration timeout,
                  const Task* task) {
  // Values are masked before the text is truncated, because a partial value would not be
  // recognised.
  constexpr std::size_t kKeptErrorBytes = 65'536;
  constexpr std::size_t kShownErrorBytes = 300;
  std::uint32_t checksum = 0;
  for (std::string errors;;) {
    SWARM_ASSIGN_OR_RETURN(const auto response, job.Next<api::TaskStreamResponse>(stream, timeout));
    if (!response) break;
    if (response->standard_error()) {
      errors += response->data();
      errors.erase(0, errors.size() - std::min(errors.size(), kKeptErrorBytes));
    } else {
      checksum = base::Crc32c(response->data(), checksum);
    }
    SWARM_RETURN_IF_ERROR(sink(response->standard_error() ? std::string_view() : response->data()));
    if (!response->end_of_output()) continue;
    if (response->has_volume() && response->volume().checksum() != checksum) break;
    if (response->exit_code() == 0) return job.Finish(stream);
    if (task != nullptr) errors = access::ErrorWithoutValues(errors, *task);
    errors.erase(0, errors.size() - std::min(errors.size(), kShownErrorBytes));
    return {Code::kUnknown, "it exited with code " + std::to_string(response->exit_code()) +
                                (errors.empty() ? "" : ": ") +
                                kit::PrintableLine(base::Trim(errors), kShownErrorBytes)};
  }
  return {Code::kDataLoss, "the node's output is incomplete"};
}

std::optional<api::FolderProbe> ProbeFolder(Job& job, const api::LocalVolume& folder) {
  NodeRequest request = RequestAbout(folder, NodeRequest::PROBE);
  request.add_folders(folder.volume().name());
  const auto answer =
      job.Next<api::TaskStreamResponse>(*OpenAtNode(job, request), std::chrono::seconds(5));
  if (!answer.ok() || !*answer || (*answer)->volume().volumes().empty()) return std::nullopt;
  return (*answer)->volume().volumes(0).probe();
}

void TakeSummary(const api::VolumeReport::Summary& summary, Backup* out) {
  out->set_checksum(summary.checksum());
  out->set_file_bytes(summary.file_bytes());
  out->set_disk_bytes(summary.disk_bytes());
}

Status Checksum(Job& job, const api::LocalVolume& copy, const std::string& snapshot_id,
                Backup* out) {
  constexpr std::size_t kLongestReport = 100;
  std::string output;
  const auto stream = OpenAtNode(job, RequestAbout(copy, NodeRequest::CHECKSUM, snapshot_id));
  SWARM_RETURN_IF_ERROR(ReadOutput(job, *stream, [&output](std::string_view data) {
    output = output.append(data).substr(0, kLongestReport);
    return Status::Ok();
  }));
  const auto report = volumes::ReportIn(NodeRequest::CHECKSUM, output);
  if (!report || report->volumes_size() != 1)
    return {Code::kDataLoss, "the node has sent no checksum"};
  TakeSummary(report->volumes(0), out);
  return Status::Ok();
}

Status RunInTask(Job& job, const pb::Service& service, const std::string& node_id,
                 const std::string& command, const Sink& sink, Duration timeout) {
  api::TaskStreamRequest first;
  TaskPtr running;
  std::string error;
  SWARM_RETURN_IF_ERROR(job.Read()->FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    if (task->node_id == node_id && task->status.state == pb::RUNNING) running = task;
    if (!task->status.err.empty())
      error = ": " + access::ErrorWithoutValues(task->status.err, *task);
    return !running;
  }));
  if (!running)
    return {Code::kFailedPrecondition, "no task of the service runs on the node" + error};
  first.set_task_id(running->id);
  // Without pipefail, `pg_dump | gzip` succeeds whatever pg_dump does. Not every shell has
  // pipefail.
  for (const std::string& word : {std::string("sh"), std::string("-c"),
                                  "(set -o pipefail) 2>/dev/null && set -o pipefail; " + command})
    first.mutable_exec()->add_command(word);
  const auto stream = job.OpenStream(api::TaskStreams::kExec, std::move(first));
  const SteadyTime end = job.shared().component.SteadyNow() + timeout;
  const Sink until_end = [&](std::string_view data) {
    return job.shared().component.SteadyNow() < end
               ? sink(data)
               : Status(Code::kDeadlineExceeded, "it did not finish in time");
  };
  return ReadOutput(job, *stream, until_end, timeout, running.get());
}

}  // namespace swarm::backup
