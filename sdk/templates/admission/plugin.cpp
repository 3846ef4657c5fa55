// An admission plugin that limits the number of replicas of every service.
//
// All writes to the store wait for Check, so Check decides from its argument alone.
#include <swarm/admission.h>
#include <swarm/plugin.h>
#include <swarm/provides.h>

#include <cstdint>
#include <iterator>
#include <memory>
#include <string>

namespace {

using swarm::Status;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"replicas", swarm::SettingType::kInteger, "5", "Most replicas of a service.", 1, 1'000'000},
};

class ReplicaLimit final : public swarm::Provides<swarm::Admission> {
 public:
  explicit ReplicaLimit(std::int64_t most) : most_(static_cast<std::uint64_t>(most)) {}
  static swarm::Result<std::unique_ptr<ReplicaLimit>> Create(swarm::InstanceContext& context) {
    return std::make_unique<ReplicaLimit>(context.settings().GetInteger("replicas"));
  }
  void Start(swarm::Function<void(Status)> done) override { done(Status::Ok()); }
  void Stop(swarm::Function<void()> done) override { done(); }

  Status Check(const swarm::ServiceRequest& request) override {
    const std::uint64_t wanted = request.spec.replicated().replicas();
    // A service that already exceeds the limit may keep its replicas.
    const std::uint64_t had = request.stored ? request.stored->replicated().replicas() : 0;
    if (wanted <= most_ || wanted <= had) return Status::Ok();
    return {swarm::Code::kPermissionDenied, "service " + request.spec.annotations().name() +
                                                " may have at most " + std::to_string(most_) +
                                                " replicas"};
  }

 private:
  const std::uint64_t most_;
};

constexpr swarm::UnitDescriptor kUnits[] = {swarm::UnitOf<ReplicaLimit>(swarm::Scope::kNode)};

}  // namespace

SWARM_PLUGIN(admission_template) = {SWARM_PLUGIN_HEADER,
                                    "admission-template",
                                    "0.1.0",
                                    "Limits the replicas of services",
                                    swarm::Maturity::kAlpha,
                                    kSettings,
                                    std::size(kSettings),
                                    kUnits,
                                    std::size(kUnits)};
