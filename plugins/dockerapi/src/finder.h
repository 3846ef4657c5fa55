// Finds the engine of what a client names: by its ID, else by its name, else by the beginning of
// its ID. "db7/web" is the one on the engine db7.
#pragma once

#include <string>
#include <vector>

#include "engines.h"
#include "survey.h"
#include "swarm/function.h"

namespace swarm::dockerapi {

enum class Thing : unsigned char { kContainer, kExec, kImage, kVolume, kNetwork };

struct Found {
  EnginePtr engine;
  std::string id;  // of a volume, its name
  std::string name;
  std::string about;  // JSON, as the engine describes it
};

// All engines that have it, at least one. NotFound, in Docker's words, also names engines that do
// not answer. `done` runs on any thread and must not block.
void FindAll(Engines& engines, Thing thing, const std::string& text,
             Function<void(Result<std::vector<Found>>)> done);
// The only one: InvalidArgument names the candidates if there are several.
void FindOne(Engines& engines, Thing thing, const std::string& text,
             Function<void(Result<Found>)> done);

// The same, waited for. [blocking]
Result<std::vector<Found>> FindAll(Engines& engines, Thing thing, const std::string& text);
Result<Found> FindOne(Engines& engines, Thing thing, const std::string& text);

// Of "db7/web", "db7" and "web". The engine is empty if none is named.
struct Place {
  std::string engine;
  std::string name;
};
Place PlaceOf(std::string_view text);
// Whether a client means this engine, by its name or its node's ID.
bool IsCalled(const Engine& engine, std::string_view name);
// " (db8 does not answer)", or nothing. It also names lost engines, which nobody has asked.
std::string Silence(Engines& engines, const std::vector<Said>& said);

}  // namespace swarm::dockerapi
