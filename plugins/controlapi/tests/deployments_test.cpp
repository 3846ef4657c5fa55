// Validations of whole deployments.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <string>
#include <vector>

#include "api_fixture.h"
#include "validation/writes.h"

namespace swarm::controlapi {
namespace {

class DeploymentsTest : public ApiTest {
 protected:
  template <class M>
  static M Read(const std::string& text) {
    M message;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
    return message;
  }
  static std::string Spec(const std::string& name, const std::string& container = "",
                          const std::string& more = "") {
    return "spec { annotations { name: '" + name + "' } replicated { replicas: 1 } " + more +
           " task { container { image: 'busybox' " + container + " } } }";
  }
  static std::string NewService(const std::string& name, const std::string& container = "",
                                const std::string& more = "") {
    return "writes { id: 'new " + name + "' create_service { " + Spec(name, container, more) + "}}";
  }
  static std::string NewSecret(const std::string& name, const std::string& data) {
    return "writes { id: 'new " + name + "' create_secret { spec { annotations { name: '" + name +
           "' } data: '" + data + "' } } }";
  }
  static std::string Uses(const std::string& name) {
    return "secrets { secret_id: 'new " + name + "' secret_name: '" + name +
           "' file { name: 'f' } }";
  }

  // Returns "INDEX MESSAGE" for each refusal, or the error of the call.
  std::vector<std::string> Refusals(const std::string& writes) {
    const Index before = store_.Read()->index();
    const auto answer = Call<validation::Response>("/swarmd.v1.Deployments/ValidateDeployment",
                                                   Read<validation::Request>(writes));
    EXPECT_EQ(store_.Read()->index(), before);
    if (!answer.ok()) return {answer.status().message()};
    std::vector<std::string> out;
    for (const validation::Refusal& refusal : answer->refusals()) {
      out.push_back(std::to_string(refusal.write()) + " " + refusal.message());
    }
    return out;
  }

