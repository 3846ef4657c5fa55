// Runs swarm-unpack.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "disk.h"
#include "swarm/status.h"

namespace swarm::images {

// Threading: [blocking].
class Helper {
 public:
  Helper(Disk& disk, std::string program) : disk_(disk), program_(std::move(program)) {}

  // Returns the fields that it printed. InvalidArgument if the fault lies with the archive.
  Result<std::vector<std::string>> Run(const std::string& command,
                                       const std::vector<std::string>& arguments,
                                       const std::string& archive, const std::stop_token& stop,
                                       int output_file = -1) const;

 private:
  Disk& disk_;
  const std::string program_;
};

}  // namespace swarm::images
