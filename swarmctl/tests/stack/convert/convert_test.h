// Converts Compose files from memory, as the stack "s" in the folder /stack.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <string>

#include "convert/stack.h"

namespace swarm::ctl::convert {

class ConvertTest : public testing::Test {
 protected:
  Result<Stack> Read(const std::string& text) {
    files_["/stack/compose.yaml"] = text;
    compose::Sources sources;
    sources.files = {"/stack/compose.yaml"};
    sources.name = "s";
    sources.environment = [](const std::string&) { return std::optional<std::string>(); };
    sources.read = [this](const std::string& path) -> Result<std::string> {
      const auto found = files_.find(path);
      if (found == files_.end()) return Status(Code::kNotFound, "open " + path + ": no such file");
      return found->second;
    };
    SWARM_ASSIGN_OR_RETURN(const compose::Project project, compose::ReadProject(sources));
    return ToStack(project, sources);
  }
  Stack Convert(const std::string& text) {
    auto stack = Read(text);
    if (!stack.ok()) throw std::runtime_error(stack.status().message());
    warnings_ = stack->warnings;
    return *std::move(stack);
  }
  // A file whose service `web` has these keys, in flow style. `rest` follows on the top level.
  static std::string Web(const std::string& keys, const std::string& rest = "") {
    return "services:\n  web: {image: x, " + keys + "}\n" + rest;
  }
  pb::ServiceSpec Spec(const std::string& keys, const std::string& rest = "") {
    return Convert(Web(keys, rest)).services.at(0).second.spec;
  }
  pb::ContainerSpec Container(const std::string& keys, const std::string& rest = "") {
    return Spec(keys, rest).task().container();
  }
  std::string ErrorOf(const std::string& text) { return Read(text).status().message(); }

  std::map<std::string, std::string> files_;
  std::vector<std::string> warnings_;  // of the last conversion
};

}  // namespace swarm::ctl::convert
