// Compares our expansion of templates with Go's. The program in the folder go/ writes Go's results.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "template/expand.h"

namespace swarm::templates {
namespace {

Context Sample(bool payload) {
  Context context;
  context.service = {"svc1", "web", {{"tier", "front"}, {"a.b", "dotted"}, {"zone", "z1"}}};
  context.node = {"node1", "host1", "x86_64", "linux"};
  context.task = {"task1", "web.3.task1", "3"};
  if (!payload) return context;
  const auto lookup = [](const std::string& what, const std::string& known,
                         const std::string& value) {
    return [=](std::string_view name) -> Result<std::string> {
      if (name == known) return value;
      if (what.empty()) return std::string();
      return Status(Code::kNotFound, what + " target " + std::string(name) + " not found");
    };
  };
  context.secret = lookup("secret", "key", "s3cret\n");
  context.config = lookup("config", "motd", "Hello {{.Task.Slot}}");
  context.env = lookup("", "PORT", "8080");
  return context;
}

TEST(GoResultsTest, MatchOurExpansion) {
  const char* source = std::getenv("SWARM_SOURCE_DIR");
  const char* other = std::getenv("SWARM_GO_RESULTS");
  ASSERT_TRUE(source) << "SWARM_SOURCE_DIR is not set";
  std::ifstream file(other ? other
                           : std::string(source) + "/lib/common/template/tests/go_results.jsonl");
  std::string line;
  int count = 0;
  int wrong = 0;
  while (std::getline(file, line)) {
    const auto entry = nlohmann::json::parse(line);
    if (!entry.contains("text")) continue;  // this line names Go's version
    ++count;
    const std::string text = entry["text"];
    const auto got = Expand(text, Sample(entry.contains("payload")));
    const bool expands = entry.contains("out");
    const std::string wanted = expands ? entry["out"] : entry["error"];
    const bool good = expands ? got.ok() && *got == wanted : got.status().message() == wanted;
    if (good || ++wrong > 20) continue;
    ADD_FAILURE() << text << "\n gives " << (got.ok() ? *got : got.status().message())
                  << "\n not   " << wanted;
  }
  EXPECT_EQ(wrong, 0) << "of " << count;
  EXPECT_GT(count, 500);
}

}  // namespace
}  // namespace swarm::templates
