#include "node/node_addresses.h"

#include "base/host_port.h"
#include "base/ip_address.h"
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
      return refuse(what +
                    "this machine has no such address; use one of its addresses, or 0.0.0.0");
    const bool changes_port = address->port != base::HostPort::Split(config_.listen.remote).port;
    if (!configured.empty() && !address->port.empty() && changes_port)
      return conflict("--listen-addr");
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
  // Remember that the data path address belongs to this machine, so that later starts wait until it
  // is up.
  const std::string data_path_host = base::HostOf(texts_[DataPathSlot()]);
  if (data_path_host != texts_[kLocal])
    texts_[kLocal] = IsAbsent(data_path_host) ? "" : data_path_host;
  const bool uses_default_port = options.default_port() != 0 &&
                                 config_.listen.remote == "0.0.0.0:4242" &&
                                 config_.listen.advertise.empty();
  base::HostPort wanted = base::HostPort::Split(options.listen_address());
  if (wanted.host.empty() && wanted.port.empty() && !uses_default_port) return;
  if (wanted.host.empty()) wanted.host = "0.0.0.0";
  if (wanted.port.empty() && uses_default_port)
    wanted.port = std::to_string(options.default_port());
  if (wanted.port.empty()) wanted.port = base::HostPort::Split(texts_[kListen]).port;
  texts_[kListen] = wanted.port.empty() ? wanted.host : wanted.ToString();
  texts_[kConfigured] = config_.listen.remote;
}

Status NodeAddresses::Save() const {
  if (texts_[kLocal].empty())
    SWARM_RETURN_IF_ERROR(files_.Remove(config_.node.state_dir + kAddressFiles[kLocal]));
  for (std::size_t i = 0; i < texts_.size(); ++i) {
    const std::string path = config_.node.state_dir + kAddressFiles[i];
    if (!texts_[i].empty())
      SWARM_RETURN_IF_ERROR(WriteFileAtomically(files_, path, texts_[i], 0600));
  }
  return {};
}

void NodeAddresses::Load() {
  unreadable_ = {};
  for (std::size_t i = 0; i < texts_.size(); ++i) {
    const std::string path = config_.node.state_dir + kAddressFiles[i];
    const auto text = ReadFile(files_, path);
    texts_[i] = text.ok() ? text->substr(0, text->find('\n')) : "";
    if (text.ok() || text.status().code() == Code::kNotFound) continue;
    unreadable_ = {Code::kUnavailable, "its addresses cannot be read: " + text.status().message() +
                                           "\nhint: make " + path +
                                           " a readable file and restart swarmd"};
  }
  // If the operator has edited a local address, the new address counts as local too.
  if (!texts_[kLocal].empty()) texts_[kLocal] = base::HostOf(texts_[DataPathSlot()]);
  if (texts_[kListen].empty() || texts_[kConfigured] == config_.listen.remote) return;
  const auto configured = base::HostPort::Split(config_.listen.remote);
  if (configured.wildcard() && !configured.port.empty()) {
    texts_[kListen] = base::HostPort{base::HostOf(texts_[kListen]), configured.port}.ToString();
    return logger_.Warn(
        "listen.remote has changed, and replaces only the port from --listen-addr",
        {{"address", texts_[kListen]}, {"path", config_.node.state_dir + kAddressFiles[kListen]}});
  }
  logger_.Warn("listen.remote has changed, and replaces the address from --listen-addr",
               {{"old", texts_[kListen]}, {"new", config_.listen.remote}});
  texts_[kListen].clear();
}

std::string NodeAddresses::Resolve(Slot slot) const {
  if (texts_[slot].empty()) return "";
  // Use the interface's first address. It may have gained others since, such as a floating IP.
  for (const OwnAddress& own : OwnAddresses()) {
    const auto address = ResolveAddress(texts_[slot], {own});
    if (address.ok()) return address->port.empty() ? address->host : address->ToString();
  }
  return texts_[slot];
}

Status NodeAddresses::CheckPresent(bool manager) const {
  if (!unreadable_.ok()) return unreadable_;
  const auto missing = [](const std::string& what, const std::string& remedy) {
    return Status(Code::kUnavailable,
                  "the " + what +
                      " is not up on this machine\nhint: bring it up. If it is gone for good, " +
                      remedy + " and restart swarmd");
  };
  const auto check = [&](Slot slot, const std::string& flag) {
    const std::string given = base::HostOf(texts_[slot]);
    const std::string host = base::HostOf(Resolve(slot));
    const bool by_name = !base::IpAddress::Parse(given);
    const bool required = by_name || slot == kListen || given == texts_[kLocal];
    if (given.empty() || !required || (base::IpAddress::Parse(host) && !IsAbsent(host)))
      return Status::Ok();
    const std::string& folder = config_.node.state_dir;
    std::string remedy = "replace it in " + folder + kAddressFiles[slot];
    if (slot != kListen && given == texts_[kLocal])
      remedy += " (for the address of a NAT, remove " + folder + kAddressFiles[kLocal] + ")";
    return missing((by_name ? "interface " : "address ") + given + " of " + flag, remedy);
  };
  if (manager) {
    SWARM_RETURN_IF_ERROR(check(kListen, "--listen-addr"));
    if (const std::string host = base::HostOf(listen()); IsAbsent(host))
      return missing("address " + host + " of listen.remote", "change that setting");
  }
  if (config_.listen.advertise.empty())
    SWARM_RETURN_IF_ERROR(check(kAdvertise, "--advertise-addr"));
  return check(kDataPath, "--data-path-addr");
}

// The configuration takes precedence, so that an operator can change the address there.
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
  const bool required = advertised == texts_[kLocal] || !base::IpAddress::Parse(advertised);
  if (required && config_.listen.advertise.empty()) return advertised;
  return !advertised.empty() && HasAddress(OwnAddresses(), advertised) ? advertised : "";
}

}  // namespace swarm::node
