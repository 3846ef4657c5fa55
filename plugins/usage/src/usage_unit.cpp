#include "usage_unit.h"

#include <utility>

#include "collector.h"
#include "swarm/bind.h"
#include "swarm/gateway.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/usage.calls.h"

namespace swarm::usage {
namespace {

std::shared_ptr<Channel> OwnChannel(InstanceContext& context) {
  Gateway* const gateway = FindGateway(context);
  return gateway != nullptr ? gateway->OpenChannel() : nullptr;
}

Options OptionsFrom(const Settings& settings) {
  return {settings.GetDuration("interval"),
          static_cast<std::uint64_t>(settings.GetInteger("tasks_per_second")),
          static_cast<std::size_t>(settings.GetInteger("named_metrics"))};
}

}  // namespace

Result<std::unique_ptr<UsageUnit>> UsageUnit::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  return std::make_unique<UsageUnit>(context, *store);
}

UsageUnit::UsageUnit(InstanceContext& context, Store& store)
    : context_(context),
      // An answer about all tasks of a large cluster takes too long for a shared loop.
      loop_(context.runtime().NewLoop("usage", LoopKind::kBlocking)),
      monitor_(task_counts::FindMonitor(context, store)),
      collector_(std::make_shared<Collector>(loop_, context.runtime().clock(), store,
                                             FindMetrics(context), *monitor_, OwnChannel(context),
                                             OptionsFrom(context.settings()))),
      weak_collector_(collector_) {}

UsageUnit::~UsageUnit() { loop_->Stop(); }

Status UsageUnit::RegisterMethods() {
  Collector* const collector = collector_.get();
  auto answer = Bind(
      loop_, weak_collector_,
      [collector](const CallContextPtr& call,
                  const std::shared_ptr<const api::GetUsageRequest>& request, UnaryReply reply) {
        if (call->cancelled()) return reply(Status(Code::kCancelled, "cancelled"));
        reply(Payload::Of(collector->Answer(*request)));
      });
  SWARM_ASSIGN_OR_RETURN(auto unary,
                         RegisterMethod(context_.router(), api::Usage::kGetUsage, answer));
  registrations_.push_back(std::move(unary));
  const auto open = Bind(loop_, weak_collector_, [collector](ServerStreamPtr stream) {
    collector->Open(std::move(stream));
  });
  SWARM_ASSIGN_OR_RETURN(auto stream,
                         RegisterMethod(context_.router(), api::UsageReports::kReport, open));
  registrations_.push_back(std::move(stream));
  return Status::Ok();
}

void UsageUnit::Start(Function<void(Status)> done) noexcept {
  loop_->Post([collector = collector_.get()] { collector->Begin(); });
  done(RegisterMethods());
}

void UsageUnit::Stop(Function<void()> done) noexcept {
  registrations_.clear();
  loop_->Stop();
  collector_.reset();
  monitor_.reset();
  done();
}

void UsageUnit::ReadService(std::string service_id,
                            Function<void(std::vector<TaskSample>)> done) noexcept {
  loop_->Post(
      [weak = weak_collector_, id = std::move(service_id), done = std::move(done)]() mutable {
        if (const auto collector = weak.lock()) done(collector->SamplesOf(id));
      });
}

}  // namespace swarm::usage
