// Keeps the executor's program running and answering, and makes the calls to it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "child.h"
#include "swarm/backoff.h"
#include "swarm/files.h"
#include "swarm/method.h"
#include "swarm/network.h"
#include "swarm/rpc.h"
#include "swarm_executor.pb.h"

namespace swarm::executor_external {

namespace wire = ::swarmd::executor::v1;

struct ProgramOptions {
  std::string name;  // the executor's name
  std::vector<std::string> command;
  std::vector<std::string> environment;  // "NAME=value"
  std::string folder;                    // absolute
  Duration timeout{};                    // for the program's start, and for each short call
  Duration start_timeout{};              // for Prepare and Start

  std::string socket() const { return folder + "/run/socket"; }
};

// Threading: [loop], except for options and loop. Callbacks run on the loop.
class Program : public std::enable_shared_from_this<Program> {
 public:
  Program(Runtime& runtime, Network& network, Logger log, ProgramOptions options);

  // `on_ready` gets the program's list of tasks after each launch.
  void Start(Function<void(const wire::TaskList&)> on_ready);
  // Stops the program, which is not started again.
  void Stop(Function<void()> done);
  // Restarts the program. `done` says whether the new process has answered.
  void Restart(Function<void(Status)> done);
  // Runs `fn` as soon as the first launch has succeeded or failed.
  void AfterFirstAttempt(Function<void()> fn);

  // Calls done(Result<Response>), never inside this call. The error is Unavailable if the program
  // is not running, or exits or hangs during the call. Any other error comes from a working
  // program, or says that this call has exceeded `timeout`. Error messages are safe to store.
  template <class Request, class Response, class Done>
  std::shared_ptr<PendingCall> Call(UnaryMethod<Request, Response> method, const Request& request,
                                    std::optional<Duration> timeout, Done done) {
    return Send(
        method.name(), request.SerializeAsString(), timeout,
        [method = std::string(method.name()), done = std::move(done)](
            const Result<Payload>& reply) mutable { done(Parse<Response>(method, reply)); });
  }
  // Opens a streaming call.
  Result<std::shared_ptr<ClientStream>> Open(std::string_view method);

  template <class Response>
  static Result<Response> Parse(const std::string& method, const Result<Payload>& reply) {
    if (!reply.ok()) return reply.status();
    Response response;
    if (response.ParseFromString(reply->Bytes())) return response;
    return Status(Code::kInternal, "the program's answer to " + method + " cannot be read");
  }

  // Returns OK while the program answers, and otherwise Unavailable with the reason.
  Status readiness() const;
  const std::string& reason() const { return reason_; }
  // The description is valid only while the program answers.
  const wire::Description& description() const { return description_; }
  int pid() const { return child_ ? child_->pid() : 0; }
  WallTime started_at() const { return started_at_; }
  std::uint64_t restarts() const { return launches_ > 0 ? launches_ - 1 : 0; }
  // Returns the number of the current run. Each launch of the program begins a new run.
  std::uint64_t run() const { return launches_; }
  // Returns whether the program exited or hung in that run without having been asked to stop.
  bool HasFailed(std::uint64_t run) const;
  SteadyTime now() const { return runtime_.clock().SteadyNow(); }
  const ProgramOptions& options() const { return options_; }
  const std::shared_ptr<Loop>& loop() const { return loop_; }

 private:
  enum class Phase : std::uint8_t { kIdle, kStarting, kReady, kEnding };
  using Waiters = std::vector<Function<void(Status)>>;

  void Launch();
  Status Spawn();
  void Tick();
  void Connect();
  void OnDescribed(const wire::Description& description);
  void OnListed(const wire::TaskList& tasks);
  void Probe();
  void End(std::string reason);
  void OnExit(int status);
  void OnGone();
  std::shared_ptr<PendingCall> Send(std::string_view method, std::string request,
                                    std::optional<Duration> timeout,
                                    Function<void(Result<Payload>)> done);
  template <class Request, class Response, class Done>
  void Ask(UnaryMethod<Request, Response> method, const Request& request, Done done);

  Runtime& runtime_;
  Network& network_;
  const Logger log_;
  const ProgramOptions options_;
  const std::shared_ptr<Loop> loop_;
  Function<void(const wire::TaskList&)> on_ready_;

  Phase phase_ = Phase::kIdle;
  SteadyTime phase_began_;
  std::string reason_ = "its program is starting";
  std::unique_ptr<Child> child_;
  std::shared_ptr<Channel> channel_;  // belongs to the current run
  wire::Description description_;
  WallTime started_at_;
  std::uint64_t launches_ = 0;
  std::uint64_t replaced_run_ = 0;  // the last run that Restart has ended
  Backoff backoff_{std::chrono::milliseconds(100), std::chrono::seconds(10)};
  std::unique_ptr<Timer> timer_;  // for the next Tick or Launch
  bool attempted_ = false;
  bool stopping_ = false;
  bool probing_ = false;
  SteadyTime probed_at_;

  Waiters after_first_attempt_;
  Waiters after_stop_;
  Waiters for_next_launch_;
  Waiters for_this_launch_;
  Waiters for_next_probe_;
  Waiters for_this_probe_;
};

}  // namespace swarm::executor_external
