#include "fields/secret_fields.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "swarmkit/v1/control.pb.h"

namespace swarm::fields {
namespace {

namespace pb = ::docker::swarmkit::v1;
using google::protobuf::Descriptor;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

void FindUnlisted(const Descriptor* type, std::set<const Descriptor*>* seen,
                  std::vector<std::string>* unlisted) {
  if (!seen->insert(type).second) return;
  for (int i = 0; i < type->field_count(); ++i) {
    const auto* field = type->field(i);
    if (SecrecyOf(*field) == Secrecy::kUnlisted) unlisted->push_back(field->full_name());
    const auto* value = field->is_map() ? field->message_type()->map_value() : field;
    if (value->message_type() != nullptr) FindUnlisted(value->message_type(), seen, unlisted);
  }
}

// The Create and Update requests together contain every kind of specification.
TEST(SecretFields, TheTableHasEveryTextThatAClientWrites) {
  const auto* control = pb::CreateServiceRequest::descriptor()->file()->service(0);
  std::set<const Descriptor*> seen;
  std::vector<std::string> unlisted;
  for (int i = 0; i < control->method_count(); ++i) {
    const std::string& name = control->method(i)->name();
    if (name.starts_with("Create") || name.starts_with("Update")) {
      FindUnlisted(control->method(i)->input_type(), &seen, &unlisted);
    }
  }
  EXPECT_TRUE(seen.contains(pb::ContainerSpec::descriptor()));
  EXPECT_THAT(unlisted, IsEmpty()) << "add them to the table in secret_fields.cpp";
}

TEST(SecretFields, AnUnlistedTextIsHidden) {
  pb::JoinTokens tokens;
  tokens.set_worker("SWMTKN");
  ASSERT_EQ(SecrecyOf(*tokens.GetDescriptor()->FindFieldByName("worker")), Secrecy::kUnlisted);
  EXPECT_THAT(SecretValues(tokens), ElementsAre("SWMTKN"));
  HideSecretValues(&tokens, "?");
  EXPECT_EQ(tokens.worker(), "");
}

TEST(SecretFields, ValuesAreFoundAndHiddenAtAnyDepthAndNamesStay) {
  pb::ServiceSpec spec;
  pb::ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.set_image("app:1");
  container.add_env("KEY=a=b");
  container.add_env("BARE");
  container.mutable_pull_options()->set_registry_auth("login");
  pb::Driver& driver = *container.add_mounts()->mutable_volume_options()->mutable_driver_config();
  (*driver.mutable_options())["o"] = "password=x";
  EXPECT_THAT(SecretValues(spec), UnorderedElementsAre("a=b", "", "login", "password=x"));
  HideSecretValues(&spec, "?");
  EXPECT_EQ(container.image(), "app:1");
  EXPECT_THAT(container.env(), ElementsAre("KEY=?", "BARE"));
  EXPECT_FALSE(container.has_pull_options());
  EXPECT_EQ(driver.options().at("o"), "?");
}

}  // namespace
}  // namespace swarm::fields
