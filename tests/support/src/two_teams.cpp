#include "support/two_teams.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <utility>
#include <vector>

#include "image_builder.h"
#include "support/queries.h"

namespace swarm::test {
namespace {

// The other team's stack. Its services, secrets and configs have the same Compose names as in the
// suites' own stacks, to provoke clashes. Most suites' nodes have no overlay networks, so the
// service that uses them runs no task, and the stack needs --no-validate.
constexpr const char* kOtherStack = R"(
x-base: &base
  image: ${STACK}-box:1
  stop_grace_period: 0s
  network_mode: none
  deploy: {placement: {constraints: ["node.id==${NODE}"]}, update_config: {monitor: 1ms}}
services:
  web: {<<: *base, secrets: [k, password], configs: [c]}
  db: {<<: *base, volumes: ["data:/data"]}
  old: {image: '${STACK}-box:1', networks: [default, other], deploy: {replicas: 0}}
networks: {other: {}}
volumes: {data: {}}
secrets: {k: {file: row}, password: {file: row}}
configs: {c: {file: row}}
)";

// No service mounts the volume "old", so a prune that ignores the team's limits would delete it.
constexpr const char* kOtherData = R"(
ctl image load box.tar
tar -cf row.tar row
for name in data old; do ctl volume import ${STACK}_$name row.tar --node $NODE; done
)";

constexpr const char* kOtherObjects = R"(
for kind in service network secret config; do
  for id in $(ctl $kind ls -q | sort); do ctl $kind inspect $id --format '{{.id}} {{json .spec}}'; done
done
ctl task ls --all -q | sort
ctl stack history $STACK --format '{{.Release}} {{.User}} {{.Origin}}'
ctl stack deploy $STACK --resolve-image=never --no-validate --dry-run
)";

constexpr const char* kOtherFiles = R"(
ctl image ls -q
ctl volume ls --local --format '{{.Name}} {{.Node}}'
for name in data old; do ctl volume export ${STACK}_$name - | tar -xO; done
)";

std::string ArchiveOfSleeper(const std::string& name) {
  using images::test::TarEntry;
  const std::vector<TarEntry> files = {{"busybox", ReadText("/bin/busybox")}};
  return images::test::DockerArchive(
      {images::test::BuildImage({.name = name,
                                 .layers = {images::test::Tar(files)},
                                 .config = R"({"Cmd": ["/busybox", "sleep", "9999"]})"})});
}

}  // namespace

TwoTeams::~TwoTeams() {
  if (manager_ == nullptr) return;
  manager_->UseCtl("");
  EXPECT_EQ(ViewOfOther(), before_) << "the test has changed what the other team has or sees";
}

void TwoTeams::Begin(TestNode& manager, TeamOptions options) {
  if (std::getenv("SWARM_TEST_AS_DEPLOYER") == nullptr) return;
  manager_ = &manager;
  options_ = std::move(options);
  other_ctl_ = Grant("team-eu", options_.stack + "_eu", {});
  const std::string as_deployer = Grant("team", options_.stack, options_.permissions);
  StartOtherStack();
  before_ = ViewOfOther();

  // Wrap swarmctl in a script that uses the grant. The wrapper is a file, because suites also call
  // swarmctl from scripts.
  const std::string program = folder_ / "swarmctl";
  WriteText(program, R"(#!/bin/sh
unset SWARM_SOCKET
command=$1
[ "$1" != --timeout ] || command=$3
case $command in
  node | cluster | access) exec )" +
                         BuildDirectory() + "/bin/swarmctl -s " + manager.socket() +
                         " \"$@\"\nesac\nexec " + as_deployer + " \"$@\"\n");
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  manager.UseCtl(program);
  EXPECT_EQ(manager.GoodCtl({"service", "ls", "-q"}), "") << "the deployer sees the other team";
}

// Returns the beginning of a command line that uses the new grant.
std::string TwoTeams::Grant(const std::string& name, const std::string& stack,
                            const Words& permissions) {
  Words grant = {"access", "grant", name, "--role=deployer", "--stack", stack};
  for (const std::string& one : permissions) grant.push_back("--allow=" + one);
  manager_->GoodCtl(grant + Words{"--out", folder_ / name});
  std::string line;
  for (const std::string& word : manager_->OnItsHost()) line.append("'").append(word).append("' ");
  return line + BuildDirectory() + "/bin/swarmctl -s tcp://" + manager_->address() +
         " --credentials " + folder_ / name;
}

std::string TwoTeams::AsOther(const std::string& script) const {
  SCOPED_TRACE(script);
  return Good(
      Execute({"bash", "-e", "-o", "pipefail", "-c",
               "cd " + folder_.path() + "\nctl() { " + other_ctl_ + " \"$@\"; }\n" + script},
              {{"STACK", options_.stack + "_eu"}, {"NODE", node_id_}}));
}

void TwoTeams::StartOtherStack() {
  EXPECT_TRUE(Eventually([this] {
    // Only the nodes of a TestCluster have names.
    node_id_ = manager_->name().empty() ? LeaderSeen(*manager_).id : manager_->NodeId();
    return !node_id_.empty() && NodeField(*manager_, node_id_, "State") == "READY";
  }));
  WriteText(folder_ / "row", "of the other team\n");
  WriteText(folder_ / "compose.yaml", kOtherStack);
  if (!options_.simulated) {
    WriteText(folder_ / "box.tar", ArchiveOfSleeper(options_.stack + "_eu-box:1"));
    AsOther(kOtherData);
  }
  AsOther("ctl stack deploy $STACK --resolve-image=never --no-validate --wait");
}

std::string TwoTeams::ViewOfOther() const {
  return AsOther(std::string(kOtherObjects) + (options_.simulated ? "" : kOtherFiles));
}

}  // namespace swarm::test
