#include "engines_info.h"

#include <algorithm>

#include "base/json.h"
#include "survey.h"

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
    if (!said.reply.ok()) {
      row(name, "silent, " + engine.address());
      warn("engine " + name +
           " is left out, because it does not answer: " + said.reply.status.message());
      continue;
    }
    const Json info = base::ParseJson(said.reply.body);
    std::int64_t containers = 0;
    for (const char* count : {"Containers", "ContainersRunning", "ContainersPaused",
                              "ContainersStopped", "Images", "NCPU", "MemTotal"}) {
      const Json* number = FindField(info, count);
      if (number == nullptr || !number->is_number_integer()) continue;
      const auto value = number->get<std::int64_t>();
      out[count] = out.value(count, std::int64_t{0}) + value;
      if (std::string_view(count) == "Containers") containers = value;
    }
    row(name, "ready, " + engine.address() + ", " + std::to_string(containers) +
                  " containers, Docker " + TextIn(info, "ServerVersion"));
  }
  for (const PooledEngine& other : engines.Others()) {
    row(other.address, std::string(StateWord(other.state)) + ", " + other.reason);
    warn("engine " + other.address + " cannot be used: " + other.reason);
  }
  return out;
}

}  // namespace swarm::dockerapi
