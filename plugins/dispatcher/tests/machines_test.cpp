// Tests machines that shut down, clones (two machines with one node's identity) behind one address,
// and nodes after a restore from a backup.
#include <gmock/gmock.h>

#include "backup/restore_record.h"
#include "conditions/faults.h"
#include "conditions/node_status.h"
#include "rig.h"
#include "slots/standbys.h"
#include "write_queue.h"

namespace swarm::dispatcher {
namespace {

class MachinesTest : public testing::Test {
 protected:
  using Stream = std::unique_ptr<Received<pb::SessionMessage>>;

  MachinesTest() { rig.PutNode("n1"); }
  Stream Open(std::string_view previous_id = "", bool shuts_down = false) {
    pb::SessionRequest request;
    request.set_session_id(std::string(previous_id));
    auto& labels = *request.mutable_description()->mutable_engine()->mutable_labels();
    if (runs_swarmd) labels["swarm.agent-version"] = "0.6.0";
    if (shuts_down) labels["swarm.shutting-down"] = "true";
    return rig.Open<pb::SessionMessage>("n1", "Session", request);
  }
  static std::string IdOf(const Stream& stream) { return stream->messages.at(0)->session_id(); }
  pb::NodeStatus::State State() { return rig.NodeStatus("n1").state(); }
  bool ShowsClone() { return conditions::Of(*rig.Stored<pb::Node>("n1")).contains("cloned"); }
  void PutResource(const std::string& kind, const std::string& id) {
    pb::Extension extension;
    extension.set_id(id);
    extension.mutable_annotations()->set_name(kind);
    rig.Put(extension);
    pb::Resource resource;
    resource.set_id(id);
    resource.set_kind(kind);
    resource.mutable_annotations()->set_name(id);
    (*resource.mutable_annotations()->mutable_labels())["node"] = "n1";
    rig.Put(resource);
  }
  // Lets two agents displace each other. Returns the later agent's second request.
  Stream Compete() {
    rig.Start();
    const Stream first = Open();
    const Stream second = Open();
    original = Open(IdOf(first));
    return Open(IdOf(second));
  }

