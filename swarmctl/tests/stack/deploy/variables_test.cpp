// Stored and lacking variables, from the files to the services that a deployment writes.
#include <gmock/gmock.h>

#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "../../fake_manager.h"
#include "../../objects.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmd/v1/variables.pb.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::UnorderedElementsAre;

class DeployedVariablesTest : public CommandTest {
 protected:
  DeployedVariablesTest() {
    Answer("ListNetworks", Make<pb::ListNetworksResponse>(R"(networks { id: "n1" spec {
        annotations { name: "s_default" labels { key: "com.docker.stack.namespace" value: "s" } }
    } })"));
    Answer("ListNodes", pb::ListNodesResponse());
    Answer("ListTasks", pb::ListTasksResponse());
    Answer("ListSecrets", pb::ListSecretsResponse());
    Answer("ListConfigs", pb::ListConfigsResponse());
    manager_->answers["ListServices"] = [this](const Payload&) {
      pb::ListServicesResponse out;
      if (service_.has_spec()) *out.add_services() = service_;
      return Payload::Of(std::move(out));
    };
    StoreWrites<pb::CreateServiceRequest, pb::CreateServiceResponse>("CreateService");
    StoreWrites<pb::UpdateServiceRequest, pb::UpdateServiceResponse>("UpdateService");
  }

  Outcome Deploy(const std::string& keys, std::vector<std::string> flags = {}) {
    files_["/p/c.yaml"] = "services: {web: {" + keys + "}}";
    flags.insert(flags.begin(), {"stack", "deploy", "-c", "/p/c.yaml", "s", "--wait=false"});
    return Run(std::move(flags));
  }
  void StoreVariables(const std::string& file, const std::map<std::string, std::string>& values) {
    swarmd::v1::StackVariables all;
    for (const auto& [name, value] : values) {
      auto& one = *all.add_variables();
      one.set_file(file);
      one.set_name(name);
      one.set_value(value);
    }
    Answer("ListVariables", all);
  }
  const auto& Env() const { return service_.spec().task().container().env(); }

  pb::Service service_;

 private:
  template <class Request, class Response>
  void StoreWrites(const std::string& method) {
    manager_->answers[method] = [this](const Payload& request) {
      service_.set_id("web");
      *service_.mutable_spec() = (*request.As<Request>())->spec();
      Response out;
      *out.mutable_service() = service_;
      return Payload::Of(std::move(out));
    };
  }
};

TEST_F(DeployedVariablesTest, AnUnsetVariableTakesNoValueAway) {
  for (const char* keys :
       {"image: i, environment: {A: '${VAR}'}", "image: i, environment: ['A=x${VAR}']",
        "image: i, environment: [VAR]", "image: i, command: 'run $VAR'", "image: 'i:1${VAR}'",
        "image: 'i:1${VAR:-}'", "image: i, labels: ['a=${VAR:+on}']",
        "image: i, ports: ['${VAR}:80']", "image: i, env_file: uses.env"}) {
    SCOPED_TRACE(keys);
    service_.Clear();
    files_ = {{"/p/.env", "VAR=8080"}, {"/p/uses.env", "A=${VAR}"}};
    ASSERT_EQ(Deploy(keys).exit_code, 0);
    const std::string deployed = service_.DebugString();
    files_.erase("/p/.env");
    EXPECT_THAT(Deploy(keys).err, HasSubstr("variable VAR is not set, but had a value for s_web"));
    EXPECT_EQ(service_.DebugString(), deployed);
    files_["/p/.env"] = "VAR=";
    EXPECT_EQ(Deploy(keys).exit_code, 0);
    files_.erase("/p/.env");
    EXPECT_EQ(Deploy(keys).exit_code, 0);
  }
}

