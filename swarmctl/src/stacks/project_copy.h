// Packs a mounted file or folder of the project as an image: see images/project_copy.h.
#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <string>

#include "swarm/status.h"
#include "volumes/copied_files.h"

namespace swarm::ctl {

// These keep a folder that was mounted by mistake from filling every manager's disk.
inline constexpr std::size_t kMaxCopiedFiles = 200'000;
inline constexpr std::uint64_t kMaxCopiedBytes = std::uint64_t{2} << 30;

// Paths within a copy at which a container mounts something else, each with the type of file that
// must be there. A runtime cannot create them in a read-only mount.
using MountPoints = std::map<std::string, mode_t>;

struct CopyContent {
  struct Entry {
    volumes::CopiedFile file;
    struct stat info{};
    bool is_mount_point = false;  // the project lacks it
  };
  std::string source;                    // on this machine, without links
  std::map<std::string, Entry> entries;  // by path; "" is the source itself
  // Covers names, contents and modes. It ignores times, and which user owns the checkout, so that
  // all checkouts of one version agree.
  std::string digest;
  bool omits_git = false;
};

// An error's message is a clause that says why the source cannot be copied. `shown` is the source's
// name in that message.
Result<CopyContent> ReadCopy(const std::string& source, const std::string& shown,
                             const MountPoints& mount_points);

struct PackedCopy {
  std::string name;
  std::string reference;               // the name with the digest
  std::shared_ptr<std::FILE> archive;  // a temporary file without a name
};

// Each call gives another name and digest, so that these reveal nothing about the content.
Result<PackedCopy> PackCopy(const CopyContent& content, const std::string& stack);

}  // namespace swarm::ctl
