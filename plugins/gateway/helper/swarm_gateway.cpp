// swarm-gateway: restarts the proxy if it exits while no swarmd can restart it (see watchdog.h).
//
//   swarm-gateway FOLDER HAPROXY USER [ADDRESS...] 3< SITES 4< LEASE
//
// The swarmd that prepared the arguments and descriptors may be of an earlier release.
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cstdio>
#include <utility>

#include "watchdog.h"

namespace swarm::gateway {
namespace {

constexpr int kCheckMilliseconds = 500;

Status LoadSites(const Haproxy& haproxy, const WantedSites& wanted) {
  SiteLoader loader([&haproxy](const std::string& command) { return haproxy.Ask(command); });
  SWARM_RETURN_IF_ERROR(loader.Read());
  for (bool complete = false; !complete;) {
    SWARM_ASSIGN_OR_RETURN(complete, loader.Step(wanted));
  }
  return Status::Ok();
}

// Locks the lease file. Returns false if swarmd has deleted that file to stop this program.
bool TakeLease() {
  struct stat lease{};
  return flock(kLeaseDescriptor, LOCK_EX) == 0 && fstat(kLeaseDescriptor, &lease) == 0 &&
         lease.st_nlink > 0;
}

int Watch(HaproxyOptions options) {
  api::SiteChanges all;
  if (!all.ParseFromString(base::ReadAll(kSitesDescriptor))) return 1;
  WantedSites wanted{{}, all.account_thumbprint(), all.trusted()};
  for (const api::Site& site : all.sites()) {
    if (IsWellFormed(site)) wanted.by_host[site.host()] = site;
  }
  Haproxy haproxy(std::move(options));
  // `loaded` starts as false, because swarmd may have exited while it was loading the sites.
  for (bool loaded = false; TakeLease(); poll(nullptr, 0, kCheckMilliseconds)) {
    if (!haproxy.IsRunning() && haproxy.Start(wanted).ok()) loaded = false;
    loaded = loaded || LoadSites(haproxy, wanted).ok();
    flock(kLeaseDescriptor, LOCK_UN);
  }
  return 0;
}

}  // namespace
}  // namespace swarm::gateway

int main(int argc, char** argv) {
  if (argc >= 4) return swarm::gateway::Watch({argv[1], argv[2], argv[3], {argv + 4, argv + argc}});
  std::fputs(
      "usage: swarm-gateway FOLDER HAPROXY USER [ADDRESS...] (started by swarmd, not by hand)\n",
      stderr);
  return 2;
}
