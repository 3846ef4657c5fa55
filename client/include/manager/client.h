// Calls of a manager's services that wait for their answer.
#pragma once

#include <google/protobuf/arena.h>

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/method.h"
#include "swarm/rpc_typed.h"
#include "swarm/status.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

namespace pb = ::docker::swarmkit::v1;

struct ClientOptions {
  bool resolve_names = true;
  // For everything together; absent: a call takes as long as the manager does.
  std::optional<Duration> timeout;
  std::function<SteadyTime()> clock;  // needed for a timeout only
};

// One value, filled by whatever thread it comes on.
template <class T>
class Mailbox {
 public:
  void Put(T value) {
    std::lock_guard lock(mutex_);
    content_ = std::move(value);
    ready_.notify_all();
  }
  T Take() {
    std::unique_lock lock(mutex_);
    ready_.wait(lock, [this] { return content_.has_value(); });
    return std::move(*content_);
  }
  // Whether there is something to take, after `patience` at the latest.
  bool Wait(Duration patience) {
    std::unique_lock lock(mutex_);
    return ready_.wait_for(lock, patience, [this] { return content_.has_value(); });
  }

 private:
  std::mutex mutex_;
  std::condition_variable ready_;
  std::optional<T> content_;
};

template <class Response>
using ReplyOf = Result<std::shared_ptr<const Response>>;
template <class Response>
using ReplyBox = std::shared_ptr<Mailbox<ReplyOf<Response>>>;

// Begins a call with one answer, and does not wait for it.
template <class Request, class Response>
ReplyBox<Response> BeginCall(Channel& channel, UnaryMethod<Request, Response> method,
                             CallOptions options, std::type_identity_t<Request> request) {
  auto box = std::make_shared<Mailbox<ReplyOf<Response>>>();
  CallUnary(channel, method, std::move(options), std::move(request),
            [box](ReplyOf<Response> reply) { box->Put(std::move(reply)); });
  return box;
}

// The messages of a call that has many. Threading: one thread, on which it blocks.
class Answers {
 public:
  using Message = Result<std::optional<Payload>>;
  using Reword = std::function<Status(const Status& error)>;

  explicit Answers(std::shared_ptr<ClientStream> stream, Reword reword = nullptr)
      : stream_(std::move(stream)), reword_(std::move(reword)) {}
  // The next message, or nothing after the last.
  Message Next();
  // Whether Next() has something to return, after `patience` at the latest.
  bool Wait(Duration patience) { return Asked().Wait(patience); }

 private:
  Mailbox<Message>& Asked();

  const std::shared_ptr<ClientStream> stream_;
  const Reword reword_;
  std::shared_ptr<Mailbox<Message>> next_;  // while it is asked for
};

// Errors pass through manager/adapter.h, except those of Begin, CallWithin and OpenStream.
// Threading: one thread, on which it blocks.
class Client {
 public:
  using Connect = std::function<Result<std::shared_ptr<Channel>>()>;

  // `connect` is called before the first call.
  Client(Connect connect, ClientOptions options);

  template <class Request, class Response>
  Result<Response> Call(UnaryMethod<Request, Response> method,
                        std::type_identity_t<Request> request) {
    SWARM_ASSIGN_OR_RETURN(const Payload reply, Wait(method.path, Payload::Of(std::move(request))));
    SWARM_ASSIGN_OR_RETURN(const auto response, reply.As<Response>());
    // It was made from bytes for this call alone, so that long lists need not be copied.
    if (response.use_count() == 1) return std::move(const_cast<Response&>(*response));
    return *response;
  }
  // Like Call, for a list that may have 100,000 objects: they are in one piece of memory.
  template <class Request, class Response>
  Result<std::shared_ptr<Response>> CallForMany(UnaryMethod<Request, Response> method,
                                                std::type_identity_t<Request> request) {
    SWARM_ASSIGN_OR_RETURN(const Payload reply, Wait(method.path, Payload::Of(std::move(request))));
    auto arena = std::make_shared<google::protobuf::Arena>();
    auto* response = google::protobuf::Arena::CreateMessage<Response>(arena.get());
    if (!response->ParseFromString(reply.Bytes())) {
      return Status(Code::kInvalidArgument,
                    "the answer to " + std::string(method.name()) + " is broken");
    }
    return std::shared_ptr<Response>(std::move(arena), response);
  }
  // Like Call, for a method that is known by its path.
  Result<Payload> Wait(const std::string& method, Payload request);
  // Begins a call with one answer, and does not wait for it.
  template <class Request, class Response>
  Result<ReplyBox<Response>> Begin(UnaryMethod<Request, Response> method,
                                   std::type_identity_t<Request> request) {
    SWARM_RETURN_IF_ERROR(Reach());
    return BeginCall(*channel_, method, Options(), std::move(request));
  }
  // For an answer that a command can do without. Returns Unavailable after `max_wait`.
  template <class Request, class Response>
  ReplyOf<Response> CallWithin(Duration max_wait, UnaryMethod<Request, Response> method,
                               std::type_identity_t<Request> request) {
    SWARM_ASSIGN_OR_RETURN(const auto box, Begin(method, std::move(request)));
    if (!box->Wait(max_wait)) return Status(Code::kUnavailable, "no answer");
    return box->Take();
  }
  // Sends the only request of a call with many answers.
  Result<Answers> Open(const std::string& method, Payload request, Metadata metadata = {});
  template <class Request, class Response>
  Result<Answers> Open(ServerStreamMethod<Request, Response> method,
                       std::type_identity_t<Request> request, Metadata metadata = {}) {
    return Open(method.path, Payload::Of(std::move(request)), std::move(metadata));
  }
  // Opens a call in both directions.
  Result<std::shared_ptr<ClientStream>> OpenStream(const std::string& method);

  // Names for ids, for showing; the id itself when it has none. Each is asked for once.
  std::string NodeName(const std::string& id);
  std::string ServiceName(const std::string& id);
  // "web.1"; where another task has that name, "web.1.<id>".
  std::string TaskName(const std::string& id);
  // Names tasks beforehand, so that of those in one place the newest has the short name.
  void NameTasks(std::vector<pb::Task> tasks);

  // What is left of the timeout; zero when it has passed.
  std::optional<Duration> TimeLeft() const;
  // Gives the whole timeout anew, for undoing what has used it up.
  void RestartTimeout();
  void SetTimeout(std::optional<Duration> timeout);
  void ExtendTimeout(Duration more);
  std::optional<Duration> timeout() const { return options_.timeout; }

 private:
  Status Reach();
  CallOptions Options() const;
  std::string NameTask(const pb::Task& task);

  const Connect connect_;
  std::shared_ptr<Channel> channel_;
  ClientOptions options_;
  std::optional<SteadyTime> deadline_;
  std::map<std::string, std::string> names_;
  std::set<std::string> taken_;  // places that a task is named by
};

Result<std::vector<pb::Task>> ListTasks(Client& client,
                                        const pb::ListTasksRequest::Filters& filters);

}  // namespace swarm::ctl
