// Runs swarm-unpack, the program that reads and writes archives for the image store.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/child_process.h"
#include "base/fd.h"
#include "disk.h"
#include "swarm/status.h"

namespace swarm::images {

// A running swarm-unpack. The destructor kills the process. Threading: [blocking].
class HelperProcess {
 public:
  HelperProcess(Disk& disk, const std::string& program, base::ChildProcess process, base::Fd output)
      : disk_(disk), program_(program), process_(std::move(process)), output_(std::move(output)) {}

  // Waits for the process, and returns the fields that it printed. Returns InvalidArgument if the
  // archive is at fault. Call it only once.
  Result<std::vector<std::string>> Wait(const std::stop_token& stop);

 private:
  Disk& disk_;
  const std::string& program_;
  base::ChildProcess process_;
  base::Fd output_;
};

// Threading: [blocking].
class Helper {
 public:
  Helper(Disk& disk, std::string program) : disk_(disk), program_(std::move(program)) {}

  // Starts swarm-unpack. `third` becomes its descriptor 3, unless `third` is negative.
  Result<std::unique_ptr<HelperProcess>> Start(const std::string& command,
                                               const std::vector<std::string>& arguments, int input,
                                               int third) const;
  // Starts swarm-unpack with the archive as its standard input, and waits for it.
  Result<std::vector<std::string>> Run(const std::string& command,
                                       const std::vector<std::string>& arguments,
                                       const std::string& archive, const std::stop_token& stop,
                                       int output_file = -1) const;

 private:
  Disk& disk_;
  const std::string program_;
};

}  // namespace swarm::images
