// Tests secrets whose values come from a Docker plugin. A fake server stands in for the plugin.
#include <gmock/gmock.h>

#include "fake_engine.h"
#include "rig.h"

namespace swarm::dispatcher {
namespace {

using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;
using testing::ElementsAre;
using testing::IsEmpty;

using Names = std::set<std::string>;

class DriverSecretsTest : public testing::Test {
 protected:
  void SetUp() override {
    plugin_.On("POST /Plugin.Activate", [](FakeConnection& connection, const FakeRequest&) {
      connection.Answer(200, R"({"Implements":["secretprovider"]})");
    });
    Answer(R"({"Value":"aHVudGVyMg=="})");
    rig_.Start();
    session_ = rig_.Connect("n1");
    pb::Secret secret;
    secret.set_id("s1");
    secret.mutable_spec()->mutable_annotations()->set_name("pw");
    secret.mutable_spec()->mutable_driver()->set_name("engine");  // its socket is engine.sock
    rig_.Put(secret);
  }
  std::string Folder() const {
    const std::string socket = plugin_.address().substr(std::string("unix://").size());
    return socket.substr(0, socket.rfind('/'));
  }
  void Answer(const std::string& body) {
    plugin_.On(
        "POST /SecretProvider.GetSecret",
        [body](FakeConnection& connection, const FakeRequest&) { connection.Answer(200, body); });
  }
  void PutTask(const std::string& id, pb::TaskState state) {
    auto spec = std::make_shared<pb::TaskSpec>();
    spec->mutable_container()->add_secrets()->set_secret_id("s1");
    Task task = MakeTask(id, "n1", state);
    task.spec = std::move(spec);
    rig_.PutTask(std::move(task));
  }
  void Listen() { stream_ = rig_.Assignments("n1", session_); }
  std::vector<Names> TakeChanges() {
    std::vector<Names> out;
    for (const auto& message : stream_->Take()) out.push_back(Changes(*message));
    return out;
  }

  FakeEngine plugin_;
  Rig rig_{{{"docker_plugins", Folder()}}};
  std::string session_;
  std::unique_ptr<Received<pb::AssignmentsMessage>> stream_;
};

TEST_F(DriverSecretsTest, TheValueComesWithTheTask) {
  Listen();
  TakeChanges();
  PutTask("t1", pb::ASSIGNED);
  const auto messages = stream_->Take();
  ASSERT_EQ(messages.size(), 1u);
  EXPECT_EQ(Changes(*messages[0]), (Names{"+secret:s1", "+task:t1"}));
  EXPECT_EQ(messages[0]->changes(0).assignment().secret().spec().data(), "hunter2");
  // Each task may get a different value.
  PutTask("t2", pb::ASSIGNED);
  EXPECT_THAT(TakeChanges(), ElementsAre(Names{"+secret:s1", "+task:t2"}));
}

TEST_F(DriverSecretsTest, TheInitialAssignmentsIncludeTheValue) {
  PutTask("t1", pb::PREPARING);
  PutTask("t2", pb::RUNNING);
  const std::size_t asked = plugin_.Asked().size();
  Listen();
  EXPECT_THAT(TakeChanges(), ElementsAre(Names{"+secret:s1", "+task:t1", "+task:t2"}));
  EXPECT_EQ(plugin_.Asked().size(), asked + 2) << "no value is fetched for the running task";
}

TEST_F(DriverSecretsTest, ANonReusableValueIsRemovedWhenItsTaskEnds) {
  Answer(R"({"Value":"aHVudGVyMg==","DoNotReuse":true})");
  Listen();
  TakeChanges();
  PutTask("t1", pb::ASSIGNED);
  EXPECT_THAT(TakeChanges(), ElementsAre(Names{"+secret:s1.t1", "+task:t1"}));
  rig_.EditTask("t1", [](Task& task) { task.status.state = pb::FAILED; });
  EXPECT_THAT(TakeChanges(), ElementsAre(Names{"-secret:s1", "-secret:s1.t1"}));
}

TEST_F(DriverSecretsTest, ATaskIsSentWithoutItsSecretIfTheDriverFails) {
  Answer(R"({"Err":"sealed"})");
  Listen();
  TakeChanges();
  PutTask("t1", pb::ASSIGNED);
  EXPECT_THAT(TakeChanges(), ElementsAre(Names{"+task:t1"}));
}

}  // namespace
}  // namespace swarm::dispatcher
