#include "reservations.h"

#include <algorithm>

#include "core.h"
#include "json_read.h"
#include "names.h"

namespace swarm::executor_docker {
namespace {

constexpr std::int64_t kNanoCpusPerCpu = 1'000'000'000;
constexpr std::int64_t kDefaultCpuPeriod = 100'000;  // the period of a CPU quota, in microseconds

// An engine may return any number. These bounds keep sums and products from overflowing.
constexpr std::int64_t kLargestAmount = std::int64_t{1} << 53;
constexpr std::int64_t kLargestQuota = std::int64_t{1} << 32;

std::int64_t Bounded(std::int64_t amount) {
  return std::clamp<std::int64_t>(amount, 0, kLargestAmount);
}

std::int64_t Scale(std::int64_t value, std::int64_t percent) {
  return value / 100 * percent + value % 100 * percent / 100;
}

}  // namespace

std::vector<std::string> ForeignContainerIds(const nlohmann::json& list,
                                             const std::string& node_id) {
  std::vector<std::string> ids;
  if (!list.is_array()) return ids;
  for (const nlohmann::json& row : list) {
    const std::string owner = Text(At(At(row, "Labels"), std::string(kLabelNodeId).c_str()));
    if (owner.empty() || (!node_id.empty() && owner != node_id)) ids.push_back(Text(At(row, "Id")));
  }
  return ids;
}

Reserved ReservedBy(const nlohmann::json& container) {
  const nlohmann::json& host = At(container, "HostConfig");
  Reserved out;
  out.memory_bytes = Bounded(Number(At(host, "Memory")));
  out.nano_cpus = Bounded(Number(At(host, "NanoCpus")));
  const std::int64_t quota = std::min(Number(At(host, "CpuQuota")), kLargestQuota);
  if (out.nano_cpus == 0 && quota > 0) {
    const std::int64_t period = Number(At(host, "CpuPeriod"));
    out.nano_cpus =
        quota * (kNanoCpusPerCpu / 1000) / (period > 0 ? period : kDefaultCpuPeriod) * 1000;
  }
  return out;
}

void Reduce(const Reserved& others, std::int64_t overcommit, pb::Resources* resources) {
  const auto left = [overcommit](std::int64_t total, std::int64_t reserved) {
    return std::max<std::int64_t>(Scale(Bounded(total), 100 + overcommit) - reserved, 0);
  };
  resources->set_nano_cpus(left(resources->nano_cpus(), others.nano_cpus));
  resources->set_memory_bytes(left(resources->memory_bytes(), others.memory_bytes));
}

// Sums the limits of the containers that are not this node's tasks. A container that exits
// meanwhile is skipped.
Async<Reserved> Core::AskOthers() {
  Reserved all;
  engine::Request list = engine::Request::Get("/containers/json");
  list.timeout = kDescribeTimeout;
  const engine::Reply reply = co_await link_->Ask(std::move(list));
  const auto rows = reply.ok() ? reply.Json() : Result<nlohmann::json>(reply.status);
  if (!rows.ok()) co_return all;
  for (const std::string& id : ForeignContainerIds(*rows, node_id_)) {
    engine::Request inspect = engine::Request::Get("/containers/" + engine::Escape(id) + "/json");
    inspect.timeout = kDescribeTimeout;
    const engine::Reply found = co_await link_->Ask(std::move(inspect));
    const auto container = found.ok() ? found.Json() : Result<nlohmann::json>(found.status);
    if (!container.ok()) continue;
    const Reserved one = ReservedBy(*container);
    all.nano_cpus = Bounded(all.nano_cpus + one.nano_cpus);
    all.memory_bytes = Bounded(all.memory_bytes + one.memory_bytes);
  }
  co_return all;
}

}  // namespace swarm::executor_docker
