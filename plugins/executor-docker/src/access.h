// Implements the interfaces of swarm/task_access.h through the engine's API.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "attached_client.h"
#include "engine_client/raw_call.h"
#include "task_io/process_table.h"
#include "task_io/pump.h"

namespace swarm::executor_docker {

// A container that was running when it was last seen.
struct RunningContainer {
  std::string Path(const char* rest) const { return "/containers/" + engine::Escape(id) + rest; }
  // Returns whether the engine's PID `process` is visible to this node and belongs to the
  // container.
  bool HasVisibleProcess(std::int64_t process) const;

  engine::Client* client = nullptr;  // outlives the task_io::Pump and all calls
  engine::ClientOptions options;
  std::string id;
  int pid = 0;
  std::string proc;   // the engine's /proc as this node sees it; empty if it is not visible
  std::string token;  // a random value that marks an exec's processes, as SWARM_EXEC
};

using ChannelPtr = std::unique_ptr<task_io::Channel>;

// exec.cpp
ChannelPtr ExecInContainer(RunningContainer container, ExecOptions options,
                           bool privileged = false);
// Attaches to the main command of a container that has not started. `connected` is called once the
// container may start.
ChannelPtr AttachToContainer(RunningContainer container, std::shared_ptr<AttachedClient> client,
                             Function<void()> connected);
// Connects in the container's network namespace if this node can enter it, and else through a
// command in the container.
ChannelPtr ConnectToContainer(RunningContainer container, std::uint16_t port);

// archives.cpp. DescribePath's channel yields the text that ParsePathDescription takes.
ChannelPtr DescribePath(const RunningContainer& container, const std::string& path);
Result<PathInfo> ParsePathDescription(const std::string& text);
ChannelPtr ReadArchive(RunningContainer container, std::string path);
ChannelPtr WriteArchive(RunningContainer container, std::string folder, bool to_user);

// access.cpp
void AskUsage(const RunningContainer& container, std::int64_t memory_limit,
              Function<void(Result<TaskUsage>)> done);
void AskProcesses(const RunningContainer& container,
                  Function<void(Result<task_io::ProcessTable>)> done);
void SignalContainer(const RunningContainer& container, int number, Function<void(Status)> done);
// Parses the response to GET /containers/ID/stats. Omits the memory limit, because the engine
// reports the machine's memory if there is no limit.
Result<TaskUsage> ParseUsage(const nlohmann::json& stats);

// --- shared by these files ---

// Returns the error for a failed reply, with the engine's message if there is one.
Status AccessFailure(const engine::Reply& reply);
// Sends a call that nobody cancels. `done` runs on the engine client's thread.
void SendDetached(engine::Client& client, engine::Request request, engine::ReplyDone done);
std::unique_ptr<engine::RawCall> MakeRawCall(const RunningContainer& container,
                                             const engine::Request& request);
// Calls RawCall::Begin for a channel. If there is no reply yet, tells `waits` what to wait for, and
// returns nothing.
std::optional<engine::Reply> BeginRawCall(engine::RawCall& call, task_io::Waits& waits);

}  // namespace swarm::executor_docker
