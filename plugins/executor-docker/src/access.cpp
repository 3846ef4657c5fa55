#include "access.h"

#include <algorithm>
#include <utility>

#include "attachment/start_gate.h"
#include "base/strings.h"
#include "json_read.h"
#include "task_io/messages.h"

namespace swarm::executor_docker {
namespace {

constexpr std::chrono::milliseconds kConnectPollInterval(2);

std::uint64_t Count(const nlohmann::json& value) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(Number(value), 0));
}

void AddCount(const nlohmann::json& value, std::optional<std::uint64_t>* sum) {
  *sum = sum->value_or(0) + Count(value);
}

}  // namespace

bool RunningContainer::HasVisibleProcess(std::int64_t process) const {
  return !proc.empty() && process > 1 &&
         attachment::CheckProcess(proc + "/" + std::to_string(process), id).ok();
}

Result<TaskUsage> ParseUsage(const nlohmann::json& stats) {
  // For a stopped container, the engine sends zeros and Go's zero time.
  const std::string time = Text(At(stats, "read"));
  if (time.empty() || time.starts_with("0001-")) return task_io::NotRunning();
  TaskUsage out;
  out.cpu_nanos = Count(At(At(At(stats, "cpu_stats"), "cpu_usage"), "total_usage"));
  out.processes = Count(At(At(stats, "pids_stats"), "current"));
  const nlohmann::json& memory = At(stats, "memory_stats");
  const nlohmann::json& first = At(At(memory, "stats"), "total_inactive_file");
  const std::uint64_t cache =
      Count(first.is_null() ? At(At(memory, "stats"), "inactive_file") : first);
  const std::uint64_t used = Count(At(memory, "usage"));
  out.memory_bytes = used - std::min(used, cache);
  for (const nlohmann::json& network : At(stats, "networks")) {
    AddCount(At(network, "rx_bytes"), &out.network_received_bytes);
    AddCount(At(network, "tx_bytes"), &out.network_sent_bytes);
  }
  for (const nlohmann::json& row : At(At(stats, "blkio_stats"), "io_service_bytes_recursive")) {
    const std::string operation = base::ToLower(Text(At(row, "op")));
    if (operation == "read") AddCount(At(row, "value"), &out.disk_read_bytes);
    if (operation == "write") AddCount(At(row, "value"), &out.disk_written_bytes);
  }
  return out;
}

void AskUsage(const RunningContainer& container, std::int64_t memory_limit,
              Function<void(Result<TaskUsage>)> done) {
  SendDetached(
      *container.client,
      engine::Request::Get(container.Path("/stats")).Query("stream", "0").Query("one-shot", "1"),
      [memory_limit, done = std::move(done)](const engine::Reply& reply) mutable {
        if (reply.failure == engine::Failure::kNotFound) return done(task_io::NotRunning());
        if (!reply.ok()) return done(AccessFailure(reply));
        // The body is empty if the container stops meanwhile.
        const Result<nlohmann::json> body = reply.Json();
        Result<TaskUsage> usage = body.ok() ? ParseUsage(*body) : task_io::NotRunning();
        if (usage.ok() && memory_limit > 0) {
          usage->memory_limit_bytes = static_cast<std::uint64_t>(memory_limit);
        }
        done(std::move(usage));
      });
}

void AskProcesses(const RunningContainer& container,
                  Function<void(Result<task_io::ProcessTable>)> done) {
  SendDetached(*container.client, engine::Request::Get(container.Path("/top")),
               [done = std::move(done)](const engine::Reply& reply) mutable {
                 if (reply.failure == engine::Failure::kNotFound)
                   return done(task_io::NotRunning());
                 if (!reply.ok()) return done(AccessFailure(reply));
                 const Result<nlohmann::json> body = reply.Json();
                 if (!body.ok()) return done(body.status());
                 task_io::ProcessTable table;
                 for (const nlohmann::json& row : At(*body, "Processes"))
                   table.push_back(Texts(row));
                 done(std::move(table));
               });
}

void SignalContainer(const RunningContainer& container, int number, Function<void(Status)> done) {
  SendDetached(
      *container.client,
      engine::Request::Post(container.Path("/kill")).Query("signal", std::to_string(number)),
      [done = std::move(done)](const engine::Reply& reply) mutable {
        if (reply.failure == engine::Failure::kNotFound ||
            reply.failure == engine::Failure::kConflict)
          return done(task_io::NotRunning());
        done(reply.ok() ? Status::Ok() : AccessFailure(reply));
      });
}

Status AccessFailure(const engine::Reply& reply) {
  if (reply.engine_message.empty()) return reply.status;
  return {reply.status.code(), reply.engine_message};
}

void SendDetached(engine::Client& client, engine::Request request, engine::ReplyDone done) {
  const auto call = std::make_shared<engine::CallHandle>();
  *call = client.Send(
      std::move(request),
      [call, done = std::move(done)](engine::Reply reply) mutable { done(std::move(reply)); });
}

std::unique_ptr<engine::RawCall> MakeRawCall(const RunningContainer& container,
                                             const engine::Request& request) {
  const engine::ApiVersion version =
      container.client->version().value_or(container.options.oldest_api);
  return engine::RawCall::Make(container.options, version, request);
}

std::optional<engine::Reply> BeginRawCall(engine::RawCall& call, task_io::Waits& waits) {
  std::optional<engine::Reply> reply = call.Begin();
  if (reply) return reply;
  if (call.socket() < 0) {
    waits.For(kConnectPollInterval);
  } else {
    waits.For(call.socket(), POLLIN);
  }
  return std::nullopt;
}

}  // namespace swarm::executor_docker
