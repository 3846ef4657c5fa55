// The addresses that a node was given with `init` or `join`, combined with its configuration. They
// are kept in the state folder as they were written, so an interface is looked up at each use.
#pragma once

#include <array>
#include <string>

#include "config/config.h"
#include "swarm/files.h"
#include "swarm/log.h"
#include "swarmd/v1/membership.pb.h"

namespace swarm::node {

// In the state folder. "configured-listen-address" has listen.remote as it was at that time.
// "local-address" exists if the machine had the address of the data path then, so no NAT has it.
inline constexpr std::array<const char*, 5> kAddressFiles = {
    "/advertise-address", "/listen-address", "/data-path-address", "/configured-listen-address",
    "/local-address"};

// Threading: [blocking].
class SWARM_EXPORT NodeAddresses {
 public:
  NodeAddresses(FileSystem& files, const config::NodeConfig& config, Logger logger)
      : files_(files), config_(config), logger_(std::move(logger)) {}

  // InvalidArgument says why this node cannot use the request's addresses.
  Status Check(const swarmd::v1::InitClusterRequest& request) const;
  // Takes the addresses that the request names, and keeps the others. Load undoes that.
  void Use(const swarmd::v1::InitClusterRequest& request);
  Status Save() const;
  void Load();

  // Unavailable names an interface or address that the node needs and the machine lacks, and the
  // cure. The next three return such an interface as it was written, never a wider default.
  Status CheckPresent(bool manager) const;
  // May lack the port. Empty: it has to be detected.
  std::string advertise() const;
  std::string listen() const;
  // An IP address. Empty: the networks use the address that the managers see.
  std::string data_path() const;

 private:
  enum Slot : unsigned char { kAdvertise, kListen, kDataPath, kConfigured, kLocal };
  Slot DataPathSlot() const { return texts_[kDataPath].empty() ? kAdvertise : kDataPath; }
  std::string Resolve(Slot slot) const;

  FileSystem& files_;
  const config::NodeConfig& config_;
  const Logger logger_;
  std::array<std::string, kAddressFiles.size()> texts_;
  Status unreadable_;  // of a file that is there
};

}  // namespace swarm::node
