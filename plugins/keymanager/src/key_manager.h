// Keeps the cluster's network keys complete, and renews them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kit/reconciler.h"
#include "swarm/component.h"

namespace swarm::keymanager {

struct KeyManagerOptions {
  Duration rotation;  // between two changes of keys
};

// Threading: [loop].
class KeyManager final : public ComponentLogic {
 public:
  KeyManager(ComponentContext& context, KeyManagerOptions options);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // Completes the keys; with `rotate` also renews the oldest ones.
  void Write(bool rotate, kit::Reconciler::Done done);
  void ArmRotation();

  ComponentContext& context_;
  const KeyManagerOptions options_;
  std::unique_ptr<Timer> rotation_;
  kit::Reconciler reconciler_;
};

}  // namespace swarm::keymanager
