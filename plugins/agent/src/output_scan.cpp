#include "output_scan.h"

#include <algorithm>

#include "kit/caller.h"

namespace swarm::agent {
namespace {

constexpr std::size_t kScanPiece = std::size_t{128} << 10;
constexpr int kPiecesPerStep = 64;
// A task that was removed while running may have logged for this long before it was killed.
constexpr Duration kRemovalTime = std::chrono::minutes(1);
// Limits the removed tasks in a tail, because a crash loop leaves thousands of them.
constexpr int kMaxRemovedTasksInTail = 5;

void AddScanError(const pb::LogContext& context, const Status& error, pb::PublishLogsMessage* out) {
  AddLogLine(context, {0, true, "swarmd: " + error.message() + "\n"}, out);
}

}  // namespace

void OutputScan::AddKept(const pb::SubscriptionMessage& subscription, const std::string& node_id) {
  const auto allowed = task_output::Attached<task_output::KeptOutputAccess>(subscription);
  const auto query = task_output::Attached<task_output::LogQuery>(subscription.options());
  if (!allowed || !query) return;
  access::Caller caller;
  caller.stacks.assign(allowed->stacks().begin(), allowed->stacks().end());
  std::vector<const KeptOutput*> found;
  for (const auto& [id, task] : kept_.all()) {
    const bool selected =
        std::ranges::count(subscription.selector().service_ids(), task.service_id()) > 0 ||
        std::ranges::count(query->service_names(), task.service_name()) > 0;
    if (selected && caller.Sees(task.stack()) &&
        task.ended_at() + kRemovalTime.count() >= request_.since)
      found.push_back(&task);
  }
  std::ranges::sort(found, std::greater(), &KeptOutput::ended_at);
  std::map<std::string, int> counts;
  for (const KeptOutput* task : found) {
    if (request_.tail < 0 && ++counts[task->service_name()] > kMaxRemovedTasksInTail) continue;
    pb::LogContext& context = sources_.emplace_front().context;
    context.set_service_id(task->service_id());
    context.set_node_id(node_id);
    context.set_task_id(task->task_id());
    task_output::RemovedTask removed;
    removed.set_name(task->service_name() +
                     (task->slot() > 0 ? "." + std::to_string(task->slot()) : ""));
    task_output::Attach(removed, &context);
  }
}

bool OutputScan::OpenNextFile(pb::PublishLogsMessage* out) {
  // The task may have been removed since the scan began. Its logs are then among the retained logs.
  const std::string& id = sources_.front().context.task_id();
  const std::string folder = kept_.all().contains(id) ? kept_.PathOf(id) : sources_.front().folder;
  const std::vector<std::uint64_t> numbers = task_output::ListLogFiles(files_, folder);
  if (last_file_ == 0 && !numbers.empty()) {
    last_file_ = numbers.back();
    if (request_.tail < 0)
      position_ = task_output::FindTail(files_, folder, numbers,
                                        static_cast<std::uint64_t>(-(request_.tail + 1)));
  }
  for (const std::uint64_t number : numbers) {
    if (number < position_.number || number > last_file_) continue;
    auto opened = files_.Open(task_output::LogFilePath(folder, number), {});
    // Log rotation may have removed the file since it was listed.
    if (!opened.ok() && opened.status().code() != Code::kNotFound)
      AddScanError(sources_.front().context, opened.status(), out);
    if (!opened.ok()) continue;
    if (number != position_.number) position_ = {number, 0};
    file_ = *std::move(opened);
    return true;
  }
  return false;
}

pb::PublishLogsMessage OutputScan::Next() {
  pb::PublishLogsMessage out;
  for (int i = 0; i < kPiecesPerStep && !ended() && out.ByteSizeLong() < kScanPiece; ++i) {
    if (!file_ && !OpenNextFile(&out)) {
      EndSource();
      continue;
    }
    const auto read = file_->Read(position_.offset, kScanPiece);
    if (!read.ok()) {
      AddScanError(sources_.front().context, read.status(), &out);
      EndSource();
      continue;
    }
    const std::string_view records(read->data(), read->rfind('\n') + 1);
    // A piece without a newline is damaged, as with the zeros after a power cut.
    position_.offset += records.empty() ? read->size() : records.size();
    if (!AddLines(records, &out)) {
      EndSource();
    } else if (read->size() < kScanPiece) {
      file_.reset();
      position_ = {position_.number + 1, 0};
    }
  }
  return out;
}

bool OutputScan::AddLines(std::string_view records, pb::PublishLogsMessage* out) const {
  if (records.empty()) return true;
  const auto last =
      task_output::ParseLogRecord(records.substr(records.rfind('\n', records.size() - 2) + 1));
  if (last && last->unix_nanos < request_.since) return true;
  while (!(records = request_.filter.SkipMismatches(records)).empty()) {
    const std::size_t end = records.find('\n');
    auto line = task_output::ParseLogRecord(records.substr(0, end));
    records.remove_prefix(end + 1);
    if (line && line->unix_nanos >= request_.since && request_.Wants(*line))
      AddLogLine(sources_.front().context, *std::move(line), out);
  }
  return !last || !request_.filter.IsTooLate(last->unix_nanos);
}

void OutputScan::EndSource() {
  sources_.pop_front();
  file_.reset();
  position_ = {};
  last_file_ = 0;
}

}  // namespace swarm::agent
