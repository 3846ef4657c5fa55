// Says where the calls go that only the leader answers, and can close the cluster for changes.
//
// The core forwards the calls, tells the leader who made them and tries again when that is safe. So
// a proxy has one function that decides, and Find is the place to make it your own.
#include <swarm/consensus.h>
#include <swarm/provides.h>
#include <swarm/proxy.h>

#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "swarmkit/v1/control.calls.h"

namespace {

using swarm::Result;
using swarm::Route;
using swarm::Status;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"maintenance", swarm::SettingType::kString, "",
     "While this is set, calls that change services, networks or nodes fail with this text."},
};

bool Changes(std::string_view method) {
  constexpr std::string_view kControl = ::docker::swarmkit::v1::Control::kPathPrefix;
  if (!method.starts_with(kControl)) return false;
  method.remove_prefix(kControl.size());
  return !method.starts_with("Get") && !method.starts_with("List");
}

class MaintenanceProxy final : public swarm::Provides<swarm::RouteFinder> {
 public:
  static Result<std::unique_ptr<MaintenanceProxy>> Create(swarm::InstanceContext& context) {
    SWARM_ASSIGN_OR_RETURN(auto* consensus, context.Require<swarm::Consensus>());
    return std::make_unique<MaintenanceProxy>(*consensus,
                                              context.settings().GetString("maintenance"));
  }

  MaintenanceProxy(const swarm::Consensus& consensus, std::string maintenance)
      : consensus_(consensus), maintenance_(std::move(maintenance)) {}

  // Nothing runs in the background, so there is nothing to start or stop.
  void Start(swarm::Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(swarm::Function<void()> done) noexcept override { done(); }

  // Called on any thread, for each call; must not block.
  Route Find(const swarm::CallContext& call) noexcept override {
    if (!maintenance_.empty() && Changes(call.method())) {
      return Route::Nowhere({swarm::Code::kUnavailable, maintenance_});
    }
    swarm::LeaderInfo leader = consensus_.Leader();
    if (leader.self) return Route::Here();
    if (leader.node_id.empty()) {
      return Route::Later(
          {swarm::Code::kUnavailable, "no manager leads; an election is under way"});
    }
    return Route::To(std::move(leader.node_id), std::move(leader.address));
  }

 private:
  const swarm::Consensus& consensus_;
  const std::string maintenance_;
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<MaintenanceProxy>(swarm::Scope::kManager, "consensus/1"),
};

}  // namespace

SWARM_PLUGIN(proxy_template) = {SWARM_PLUGIN_HEADER,
                                "proxy-template",
                                "0.1.0",
                                "Sends calls to the leader, and can close the cluster for changes",
                                swarm::Maturity::kAlpha,
                                kSettings,
                                std::size(kSettings),
                                kUnits,
                                std::size(kUnits)};
