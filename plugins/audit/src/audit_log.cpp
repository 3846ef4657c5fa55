#include "audit_log.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "lines.h"
#include "shares.h"
#include "swarm/times.h"

namespace swarm::audit {
namespace {

using namespace std::chrono_literals;

constexpr const char* kSeriesNames[] = {"changes", "refusals"};
// Under load, the entries within this time share one write and one thread switch.
constexpr Duration kBatchTime = 20ms;
constexpr Duration kLossLineInterval = 1s;
constexpr std::size_t kMostQueuedBytes = std::size_t{64} << 20;
constexpr std::size_t kLargestReservedEntry = std::size_t{1} << 20;
constexpr std::size_t kMostReserves = 10'000;
constexpr int kMostSearches = 32;
// Reads of the join tokens are recorded at most this often, because Docker's clients read the
// cluster object all the time.
constexpr Duration kTokenReadInterval = 1h;
constexpr std::size_t kMostTokenReaders = 1000;

bool HasSucceeded(const AuditLog::Entry& entry) {
  if (const auto* call = std::get_if<FinishedCall>(&entry)) return call->status.ok();
  const auto* record = std::get_if<api::AuditRecord>(&entry);
  return record != nullptr ? record->outcome() == kOk
                           : std::get<AutomaticChange>(entry).refusal.ok();
}

// Estimates the entry's size in memory. An answer is assumed to be as large as its request.
std::size_t BytesOf(const AuditLog::Entry& entry) {
  const auto* call = std::get_if<FinishedCall>(&entry);
  return 1024 + (call != nullptr ? 2 * call->request.ByteSize() : 0);
}

std::string ShareOfEntry(const AuditLog::Entry& entry) {
  if (const auto* record = std::get_if<api::AuditRecord>(&entry)) {
    return ShareOf(record->user_kind(), record->user());
  }
  const auto* call = std::get_if<FinishedCall>(&entry);
  if (call == nullptr) return ShareOf("automation", std::get<AutomaticChange>(entry).plugin);
  const std::string text = call->caller.Text();
  return ShareOf(text.substr(0, text.find(':')), call->caller.name);
}

std::optional<api::AuditRecord> RecordOfEntry(const AuditLog::Entry& entry) {
  if (const auto* call = std::get_if<FinishedCall>(&entry)) return RecordOf(*call);
  if (const auto* change = std::get_if<AutomaticChange>(&entry)) return RecordOf(*change);
  return std::get<api::AuditRecord>(entry);
}

}  // namespace

bool TokenBucket::Take(SteadyTime now) {
  const std::chrono::duration<double> passed = now - std::min(now, std::exchange(last_, now));
  tokens_ = std::min(burst_, tokens_ + passed.count() * per_second_);
  if (tokens_ < 1) return false;
  tokens_ -= 1;
  return true;
}

AuditLog::AuditLog(Runtime& runtime, Logger logger, Metrics& metrics, Options options)
    : runtime_(runtime),
      logger_(std::move(logger)),
      options_(std::move(options)),
      written_(
          metrics.GetCounter({"swarm_audit_records_total", "Records in this node's audit log"})),
      lost_(metrics.GetCounter(
          {"swarm_audit_lost_records_total", "Records that the audit log could not take"})),
      disk_(runtime.NewLoop("audit", LoopKind::kBlocking)),
      background_(runtime.NewLoop("audit-search", LoopKind::kBlocking)),
      outputs_{Output{{runtime.files(), options_.folder, kSeriesNames[kSucceeded],
                       options_.max_bytes / 4 * 3}},
               Output{{runtime.files(), options_.folder, kSeriesNames[kRejected],
                       options_.max_bytes / 4}}} {}

AuditLog::~AuditLog() { Stop(); }

void AuditLog::Add(Entry entry) {
  const Series series = HasSucceeded(entry) ? kSucceeded : kRejected;
  const std::size_t bytes = BytesOf(entry);
  const Clock& clock = runtime_.clock();
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    Queue& queue = queues_[series];
    const bool full = queue.bytes + bytes > kMostQueuedBytes;
    const bool fits = !full && (series == kSucceeded || rejections_.Take(clock.SteadyNow()));
    // Each caller also has a small allowance of its own, so that its entries are kept while another
    // caller exhausts the common limits.
    const bool reserved = (full || series == kRejected) && TakeReserve(entry) &&
                          bytes <= kLargestReservedEntry && queue.bytes < 2 * kMostQueuedBytes;
    if (!fits && !reserved) {
      ++queue.lost;
    } else {
      queue.bytes += bytes;
      queue.entries.push_back({clock.Now(), std::move(entry)});
    }
    if (std::exchange(writer_awake_, true)) return;
  }
  disk_->Post([this] { WriteAndPause(); });
}

