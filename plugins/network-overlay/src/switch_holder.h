// This process as the owner of a switch, and the helper program that holds the switch's namespace
// for the time when there is no owner.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "links/network_namespace.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

class SwitchHolder {
 public:
  // The owner until the object is gone. There is only one for each state folder.
  static Result<SwitchHolder> Own(const std::string& state_dir);

  // Of the switch, the same as long as the folder exists.
  const std::string& name() const { return name_; }
  // An earlier run has used it.
  bool used_before() const { return used_before_; }
  bool running() const;
  // The namespace that a running helper holds. kNotFound: there is none.
  Result<links::NetworkNamespace> Find() const;
  // Starts the helper program, which holds the namespace from then on. It replaces a helper that
  // runs. `esp_family`: "ipv4" or "ipv6" if it is to hold a socket for ESP in UDP, else empty.
  Status Start(const std::string& program, const links::NetworkNamespace& space,
               const std::string& esp_family) const;
  // The port of that socket; 0: the helper has none of this family.
  std::uint16_t EspPort(bool ipv6) const;
  // Ends it at once, and the name server too; it removes nothing.
  void End() const;
  // See Switch::EndHungHelper.
  bool EndIfHung();

 private:
  SwitchHolder(std::string state_dir, base::Fd lock, std::string name, bool used_before)
      : state_dir_(std::move(state_dir)),
        lock_(std::move(lock)),
        name_(std::move(name)),
        used_before_(used_before) {}

  std::string state_dir_;
  base::Fd lock_;
  std::string name_;
  bool used_before_;
  std::string wakeups_;  // of the helper, at the last call of EndIfHung
  int silent_checks_ = 0;
};

}  // namespace swarm::network_overlay
