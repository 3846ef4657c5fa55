// A manager that answers from a table, for commands that run in the test's own process.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/foreign_texts.h"
#include "run.h"
#include "swarm/rpc.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::ctl {

namespace pb = ::docker::swarmkit::v1;

struct DoneCall final : PendingCall {
  void Cancel() noexcept override {}
};

// Gives its messages and then its end.
class FakeStream final : public ClientStream {
 public:
  FakeStream(std::vector<Payload> messages, Status end)
      : messages_(messages.begin(), messages.end()), end_(std::move(end)) {}
  void Send(Payload payload, Function<void(bool)> done) noexcept override {
    sent.push_back(std::move(payload));
    done(true);
  }
  void CloseSend() noexcept override {}
  void Cancel() noexcept override {}
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    if (messages_.empty()) {
      if (end_.ok()) return done(std::optional<Payload>());
      return done(end_);
    }
    Payload next = messages_.front();
    messages_.pop_front();
    done(std::optional<Payload>(std::move(next)));
  }
  std::vector<Payload> sent;

 private:
  std::deque<Payload> messages_;
  const Status end_;
};

// Gives what a test tells it, and stays open.
class LiveStream final : public ClientStream {
 public:
  using Done = Function<void(Result<std::optional<Payload>>)>;

  template <class M>
  void Tell(M message) {
    Add(std::optional<Payload>(Payload::Of(std::move(message))));
  }
  void End(Status why) { Add(std::move(why)); }

  void Send(Payload payload, Function<void(bool)> done) noexcept override {
    request = payload.Bytes();
    done(true);
  }
  void CloseSend() noexcept override {}
  void Cancel() noexcept override {}
  void Read(Done done) noexcept override {
    reader_ = std::move(done);
    Deliver();
  }
  std::string request;

 private:
  void Add(Result<std::optional<Payload>> next) {
    waiting_.push_back(std::move(next));
    Deliver();
  }
  void Deliver() {
    if (!reader_ || waiting_.empty()) return;
    auto next = std::move(waiting_.front());
    waiting_.pop_front();
    std::exchange(reader_, nullptr)(std::move(next));
  }

  std::deque<Result<std::optional<Payload>>> waiting_;
  Done reader_;
};

class FakeManager final : public Channel {
 public:
  using Answer = std::function<Result<Payload>(const Payload&)>;

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    const std::string name(method.substr(method.rfind('/') + 1));
    requests[name] = request.Bytes();
    ++calls[name];
    const auto found = answers.find(name);
    if (name == silent) {
      unanswered.push_back(std::move(done));
    } else if (found == answers.end() && name == "GetTaskSummary") {
      done(Status(Code::kUnimplemented, "unknown service swarmd.v1.TaskLists"));
    } else if (found == answers.end() && method.starts_with("/swarmd.v1.Releases/")) {
      done(Status(Code::kUnimplemented, "unknown service swarmd.v1.Releases"));
    } else if (found == answers.end() && name == "ListVariables") {
      done(Payload::FromBytes(""));
    } else if (found == answers.end() && method.starts_with("/swarmd.v1.Deployments/")) {
      done(Status(Code::kUnimplemented, "unknown service swarmd.v1.Deployments"));
    } else if (found == answers.end() && (name == "ListCommands" || name == "ListProblems")) {
      done(Status(Code::kUnimplemented, "unknown service"));
    } else if (found == answers.end()) {
      done(Status(Code::kNotFound, "object not found"));
    } else {
      done(found->second(request));
    }
    return std::make_shared<DoneCall>();
  }
  std::shared_ptr<ClientStream> Open(std::string_view method, CallOptions) noexcept override {
    const auto own = streams.find(std::string(method.substr(method.rfind('/') + 1)));
    if (own != streams.end()) return own->second();
    if (!method.ends_with("/Watch")) return std::make_shared<FakeStream>(stream, stream_end);
    if (watches.empty()) {
      return std::make_shared<FakeStream>(std::vector<Payload>(),
                                          Status(Code::kUnimplemented, "unknown method Watch"));
    }
    auto next = watches.front();
    watches.pop_front();
    return next;
  }

  std::map<std::string, Answer> answers;
  std::string silent;  // a method whose calls get no answer
  std::vector<Function<void(Result<Payload>)>> unanswered;
  std::map<std::string, std::string> requests;
  std::map<std::string, int> calls;
  std::deque<std::shared_ptr<LiveStream>> watches;  // one after the other; then there are none
  std::map<std::string, std::function<std::shared_ptr<ClientStream>()>> streams;
  std::vector<Payload> stream;  // for all other methods
  Status stream_end;
};

// Commands against a FakeManager, in virtual time.
class CommandTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNow = 10'000;  // seconds

  Outcome Run(std::vector<std::string> arguments) {
    Environment environment;
    environment.program = "swarmctl";
    environment.default_socket = "/var/run/swarmd.sock";
    environment.connect = [this](const std::string& socket) -> Result<std::shared_ptr<Channel>> {
      socket_ = socket;
      return std::shared_ptr<Channel>(manager_);
    };
    environment.now = [this] { return now_; };
    environment.steady = [this] { return steady_; };
    environment.pause = [this](Duration duration) {
      steady_ += duration;
      return duration == Duration::zero() || !paused_ || paused_();
    };
    environment.read = [this](const std::string& path) -> Result<std::string> {
      const auto found = files_.find(path);
      if (found != files_.end()) return found->second;
      return Status(Code::kInvalidArgument, "open " + path + ": no such file or directory",
                    Cause::kNoSuchFile);
    };
    environment.columns = [this] { return columns_; };
    environment.output_columns = [this] { return output_columns_; };
    environment.full_screen = full_screen_;
    environment.read_answer = read_answer_;
    return RunCtl(std::move(arguments), environment);
  }

  template <class M>
  void Answer(const std::string& method, M message) {
    const Payload payload = Payload::Of(std::move(message));
    manager_->answers[method] = [payload](const Payload&) { return payload; };
  }
  // An error without a cause gets one as the error of a Docker Engine does.
  void Refuse(const std::string& method, Status status) {
    if (status.cause() == Cause::kOther)
      status = {status.code(), status.message(),
                foreign::CauseOfText(status.code(), status.message())};
    manager_->answers[method] = [status](const Payload&) { return Result<Payload>(status); };
  }
  template <class M>
  M Request(const std::string& method) {
    M out;
    EXPECT_TRUE(out.ParseFromString(manager_->requests[method])) << method;
    return out;
  }

  std::shared_ptr<FakeManager> manager_ = std::make_shared<FakeManager>();
  std::string socket_;
  WallTime now_{std::chrono::seconds(kNow)};
  SteadyTime steady_{Duration(0)};
  std::function<bool()> paused_;  // called for every pause that takes time; false: interrupted
  std::map<std::string, std::string> files_;
  int columns_ = 0;
  int output_columns_ = 0;
  std::function<std::unique_ptr<FullScreen>()> full_screen_;
  std::function<std::string()> read_answer_;
};

}  // namespace swarm::ctl
