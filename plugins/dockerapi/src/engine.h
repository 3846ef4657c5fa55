// A Docker Engine that this manager can ask: its node's own, or one of the cluster's pool.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "engine_client/client.h"
#include "held_call.h"
#include "json_message.h"
#include "request.h"
#include "swarm/log.h"
#include "way.h"

namespace swarm::dockerapi {

// Whether only an engine can answer this, as for containers and images.
bool IsForEngines(const Request& request);

// Path and query of a request, without the version, as they are sent.
std::string Target(const Request& request);
// The same question to an engine.
engine::Request QuestionOf(const Request& request);
// The engine's own answer, of whatever status; or why it gave none.
Result<Answer> AnswerOf(engine::Reply reply);

// Threading: [any].
class Engine : public std::enable_shared_from_this<Engine> {
 public:
  // `client` is there as long as anybody asks.
  Engine(Way way, std::string node_id, engine::Client& client, Logger logger);

  const Way& way() const { return way_; }
  const std::string& address() const { return way_.address.text; }
  // In the cluster.
  const std::string& node_id() const { return node_id_; }
  // What it last said of itself, as to /info; null before its first answer.
  std::shared_ptr<const Json> info() const;
  // Its host's; its address before its first answer.
  std::string name() const;
  // Whether it did not answer the last question.
  bool silent() const { return silent_; }

  // The error for a successful answer that makes no sense. The first one is logged.
  Status Unreadable(const engine::Reply& reply);

  // `done` runs on the thread of all engines and must not block.
  void Ask(engine::Request request, engine::ReplyDone done);
  // `call` holds it until its end.
  void Listen(engine::Request request, engine::JsonStream stream,
              const std::shared_ptr<HeldCall>& call);
  // Waits for the answer. [blocking]
  Result<Answer> Pass(const Request& request, Duration patience = std::chrono::seconds(10));

 private:
  void Send(engine::Request request, engine::ReplyDone done);
  void Note(const engine::Reply& reply);

  const Way way_;
  const std::string node_id_;
  engine::Client& client_;
  const Logger logger_;
  std::atomic<bool> silent_ = false;
  std::atomic<bool> was_unreadable_ = false;
  mutable std::mutex mutex_;
  std::shared_ptr<const Json> info_;  // guarded by mutex_
};
using EnginePtr = std::shared_ptr<Engine>;

}  // namespace swarm::dockerapi
