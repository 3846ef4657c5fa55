#include "node/node_addresses.h"

#include "base/host_port.h"
#include "node/addresses.h"

namespace swarm::node {

Status NodeAddresses::Check(const swarmd::v1::InitClusterRequest& request) const {
  const auto refuse = [](const std::string& text) { return Status(Code::kInvalidArgument, text); };
  const std::vector<OwnAddress> own = OwnAddresses();
  const std::string& configured = config_.listen.advertise;
  const auto conflict = [&](const std::string& flag) {
    return refuse("this node is configured to advertise " + configured + "\nhint: leave " + flag +
                  " out, or change listen.advertise (--advertise-remote-api) and restart swarmd");
  };
  if (!request.advertise_address().empty()) {
    SWARM_ASSIGN_OR_RETURN(const auto address, ResolveAdvertised(request.advertise_address(), own));
    if (!configured.empty() && configured != address && !configured.starts_with(address + ":"))
      return conflict("--advertise-addr");
  }
  if (const std::string& text = request.node().listen_address(); !text.empty()) {
    const std::string what = "cannot listen on \"" + text + "\": ";
    const auto address = ResolveAddress(text, own);
    if (!address.ok()) return refuse(what + address.status().message());
    if (!address->wildcard() && !HasAddress(own, address->host))
      return refuse(what + "this machine has no such address; name one that it has, or 0.0.0.0");
    const bool moves = address->port != base::HostPort::Split(config_.listen.remote).port;
    if (!configured.empty() && !address->port.empty() && moves) return conflict("--listen-addr");
  }
  const std::string& text = request.node().data_path_address();
  const auto address = ResolveAddress(text, own);
  if (text.empty() || (address.ok() && !address->wildcard() && address->port.empty())) return {};
  return refuse("cannot use \"" + text + "\" for the data path: " +
                (address.ok() ? "name one IP address or network interface, without a port"
                              : address.status().message()));
}

void NodeAddresses::Use(const swarmd::v1::InitClusterRequest& request) {
  const swarmd::v1::NodeOptions& options = request.node();
  if (!request.advertise_address().empty()) texts_[kAdvertise] = request.advertise_address();
  if (!options.data_path_address().empty()) texts_[kDataPath] = options.data_path_address();
  const bool takes_default = options.default_port() != 0 && config_.version >= 2 &&
                             config_.listen.remote == "0.0.0.0:4242" &&
                             config_.listen.advertise.empty();
  base::HostPort wanted = base::HostPort::Split(options.listen_address());
  if (wanted.host.empty() && wanted.port.empty() && !takes_default) return;
  if (wanted.host.empty()) wanted.host = "0.0.0.0";
  if (wanted.port.empty() && takes_default) wanted.port = std::to_string(options.default_port());
  if (wanted.port.empty()) wanted.port = base::HostPort::Split(texts_[kListen]).port;
  texts_[kListen] = wanted.port.empty() ? wanted.host : wanted.ToString();
  texts_[kConfigured] = config_.listen.remote;
}

Status NodeAddresses::Save() const {
  for (std::size_t i = 0; i < texts_.size(); ++i) {
    const std::string path = config_.node.state_dir + kAddressFiles[i];
    if (!texts_[i].empty())
      SWARM_RETURN_IF_ERROR(WriteFileAtomically(files_, path, texts_[i], 0600));
  }
  return {};
}

void NodeAddresses::Load() {
  for (std::size_t i = 0; i < texts_.size(); ++i) {
    const auto text = ReadFile(files_, config_.node.state_dir + kAddressFiles[i]);
    texts_[i] = text.ok() ? text->substr(0, text->find('\n')) : "";
  }
  if (texts_[kListen].empty() || texts_[kConfigured] == config_.listen.remote) return;
  logger_.Warn("listen.remote has changed, and replaces the address from --listen-addr",
               {{"old", texts_[kListen]}, {"new", config_.listen.remote}});
  texts_[kListen].clear();
}

std::string NodeAddresses::Resolve(Slot slot) const {
  if (texts_[slot].empty()) return "";
  const auto address = ResolveAddress(texts_[slot], OwnAddresses());
  if (address.ok()) return address->port.empty() ? address->host : address->ToString();
  logger_.Warn("an address that this node was given is not used",
               {{"error", address.status().message()},
                {"path", config_.node.state_dir + kAddressFiles[slot]}});
  return "";
}

// The configuration comes first, so that an operator can change the address there.
std::string NodeAddresses::advertise() const {
  return config_.listen.advertise.empty() ? Resolve(kAdvertise) : config_.listen.advertise;
}

std::string NodeAddresses::listen() const {
  base::HostPort address = base::HostPort::Split(Resolve(kListen));
  if (address.host.empty()) return config_.listen.remote;
  if (address.port.empty()) address.port = base::HostPort::Split(config_.listen.remote).port;
  return address.ToString();
}

std::string NodeAddresses::data_path() const {
  if (!texts_[kDataPath].empty()) return Resolve(kDataPath);
  const std::string advertised = base::HostOf(Resolve(kAdvertise));
  return !advertised.empty() && HasAddress(OwnAddresses(), advertised) ? advertised : "";
}

}  // namespace swarm::node
