// Who makes a call, and with which rights. Gateways name their clients with NameCaller; handlers,
// filters and admission plugins read the caller with CallerOf.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/rpc.h"

namespace swarm::access {

// The label that says to which stack an object belongs.
inline constexpr char kStackLabel[] = "com.docker.stack.namespace";

enum class Role : std::uint8_t { kViewer, kDeployer, kAdmin };
// "viewer", "deployer" or "admin".
std::string_view RoleName(Role role);

struct Caller {
  enum class Kind : std::uint8_t {
    kNobody,       // showed no certificate
    kSocket,       // a client of a manager's local sockets, or a plugin that names nobody
    kNode,         // `name` is the node's ID
    kGrant,        // `name` is the grant's name
    kCertificate,  // a client under a gateway's own TLS settings; `name` is its common name
    kWebToken,     // has the web view's own token
    kTask,         // has a viewer's socket; `name` says which task, or is empty
  };

  Kind kind = Kind::kNobody;
  std::string name = {};
  std::string address = {};  // "ip:port", or "@" for a unix socket
  // Of a grant: tells it from earlier grants of the same name.
  std::string serial = {};
  // The rights. A gateway need not set them: CallerOf and Authenticator do. Of a grant they are
  // known once the plugin `access` has passed the call, so to handlers. Filters that run before it
  // see a viewer.
  Role role = Role::kViewer;
  std::vector<std::string> stacks = {};  // patterns with `*`; empty: the whole cluster

  // Whether the plugin `access` must allow each call: true for grants and tasks.
  bool restricted() const { return kind == Kind::kGrant || kind == Kind::kTask; }
  // Whether the caller may see objects of this stack. Pass "" for an object outside of any stack.
  bool Sees(std::string_view stack) const;
  // "socket", "node:ID", "grant:NAME", "certificate:CN", "web-token", "task:NAME" or "nobody".
  std::string Text() const;
};

// The caller, also on the leader after another manager has forwarded the call.
Caller CallerOf(const CallContext& call);

// Makes a call on the node's own channel (Gateway::OpenChannel) count as one of `caller`.
void NameCaller(const Caller& caller, Metadata* metadata);
// A channel that does so for every call. Calls end when `own` is destroyed, not with the result.
std::shared_ptr<Channel> ChannelAs(std::shared_ptr<Channel> own, const Caller& caller);

// Whether a stack's name fits a pattern, in which `*` stands for any text.
bool MatchesStack(std::string_view pattern, std::string_view stack);

}  // namespace swarm::access
