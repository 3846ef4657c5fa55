#include "dispatcher.h"

#include <utility>

#include "hub.h"
#include "swarm/rpc_typed.h"
#include "swarm/task_networks.h"
#include "swarmkit/v1/dispatcher.calls.h"

namespace swarm::dispatcher {
namespace {

// Handlers run on any thread: they carry each call to the loop.
struct Methods {
  std::weak_ptr<Loop> weak_loop;
  std::weak_ptr<Hub> hub;

  template <class Request>
  auto Unary(void (Hub::*method)(const CallContext&, const Request&, UnaryReply)) const {
    return [weak_loop = weak_loop, hub = hub, method](
               CallContextPtr context, std::shared_ptr<const Request> request, UnaryReply reply) {
      const auto home = weak_loop.lock();
      if (!home) return;
      home->Post([hub, method, context = std::move(context), request = std::move(request),
                  reply = std::move(reply)]() mutable {
        if (auto self = hub.lock()) (*self.*method)(*context, *request, std::move(reply));
      });
    };
  }

  template <class Request>
  auto Stream(void (Hub::*method)(ServerStreamPtr, const Request&)) const {
    return [weak_loop = weak_loop, hub = hub, method](ServerStreamPtr stream,
                                                      std::shared_ptr<const Request> request) {
      const auto home = weak_loop.lock();
      if (!home) return;
      home->Post([hub, method, stream = std::move(stream), request = std::move(request)]() mutable {
        if (auto self = hub.lock()) (*self.*method)(std::move(stream), *request);
      });
    };
  }
};

}  // namespace

Result<std::unique_ptr<Dispatcher>> Dispatcher::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN([[maybe_unused]] Store * store, context.Require<Store>(kStoreRole));
  return std::make_unique<Dispatcher>(context);
}

Dispatcher::Dispatcher(InstanceContext& context) : context_(context) {}

Dispatcher::~Dispatcher() {
  if (loop_) loop_->Stop();
}

Status Dispatcher::RegisterMethods() {
  const Methods methods{loop_, hub_};
  Status status;
  auto add = [&](auto method, auto fn) {
    auto made = RegisterMethod(context_.router(), method, std::move(fn));
    if (made.ok()) {
      registrations_.push_back(std::move(*made));
    } else if (status.ok()) {
      status = made.status();
    }
  };
  add(pb::Dispatcher::kSession, methods.Stream(&Hub::Session));
  add(pb::Dispatcher::kHeartbeat, methods.Unary(&Hub::Heartbeat));
  add(pb::Dispatcher::kUpdateTaskStatus, methods.Unary(&Hub::UpdateTaskStatus));
  add(pb::Dispatcher::kUpdateVolumeStatus, methods.Unary(&Hub::UpdateVolumeStatus));
  add(pb::Dispatcher::kTasks, methods.Stream(&Hub::Tasks));
  add(pb::Dispatcher::kAssignments, methods.Stream(&Hub::Assignments));
  return status;
}

void Dispatcher::Start(Function<void(Status)> done) noexcept {
  auto store = context_.Require<Store>(kStoreRole);
  if (!store.ok()) return done(store.status());
  auto writer = (*store)->CurrentWriter();
  if (!writer.ok()) return done(writer.status());
  loop_ = context_.runtime().NewLoop("dispatcher", LoopKind::kShared);
  auto drivers = std::make_shared<secret_driver::Drivers>(
      context_.runtime(), context_.settings().GetString(secret_driver::kFolderSetting.key));
  hub_ = std::make_shared<Hub>(
      Hub::Parts{*loop_, loop_, context_.runtime(), context_.logger(), **store, std::move(*writer),
                 static_cast<Consensus*>(context_.Find(kConsensusRole)), context_.node(),
                 Options::From(context_.settings()), std::move(drivers), FindMetrics(context_),
                 dynamic_cast<attachment::SilentMachines*>(context_.Find<TaskNetworks>())});
  // The methods answer only once the nodes are known, or agents would be told that they are not.
  loop_->Post([this, hub = hub_, done = std::move(done)]() mutable {
    hub->Start();
    done(RegisterMethods());
  });
}

void Dispatcher::Stop(Function<void()> done) noexcept {
  if (!loop_) return done();
  loop_->Post([this, hub = hub_, done = std::move(done)]() mutable {
    registrations_.clear();
    hub->Stop();
    done();
  });
}

}  // namespace swarm::dispatcher
