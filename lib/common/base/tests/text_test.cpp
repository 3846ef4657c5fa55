#include <gtest/gtest.h>

#include "gotext/runes.h"
#include "swarmkit/v1/control.pb.h"
#include "text/json.h"
#include "text/utf8.h"

namespace swarm::text {
namespace {

namespace pb = ::docker::swarmkit::v1;

TEST(TextTest, DetectsAndRepairsInvalidUtf8) {
  for (const char* good : {"", "plain", "caf\xc3\xa9", "\xe2\x82\xac 5", "\xf0\x9f\x90\xb3"}) {
    EXPECT_TRUE(gotext::IsUtf8(good)) << good;
    EXPECT_EQ(Repaired(good), good);
  }
  for (const char* bad : {"caf\xe9", "\xc3", "\xc0\xaf", "\xed\xa0\x80", "\xf5\x80\x80\x80"}) {
    EXPECT_FALSE(gotext::IsUtf8(bad)) << bad;
    EXPECT_TRUE(gotext::IsUtf8(Repaired(bad))) << bad;
  }
}

TEST(TextTest, ARunOfBadBytesBecomesOneReplacementCharacter) {
  EXPECT_EQ(Repaired("caf\xe9\xe8 x\xff"), "caf\xef\xbf\xbd x\xef\xbf\xbd");
}

pb::CreateServiceRequest Request() {
  pb::CreateServiceRequest request;
  request.mutable_spec()->mutable_annotations()->set_name("web");
  auto& container = *request.mutable_spec()->mutable_task()->mutable_container();
  container.set_image("caf\xc3\xa9");
  container.add_env("A=1");
  return request;
}

TEST(TextTest, JsonStringsEscapeAndRepairBetweenPlainText) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"", ""},
      {"plain", "plain"},
      {"\"a\"\nb<", "\\\"a\\\"\\nb\\u003c"},
      {"caf\xc3\xa9 \xe2\x80\x8b.", "caf\xc3\xa9 \\u200b."},
      {"x\xff\xfey\xe2\x82z\xff\t", "x\xef\xbf\xbdy\xef\xbf\xbdz\xef\xbf\xbd\\t"}};
  for (const auto& [text, json] : cases) {
    std::string out;
    AppendString(text, out);
    EXPECT_EQ(out, '"' + std::string(json) + '"');
  }
}

TEST(TextTest, ARefusalNamesTheFieldAndTheText) {
  auto request = Request();
  EXPECT_EQ(CheckUtf8(request), Status::Ok());
  auto& container = *request.mutable_spec()->mutable_task()->mutable_container();
  container.add_env("B=caf\xe9");
  EXPECT_EQ(
      CheckUtf8(request),
      Status(Code::kInvalidArgument,
             R"(spec.task.container.env[1] is not UTF-8 text: "B=caf\xe9"; write it as UTF-8)"));
  request = Request();
  (*request.mutable_spec()->mutable_annotations()->mutable_labels())["zone"] = "\xff";
  EXPECT_EQ(CheckUtf8(request).message(),
            R"(spec.annotations.labels.value is not UTF-8 text: "\xff"; write it as UTF-8)");
}

TEST(TextTest, UnknownFieldsAreNotCheckedForUtf8) {
  auto request = Request();
  auto& unknown = *request.GetReflection()->MutableUnknownFields(&request);
  unknown.AddLengthDelimited(900, "\xff");
  unknown.AddGroup(901)->AddVarint(1, 300);
  EXPECT_EQ(CheckUtf8(request), Status::Ok());
}

TEST(TextTest, SecretDataNeedNotBeUtf8) {
  pb::CreateSecretRequest request;
  request.mutable_spec()->set_data("\xff\xfe");
  EXPECT_EQ(CheckUtf8(request), Status::Ok());
}

TEST(TextTest, RepairChangesOnlyInvalidStrings) {
  auto request = Request();
  const std::string before = request.SerializeAsString();
  Repair(request);
  EXPECT_EQ(request.SerializeAsString(), before);
  request.mutable_spec()->mutable_task()->mutable_container()->add_env("B=caf\xe9");
  (*request.mutable_spec()->mutable_annotations()->mutable_labels())["\xff"] = "\xff";
  Repair(request);
  EXPECT_EQ(CheckUtf8(request), Status::Ok());
  EXPECT_EQ(request.spec().task().container().env(1), "B=caf\xef\xbf\xbd");
}

}  // namespace
}  // namespace swarm::text
