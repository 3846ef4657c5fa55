// Serves Docker's API for as long as the node runs. Owns the HTTP server, the loop of the routes,
// and the objects that the routes use.
#pragma once

#include <memory>
#include <string>

#include "api.h"
#include "swarm/engine_pool.h"
#include "swarm/registries.h"
#include "tasks/missed_starts.h"

namespace swarm::dockerapi {

class NodeTasks;

// Threading: [main]
class ApiServer {
 public:
  static constexpr const char* kRole = "dockerapi-server/1";

  struct Options {
    Runtime& runtime;
    Logger logger;
    Membership& membership;
    std::shared_ptr<Channel> node;
    NodeTasks& tasks;
    std::string state_dir = {};
    std::string engine = {};  // the value of the setting `engine`
    RegistryOptions registries = {};
    std::unique_ptr<http::Transport> registry_transport = {};  // null, except in tests
    const privileges::Policy* policy = nullptr;
    audit::Recorder* recorder = nullptr;
    own_tasks::OwnTasks* own = nullptr;
    bool admits_viewers = false;  // whether the node has the `access` plugin
    images::LocalImages* images = nullptr;
  };

  // Fails with InvalidArgument if a setting is wrong.
  static Result<std::unique_ptr<ApiServer>> Create(Options options);
  ~ApiServer();

  // Call it before the server listens.
  void Start();
  http::Server& http_server() { return http_; }
  Api& api() { return *api_; }
  // Call it when the node has become a manager. `pool` may be null.
  void AttachManager(std::shared_ptr<Channel> channel, NodeInfo self, EnginePool* pool,
                     const Store* store = nullptr);
  // Afterwards, the channel and the pool are not used any more.
  void DetachManager();
  // Ends all requests and closes all connections.
  void Stop();

 private:
  explicit ApiServer(const Options& options);

  http::ServerOptions HttpOptions(const Logger& logger);
  // Decides from a request's head whether a route or an engine gets the request. [io]
  void RouteRequest(Request& head, std::function<void(http::Route)> go);
  // Runs `fn` on the loop after all work posted so far, and waits for it.
  void RunOnLoop(Function<void()> fn);

  const std::shared_ptr<Channel> node_;
  AsyncScope scope_;
  std::shared_ptr<Loop> blocking_loop_;  // null until it is needed
  Manager manager_;
  std::unique_ptr<Engines> engines_;
  std::unique_ptr<Registries> registries_;
  std::unique_ptr<Attachments> attachments_;
  std::unique_ptr<Execs> execs_;
  std::unique_ptr<Api> api_;
  MissedStarts missed_starts_;
  // The parts of Api::without_engines. They have no engines, tasks or attachments.
  std::unique_ptr<Engines> no_engines_;
  std::unique_ptr<NodeTasks> no_tasks_;
  std::unique_ptr<Attachments> no_attachments_;
  std::unique_ptr<Api> without_engines_;
  bool stopped_ = false;
  http::Server http_;
};

}  // namespace swarm::dockerapi
