// Makes nodes what they are wanted to be: managers or workers.
//
//   wanted    observed     in the group    what happens
//   manager   worker       no              observed becomes manager; the node joins by itself
//   worker    manager      yes             it leaves the group of managers first ...
//   worker    manager      no              ... then observed becomes worker
//   (removed)              yes             it leaves the group
//
// The observed role is what the certificate authority certifies, so a node gets the certificate of
// a worker only once the group does without it.
#pragma once

#include <optional>
#include <string>

#include "kit/reconciler.h"
#include "swarm/component.h"
#include "swarm/consensus.h"

namespace swarm::rolemanager {

// Threading: [loop].
class RoleManager final : public ComponentLogic {
 public:
  // `consensus` outlives it.
  RoleManager(ComponentContext& context, Consensus& consensus);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  using Done = kit::Reconciler::Done;

  void Reconcile(const std::string& node_id, Done done);
  std::optional<Member> MemberOf(const std::string& node_id) const;
  // Takes the node out of the group, or sees to it that somebody else can.
  void TakeOut(const std::string& node_id, const Member& member, Done done);
  void SetRole(const std::string& node_id, pb::NodeRole role, Done done);

  ComponentContext& context_;
  Consensus& consensus_;
  kit::Reconciler reconciler_;
};

}  // namespace swarm::rolemanager
