// What this control API adds to SwarmKit's refusals.
#include <gmock/gmock.h>

#include "conformance/control_suite.h"

namespace swarm::controlapi {
namespace {

using conformance::ASpec;
using testing::HasSubstr;
using testing::StartsWith;

using AdviceTest = conformance::ControlFixture;

TEST_F(AdviceTest, ADriverMustHaveANameAndASocket) {
  pb::CreateSecretRequest request;
  request.mutable_spec()->mutable_annotations()->set_name("pw");
  request.mutable_spec()->mutable_driver();
  EXPECT_EQ(Call<pb::CreateSecretResponse>("CreateSecret", request).status(),
            Status(Code::kInvalidArgument, "secret driver must have a name"));
  request.mutable_spec()->mutable_driver()->set_name("vault");
  const Status refused = Call<pb::CreateSecretResponse>("CreateSecret", request).status();
  EXPECT_EQ(refused.code(), Code::kUnknown);
  EXPECT_THAT(refused.message(), StartsWith("plugin \"vault\" not found\n"));
}

// Managers of earlier releases cannot read such text, and no manager could return it to a client.
TEST_F(AdviceTest, TextThatIsNotUtf8IsRefusedByTheNameOfItsField) {
  pb::CreateServiceRequest request;
  *request.mutable_spec() = ASpec("web");
  request.mutable_spec()->mutable_task()->mutable_container()->add_env("CITY=K\xf6ln");
  EXPECT_EQ(
      Call<pb::CreateServiceResponse>("CreateService", request).status(),
      Status(Code::kInvalidArgument,
             R"(spec.task.container.env[0] is not UTF-8 text: "CITY=K\xf6ln"; write it as UTF-8)"));
}

TEST_F(AdviceTest, TheErrorForAnInvalidNameSaysWhatIsAllowed) {
  pb::CreateNetworkRequest request;
  request.mutable_spec()->mutable_annotations()->set_name("-net");
  EXPECT_THAT(Call<pb::CreateNetworkResponse>("CreateNetwork", request).status().message(),
              StartsWith("name must be valid as a DNS name component: letters, digits"));
}

TEST_F(AdviceTest, AChangeOfRoleThatCannotWorkSaysWhatToDo) {
  members.members = {{RaftId(1), "manager", "10.0.0.1:4242", true, true, true}};
  pb::Node node;
  node.set_id("w");
  Put(node);
  node.set_id("manager");
  node.set_role(pb::MANAGER);
  node.mutable_spec()->set_desired_role(pb::MANAGER);
  Put(node);
  const auto make = [this](pb::NodeRole role) {
    pb::UpdateNodeRequest request;
    request.set_node_id("w");
    *request.mutable_node_version() = Stored<pb::Node>("w")->meta().version();
    request.mutable_spec()->set_desired_role(role);
    return Call<pb::UpdateNodeResponse>("UpdateNode", request).status();
  };
  members.can_grow = false;
  EXPECT_THAT(make(pb::MANAGER).message(),
              HasSubstr("hint: restart the manager with plugins.consensus"));
}

}  // namespace
}  // namespace swarm::controlapi
