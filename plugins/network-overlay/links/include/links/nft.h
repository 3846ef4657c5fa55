// Runs nftables scripts with libnftables. Free of the core, so that small programs can use it too.
#pragma once

#include <string>

namespace swarm::links {

struct NftResult {
  bool ok = false;
  std::string output;  // what `list` commands print, with handles; or why the script was refused
};

// Runs a script as `nft -f` does, in the namespace of the calling thread: all of it or nothing.
// Scripts of one process run one after the other, because the library keeps data for all of them.
NftResult RunNft(const std::string& script);

}  // namespace swarm::links
