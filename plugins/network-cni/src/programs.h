// Runs the plugins of the Container Network Interface, which are programs.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "configuration.h"
#include "swarm/runtime.h"

namespace swarm::network_cni {

struct ProgramCall {
  std::string command;  // "ADD", "DEL", "CHECK"
  std::string container;
  std::string network_namespace;  // path; empty: it is gone
  std::string interface;          // in the namespace
};

// Threading: [blocking]; any number of callers.
class Programs {
 public:
  // `limit`: of one call.
  Programs(std::vector<std::string> folders, Duration limit)
      : folders_(std::move(folders)), limit_(limit) {}

  // The type of the configuration names the program. Returns what it answers, which is null for all
  // but ADD. An error has the program's own words; its code is Unavailable if the program asks to
  // try again.
  Result<Json> Run(const ProgramCall& call, const Json& configuration) const;

 private:
  Result<std::string> Find(const std::string& type) const;

  const std::vector<std::string> folders_;
  const Duration limit_;
};

}  // namespace swarm::network_cni
