// The same question to several engines, and their answers as one.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "engines.h"
#include "finder.h"
#include "json_message.h"
#include "request.h"
#include "survey.h"

namespace swarm::dockerapi {

// For what engines need long for, such as removing what nobody uses.
inline constexpr Duration kLongPatience = std::chrono::minutes(5);

// Which names only one engine's object has.
class Names {
 public:
  void Count(const std::string& name) { ++counts_[name]; }
  bool IsOnlyOne(const std::string& name) const {
    const auto found = counts_.find(name);
    return found == counts_.end() || found->second == 1;
  }

 private:
  std::map<std::string, int> counts_;
};

// Adds up numbers and joins lists: {"SpaceReclaimed":1,"ContainersDeleted":["a"]}.
void Join(const Json& part, Json* whole);

// The object that an engine answers. Errors name the engine.
Result<Json> ObjectIn(const Said& said);
// The objects of the list that an engine answers, or that it has in the field `list`. Entries
// without the text `key` are skipped. Errors name the engine.
Result<std::vector<Json>> ListIn(const Said& said, const char* key = "Id", const char* list = "");
// Puts containers or images in order, the newest first.
void SortByAge(std::vector<Json>* objects);

// Each object in the answers, with its engine; `list` as above. Those whose names several engines
// have are named with their engine: "db7/data". `failures` gets why engines are left out.
struct Named {
  EnginePtr engine;
  Json object;
};
std::vector<Named> ObjectsOf(Engines& engines, const std::vector<Said>& all, const char* list = "",
                             std::vector<std::string>* failures = nullptr);

// What these engines answer to this, as one object or list. Engines that do not answer are left
// out, unless that is all of them. The error is that of an engine that refuses. [blocking]
Result<Json> AskEverywhere(const std::vector<EnginePtr>& engines, const Request& request);
// The same of all engines. Null if there are none, not even one that cannot be asked. [blocking]
Result<Json> AskEverywhere(Engines& engines, const Request& request);

// What the first engine that refuses says, or OK.
Status RefusalOf(const std::vector<Said>& all);
// `failures`: of the engines that were asked. `others`: those that cannot be.
Status NoEngineAnswers(std::vector<std::string> failures, const std::vector<PooledEngine>& others);

// What the engine that has it answers to `request`, in whose path the name is replaced: what stands
// behind `before` becomes the ID. [blocking]
Result<Answer> AskItsEngine(Engines& engines, Thing thing, const std::string& name, Request request,
                            const std::string& before, const std::string& after = "");

}  // namespace swarm::dockerapi
