#include "cli/errors.h"

#include <grp.h>
#include <sys/stat.h>

#include "base/causes.h"
#include "output/words.h"
#include "swarm/store_errors.h"

namespace swarm::ctl {
namespace {

constexpr const char* kNameAnother = "; name another socket with --socket or in SWARM_SOCKET";

// What the transport says when nobody answers is worded as SwarmKit's tool does.
std::string ConnectionText(const Status& status, const std::string& socket) {
  const std::string& text = status.message();
  if (status.cause() == Cause::kConnectionLost) return text;
  const auto colon = text.rfind(": ");
  const std::string reason = ToLower(colon == std::string::npos ? text : text.substr(colon + 2));
  return "connection error: desc = \"transport: Error while dialing dial unix " + socket +
         ": connect: " + reason + "\"";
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
    return "is swarmd running? its control socket is taken to be " + socket + kNameAnother +
           "\na Docker Engine in swarm mode has one in its exec root: "
           "/var/run/docker/swarm/control.sock"
           "\non a laptop, run `swarmctl init ssh://HOST` or `swarmctl context use NAME` first";
  }
  if (there && !S_ISSOCK(info.st_mode)) return socket + " is not a socket" + kNameAnother;
  if (cause == Cause::kConnectionRefused) {
    return "nobody listens on " + socket +
           ": the swarmd it belongs to has ended, or the engine is no manager of a swarm";
  }
  if (cause == Cause::kHandshakeTimedOut) {
    return "the program behind " + socket +
           " did not answer in time: check whether it is suspended or the machine is overloaded, "
           "and run the command again";
  }
  if (cause == Cause::kHandshakeFailed) {
    return socket +
           " does not speak the control protocol over TLS; a Docker Engine's docker.sock does not: "
           "its control socket is swarm/control.sock in its exec root";
  }
  return "is swarmd running? its control socket is taken to be " + socket + kNameAnother;
}

}  // namespace

std::string ErrorText(const Status& status, const std::string& socket) {
  const std::string& text = status.message();
  switch (status.code()) {
    case Code::kUnavailable:
      if (status.cause() == Cause::kNotManager) {
        return text +
               "\nask a manager: run swarmctl on one, or promote this node there with "
               "`swarmctl node promote`";
      }
      if (store_errors::Is(status, store_errors::kLostLeader)) {
        return text +
               "\nanother manager is taking over: see what has changed, and run the command "
               "again";
      }
      if (base::IsConnectionFailure(status)) {
        return ConnectionText(status, socket) + "\n" + ConnectionHint(status.cause(), socket);
      }
      if (status.cause() != Cause::kPeerUnreachable) return text;
      return text +
             "\nthis manager cannot reach the leader; another one takes over if it can (with raft, "
             "a majority of the managers must run): see what has changed, and run the command "
             "again";
    case Code::kUnimplemented:
      if (status.cause() == Cause::kUnknownMethod) {
        return text + "\nthe manager behind " + socket + " is of a version that does not have this";
      }
      return text;
    case Code::kUnknown:
      if (status.cause() == Cause::kSequenceConflict) {
        return text + "\nthe object was changed by somebody else meanwhile: run the command again";
      }
      return text;
    default:
      return text;
  }
}

}  // namespace swarm::ctl
