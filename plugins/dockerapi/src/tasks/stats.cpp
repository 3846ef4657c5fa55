#include "tasks/stats.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "json_message.h"
#include "own_tasks/counters.h"
#include "swarm/streams.h"
#include "swarm/times.h"
#include "swarmd/v1/usage.calls.h"
#include "tasks/container_view.h"

namespace swarm::dockerapi {
namespace {

using swarmd::v1::GetUsageResponse;
using UsageRow = swarmd::v1::TaskUsage;

// Clients expect a sample this often, so a node's report is repeated until the next one arrives.
constexpr Duration kStatsInterval = std::chrono::seconds(1);
constexpr std::uint64_t kNanosPerSecond = 1'000'000'000;

Future<Result<std::shared_ptr<const GetUsageResponse>>> AskUsage(Api& api, const pb::Task& task) {
  swarmd::v1::GetUsageRequest request;
  request.set_tasks(true);
  request.add_task_ids(task.id());
  return api.manager.Call(swarmd::v1::Usage::kGetUsage, std::move(request));
}

// Clients compute the CPU percentage by dividing the increase in `total_usage` by the increase in
// `system_cpu_usage`, which is the elapsed time of all CPUs of the machine.
void WriteCpuStats(std::string_view name, std::uint64_t task_nanos, Duration age,
                   std::uint64_t cpu_count, ObjectWriter& out) {
  ObjectWriter cpu(out.Key(name));
  ObjectWriter(cpu.Key("cpu_usage")).Number("total_usage", task_nanos);
  cpu.Number("system_cpu_usage",
             static_cast<std::uint64_t>(std::max(age, Duration()).count()) * cpu_count);
  cpu.Number("online_cpus", cpu_count);
}

void WriteTransfers(const swarmd::v1::UsageCounters& counters, ObjectWriter& out) {
  if (counters.has_network_received_bytes()) {
    ObjectWriter networks(out.Key("networks"));
    ObjectWriter all(networks.Key("eth0"));
    all.Number("rx_bytes", counters.network_received_bytes());
    all.Number("tx_bytes", counters.network_sent_bytes());
  }
  ObjectWriter disks(out.Key("blkio_stats"));
  ArrayWriter list(disks.Key("io_service_bytes_recursive"));
  if (!counters.has_disk_read_bytes()) return;
  for (const bool read : {true, false}) {
    ObjectWriter entry(list.Next());
    entry.Text("op", read ? "read" : "write");
    entry.Number("value", read ? counters.disk_read_bytes() : counters.disk_written_bytes());
  }
}

// Formats one sample. Its `precpu_stats` are computed from the CPU rate that the node measured.
std::string StatsLine(const TaskContainer& container, const UsageRow& row) {
  const pb::Resources& machine =
      (container.node ? *container.node : pb::Node::default_instance()).description().resources();
  const std::uint64_t cpu_count =
      std::max<std::uint64_t>(static_cast<std::uint64_t>(machine.nano_cpus()) / kNanosPerSecond, 1);
  const std::uint64_t total = row.counters().cpu_nanoseconds();
  const double last_second = std::clamp(row.usage().cpus() * 1e9, 0.0, static_cast<double>(total));
  const WallTime read = ToWallTime(row.measured_at());
  google::protobuf::Timestamp before;
  if (row.has_measured_at()) SetTimestamp(read - kStatsInterval, &before);
  std::string json;
  {
    ObjectWriter out(json);
    out.Text("name", "/" + container.Name());
    out.Text("id", container.id());
    out.Key("read") += QuotedTime(row.measured_at());
    out.Key("preread") += QuotedTime(before);
    ObjectWriter(out.Key("pids_stats")).Number("current", row.counters().processes());
    const Duration age = read - ToWallTime(container.task->meta().created_at()) + kStatsInterval;
    WriteCpuStats("cpu_stats", total, age, cpu_count, out);
    WriteCpuStats("precpu_stats", total - static_cast<std::uint64_t>(last_second),
                  age - kStatsInterval, cpu_count, out);
    WriteTransfers(row.counters(), out);
    ObjectWriter memory(out.Key("memory_stats"));
    memory.Number("usage", row.usage().memory_bytes());
    memory.Number("limit", row.memory_limit_bytes() != 0
                               ? row.memory_limit_bytes()
                               : static_cast<std::uint64_t>(machine.memory_bytes()));
    memory.Key("stats") += "{}";
  }
  return json;
}

UsageRow RowOfSample(const swarm::TaskUsage& sample, WallTime now, const UsageRow& before) {
  UsageRow row;
  SetTimestamp(now, row.mutable_measured_at());
  own_tasks::SetCounters(sample, row.mutable_counters());
  row.set_memory_limit_bytes(sample.memory_limit_bytes);
  row.mutable_usage()->set_memory_bytes(sample.memory_bytes);
  const Duration passed = now - ToWallTime(before.measured_at());
  const std::uint64_t earlier = before.counters().cpu_nanoseconds();
  if (before.has_counters() && passed > Duration() && sample.cpu_nanos > earlier) {
    row.mutable_usage()->set_cpus(static_cast<double>(sample.cpu_nanos - earlier) /
                                  static_cast<double>(passed.count()));
  }
  return row;
}

// Returns the next sample, which is empty if the task is not running.
Async<Result<UsageRow>> NextUsage(Api& api, const TaskContainer& container,
                                  const UsageRow& before) {
  if (container.own) {
    const Future<Result<swarm::TaskUsage>> measured;
    api.own.tasks->Measure(container.task->id(), measured.Callback());
    const Result<swarm::TaskUsage> sample = co_await measured;
    if (sample.status().code() == Code::kFailedPrecondition) co_return UsageRow();
    if (!sample.ok()) co_return sample.status();
    co_return RowOfSample(*sample, api.clock.Now(), before);
  }
  SWARM_CO_ASSIGN_OR_RETURN(const auto usage, co_await AskUsage(api, *container.task));
  if (usage->tasks().empty()) co_return UsageRow();
  // A new leader has no sample at first, so repeat the previous sample.
  co_return usage->tasks(0).has_counters() ? usage->tasks(0) : before;
}

// Returns the first sample of a task that may just have started. The sample is empty if the task is
// not running.
Async<Result<UsageRow>> FirstUsage(Api& api, const TaskContainer& container) {
  const UsageRow none;
  if (container.own) co_return co_await NextUsage(api, container, none);
  for (Duration waited{};; waited += kStatsInterval) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto usage, co_await AskUsage(api, *container.task));
    if (usage->tasks().empty()) co_return UsageRow();
    if (usage->tasks(0).has_counters()) co_return usage->tasks(0);
    if (waited > 3 * std::chrono::milliseconds(usage->interval_milliseconds())) break;
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kStatsInterval));
  }
  co_return Status(
      Code::kUnavailable,
      "node " + container.NodeName() + " reports no usage of container " + container.Name() +
          ". If that node is a Docker Engine that has joined by itself, run `docker stats` there");
}

