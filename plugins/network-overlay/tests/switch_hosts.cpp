#include "switch_hosts.h"

#include "links/links.h"
#include "links/nft.h"

namespace swarm::network_overlay {

std::string Hosts::Shell(int host, const std::string& script) const {
  std::vector<std::string> argv = network_.On(host);
  argv.insert(argv.end(), {"sh", "-ec", script});
  const swarm::test::Finished done = swarm::test::Execute(argv);
  EXPECT_EQ(done.code, 0) << script << ": " << done.err;
  return done.out;
}

std::string Hosts::Rules(int host) const {
  std::string rules;
  const Status status = At(host).Inside([&] {
    rules = links::RunNft("list ruleset").output;
    return Status::Ok();
  });
  return status.ok() ? rules : status.message();
}

bool Hosts::Clean(int host) const {
  const auto links = links::Links::Of(At(host));
  const auto all = links->List();
  for (const links::Link& link : *all) {
    if (link.name != "lo" && link.name != "eth0") return false;
  }
  return Rules(host).find("swarm") == std::string::npos;
}

}  // namespace swarm::network_overlay