bool AuditLog::TakeReserve(const Entry& entry) {
  constexpr double kPerSecond = 1;
  constexpr double kBurst = 20;
  if (reserves_.size() >= kMostReserves) reserves_.clear();
  TokenBucket& own = reserves_.try_emplace(ShareOfEntry(entry), kPerSecond, kBurst).first->second;
  return own.Take(runtime_.clock().SteadyNow());
}

void AuditLog::WriteAndPause() {
  Duration pause = kBatchTime;
  if (!WriteQueued(false)) {
    const std::lock_guard lock(mutex_);
    writer_awake_ = std::ranges::any_of(
        queues_, [](const Queue& queue) { return !queue.entries.empty() || queue.lost > 0; });
    const bool has_unreported_loss = outputs_[kSucceeded].lost > 0 || outputs_[kRejected].lost > 0;
    if (!writer_awake_ && !has_unreported_loss) return;
    if (!writer_awake_) pause = kLossLineInterval;
  }
  pause_ = disk_->After(pause, [this] { WriteAndPause(); });
}

bool AuditLog::WriteQueued(bool all_losses) {
  std::array<Queue, kSeriesCount> taken;
  {
    const std::lock_guard lock(mutex_);
    taken.swap(queues_);
  }
  bool any = false;
  for (const Series series : {kSucceeded, kRejected}) {
    any |= !taken[series].entries.empty() || taken[series].lost > 0;
    outputs_[series].lost += taken[series].lost;
    lost_->Add(taken[series].lost);
    WriteSeries(outputs_[series], taken[series].entries, all_losses);
  }
  if (!taken[kSucceeded].entries.empty() && options_.on_changes) options_.on_changes();
  return any;
}

void AuditLog::Append(api::AuditRecord& record, WallTime time, std::string* lines) const {
  SetTimestamp(time, record.mutable_time());
  record.set_node(options_.node);
  AppendLine(record, lines);
}

void AuditLog::AppendLossLine(const Output& output, std::string* lines) const {
  api::AuditRecord loss;
  loss.set_method("RecordsLost");
  loss.set_outcome(kLost);
  loss.set_message(std::to_string(output.lost) + " records of " +
                   kSeriesNames[&output - outputs_.data()] +
                   " are missing: they arrived too fast, or could not be written to disk");
  Append(loss, runtime_.clock().Now(), lines);
}

void AuditLog::WriteSeries(Output& output, const std::vector<Queued>& entries, bool all_losses) {
  std::string lines;
  for (const Queued& queued : entries) {
    std::optional<api::AuditRecord> record = RecordOfEntry(queued.entry);
    const auto* call = std::get_if<FinishedCall>(&queued.entry);
    if (!record || (call != nullptr && IsRepeatedTokenRead(*call))) continue;
    Append(*record, queued.time, &lines);
    if (record->outcome() == kOk) LogLine(*record);
  }
  const auto count = static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
  const SteadyTime now = runtime_.clock().SteadyNow();
  const bool reports_loss = output.lost > 0 && (all_losses || now >= output.next_loss_line);
  if (reports_loss) {
    output.next_loss_line = now + kLossLineInterval;
    AppendLossLine(output, &lines);
  }
  if (lines.empty()) return;

  std::string_view rest = lines;
  const Status status = output.files.Append(&rest);
  if (status.ok()) {
    output.failing.reset();
  } else if (!output.failing) {
    output.failing = logger_.Raise(
        "the audit log cannot be written; calls are still served, but their records are lost",
        {{"error", status.message()}}, LogLevel::kError);
  }
  // Count the unwritten records. The line that reports earlier losses is no record. It comes last,
  // so it is unwritten whenever any line is.
  const auto left = static_cast<std::uint64_t>(std::ranges::count(rest, '\n'));
  const std::uint64_t unwritten = left - (reports_loss && left > 0 ? 1 : 0);
  output.lost = (reports_loss && status.ok() ? 0 : output.lost) + unwritten;
  lost_->Add(unwritten);
  written_->Add(count - unwritten);
}

