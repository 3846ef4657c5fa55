// A manager that serves Docker's API to the holders of grants, which are client certificates with a
// role.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "support/test_cluster.h"

namespace swarm::test {

class GrantRig : public testing::Test {
 protected:
  // `settings` are further settings of dockerapi, each preceded by a comma.
  bool StartManager(NodeOptions options, const std::string& settings = "") {
    if (options.plugins.empty()) options.plugins = {"components: [{use: defaults}, {use: access}]"};
    const bool own_host = options.host == Host::kOwn;
    const std::string listen = own_host ? "0.0.0.0:2376" : address_;
    options.plugins.push_back("control: [{use: controlapi}, {use: dockerapi, listen: '" + listen +
                              "'" + settings + "}]");
    cluster_.defaults() = std::move(options);
    const bool started = cluster_.StartNode("n1");
    if (own_host) address_ = manager().ip() + ":2376";
    return started;
  }
  TestNode& manager() { return cluster_["n1"]; }
  std::string FolderOf(const std::string& grant) const { return cluster_.folder() / grant; }

  void Grant(const std::string& name, const Words& flags) {
    manager().GoodCtl(Words{"access", "grant", name, "--out", FolderOf(name)} + flags);
  }
  std::map<std::string, std::string> EnvironmentOf(const std::string& grant) {
    auto environment = manager().DockerEnvironment();
    environment["DOCKER_HOST"] = "tcp://" + address_;
    environment["DOCKER_CERT_PATH"] = FolderOf(grant);
    environment["DOCKER_TLS_VERIFY"] = "1";
    return environment;
  }
  Finished DockerAs(const std::string& grant, const Words& arguments) {
    return Execute(Words{"docker"} + arguments, EnvironmentOf(grant));
  }

  TestCluster cluster_;
  std::string address_ = FreeAddress();
};

}  // namespace swarm::test
