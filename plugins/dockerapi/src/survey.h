// Asks several engines the same at once.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <vector>

#include "engine.h"
#include "swarm/function.h"

namespace swarm::dockerapi {

struct Said {
  EnginePtr engine;
  engine::Reply reply;
};

struct Survey {
  // For those that answered the last time. The others get a second, so that an engine that hangs
  // holds up nobody for long.
  Duration patience = std::chrono::seconds(3);
  // Whether this answer makes the others needless. Null: none does.
  std::function<bool(const Said&)> enough;
};

// `done` runs once, with an answer or an error of each engine in their order: on the thread of all
// engines, or at once if there are none.
void AskAll(const std::vector<EnginePtr>& engines,
            const std::function<engine::Request(const Engine&)>& question, Survey survey,
            Function<void(std::vector<Said>)> done);

std::future<std::vector<Said>> AskAll(const std::vector<EnginePtr>& engines,
                                      const std::function<engine::Request(const Engine&)>& question,
                                      Survey survey = {});

}  // namespace swarm::dockerapi
