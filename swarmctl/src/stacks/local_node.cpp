#include "stacks/local_node.h"

#include <sys/socket.h>

#include <filesystem>
#include <fstream>

#include "access/local_socket.h"
#include "access/remote.h"
#include "base/fd.h"
#include "manager/adapter.h"
#include "peers/peers.h"
#include "stacks/cluster_state.h"
#include "swarmd/v1/membership.calls.h"

namespace swarm::ctl {
namespace {

// Returns the ID of the process that listens on the socket, or 0 if it is not in this PID
// namespace.
pid_t ListeningProcess(const std::string& path) {
  const base::Fd fd = ConnectToSocket(path);
  ucred peer{};
  socklen_t size = sizeof peer;
  const bool known = fd && getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
  return known ? peer.pid : 0;
}

std::string FirstLineOfFile(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

// Returns whether `path` is the same file for another process as for swarmctl. `process` is that
// process's folder in /proc.
bool ProcessSees(const std::string& process, std::filesystem::path path) {
  // Compare the mount namespaces by mountinfo, which any user may read. Each line begins with a
  // mount ID, and a mount belongs to exactly one namespace.
  const std::string mount = FirstLineOfFile(process + "/mountinfo");
  if (!mount.empty() && mount == FirstLineOfFile("/proc/self/mountinfo")) return true;
  // The namespaces differ, so compare the files through /proc/PID/root. Only root may do that.
  const std::string root = process + "/root";
  std::error_code error;
  while (!std::filesystem::exists(path, error) && path.has_relative_path()) {
    path = path.parent_path();
  }
  // An absolute link below `root` leads back into this namespace, so its target is compared too.
  const std::string target = std::filesystem::canonical(path, error).string();
  return std::filesystem::equivalent(path, root + path.string(), error) &&
         std::filesystem::equivalent(path, root + target, error);
}

// Returns the ID of the node that answers, or "" if it cannot be told.
Result<std::string> ConnectedNodeId(Client& client) {
  const auto member =
      client.Call(swarmd::v1::Membership::kGetMembership, swarmd::v1::GetMembershipRequest());
  if (IsUnanswered(member.status())) return member.status();
  if (!IsLacking(member.status())) return member.ok() ? member->node_id() : std::string();
  // A Docker Engine does not tell its ID, but only managers have a control socket.
  SWARM_ASSIGN_OR_RETURN(auto engines, ListManagerNodes(client));
  std::erase_if(engines,
                [](const pb::Node& node) { return !peers::IsDockerEngine(node.description()); });
  return engines.size() == 1 ? engines.front().id() : std::string();
}

}  // namespace

Result<LocalNode> FindLocalNode(Invocation& run) {
  const std::string address = run.flags.String("socket");
  if (IsRemoteAddress(address)) return LocalNode();
  SWARM_ASSIGN_OR_RETURN(const std::string id, ConnectedNodeId(run.client));
  if (id.empty()) return LocalNode();
  const std::string process = "/proc/" + std::to_string(ListeningProcess(address));
  const std::string program = FirstLineOfFile(process + "/comm");
  if (!program.starts_with("swarmd") && program != "dockerd") return LocalNode();
  return LocalNode{id, [process](const std::string& path) { return ProcessSees(process, path); }};
}

}  // namespace swarm::ctl
