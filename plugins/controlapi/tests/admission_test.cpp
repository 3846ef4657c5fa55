// How the control API consults admission plugins about services.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "api_fixture.h"
#include "fakes/instance_context.h"
#include "fakes/remote_call.h"
#include "peers/previous_release.h"
#include "secret_driver/drivers.h"
#include "service/label_warnings.h"
#include "service/release_records.h"
#include "swarm/admission.h"
#include "swarm/known_labels.h"
#include "validation/writes.h"

namespace swarm::controlapi {
namespace {

// Refuses images that begin with "bad", unless the stored service has the same image.
class BadImageRefuser final : public Admission {
 public:
  explicit BadImageRefuser(std::string refusal) : refusal_(std::move(refusal)) {}

  Status Check(const ServiceRequest& request) noexcept override {
    ++asked;
    caller = request.caller && request.caller->caller() ? request.caller->caller()->node_id : "";
    const std::string& image = request.spec.task().container().image();
    if (request.stored && request.stored->task().container().image() == image) return Status::Ok();
    if (image.starts_with("bad")) return {Code::kPermissionDenied, refusal_};
    return Status::Ok();
  }

  int asked = 0;
  std::string caller;

 private:
  const std::string refusal_;
};

pb::ServiceSpec WithImage(const std::string& image) {
  pb::ServiceSpec spec = ASpec("web");
  spec.mutable_task()->mutable_container()->set_image(image);
  return spec;
}

class AdmissionTest : public ApiTest {
 protected:
  AdmissionTest() {
    context_.router_part = &router_;
    context_.values = fakes::SettingReader::Read({&secret_driver::kFolderSetting, 1});
    context_.Provide<Store>(Store::kRole, repeating_);
    context_.Provide<Admission>(Admission::kRole, first_);
    context_.Provide<Admission>(Admission::kRole, second_);
    Restart();
  }
  ~AdmissionTest() override { Stop(); }

  void Stop() {
    if (!api_with_admission_) return;
    bool stopped = false;
    api_with_admission_->Stop([&stopped] { stopped = true; });
    sim_.Settle();
    EXPECT_TRUE(stopped);
    api_with_admission_.reset();
  }
  // The control API looks up the admission plugins only when it is created.
  void Restart() {
    Stop();
    auto made = ControlApi::Create(context_);
    ASSERT_TRUE(made.ok()) << made.status();
    api_with_admission_ = std::move(*made);
    api_with_admission_->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }

  Result<pb::Service> Create(const pb::ServiceSpec& spec) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = spec;
    auto response = Call<pb::CreateServiceResponse>("CreateService", request);
    if (!response.ok()) return response.status();
    return response->service();
  }
  Result<pb::Service> Update(const pb::Service& service, const pb::ServiceSpec& spec,
                             bool back = false) {
    pb::UpdateServiceRequest request;
    request.set_service_id(service.id());
    *request.mutable_service_version() = service.meta().version();
    *request.mutable_spec() = spec;
    if (back) request.set_rollback(pb::UpdateServiceRequest::PREVIOUS);
    auto response = Call<pb::UpdateServiceResponse>("UpdateService", request);
    if (!response.ok()) return response.status();
    return response->service();
  }

