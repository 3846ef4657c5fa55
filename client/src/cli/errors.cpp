#include "cli/errors.h"

#include <grp.h>
#include <sys/stat.h>

#include "base/causes.h"
#include "output/words.h"
#include "swarm/store_errors.h"

namespace swarm::ctl {
namespace {

constexpr const char* kNameAnother = "; to use another socket, set --socket or SWARM_SOCKET";

// Of the transport's text, only the reason at its end means something to the user.
std::string ConnectionText(const Status& status, const std::string& socket) {
  if (status.cause() == Cause::kConnectionLost) return "the connection to " + socket + " was lost";
  const std::string& text = status.message();
  const auto colon = text.rfind(": ");
  return "cannot connect to " + socket + ": " +
         ToLower(colon == std::string::npos ? text : text.substr(colon + 2));
}

std::string GroupOf(const struct stat& info) {
  const group* entry = getgrgid(info.st_gid);
  return entry ? entry->gr_name : std::to_string(info.st_gid);
}

// Why nobody answers, judged by what is at the path.
std::string ConnectionHint(Cause cause, const std::string& socket) {
  struct stat info{};
  const bool there = stat(socket.c_str(), &info) == 0;
  if (cause == Cause::kNoPermission) {
    return "only the owner and the group" + (there ? " \"" + GroupOf(info) + "\"" : std::string()) +
           " of " + socket + " may use it: run swarmctl as root, or as a member of that group";
  }
  if (cause == Cause::kNoSuchFile) {
    return "on a laptop, connect to a cluster with `swarmctl context create NAME ssh://USER@HOST` "
           "or `swarmctl context use NAME`, or create a cluster with `swarmctl init ssh://HOST`\n"
           "hint: on a node, check that swarmd is running. The socket of a Docker Engine in swarm "
           "mode is /var/run/docker/swarm/control.sock";
  }
  if (there && !S_ISSOCK(info.st_mode)) return socket + " is not a socket" + kNameAnother;
  if (cause == Cause::kConnectionRefused) {
    return "swarmd has stopped, or the Docker Engine is not a swarm manager";
  }
  if (cause == Cause::kHandshakeTimedOut) {
    return "the process that listens on " + socket +
           " did not answer in time: check whether it is suspended or the machine is overloaded, "
           "and run the command again";
  }
  if (cause == Cause::kHandshakeFailed) {
    return socket +
           " is not a control socket; for a Docker Engine, use /var/run/docker/swarm/control.sock "
           "instead of docker.sock";
  }
  return std::string("check that swarmd is running") + kNameAnother;
}

}  // namespace

std::string ErrorText(const Status& status, const std::string& socket) {
  const std::string& text = status.message();
  switch (status.code()) {
    case Code::kUnavailable:
      // Of several managers, each has its own long account of this. The first sentence is
      // SwarmKit's.
      if (status.cause() == Cause::kNoLeader && socket.find(',') != std::string::npos) {
        return "The swarm does not have a leader.\nhint: `swarmctl status` names the unreachable "
               "managers, and says what to do";
      }
      if (status.cause() == Cause::kNotManager) {
        return text +
               "\nhint: run swarmctl on a manager, or promote this node from a manager with "
               "`swarmctl node promote`";
      }
      if (store_errors::Is(status, store_errors::kLostLeader)) {
        return text +
               "\nhint: another manager is taking over; check what has changed, and run the "
               "command again";
      }
      if (base::IsConnectionFailure(status)) {
        return ConnectionText(status, socket) + "\nhint: " + ConnectionHint(status.cause(), socket);
      }
      if (status.cause() != Cause::kPeerUnreachable) return text;
      return text +
             "\nhint: this manager cannot reach the leader. A new leader is elected if a majority "
             "of the managers is running; check what has changed, and run the command again";
    case Code::kUnimplemented:
      if (status.cause() == Cause::kUnknownMethod) {
        return text + "\nhint: the manager at " + socket +
               " does not support this command; it may be a Docker Engine";
      }
      return text;
    case Code::kUnknown:
      if (status.cause() == Cause::kSequenceConflict) {
        return text +
               "\nhint: somebody else changed the object at the same time; run the command again";
      }
      return text;
    default:
      return text;
  }
}

}  // namespace swarm::ctl
