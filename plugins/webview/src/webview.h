// The plugin's one unit: serves the page on a manager.
#pragma once

#include <memory>
#include <string>

#include "http/server.h"
#include "live.h"
#include "swarm/provides.h"
#include "swarm/rpc.h"
#include "swarm/store.h"

namespace swarm::webview {

class Webview final : public Provides<void> {
 public:
  static constexpr const char* kProvidedRole = "control/1";
  // FailedPrecondition if there is no node to be called.
  static Result<std::unique_ptr<Webview>> Create(InstanceContext& context);

  Webview(InstanceContext& context, Store& store, std::shared_ptr<Channel> channel);
  ~Webview() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  using Exchange = http::Exchange;
  using Request = http::ServerRequest;

  Status Listen();
  // Reads what clients have to know, or makes it up at the first start.
  Status ReadToken();
  // [server]
  void Serve(const std::shared_ptr<Exchange>& exchange);
  bool MayUse(const Request& request) const;
  // [loop] Of those who may.
  void Answer(const std::shared_ptr<Exchange>& exchange);
  void Show(const std::shared_ptr<Exchange>& exchange, const std::string& path);

  InstanceContext& context_;
  Store& store_;
  std::shared_ptr<Channel> channel_;
  std::string token_;  // constant once the server listens
  const std::unique_ptr<Loop> loop_;
  Live live_;
  http::Server server_;
  bool stopped_ = false;
};

}  // namespace swarm::webview
