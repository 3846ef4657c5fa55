// Probes of ports and programs. Threading: [blocking].
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace swarm::machine_check {

struct Port {
  std::string address;  // an IP address; empty: all
  std::uint16_t number = 0;
  bool udp = false;
};

// False also for an address that is invalid, or not one of this machine.
bool IsInUse(const Port& port);
// "port 80/tcp is in use by nginx (process 7)". Nothing if the port is free, or if swarmd has it,
// or a program that was started with a path in `state_dir`.
std::optional<std::string> ConflictAt(const Port& port, const std::string& state_dir);

// The first line that a program prints with `flag`; empty if it is missing or fails.
std::string VersionOf(const std::string& program, const std::string& flag = "--version");

}  // namespace swarm::machine_check