  Rig rig{Rig::Texts{{"rate_limit_attempts", "0"}}};
  bool runs_swarmd = true;
  Stream original;
};

TEST_F(MachinesTest, OfTwoMachinesBehindOneAddressTheFirstIsServed) {
  const Stream clone = Compete();
  ASSERT_TRUE(original->end);
  original = Open(IdOf(original));
  ASSERT_TRUE(clone->end);
  EXPECT_EQ(clone->end->cause(), Cause::kClonedNode);
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(ShowsClone());
    rig.sim.RunFor(11s);
    ASSERT_TRUE(rig.Beat("n1", IdOf(original)).ok());
  }
  EXPECT_FALSE(ShowsClone());
}

TEST_F(MachinesTest, DockerEnginesAreNotTakenForClones) {
  runs_swarmd = false;
  EXPECT_FALSE(Compete()->messages.empty());
}

TEST_F(MachinesTest, TwoAgentsOfOnePooledEngineAreNotTakenForClones) {
  PutResource("engine", "e1");
  EXPECT_FALSE(Compete()->messages.empty());
}

TEST_F(MachinesTest, AMachineThatHasShutDownIsDownAtOnce) {
  rig.Start();
  Open("", true).reset();
  rig.sim.RunFor(2s);
  EXPECT_EQ(State(), pb::NodeStatus::DOWN);
  EXPECT_EQ(rig.NodeStatus("n1").message(), "the machine was shut down");
}

TEST_F(MachinesTest, ARefusedCloneStaysRefusedAndShownThroughOutagesAndLeaders) {
  rig.Start();
  Open().reset();
  for (int minute = 0; minute < 20; ++minute) {
    if (minute == 10) {
      rig.Stop();
      rig.Start();
    }
    for (int i = 0; i < 6; ++i) {
      ASSERT_TRUE(Open(conditions::RefusedCloneSession())->end);
      rig.sim.RunFor(10s);
      ASSERT_THAT(CloneOf(*rig.Stored<pb::Node>("n1")),
                  testing::HasSubstr("swarm.replace-machine="));
    }
  }
  EXPECT_EQ(State(), pb::NodeStatus::DOWN);
  EXPECT_FALSE(Open()->end);
  EXPECT_TRUE(ShowsClone());
  rig.Stop();
  rig.Start();
  rig.sim.RunFor(31s);
  EXPECT_EQ(CloneOf(*rig.Stored<pb::Node>("n1")), "");
}

TEST_F(MachinesTest, APersonCanChooseTheRefusedMachine) {
  rig.Start();
  Open().reset();
  const std::string here = rig.NodeStatus("n1").addr();
  const auto choose = [this](const std::string& served, const std::string& label) {
    rig.Edit<pb::Node>("n1", [&](pb::Node& node) {
      node.mutable_status()->set_addr(served);
      (*node.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.replace-machine"] =
          label;
    });
  };
  for (const std::string& other : {here, "10.0.0.7/" + here, std::string("10.0.0.9/10.0.0.8")}) {
    choose("10.0.0.9", other);
    EXPECT_TRUE(Open(conditions::RefusedCloneSession())->end) << other;
  }
  choose("10.0.0.9", "10.0.0.9/" + here);
  original = Open(conditions::RefusedCloneSession());
  EXPECT_FALSE(original->end);
  EXPECT_FALSE(ShowsClone());
  // A further clone behind the chosen address.
  EXPECT_TRUE(Open(conditions::RefusedCloneSession())->end);

  // The replaced machine was never refused, and returns while the chosen machine is away.
  original.reset();
  rig.sim.RunFor(1min);
  choose("10.0.0.9", here + "/10.0.0.9");
  EXPECT_EQ(Open()->end.value().cause(), Cause::kClonedNode);
  // The old machine keeps its place until another machine has taken it.
  choose(here, here + "/10.0.0.9");
  EXPECT_FALSE(Open()->end);
}

TEST_F(MachinesTest, AMachineIsNotDownEarlyWhileItsTasksStop) {
  rig.Start();
  rig.PutTask(MakeTask("t", "n1", pb::RUNNING));
  Open("", true).reset();
  rig.sim.RunFor(14s);
  EXPECT_EQ(State(), pb::NodeStatus::READY);
}

TEST_F(MachinesTest, TheOnlyOtherNodeKeepsItsTasksWhenItFallsSilent) {
  rig.Start();
  rig.PutTask(MakeTask("t", "n1", pb::RUNNING));
  original = Open();
  rig.sim.RunFor(16s);
  EXPECT_TRUE(slots::IsInMassLoss(*rig.Stored<pb::Node>("n1")));
}

TEST_F(MachinesTest, ARestoredManagerWaitsLongerForNodesThatHaveNotReturned) {
  rig.PutNode("returns");
  PutResource(backup::kRestoreKind, backup::kRestoreId);
  rig.Start();
  rig.sim.RunFor(5min);
  EXPECT_FALSE(rig.Session("returns")->end);
  rig.Stop();
  rig.Start();
  rig.sim.RunFor(4min);
  EXPECT_EQ(rig.NodeStatus("returns").state(), pb::NodeStatus::DOWN);
  EXPECT_EQ(State(), pb::NodeStatus::UNKNOWN);
  rig.sim.RunFor(61s);
  EXPECT_EQ(State(), pb::NodeStatus::DOWN);

  const Stream later = rig.Session("later");
  ASSERT_TRUE(later->end);
  EXPECT_EQ(later->end->code(), Code::kPermissionDenied);
  EXPECT_THAT(later->end->message(), testing::HasSubstr("node later was removed from swarm"));
}

}  // namespace
}  // namespace swarm::dispatcher
