#include "stream_server.h"

#include <cstdint>

#include "base/crc32c.h"
#include "base/status_text.h"
#include "jobs/one_off.h"
#include "swarm/bind.h"
#include "swarm/times.h"
#include "swarmd/v1/task_streams.calls.h"
#include "task_io/attachable.h"
#include "task_io/processes.h"
#include "task_io/user_files.h"

namespace swarm::agent {
namespace {

TerminalSize TerminalSizeOf(const task_link::Request::TerminalSize& wanted) {
  TerminalSize size;
  if (wanted.rows() != 0) size.rows = static_cast<std::uint16_t>(wanted.rows());
  if (wanted.columns() != 0) size.columns = static_cast<std::uint16_t>(wanted.columns());
  return size;
}

ExecOptions OptionsOf(const task_link::Request::Exec& exec) {
  ExecOptions options;
  options.command.assign(exec.command().begin(), exec.command().end());
  options.env.assign(exec.env().begin(), exec.env().end());
  options.user = exec.user();
  options.working_dir = exec.working_dir();
  options.standard_input = exec.standard_input();
  if (exec.has_terminal()) options.terminal = TerminalSizeOf(exec.terminal());
  return options;
}

task_link::Response::PathInfo::Kind KindOf(PathInfo::Kind kind) {
  using Info = task_link::Response::PathInfo;
  if (kind == PathInfo::Kind::kFile) return Info::FILE;
  if (kind == PathInfo::Kind::kFolder) return Info::FOLDER;
  return kind == PathInfo::Kind::kLink ? Info::LINK : Info::OTHER;
}

template <class Interface>
Result<Interface*> InterfaceOf(Controller* controller, const std::string& task_id,
                               const char* action) {
  if (auto* offered = dynamic_cast<Interface*>(controller)) return offered;
  return Status(Code::kUnimplemented, "the executor of task " + task_id + " cannot " + action +
                                          "; the executors oci, docker and process can");
}

}  // namespace

void StreamServer::Attach(const std::string& order_id) {
  auto stream = parts_.channel->Open(swarmd::v1::TaskStreamBroker::kAttach.path, {});
  task_link::Frame frame;
  frame.set_order_id(order_id);
  stream->Send(Payload::Of(std::move(frame)), [](bool) {});
  Serve(std::make_shared<task_link::Link>(parts_.loop, parts_.weak_loop, std::move(stream)));
}

void StreamServer::Serve(std::shared_ptr<task_link::FrameStream> link) {
  link_ = std::move(link);
  link_->Start(Bind(weak_from_this(), [this](const Status&) {
    link_ended_ = true;
    EndIfUnused();
  }));
  link_->Read(Bind(weak_from_this(), [this](const task_link::Frame& first) {
    if (const Status refused = Open(first.request()); !refused.ok()) Finish(refused);
  }));
}

Status StreamServer::Open(const task_link::Request& first) {
  if (first.has_volume()) {
    parts_.serve_volumes(first.volume(),
                         Bind(weak_from_this(), [this](Result<VolumeAnswer> answer) {
                           OnVolumeAnswer(std::move(answer));
                         }));
    return Status::Ok();
  }
  const std::string& id = first.task_id();
  SWARM_ASSIGN_OR_RETURN(Controller* const controller, parts_.admit(id));
  StreamOpened opened =
      Bind(parts_.weak_loop, weak_from_this(),
           [this](Result<std::unique_ptr<TaskStream>> stream) { OnOpened(std::move(stream)); });
  if (first.exec().command_size() == 1 && first.exec().command(0) == jobs::kAttachProgram) {
    SWARM_ASSIGN_OR_RETURN(auto* task,
                           InterfaceOf<task_io::Attachable>(controller, id, "attach to it"));
    task->Attach(TerminalSizeOf(first.exec().terminal()), std::move(opened));
    return Status::Ok();
  }
  if (first.has_exec()) {
    SWARM_ASSIGN_OR_RETURN(auto* exec, InterfaceOf<TaskExec>(controller, id, "run commands in it"));
    if (first.exec().command_size() > 1 && first.exec().command(0) == jobs::kDetachProgram)
      return OpenDetached(first, *exec);
    exec->Exec(OptionsOf(first.exec()), std::move(opened));
    return Status::Ok();
  }
  if (first.has_signal()) {
    SWARM_ASSIGN_OR_RETURN(auto* task,
                           InterfaceOf<task_io::TaskSignals>(controller, id, "signal it"));
    task->Signal(static_cast<int>(first.signal().number()),
                 Bind(parts_.weak_loop, weak_from_this(),
                      [this](const Status& sent) { OnSignalled(sent); }));
    return Status::Ok();
  }
  if (first.has_list_processes()) return ListProcesses(controller, id);
  if (first.has_forward()) {
    SWARM_ASSIGN_OR_RETURN(auto* ports,
                           InterfaceOf<TaskPorts>(controller, id, "connect to its ports"));
    is_connection_ = true;
    ports->ConnectPort(static_cast<std::uint16_t>(first.forward().port()), std::move(opened));
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(auto* files, InterfaceOf<TaskFiles>(controller, id, "copy its files"));
  auto* const for_user = dynamic_cast<task_io::UserFiles*>(controller);
  if (first.copy_in().to_task_user() && for_user != nullptr) {
    for_user->WriteUserFiles(first.copy_in().path(), std::move(opened));
  } else if (first.has_copy_in()) {
    files->WriteFiles(first.copy_in().path(), std::move(opened));
  } else if (first.has_copy_out()) {
    files->ReadFiles(first.copy_out().path(), std::move(opened));
  } else if (first.has_stat_path()) {
    files->StatPath(first.stat_path().path(),
                    Bind(parts_.weak_loop, weak_from_this(),
                         [this](const Result<PathInfo>& info) { OnPathInfo(info); }));
  } else {
    return {Code::kUnimplemented,
            "the node of task " + id + " is too old for this: upgrade swarmd there"};
  }
  return Status::Ok();
}

Status StreamServer::OpenDetached(const task_link::Request& first, TaskExec& exec) {
  if (!parts_.detach) return {Code::kPermissionDenied, "only a manager may detach a command"};
  SWARM_RETURN_IF_ERROR(parts_.detach(first.task_id()));
  ExecOptions options = OptionsOf(first.exec());
  options.command.erase(options.command.begin());
  options.standard_input = false;
  exec.Exec(std::move(options), Bind(parts_.weak_loop, weak_from_this(),
                                     [this](Result<std::unique_ptr<TaskStream>> stream) {
                                       OnDetached(std::move(stream));
                                     }));
  return Status::Ok();
}

// A command runs only while its stream exists, so this server outlives its link.
void StreamServer::OnDetached(Result<std::unique_ptr<TaskStream>> opened) {
  if (!opened.ok()) return Fail(opened.status());
  stream_ = std::move(*opened);
  runs_detached_ = true;
  task_link::Frame frame;
  frame.mutable_response()->set_started(true);
  link_->Send(frame, nullptr);
  frame.mutable_response()->Clear();
  frame.mutable_response()->set_end_of_output(true);
  link_->Send(std::move(frame), nullptr);
  Finish(Status::Ok());
  DropOutput();
}

void StreamServer::DropOutput() {
  stream_->Read(Bind(parts_.weak_loop, weak_from_this(), [this](const Result<StreamChunk>& chunk) {
    if (chunk.ok() && !chunk->end) return DropOutput();
    runs_detached_ = false;
    EndIfUnused();
  }));
}

void StreamServer::EndIfUnused() {
  if (link_ended_ && !runs_detached_) parts_.ended();
}

void StreamServer::OnVolumeAnswer(Result<VolumeAnswer> answer) {
  if (!answer.ok()) return Finish(answer.status());
  if (!answer->stream) return SendVolumes(std::move(answer->volumes), 0);
  checksum_ = 0;
  OnOpened(std::move(answer->stream));
}

void StreamServer::SendVolumes(std::vector<NodeVolume> all, std::size_t next) {
  task_link::Frame frame;
  frame.mutable_response()->set_started(next == 0);
  auto& part = *frame.mutable_response()->mutable_volume();
  for (std::size_t bytes = 0; next < all.size() && bytes < task_link::kMaxMessageBytes / 4;
       ++next) {
    bytes += all[next].ByteSizeLong();
    *part.add_volumes() = std::move(all[next]);
  }
  link_->Send(std::move(frame),
              Bind(weak_from_this(), [this, all = std::move(all), next]() mutable {
                if (next == all.size()) return Finish(Status::Ok());
                SendVolumes(std::move(all), next);
              }));
}

void StreamServer::OnSignalled(const Status& outcome) {
  if (!outcome.ok()) return Finish(outcome);
  task_link::Frame frame;
  frame.mutable_response()->set_started(true);
  link_->Send(std::move(frame), nullptr);
  Finish(Status::Ok());
}

Status StreamServer::ListProcesses(Controller* controller, const std::string& task_id) {
  const auto send = [this](Result<task_io::ProcessTable> table) {
    if (!table.ok()) return Finish(table.status());
    SendProcesses(*std::move(table), 0);
  };
  if (auto* source = dynamic_cast<task_io::ProcessTableSource*>(controller)) {
    source->DescribeProcesses(Bind(parts_.weak_loop, weak_from_this(), send));
    return Status::Ok();
  }
  if (!parts_.read_processes) return {Code::kPermissionDenied, "only a manager may ask for this"};
  SWARM_ASSIGN_OR_RETURN(
      auto* task, InterfaceOf<task_io::TaskProcesses>(controller, task_id, "list its processes"));
  task->ListProcesses(
      Bind(parts_.weak_loop, weak_from_this(), [this, send](Result<std::vector<int>> pids) {
        if (!pids.ok()) return Finish(pids.status());
        parts_.read_processes(*std::move(pids), Bind(parts_.weak_loop, weak_from_this(), send));
      }));
  return Status::Ok();
}

void StreamServer::SendProcesses(task_io::ProcessTable all, std::size_t next) {
  constexpr std::size_t kLongestColumn = 4096;
  task_link::Frame frame;
  task_link::Response& part = *frame.mutable_response();
  part.set_started(next == 0);
  for (std::size_t bytes = 0; next < all.size() && bytes < task_link::kMaxMessageBytes / 4;
       ++next) {
    auto& process = *part.add_processes();
    // A command line may be any bytes, but a message needs UTF-8.
    for (const std::string& column : all[next])
      process.add_columns(base::StatusText(column, kLongestColumn));
    bytes += process.ByteSizeLong();
  }
  link_->Send(std::move(frame),
              Bind(weak_from_this(), [this, all = std::move(all), next]() mutable {
                if (next == all.size()) return Finish(Status::Ok());
                SendProcesses(std::move(all), next);
              }));
}

void StreamServer::OnPathInfo(const Result<PathInfo>& info) {
  if (!info.ok()) return Finish(info.status());
  task_link::Frame frame;
  frame.mutable_response()->set_started(true);
  auto& out = *frame.mutable_response()->mutable_path_info();
  out.set_kind(KindOf(info->kind));
  out.set_size(info->size);
  out.set_permissions(info->permissions);
  SetTimestamp(WallTime(Duration(info->modified_unix_nanos)), out.mutable_modified_at());
  out.set_link_target(info->link_target);
  link_->Send(std::move(frame), nullptr);
  Finish(Status::Ok());
}

void StreamServer::OnOpened(Result<std::unique_ptr<TaskStream>> opened) {
  if (!opened.ok()) return Fail(opened.status());
  stream_ = std::move(*opened);
  task_link::Frame frame;
  frame.mutable_response()->set_started(true);
  link_->Send(std::move(frame), Bind(weak_from_this(), [this] { ReadOutput(); }));
  ReadInput();
}

void StreamServer::ReadInput() {
  link_->Read(
      Bind(weak_from_this(), [this](const task_link::Frame& frame) { OnInput(frame.request()); }));
}

void StreamServer::OnInput(const task_link::Request& request) {
  if (finished_) return;
  if (request.has_resize()) stream_->Resize(TerminalSizeOf(request.resize()));
  // The callback always goes through the loop, so that a long queue of requests causes no deep
  // recursion.
  auto written = Bind(parts_.weak_loop, weak_from_this(),
                      [this, last = request.end_of_input()](const Status& status) {
                        AfterInput(last || !status.ok());
                      });
  if (input_ended_ || request.data().empty()) return written(Status::Ok());
  if (checksum_) checksum_ = base::Crc32c(request.data(), *checksum_);
  stream_->Write(request.data(), std::move(written));
}

// Input that the task no longer accepts is dropped. The output stream reports how the task ended.
void StreamServer::AfterInput(bool last) {
  if (finished_) return;
  if (last && !std::exchange(input_ended_, true)) {
    stream_->CloseWrite();
    FinishIfComplete();
  }
  ReadInput();
}

void StreamServer::ReadOutput() {
  stream_->Read(Bind(parts_.weak_loop, weak_from_this(),
                     [this](Result<StreamChunk> chunk) { OnOutput(std::move(chunk)); }));
}

void StreamServer::OnOutput(Result<StreamChunk> chunk) {
  if (!chunk.ok()) return Fail(chunk.status());
  task_link::Frame frame;
  task_link::Response& response = *frame.mutable_response();
  if (chunk->end) {
    response.set_end_of_output(true);
    if (checksum_) response.mutable_volume()->set_checksum(*checksum_);
    response.set_exit_code(chunk->exit_code);
    link_->Send(std::move(frame), nullptr);
    output_ended_ = true;
    return FinishIfComplete();
  }
  if (checksum_) checksum_ = base::Crc32c(chunk->data, *checksum_);
  response.set_data(std::move(chunk->data));
  response.set_standard_error(chunk->standard_error);
  link_->Send(std::move(frame), Bind(weak_from_this(), [this] { ReadOutput(); }));
}

void StreamServer::FinishIfComplete() {
  if (output_ended_ && (input_ended_ || !is_connection_)) Finish(Status::Ok());
}

// Ends the stream with an error. A refused or reset TCP connection is reported as Aborted, because
// the next connection may succeed, and clients take Unavailable to mean that the node is
// unreachable.
void StreamServer::Fail(const Status& why) {
  const bool affects_one_connection = is_connection_ && why.code() != Code::kFailedPrecondition &&
                                      why.code() != Code::kUnimplemented;
  Finish(affects_one_connection ? Status(Code::kAborted, why.message()) : why);
}

// Sends the outcome, but leaves the link open. The manager closes it once its client has received
// everything.
void StreamServer::Finish(const Status& outcome) {
  if (std::exchange(finished_, true)) return;
  task_link::Frame frame;
  frame.mutable_outcome()->set_code(static_cast<std::uint32_t>(outcome.code()));
  frame.mutable_outcome()->set_error(base::StatusText(outcome.message()));
  link_->Send(std::move(frame), nullptr);
}

}  // namespace swarm::agent
