// The real server and routes of Docker's API, with fakes for everything behind them: a control API
// that has one object of each kind, two engines, and registries that are never reached.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/engine_pool.h"
#include "swarm/membership.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm::engine::test {
class FakeEngine;
}

namespace swarm::dockerapi {
class NodeTasks;
struct Api;
}  // namespace swarm::dockerapi

namespace swarm::dockerapi::test {

// The raw response from the connection.
struct Response {
  int status = 0;  // 0 if the response is not HTTP
  std::string head;
  std::string body;  // with the framing of its chunks

  bool ended_cleanly() const { return body.ends_with("\r\n0\r\n\r\n") || body == "0\r\n\r\n"; }
  // Returns the body without the framing.
  std::string Unchunked() const;
};

// The node "me" is a manager. Every object of the cluster and of the engine db7 has the ID and the
// name "web". The engine db8 has no objects.
class ApiRig {
 public:
  enum class Engine : unsigned char {
    kPool,  // both engines are in the pool
    kOwn,   // db7 is the node's own engine; the pool is empty, but db8 can be added
  };
  enum class Registry : unsigned char {
    kNone,  // every registry refuses at once
    kReal,  // for a test that runs a registry on loopback
  };
  explicit ApiRig(Engine engine = Engine::kPool, Registry registry = Registry::kNone);
  ~ApiRig();

  // Undoes what the following functions and earlier requests have changed.
  void Reset();
  // Stops the server, as the node does when it shuts down.
  void Stop();

  // Sets the node's standing (manager, worker, outside a cluster, and so on). Only a manager has
  // the cluster and the pool. Until this is called, Send chooses a standing in which the request
  // can succeed, such as kOutside for /swarm/init.
  void SetStanding(Standing standing);
  // Changes only the state that Membership reports. [any]
  void SetMembership(Membership::Now now);
  // Adds an object to the cluster, or replaces the object with the same ID. `type` is a name such
  // as "Node", and `text` is in protobuf's text format. A create call of the control API changes
  // the first object of its kind, and a remove call changes nothing.
  void SetObject(const std::string& type, const std::string& text);
  // Sets the handler of a call such as "RemoveNode" or "InitCluster". It runs on the loop of the
  // routes. Membership's functions count as the calls "Leave" and "Unlock", and Api::stop_accepting
  // as "StopAccepting".
  void OnCall(const std::string& method, std::function<Result<Payload>(const Payload&)> handler);
  // Returns the calls since the previous TakeCalls, each like `RemoveNode node_id: "web" force:
  // true`.
  std::vector<std::string> TakeCalls();
  // Makes the cluster's event stream end with this status after its first event.
  void SetEndOfEvents(Status status);
  // After KeepStreamsOpen, log and event streams do not end. AwaitOpenStreams waits until `count`
  // of them are open.
  void KeepStreamsOpen();
  void AwaitOpenStreams(std::size_t count);
  NodeTasks& tasks();
  // Returns the Api, for setting a policy or a recorder. Change it only before the first request.
  Api& api();

  // Sets the number of engines in the pool, from 0 to 2.
  void SetEngines(std::size_t count);
  void ChangePool(const std::function<void(std::vector<PooledEngine>&)>& change);
  engine::test::FakeEngine& db7();
  engine::test::FakeEngine& db8();
  const std::string& EngineAddress() const;
  // Sets db7's answer to a call such as "GET /images/json". Text that begins with "HTTP" is sent as
  // it is, and the connection is then closed. Other text is the body of a successful response.
  void SetAnswer(const std::string& call, std::string answer);
  static std::string UsualAnswer(const std::string& call);

  // After SilenceRegistries, registries never answer. AwaitRegistryRequests waits until `count`
  // requests are pending.
  void SilenceRegistries();
  void AwaitRegistryRequests(std::size_t count);

  // `line` is such as "GET /services?status=1", and `headers` end with "\r\n". Send returns the
  // connection, which Receive reads and closes.
  int Send(std::string_view line, std::string_view body = "", std::string_view headers = "") const;
  static Response Receive(int connection);
  Response Ask(std::string_view line, std::string_view body = "",
               std::string_view headers = "") const;

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace swarm::dockerapi::test