TEST_F(DeployedVariablesTest, OnlyTheSameCheckoutReturnsFromAValueOfTheShellToADefault) {
  const std::string keys = "image: i, environment: {A: '${VAR:-0}'}";
  files_["/p/.env"] = "VAR=1";
  ASSERT_EQ(Deploy(keys).exit_code, 0);
  files_.erase("/p/.env");
  EXPECT_THAT(Deploy(keys).err, HasSubstr("VAR is not set, but"));
  setenv("VAR", "2", 1);
  EXPECT_EQ(Deploy(keys).exit_code, 0);
  unsetenv("VAR");
  EXPECT_THAT(Deploy(keys + ", command: 'run $VAR'").err, HasSubstr("VAR is not set, but"));
  files_["/q/c.yaml"] = "services: {web: {" + keys + "}}";
  EXPECT_THAT(Run({"stack", "deploy", "-c", "/q/c.yaml", "s", "--wait=false"}).err,
              HasSubstr("VAR is not set, but"));
  EXPECT_EQ(Deploy(keys).exit_code, 0);
  EXPECT_THAT(Env(), UnorderedElementsAre("A=0"));
}

TEST_F(DeployedVariablesTest, ARemovedServiceCountsWhileAVolumeFromItsTimeExists) {
  Answer("ListVariables", Make<swarmd::v1::StackVariables>(R"(removed_services {
      name: "s_web" sources: "VAR" removed_at { seconds: 50 } })"));
  const auto deploy = [this](const std::string& variable, const std::string& listed) {
    service_.Clear();
    manager_->stream = {Payload::Of(Make<swarmd::v1::ListLocalVolumesResponse>(listed))};
    files_["/p/c.yaml"] =
        "{volumes: {data: {}}, services: {web: {image: 'i:${" + variable + ":-1}'}}}";
    return Run({"stack", "deploy", "-c", "/p/c.yaml", "s", "--wait=false"});
  };
  const std::string old = R"(volumes { volume { name: "s_data" created_at { seconds: 40 } } })";
  EXPECT_THAT(deploy("VAR", old).err, HasSubstr("VAR is not set, but had a value for s_web"));
  EXPECT_EQ(deploy("NEVER_SET", old).exit_code, 0);
  EXPECT_EQ(deploy("VAR", "").exit_code, 0);
  EXPECT_EQ(deploy("VAR", R"(volumes { volume { name: "s_data" created_at { seconds: 60 } } })")
                .exit_code,
            0);
}

TEST_F(DeployedVariablesTest, AnErrorOfTheClusterKeepsItsLines) {
  Refuse("ListVariables", {Code::kInvalidArgument, "no access\nhint: ask"});
  EXPECT_THAT(Deploy("image: i").err, HasSubstr("no access\nhint: ask"));
  for (const char* verb : {"up", "ps"})
    EXPECT_THAT(Run({"compose", "-f", "/p/c.yaml", verb}).err, HasSubstr("no access\nhint: ask"));
}

TEST_F(DeployedVariablesTest, OnlyCommandsThatCreateContainersNeedEnvFiles) {
  files_["/p/c.yaml"] = "services: {web: {image: i, env_file: app.env}}";
  for (const char* verb : {"ps", "logs", "stop", "build"})
    EXPECT_THAT(Run({"compose", "-f", "/p/c.yaml", verb}).err, Not(HasSubstr("env"))) << verb;
  EXPECT_THAT(Run({"compose", "-f", "/p/c.yaml", "up"}).err, HasSubstr("app.env: no such file"));
}

TEST_F(DeployedVariablesTest, SecretUpdateTakesTheKeyOfTheProjectsSecret) {
  files_["compose.yaml"] = "{name: s, services: {web: {image: i}}, secrets: {key: {file: k}}}";
  files_["new"] = "value";
  EXPECT_THAT(Run({"secret", "update", "key", "new"}).err, HasSubstr("secret s_key not found"));
}

TEST_F(DeployedVariablesTest, AnAdministratorDeploysNoUnapprovedValue) {
  Answer("ListVariables", Make<swarmd::v1::StackVariables>(R"(variables {
      file: ".env" name: "VAR" value: "1" changed_by: "grant:ci" unapproved: true })"));
  for (const char* keys : {"image: 'i:${VAR:-0}'", "image: 'i:${VAR:?}'"})
    EXPECT_THAT(Deploy(keys).err, HasSubstr("a deployer has stored VAR"));
  EXPECT_FALSE(service_.has_spec());
}

TEST_F(DeployedVariablesTest, AValueThatEqualsItsDefaultMayGo) {
  files_["/p/.env"] = "VAR=1";
  ASSERT_EQ(Deploy("image: 'i:${VAR:-1}'").exit_code, 0);
  files_.erase("/p/.env");
  EXPECT_EQ(Deploy("image: 'i:${VAR:-1}'").exit_code, 0);
  EXPECT_EQ(Deploy("image: 'i:${VAR:-2}'").exit_code, 0);
}

