// Identifies the caller of an rpc and its rights. A gateway is a plugin that makes calls for its
// own clients, such as dockerapi. It names those clients with NameCaller.
// Handlers, filters and admission plugins read the caller with CallerOf.
// A grant is a named client certificate with a role, optionally limited to some stacks.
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
// Returns "viewer", "deployer" or "admin".
std::string_view RoleName(Role role);

struct Caller {
  enum class Kind : std::uint8_t {
    kNobody,       // a client without a certificate
    kSocket,       // a client of a manager's local sockets, or a plugin that names no caller
    kNode,         // `name` is the node's ID
    kGrant,        // `name` is the grant's name
    kCertificate,  // a client under a gateway's own TLS settings; `name` is its common name
    kWebToken,     // a client with the web view's own token
    kTask,         // a task with a viewer's socket; `name` identifies the task, or is empty
  };

  Kind kind = Kind::kNobody;
  std::string name = {};
  std::string address = {};  // "ip:port", or "@" for a unix socket
  // Distinguishes a grant from earlier grants of the same name.
  std::string serial = {};
  // `role` and `stacks` are the caller's rights. A gateway need not set them, because CallerOf and
  // Authenticator do. A grant's rights are known only after the plugin `access` has passed the
  // call: handlers see them, but filters that run before that plugin see a viewer.
  Role role = Role::kViewer;
  std::vector<std::string> stacks = {};  // patterns with `*`; if empty, the whole cluster

  // Returns whether the plugin `access` must allow each call. That is so for grants and tasks.
  bool restricted() const { return kind == Kind::kGrant || kind == Kind::kTask; }
  // Returns whether the caller may see objects of this stack. Pass "" for an object that is in no
  // stack.
  bool Sees(std::string_view stack) const;
  // Returns "socket", "node:ID", "grant:NAME", "certificate:CN", "web-token", "task:NAME" or
  // "nobody".
  std::string Text() const;
};

// Returns the original caller, even if another manager has forwarded the call to the leader.
Caller CallerOf(const CallContext& call);

// Adds metadata that attributes a call on the node's own channel (Gateway::OpenChannel) to
// `caller`.
void NameCaller(const Caller& caller, Metadata* metadata);
// Returns a channel that wraps the node's channel `own` and applies NameCaller to every call. Calls
// are cancelled when `own` is destroyed, not when the returned channel is.
std::shared_ptr<Channel> ChannelAs(std::shared_ptr<Channel> own, const Caller& caller);

// Returns whether a stack's name matches a pattern, in which `*` stands for any text.
bool MatchesStack(std::string_view pattern, std::string_view stack);

}  // namespace swarm::access
