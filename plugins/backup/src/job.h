// The context of one job: an operation on the backup repository, such as a backup or a restore. It
// has nothing to do with a service in job mode. A job runs on its own thread, so its steps are
// plain sequential code. Every wait ends when the job is cancelled or the node loses leadership.
// Threading: [blocking] unless a function says otherwise.
#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include "coverage.h"
#include "images/local_images.h"
#include "kit/caller.h"
#include "repository.h"
#include "swarm/component.h"
#include "swarm/method.h"
#include "swarm/rpc.h"

namespace swarm::backup {

// What the jobs of one leader share.
struct JobContext {
  ComponentContext& component;
  std::shared_ptr<Channel> own;  // a channel to this manager
  images::LocalImages* images;   // may be null
  std::string cluster_id;
  std::string cache_folder;
  std::string program;  // the path of swarm-backup, or empty
  std::atomic<bool> stopping = false;
  // Held by a job that writes to the repository, or has temporary volumes for a verification.
  std::mutex writing{};
  // Jobs that read backups hold this lock shared. A prune holds it exclusively, because it moves
  // the data of backups.
  std::shared_mutex reading{};
};

class Job {
 public:
  // `client` is null for a job that the leader starts by itself.
  Job(JobContext& shared, ServerStreamPtr client);

  // From now on, the job goes on if its client disconnects.
  void OutliveClient() { outlives_client_ = true; }
  bool has_lost_client() const { return client_ && client_->context()->cancelled(); }
  bool is_scheduled() const { return !client_; }
  // [any]
  void Cancel() { cancelled_ = true; }

  JobContext& shared() const { return shared_; }
  const access::Caller& caller() const { return caller_; }
  bool is_admin() const { return !caller_.restricted() || caller_.role == access::Role::kAdmin; }
  ViewPtr Read() const { return shared_.component.Read(); }
  WallTime Now() const { return shared_.component.Now(); }
  std::string NewId() { return swarm::NewId(*random_); }
  Repository Open(const api::BackupSettings& settings) const;
  // Returns a backup record with the current time as its instant.
  Backup NewBackup(Backup::Kind kind, const std::string& name) const;
  Backup NewBackup(Backup::Kind kind, const Item& item) const;

  // Fails if the job must stop: it was cancelled, its client has gone, or the leader has changed.
  Status CheckMayContinue() const;
  Status Sleep(Duration time) const;
  Status Write(TransactionFn transaction) const;
  // Selects the field of BackupStatus in which Record stores an outcome, such as `mutable_saved`.
  using AttemptsOf = api::BackupStatus::Attempts* (api::BackupStatus::*)();
  // Stores the outcome of an attempt for these items, unless the job must stop.
  Status Record(const Items& items, AttemptsOf attempts, const Result<WallTime>& outcome) const;
  Status ChangeStatus(const Item& item, std::function<void(api::BackupStatus&)> change) const;

  template <class Request, class Response>
  Result<Response> Call(UnaryMethod<Request, Response> method, Request request,
                        Channel* channel = nullptr) const {
    SWARM_ASSIGN_OR_RETURN(const Payload answer,
                           CallWith(method.path, Payload::Of(std::move(request)), channel));
    SWARM_ASSIGN_OR_RETURN(const auto response, answer.As<Response>());
    return *response;
  }
  // Opens a stream, and sends its first message. A null `channel` means this manager's own channel.
  template <class Method>
  std::shared_ptr<ClientStream> OpenStream(Method method, Method::Request first,
                                           Channel* channel = nullptr) const {
    auto stream = (channel != nullptr ? *channel : *shared_.own).Open(method.path, {});
    stream->Send(Payload::Of(std::move(first)), [](bool) {});
    return stream;
  }
  Status Send(ClientStream& stream, Payload message) const;
  // Returns the next message, or null after the last message.
  template <class Response>
  Result<std::shared_ptr<const Response>> Next(ClientStream& stream,
                                               Duration timeout = kStepTimeout) const {
    SWARM_ASSIGN_OR_RETURN(const auto message, NextPayload(stream, timeout));
    if (!message) return std::shared_ptr<const Response>();
    return message->template As<Response>();
  }
  // Reads and drops the stream's remaining messages, and returns its final status.
  Status Finish(ClientStream& stream) const;

  // These functions report to the client, except about stacks that the client cannot see.
  void Begin(const std::string& activity, std::uint64_t expected_bytes = 0,
             const std::string* stack = nullptr);
  void Advance(std::size_t bytes);
  void Report(const std::string& result, const Backup* backup = nullptr) const;
  void Warn(const std::string& warning) const;
  Status SendToClient(api::BackupProgress message) const;
  // [any]
  api::BackupProgress progress() const;

 private:
  // The timeout of each wait, so that a hanging network share does not hold up all later backups.
  static constexpr Duration kStepTimeout = std::chrono::hours(2);

  template <class T, class Start>
  T Await(Start start, Duration timeout) const;
  Result<Payload> CallWith(const std::string& method, Payload request, Channel* channel) const;
  Result<std::optional<Payload>> NextPayload(ClientStream& stream, Duration timeout) const;

  JobContext& shared_;
  const ServerStreamPtr client_;
  const access::Caller caller_;
  const std::unique_ptr<Random> random_;
  bool outlives_client_ = false;
  std::atomic<bool> cancelled_ = false;
  SteadyTime next_report_;
  mutable std::mutex mutex_;  // guards progress_
  api::BackupProgress progress_;
};

// Combines the errors of several items into one.
Status CombineFailures(const std::vector<Status>& failures);

}  // namespace swarm::backup