  const std::string port_ = "endpoint { ports { target_port: 80 published_port: 80 } }";
};

class ServiceNetworksTest : public DeploymentsTest {
 protected:
  static std::string Named(const std::string& name, const std::string& stack) {
    return "annotations { name: '" + name +
           "' labels { key: 'com.docker.stack.namespace' value: '" + stack + "' } }";
  }
  void AddNetwork(const std::string& id, const std::string& name, const std::string& stack) {
    auto network = Read<pb::Network>("id: '" + id + "' spec { " + Named(name, stack) +
                                     " ipam { configs { subnet: '10.9.0.0/24' reserved { key: "
                                     "'printer' value: '10.9.0.9' } } } }");
    if (name != "back")
      (*network.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.network-of"] =
          "back";
    Put(network);
  }
  // Returns the error, or "".
  std::string Join(const std::string& name, const std::string& stack, const std::string& network,
                   const std::string& address = "") {
    auto request = Read<pb::CreateServiceRequest>(
        "spec { " + Named(name, stack) +
        " replicated { replicas: 1 } task { container { image: 'busybox' } networks { target: '" +
        network + "' } } }");
    if (!address.empty())
      request.mutable_spec()->mutable_task()->mutable_networks(0)->add_addresses(address);
    return Call<pb::CreateServiceResponse>("CreateService", request).status().message();
  }
  std::string NameOfNetwork(const std::string& id) {
    return store_.Read()->Get<pb::Network>(id)->spec().annotations().name();
  }
};

TEST_F(ServiceNetworksTest, AFixedAddressMustBeFreeAndInTheSubnet) {
  AddNetwork("one", "back", "shop");
  EXPECT_EQ(Join("dns", "shop", "one", "10.9.0.2"), "");
  for (const auto& [address, why] :
       {std::pair("10.9.0.2", "service dns has it"), std::pair("10.9.0.1", "gateway"),
        std::pair("10.9.0.255", "last address"), std::pair("10.9.0.9", "printer"),
        std::pair("10.8.0.2", "outside of 10.9.0.0/24"), std::pair("::1", "not an IPv4")})
    EXPECT_THAT(Join("web", "shop", "one", address), testing::HasSubstr(why));
}

TEST_F(ServiceNetworksTest, TheVersionThatAServiceMovesToGetsTheName) {
  AddNetwork("one", "back", "shop");
  AddNetwork("two", "back-new", "shop");
  AddNetwork("foreign", "back-foreign", "bank");
  EXPECT_EQ(Join("thief", "bank", "foreign"), "");
  EXPECT_EQ(NameOfNetwork("one"), "back");
  EXPECT_EQ(Join("a", "shop", "two"), "");
  EXPECT_EQ(NameOfNetwork("one") + " " + NameOfNetwork("two"), "back-one back");
  EXPECT_EQ(Join("b", "shop", "one"), "");
  EXPECT_EQ(NameOfNetwork("one") + " " + NameOfNetwork("two"), "back back-two");
  EXPECT_EQ(Join("guest", "bank", "one"), "");
  EXPECT_THAT(Join("c", "shop", "two"), testing::HasSubstr("service guest uses it from outside"));
}

TEST_F(DeploymentsTest, LaterWritesSeeEarlierOnes) {
  EXPECT_THAT(Refusals(NewSecret("pw", "x") + NewService("web", Uses("pw"))), testing::IsEmpty());
  EXPECT_THAT(Refusals(NewService("web", Uses("pw"))),
              testing::ElementsAre("0 secret not found: pw"));
}

TEST_F(DeploymentsTest, AnInternalSecretCannotBeUsedChangedOrRemoved) {
  const std::string spec = "spec { annotations { name: 'key' } }";
  Put(Read<pb::Secret>("id: 'new key' internal: true " + spec));
  EXPECT_THAT(Refusals(NewService("web", Uses("key"))),
              testing::ElementsAre("0 secret not found: key"));
  const auto update =
      Read<pb::UpdateSecretRequest>("secret_id: 'new key' secret_version {} " + spec);
  EXPECT_EQ(Call<pb::UpdateSecretResponse>("UpdateSecret", update).status().code(),
            Code::kNotFound);
  const auto remove = Read<pb::RemoveSecretRequest>("secret_id: 'new key'");
  EXPECT_EQ(Call<pb::RemoveSecretResponse>("RemoveSecret", remove).status().code(),
            Code::kNotFound);
}

TEST_F(DeploymentsTest, ReportsAllRefusalsWithoutFollowUpErrors) {
  Put(Read<pb::Network>("id: 'in' spec { annotations { name: 'ingress' } ingress: true }"));
  EXPECT_THAT(
      Refusals(NewSecret("pw", "") + NewService("web", Uses("pw"), port_) + NewService("WEB") +
               NewService("api", "", port_) + "writes { load_image: 'no name' }"),
      testing::ElementsAre(testing::StartsWith("0 secret data"),
                           testing::ContainsRegex("^2 .*service WEB already exists"),
                           testing::StartsWith("3 port '80' is already in use by service 'web'"),
                           testing::StartsWith("4 ")));
}

TEST_F(DeploymentsTest, APortIsFreeAfterTheWriteThatGivesItUp) {
  Put(Read<pb::Network>("id: 'in' spec { annotations { name: 'ingress' } ingress: true }"));
  Put(Read<pb::Service>("id: 'old' " + port_ + Spec("old", "", port_)));
  const std::string takes = NewService("web", "", port_);
  const std::string update =
      "writes { update_service { service_id: 'old' service_version {} " + Spec("old") + "} }";
  EXPECT_THAT(Refusals(takes + update), testing::ElementsAre(testing::StartsWith("0 port '80'")));
  EXPECT_THAT(Refusals(update + takes), testing::IsEmpty());
  EXPECT_THAT(Refusals("writes { remove_service { service_id: 'old' } }" + takes),
              testing::IsEmpty());
}

TEST_F(DeploymentsTest, WritesAndRefusalsAreLimitedAndChecked) {
  std::string writes;
  for (int i = 0; i < validation::kMaxWrites; ++i) writes += "writes { load_image: '' }";
  EXPECT_THAT(Refusals(writes), testing::SizeIs(validation::kMaxRefusals));
  EXPECT_THAT(Refusals(writes + "writes { load_image: 'a' }"),
              testing::ElementsAre(testing::HasSubstr("has 2001 writes")));
  EXPECT_THAT(Refusals("writes {}"), testing::ElementsAre(testing::HasSubstr("has no request")));
  EXPECT_THAT(Refusals("writes { id: 'stored' create_network {} }"),
              testing::ElementsAre(testing::HasSubstr("needs an id of its own")));
}

}  // namespace
}  // namespace swarm::controlapi