TEST_F(DeployedVariablesTest, AServiceWithoutTheLabelKeepsItsEnvironment) {
  ASSERT_EQ(Deploy("image: i, environment: {A: b}").exit_code, 0);
  EXPECT_THAT(Deploy("image: i, environment: ['A=${VAR}']").err, HasSubstr("VAR is not set, but"));
  EXPECT_THAT(Deploy("image: i, environment: [A]").err, HasSubstr("A is not set, but"));
  EXPECT_EQ(Deploy("image: i").exit_code, 0);
}

TEST_F(DeployedVariablesTest, AMissingOrEmptyEnvFileTakesNoValueAway) {
  const std::string keys = "image: i, env_file: [{path: app.env, required: false}]";
  files_["/p/app.env"] = "A=1\nB=2";
  ASSERT_EQ(Deploy(keys).exit_code, 0);
  files_["/p/app.env"] = "# to do";
  EXPECT_THAT(Deploy(keys).err, HasSubstr("app.env is missing or empty, so s_web would lose A, B"));
  files_.erase("/p/app.env");
  EXPECT_THAT(Deploy(keys).err, HasSubstr("would lose A, B"));
  StoreVariables("app.env", {{"A", "3"}});
  EXPECT_EQ(Deploy(keys).exit_code, 0);
  EXPECT_THAT(Env(), UnorderedElementsAre("A=3"));
}

TEST_F(DeployedVariablesTest, StoredVariablesWinOverLocalFiles) {
  const std::string keys = "image: 'i:${VAR:?}', env_file: .env";
  StoreVariables(".env", {{"VAR", "stored"}});
  ASSERT_EQ(Deploy(keys).exit_code, 0);
  EXPECT_EQ(manager_->calls["ListVariables"], 1);
  files_["/p/.env"] = "VAR=outdated\nURL=//${VAR}";
  EXPECT_THAT(Deploy(keys).err, AllOf(HasSubstr(".env differs from the stored variables in VAR"),
                                      HasSubstr(".env also sets URL"), Not(HasSubstr("outdated"))));
  EXPECT_THAT(Env(), UnorderedElementsAre("VAR=stored", "URL=//stored"));
  files_["/p/other.env"] = "VAR=other";
  EXPECT_THAT(Deploy(keys, {"--env-file", "/p/other.env"}).err, HasSubstr("--env-file differs"));
  EXPECT_EQ(service_.spec().task().container().image(), "i:stored");
  EXPECT_THAT(Deploy(keys, {"--env-file", "/p/typo.env"}).err, HasSubstr("no such file"));
}

TEST_F(DeployedVariablesTest, NoDeploymentGoesOnWithoutTheStoredVariables) {
  const std::string keys = "image: 'i:${VAR}'";
  files_["/p/.env"] = "VAR=outdated";
  StoreVariables(".env", {{"VAR", "stored"}});
  ASSERT_EQ(Deploy(keys).exit_code, 0);
  for (const Status& error :
       {Status(Code::kUnavailable, "no leader"),
        Status(Code::kUnimplemented, "unknown service swarmd.v1.Variables")}) {
    Refuse("ListVariables", error);
    EXPECT_NE(Deploy(keys).exit_code, 0);
    EXPECT_EQ(service_.spec().task().container().image(), "i:stored");
    EXPECT_THAT(Run({"stack", "config", "-c", "/p/c.yaml"}).out, HasSubstr("i:outdated"));
  }
  // This stack has never had any, so a leader that cannot store them will do.
  service_.Clear();
  EXPECT_EQ(Deploy(keys).exit_code, 0);
}

TEST_F(DeployedVariablesTest, AServiceThatIsTooLargeIsNamedWithTheCause) {
  files_["/p/big.env"] = "A=" + std::string(1 << 20, 'x');
  EXPECT_THAT(Deploy("image: i, env_file: big.env").err,
              AllOf(HasSubstr("service web has 1"), HasSubstr("`env_file`")));
}

}  // namespace
}  // namespace swarm::ctl
