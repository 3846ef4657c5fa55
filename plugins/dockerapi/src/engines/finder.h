// Finds the engine of an object that a client names: by its ID, else by its name, else by the
// beginning of its ID. "db7/web" is the object web on the engine db7.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "engines/engines.h"

namespace swarm::dockerapi {

enum class EngineObject : unsigned char { kContainer, kExec, kImage, kVolume, kNetwork };

struct Located {
  EnginePtr engine;
  std::string id;  // of a volume, its name
  std::string name;
  std::string json;  // as the engine describes the object
};

// Returns the object on each engine that has it. NotFound has Docker's words, and also names the
// engines that do not answer.
Async<Result<std::vector<Located>>> LocateAll(Engines& engines, EngineObject kind,
                                              const std::string& text);
// The same for an object on one engine. InvalidArgument names the candidates if there are several.
Async<Result<Located>> Locate(Engines& engines, EngineObject kind, const std::string& text);

// The parts of "db7/web". The engine is empty if none is named.
struct QualifiedName {
  std::string engine;
  std::string name;
};
QualifiedName SplitName(std::string_view text);

// Splits the path of a request behind `prefix`: "/containers/db7/web/attach/ws" has the object
// "db7/web" and the action "/attach/ws".
struct ObjectPath {
  std::string object;
  std::string action;
};
ObjectPath SplitPath(const Request& request, std::string_view prefix);

}  // namespace swarm::dockerapi
