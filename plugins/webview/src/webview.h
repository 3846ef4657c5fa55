// Authenticates and routes the page's API requests while the node is a manager.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "access/authenticator.h"
#include "coroutines/async.h"
#include "failed_logins.h"
#include "lists.h"
#include "live.h"
#include "logs.h"
#include "page_server.h"
#include "swarm/consensus.h"
#include "swarm/provides.h"
#include "swarm/rpc.h"
#include "swarm/store.h"
#include "task_counts/monitor.h"
#include "terminals.h"
#include "volume_cache.h"

namespace swarm::webview {

class Webview final : public Provides<void> {
 public:
  static constexpr const char* kProvidedRole = "control/1";
  // Fails with FailedPrecondition outside swarmd, where there are no RPC methods to call.
  static Result<std::unique_ptr<Webview>> Create(InstanceContext& context);

  Webview(InstanceContext& context, PageServer& server, Store& store, Consensus& consensus,
          std::shared_ptr<Channel> channel);
  ~Webview() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  Status Attach();
  Status RegisterLink();
  // [loop] Checks the token on every request, so an expired or revoked grant loses access at once.
  Result<access::Caller> Authenticate(const http::ServerRequest& request) const;
  // [loop] In these functions, `path` lacks the prefix "/api".
  void Answer(const ExchangePtr& exchange);
  void Change(const ExchangePtr& exchange, const access::Caller& caller, const std::string& path);
  void Show(const ExchangePtr& exchange, const access::Caller& caller, const std::string& path);
  void ShowWithCensus(const ExchangePtr& exchange, const access::Caller& caller,
                      const std::string& path, const Range& range, const Census& census);

  InstanceContext& context_;
  PageServer& server_;
  Store& store_;
  Consensus& consensus_;
  const std::shared_ptr<StoreHandle> store_handle_;
  std::shared_ptr<Channel> channel_;
  // `grants_` and `token_` do not change once requests arrive.
  access::Authenticator* grants_ = nullptr;  // null if the node does not run the plugin `access`
  std::string token_;
  const std::shared_ptr<Loop> loop_;
  AsyncScope scope_;
  std::shared_ptr<task_counts::Monitor> monitor_;  // null after Stop
  Live live_;
  VolumeCache volumes_;
  Terminals terminals_;
  FailedLogins failed_logins_;
  std::unique_ptr<Registration> link_;
  bool stopped_ = false;
};

}  // namespace swarm::webview
