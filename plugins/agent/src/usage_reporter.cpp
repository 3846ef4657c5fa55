#include "usage_reporter.h"

#include <algorithm>
#include <chrono>

#include "node_monitor.h"
#include "own_tasks/counters.h"
#include "swarm/bind.h"
#include "swarmd/v1/usage.calls.h"
#include "usage_machine.h"

namespace swarm::agent {
namespace {

constexpr Duration kShortestUsageInterval = std::chrono::milliseconds(100);

}  // namespace

void UsageReporter::CpuMeter::Add(std::uint64_t total_nanos, SteadyTime now) {
  // The kernel counts in ticks, so a very short time gives no useful rate.
  if (time && now - *time < kShortestUsageInterval / 2) return;
  cpus.reset();
  if (time && total_nanos >= nanos) {
    cpus = static_cast<double>(total_nanos - nanos) / static_cast<double>((now - *time).count());
  }
  time = now;
  nanos = total_nanos;
}

UsageReporter::UsageReporter(Parts parts)
    : parts_(std::move(parts)),
      stream_(parts_.weak_loop, parts_.log, swarmd::v1::UsageReports::kReport,
              {.backoff = {std::chrono::seconds(1), std::chrono::seconds(30)},
               .unserved_backoff = {std::chrono::seconds(1), std::chrono::minutes(10)},
               .on_end = [this](const Status&) { StopRounds(); }},
              [this](const auto& schedule) { OnSchedule(*schedule); }) {}

void UsageReporter::Begin(std::shared_ptr<Channel> channel) {
  StopRounds();
  stream_.Attach(std::move(channel));
}

void UsageReporter::End() { Begin(nullptr); }

std::unordered_map<std::string, std::uint64_t> UsageReporter::MemoryOfTasks() const {
  std::unordered_map<std::string, std::uint64_t> out;
  for (const auto& [id, task] : tasks_) {
    if (task.sample) out[id] = task.sample->memory_bytes;
  }
  return out;
}

void UsageReporter::StopRounds() {
  timer_.reset();
  sending_ = false;
  interval_ = Duration::zero();
  idle_until_ = SteadyTime::min();
}

void UsageReporter::OnSchedule(const ::swarmd::v1::UsageSchedule& schedule) {
  const Duration before = interval_;
  interval_ = std::max<Duration>(std::chrono::milliseconds(schedule.interval_milliseconds()),
                                 kShortestUsageInterval);
  idle_interval_ = std::chrono::milliseconds(schedule.idle_interval_milliseconds());
  if (before == Duration::zero()) return BeginRound();
  if (interval_ <= before) return;
  // The leader has lengthened the interval. A random delay spreads the nodes' reports over it.
  const Duration wait = parts_.runtime.NewRandom()->Between(Duration::zero(), interval_);
  timer_ = parts_.loop.After(wait, [this] { BeginRound(); });
}

void UsageReporter::BeginRound() {
  timer_ = parts_.loop.After(interval_, [this] { BeginRound(); });
  // If the last round still waits for samples, send its report without them. An executor that does
  // not answer must not hide the figures of the other tasks.
  if (std::exchange(awaited_, 0) > 0) Send();
  ++round_;
  const bool was_idle = tasks_.empty();
  for (const auto& [id, source] : parts_.sources()) {
    Measured& task = tasks_[id];
    task.round = round_;
    if (std::exchange(task.asked, true)) {
      task.sample.reset();
      continue;
    }
    ++awaited_;
    source->Usage(Bind(parts_.weak_loop, weak_from_this(),
                       [this, id = id, round = round_](const Result<TaskUsage>& sample) {
                         OnSample(id, round, sample);
                       }));
  }
  std::erase_if(tasks_, [this](const auto& task) { return task.second.round != round_; });
  const bool idle = was_idle && tasks_.empty();
  if (idle && parts_.runtime.clock().SteadyNow() < idle_until_) return;
  if (awaited_ == 0) Send();
}

void UsageReporter::OnSample(const std::string& id, std::uint64_t round,
                             const Result<TaskUsage>& sample) {
  if (const auto found = tasks_.find(id); found != tasks_.end()) {
    Measured& task = found->second;
    task.asked = false;
    task.sample.reset();
    if (sample.ok()) {
      task.sample = *sample;
      task.meter.Add(sample->cpu_nanos, parts_.runtime.clock().SteadyNow());
    }
  }
  if (round == round_ && --awaited_ == 0) Send();
}

void UsageReporter::Send() {
  // Reports are not queued for a slow leader, because each report replaces the previous report.
  if (interval_ == Duration::zero() || std::exchange(sending_, true)) return;
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  idle_until_ = now + idle_interval_;
  ::swarmd::v1::UsageReport report;
  if (parts_.monitor) parts_.monitor->Report(&report);
  const MachineSample machine =
      parts_.own_machine ? SampleMachine(parts_.runtime.files()) : MachineSample();
  if (machine.memory_bytes) report.mutable_machine()->set_memory_bytes(*machine.memory_bytes);
  if (machine.cpu_nanos) {
    machine_.Add(*machine.cpu_nanos, now);
    if (machine_.cpus) {
      report.mutable_machine()->set_cpus(*machine_.cpus);
    } else {
      // A rate takes two samples, so even an idle node reports again in the next round.
      idle_until_ = now;
    }
  }
  for (const auto& [id, task] : tasks_) {
    if (!task.sample) continue;
    auto* out = report.add_tasks();
    out->set_id(id);
    if (task.meter.cpus) out->mutable_usage()->set_cpus(*task.meter.cpus);
    out->mutable_usage()->set_memory_bytes(task.sample->memory_bytes);
    own_tasks::SetCounters(*task.sample, out->mutable_counters());
  }
  stream_.Send(std::move(report), [this] { sending_ = false; });
}

}  // namespace swarm::agent
