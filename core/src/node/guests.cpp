#include "node/guests.h"

#include <optional>
#include <string>
#include <utility>

#include "node/node.h"

namespace swarm::node {
namespace {

// Connects a guest to the managers, whatever address the guest dials.
class GuestNetwork : public Network {
 public:
  // Sets the function that returns the guest's node ID, or "" before the guest has an ID.
  virtual void SetIdSource(std::function<std::string()>&& /*get_node_id*/) {}
  virtual void Use(std::shared_ptr<const Credentials>) {}
};

// The network of a guest whose host is a manager. The host forwards the guest's calls and vouches
// for the caller, so no connection is needed.
class LoopbackGuestNetwork final : public GuestNetwork {
 public:
  LoopbackGuestNetwork(rpc::Loopback& loopback, std::string cluster_id, std::string address)
      : loopback_(loopback), cluster_id_(std::move(cluster_id)), address_(std::move(address)) {}

  Result<std::shared_ptr<Channel>> Dial(std::string_view, DialOptions options) noexcept override {
    rpc::LoopbackPeer peer{Listener::kRemote, std::nullopt, address_};
    // A node that dials without a server name presents no certificate, so the call is anonymous.
    const std::string id = options.server_name ? get_node_id_() : "";
    if (!id.empty()) peer.identity = Identity{id, cluster_id_, {"swarm-worker"}};
    return loopback_.NewChannel(std::move(peer));
  }
  void SetIdSource(std::function<std::string()>&& get_node_id) override {
    get_node_id_ = std::move(get_node_id);
  }

 private:
  rpc::Loopback& loopback_;
  const std::string cluster_id_;
  const std::string address_;
  std::function<std::string()> get_node_id_;
};

// The network of a guest whose host is a worker. The guest uses its own certificate to connect to
// the managers that the host knows.
class RemoteGuestNetwork final : public GuestNetwork {
 public:
  RemoteGuestNetwork(Network& network, std::shared_ptr<ManagerSource> managers)
      : network_(network), managers_(std::move(managers)) {}

  Result<std::shared_ptr<Channel>> Dial(std::string_view address,
                                        DialOptions options) noexcept override {
    if (options.server_name && !options.credentials) {
      const std::lock_guard lock(mutex_);
      // Without credentials, the connection would present the host's certificate.
      if (!credentials_) {
        return Status(Code::kFailedPrecondition, "this guest has no certificate yet");
      }
      options.credentials = credentials_;
    }
    const auto manager = managers_->PickRemote();
    return network_.Dial(manager ? std::string_view(manager->address) : address,
                         std::move(options));
  }
  void Use(std::shared_ptr<const Credentials> credentials) override {
    const std::lock_guard lock(mutex_);
    credentials_ = std::move(credentials);
  }

 private:
  Network& network_;
  const std::shared_ptr<ManagerSource> managers_;
  std::mutex mutex_;
  std::shared_ptr<const Credentials> credentials_;  // guarded by mutex_
};

class GuestNode final : public Guest {
 public:
  GuestNode(std::unique_ptr<GuestNetwork> network, GuestEvents events)
      : network_(std::move(network)), ended_(std::move(events.ended)) {
    ready_ = std::move(events.ready);
  }

  Status Start(NodeSetup setup, const std::string& known_id) {
    setup.network = network_.get();
    setup.listeners = NoListeners();
    setup.only_worker = true;
    setup.on_ready = std::move(ready_);
    setup.on_credentials = [this](auto now) { network_->Use(std::move(now)); };
    setup.on_closed = [this](Status why) { OnClosed(std::move(why)); };
    SWARM_ASSIGN_OR_RETURN(node_, Node::Make(std::move(setup)));
    network_->SetIdSource([this, known_id] {
      std::string own = node_->id();
      return own.empty() ? known_id : own;
    });
    return node_->Start();
  }

  std::string node_id() const noexcept override { return node_->id(); }

  void End(bool leaves, Function<void()> done) noexcept override {
    {
      const std::lock_guard lock(mutex_);
      if (!closed_) {
        done_ = std::move(done);
        (void)node_->Stop(leaves ? StopMode::kLeave : StopMode::kDetach);
        return;
      }
    }
    done();
  }

 private:
  void OnClosed(Status why) {
    Function<void()> done;
    {
      const std::lock_guard lock(mutex_);
      closed_ = true;
      done = std::move(done_);
    }
    if (done) return done();
    ended_(std::move(why));
  }

  const std::unique_ptr<GuestNetwork> network_;
  Function<void()> ready_;
  Function<void(Status)> ended_;
  std::mutex mutex_;
  Function<void()> done_;  // guarded by mutex_
  bool closed_ = false;    // guarded by mutex_
  std::unique_ptr<Node> node_;
};

}  // namespace

GuestHost::GuestHost(Runtime& runtime, Logger logger, config::FindPlugin find,
                     config::StandardSet standard, Network& network, rpc::Loopback& loopback,
                     const NodeInfo& host)
    : runtime_(runtime),
      logger_(std::move(logger)),
      find_(std::move(find)),
      standard_(std::move(standard)),
      network_(network),
      loopback_(loopback),
      host_(host) {}

void GuestHost::UseManagers(std::shared_ptr<ManagerSource> managers) {
  const std::lock_guard lock(mutex_);
  managers_ = std::move(managers);
}

Result<std::unique_ptr<Guest>> GuestHost::Start(const GuestOptions& options,
                                                GuestEvents events) noexcept {
  config::LoadResult loaded;
  std::shared_ptr<ManagerSource> managers;
  {
    const std::lock_guard lock(mutex_);
    loaded = config::Load(options.config, "guest", {}, find_, standard_);
    managers = managers_;
  }
  if (!loaded.errors.empty()) {
    std::string all;
    for (const std::string& error : loaded.errors) all += (all.empty() ? "" : "\n") + error;
    return Status(Code::kInvalidArgument, std::move(all));
  }
  NodeSetup setup;
  setup.logger = logger_.With("guest", loaded.config.node.hostname);
  setup.config = std::move(loaded.config);
  setup.runtime = &runtime_;
  const std::string& address = options.address.empty() ? host_.advertise_address : options.address;
  std::unique_ptr<GuestNetwork> network;
  if (managers) {
    network = std::make_unique<RemoteGuestNetwork>(network_, std::move(managers));
  } else {
    network = std::make_unique<LoopbackGuestNetwork>(loopback_, host_.cluster_id, address);
  }
  auto guest = std::make_unique<GuestNode>(std::move(network), std::move(events));
  SWARM_RETURN_IF_ERROR(guest->Start(std::move(setup), options.node_id));
  return std::unique_ptr<Guest>(std::move(guest));
}

}  // namespace swarm::node
