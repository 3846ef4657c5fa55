#include "service/payload_version.h"

#include <gmock/gmock.h>

#include "model/options.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;

class PayloadVersionTest : public testing::Test {
 protected:
  // Tries the writes as a manager would, which refuses an update that changes the content.
  void Deploy(const std::string& content, int year) {
    pb::SecretSpec wanted;
    wanted.mutable_annotations()->set_name("key");
    wanted.set_data(content);
    const WallTime now(std::chrono::years(year - 1970));
    for (const auto& [existing, spec] : WritesToDeploy(all_, wanted, now)) {
      if (existing != nullptr && existing->spec().data() != content) continue;
      pb::Secret& target = existing ? const_cast<pb::Secret&>(*existing) : all_.emplace_back();
      *target.mutable_spec() = spec;
      return;
    }
    FAIL() << "every write was refused";
  }
  std::string Current() const {
    std::string out;
    for (const pb::Secret& secret : CurrentVersions(all_)) {
      out += secret.spec().annotations().name() + "=" + secret.spec().data();
    }
    return out;
  }

  std::vector<pb::Secret> all_;
};

TEST_F(PayloadVersionTest, VersionNamesAreStableAcrossReleases) {
  EXPECT_EQ(NameOfVersion("k", "abc"), "k-ba7816bf8f");
}

TEST_F(PayloadVersionTest, ANameSaysNothingAboutTheContent) {
  std::set<std::string> names;
  for (const char* content : {"b", "c"}) {
    all_.clear();
    Deploy("a", 2020);
    Deploy(content, 2021);
    names.insert(all_.at(1).spec().annotations().name());
  }
  EXPECT_THAT(names, testing::ElementsAre(testing::MatchesRegex("key-[0-9a-f]{10}")));
}

TEST_F(PayloadVersionTest, AVersionThatIsNamedAfterItsContentStaysAsItIs) {
  Deploy("a", 2020);
  Deploy("b", 2021);
  all_[1].mutable_spec()->mutable_annotations()->set_name(NameOfVersion("key", "b"));
  const pb::Secret before = all_[1];
  Deploy("b", 2022);
  ASSERT_EQ(all_.size(), 2U);
  EXPECT_EQ(all_[1].DebugString(), before.DebugString());
}

TEST_F(PayloadVersionTest, OneVersionHasNoLabels) {
  Deploy("a", 2020);
  Deploy("a", 2021);
  ASSERT_EQ(all_.size(), 1U);
  EXPECT_EQ(all_[0].spec().annotations().name(), "key");
  EXPECT_TRUE(all_[0].spec().annotations().labels().empty());
}

TEST_F(PayloadVersionTest, TheLastDeploymentIsCurrentWhateverTheClocksSay) {
  int year = 2030;
  for (const char* content : {"a", "b", "c", "a", "b", "b", "a", "a"}) {
    Deploy(content, --year);
    EXPECT_EQ(Current(), std::string("key=") + content);
  }
  EXPECT_EQ(all_.size(), 3U);
}

TEST_F(PayloadVersionTest, TheSameDeploymentChangesNothing) {
  Deploy("a", 2020);
  Deploy("b", 2021);
  const std::string before = all_[1].DebugString();
  Deploy("b", 2022);
  EXPECT_EQ(all_[1].DebugString(), before);
}

TEST_F(PayloadVersionTest, ForgedLabelsCannotReplaceTheSecretsOfOthers) {
  const auto add = [this](const std::string& stack, const std::string& name,
                          const std::string& version_of, const std::string& deployed) {
    pb::SecretSpec& spec = *all_.emplace_back().mutable_spec();
    spec.set_data(stack + ";");
    spec.mutable_annotations()->set_name(name);
    auto& labels = *spec.mutable_annotations()->mutable_labels();
    labels["com.docker.stack.namespace"] = stack;
    option::kVersionOf.Set(&labels, version_of);
    option::kVersionDeployed.Set(&labels, deployed);
  };
  add("shop", "shop_mine", "key", "9");
  add("key-a", "key-a_b", "key", "9");
  add("", "key", "", "");
  EXPECT_EQ(Current(), "shop_mine=shop;key-a_b=key-a;key=;");
  all_.clear();
  add("shop", "shop_tls-0123456789", "shop_tls", "9");
  add("", "shop_tls", "", "");
  add("shop", "shop_eu_key", "", "9");
  add("shop_eu", "shop_eu_key-0123456789", "shop_eu_key", "1");
  EXPECT_EQ(Current(), "shop_tls=;shop_eu_key=shop_eu;");
}

// An earlier swarmctl gave its versions no labels.
TEST_F(PayloadVersionTest, AVersionWithoutLabelsIsReused) {
  Deploy("a", 2020);
  Deploy("b", 2021);
  all_[1].mutable_spec()->mutable_annotations()->clear_labels();
  all_[1].mutable_spec()->mutable_annotations()->set_name(NameOfVersion("key", "b"));
  Deploy("b", 2022);
  EXPECT_EQ(all_.size(), 2U);
  EXPECT_EQ(Current(), "key=b");
}

}  // namespace
}  // namespace swarm::services
