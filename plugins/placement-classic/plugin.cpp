// The descriptor of placement-classic.
#include "swarm/plugin.h"

#include "judges.h"
#include "swarm/admission.h"
#include "swarm/fingerprint.h"
#include "swarm/placement.h"
#include "swarm/provides.h"

namespace {

using swarm::placement_classic::AffinityJudge;
using swarm::placement_classic::ConstraintJudge;
using swarm::placement_classic::SlotJudge;
using swarm::placement_classic::WhitelistJudge;

template <class Judge>
class Filter final : public swarm::Provides<swarm::PlacementFilter> {
 public:
  static swarm::Result<std::unique_ptr<Filter>> Create(swarm::InstanceContext&) {
    return std::make_unique<Filter>();
  }
  void Start(swarm::Function<void(swarm::Status)> done) noexcept override {
    done(swarm::Status::Ok());
  }
  void Stop(swarm::Function<void()> done) noexcept override { done(); }

  std::string_view name() const noexcept override { return "placement-classic"; }
  swarm::Result<std::unique_ptr<swarm::NodeJudge>> JudgeFor(
      const swarm::Task& task) noexcept override {
    SWARM_ASSIGN_OR_RETURN(
        auto wishes, swarm::classic::WishesOf(*task.service_annotations, task.spec->container()));
    return Judge::For(wishes);
  }
};

// Refuses wrong expressions when the service is written.
class ExpressionCheck final : public swarm::Provides<swarm::Admission> {
 public:
  static swarm::Result<std::unique_ptr<ExpressionCheck>> Create(swarm::InstanceContext&) {
    return std::make_unique<ExpressionCheck>();
  }
  void Start(swarm::Function<void(swarm::Status)> done) noexcept override {
    done(swarm::Status::Ok());
  }
  void Stop(swarm::Function<void()> done) noexcept override { done(); }
  swarm::Status Check(const swarm::ServiceRequest& request) noexcept override {
    return swarm::classic::CheckWishes(request.spec, request.stored);
  }
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<ExpressionCheck>(swarm::Scope::kNode),
    swarm::UnitOf<Filter<SlotJudge>>(swarm::Scope::kManager),
    swarm::UnitOf<Filter<AffinityJudge>>(swarm::Scope::kManager),
    swarm::UnitOf<Filter<ConstraintJudge>>(swarm::Scope::kManager),
    swarm::UnitOf<Filter<WhitelistJudge>>(swarm::Scope::kManager),
};

}  // namespace

SWARM_PLUGIN(placement_classic) = {
    SWARM_PLUGIN_HEADER,
    "placement-classic",
    swarm::kSdkVersion,
    "Places tasks by the affinities and constraints of the classic Docker Swarm",
    swarm::Maturity::kStable,
    nullptr,
    0,
    kUnits,
    std::size(kUnits)};
