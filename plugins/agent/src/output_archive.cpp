#include "output_archive.h"

#include <algorithm>
#include <mutex>

#include "base/task_times.h"
#include "disk_space.h"
#include "model/service.h"
#include "swarm/task.h"
#include "task_output/folder.h"

namespace swarm::agent {
namespace {

constexpr Duration kKeepTimeout = std::chrono::seconds(10);
constexpr Duration kCopyQueueTimeout = std::chrono::seconds(45);
constexpr Duration kTrimInterval = std::chrono::seconds(30);
constexpr std::int64_t kCopiedLines = 50'000;
constexpr std::size_t kCopiedBytes = std::size_t{8} << 20;

// Keeps the tail of a task's logs. Threading: [any].
class LastRecords {
 public:
  void Add(const LogLine& line) {
    const std::lock_guard lock(mutex_);
    records_ += task_output::LogRecordOf(line);
    if (records_.size() > kCopiedBytes + kCopiedBytes / 2)
      records_.erase(0, records_.find('\n', records_.size() - kCopiedBytes) + 1);
  }
  std::string Take() {
    const std::lock_guard lock(mutex_);
    return std::move(records_);
  }

 private:
  std::mutex mutex_;
  std::string records_;
};

KeptOutput KeptOutputOf(const pb::Task& task, WallTime now) {
  KeptOutput out;
  out.set_task_id(task.id());
  out.set_service_id(task.service_id());
  out.set_service_name(task.service_annotations().name());
  out.set_stack(model::StackOf(task));
  out.set_slot(task.slot());
  const pb::TaskState state = task.status().state();
  const WallTime end = IsTerminal(state) ? base::BoundedTime(task.status().timestamp()) : now;
  out.set_ended_at(end.time_since_epoch().count());
  out.set_short_lived(state == pb::FAILED || (state == pb::COMPLETE && !model::Of(task).IsJob()));
  return out;
}

}  // namespace

struct OutputArchive::Job {
  KeptOutput task;
  LogSource* source;
  bool has_ended;
  Function<void()> done;
  std::unique_ptr<Timer> timeout = nullptr;
  bool copying = false;
  std::shared_ptr<void> reading = nullptr;
};

OutputArchive::OutputArchive(InstanceContext& context, const std::string& folder,
                             std::weak_ptr<Loop> loop)
    : context_(context),
      max_age_(context.settings().GetDuration("output_max_age")),
      loop_(std::move(loop)),
      disk_(context.runtime().NewLoop("agent-output", LoopKind::kBlocking)),
      kept_(context.runtime().files(), folder) {
  disk_->Post([this] {
    kept_.Load();
    Trim();
  });
}

void OutputArchive::Keep(const pb::Task& task, Controller& controller, Function<void()> done) {
  auto* source = dynamic_cast<LogSource*>(&controller);
  const pb::TaskState state = task.status().state();
  if (source == nullptr || state < pb::STARTING || state == pb::REJECTED ||
      max_age_ == Duration::zero() || task.id().find_first_of("./") != std::string::npos)
    return done();
  const auto job = std::make_shared<Job>(
      Job{KeptOutputOf(task, context_.runtime().clock().Now()), source,
          IsTerminal(state) || task.desired_state() == pb::REMOVE, std::move(done)});
  jobs_[job.get()] = job;
  SetTimeout(*job, kKeepTimeout);
  const auto* folder = dynamic_cast<task_output::OutputFolder*>(&controller);
  if (folder == nullptr) return Copy(*job);
  auto moved = Bind(loop_, std::weak_ptr(job), [this, own = job.get()](const Status& status) {
    status.ok() ? Finish(*own, status) : Copy(*own);
  });
  disk_->Post([this, kept = job->task, path = folder->OutputPath(), moved]() mutable {
    moved(kept_.Move(std::move(kept), path));
    TrimSoon();
  });
}

void OutputArchive::SetTimeout(Job& job, Duration timeout) {
  job.timeout = loop_.lock()->After(timeout, [this, &job] {
    Finish(job, {Code::kDeadlineExceeded, "its executor or the disk is too slow"});
  });
}

void OutputArchive::Copy(Job& job) {
  if (job.has_ended) SetTimeout(job, kCopyQueueTimeout);
  copies_.emplace_back(jobs_.at(&job));
  CopyNext();
}

void OutputArchive::CopyNext() {
  std::shared_ptr<Job> job;
  for (; !copies_.empty(); copies_.pop_front()) {
    job = copies_.front().lock();
    if (job && job->done) break;
  }
  if (copies_.empty() || std::exchange(job->copying, true)) return;
  SetTimeout(*job, kKeepTimeout);
  const auto records = std::make_shared<LastRecords>();
  auto finish = Bind(loop_, std::weak_ptr(job),
                     [this, own = job.get()](const Status& status) { Finish(*own, status); });
  auto write = [this, records, task = job->task, finish](const Status& read) mutable {
    const Status written = kept_.Write(task, records->Take());
    finish(read.ok() || read.code() == Code::kNotFound ? written : read);
    TrimSoon();
  };
  job->reading = job->source->Logs(
      false, -kCopiedLines - 1, 0, [records](const LogLine& line) { records->Add(line); },
      Bind(disk_, std::weak_ptr(disk_), std::move(write)));
}

void OutputArchive::Finish(Job& job, const Status& status) {
  const auto held = jobs_.extract(&job);
  if (!status.ok()) {
    context_.logger().Warn("The logs of a removed task could not be retained",
                           {{"task.id", job.task.task_id()}, {"error", status.message()}});
  }
  job.reading.reset();
  std::exchange(job.done, nullptr)();
  CopyNext();
}

void OutputArchive::TrimSoon() {
  if (!std::exchange(trim_scheduled_, true))
    trim_timer_ = disk_->After(std::chrono::seconds(1), [this] { Trim(); });
}

void OutputArchive::Trim() {
  trim_scheduled_ = false;
  if (kept_.all().empty()) return;
  auto max_bytes = static_cast<std::uint64_t>(context_.settings().GetInteger("output_max_size"));
  if (const auto disk = SampleDisk(kept_.folder()))
    max_bytes = std::min(max_bytes, (disk->free + kept_.bytes()) / 10);
  kept_.Trim(context_.runtime().clock().Now() - max_age_, max_bytes);
  trim_timer_ = disk_->After(kTrimInterval, [this] { Trim(); });
}

std::shared_ptr<OutputScan> OutputArchive::BeginScan(const pb::SubscriptionMessage& subscription,
                                                     const std::string& node_id, LogRequest request,
                                                     std::deque<OutputScan::Source> present) {
  auto scan = std::make_shared<OutputScan>(context_.runtime().files(), kept_, std::move(request),
                                           std::move(present));
  disk_->Post([scan, subscription, node_id] { scan->AddKept(subscription, node_id); });
  return scan;
}

void OutputArchive::Continue(std::shared_ptr<OutputScan> scan,
                             Function<void(pb::PublishLogsMessage, bool)> done) {
  disk_->Post([scan = std::move(scan), done = std::move(done)]() mutable {
    pb::PublishLogsMessage lines = scan->Next();
    done(std::move(lines), scan->ended());
  });
}

}  // namespace swarm::agent
