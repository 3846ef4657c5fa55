#include "containment/guarded_context.h"

#include <utility>

#include "base/plugin_changes.h"
#include "containment/guarded_calls.h"
#include "containment/guarded_store.h"

namespace swarm::containment {

GuardedContext::GuardedContext(host::Context& host, std::shared_ptr<Lease> lease,
                               std::function<void(std::vector<std::string>)> on_filter)
    : host_(host),
      lease_(std::move(lease)),
      logger_(host.logger()),
      settings_(host.settings()),
      node_(host.node()),
      metrics_(host.process_metrics()),
      router_(GuardRouter(host.router(), lease_, std::move(on_filter))) {}

void GuardedContext::SetRoles(Roles roles) {
  const std::lock_guard lock(mutex_);
  if (void* store = roles[Store::kRole].nearest) {
    auto* changes = static_cast<base::PluginChanges*>(roles[base::PluginChanges::kRole].nearest);
    if (!store_) store_ = GuardStore(*static_cast<Store*>(store), lease_, changes);
    roles[Store::kRole] = {store_.get(), {store_.get()}};
  }
  roles_ = std::move(roles);
}

GuardedContext::Providers GuardedContext::ProvidersOf(std::string_view role) {
  const std::lock_guard lock(mutex_);
  const auto found = roles_.find(role);
  return found != roles_.end() ? found->second : Providers();
}

void GuardedContext::Fatal(Status why) noexcept {
  lease_->Use(false, [&] {
    host_.Fatal(std::move(why));
    return true;
  });
}

std::shared_ptr<Channel> GuardedContext::OpenChannel() noexcept {
  return GuardChannel(
      lease_->Use(std::shared_ptr<Channel>(), [this] { return host_.OpenChannel(); }), lease_,
      {{std::string(base::kCallingPluginKey), lease_->run().plugin()}});
}

Result<int> GuardedContext::ListenBesideControl(std::string_view name) noexcept {
  return lease_->Use(Result<int>(lease_->Ended()), [&] { return host_.ListenBesideControl(name); });
}

Membership* GuardedContext::membership() noexcept {
  return lease_->Use<Membership*>(nullptr, [this] { return host_.membership(); });
}

Guests* GuardedContext::guests() noexcept {
  return lease_->Use<Guests*>(nullptr, [this] { return host_.guests(); });
}

Result<std::shared_ptr<Channel>> GuardedContext::Dial(std::string_view address,
                                                      DialOptions options) noexcept {
  SWARM_ASSIGN_OR_RETURN(
      auto channel, lease_->Use(Result<std::shared_ptr<Channel>>(lease_->Ended()),
                                [&] { return host_.network().Dial(address, std::move(options)); }));
  return GuardChannel(std::move(channel), lease_);
}

}  // namespace swarm::containment
