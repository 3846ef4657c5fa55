// The protocol between swarmd and the program swarm-volume. program/swarm_volume.cpp lists the
// operations.
#pragma once

#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::volumes {

// The descriptor of swarm-volume's end of the packet socket.
inline constexpr int kControlSocket = 3;
inline constexpr std::size_t kLongestPacket = 2048;
// swarmd sends this when the input is complete, and was not merely cut off.
inline constexpr std::string_view kInputComplete = "complete";
// swarm-volume sends this when the new files are on disk. swarmd answers with an outcome
// (OutcomePacket) that says whether to keep them.
// swarm-volume also sends this when a snapshot is ready to pause the tasks that write to its
// volumes. In swarmd's answer, the outcome OK is then followed by those tasks, separated by spaces.
// Each task is given by a part of its cgroup's name, preceded by kMayNotRun if the cgroup may be
// absent.
inline constexpr std::string_view kStaged = "staged";
inline constexpr char kMayNotRun = '?';
inline constexpr std::size_t kLongestAnswer = 65'536;
// Folders with such a name are deleted unless a running import has locked them.
inline constexpr std::string_view kTemporaryPrefix = ".swarm-tmp-";

// The flags with which the operation `probe` describes a path. See FolderProbe in
// node_volumes.proto.
inline constexpr char kIsFolder = 'd';
inline constexpr char kIsMissing = 'm';
inline constexpr char kIsNoFolder = 'n';
inline constexpr char kHasFiles = 'f';
inline constexpr char kHasDatabase = 'b';
inline constexpr char kIsBackup = 'k';
inline constexpr char kIsTopLevel = 'l';
inline constexpr char kIsServed = 'v';
inline constexpr char kIsShared = 's';
inline constexpr char kIsTemporary = 't';

// Any other packet is an outcome: one byte with a Code, and the text of an error.
inline std::string OutcomePacket(Code code, const std::string& why = "") {
  return static_cast<char>(code) + why.substr(0, kLongestPacket - 1);
}

inline bool SendPacket(int socket, std::string_view packet) {
  return send(socket, packet.data(), packet.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

// Returns "" if there is no packet. errno is then 0 if the other side has closed the socket.
inline std::string ReceivePacket(int socket, int flags = 0) {
  char packet[kLongestAnswer];
  for (;;) {
    errno = 0;
    const ssize_t size = recv(socket, packet, sizeof packet, flags);
    if (size > 0) return {packet, static_cast<std::size_t>(size)};
    // A reset is reported once, ahead of the packets that were sent before it.
    if (errno != ECONNRESET && errno != EINTR) return "";
  }
}

}  // namespace swarm::volumes
