// What every method of the Docker API works with, and the table that leads to it.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "engines.h"
#include "manager.h"
#include "registries.h"
#include "request.h"
#include "server.h"
#include "swarm/plugin.h"
#include "underway.h"
#include "workers.h"

namespace swarm::dockerapi {

struct Api {
  Api(Runtime& runtime, std::shared_ptr<Channel> channel, NodeInfo self,
      std::unique_ptr<Engines> all_engines, std::unique_ptr<Registries> of_images)
      : manager(std::move(channel)),
        engines(std::move(all_engines)),
        registries(std::move(of_images)),
        node(std::move(self)),
        clock(runtime.clock()),
        underway(clock),
        workers(runtime, kWorkers),
        engine_workers(runtime, kEngineWorkers),
        patient_workers(runtime, kPatientWorkers) {}
  // Ends what is under way. [blocking]
  void Close();

  // Each waits for a manager's answer, which rarely takes a millisecond.
  static constexpr std::size_t kWorkers = 32;
  // Each may wait for an engine that hangs.
  static constexpr std::size_t kEngineWorkers = 32;
  // Each may wait for an engine that fetches an image.
  static constexpr std::size_t kPatientWorkers = 16;

  Manager manager;
  const std::unique_ptr<Engines> engines;
  const std::unique_ptr<Registries> registries;
  const NodeInfo node;
  const Clock& clock;
  Underway underway;
  Workers workers;
  Workers engine_workers;
  Workers patient_workers;
};

// `object`: what stands in the path between `before` and `after`.
using AnswerFn = Result<Answer> (*)(Api& api, const Request& request, const std::string& object);
// For answers that come later or have no end; the exchange may be kept.
using StreamFn = Status (*)(Api& api, const std::shared_ptr<Exchange>& exchange,
                            const std::string& object);

// Each kind has its own threads, so that it cannot hold up the others.
enum class Waits : unsigned char {
  kForManager,
  kForNothing,
  kForEngines,
  kLong,  // minutes are possible
};

struct Route {
  std::string_view method;
  std::string_view before;  // "/services/"
  std::string_view after;   // "/update"
  AnswerFn answer = nullptr;
  StreamFn stream = nullptr;
  Waits waits = Waits::kForManager;
};

using Routes = std::span<const Route>;

// Finds the method and has it answered. [any]
void Serve(Api& api, const std::shared_ptr<Exchange>& exchange);

// Replies with what `answer` returns. An exception becomes the status 500.
void Respond(Exchange& exchange, Function<Result<Answer>()> answer);
// With which the message of that answer begins.
inline constexpr std::string_view kInternalError = "internal error: ";

// By object, each list in a file of its own.
extern const Routes kSystemRoutes;
extern const Routes kSwarmRoutes;
extern const Routes kNodeRoutes;
extern const Routes kServiceRoutes;
extern const Routes kTaskRoutes;
extern const Routes kSecretRoutes;
extern const Routes kNetworkRoutes;
extern const Routes kVolumeRoutes;
extern const Routes kLogRoutes;
extern const Routes kEventRoutes;
// For several engines only.
extern const Routes kContainerRoutes;
extern const Routes kImageRoutes;

// The query `version`, which updates must have.
Result<std::uint64_t> VersionOf(const Request& request);

}  // namespace swarm::dockerapi
