#include "server.h"

#include <algorithm>
#include <utility>

#include "cfssl/spec.h"
#include "conditions/cluster_notes.h"
#include "identity.h"
#include "migration.h"
#include "swarm/bind.h"
#include "swarm/ca.h"
#include "swarm/consensus.h"
#include "swarm/rpc_typed.h"
#include "swarm/store_errors.h"
#include "swarmkit/v1/ca.calls.h"

namespace swarm::ca {

namespace {

constexpr Duration kMigrationRetry = std::chrono::seconds(2);

// Handlers run on any thread: they carry each call to the loop. A call that arrives during Stop is
// dropped with it, which answers the caller.
template <class Request>
auto Carry(const std::shared_ptr<Loop>& loop, const std::shared_ptr<Authority>& authority,
           void (Authority::*method)(const CallContextPtr&, const Request&, UnaryReply)) {
  return [loop = std::weak_ptr(loop), weak = std::weak_ptr(authority), method](
             CallContextPtr context, std::shared_ptr<const Request> request, UnaryReply reply) {
    const auto held = loop.lock();
    if (!held) return reply(Status(Code::kUnavailable, "the CA has stopped"));
    held->Post([weak, method, context = std::move(context), request = std::move(request),
                reply = std::move(reply)]() mutable {
      if (auto self = weak.lock()) (*self.*method)(context, *request, std::move(reply));
    });
  };
}

}  // namespace

Result<std::unique_ptr<Instance>> Server::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN([[maybe_unused]] Store * store, context.Require<Store>(kStoreRole));
  SWARM_ASSIGN_OR_RETURN(AddressPools pools, ConfiguredPools(context.settings()));
  return std::unique_ptr<Instance>(std::make_unique<Server>(context, nullptr, std::move(pools)));
}

Server::Server(InstanceContext& context, std::unique_ptr<cfssl::Transport> transport,
               AddressPools pools)
    : context_(context),
      transport_(transport ? std::move(transport) : cfssl::MakeHttps(context.runtime().clock())),
      pools_(std::move(pools)) {}

Server::~Server() {
  if (loop_) loop_->Stop();
}

std::shared_ptr<ExternalSigning> Server::MakeExternal() {
  auto* identities = static_cast<IdentityProvider*>(context_.Find(kIdentityRole));
  auto presented = [identities, folder = context_.node().state_dir] {
    return identities != nullptr ? identities->Current(folder) : nullptr;
  };
  return std::make_shared<ExternalSigning>(
      ExternalSigning::Parts{loop_, context_.runtime(),
                             std::make_unique<cfssl::Client>(
                                 context_.runtime(), std::move(transport_), std::move(presented))});
}

Result<std::vector<pb::ExternalCA>> Server::ConfiguredAuthorities() const {
  std::vector<pb::ExternalCA> out;
  for (const std::string& text : context_.node().external_cas) {
    auto parsed = cfssl::ParseExternalCa(text);
    if (!parsed.ok()) return parsed.status().WithContext("node.external_cas \"" + text + "\"");
    out.push_back(std::move(*parsed));
  }
  return out;
}

FoundingOptions Server::OptionsToFoundWith(const pb::Cluster* existing,
                                           const Logger& logger) const {
  if (existing == nullptr) {
    // Another plugin may provide the identities.
    const auto* ours = dynamic_cast<Identities*>(context_.Find<IdentityProvider>());
    const auto chosen =
        ours != nullptr ? ours->FoundedWith(context_.node().state_dir) : std::nullopt;
    FoundingOptions options = chosen.value_or(FoundingOptions{pools_});
    options.pools = ChoosePools(options.pools, context_.runtime().files(), logger);
    return options;
  }
  const bool other_pools =
      !pools_.pools.empty() && !std::ranges::equal(pools_.pools, existing->defaultaddresspool());
  const bool other_size =
      pools_.subnet_size != kUsualSubnetSize && pools_.subnet_size != existing->subnetsize();
  if (other_pools || other_size) {
    logger.Warn(
        "default_address_pools and subnet_size are ignored, because the cluster was created with "
        "other values: create networks with --subnet");
  }
  return {.data_path_port = existing->vxlanudpport()};
}

