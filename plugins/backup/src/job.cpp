#include "job.h"

#include <thread>
#include "base/strings.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

constexpr std::chrono::milliseconds kCancelPoll(50);

}  // namespace

Job::Job(JobContext& shared, ServerStreamPtr client)
    : shared_(shared),
      client_(std::move(client)),
      caller_(client_ ? access::CallerOf(*client_->context()) : access::Caller()),
      random_(shared.component.host().runtime().NewRandom()) {}

Repository Job::Open(const api::BackupSettings& settings) const {
  return {{settings.repository(), shared_.cache_folder, [this] { return CheckMayContinue(); },
           shared_.program},
          shared_.component.host().runtime().clock(),
          settings.generation()};
}

Backup Job::NewBackup(Backup::Kind kind, const std::string& name) const {
  Backup backup;
  backup.set_kind(kind);
  backup.set_name(name);
  backup.set_cluster_id(shared_.cluster_id);
  backup.set_instant_ms(Now().time_since_epoch() / std::chrono::milliseconds(1));
  return backup;
}

Backup Job::NewBackup(Backup::Kind kind, const Item& item) const {
  Backup backup = NewBackup(kind, item.name());
  backup.set_stack(item.copy.stack());
  backup.set_node_id(item.copy.node_id());
  backup.set_hostname(item.copy.hostname());
  backup.set_only_copy(item.only_copy);
  backup.set_keep(item.keep.Text());
  backup.mutable_schedules()->Assign(item.schedules.begin(), item.schedules.end());
  backup.set_by_deployer(!is_admin());
  backup.set_of_machine(item.is_of_machine());
  backup.set_released_ms(LastReleaseMs(*Read(), item.copy.stack()));
  return backup;
}

Status Job::CheckMayContinue() const {
  if (shared_.stopping) return {Code::kAborted, "the leader has changed\nhint: repeat the command"};
  if (cancelled_) return {Code::kCancelled, "the job was cancelled by `swarmctl backup cancel`"};
  return has_lost_client() && !outlives_client_
             ? Status(Code::kCancelled, "the client has disconnected")
             : Status();
}

Status Job::Sleep(Duration time) const {
  for (; time > Duration::zero() && CheckMayContinue().ok(); time -= kCancelPoll)
    std::this_thread::sleep_for(kCancelPoll);
  return CheckMayContinue();
}

template <class T, class Start>
T Job::Await(Start start, Duration timeout) const {
  const auto promise = std::make_shared<std::promise<T>>();
  std::future<T> future = promise->get_future();
  SWARM_RETURN_IF_ERROR(CheckMayContinue());
  start([promise](T value) { promise->set_value(std::move(value)); });
  for (Duration waited{}; future.wait_for(kCancelPoll) != std::future_status::ready;
       waited += kCancelPoll) {
    SWARM_RETURN_IF_ERROR(CheckMayContinue());
    if (waited > timeout)
      return Status(
          Code::kDeadlineExceeded,
          "there was no answer for " + std::to_string(waited / std::chrono::seconds(1)) + " s");
  }
  return future.get();
}

Status Job::Write(TransactionFn transaction) const {
  const auto start = [&](const auto& done) {
    shared_.component.loop().Post([&component = shared_.component, write = std::move(transaction),
                                   done]() mutable { component.Update(std::move(write), done); });
  };
  return Await<Status>(start, kStepTimeout);
}

Status Job::Record(const Items& items, AttemptsOf attempts, const Result<WallTime>& outcome) const {
  const auto note = [attempts, outcome, now = Now()](api::BackupStatus& status) {
    api::BackupStatus::Attempts& changed = *(status.*attempts)();
    changed.clear_failed_at();
    changed.set_error(outcome.status().message());
    outcome.ok() ? SetTimestamp(*outcome, changed.mutable_good_at())
                 : SetTimestamp(now, changed.mutable_failed_at());
  };
  for (const Item& item : items) SWARM_RETURN_IF_ERROR(ChangeStatus(item, note));
  return Status::Ok();
}

