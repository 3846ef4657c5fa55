// The addresses that a node was given with `init` or `join`, combined with its configuration. They
// are stored in the state folder as the user wrote them, so an interface name is resolved at each
// use.
#pragma once

#include <array>
#include <string>

#include "config/config.h"
#include "swarm/files.h"
#include "swarm/log.h"
#include "swarmd/v1/membership.pb.h"

namespace swarm::node {

// The files in the state folder. "configured-listen-address" holds the value of listen.remote at
// the time of `init` or `join`. "local-address" exists if the data path address belonged to this
// machine at that time, and not to a NAT.
inline constexpr std::array<const char*, 5> kAddressFiles = {
    "/advertise-address", "/listen-address", "/data-path-address", "/configured-listen-address",
    "/local-address"};

// Threading: [blocking].
class SWARM_EXPORT NodeAddresses {
 public:
  NodeAddresses(FileSystem& files, const config::NodeConfig& config, Logger logger)
      : files_(files), config_(config), logger_(std::move(logger)) {}

  // Returns InvalidArgument if this node cannot use the request's addresses.
  Status Check(const swarmd::v1::InitClusterRequest& request) const;
  // Adopts the addresses that the request names, and keeps the others. The change is in memory
  // until Save is called; Load undoes it.
  void Use(const swarmd::v1::InitClusterRequest& request);
  Status Save() const;
  void Load();

  // Returns Unavailable, with advice, if the node needs an interface or address that the machine
  // lacks. In that case advertise, listen and data_path return the interface's name unresolved.
  // They never fall back to a default such as 0.0.0.0.
  Status CheckPresent(bool manager) const;
  // Returns the address to advertise, which may lack the port. If the result is empty, the address
  // has to be detected.
  std::string advertise() const;
  std::string listen() const;
  // Returns an IP address. If it is empty, the networks use the address that the managers see.
  std::string data_path() const;

 private:
  enum Slot : unsigned char { kAdvertise, kListen, kDataPath, kConfigured, kLocal };
  Slot DataPathSlot() const { return texts_[kDataPath].empty() ? kAdvertise : kDataPath; }
  std::string Resolve(Slot slot) const;

  FileSystem& files_;
  const config::NodeConfig& config_;
  const Logger logger_;
  std::array<std::string, kAddressFiles.size()> texts_;
  Status unreadable_;  // the error from a file that exists but cannot be read
};

}  // namespace swarm::node
