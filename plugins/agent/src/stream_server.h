// Serves one stream that a manager has ordered this node to open: a command, a file copy, a TCP
// connection or a request about volumes. It relays data between the connection to the manager (the
// link) and the executor's stream. Destroying the server aborts both.
// Threading: [loop].
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "swarm/executor.h"
#include "swarm/task_access.h"
#include "task_io/process_table.h"
#include "task_link/link.h"
#include "volume_calls.h"

namespace swarm::agent {

class StreamServer : public std::enable_shared_from_this<StreamServer> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    std::shared_ptr<Channel> channel;  // to the manager that gave the order
    // Returns the task's controller, if this node has the task and is below its stream limit.
    Function<Result<Controller*>(const std::string& task_id)> admit;
    Function<void(const NodeVolumeRequest&, VolumeCalls::Answered)> serve_volumes;
    Function<void()> ended;  // tells the owner to release this server
    // Lets the task's command outlive its client, within the task's limit. May be null.
    Function<Status(const std::string& task_id)> detach = nullptr;
    // Reads the table of these processes on a loop that may block. May be null.
    Function<void(std::vector<int>, Function<void(task_io::ProcessTable)>)> read_processes =
        nullptr;
  };
  explicit StreamServer(Parts parts) : parts_(std::move(parts)) {}

  void Attach(const std::string& order_id);
  // Serves a client of this node instead, which needs no channel.
  void Serve(std::shared_ptr<task_link::FrameStream> link);

 private:
  Status Open(const task_link::Request& first);
  Status OpenDetached(const task_link::Request& first, TaskExec& exec);
  void OnDetached(Result<std::unique_ptr<TaskStream>> opened);
  void DropOutput();
  void EndIfUnused();
  void OnVolumeAnswer(Result<VolumeAnswer> answer);
  void SendVolumes(std::vector<NodeVolume> all, std::size_t next);
  void OnSignalled(const Status& outcome);
  Status ListProcesses(Controller* controller, const std::string& task_id);
  void SendProcesses(task_io::ProcessTable all, std::size_t next);
  void OnPathInfo(const Result<PathInfo>& info);
  void OnOpened(Result<std::unique_ptr<TaskStream>> opened);
  void ReadInput();
  void OnInput(const task_link::Request& request);
  void AfterInput(bool last);
  void ReadOutput();
  void OnOutput(Result<StreamChunk> chunk);
  void FinishIfComplete();
  void Fail(const Status& why);
  void Finish(const Status& outcome);

  Parts parts_;
  std::shared_ptr<task_link::FrameStream> link_;
  std::unique_ptr<TaskStream> stream_;
  // The CRC-32C of the data transferred so far. It is set only for a volume's archive.
  std::optional<std::uint32_t> checksum_;
  bool is_connection_ = false;
  bool input_ended_ = false;  // also set when the task accepts no more input
  bool output_ended_ = false;
  bool finished_ = false;
  bool link_ended_ = false;
  bool runs_detached_ = false;
};

}  // namespace swarm::agent
