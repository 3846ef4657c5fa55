// Fixed objects, as a manager would tell them.
#pragma once

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "swarmkit/v1/control.pb.h"

namespace swarm::ctl {

template <class M>
M Make(const std::string& text) {
  M out;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &out)) << text;
  return out;
}

// Without a release, the manager is a Docker Engine.
inline docker::swarmkit::v1::Node MakeManager(const std::string& name, const std::string& release) {
  auto node = Make<docker::swarmkit::v1::Node>("role: MANAGER description { engine {} }");
  node.set_id("id-" + name);
  node.mutable_description()->set_hostname(name);
  auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
  if (!release.empty()) labels["swarm.agent-version"] = release;
  return node;
}

}  // namespace swarm::ctl
