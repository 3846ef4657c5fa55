// Finds the engine that has an object. A client's text is matched as an ID, then as a name, then as
// an ID prefix. "db7/web" is the object "web" on the engine "db7".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "engines/engines.h"

namespace swarm::dockerapi {

enum class EngineObject : unsigned char { kContainer, kExec, kImage, kVolume, kNetwork };

struct Located {
  EnginePtr engine;
  std::string id;  // for a volume, its name
  std::string name;
  std::string json;  // as the engine describes the object
};

// Returns the object from each engine that has it. A NotFound error has Docker's wording, and also
// names the unreachable engines.
Async<Result<std::vector<Located>>> LocateAll(Engines& engines, EngineObject kind,
                                              const std::string& text);
// Like LocateAll, but expects one match. If there are several, InvalidArgument lists them.
Async<Result<Located>> Locate(Engines& engines, EngineObject kind, const std::string& text);

// The parts of "db7/web". The engine is empty if none is named.
struct QualifiedName {
  std::string engine;
  std::string name;
};
QualifiedName SplitName(std::string_view text);

// SplitPath splits the part of a request's path after `prefix`. For example,
// "/containers/db7/web/attach/ws" has the object "db7/web" and the action "/attach/ws".
struct ObjectPath {
  std::string object;
  std::string action;
};
ObjectPath SplitPath(const Request& request, std::string_view prefix);

}  // namespace swarm::dockerapi