void Server::Start(Function<void(Status)> done) noexcept {
  auto external = ConfiguredAuthorities();
  if (!external.ok()) return done(external.status());
  auto store = context_.Require<Store>(kStoreRole);
  if (!store.ok()) return done(store.status());
  auto writer = (*store)->CurrentWriter();
  if (!writer.ok()) return done(writer.status());
  loop_ = context_.runtime().NewLoop("ca", LoopKind::kShared);
  const Logger logger = context_.logger().ForModule("ca");
  const WriterPtr held = *writer;
  const auto* consensus = static_cast<const Consensus*>(context_.Find(kConsensusRole));
  authority_ = std::make_shared<Authority>(
      Authority::Parts{loop_, context_.runtime(), **store, std::move(*writer), context_.node(),
                       logger, MakeExternal(), consensus == nullptr || consensus->CanGrow()});
  const NodeInfo& node = context_.node();
  const auto cluster = FindCluster(*(*store)->Read());
  if (node.root_key_pem.empty() && external->empty() && !cluster) {
    logger.Warn(
        "the cluster is set up without its root key, which was lost before it could be saved: no "
        "node can join; to start over, remove the state directory",
        {{"path", node.state_dir}});
  }
  held->Update(FoundingTransaction(node, *context_.runtime().NewRandom(), *external,
                                   OptionsToFoundWith(cluster.get(), logger)),
               Bind(loop_, std::weak_ptr(authority_),
                    [this, store = *store, held,
                     done = std::move(done)](const Result<Index>& founded) mutable {
                      if (!founded.ok())
                        return done(founded.status().WithContext("cannot set up the cluster"));
                      MigrateAndServe(*store, held, std::move(done));
                    }));
}

void Server::MigrateAndServe(Store& store, const WriterPtr& writer, Function<void(Status)> done) {
  const Logger logger = context_.logger().ForModule("migration");
  auto finish = [this, &store, writer, logger,
                 done = std::move(done)](const Status& status) mutable {
    if (store_errors::Is(status, store_errors::kLostLeader))
      return done(status.WithContext("cannot migrate the store"));
    if (status.ok() || stopped_) return Serve(std::move(done));
    logger.Warn("the migration of the store was cut short", {{"error", status.message()}});
    const auto cluster = FindCluster(*store.Read());
    if (cluster && conditions::IsMigrated(*cluster)) return Serve(std::move(done));
    // No component may act on objects that are not migrated.
    migration_retry_ =
        loop_->After(kMigrationRetry, [this, &store, writer, done = std::move(done)]() mutable {
          MigrateAndServe(store, writer, std::move(done));
        });
  };
  Migrate(store.Read(), *writer, logger, Bind(loop_, std::weak_ptr(authority_), std::move(finish)));
}

void Server::Serve(Function<void(Status)> done) {
  if (stopped_) return done({Code::kCancelled, "the CA was stopped"});
  authority_->Start();
  done(RegisterMethods());
}

Status Server::RegisterMethods() {
  Status status;
  const auto add = [&](auto method, auto fn) {
    auto made = RegisterMethod(context_.router(), method, std::move(fn));
    if (made.ok()) {
      registrations_.push_back(std::move(*made));
    } else if (status.ok()) {
      status = made.status();
    }
  };
  add(pb::CA::kGetRootCACertificate, Carry(loop_, authority_, &Authority::GetRootCertificate));
  add(pb::CA::kGetUnlockKey, Carry(loop_, authority_, &Authority::GetUnlockKey));
  add(pb::NodeCA::kIssueNodeCertificate, Carry(loop_, authority_, &Authority::Issue));
  add(pb::NodeCA::kNodeCertificateStatus, Carry(loop_, authority_, &Authority::GetStatus));
  return status;
}

void Server::Stop(Function<void()> done) noexcept {
  if (!loop_) return done();
  loop_->Post([this, done = std::move(done)]() mutable {
    stopped_ = true;
    migration_retry_.reset();
    registrations_.clear();
    authority_->Stop();
    done();
  });
}

}  // namespace swarm::ca
