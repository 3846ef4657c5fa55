#include "secured_network.h"

#include <algorithm>
#include <utility>

#include "pki/chain.h"

namespace swarm::nodes {
namespace {

Status Refuse(std::string_view why, Cause cause = Cause::kOther) {
  return {Code::kUnauthenticated, std::string(why), cause};
}

// Returns the subject of the certificate `shown`, if `trusting` accepts it at `now`.
Result<Identity> Verify(const Credentials& shown, const Credentials& trusting, WallTime now) {
  SWARM_ASSIGN_OR_RETURN(const auto chain, pki::ParseCertificates(shown.certificate_pem));
  if (now > chain.front().not_after())
    return Refuse("its certificate has expired", Cause::kCertificateExpired);
  if (now < chain.front().not_before())
    return Refuse("its certificate is not yet valid", Cause::kCertificateNotYetValid);
  const auto roots = pki::ParseRoots(trusting.roots_pem, now);
  if (!roots.ok() || !pki::VerifyChain(chain, *roots, now).ok())
    return Refuse("its certificate was signed by an unknown authority", Cause::kUnknownAuthority);
  const pki::Subject& subject = chain.front().subject();
  return Identity{subject.common_name, subject.organization, subject.units};
}

bool IsFor(const Credentials& shown, const std::string& server_name) {
  const auto chain = pki::ParseCertificates(shown.certificate_pem);
  if (!chain.ok()) return false;
  const auto names = chain->front().DnsNames();
  return std::find(names.begin(), names.end(), server_name) != names.end();
}

}  // namespace

class VirtualListeners final : public node::Listeners {
 public:
  VirtualListeners(SecuredNetwork& network, Machine& machine)
      : network_(network), machine_(machine) {}
  ~VirtualListeners() override { Stop(); }

  Status Start(const config::NodeConfig::Listen& listen,
               std::shared_ptr<const Credentials> credentials, CallTarget& target) override {
    remote_address_ = listen.remote;
    // A worker has its control socket only.
    if (!remote_address_.empty()) {
      SWARM_ASSIGN_OR_RETURN(
          remote_, Open(remote_address_, std::move(credentials), target, Listener::kRemote));
    }
    if (local_) return {};
    SWARM_ASSIGN_OR_RETURN(
        local_, Open(ControlAddress(listen.control.socket), nullptr, target, Listener::kLocal));
    return {};
  }
  std::string remote_address() const override { return remote_address_; }
  void SetCredentials(std::shared_ptr<const Credentials> credentials) override {
    const auto server = network_.servers_.find(remote_address_);
    if (server != network_.servers_.end()) server->second.credentials = std::move(credentials);
  }
  void CloseConnectionsOf(const std::string& node_id) override {
    network_.network_.BreakConnections(machine_, node_id);
  }
  void Stop() override {
    remote_.reset();
    local_.reset();
  }
  void StopRemote() override { remote_.reset(); }

 private:
  Result<std::unique_ptr<Registration>> Open(const std::string& address,
                                             std::shared_ptr<const Credentials> credentials,
                                             CallTarget& target, Listener listener) {
    if (network_.taken_.contains(address)) return Status(Code::kUnavailable, address + " is taken");
    // The node outlives its listeners, so a non-owning pointer to the target is enough.
    const std::shared_ptr<CallTarget> borrowed(std::shared_ptr<void>(), &target);
    SWARM_ASSIGN_OR_RETURN(auto opened,
                           network_.network_.Listen(machine_, address, borrowed, listener));
    network_.servers_[address] = {&machine_, std::move(credentials)};
    return opened;
  }

  SecuredNetwork& network_;
  Machine& machine_;
  std::unique_ptr<Registration> remote_;
  std::unique_ptr<Registration> local_;
  std::string remote_address_;
};

std::string ControlAddress(std::string_view socket) { return std::string(socket) + ":0"; }

std::unique_ptr<Network> SecuredNetwork::Attach(Machine& machine, CredentialsFn credentials) {
  return network_.Attach(machine, [this, &machine, present = std::move(credentials)](
                                      std::string_view address, const DialOptions& options) {
    return Handshake(machine, present, address, options);
  });
}

std::unique_ptr<node::Listeners> SecuredNetwork::MakeListeners(Machine& machine) {
  return std::make_unique<VirtualListeners>(*this, machine);
}

Result<std::optional<Identity>> SecuredNetwork::Handshake(Machine& client,
                                                          const CredentialsFn& present,
                                                          std::string_view address,
                                                          const DialOptions& options) {
  const auto found = servers_.find(address);
  if (found == servers_.end()) return Refuse("nobody listens");
  const Server& server = found->second;
  if (!server.credentials) return std::optional<Identity>();
  std::shared_ptr<const Credentials> own = options.credentials;
  if (!own && options.server_name) own = present();
  if (options.server_name) {
    if (!own) return Status(Code::kFailedPrecondition, "this node has no certificate yet");
    SWARM_RETURN_IF_ERROR(
        Verify(*server.credentials, *own, client.runtime().clock().Now()).status());
    if (!IsFor(*server.credentials, *options.server_name))
      return Refuse("its certificate is not valid for the name " + *options.server_name);
  }
  if (!own || own->certificate_pem.empty()) return std::optional<Identity>();
  SWARM_ASSIGN_OR_RETURN(Identity identity, Verify(*own, *server.credentials,
                                                   server.machine->runtime().clock().Now()));
  return std::optional<Identity>(std::move(identity));
}

}  // namespace swarm::nodes
