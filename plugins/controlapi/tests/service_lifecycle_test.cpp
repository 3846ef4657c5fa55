#include "api_fixture.h"
#include "conditions/node_report.h"
#include "model/service.h"
#include "slots/stops.h"
#include "swarmd/v1/lifecycle.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::controlapi {
namespace {

using swarmd::v1::Lifecycle;

class LifecycleCallsTest : public ApiTest {
 protected:
  LifecycleCallsTest() {
    pb::Service service;
    service.set_id("web");
    *service.mutable_spec() = ASpec("web");
    service.mutable_spec_version()->set_index(3);
    Put(service);
  }

  template <class Request, class Response>
  Status Ask(UnaryMethod<Request, Response> method, Request request = {}) {
    request.set_service_id("web");
    return Call<Response>(method.path, request).status();
  }

  void AddTask(const std::string& id, std::uint64_t slot, pb::TaskState state) {
    pb::Task task;
    task.set_id(id);
    task.set_service_id("web");
    task.set_slot(slot);
    task.set_node_id("n1");
    *task.mutable_spec() = Web()->spec().task();
    task.mutable_status()->set_state(state);
    task.set_desired_state(IsTerminal(state) ? pb::SHUTDOWN : pb::RUNNING);
    PutTask(task);
  }

  std::shared_ptr<const pb::Service> Web() { return Stored<pb::Service>("web"); }
  TaskPtr TaskNamed(const std::string& id) { return store_.Read()->GetTask(id); }
};

TEST_F(LifecycleCallsTest, StopAndStartMakeNoVersion) {
  const std::string before = Web()->spec().SerializeAsString();
  ASSERT_TRUE(Ask(Lifecycle::kStopService).ok());
  EXPECT_TRUE(model::Of(*Web()).IsStopped());
  ASSERT_TRUE(Ask(Lifecycle::kStartService).ok());
  EXPECT_EQ(Web()->spec().SerializeAsString(), before);
  EXPECT_EQ(Web()->spec_version().index(), 3U);
  EXPECT_FALSE(Web()->has_previous_spec());
}

TEST_F(LifecycleCallsTest, AnUpdateLeavesNoStoppedVersionToRollBackTo) {
  pb::UpdateServiceRequest update;
  *update.mutable_spec() = Web()->spec();
  ASSERT_TRUE(Ask(Lifecycle::kStopService).ok());
  *update.mutable_service_version() = Web()->meta().version();
  ASSERT_TRUE(Ask(pb::Control::kUpdateService, update).ok());
  EXPECT_FALSE(model::Of(*Web()).IsStopped());
  ASSERT_TRUE(Web()->has_previous_spec());
  EXPECT_FALSE(model::Of(Web()->previous_spec()).IsStopped());
}

TEST_F(LifecycleCallsTest, AOneOffJobOfTheStackBorrowsThePortOfAStoppedService) {
  pb::Service proxy;
  proxy.set_id("proxy");
  *proxy.mutable_spec() = ASpec("proxy");
  pb::PortConfig& port = *proxy.mutable_spec()->mutable_endpoint()->add_ports();
  port.set_target_port(80);
  port.set_published_port(80);
  Put(proxy);
  const auto ask = [this]<class Request, class Response>(UnaryMethod<Request, Response> method) {
    Request request;
    request.set_service_id("proxy");
    return Call<Response>(method.path, request).status();
  };
  const auto borrow = [&](bool is_one_off, const std::string& stack) {
    pb::CreateServiceRequest request;
    pb::ServiceSpec& spec = *request.mutable_spec() = ASpec("certbot");
    spec.mutable_replicated_job();
    *spec.mutable_endpoint()->add_ports() = port;
    spec.mutable_endpoint()->mutable_ports(0)->set_publish_mode(pb::PortConfig::HOST);
    auto* labels = spec.mutable_annotations()->mutable_labels();
    if (is_one_off) option::kRunOf.Set(labels, "web");
    if (!stack.empty()) model::SetStack(stack, labels);
    return Call<pb::CreateServiceResponse>(pb::Control::kCreateService.path, request).status();
  };
  const auto is_taken = [](const Status& status) {
    return status.message().contains("port '80' is already in use");
  };
  EXPECT_PRED1(is_taken, borrow(true, ""));
  ASSERT_TRUE(ask(Lifecycle::kStopService).ok());
  EXPECT_PRED1(is_taken, borrow(false, ""));
  EXPECT_PRED1(is_taken, borrow(true, "other"));
  ASSERT_EQ(borrow(true, ""), Status::Ok());
  EXPECT_PRED1(is_taken, ask(Lifecycle::kStartService));
}

TEST_F(LifecycleCallsTest, AStartFreesOnlyTheSlotsThatHaveEnded) {
  AddTask("crashed", 1, pb::FAILED);
  AddTask("successor", 1, pb::RUNNING);
  AddTask("done", 2, pb::COMPLETE);
  ASSERT_TRUE(Ask(Lifecycle::kStartService).ok());
  EXPECT_FALSE(slots::IsVacated(*TaskNamed("crashed")));
  EXPECT_FALSE(slots::IsVacated(*TaskNamed("successor")));
  EXPECT_TRUE(slots::IsVacated(*TaskNamed("done")));
}

TEST_F(LifecycleCallsTest, ATimeoutIsRefusedIfANodeWouldIgnoreIt) {
  pb::Node node;
  node.set_id("n1");
  node.mutable_status()->set_state(pb::NodeStatus::READY);
  Put(node);
  AddTask("task", 1, pb::RUNNING);
  swarmd::v1::AnnounceStopRequest request;
  request.set_grace_seconds(2);
  EXPECT_EQ(Ask(Lifecycle::kAnnounceStop, request).code(), Code::kFailedPrecondition);

  Write([](Transaction& tx) {
    auto upgraded = std::make_shared<pb::Node>(*tx.Get<pb::Node>("n1"));
    conditions::Set(conditions::Ability::kChangesGrace, upgraded->mutable_description());
    return tx.Update(std::move(upgraded));
  });
  ASSERT_TRUE(Ask(Lifecycle::kAnnounceStop, request).ok());
  EXPECT_EQ(model::Of(*TaskNamed("task")).grace(), std::chrono::seconds(2));
  EXPECT_EQ(model::Of(*Web()).grace(), model::kDefaultGrace);
}

}  // namespace
}  // namespace swarm::controlapi
