// Tests requests to a Docker plugin on a local unix socket.
#include "secret_driver/drivers.h"

#include <gtest/gtest.h>

#include <future>
#include <nlohmann/json.hpp>

#include "fake_engine.h"
#include "runtime/production.h"

namespace swarm::secret_driver {
namespace {

using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;
using Json = nlohmann::json;

constexpr const char* kActivate = "POST /Plugin.Activate";
constexpr const char* kGetSecret = "POST /SecretProvider.GetSecret";

Task ATask() {
  auto spec = std::make_shared<pb::TaskSpec>();
  spec->mutable_container()->set_image("web:1");
  auto service = std::make_shared<pb::Annotations>();
  service->set_name("web");
  (*service->mutable_labels())["a"] = "b";
  auto endpoint = std::make_shared<pb::Endpoint>();
  auto* port = endpoint->mutable_spec()->add_ports();
  port->set_target_port(80);
  port->set_protocol(pb::PortConfig::UDP);
  Task task;
  task.id = "t1";
  task.service_id = "s1";
  task.slot = 2;
  task.node_id = "n1";
  task.spec = std::move(spec);
  task.service_annotations = std::move(service);
  task.endpoint = std::move(endpoint);
  return task;
}

class DriversTest : public testing::Test {
 protected:
  DriversTest() { Answer(kActivate, 200, R"({"Implements":["secretprovider"]})"); }

  // The server's socket is engine.sock, so that is the driver's name.
  std::string Folder() const {
    const std::string socket = plugin_.address().substr(std::string("unix://").size());
    return socket.substr(0, socket.rfind('/'));
  }
  void Answer(const std::string& call, int status, const std::string& body) {
    plugin_.On(call, [this, call, status, body](FakeConnection& connection, const FakeRequest& r) {
      if (call == kGetSecret) question_ = r.body;
      connection.Answer(status, body);
    });
  }
  Result<Value> Ask(const std::string& driver = "engine") {
    pb::SecretSpec secret;
    secret.mutable_annotations()->set_name("pw");
    secret.mutable_driver()->set_name(driver);
    std::promise<Result<Value>> promise;
    drivers_.Ask(secret, ATask(),
                 [&promise](Result<Value> value) { promise.set_value(std::move(value)); });
    return promise.get_future().get();
  }

  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  FakeEngine plugin_;
  std::string question_;
  Drivers drivers_{*runtime_, Folder()};
};

TEST_F(DriversTest, APluginMakesTheValue) {
  Answer(kGetSecret, 200, R"({"Value":"aHVudGVyMg=="})");
  auto value = Ask();
  ASSERT_TRUE(value.ok()) << value.status();
  EXPECT_EQ(value->data, "hunter2");
  EXPECT_FALSE(value->for_one_task);
  EXPECT_EQ(Json::parse(question_),
            Json::parse(R"({"SecretName": "pw", "ServiceID": "s1", "ServiceName": "web",
                            "ServiceLabels": {"a": "b"}, "TaskID": "t1", "TaskName": "web.2.t1",
                            "TaskImage": "web:1", "NodeID": "n1",
                            "ServiceEndpointSpec": {"Ports": [{"Protocol": 1, "TargetPort": 80}]}})"));
  Answer(kGetSecret, 200, R"({"Value":"aHVudGVyMg==","DoNotReuse":true})");
  value = Ask();
  ASSERT_TRUE(value.ok()) << value.status();
  EXPECT_TRUE(value->for_one_task);
}

TEST_F(DriversTest, ErrorsExplainAPluginsBadAnswer) {
  const auto wrong = [this](int status, const std::string& body) {
    Answer(kGetSecret, status, body);
    return Ask().status().message();
  };
  EXPECT_EQ(wrong(200, R"({"Err":"no such key"})"), "plugin engine: no such key");
  EXPECT_EQ(wrong(500, R"({"Err":"sealed"})"), "plugin engine: sealed");
  EXPECT_EQ(wrong(404, "page not found"), "plugin engine: it answers with HTTP status 404");
  EXPECT_EQ(wrong(200, "[]"), "plugin engine: its answer is not a JSON object");
  EXPECT_EQ(wrong(200, R"({"Value":"?"})"), "plugin engine: its value is not in base64");
  EXPECT_EQ(wrong(200, "{}"), "plugin engine: its value has 0 bytes; 1 to 511999 are possible");
  Answer(kActivate, 200, R"({"Implements":["VolumeDriver"]})");
  EXPECT_EQ(Ask().status().message(),
            "plugin engine: it is not a secret driver: it does not implement secretprovider");
  plugin_.Stop();
  EXPECT_EQ(Ask().status().code(), Code::kNotFound);
}

TEST_F(DriversTest, TheErrorForAMissingPluginNamesItsSocket) {
  EXPECT_EQ(Ask("vault").status(),
            Status(Code::kNotFound, "plugin \"vault\" not found\nIt has to listen on " + Folder() +
                                        "/vault.sock, on every manager."));
  EXPECT_EQ(Ask("acme/vault").status(),
            Status(Code::kNotFound,
                   "plugin \"acme/vault\" not found\nPlugins that an engine manages cannot be "
                   "used; run it as a separate process."));
}

}  // namespace
}  // namespace swarm::secret_driver
