#include "pipeline.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "swarm/store_errors.h"
#include "swarm/times.h"

namespace swarm::store {
namespace {

// Where SwarmKit cuts batches.
constexpr std::size_t kBatchChanges = 200;
constexpr std::size_t kBatchBytes = kMaxEntryBytes / 4 * 3;
// Steps that change nothing must not hold the loop for ever either.
constexpr std::size_t kBatchSteps = 2000;
// Every update waits for the part that is being made, and on a slow machine 200 changes take long.
constexpr Duration kBatchTime = std::chrono::milliseconds(5);
constexpr std::size_t kStepsBetweenClocks = 50;

}  // namespace

Status Pipeline::LostLeader() {
  return {Code::kUnavailable, std::string(store_errors::kLostLeader)};
}

Pipeline::Pipeline(Consensus& consensus, const Clock& clock, Logger logger, Watchers& watchers,
                   PipelineLimits limits, Function<void()> wake, Metrics& metrics)
    : consensus_(consensus),
      clock_(clock),
      logger_(std::move(logger)),
      watchers_(watchers),
      limits_(limits),
      wake_(std::move(wake)),
      committed_(Root::Empty()),
      proposed_(committed_),
      numbers_(metrics.shown() ? std::make_unique<Numbers>(metrics) : nullptr) {}

SteadyTime Pipeline::TimeForNumbers() const { return numbers_ ? clock_.SteadyNow() : SteadyTime(); }

void Pipeline::Done(const JobPtr& job, Result<Index> outcome) {
  if (!job->done) return;
  if (outcome.ok() && job->skipped) outcome = store_errors::Make(store_errors::kTooLarge);
  UpdateDone done = std::exchange(job->done, nullptr);
  done(std::move(outcome));
}

void Pipeline::Add(JobPtr job) {
  waiting_.push_back(std::move(job));
  // While a write is under way whatever else has come meanwhile joins the next one.
  if (flights_.empty()) return Pump();
  if (!std::exchange(pump_due_, true)) wake_();
}

bool Pipeline::HasRoom() const {
  return flights_.size() < limits_.entries && bytes_in_flight_ < limits_.bytes;
}

// New work and the batches that have begun take turns, so an update waits for one part, however
// many batches there are.
std::deque<JobPtr>& Pipeline::NextQueue() {
  return waiting_.empty() || (begun_is_next_ && !begun_.empty()) ? begun_ : waiting_;
}

void Pipeline::OnWake() {
  pump_due_ = false;
  Pump();
}

void Pipeline::Pump() {
  // With several calls on their way, whatever else comes to the loop would wait for a part of each.
  if (pump_due_) return;
  std::optional<Run> run;
  while (!NextQueue().empty() && HasRoom()) {
    std::deque<JobPtr>& queue = NextQueue();
    const JobPtr job = queue.front();
    const bool answered = !job->done || job->failed;
    const bool refused = leader_ != job->epoch;
    // The old epoch's last proposals are still under way: the next one's base is not known yet.
    if (!answered && !refused && !epoch_ && !flights_.empty()) break;
    queue.pop_front();
    if (&queue == &begun_) begun_is_next_ = false;
    if (answered) continue;
    if (refused) {
      Done(job, LostLeader());
    } else if (Status status = OpenEpoch(); !status.ok()) {
      Done(job, std::move(status));
    } else {
      // What waits for the disk does not also wait for the many changes of a batch.
      if (run && job->step && !run->changes.empty()) {
        EndRun(*run);
        run.reset();
      }
      if (!run) run.emplace(BeginRun());
      if (job->fn) {
        RunUpdate(job, *run);
      } else if (RunBatchPart(job, *run)) {
        // Others get their turn between the parts.
        begun_is_next_ = &queue == &waiting_ && !begun_.empty();
        begun_.push_back(job);
        pump_due_ = true;
        wake_();
        break;
      }
    }
  }
  if (run) EndRun(*run);
  if (numbers_) numbers_->SetQueue(waiting_.size() + begun_.size(), flights_.size());
}

Status Pipeline::OpenEpoch() {
  if (epoch_) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(epoch_, consensus_.OpenEpoch(*leader_));
  sequence_ = Sequence(0);
  ResetProposed();
  return Status::Ok();
}

Pipeline::Run Pipeline::BeginRun() { return {Draft(proposed_, ++edits_), {}, TimeForNumbers()}; }

void Pipeline::EndRun(Run& run) {
  if (run.changes.empty()) return;
  proposed_ = run.draft.Take();
  flights_.back().next = proposed_;
  const ProposalEpoch epoch = *epoch_;
  std::uint64_t sequence = sequence_.value() - run.changes.size();
  for (std::string& changes : run.changes) {
    consensus_.Propose(epoch, Sequence(++sequence), std::move(changes));
  }
}

StoreTransaction Pipeline::Begin(Run& run) const {
  Stamp stamp;
  stamp.version = std::max(consensus_.CommitIndex().value(), next_version_);
  stamp.now = ToTaskTime(clock_.Now());
  return StoreTransaction(run.draft, stamp);
}

void Pipeline::RunUpdate(const JobPtr& job, Run& run) {
  StoreTransaction tx = Begin(run);
  Status status = job->fn(tx);
  if (status.ok() && !tx.events().empty()) {
    return Launch(job, tx, run, EncodeChanges(tx.events(), task_writer_), /*last_part=*/true);
  }
  tx.RollBack();
  Answer(job, std::move(status));
}

bool Pipeline::RunBatchPart(const JobPtr& job, Run& run) {
  StoreTransaction tx = Begin(run);
  std::string changes;
  bool more = true;
  std::vector<Event> overflow;  // of a step that did not fit into this part
  const SteadyTime end = clock_.SteadyNow() + kBatchTime;
  for (std::size_t steps = 0; more && steps < kBatchSteps && tx.events().size() < kBatchChanges &&
                              changes.size() < kBatchBytes;
       ++steps) {
    // Nodes that fail together must be down together, or they would get each other's tasks.
    const bool among_nodes = !tx.events().empty() && tx.events().back().table == Table::kNode;
    if (steps > 0 && steps % kStepsBetweenClocks == 0 && !among_nodes && clock_.SteadyNow() > end)
      break;
    const std::size_t events_before = tx.events().size();
    const std::size_t bytes_before = changes.size();
    Result<bool> step = job->step(tx);
    if (!step.ok()) {
      tx.RollBack();
      Answer(job, step.status());
      return false;
    }
    more = *step;
    for (std::size_t i = events_before; i < tx.events().size(); ++i) {
      AppendChange(tx.events()[i], task_writer_, changes);
    }
    if (changes.size() <= kMaxEntryBytes) continue;
    // A step cannot run twice, so its changes move to a part of their own.
    overflow = tx.RollBack(events_before);
    if (const std::size_t bytes = changes.size() - bytes_before; bytes > kMaxEntryBytes) {
      SkipStep(*job, overflow.back(), bytes);
      overflow.clear();
    }
    changes.resize(bytes_before);
    break;
  }
  if (!changes.empty()) {
    Launch(job, tx, run, std::move(changes), !more && overflow.empty());
  } else if (!more) {
    Answer(job, Status::Ok());
  }
  if (!overflow.empty()) {
    StoreTransaction next = Begin(run);
    next.Redo(overflow);
    Launch(job, next, run, EncodeChanges(next.events(), task_writer_), !more);
  }
  return more && !job->failed;
}

void Pipeline::SkipStep(Job& job, const Event& change, std::size_t bytes) const {
  // One line for each batch is enough: its tasks are mostly of one service.
  if (std::exchange(job.skipped, true)) return;
  const ObjectPtr object = change.task ? ToObject(change.task) : ToObject(change.object);
  logger_.Warn(
      "a change is too large for the log and is left out; remove the object or its service",
      {{"kind", std::string(TableName(change.table))},
       {"id", std::string(IdOf(change.table, object.get()))},
       {"bytes", std::to_string(bytes)},
       {"limit", std::to_string(kMaxEntryBytes)}});
}

void Pipeline::Launch(const JobPtr& job, StoreTransaction& tx, Run& run, std::string changes,
                      bool last_part) {
  if (changes.size() > kMaxEntryBytes) {
    tx.RollBack();
    job->failed = job->step != nullptr;
    return Answer(job, store_errors::Make(store_errors::kTooLarge));
  }
  sequence_ = sequence_.Next();
  next_version_ = tx.version() + 1;
  bytes_in_flight_ += changes.size();
  Flight& flight = flights_.emplace_back();
  flight.epoch = *epoch_;
  flight.sequence = sequence_;
  flight.version = tx.version();
  flight.bytes = changes.size();
  flight.events = tx.TakeEvents();
  flight.job = job;
  flight.last_part = last_part;
  flight.begun = run.begun;
  ++stats_.proposed;
  stats_.most_in_flight = std::max<std::uint64_t>(stats_.most_in_flight, flights_.size());
  run.changes.push_back(std::move(changes));
}

void Pipeline::Answer(const JobPtr& job, Status status) {
  if (!flights_.empty()) {
    flights_.back().replies.push_back({job, std::move(status)});
  } else if (status.ok()) {
    Done(job, committed_.index);
  } else {
    Done(job, std::move(status));
  }
}

}  // namespace swarm::store
