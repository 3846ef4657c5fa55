#include "host/protocol.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace swarm::host {
namespace {

using testing::HasSubstr;

std::string RefusalOf(const std::string& rules, const std::string& field = "",
                      const std::string& file = "name: 'a.proto' package: 'a'") {
  google::protobuf::FileDescriptorSet files;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
      file +
          " syntax: 'proto3' message_type { name: 'M' field { name: 's' number: 1 type: "
          "TYPE_STRING " +
          field +
          " } } service { name: 'Gateway' method { name: 'Do' input_type: 'M' output_type: 'M' "
          "options { [swarm.sdk.rules] { " +
          rules + " } } } }",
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
}

TEST(Protocol, ADeployersRequestNamesOneStack) {
  const std::string rules = "role: DEPLOYER effect: READS";
  const std::string stack = "options { [swarm.sdk.field] { stack: true } }";
  EXPECT_THAT(RefusalOf(rules), HasSubstr("request needs a string"));
  EXPECT_EQ(RefusalOf(rules, stack), "");
  EXPECT_THAT(RefusalOf(rules, stack + " label: LABEL_REPEATED"), HasSubstr("must be one string"));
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
