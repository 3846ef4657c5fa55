#include "engines_info.h"

#include <algorithm>

#include "everywhere.h"

namespace swarm::dockerapi {
namespace {

const char* StateWord(PooledEngine::State state) {
  switch (state) {
    case PooledEngine::State::kReady:
      return "ready";
    case PooledEngine::State::kLost:
      return "lost";
    default:
      return "pending";
  }
}

}  // namespace

Json InfoOfAll(Engines& engines) {
  const auto all =
      AskAll(engines.Ready(), [](const Engine&) { return engine::Request::Get("/info"); }).get();
  Json out = {{"Driver", "engines"}, {"DriverStatus", Json::array()}, {"Warnings", Json::array()}};
  const auto row = [&out](const std::string& name, const std::string& about) {
    out["DriverStatus"].push_back({name, about});
  };
  const auto warn = [&out](const std::string& text) {
    out["Warnings"].push_back("WARNING: " + text);
  };
  for (const Said& said : all) {
    const Engine& engine = *said.engine;
    const std::string name = engines.NameOf(engine);
    const auto info = ObjectIn(said);
    if (!info.ok()) {
      row(name, "silent, " + engine.address());
      warn("engine " + name +
           " is left out, because it does not answer: " + info.status().message());
      continue;
    }
    for (const char* count : {"Containers", "ContainersRunning", "ContainersPaused",
                              "ContainersStopped", "Images", "NCPU", "MemTotal"}) {
      out[count] = AmountIn(out, count) + AmountIn(*info, count);
    }
    row(name, "ready, " + engine.address() + ", " + std::to_string(AmountIn(*info, "Containers")) +
                  " containers, Docker " + TextIn(*info, "ServerVersion"));
  }
  for (const PooledEngine& other : engines.Others()) {
    row(other.address, std::string(StateWord(other.state)) + ", " + other.reason);
    warn("engine " + other.address + " cannot be used: " + other.reason);
  }
  return out;
}

}  // namespace swarm::dockerapi