  fakes::FakeContext context_{machine_.runtime()};
  BadImageRefuser first_{"the first says no"};
  BadImageRefuser second_{"the second says no"};
  std::unique_ptr<ControlApi> api_with_admission_;
};

const Status kRefused(Code::kPermissionDenied, "the first says no");

TEST_F(AdmissionTest, AValidationAlsoAsksTheAdmissionPlugins) {
  validation::Request request;
  validation::Write& write = *request.add_writes();
  write.set_id("new web");
  *write.mutable_create_service()->mutable_spec() = WithImage("bad");
  const auto answer =
      Call<validation::Response>("/swarmd.v1.Deployments/ValidateDeployment", request).value();
  ASSERT_EQ(answer.refusals_size(), 1);
  EXPECT_EQ(validation::StatusOf(answer.refusals(0)), kRefused);
}

TEST_F(AdmissionTest, AMisspeltLabelPreventsNoRollbackRestoreOrOneOffJob) {
  const auto misspelt = [](const std::string& name) {
    pb::ServiceSpec spec = ASpec(name);
    auto& labels = *spec.mutable_annotations()->mutable_labels();
    labels["com.docker.stack.namespace"] = "shop";
    labels["swarm.shedule"] = "@daily";
    return spec;
  };
  swarmd::v1::Release release;
  *(*release.mutable_services())["earlier"].mutable_spec() = misspelt("earlier");
  swarmd::v1::StoredRollout restore;
  *restore.mutable_request()->mutable_plan()->add_steps()->mutable_spec() = misspelt("restored");
  Write([&](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(services::kReleases.Put(tx, services::ReleaseKey("shop", 1), release));
    return services::kRollouts.Put(tx, kit::DerivedId("shop"), restore);
  });
  EXPECT_EQ(Create(misspelt("new")).status().code(), Code::kInvalidArgument);
  EXPECT_EQ(Update(Create(ASpec("earlier")).value(), misspelt("earlier")).status(), Status::Ok());
  EXPECT_EQ(Create(misspelt("restored")).status(), Status::Ok());
  pb::ServiceSpec job = misspelt("job");
  job.mutable_replicated_job();
  (*job.mutable_annotations()->mutable_labels())["swarm.run-of"] = "earlier";
  EXPECT_EQ(Create(job).status(), Status::Ok());
}

TEST_F(AdmissionTest, AMigratedProcessKeepsItsExecutorIfAClientReplacesAllLabels) {
  const auto command = [](const std::string& name, const std::string& word) {
    pb::ServiceSpec spec = ASpec(name);
    spec.mutable_task()->mutable_container()->add_command(word);
    return spec;
  };
  const auto executor_after = [&](const pb::ServiceSpec& wanted) {
    pb::ServiceSpec spec = command(wanted.annotations().name(), "old");
    (*spec.mutable_annotations()->mutable_labels())["swarm.executor"] = "process";
    (*spec.mutable_annotations()->mutable_labels())["swarm.executor.migrated"] = "true";
    const auto labels = Update(Create(spec).value(), wanted).value().spec().annotations().labels();
    return labels.contains("swarm.executor") ? labels.at("swarm.executor") : "";
  };
  EXPECT_EQ(executor_after(command("changed", "new")), "process");
  pb::ServiceSpec removed = command("removed", "old");
  (*removed.mutable_annotations()->mutable_labels())["swarm.executor.migrated"] = "true";
  EXPECT_EQ(executor_after(removed), "");

  caller_ = std::make_shared<fakes::RemoteCall>();  // no admin
  EXPECT_EQ(executor_after(command("same", "old")), "process");
  EXPECT_EQ(executor_after(command("other", "new")), "");
}

TEST_F(AdmissionTest, ALoginIsDroppedIfTheImageMovesToAnotherRegistry) {
  pb::ServiceSpec spec = WithImage("r.test/app:1");
  pb::ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.mutable_pull_options()->set_registry_auth("e30=");
  pb::Service service = Create(spec).value();
  container.set_image("r.test/app:2");
  service = Update(service, spec).value();
  EXPECT_EQ(service.spec().task().container().pull_options().registry_auth(), "e30=");
  container.set_image("other.test/app:2");
  service = Update(service, spec).value();
  EXPECT_FALSE(service.spec().task().container().has_pull_options());
}

TEST_F(AdmissionTest, ListsTheLabelsOfPlugins) {
  const auto plugin = DeclareLabels({{"swarm.rack", LabelPlace::kNode}}).value();
  context_.Provide<KnownLabels>(KnownLabels::kRole, *static_cast<KnownLabels*>(plugin->role()));
  Restart();
  const auto known =
      Call<services::LabelList>("/swarmd.v1.Labels/ListLabels", swarmd::v1::ListLabelsRequest())
          .value();
  ASSERT_EQ(known.labels_size(), services::LabelsWithoutPlugins().labels_size() + 1);
  EXPECT_EQ(known.labels().rbegin()->ShortDebugString(), "key: \"swarm.rack\" place: NODE");
}

TEST_F(AdmissionTest, TheFirstRefusalReachesTheClientAsItIs) {
  EXPECT_EQ(Create(WithImage("bad")).status(), kRefused);
  EXPECT_EQ(second_.asked, 0);
  EXPECT_TRUE(Create(WithImage("good")).ok());
  EXPECT_GT(second_.asked, 0);
}

TEST_F(AdmissionTest, AnUpdateIsComparedWithWhatIsStored) {
  const auto created = Create(WithImage("good"));
  ASSERT_TRUE(created.ok()) << created.status();
  EXPECT_EQ(Update(*created, WithImage("bad")).status(), kRefused);
  EXPECT_EQ(Stored<pb::Service>(created->id())->spec().task().container().image(), "good");
  pb::Service old = *created;
  old.set_id("old");
  old.mutable_spec()->mutable_annotations()->set_name("old");
  old.mutable_spec()->mutable_task()->mutable_container()->set_image("bad");
  Put(old);
  pb::ServiceSpec more = Stored<pb::Service>("old")->spec();
  more.mutable_replicated()->set_replicas(5);
  const auto scaled = Update(*Stored<pb::Service>("old"), more);
  EXPECT_TRUE(scaled.ok()) << scaled.status();
}

// The spec in a rollback request is ignored; the previous spec is checked.
TEST_F(AdmissionTest, ARollbackIsCheckedWithThePreviousSpec) {
  pb::Service service;
  service.set_id("web-id");
  *service.mutable_spec() = WithImage("good");
  *service.mutable_previous_spec() = WithImage("bad");
  Put(service);
  EXPECT_EQ(Update(*Stored<pb::Service>("web-id"), WithImage("good"), true).status(), kRefused);
  const auto forward = Update(*Stored<pb::Service>("web-id"), WithImage("better"));
  ASSERT_TRUE(forward.ok()) << forward.status();
  EXPECT_TRUE(Update(*forward, WithImage("bad"), true).ok());
}

TEST_F(AdmissionTest, ARollbackIsRefusedIfThePreviousSpecCanNoLongerRun) {
  int count = 0;
  const auto roll_back_to = [&](const pb::ServiceSpec& previous) {
    pb::Service service;
    service.set_id("id-" + std::to_string(++count));
    *service.mutable_spec() = ASpec("web" + std::to_string(count));
    *service.mutable_previous_spec() = previous;
    *service.mutable_previous_spec()->mutable_annotations() = service.spec().annotations();
    Put(service);
    return Update(*Stored<pb::Service>(service.id()), service.spec(), true).status().message();
  };
  pb::ServiceSpec with_secret = ASpec("web");
  auto& secret = *with_secret.mutable_task()->mutable_container()->add_secrets();
  secret.set_secret_id("gone");
  secret.set_secret_name("password");
  EXPECT_EQ(roll_back_to(with_secret),
            "service web1 cannot return to its previous version, because secret password has been "
            "removed since; deploy that version again");

  pb::ServiceSpec with_network = ASpec("web");
  with_network.mutable_task()->add_networks()->set_target("gone");
  EXPECT_TRUE(roll_back_to(with_network).contains("network gone has been removed"));

  pb::Service other;
  other.set_id("other-id");
  *other.mutable_spec() = ASpec("other");
  pb::PortConfig& port = *other.mutable_spec()->mutable_endpoint()->add_ports();
  port.set_target_port(80);
  port.set_published_port(8080);
  Put(other);
  EXPECT_TRUE(roll_back_to(other.spec()).contains("'8080' is already in use by service 'other'"));

  other.set_id("idle-id");
  other.mutable_spec()->mutable_annotations()->set_name("idle");
  port.set_published_port(8081);
  const pb::ServiceSpec with_its_port = other.spec();
  (*other.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.stopped"] = "true";
  Put(other);
  EXPECT_TRUE(roll_back_to(with_its_port).contains("is stopped but keeps its ports"));
}

TEST_F(AdmissionTest, PluginsAreToldTheCaller) {
  caller_ = std::make_shared<fakes::RemoteCall>();
  const auto created = Create(WithImage("good"));
  ASSERT_TRUE(created.ok()) << created.status();
  EXPECT_EQ(first_.caller, "worker");
  first_.caller.clear();
  EXPECT_TRUE(Update(*created, WithImage("better")).ok());
  EXPECT_EQ(first_.caller, "worker");
}

// No plugin here decides about privileges, so no service may have them.
TEST_F(AdmissionTest, WithoutAPolicyPrivilegesBeyondDockerSwarmAreRefused) {
  pb::ServiceSpec spec = WithImage("good");
  spec.mutable_task()->mutable_container()->add_capability_add("NET_ADMIN");
  const auto created = Create(spec);
  ASSERT_TRUE(created.ok()) << created.status();
  (*spec.mutable_annotations()->mutable_labels())["swarm.devices"] = "/dev/ttyUSB0";
  const Status refused = Update(*created, spec).status();
  EXPECT_EQ(refused.code(), Code::kPermissionDenied);
  for (const char* part : {"service web may not have device:/dev/ttyUSB0: ", "admission-policy",
                           "\"service=web allow=device:/dev/ttyUSB0\""}) {
    EXPECT_NE(refused.message().find(part), std::string::npos) << part << "\n" << refused;
  }
  spec.mutable_annotations()->set_name("web2");
  EXPECT_EQ(Create(spec).status().code(), Code::kPermissionDenied);
  (*spec.mutable_annotations()->mutable_labels())["swarm.devices"] = "ttyUSB0";
  EXPECT_EQ(Create(spec).status().code(), Code::kInvalidArgument);
}

TEST_F(AdmissionTest, APolicyDecidesAboutPrivileges) {
  struct Generous final : Admission {
    Status Check(const ServiceRequest&) noexcept override { return Status::Ok(); }
    bool DecidesPrivileges() const noexcept override { return true; }
  } generous;
  context_.Provide<Admission>(Admission::kRole, generous);
  pb::ServiceSpec spec = WithImage("good");
  (*spec.mutable_annotations()->mutable_labels())["swarm.privileged"] = "true";
  EXPECT_EQ(Create(spec).status().code(), Code::kPermissionDenied)
      << "the policy is used only after a restart";
  Restart();
  const auto created = Create(spec);
  EXPECT_TRUE(created.ok()) << created.status();
}

}  // namespace
}  // namespace swarm::controlapi
