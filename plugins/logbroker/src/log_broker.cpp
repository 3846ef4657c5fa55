#include "log_broker.h"

#include <utility>

#include "broker.h"
#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/logbroker.calls.h"

namespace swarm::logbroker {

Result<std::unique_ptr<Instance>> LogBroker::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN([[maybe_unused]] Store * store, context.Require<Store>(kStoreRole));
  return std::unique_ptr<Instance>(std::make_unique<LogBroker>(context));
}

LogBroker::LogBroker(InstanceContext& context) : context_(context) {}

LogBroker::~LogBroker() {
  if (loop_) loop_->Stop();
}

Status LogBroker::RegisterMethods() {
  // Handlers run on any thread: they carry each call to the loop.
  const auto on_loop = [this](auto fn) { return Bind(loop_, std::weak_ptr(broker_), fn); };
  Broker* const broker = broker_.get();
  Status status;
  auto add = [&](auto method, auto fn) {
    auto made = RegisterMethod(context_.router(), method, std::move(fn));
    if (made.ok()) {
      registrations_.push_back(std::move(*made));
    } else if (status.ok()) {
      status = made.status();
    }
  };
  add(pb::Logs::kSubscribeLogs, on_loop([broker](ServerStreamPtr stream, const auto& request) {
        broker->Subscribe(std::move(stream), *request);
      }));
  add(pb::LogBroker::kListenSubscriptions, on_loop([broker](ServerStreamPtr stream, const auto&) {
        broker->Listen(std::move(stream));
      }));
  add(pb::LogBroker::kPublishLogs,
      on_loop([broker](ServerStreamPtr stream) { broker->Publish(std::move(stream)); }));
  return status;
}

void LogBroker::Start(Function<void(Status)> done) noexcept {
  if (loop_) return done({Code::kFailedPrecondition, "broker is already running"});
  auto store = context_.Require<Store>(kStoreRole);
  if (!store.ok()) return done(store.status());
  loop_ = context_.runtime().NewLoop("logbroker", LoopKind::kShared);
  broker_ = std::make_shared<Broker>(Broker::Parts{*loop_, loop_, context_.runtime(),
                                                   context_.logger().ForModule("logbroker"),
                                                   **store, Options::From(context_.settings())});
  loop_->Post([this, broker = broker_, done = std::move(done)]() mutable {
    broker->Start();
    done(RegisterMethods());
  });
}

void LogBroker::Stop(Function<void()> done) noexcept {
  if (!loop_) return done();
  loop_->Post([this, broker = broker_, done = std::move(done)]() mutable {
    registrations_.clear();
    broker->Stop();
    done();
  });
}

}  // namespace swarm::logbroker
