// The state that the steps of reading a project share.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "compose/budget.h"
#include "compose/nodes.h"
#include "compose/project.h"
#include "variables/interpolation.h"

namespace swarm::ctl::compose {

// Where the lookups of .env and of the other variable files are noted.
inline const Place kInVariableFiles = {};

// The state of one call of ReadProject.
struct Context {
  Budget budget;
  variables::Expansion expansion;
  std::vector<std::string> warnings;
  WrittenBinds binds;
  // As in Sources and Project.
  bool keeps_variables = false;
  std::set<std::string> defined_variables;
  std::set<std::string> relative_paths;
  // By the place of the value that has asked for the variables.
  std::map<std::tuple<std::string, int, int>, variables::Lookups> lookups;

  // Attributes the recent lookups to the value at `place`.
  void NoteLookups(const Place& place) {
    variables::Lookups recent = std::exchange(expansion.recent, {});
    if (recent.given.empty() && recent.lacking.empty()) return;
    variables::Lookups& all = lookups[{place.source, place.line, place.column}];
    all.given.merge(recent.given);
    all.lacking.merge(recent.lacking);
    all.blank.merge(recent.blank);
    all.unset.merge(recent.unset);
  }
  const variables::Lookups* LookupsAt(const Place& place) const {
    const auto found = lookups.find({place.source, place.line, place.column});
    return found == lookups.end() ? nullptr : &found->second;
  }

  void Warn(const Place& place, const std::string& text) {
    warnings.push_back(place.ToString() + ": " + text);
  }
};

// The folder and the variables that apply to a file. An included project has its own scope.
struct Scope {
  // The absolute folder against which relative paths are resolved.
  std::string folder;
  variables::Lookup lookup;
};

}  // namespace swarm::ctl::compose
