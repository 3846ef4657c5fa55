// Makes this process the owner of a switch (the network namespace that carries the tasks' traffic,
// see switch.h), and manages the helper program that holds the switch's namespace while there is no
// owner.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "links/network_namespace.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

class SwitchHolder {
 public:
  // This process is the owner until the object is destroyed. A state folder has at most one owner.
  static Result<SwitchHolder> Own(const std::string& state_dir);

  // The switch's name, which stays the same as long as the folder exists.
  const std::string& name() const { return name_; }
  // Whether an earlier run has used the folder.
  bool used_before() const { return used_before_; }
  bool running() const;
  // Returns the namespace that a running helper holds, or kNotFound if there is none.
  Result<links::NetworkNamespace> Find() const;
  // Starts the helper program, which holds the namespace from then on, and replaces a running
  // helper. `esp_family` is "ipv4" or "ipv6" if the helper is to hold a socket for ESP in UDP, else
  // empty.
  Status Start(const std::string& program, const links::NetworkNamespace& space,
               const std::string& esp_family) const;
  // Returns the port of the ESP socket, or 0 if the helper has none of this family.
  std::uint16_t EspPort(bool ipv6) const;
  // Kills the helper and the name server at once, without cleaning up.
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
  // The kernel's count of the helper's wakeups, as of the last call of EndIfHung.
  std::string wakeups_;
  int checks_without_wakeup_ = 0;
};

}  // namespace swarm::network_overlay
