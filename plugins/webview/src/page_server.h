// The HTTP server, which runs as long as the node. It serves the page's files itself. It forwards
// API requests while the node is a manager, and otherwise tells the page where the managers are.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "http/server.h"
#include "swarm/membership.h"
#include "swarm/plugin.h"

namespace swarm::webview {

// The ServerRequest::identity of a browser whose certificate is signed by the CA in the setting
// `tls_ca`.
struct CertifiedClient final : http::ClientIdentity {
  std::string common_name;
};

// Threading: [main]
class PageServer final : public Instance {
 public:
  static constexpr const char* kRole = "webview-server/1";
  static constexpr const char* kProvidedRole = kRole;
  // A handler runs on the server's thread, and may run once more after it was replaced.
  using Handler = std::function<void(const std::shared_ptr<http::Exchange>&)>;

  static Result<std::unique_ptr<PageServer>> Create(InstanceContext& context);
  explicit PageServer(InstanceContext& context);

  void* role() noexcept override { return this; }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  // Starts listening, unless the server listens already. Succeeds without listening if the page is
  // off or the default port is taken.
  Status Listen();
  // Returns a URL such as "http://127.0.0.1:4246", or the reason why there is no page.
  const Result<std::string>& url() const { return url_; }
  // The handler gets the requests below /api. Set it to null while the node is not a manager.
  void SetHandler(Handler handler);

 private:
  // [server]
  void Serve(const std::shared_ptr<http::Exchange>& exchange);
  http::Response NotAManagerResponse(const http::ServerRequest& request) const;

  InstanceContext& context_;
  const bool address_is_explicit_;  // whether the user has set the address
  const std::string address_;       // empty if the page is off
  const Membership* membership_ = nullptr;
  Result<std::string> url_;
  std::mutex mutex_;
  Handler handler_;  // guarded by `mutex_`
  std::unique_ptr<http::Server> server_;
};

}  // namespace swarm::webview
