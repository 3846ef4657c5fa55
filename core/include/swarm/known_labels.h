// Tells the managers which labels with the prefix `swarm.` a plugin reads. Users get a warning for
// every such label that no loaded plugin knows. Provide the role in the scope kNode:
//
//   Result<std::unique_ptr<Instance>> CreateLabels(InstanceContext&) {
//     return DeclareLabels({{"swarm.expire-after"}, {"swarm.rack", LabelPlace::kNode}});
//   }
//   constexpr UnitDescriptor kUnits[] = {
//       ..., {KnownLabels::kRole, Scope::kNode, "", "", &CreateLabels}};
//
// To refuse wrong values, provide an Admission too (swarm/admission.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "swarm/plugin.h"
#include "swarm/provides.h"

namespace swarm {

enum class LabelPlace : std::uint8_t { kService, kContainer, kNode };

struct KnownLabel {
  // The label's full name. A key that ends with a dot matches all names with that prefix.
  std::string key;
  // A label that works in two places is listed twice.
  LabelPlace place = LabelPlace::kService;
};

// Threading: [any].
class KnownLabels {
 public:
  static constexpr const char* kRole = "known-labels/1";

  virtual ~KnownLabels() = default;
  // Returns the plugin's labels. Called once, when the node becomes a manager.
  virtual std::vector<KnownLabel> List() const = 0;
};

// Returns a provider of the role that answers with `labels`.
inline Result<std::unique_ptr<Instance>> DeclareLabels(std::vector<KnownLabel> labels) {
  class Declared final : public Provides<KnownLabels> {
   public:
    explicit Declared(std::vector<KnownLabel> list) : list_(std::move(list)) {}
    void Start(Function<void(Status)> done) override { done(Status::Ok()); }
    void Stop(Function<void()> done) override { done(); }
    std::vector<KnownLabel> List() const override { return list_; }

   private:
    const std::vector<KnownLabel> list_;
  };
  return std::unique_ptr<Instance>(std::make_unique<Declared>(std::move(labels)));
}

}  // namespace swarm
