// A Docker Engine that this node can call: the node's own engine, or one in the cluster's pool.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "coroutines/async.h"
#include "engine_client/client.h"
#include "engines/engine_endpoint.h"
#include "json_message.h"
#include "request.h"

namespace swarm::dockerapi {

// The timeout for slow calls, such as removing unused images.
inline constexpr Duration kLongTimeout = std::chrono::minutes(5);

// Builds a request that this plugin sends on its own behalf. `path` has no version and is not
// escaped.
Request MakeRequest(std::string method, std::string path, std::string body = "");
// Returns the escaped path and query of a request, without the version.
std::string EscapedTarget(const Request& request);

// Threading: [loop].
class Engine {
 public:
  // Makes a client that speaks at most this minor version of the API.
  using ClientFactory = std::function<Result<std::shared_ptr<engine::Client>>(int version)>;

  // Fails if no client can be made, as when a file for TLS cannot be read.
  static Result<std::shared_ptr<Engine>> Create(EngineEndpoint endpoint, ClientFactory make_client,
                                                Logger logger);

  const EngineEndpoint& endpoint() const { return endpoint_; }
  const std::string& address() const { return endpoint_.address.text; }
  // Returns the ID of the engine's node in the cluster.
  const std::string& node_id() const { return node_id_; }
  void set_node_id(std::string id) { node_id_ = std::move(id); }
  // Returns the engine's last answer to /info, or null until it has answered.
  const Json& info() const { return info_; }
  // Returns the engine's hostname, or its address until it has answered.
  const std::string& name() const { return name_; }
  // Returns whether `name` is this engine's name or node ID.
  bool IsCalled(std::string_view name) const { return name == name_ || name == node_id_; }
  // Returns whether both objects are the same engine, possibly under two addresses.
  bool IsSame(const Engine& other) const { return !id_.empty() && id_ == other.id_; }
  // Returns whether the engine failed to answer the last call.
  bool unresponsive() const { return unresponsive_; }

  // Sends the request in the client's API version, if the engine supports that version.
  Async<engine::Reply> Send(const Request& request, Duration timeout);
  // Returns the engine's response, whatever its HTTP status. Fails only if there is no response.
  Async<Result<Response>> Forward(const Request& request);
  // The callbacks of `stream` run on the thread of the engines' clients.
  engine::CallHandle Stream(const Request& request, engine::JsonStream stream);

  // Returns the error for a successful reply that cannot be parsed. Logs only the first such reply.
  Status Unreadable(const engine::Reply& reply);

 private:
  Engine(EngineEndpoint endpoint, ClientFactory make_client, Logger logger);

  engine::Client& ClientFor(int version);
  Async<engine::Reply> SendOnce(const Request& request, int version, Duration timeout);
  void Record(const Request& request, const engine::Reply& reply);

  const EngineEndpoint endpoint_;
  const ClientFactory make_client_;
  const Logger logger_;
  std::map<int, std::shared_ptr<engine::Client>> clients_;  // by version
  std::string node_id_;
  Json info_;
  std::string id_;
  std::string name_;
  bool unresponsive_ = false;
  bool was_unreadable_ = false;
};
using EnginePtr = std::shared_ptr<Engine>;

}  // namespace swarm::dockerapi
