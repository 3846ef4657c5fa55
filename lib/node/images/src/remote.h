// Blocking calls to registries and to other nodes, for the image store's worker threads.
#pragma once

#include <memory>
#include <stop_token>
#include <string>

#include "images/store.h"
#include "registry/client.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::images {

// Threading: [blocking]. Each call returns Cancelled as soon as `stop` is requested.
class Remote {
 public:
  // `authorities` is the content of the CA files that the options name.
  Remote(Runtime& runtime, const StoreOptions& options, std::string authorities);
  ~Remote();

  Result<std::string> Resolve(const registry::Reference& image, const registry::Login& login,
                              const std::stop_token& stop);
  Status Fetch(const registry::Reference& image, const registry::Login& login,
               const registry::Download& download, const std::stop_token& stop);
  Result<Duration> RetryAfter(const std::string& registry, const registry::Login& login,
                              const std::stop_token& stop);

  // Returns NotFound if there are no peers.
  Result<PeerImage> ResolveAtPeers(const Peers::Request& request, const std::stop_token& stop);
  Result<std::string> ReadFromPeers(const Peers::Request& request, const std::string& digest,
                                    std::uint64_t offset, const std::stop_token& stop);

  Status Wait(Duration delay, const std::stop_token& stop);

 private:
  template <class T, class Ask>
  T AskClient(const std::stop_token& stop, Ask ask);
  template <class T, class Ask>
  Result<T> AskPeers(const std::stop_token& stop, Ask ask);

  const StoreOptions& options_;
  const std::shared_ptr<Loop> loop_;
  std::unique_ptr<registry::Client> client_;  // used only on loop_
};

}  // namespace swarm::images
