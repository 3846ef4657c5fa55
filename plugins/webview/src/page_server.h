// The HTTP server, which runs as long as the node. It serves the page's files itself, and passes
// the page's requests on while the node is a manager. At other times it tells the page where to go.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "http/server.h"
#include "swarm/membership.h"
#include "swarm/plugin.h"

namespace swarm::webview {

// The ServerRequest::identity of a browser whose certificate `tls_ca` has signed.
struct CertifiedClient final : http::ClientIdentity {
  std::string common_name;
};

// Threading: [main]
class PageServer final : public Instance {
 public:
  static constexpr const char* kRole = "webview-server/1";
  static constexpr const char* kProvidedRole = kRole;
  // Runs on the server's thread, and may do so once more after it was replaced.
  using Handler = std::function<void(const std::shared_ptr<http::Exchange>&)>;

  static Result<std::unique_ptr<PageServer>> Create(InstanceContext& context);
  explicit PageServer(InstanceContext& context);

  void* role() noexcept override { return this; }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  // Listens, unless it does already. It is no error if the page is off or the default port is
  // taken.
  Status Listen();
  // Such as "http://127.0.0.1:4246", or the reason why there is no page.
  const Result<std::string>& url() const { return url_; }
  // The handler gets the requests below /api. Null: the node is not a manager.
  void SetHandler(Handler handler);

 private:
  // [server]
  void Serve(const std::shared_ptr<http::Exchange>& exchange);
  http::Response Directions(const http::ServerRequest& request) const;

  InstanceContext& context_;
  const bool version2_;
  const bool chosen_;          // whether the user has set the address
  const std::string address_;  // empty: there is no page
  const Membership* membership_ = nullptr;
  Result<std::string> url_;
  std::mutex mutex_;
  Handler handler_;  // guarded by `mutex_`
  std::unique_ptr<http::Server> server_;
};

}  // namespace swarm::webview
