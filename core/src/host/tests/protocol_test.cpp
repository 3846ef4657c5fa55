#include "host/protocol.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace swarm::host {
namespace {

using testing::HasSubstr;

std::string RefusalOf(const std::string& rules, const std::string& field = "",
                      const std::string& file = "name: 'a.proto' package: 'a'",
                      const std::string& of_service = "") {
  google::protobuf::FileDescriptorSet files;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
      file +
          " syntax: 'proto3' message_type { name: 'M' field { name: 's' number: 1 type: "
          "TYPE_STRING " +
          field +
          " } } service { name: 'Gateway' method { name: 'Do' input_type: 'M' output_type: 'M' "
          "options { [swarm.sdk.rules] { " +
          rules + " } } } options { " + of_service + " } }",
      files.add_file()));
  return CheckProtocol(files).message();
}

TEST(Protocol, EachMethodNeedsItsRules) {
  EXPECT_EQ(RefusalOf("role: VIEWER effect: READS"), "");
  EXPECT_EQ(RefusalOf("role: ADMIN effect: WRITES audit: 'none'"), "");
  for (const char* rules : {"", "role: ADMIN", "effect: READS"})
    EXPECT_THAT(RefusalOf(rules), HasSubstr("a.proto: the method a.Gateway.Do does not say who"));
  EXPECT_THAT(RefusalOf("role: ADMIN effect: WRITES"), HasSubstr("need audit"));
  EXPECT_THAT(RefusalOf("role: VIEWER effect: WRITES audit: 'm'"), HasSubstr("VIEWER cannot"));
  for (const std::string own : {"own_checks: true", "audit_as: 'created'"})
    EXPECT_THAT(RefusalOf("role: ADMIN effect: READS " + own), HasSubstr("swarmd's own methods"));
}

TEST(Protocol, ADeployersRequestNamesOneStack) {
  const std::string rules = "role: DEPLOYER effect: READS";
  const std::string stack = "options { [swarm.sdk.field] { stack: true } }";
  EXPECT_THAT(RefusalOf(rules), HasSubstr("request needs a string"));
  EXPECT_EQ(RefusalOf(rules, stack), "");
  EXPECT_THAT(RefusalOf(rules, stack + " label: LABEL_REPEATED"), HasSubstr("must be one string"));
}

TEST(Protocol, AServiceCannotAllowMoreCallersThanTheRole) {
  EXPECT_THAT(RefusalOf("role: ADMIN effect: READS", "", "name: 'a.proto' package: 'a'",
                        "[docker.swarmkit.v1.service_access] { anonymous: true }"),
              HasSubstr("allows more callers"));
}

TEST(Protocol, NoNameIsTakenTwice) {
  const std::string rules = "role: ADMIN effect: READS";
  EXPECT_THAT(RefusalOf(rules, "", "name: 'a.proto' package: 'swarmd.v1'"),
              HasSubstr("swarmd.v1.Gateway is defined already"));
  EXPECT_THAT(RefusalOf(rules, "", "name: 'swarmd/v1/gateway.proto' package: 'a'"),
              HasSubstr("rename the file"));
}

}  // namespace
}  // namespace swarm::host
