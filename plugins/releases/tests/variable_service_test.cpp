#include "variable_service.h"

#include <gmock/gmock.h>

#include <map>
#include <optional>
#include <string>

#include "fakes/router.h"
#include "fakes/world.h"
#include "removed_services.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_releases;

namespace swarm::releases {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;
using Values = std::map<std::string, std::string>;
using Reply = std::shared_ptr<std::optional<Result<Payload>>>;

class VariableServiceTest : public testing::Test {
 protected:
  VariableServiceTest() {
    world_.context().router_part = &router_;
    world_.AddCluster();
    world_.Start(swarm_plugin_releases);
  }

  Reply Send(const std::string& method, Payload request) {
    auto reply = std::make_shared<Reply::element_type>();
    router_.Call(std::make_shared<fakes::MemoryCall>("/swarmd.v1.Variables/" + method, Identity(),
                                                     Listener::kLocal),
                 std::move(request), [reply](Result<Payload> got) { *reply = std::move(got); });
    return reply;
  }
  Result<Payload> Await(const Reply& reply) {
    EXPECT_TRUE(world_.Until([&] { return reply->has_value(); }));
    return reply->value_or(Status(Code::kUnavailable, "no answer"));
  }
  Reply Change(const std::string& stack, const Values& set, const std::string& unset = "") {
    api::ChangeVariablesRequest request;
    request.set_stack(stack);
    request.set_file(".env");
    for (const auto& [name, value] : set) {
      auto& one = *request.add_set();
      one.set_name(name);
      one.set_value(value);
    }
    if (!unset.empty()) request.add_unset(unset);
    return Send("ChangeVariables", Payload::Of(std::move(request)));
  }
  Values Stored(const std::string& stack) {
    api::ListVariablesRequest request;
    request.set_stack(stack);
    const auto answer = Await(Send("ListVariables", Payload::Of(std::move(request))));
    const auto all = answer.value().As<api::StackVariables>().value();
    Values out;
    for (const auto& one : all->variables()) out[one.name()] = one.value();
    return out;
  }

  fakes::MemoryRouter router_;
  fakes::World world_;
};

TEST_F(VariableServiceTest, ConcurrentChangesAddUp) {
  for (const Reply& reply : {Change("shop", {{"A", "1"}, {"B", "1"}}), Change("shop", {{"C", ""}}),
                             Change("Shop", {{"D", "1"}}), Change("shop", {{"A", "2"}}, "B")})
    EXPECT_TRUE(Await(reply).ok());
  EXPECT_THAT(Stored("shop"), ElementsAre(Pair("A", "2"), Pair("C", "")));
  EXPECT_THAT(Stored("Shop"), ElementsAre(Pair("D", "1")));
}

TEST_F(VariableServiceTest, TheLastVariableTakesTheRecordWithIt) {
  ASSERT_TRUE(Await(Change("shop", {{"A", "1"}})).ok());
  EXPECT_EQ(kVariables.Keys(*world_.view()).size(), 1U);
  ASSERT_TRUE(Await(Change("shop", {}, "A")).ok());
  EXPECT_EQ(kVariables.Keys(*world_.view()).size(), 0U);
}

TEST_F(VariableServiceTest, ARemovedServiceLeavesTheNamesOfItsVariablesUntilItReturns) {
  const auto fill = [](pb::Service& service) {
    auto& annotations = *service.mutable_spec()->mutable_annotations();
    annotations.set_name("shop_db");
    (*annotations.mutable_labels())["com.docker.stack.namespace"] = "shop";
    (*annotations.mutable_labels())["swarm.variables"] = "TOKEN";
    for (const char* entry : {"A=hidden", "B="})
      service.mutable_spec()->mutable_task()->mutable_container()->add_env(entry);
  };
  const auto is_noted = [this] { return !kRemovedServices.Keys(*world_.view()).empty(); };
  world_.AddService("first", 1, fill);
  world_.RemoveService("first");
  ASSERT_TRUE(world_.Until(is_noted));
  api::ListVariablesRequest request;
  request.set_stack("shop");
  const auto answer = Await(Send("ListVariables", Payload::Of(std::move(request))));
  const auto all = answer.value().As<api::StackVariables>().value();
  ASSERT_EQ(all->removed_services_size(), 1);
  EXPECT_EQ(all->removed_services(0).sources(), "TOKEN");
  EXPECT_THAT(all->removed_services(0).filled(), ElementsAre("A"));
  world_.AddService("second", 1, fill);
  EXPECT_TRUE(world_.Until([&] { return !is_noted(); }));
}

TEST_F(VariableServiceTest, ARefusedChangeStoresNothing) {
  const auto refusal = [this](const Values& set) {
    return Await(Change("shop", set)).status().message();
  };
  const std::string large(100 << 10, 'x');
  EXPECT_THAT(refusal({{"A", "1"}, {"B C", "1"}}), HasSubstr("cannot have spaces"));
  EXPECT_THAT(refusal({{"A", std::string(1, '\0')}}), HasSubstr("NUL"));
  EXPECT_THAT(refusal({{"A", large + large}}), HasSubstr("the limit is 128 KiB"));
  EXPECT_THAT(refusal({{"A", large}, {"B", large}, {"C", large}}), HasSubstr("256 KiB"));
  Values many;
  for (int i = 0; i <= 1000; ++i) many["V" + std::to_string(i)] = "";
  EXPECT_THAT(refusal(many), HasSubstr("1,000"));
  EXPECT_TRUE(Stored("shop").empty());
}

}  // namespace
}  // namespace swarm::releases
