#include "program.h"

#include <sys/wait.h>

#include <csignal>

#include "base/status_text.h"
#include "base/strings.h"
#include "gotext/gotext.h"
#include "swarm/bind.h"
#include "swarm_executor.calls.h"

namespace swarm::executor_external {
namespace {

constexpr std::uint32_t kProtocol = 1;
constexpr std::size_t kLargestAnswer = std::size_t{4} << 20;
constexpr std::size_t kLongestError = 1000;
constexpr std::size_t kLongestQuote = 200;
constexpr Duration kProbeInterval = std::chrono::seconds(2);
constexpr Duration kTimeToExit = std::chrono::seconds(2);
// After this long without a failure, the restart backoff is reset.
constexpr Duration kStableAfter = std::chrono::seconds(10);

void Notify(std::vector<Function<void(Status)>>* waiters, const Status& status) {
  for (auto& waiter : std::exchange(*waiters, {})) waiter(status);
}

std::string PathOf(std::string_view method) {
  return std::string(wire::Executor::kPathPrefix).append(method);
}

std::string NoAnswer(const std::string& method, const Status& error, Duration timeout) {
  if (error.code() == Code::kDeadlineExceeded) {
    return "its program did not answer " + method + " within " + gotext::FormatDuration(timeout);
  }
  return "its program failed at " + method + ": " +
         base::StatusText(error.ToString(), kLongestQuote);
}

wire::DescribeRequest MakeDescribeRequest() {
  wire::DescribeRequest request;
  request.set_protocol(kProtocol);
  return request;
}

}  // namespace

Program::Program(Runtime& runtime, Network& network, Logger log, ProgramOptions options)
    : runtime_(runtime),
      network_(network),
      log_(std::move(log)),
      options_(std::move(options)),
      loop_(runtime.NewLoop("executor-external", LoopKind::kBlocking)) {}

void Program::Start(Function<void(const wire::TaskList&)> on_ready) {
  on_ready_ = std::move(on_ready);
  if (!stopping_) Launch();
}

void Program::Stop(Function<void()> done) {
  stopping_ = true;
  after_stop_.emplace_back([done = std::move(done)](const Status&) mutable { done(); });
  if (child_) return End("the node is stopping");
  reason_ = "the node is stopping";
  OnGone();
}

void Program::Restart(Function<void(Status)> done) {
  if (stopping_) return done(readiness());
  // Callers that waited for the present launch now wait for the next launch.
  for (auto& earlier : std::exchange(for_this_launch_, {})) {
    for_next_launch_.push_back(std::move(earlier));
  }
  for_next_launch_.push_back(std::move(done));
  backoff_.Reset();
  if (phase_ == Phase::kReady) replaced_run_ = launches_;
  if (child_) return End("its program is being replaced");
  if (launches_ > 0) Launch();
}

void Program::AfterFirstAttempt(Function<void()> fn) {
  if (attempted_) return fn();
  after_first_attempt_.emplace_back([fn = std::move(fn)](const Status&) mutable { fn(); });
}

Status Program::readiness() const {
  if (phase_ == Phase::kReady) return Status::Ok();
  return {Code::kUnavailable, "executor " + options_.name + ": " + reason_};
}

bool Program::HasFailed(std::uint64_t run) const {
  return (run != launches_ || phase_ != Phase::kReady) && run != replaced_run_ && !stopping_;
}

void Program::Launch() {
  ++launches_;
  for_this_launch_ = std::exchange(for_next_launch_, {});
  if (const Status spawned = Spawn(); !spawned.ok()) {
    reason_ = spawned.message();
    return OnGone();
  }
  phase_ = Phase::kStarting;
  phase_began_ = now();
  started_at_ = runtime_.clock().Now();
  Tick();
}

Status Program::Spawn() {
  FileSystem& files = runtime_.files();
  const std::string state = options_.folder + "/state";
  // Tasks that run as other users may have to traverse the outer folder, but must not reach the
  // socket.
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(options_.folder, 0711));
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(options_.folder + "/run", 0700));
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(state, 0700));
  SWARM_RETURN_IF_ERROR(files.Remove(options_.socket()));
  std::vector<std::string> environment = options_.environment;
  environment.push_back("SWARM_EXECUTOR_SOCKET=" + options_.socket());
  environment.push_back("SWARM_EXECUTOR_STATE=" + state);
  SWARM_ASSIGN_OR_RETURN(child_, Child::Start(options_.command, std::move(environment), log_));
  return Status::Ok();
}