Status Job::ChangeStatus(const Item& item, std::function<void(api::BackupStatus&)> change) const {
  return Write([item, change = std::move(change)](Transaction& tx) {
    const std::string& node = item.copy.node_id();
    api::BackupStatus status = StatusOf(tx, item.name(), node);
    change(status);
    if (!node.empty())
      SWARM_RETURN_IF_ERROR(
          kStatuses.Remove(tx, StatusKey(item.name(), item.only_copy ? node : "")));
    return kStatuses.Put(tx, StatusKey(item.name(), item.only_copy ? "" : node), status);
  });
}

Result<Payload> Job::CallWith(const std::string& method, Payload request, Channel* channel) const {
  Channel& used = channel != nullptr ? *channel : *shared_.own;
  return Await<Result<Payload>>(
      [&](const auto& done) { used.Call(method, {}, std::move(request), done); }, kStepTimeout);
}

Status Job::Send(ClientStream& stream, Payload message) const {
  const auto start = [&](const auto& done) { stream.Send(std::move(message), done); };
  SWARM_ASSIGN_OR_RETURN(const bool sent, Await<Result<bool>>(start, kStepTimeout));
  if (sent) return Status::Ok();
  SWARM_RETURN_IF_ERROR(Finish(stream));
  return {Code::kInternal, "a call finished before all of its input was sent"};
}

Result<std::optional<Payload>> Job::NextPayload(ClientStream& stream, Duration timeout) const {
  return Await<Result<std::optional<Payload>>>([&](const auto& done) { stream.Read(done); },
                                               timeout);
}

Status Job::Finish(ClientStream& stream) const {
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto message, NextPayload(stream, kStepTimeout));
    if (!message) return Status::Ok();
  }
}

void Job::Begin(const std::string& activity, std::uint64_t expected_bytes,
                const std::string* stack) {
  {
    const std::scoped_lock lock(mutex_);
    if (progress_.activity() == activity && progress_.done_bytes() == 0) return;
    progress_.set_activity(stack == nullptr || caller_.Sees(*stack) ? activity
                                                                    : "working on a shared volume");
    progress_.set_expected_bytes(expected_bytes);
    progress_.clear_done_bytes();
  }
  next_report_ = {};
  Advance(0);
}

void Job::Advance(std::size_t bytes) {
  {
    const std::scoped_lock lock(mutex_);
    progress_.set_done_bytes(progress_.done_bytes() + bytes);
  }
  const SteadyTime now = shared_.component.SteadyNow();
  if (!client_ || now < next_report_) return;
  next_report_ = now + std::chrono::milliseconds(500);
  // Do not wait for the send: a client that does not read must not hold up other backups.
  client_->Send(Payload::Of(progress()), [](bool) {});
}

void Job::Report(const std::string& result, const Backup* backup) const {
  shared_.component.logger().Info(result);
  api::BackupProgress message;
  message.set_result(result);
  if (backup != nullptr) *message.mutable_backup() = *backup;
  if (client_ && (backup == nullptr || caller_.Sees(backup->stack())))
    client_->Send(Payload::Of(std::move(message)), [](bool) {});
}

void Job::Warn(const std::string& warning) const {
  if (!client_ || has_lost_client()) return shared_.component.logger().Warn(warning);
  api::BackupProgress message;
  message.set_warning(warning);
  client_->Send(Payload::Of(std::move(message)), [](bool) {});
}

Status Job::SendToClient(api::BackupProgress message) const {
  return Await<Result<bool>>(
             [&](const auto& done) { client_->Send(Payload::Of(std::move(message)), done); },
             std::chrono::minutes(10))
      .status();
}

api::BackupProgress Job::progress() const {
  const std::scoped_lock lock(mutex_);
  return progress_;
}

Status CombineFailures(const std::vector<Status>& failures) {
  if (failures.size() < 2) return failures.empty() ? Status() : failures.front();
  return {failures.front().code(), failures.front().message() +
                                       "\n`swarmctl backup ls` shows all " +
                                       std::to_string(failures.size()) + " failures"};
}

}  // namespace swarm::backup
