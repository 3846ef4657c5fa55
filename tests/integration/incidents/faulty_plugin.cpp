// A plugin for tests. Its check for problems hangs while the file "hang" exists. A leader that
// finds the file "spoil" stores a record that the plugin cannot read.
#include <poll.h>
#include <unistd.h>

#include <iterator>

#include "kit/records.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/problems.h"

namespace swarm {
namespace {

constexpr kit::Records<pb::Annotations> kNotes({.kind = "faulty-note",
                                                .prefix = "faulty-note.",
                                                .description = "For tests"});

Status StoreSpoiledNote(Transaction& tx) {
  SWARM_RETURN_IF_ERROR(kNotes.Put(tx, "one", pb::Annotations()));
  SWARM_ASSIGN_OR_RETURN(const auto found, tx.Find<pb::Resource>(By::OfKind("faulty-note")));
  auto spoiled = std::make_shared<pb::Resource>(*found.at(0));
  spoiled->mutable_payload()->set_value("\xff\xff");
  return tx.Update(std::move(spoiled));
}

class Spoiler final : public ComponentLogic {
 public:
  explicit Spoiler(ComponentContext& context) : context_(context) {}

  void Begin(const ViewPtr& /*view*/) override {
    if (unlink("spoil") == 0) context_.Update(&StoreSpoiledNote, [](const Status& /*written*/) {});
  }
  void OnCommit(const Commit& /*commit*/) override {}

 private:
  ComponentContext& context_;
};

Result<std::unique_ptr<Instance>> CreateSpoiler(InstanceContext& host) {
  return MakeComponent(host, {"spoiler", {}}, [](ComponentContext& context) {
    return std::make_unique<Spoiler>(context);
  });
}

void Hang(const View& /*view*/, WallTime /*now*/, std::vector<Problem>* /*out*/) {
  while (access("hang", F_OK) == 0) poll(nullptr, 0, 100);
}

Result<std::unique_ptr<Instance>> CreateCheck(InstanceContext& /*host*/) {
  return DeclareProblems(&Hang, kNotes.Unreadable());
}

// NOLINTNEXTLINE(modernize-avoid-c-arrays): the descriptor needs an array
constexpr UnitDescriptor kUnits[] = {{"component/1", Scope::kLeader, "store/1", "", &CreateSpoiler},
                                     {ProblemCheck::kRole, Scope::kNode, "", "", &CreateCheck}};

}  // namespace
}  // namespace swarm

SWARM_PLUGIN(faulty) = {SWARM_PLUGIN_HEADER,
                        "faulty",
                        swarm::kSdkVersion,
                        "Misbehaves on request",
                        swarm::Maturity::kAlpha,
                        nullptr,
                        0,
                        swarm::kUnits,
                        std::size(swarm::kUnits)};