// Polls the program's state and output. Polling needs no thread, and it limits the work that a
// program with endless output causes.
void Program::Tick() {
  const SteadyTime present = now();
  if (const std::optional<int> status = child_->Poll(present)) return OnExit(*status);
  const Duration age = present - phase_began_;
  if (phase_ == Phase::kStarting && !channel_) {
    if (runtime_.files().Exists(options_.socket())) {
      Connect();
    } else if (age > options_.timeout) {
      End("its program did not listen on SWARM_EXECUTOR_SOCKET within " +
          gotext::FormatDuration(options_.timeout));
    }
  } else if (phase_ == Phase::kReady) {
    if (age > kStableAfter) backoff_.Reset();
    if (present - probed_at_ >= kProbeInterval) Probe();
  } else if (phase_ == Phase::kEnding && age > kTimeToExit) {
    child_->SignalGroup(SIGKILL);
    // A process that is stuck in the kernel cannot be killed, and must not block the node's stop.
    if (stopping_ && age > 2 * kTimeToExit) return OnGone();
  }
  timer_ = loop_->After(std::chrono::milliseconds(phase_ == Phase::kReady ? 100 : 20),
                        Bind(weak_from_this(), [this] { Tick(); }));
}

// Makes a call that decides whether the program works. `done` does not run once this run of the
// program has been given up.
template <class Request, class Response, class Done>
void Program::Ask(UnaryMethod<Request, Response> method, const Request& request, Done done) {
  CallOptions options;
  options.timeout = options_.timeout;
  // The socket's file exists a moment before the program listens.
  options.wait_for_ready = phase_ == Phase::kStarting;
  channel_->Call(method.path, std::move(options), Payload::FromBytes(request.SerializeAsString()),
                 Bind(std::weak_ptr(loop_), weak_from_this(),
                      [this, method = std::string(method.name()), launch = launches_,
                       done](const Result<Payload>& reply) {
                        if (launch != launches_ || !channel_) return;
                        const Result<Response> response = Parse<Response>(method, reply);
                        if (response.ok()) return done(*response);
                        End(NoAnswer(method, response.status(), options_.timeout));
                      }));
}

void Program::Connect() {
  DialOptions dial;
  dial.plaintext = true;
  dial.max_receive_bytes = kLargestAnswer;
  auto channel = network_.Dial("unix://" + options_.socket(), std::move(dial));
  if (!channel.ok()) return End(channel.status().message());
  channel_ = *std::move(channel);
  Ask(wire::Executor::kDescribe, MakeDescribeRequest(),
      [this](const wire::Description& answer) { OnDescribed(answer); });
}

void Program::OnDescribed(const wire::Description& description) {
  if (description.protocol() != kProtocol) {
    return End("its program speaks version " + std::to_string(description.protocol()) +
               " of the protocol, and this swarmd speaks version " + std::to_string(kProtocol) +
               "; set Description.protocol, or use a compatible program");
  }
  description_ = description;
  description_.set_version(base::StatusText(description.version(), kLongestQuote));
  Ask(wire::Executor::kList, wire::ListRequest(),
      [this](const wire::TaskList& tasks) { OnListed(tasks); });
}

void Program::OnListed(const wire::TaskList& tasks) {
  phase_ = Phase::kReady;
  phase_began_ = probed_at_ = now();
  attempted_ = true;
  log_.Info("The executor's program is ready", {{"pid", std::to_string(pid())},
                                                {"version", description_.version()},
                                                {"tasks", std::to_string(tasks.tasks_size())}});
  on_ready_(tasks);
  Notify(&after_first_attempt_, Status::Ok());
  Notify(&for_this_launch_, Status::Ok());
}

