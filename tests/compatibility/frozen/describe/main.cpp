#include "describe.h"

int main(int argc, char** argv) {
  using namespace swarm::frozen;
  const std::string what = argc > 1 ? argv[1] : "";
  const Paths paths(argv + (argc > 1 ? 2 : 1), argv + argc);
  if (what == "protocol") {
    DescribeProtocol(paths);
  } else if (what == "rights") {
    DescribeRights(paths);
  } else if (what == "audit" && !paths.empty()) {
    DescribeAudit(paths.front(), {paths.begin() + 1, paths.end()});
  } else if (what == "commands") {
    DescribeCommands();
  } else if (what == "compose") {
    DescribeComposeKeys();
  } else if (what == "configuration") {
    DescribeConfiguration(paths);
  } else if (what == "routes") {
    DescribeRoutes();
  } else if (what == "docker-objects") {
    DescribeDockerObjects();
  } else {
    std::cerr
        << "This program is a part of tests/compatibility/frozen/frozen.py; run that instead.\n";
    return 2;
  }
  return 0;
}