Async<Status> WriteStats(Api& api, Exchange& client, const TaskContainer& container, UsageRow row) {
  for (;;) {
    const bool written = co_await WritePiece(client, StatsLine(container, row) + "\n");
    if (!written || !row.has_counters()) co_return Status::Ok();
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kStatsInterval));
    SWARM_CO_ASSIGN_OR_RETURN(row, co_await NextUsage(api, container, row));
    if (!row.has_counters()) co_return Status::Ok();
  }
}

}  // namespace

AsyncResponse GetContainerStats(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const TaskContainer container,
                            co_await FindTaskContainer(api, call.object));
  SWARM_CO_RETURN_IF_ERROR(container.CheckNodeIsUp());
  SWARM_CO_ASSIGN_OR_RETURN(UsageRow first, co_await FirstUsage(api, container));
  const bool once = call.request.query.contains("stream") && !QueryFlag(call.request, "stream");
  // Computing a rate needs two samples.
  if (once && container.own && first.has_counters() && !QueryFlag(call.request, "one-shot")) {
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kStatsInterval));
    SWARM_CO_ASSIGN_OR_RETURN(first, co_await NextUsage(api, container, first));
  }
  if (once) co_return JsonResponse(StatsLine(container, first));
  const std::string type = "application/json";
  Async<Status> writer = WriteStats(api, *call.exchange, container, first);
  co_return co_await StreamResponse(api, call, type, std::move(writer));
}

}  // namespace swarm::dockerapi