void Program::Probe() {
  if (std::exchange(probing_, true)) return;
  for_this_probe_ = std::exchange(for_next_probe_, {});
  Ask(wire::Executor::kDescribe, MakeDescribeRequest(), [this](const wire::Description&) {
    probing_ = false;
    probed_at_ = now();
    Notify(&for_this_probe_, Status::Ok());
    if (!for_next_probe_.empty()) Probe();
  });
}

void Program::End(std::string reason) {
  if (phase_ == Phase::kEnding) return;
  phase_ = Phase::kEnding;
  phase_began_ = now();
  reason_ = std::move(reason);
  channel_.reset();
  child_->SignalGroup(SIGTERM);
  probing_ = false;
  Notify(&for_this_probe_, readiness());
  Notify(&for_next_probe_, readiness());
}

void Program::OnExit(int status) {
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
  const bool overdue = now() - phase_began_ > kTimeToExit;
  // A crash may first show as a failed call, which makes swarmd ask the program to exit. Unless the
  // exit status fits that request, report the exit status as the reason.
  const bool exited_on_request = phase_ == Phase::kEnding && (signal == SIGTERM || status == 0 ||
                                                              code == 128 + SIGTERM || overdue);
  if (!exited_on_request) {
    std::string reason = signal != 0 ? "its program was killed by signal " + std::to_string(signal)
                                     : "its program exited with code " + std::to_string(code);
    if (!child_->last_line().empty()) {
      reason +=
          " after the line: " + base::StatusText(base::Trim(child_->last_line()), kLongestQuote);
    }
    End(reason);
    reason_ = std::move(reason);
  }
  OnGone();
}

void Program::OnGone() {
  phase_ = Phase::kIdle;
  child_.reset();
  timer_.reset();
  attempted_ = true;
  Notify(&after_first_attempt_, readiness());
  Notify(&for_this_launch_, readiness());
  if (stopping_) {
    Notify(&for_next_launch_, readiness());
    return Notify(&after_stop_, Status::Ok());
  }
  if (!for_next_launch_.empty()) return Launch();
  const Duration delay = backoff_.Next();
  log_.Warn("The executor's program will be started again",
            {{"reason", reason_}, {"delay", gotext::FormatDuration(delay)}});
  timer_ = loop_->After(delay, Bind(weak_from_this(), [this] { Launch(); }));
}

std::shared_ptr<PendingCall> Program::Send(std::string_view method, std::string request,
                                           std::optional<Duration> timeout,
                                           Function<void(Result<Payload>)> done) {
  if (phase_ != Phase::kReady) {
    loop_->Post([done = std::move(done), why = readiness()]() mutable { done(why); });
    return nullptr;
  }
  CallOptions options;
  options.timeout = timeout;
  auto answered = [this, launch = launches_,
                   done = std::move(done)](Result<Payload> reply) mutable {
    if (reply.ok()) return done(std::move(reply));
    const Status error(reply.status().code(),
                       base::StatusText(reply.status().message(), kLongestError));
    if (error.code() == Code::kNotFound || error.code() == Code::kUnimplemented) return done(error);
    if (phase_ != Phase::kReady) return done(readiness());
    if (launch != launches_ || error.code() == Code::kCancelled) {
      return done(Status(Code::kUnavailable, "executor " + options_.name + ": a call was cut off"));
    }
    // A broken connection shows as one of several codes. So an error counts against a task only if
    // the program still answers afterwards.
    for_next_probe_.emplace_back([error, done = std::move(done)](const Status& alive) mutable {
      done(alive.ok() ? error : alive);
    });
    Probe();
  };
  return channel_->Call(PathOf(method), std::move(options), Payload::FromBytes(std::move(request)),
                        Bind(std::weak_ptr(loop_), weak_from_this(), std::move(answered)));
}

Result<std::shared_ptr<ClientStream>> Program::Open(std::string_view method) {
  SWARM_RETURN_IF_ERROR(readiness());
  return channel_->Open(PathOf(method), {});
}

}  // namespace swarm::executor_external
