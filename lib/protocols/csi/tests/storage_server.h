// The fake CSI plugin of one node on a unix socket, served by gRPC's own server.
#pragma once

#include <memory>
#include <string>

#include "fake_storage.h"

namespace swarm::csi {

class StorageServer {
 public:
  // `storage` must outlive the server. The server creates the socket file, and removes it at the
  // end.
  StorageServer(FakeStorage& storage, const std::string& node, const std::string& socket);
  ~StorageServer();

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace swarm::csi
