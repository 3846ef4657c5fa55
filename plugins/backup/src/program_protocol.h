// The protocol between swarmd and its helper swarm-backup, which is called "the program" here.
//
// For a backup, the program reads the list of a volume's files (see volumes/file_list.h) from its
// input. Whenever restic needs contents, it prints a line with kBlockRequest and a request in
// base64, and reads the node's answer from its input. Its other lines are empty keepalives, or come
// from restic.
#pragma once

#include <cstdint>
#include <string_view>

namespace swarm::backup {

inline constexpr char kBlockRequest = '?';

// The program's own exit codes. Any other code is restic's.
enum class Failure : std::uint8_t {
  kOther = 70,  // a line of its standard error begins with kProgramError, and says more
  kNoFuse,
  kFileIsGone,  // a file has changed before it was read
};
inline constexpr std::string_view kProgramError = "swarm-backup: ";

}  // namespace swarm::backup
