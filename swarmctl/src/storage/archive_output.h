// The place to which an archive is written: a file, a pipe or a device, but never a terminal.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "base/fd.h"
#include "swarm/status.h"

namespace swarm::ctl {

// A file is private to its owner. It appears, or replaces an earlier one, only with Commit.
class ArchiveOutput {
 public:
  ArchiveOutput() = default;
  ArchiveOutput(const ArchiveOutput&) = delete;
  ArchiveOutput& operator=(const ArchiveOutput&) = delete;
  ~ArchiveOutput();

  // "-" is standard output.
  Status Open(const std::string& path);
  Status Write(std::string_view data);
  Status Commit();

  bool is_file() const { return !target_.empty(); }

 private:
  Status Failure() const;
  std::string PartialPath() const;

  std::string name_;  // for errors
  std::filesystem::path target_;
  base::Fd fd_;
  bool has_partial_ = false;
};

}  // namespace swarm::ctl
