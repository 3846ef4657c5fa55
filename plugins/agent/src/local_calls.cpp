#include "local_calls.h"

#include <functional>

#include "stream_listener.h"
#include "stream_server.h"
#include "worker.h"

namespace swarm::agent {
namespace {

constexpr std::size_t kMaxLocalLogs = 1024;

// Connects a StreamServer to a client on this node, in place of the usual link to a manager. Being
// in memory, it needs no flow control and no keepalives.
class LocalLink final : public task_link::FrameStream,
                        public std::enable_shared_from_this<LocalLink> {
 public:
  LocalLink(std::weak_ptr<Loop> loop, std::shared_ptr<LocalStream> client)
      : loop_(std::move(loop)), client_(std::move(client)) {}

  void Start(Function<void(const Status&)> closed) override {
    client_->OnGone(Bind(loop_, weak_from_this(), [closed = std::move(closed)]() mutable {
      closed({Code::kCancelled, "the client has disconnected"});
    }));
  }

  void Send(task_link::Frame frame, Function<void()> ready) override {
    if (frame.has_outcome()) {
      return client_->Finish({static_cast<Code>(frame.outcome().code()), frame.outcome().error()});
    }
    client_->Send(Payload::Of(std::move(*frame.mutable_response())),
                  Bind(loop_, weak_from_this(), [ready = std::move(ready)](bool sent) mutable {
                    if (sent && ready) ready();
                  }));
  }

  void Read(Function<void(const task_link::Frame&)> done) override {
    auto pass_on = [done = std::move(done)](const Result<std::optional<Payload>>& read) mutable {
      if (!read.ok() || !*read) return;
      task_link::Frame frame;
      const auto request = (*read)->As<task_link::Request>();
      if (request.ok()) *frame.mutable_request() = **request;
      done(frame);
    };
    client_->Read(Bind(loop_, weak_from_this(), std::move(pass_on)));
  }

 private:
  const std::weak_ptr<Loop> loop_;
  const std::shared_ptr<LocalStream> client_;
};

Status TooManyCalls(std::size_t count, const char* what) {
  return {Code::kResourceExhausted, "the clients of this node have " + std::to_string(count) + " " +
                                        what +
                                        " open, which is the limit; close some and try again"};
}

}  // namespace

void LocalCalls::ServeStream(const std::shared_ptr<LocalStream>& client) {
  if (streams_.size() >= kMaxTaskStreams) {
    return client->Finish(TooManyCalls(kMaxTaskStreams, "commands and copies"));
  }
  const auto refuse_volumes = [](const NodeVolumeRequest&, VolumeCalls::Answered done) {
    done(Status(Code::kPermissionDenied, "only a manager may ask for volumes"));
  };
  const std::uint64_t key = next_key_++;
  streams_[key] = std::make_shared<StreamServer>(StreamServer::Parts{
      parts_.loop, parts_.weak_loop, nullptr, std::bind_front(&LocalCalls::FindController, this),
      refuse_volumes, [this, key] { streams_.erase(key); }});
  streams_[key]->Serve(std::make_shared<LocalLink>(parts_.weak_loop, client));
}

void LocalCalls::ServeLogs(const std::shared_ptr<LocalStream>& client,
                           const pb::SubscriptionMessage& what) {
  if (logs_.size() >= kMaxLocalLogs) return client->Finish(TooManyCalls(kMaxLocalLogs, "logs"));
  for (const std::string& id : what.selector().task_ids()) {
    if (const auto task = worker_.FindTask(id); task && task->source != nullptr) continue;
    return client->Finish({Code::kNotFound, "no executor has the logs of task " + id});
  }
  const std::uint64_t key = next_key_++;
  logs_[key] = std::make_shared<LogSubscription>(
      LogSubscription::Parts{parts_.loop, parts_.weak_loop, parts_.log, parts_.options, worker_,
                             parts_.node_id, [this, key](const Status&) { logs_.erase(key); }},
      what);
  logs_[key]->Begin(client);
}

Result<Controller*> LocalCalls::FindController(const std::string& task_id) const {
  return worker_.FindController(task_id);
}

void LocalCalls::OnTask(const std::string& id) {
  for (const auto& [key, subscription] : logs_) subscription->OnTask(id);
}

void LocalCalls::OnTaskGoing(const std::string& id) {
  for (const auto& [key, subscription] : logs_) subscription->OnTaskGoing(id);
}

}  // namespace swarm::agent
