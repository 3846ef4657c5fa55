#include "broker_unit.h"

#include <functional>
#include <string>
#include <utility>

#include "broker.h"
#include "kit/stream_handler.h"
#include "swarm/bind.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::task_streams {
namespace {

using OpenFn = std::function<void(ServerStreamPtr)>;

}  // namespace

Result<std::unique_ptr<BrokerUnit>> BrokerUnit::Create(InstanceContext& context) {
  return std::make_unique<BrokerUnit>(context);
}

BrokerUnit::~BrokerUnit() {
  if (loop_) loop_->Stop();
}

void BrokerUnit::Start(Function<void(Status)> done) noexcept { done(Serve()); }

Status BrokerUnit::Serve() {
  SWARM_ASSIGN_OR_RETURN(const Store* store, context_.Require<Store>());
  SWARM_ASSIGN_OR_RETURN(const Consensus* consensus, context_.Require<Consensus>());
  const Settings& settings = context_.settings();
  loop_ = context_.runtime().NewLoop("task-streams", LoopKind::kShared);
  broker_ = std::make_shared<Broker>(
      Broker::Parts{*loop_, loop_, context_.runtime(), context_.network(), *store, *consensus,
                    static_cast<std::size_t>(settings.GetInteger("max_streams")),
                    settings.GetDuration("node_timeout")});

  Broker* const broker = broker_.get();
  const auto client = [broker](Request::StartCase kind) -> OpenFn {
    return [broker, kind](ServerStreamPtr stream) { broker->OnClient(std::move(stream), kind); };
  };
  const std::pair<const char*, OpenFn> methods[] = {
      {swarmd::v1::TaskStreams::kExec.path, client(Request::kExec)},
      {swarmd::v1::TaskStreams::kStatPath.path, client(Request::kStatPath)},
      {swarmd::v1::TaskStreams::kSignal.path, client(Request::kSignal)},
      {swarmd::v1::TaskStreams::kListProcesses.path, client(Request::kListProcesses)},
      {swarmd::v1::TaskStreams::kCopyIn.path, client(Request::kCopyIn)},
      {swarmd::v1::TaskStreams::kCopyOut.path, client(Request::kCopyOut)},
      {swarmd::v1::TaskStreams::kForward.path, client(Request::kForward)},
      {swarmd::v1::NodeVolumes::kOpen.path, client(Request::kVolume)},
      {swarmd::v1::TaskStreamBroker::kListen.path, std::bind_front(&Broker::OnListen, broker)},
      {swarmd::v1::TaskStreamBroker::kAttach.path, std::bind_front(&Broker::OnAttach, broker)},
      {swarmd::v1::TaskStreamBroker::kRelay.path, std::bind_front(&Broker::OnRelay, broker)},
  };
  for (const auto& [method, open] : methods) {
    std::shared_ptr<StreamHandler> handler =
        kit::MakeStreamHandler(Bind(loop_, std::weak_ptr(broker_), open));
    SWARM_ASSIGN_OR_RETURN(auto registration,
                           context_.router().Register(method, std::move(handler)));
    registrations_.push_back(std::move(registration));
  }
  return Status::Ok();
}

void BrokerUnit::Stop(Function<void()> done) noexcept {
  registrations_.clear();
  if (!loop_) return done();
  loop_->Post([broker = broker_, done = std::move(done)]() mutable {
    broker->Stop();
    done();
  });
}

}  // namespace swarm::task_streams
