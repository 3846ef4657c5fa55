// Key functions of the public interfaces: one home for each vtable, so that types compare equal
// across shared objects.
#include "swarm/admission.h"
#include "swarm/agent.h"
#include "swarm/ca.h"
#include "swarm/consensus.h"
#include "swarm/engine_pool.h"
#include "swarm/executor.h"
#include "swarm/fatal.h"
#include "swarm/files.h"
#include "swarm/gateway.h"
#include "swarm/guests.h"
#include "swarm/membership.h"
#include "swarm/network.h"
#include "swarm/placement.h"
#include "swarm/plugin.h"
#include "swarm/proxy.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "swarm/store_errors.h"
#include "swarm/task_access.h"
#include "swarm/task_networks.h"
#include "swarm/worker_duty.h"

namespace swarm {

Clock::~Clock() = default;
FatalSink::~FatalSink() = default;
Gateway::~Gateway() = default;
Guest::~Guest() = default;
Guests::~Guests() = default;
WorkerDuty::~WorkerDuty() = default;
EnginePool::~EnginePool() = default;
Membership::~Membership() = default;
Random::~Random() = default;
Timer::~Timer() = default;
Loop::~Loop() = default;
Runtime::~Runtime() = default;
File::~File() = default;
FileSystem::~FileSystem() = default;
CallContext::~CallContext() = default;
UnaryHandler::~UnaryHandler() = default;
ServerStream::~ServerStream() = default;
StreamHandler::~StreamHandler() = default;
ClientStream::~ClientStream() = default;
PendingCall::~PendingCall() = default;
Channel::~Channel() = default;
Registration::~Registration() = default;
Router::~Router() = default;
Network::~Network() = default;
Reader::~Reader() = default;
View::~View() = default;
Transaction::~Transaction() = default;
Subscription::~Subscription() = default;
Writer::~Writer() = default;
Store::~Store() = default;
ReplicatedState::~ReplicatedState() = default;
std::int64_t ReplicatedState::BusyMs() const noexcept { return 0; }
Consensus::~Consensus() = default;
bool Consensus::CanGrow() const noexcept { return false; }
void Consensus::WatchRemoval(Function<void()>) noexcept {}
void Consensus::UseLogKey(std::string, Function<void(Status)> done) noexcept {
  done({Code::kUnimplemented, "this consensus plugin does not keep an encrypted log"});
}
bool Consensus::CanRemoveMember(RaftId) const noexcept { return false; }
void Consensus::RemoveMember(RaftId, Function<void(Status)> done) noexcept {
  // Nobody can be taken out of a group of one.
  done({Code::kUnknown,
        "raft: member cannot be removed, because removing it may result in loss of quorum"});
}
void Consensus::ConfirmLeadership(Function<void(Status)> done) noexcept {
  if (!Leader().self) return done(store_errors::Make(store_errors::kLostLeader));
  // Nobody else can have taken over a group that has no other member.
  if (Members().size() <= 1) return done(Status::Ok());
  done({Code::kUnimplemented,
        "this consensus cannot confirm leadership among several managers; its plugin lacks "
        "ConfirmLeadership"});
}
RouteFinder::~RouteFinder() = default;
Admission::~Admission() = default;
bool Admission::DecidesPrivileges() const { return false; }
Dependencies::~Dependencies() = default;
Controller::~Controller() = default;
TaskNetworks::~TaskNetworks() = default;
void TaskNetworks::SetManagers(const std::vector<std::string>& /*addresses*/) noexcept {}
LogSource::~LogSource() = default;
TaskStream::~TaskStream() = default;
TaskExec::~TaskExec() = default;
TaskFiles::~TaskFiles() = default;
TaskPorts::~TaskPorts() = default;
UsageSource::~UsageSource() = default;
TaskKeeper::~TaskKeeper() = default;
Executor::~Executor() = default;
ManagerSource::~ManagerSource() = default;
AgentEvents::~AgentEvents() = default;
Agent::~Agent() = default;
IdentityProvider::~IdentityProvider() = default;
Renewal::~Renewal() = default;
InstanceParameters::~InstanceParameters() = default;
InstanceContext::~InstanceContext() = default;
Instance::~Instance() = default;
NodeFacts::~NodeFacts() = default;
NodeJudge::~NodeJudge() = default;
PlacementFilter::~PlacementFilter() = default;
PlacementRanking::~PlacementRanking() = default;
bool PlacementRanking::SpreadsServices() const { return true; }

std::uint64_t Random::Below(std::uint64_t limit) noexcept {
  SWARM_CHECK(limit > 0, "a range has at least one value");
  // Values in the last, incomplete run of `limit` would favour small results: draw again.
  const std::uint64_t unfair = (0 - limit) % limit;
  std::uint64_t value = Next();
  while (value < unfair) value = Next();
  return value % limit;
}

Duration Random::Between(Duration low, Duration high) noexcept {
  if (high <= low) return low;
  return low + Duration(static_cast<std::int64_t>(
                   Below(static_cast<std::uint64_t>((high - low).count()))));
}

}  // namespace swarm