bool AuditLog::IsRepeatedTokenRead(const FinishedCall& call) {
  if (!call.status.ok() || call.rule == nullptr || !ReadsTokens(*call.rule)) return false;
  if (token_readers_.size() >= kMostTokenReaders) token_readers_.clear();
  const std::string& address = call.caller.address;
  const SteadyTime now = runtime_.clock().SteadyNow();
  const auto [reader, fresh] = token_readers_.try_emplace(
      call.caller.Text() + " " + address.substr(0, address.rfind(':')), now);
  if (!fresh && now - reader->second < kTokenReadInterval) return true;
  reader->second = now;
  return false;
}

void AuditLog::LogLine(const api::AuditRecord& record) {
  constexpr std::size_t kLongestField = 128;
  if (!log_lines_.Take(runtime_.clock().SteadyNow())) {
    ++skipped_log_lines_;
    return;
  }
  std::vector<LogField> fields;
  const auto add = [&fields](const char* key, const std::string& value) {
    if (!value.empty()) fields.push_back({key, value.substr(0, kLongestField)});
  };
  add("method", record.method());
  add("kind", record.kind());
  add("name", record.name());
  add("id", record.id());
  add("user", record.user_kind() + (record.user().empty() ? "" : ":") + record.user());
  add("from", record.from());
  if (skipped_log_lines_ > 0)
    add("lines_left_out", std::to_string(std::exchange(skipped_log_lines_, 0)));
  logger_.Info("recorded in the audit log", std::move(fields));
}

void AuditLog::Search(api::ListRecordsRequest request, Found done) {
  bool busy = false;
  {
    const std::lock_guard lock(mutex_);
    busy = searches_ >= kMostSearches;
    if (!busy) ++searches_;
  }
  if (busy) {
    return done(Status(Code::kResourceExhausted,
                       "too many searches of the audit log are under way; try again later"));
  }
  disk_->Post([this, request = std::move(request), done = std::move(done)]() mutable {
    WriteQueued(true);
    // If the disk is still full, the lines that report the loss are unwritten too.
    UnwrittenLines unwritten;
    for (const Series series : {kSucceeded, kRejected}) {
      if (outputs_[series].lost > 0) AppendLossLine(outputs_[series], &unwritten[series]);
    }
    background_->Post([this, request = std::move(request), unwritten = std::move(unwritten),
                       done = std::move(done)]() mutable {
      auto found = ReadMatching(request, unwritten);
      {
        const std::lock_guard lock(mutex_);
        --searches_;
      }
      done(std::move(found));
    });
  });
}

Result<std::vector<api::AuditRecord>> AuditLog::ReadMatching(const api::ListRecordsRequest& request,
                                                             const UnwrittenLines& unwritten) {
  const LineFilter filter(request);
  std::vector<api::AuditRecord> out;
  for (const Series series : {kSucceeded, kRejected}) {
    if (series == kSucceeded ? request.refused() : request.changes()) continue;
    const std::size_t enough = out.size() + request.limit();
    const auto take = [&](std::string_view line) {
      if (auto record = filter.Read(line)) out.push_back(*std::move(record));
      return out.size() < enough;
    };
    if (!unwritten[series].empty()) take(unwritten[series]);
    SWARM_RETURN_IF_ERROR(
        ReadBackwards(runtime_.files(), options_.folder, kSeriesNames[series], take));
  }
  return out;
}

void AuditLog::Stop() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(stopped_, true)) return;
  }
  disk_->Stop();
  background_->Stop();
  pause_.reset();
  WriteQueued(true);
  for (Output& output : outputs_) (void)output.files.Sync();
}

}  // namespace swarm::audit
