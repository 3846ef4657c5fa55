// Tests that a manager that is unsure of its leadership does not answer with possibly stale data.
// `members.asked` counts the calls of ConfirmLeadership, and `members.confirms` is their result.
#include <gtest/gtest.h>

#include "conformance/control_suite.h"
#include "swarm/store_errors.h"
#include "swarmkit/v1/health.pb.h"

namespace swarm::conformance {
namespace {

class ControlCurrencySuite : public ControlFixture {
 protected:
  Status Create(const std::string& name) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = ASpec(name);
    return Call<pb::CreateServiceResponse>("CreateService", request).status();
  }
  Status List() {
    return Call<pb::ListServicesResponse>("ListServices", pb::ListServicesRequest()).status();
  }
  // Makes ConfirmLeadership fail, as if another manager might lead.
  void BeUnsure() {
    members.confirms = {Code::kUnavailable, std::string(store_errors::kLostLeader)};
  }
};

// A read calls ConfirmLeadership. A successful write need not, because a majority has committed it.
TEST_F(ControlCurrencySuite, ReadsAskAndWritesDoNot) {
  EXPECT_EQ(Create("web"), Status::Ok());
  EXPECT_EQ(members.asked, 0) << "a successful write needs no ConfirmLeadership";
  EXPECT_EQ(List(), Status::Ok());
  EXPECT_EQ(members.asked, 1);
}

// If ConfirmLeadership fails, reads return its error, even in place of NotFound.
TEST_F(ControlCurrencySuite, AnUnsureManagerTellsNobodyWhatItHas) {
  EXPECT_EQ(Create("web"), Status::Ok());
  BeUnsure();
  EXPECT_EQ(List(), members.confirms);
  pb::GetServiceRequest request;
  request.set_service_id("nobody-has-it");
  EXPECT_EQ(Call<pb::GetServiceResponse>("GetService", request).status(), members.confirms)
      << "NotFound could be stale too";
}

// A refused write reveals stored state, as a read does, so it needs ConfirmLeadership too.
TEST_F(ControlCurrencySuite, ARefusalIsNewsToo) {
  EXPECT_EQ(Create("web"), Status::Ok());
  EXPECT_EQ(Create("web").code(), Code::kAlreadyExists);
  EXPECT_EQ(members.asked, 1);
  BeUnsure();
  EXPECT_EQ(Create("web"), members.confirms);
}

TEST_F(ControlCurrencySuite, HealthIsAboutThisManagerAlone) {
  BeUnsure();
  EXPECT_EQ(
      Call<pb::HealthCheckResponse>("/docker.swarmkit.v1.Health/Check", pb::HealthCheckRequest())
          .status(),
      Status::Ok());
}

}  // namespace
}  // namespace swarm::conformance
