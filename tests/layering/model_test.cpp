// Each question about a service has one answer, so only the model reads the raw fields. The same
// holds for the names of methods and for the types of stored messages.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "source_tree.h"

namespace swarm::layering {
namespace {

struct Rule {
  const char* pattern;
  std::vector<std::string> allowed;  // prefixes of paths
  std::vector<std::string> examples;
};

// Fails for each line of product code that matches, and for each exception that is not needed.
void ExpectOnlyWhereAllowed(const Rule& rule, const char* advice) {
  const RE2 pattern(rule.pattern);
  for (const std::string& example : rule.examples)
    EXPECT_TRUE(RE2::PartialMatch(example, pattern)) << example;
  const SourceTree tree;
  std::set<std::string> unused(rule.allowed.begin(), rule.allowed.end());
  for (const char* folder : {"client", "core", "lib", "plugins", "sdk/kit", "swarmctl", "swarmd"}) {
    for (const std::string& file : tree.Sources(folder)) {
      if (file.contains("/tests/")) continue;
      const auto allowed = std::ranges::find_if(
          rule.allowed, [&file](const std::string& prefix) { return file.starts_with(prefix); });
      for (const std::string& line : tree.Lines(file)) {
        if (!RE2::PartialMatch(line.substr(0, line.find("// ")), pattern)) continue;
        if (allowed == rule.allowed.end()) {
          ADD_FAILURE() << file << ": " << line << "\n" << advice;
        } else {
          unused.erase(*allowed);
        }
      }
    }
  }
  EXPECT_THAT(unused, testing::IsEmpty()) << "These no longer need to be listed.";
}

TEST(OneModelTest, OnlyConvertersAndExecutorsReadRawMounts) {
  ExpectOnlyWhereAllowed(
      {R"((\.|->)mounts(_size)?\()",
       {"lib/model/service/",
        // These translate, copy or validate the fields.

        "plugins/audit/src/methods.cpp", "plugins/controlapi/src/container_spec.cpp",
        "plugins/dockerapi/src/tasks/container_view.cpp", "swarmctl/src/convert/",
        "swarmctl/src/services/",
        // These mount them.
        "lib/node/supervisor/", "plugins/executor-"},
       {"for (const auto& mount : container.mounts()) {", "return spec->mounts_size() > 0;"}},
      "Ask model::Of(spec).Mounts() of model/service.h.");
}

TEST(OneModelTest, OnlyTheModelAndTheCodecKnowTheKeysOfLabels) {
  ExpectOnlyWhereAllowed(
      {R"re("swarm\.[a-z.:-]+"|"com\.docker\.stack\.namespace"|)re"
       R"re((\b(find|contains|count|at|erase)\(|\[)[^()\]]*(\(\s*)?(option::k\w+\.key|k(Stack|Executors?)Label))re",
       {"lib/model/service/", "lib/model/conditions/",
        // The SDK has released these names, and cannot use the model.
        "core/include/swarm/placement.h", "sdk/kit/",
        // This plugin is an example for authors, so it uses only the SDK.
        "plugins/notify/src/message.cpp",
        // This kind of stored record has the name of a label.
        "plugins/schedules/src/record."},
       {R"(return labels.contains("swarm.schedule");)", "labels.find(access::kStackLabel);",
        "labels.find(std::string(option::kGpus.key));", "labels[kStackLabel] = name;"}},
      "Use an option of model/options.h, model::StackOf, or lib/model/conditions.");
}

TEST(OneModelTest, OnlyTheModelInterpretsRestartsAndGracePeriods) {
  ExpectOnlyWhereAllowed(
      {R"(has_restart\(|restart\(\)\.(condition|max_attempts|window|delay)\(|[.>]stop_grace_period\()",
       {"lib/model/service/",
        // These fill in, validate or show the fields.
        "lib/model/spec/src/defaults.cpp", "swarmctl/src/services/",
        // The kit cannot use the model.
        "sdk/kit/src/stacks.cpp"},
       {"if (!task.has_restart()) return true;", "ToDuration(spec.stop_grace_period());"}},
      "Use model/lifecycle.h.");
}

TEST(TypedCallsTest, NoMethodIsNamedByAString) {
  ExpectOnlyWhereAllowed({R"("/[a-z][a-z0-9_.]*\.[A-Z]\w*/)",
                          {// This table has prefixes of paths.
                           "lib/model/peers/include/peers/abilities.h",
                           // Our copy of etcd's protocol declares only messages.
                           "plugins/consensus-etcd/src/client.cpp",
                           // No server has the method that this pings with.
                           "sdk/kit/src/manager_stream.cpp"},
                          {R"(channel.Call("/swarmd.v1.Releases/ApplyRelease", request);)"}},
                         "Use the method's description in the generated header NAME.calls.h.");
}

TEST(TypedCallsTest, NoStoredMessageIsCastByHand) {
  ExpectOnlyWhereAllowed(
      {"static_(pointer_)?cast<const pb::",
       {// These handle the objects of all tables alike.
        "lib/policy/validation/src/planned_view.cpp", "plugins/audit/src/methods.cpp",
        "plugins/controlapi/src/stored_object.h", "sdk/kit/src/records.cpp"},
       {"static_cast<const pb::Node&>(*event.object)"}},
      "Use Event::As or the typed functions of Reader.");
}

}  // namespace
}  // namespace swarm::layering
