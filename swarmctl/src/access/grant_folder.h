// The folder to which the files of a new grant are written.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The destructor removes the files and the folder that it created, unless Keep was called.
class GrantFolder {
 public:
  explicit GrantFolder(std::string path) : path_(std::move(path)) {}
  ~GrantFolder();
  GrantFolder(const GrantFolder&) = delete;
  GrantFolder& operator=(const GrantFolder&) = delete;

  // Creates the folder, or accepts an existing empty folder. Afterwards only its owner can enter
  // it.
  Status Create();
  Status Write(const char* name, std::string_view content);
  void Keep() { kept_ = true; }

 private:
  const std::string path_;
  base::Fd folder_;
  std::vector<std::string> files_;
  bool created_folder_ = false;
  bool kept_ = false;
};

}  // namespace swarm::ctl
