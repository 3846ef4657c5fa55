// The protocol between swarmd and its helper swarm-backup, which is called "the program" here.
//
// For a backup, the program reads the list of a volume's files (see volumes/file_list.h) from its
// input. Whenever restic needs contents, it prints a line with kBlockRequest and a request in
// base64, and reads the node's answer from its input. Its other lines are empty keepalives, or come
// from restic.
#pragma once

#include <string_view>

namespace swarm::backup {

inline constexpr char kBlockRequest = '?';

// With this exit code, a line of the program's standard error begins with kProgramError. Any other
// code is restic's.
inline constexpr int kProgramHasFailed = 70;
inline constexpr std::string_view kProgramError = "swarm-backup: ";
// swarmd recognizes these two errors, because it can remedy them. Other errors are free text.
inline constexpr std::string_view kNoFuse = "FUSE is not available";
inline constexpr std::string_view kFileIsGone = "a file has changed before it was read";

}  // namespace swarm::backup
