#include "pool.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine_client/address.h"
#include "labels.h"
#include "swarm/files.h"

namespace swarm::engine_pool {
namespace {

// Engines of a long list do not all ask for certificates at once.
constexpr Duration kFirstLook = std::chrono::milliseconds(100);
constexpr Duration kFirstLookEach = std::chrono::milliseconds(5);
// Who has the socket of an engine takes it sooner than who has not, and managers take engines that
// are for everybody sooner than workers do.
constexpr Duration kAfterOthers = std::chrono::seconds(3);

}  // namespace

Pool::Pool(InstanceContext& context, Role role, NodeInfo node, Options options, Guests& guests,
           const MakeLedger& make)
    : context_(context),
      role_(role),
      node_(std::move(node)),
      options_(std::move(options)),
      logger_(context.logger()),
      loops_{context.runtime().NewLoop("engine-pool", LoopKind::kShared),
             context.runtime().NewLoop("engine-guests", LoopKind::kBlocking)},
      random_(context.runtime().NewRandom()),
      ledger_(make(loops_, [this](const Ledger::All& all) { OnRecords(all); })),
      household_{loops_.own,
                 loops_.aside,
                 context.runtime(),
                 guests,
                 *random_,
                 *ledger_,
                 logger_,
                 node_.state_dir + "/engines",
                 [this](const auto& id, const auto& address) { return TwinOf(id, address); },
                 [this](const std::string& address) { Report(address); }} {}

Pool::~Pool() {
  loops_.own->Stop();
  loops_.aside->Stop();
}

void Pool::Start() {
  loops_.own->Post([this] {
    sources_ = std::make_unique<Sources>(
        context_.runtime(), loops_.own, logger_, options_,
        [this](const std::string& source, const Addresses& engines) { OnSource(source, engines); });
    ledger_->Begin();
    sources_->Begin();
  });
}

void Pool::Stop(Function<void()> done) {
  loops_.own->Post([this, done = std::move(done)]() mutable {
    if (!ledger_) return loops_.aside->Post(std::move(done));
    stopped_ = std::move(done);
    sources_.reset();
    claim_late_.reset();
    const auto farewell =
        role_ == Role::kManager ? Keeper::Farewell::kPause : Keeper::Farewell::kHandOver;
    while (!keepers_.empty()) Dismiss(keepers_.begin()->first, farewell);
    OnDismissed();
  });
}

void Pool::OnDismissed() {
  if (!stopped_ || !dismissed_.empty()) return;
  ledger_->End([this, done = std::make_shared<Function<void()>>(std::exchange(stopped_, nullptr))] {
    // Not here, in a callback of the ledger.
    loops_.own->Post([this, done] {
      ledger_.reset();
      reactor_.reset();
      loops_.aside->Post([done] { (*done)(); });
    });
  });
}

void Pool::OnSource(const std::string& source, const Addresses& engines) {
  lists_[source] = engines;
  ledger_->Offer(lists_, lists_.size() == sources_->size());
}

void Pool::OnRecords(const Ledger::All& all) {
  if (!sources_) return;  // it stops
  all_ = all;
  for (const auto& [address, keeper] : std::map(keepers_)) {
    const auto record = all_.find(address);
    if (record == all_.end()) {
      Dismiss(address, Keeper::Farewell::kRemoval);
    } else if (LabelOf(record->second, kClaim) != keeper->claim()) {
      Dismiss(address, Keeper::Farewell::kHandOver);
    }
  }
  for (const auto& [address, record] : all_) Consider(address, record);
  if (!std::exchange(swept_, true)) ForgetOldFolders();
}

void Pool::Consider(const std::string& address, const pb::Resource& record) {
  const std::string host = LabelOf(record, kHost);
  if (host == node_.node_id) {
    const auto keeper = keepers_.find(address);
    return keeper == keepers_.end() ? Keep(address, record) : Report(address);
  }
  if (host.empty()) return ConsiderFree(address, record);
  if (!ledger_->IsLost(host)) return;
  if (!MayHost(record, node_.node_id)) {
    // For those who may.
    return ledger_->Set(address, {{kHost, ""}, {kClaim, ""}, {kHostRole, ""}});
  }
  if (IsRemote(address) && CheckTrust(address, options_.access).ok()) {
    return ledger_->Claim(address);
  }
  ledger_->Set(address, {{kState, LabelOf(record, kNode).empty() ? kPending : kLost},
                         {kReason, "the node that hosts it is gone: " + host}});
}

void Pool::ConsiderFree(const std::string& address, const pb::Resource& record) {
  if (!MayHost(record, node_.node_id)) return;
  const bool named = !HostsOf(record).empty();
  const auto parsed = engine::ParseAddress(address);
  const bool at_once = parsed.ok() && parsed->local()
                           ? context_.runtime().files().Exists(parsed->path)
                           : named || role_ == Role::kManager;
  if (at_once) return ledger_->Claim(address);
  if (!claim_late_) claim_late_ = loops_.own->After(kAfterOthers, [this] { ClaimTheRest(); });
}

void Pool::ClaimTheRest() {
  const auto fired = std::move(claim_late_);
  for (const auto& [address, record] : all_) {
    if (!LabelOf(record, kHost).empty() || !MayHost(record, node_.node_id)) continue;
    // A manager says of a socket that nobody has that it is missing.
    const bool mine = role_ == Role::kManager || IsRemote(address) || !HostsOf(record).empty();
    if (mine) ledger_->Claim(address);
  }
}

void Pool::Keep(const std::string& address, const pb::Resource& record) {
  if (!reactor_) {
    auto made = engine::Reactor::Make(context_.runtime());
    if (made.ok()) reactor_ = *std::move(made);
  }
  auto keeper = std::make_shared<Keeper>(household_, record);
  keepers_[address] = keeper;
  keeper->Begin(reactor_.get(),
                random_->Between(Duration::zero(),
                                 kFirstLook + kFirstLookEach * static_cast<int>(all_.size())));
}

void Pool::Dismiss(const std::string& address, Keeper::Farewell farewell) {
  const KeeperPtr keeper = keepers_.extract(address).mapped();
  dismissed_.insert(keeper);
  if (!stopped_) {
    logger_.Info(farewell == Keeper::Farewell::kRemoval ? "an engine leaves the pool"
                                                        : "another node hosts an engine now",
                 {{"engine", address}});
  }
  keeper->End(farewell, [this, keeper] {
    loops_.own->Post([this, keeper] {
      dismissed_.erase(keeper);
      OnDismissed();
    });
  });
}

// Of engines that other nodes took over while this one was away.
void Pool::ForgetOldFolders() {
  std::set<std::string> own;
  for (const auto& [address, keeper] : keepers_) own.insert(keeper->claim());
  loops_.aside->Post(
      [&files = context_.runtime().files(), folder = household_.folder, own = std::move(own)] {
        const auto names = files.List(folder);
        if (!names.ok()) return;
        for (const std::string& name : *names) {
          if (own.contains(name)) continue;
          std::string path = folder;
          path += "/";
          path += name;
          (void)files.RemoveAll(path);
        }
      });
}

void Pool::Report(const std::string& address) {
  const auto keeper = keepers_.find(address);
  if (keeper != keepers_.end()) ledger_->Set(address, keeper->second->Report());
}

// Of two addresses that lead to one engine, the first that became a node has it, also while it does
// not answer there: its node may come back.
std::string Pool::TwinOf(const std::string& engine_id, const std::string& address) const {
  const auto has = [&](const std::string& at, const pb::Resource& record) {
    const auto keeper = keepers_.find(at);
    return LabelOf(record, kEngine) == engine_id ||
           (keeper != keepers_.end() && keeper->second->served() == engine_id);
  };
  const auto own = all_.find(address);
  const bool first = own != all_.end() && has(address, own->second);
  for (const auto& [other, record] : all_) {
    if (other != address && has(other, record) && !(first && address < other)) return other;
  }
  return "";
}

}  // namespace swarm::engine_pool
