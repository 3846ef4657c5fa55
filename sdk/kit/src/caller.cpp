#include "kit/caller.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <array>
#include <utility>

#include "swarm/call_filter.h"

namespace swarm::access {
namespace {

constexpr std::string_view kKindKey = "swarm-caller-kind";
constexpr std::string_view kNameKey = "swarm-caller-name";
constexpr std::string_view kAddressKey = "swarm-caller-address";
constexpr std::string_view kSerialKey = "swarm-caller-serial";
constexpr std::string_view kRoleKey = "swarm-caller-role";
constexpr std::string_view kStackKey = "swarm-caller-stack";

// These names are in the order of Caller::Kind and of Role.
constexpr std::array<std::string_view, 7> kKindNames = {"nobody",      "socket",    "node", "grant",
                                                        "certificate", "web-token", "task"};
constexpr std::array<std::string_view, 3> kRoleNames = {"viewer", "deployer", "admin"};

// Values are encoded, because gRPC metadata allows only printable ASCII, and a common name may
// contain any bytes.
void PutEncoded(Metadata* metadata, std::string_view key, const std::string& value) {
  if (!value.empty()) metadata->emplace(key, absl::WebSafeBase64Escape(value));
}

std::string Decoded(const std::string& value) {
  std::string text;
  return absl::WebSafeBase64Unescape(value, &text) ? text : std::string();
}

std::string DecodedValue(const Metadata& metadata, std::string_view key) {
  const auto found = metadata.find(key);
  return found == metadata.end() ? std::string() : Decoded(found->second);
}

// An unknown name maps to the enum's first value, which has the fewest rights.
template <class Enum, std::size_t kCount>
Enum EnumFromName(const std::array<std::string_view, kCount>& names, std::string_view name) {
  const auto* found = std::find(names.begin(), names.end(), name);
  return static_cast<Enum>(found == names.end() ? 0 : found - names.begin());
}

// `unit` is an organisational unit (OU) of the certificate's subject.
bool HasUnit(const Identity& identity, std::string_view unit) {
  return std::find(identity.roles.begin(), identity.roles.end(), unit) != identity.roles.end();
}

Caller NamedCaller(const Metadata& metadata) {
  Caller caller{EnumFromName<Caller::Kind>(kKindNames, DecodedValue(metadata, kKindKey)),
                DecodedValue(metadata, kNameKey), DecodedValue(metadata, kAddressKey),
                DecodedValue(metadata, kSerialKey)};
  if (caller.kind == Caller::Kind::kGrant) {
    caller.role = EnumFromName<Role>(kRoleNames, DecodedValue(metadata, kRoleKey));
    const auto [first, limit] = metadata.equal_range(kStackKey);
    for (auto it = first; it != limit; ++it) caller.stacks.push_back(Decoded(it->second));
  } else if (caller.kind != Caller::Kind::kTask && caller.kind != Caller::Kind::kNobody) {
    caller.role = Role::kAdmin;
  }
  return caller;
}

// Returns whether a forwarded call came from another manager's control socket. That manager
// forwards such a call as its own, and names "@" as the origin.
bool ComesFromSocket(const Metadata& metadata) {
  const auto origin = metadata.find("redirect");
  return origin != metadata.end() && origin->second == "@" && !metadata.contains("forwarded_cert");
}

class NamingChannel final : public Channel {
 public:
  NamingChannel(std::shared_ptr<Channel> own, Caller caller)
      : own_(std::move(own)), caller_(std::move(caller)) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions options, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    NameCaller(caller_, &options.metadata);
    return own_->Call(method, std::move(options), std::move(request), std::move(done));
  }
  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    NameCaller(caller_, &options.metadata);
    return own_->Open(method, std::move(options));
  }

 private:
  const std::shared_ptr<Channel> own_;
  const Caller caller_;
};

}  // namespace

std::string_view RoleName(Role role) { return kRoleNames.at(static_cast<std::size_t>(role)); }

bool Caller::Sees(std::string_view stack) const {
  if (stacks.empty()) return true;
  return !stack.empty() && std::any_of(stacks.begin(), stacks.end(), [stack](const auto& pattern) {
    return MatchesStack(pattern, stack);
  });
}

std::string Caller::Text() const {
  const std::string word(kKindNames.at(static_cast<std::size_t>(kind)));
  return name.empty() ? word : word + ":" + name;
}

Caller CallerOf(const CallContext& call) {
  const Metadata& metadata = call.metadata();
  const bool local = call.listener() == Listener::kLocal;
  const auto& peer = call.caller();
  if (!local && !peer) return {Caller::Kind::kNobody, "", call.remote_address()};
  if (!local && HasUnit(*peer, kGrantUnit)) {
    // The common name is "NAME:SERIAL".
    const std::string& subject = peer->node_id;
    const std::size_t colon = subject.find(':');
    return {Caller::Kind::kGrant, subject.substr(0, colon), call.remote_address(),
            colon == std::string::npos ? "" : subject.substr(colon + 1)};
  }
  // Only this node and other managers are trusted to name a different caller.
  const bool trusted = local || HasUnit(*peer, "swarm-manager");
  if (trusted && (metadata.contains(kKindKey) || metadata.contains(kRestrictedKey))) {
    return NamedCaller(metadata);
  }
  if (local || (trusted && ComesFromSocket(metadata))) {
    return {Caller::Kind::kSocket, "", "@", "", Role::kAdmin};
  }
  return {Caller::Kind::kNode, peer->node_id, call.remote_address(), "",
          trusted ? Role::kAdmin : Role::kViewer};
}

void NameCaller(const Caller& caller, Metadata* metadata) {
  std::erase_if(*metadata,
                [](const auto& entry) { return entry.first.starts_with(kCallerKeyPrefix); });
  if (caller.kind == Caller::Kind::kSocket) return;
  PutEncoded(metadata, kKindKey, std::string(kKindNames.at(static_cast<std::size_t>(caller.kind))));
  PutEncoded(metadata, kNameKey, caller.name);
  PutEncoded(metadata, kAddressKey, caller.address);
  if (caller.restricted() || caller.kind == Caller::Kind::kNobody) {
    metadata->emplace(kRestrictedKey, "true");
  }
  if (caller.kind != Caller::Kind::kGrant) return;
  PutEncoded(metadata, kSerialKey, caller.serial);
  PutEncoded(metadata, kRoleKey, std::string(RoleName(caller.role)));
  for (const std::string& pattern : caller.stacks) PutEncoded(metadata, kStackKey, pattern);
}

std::shared_ptr<Channel> ChannelAs(std::shared_ptr<Channel> own, const Caller& caller) {
  if (own == nullptr || caller.kind == Caller::Kind::kSocket) return own;
  return std::make_shared<NamingChannel>(std::move(own), caller);
}

bool MatchesStack(std::string_view pattern, std::string_view stack) {
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == stack;
  if (!stack.starts_with(pattern.substr(0, star))) return false;
  stack.remove_prefix(star);
  pattern.remove_prefix(star + 1);
  for (star = pattern.find('*'); star != std::string_view::npos; star = pattern.find('*')) {
    const std::size_t at = stack.find(pattern.substr(0, star));
    if (at == std::string_view::npos) return false;
    stack.remove_prefix(at + star);
    pattern.remove_prefix(star + 1);
  }
  return stack.ends_with(pattern);
}

}  // namespace swarm::access
