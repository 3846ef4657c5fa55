// Access to the files of a project.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "compose/context.h"
#include "compose/project.h"
#include "variables/env_file.h"

namespace swarm::ctl::compose {

// Reads each file once, and counts each use of it against the budget. `place` is where a file is
// named; `place.source` is empty for a file that is named on the command line.
class Files {
 public:
  Files(const Sources& sources, Context* context) : sources_(sources), context_(context) {}

  bool Exists(const std::string& path);
  // Parses the YAML documents of a file. A file without content yields an empty list.
  Result<std::vector<Node>> ReadDocuments(const std::string& path, const Place& place);
  Status ReadVariables(const std::string& path, const Place& place, variables::EnvFormat format,
                       const variables::Lookup& outside, variables::Variables* variables);

  // Returns a lookup that tries `outside` first, and then the variables of the files `paths`.
  Result<variables::Lookup> AddVariables(const variables::Lookup& outside,
                                         const std::vector<Node>& paths);
  // Like AddVariables, for the .env file of a folder. The file need not exist.
  Result<variables::Lookup> AddDotEnv(const variables::Lookup& outside, const std::string& folder);

  // Returns the files that were read successfully, in the order of their first use.
  const std::vector<std::string>& paths() const { return paths_; }

 private:
  const Result<std::string>& Cached(const std::string& path);
  Result<std::string_view> Use(const std::string& path, const Place& place);

  const Sources& sources_;
  Context* const context_;
  std::map<std::string, Result<std::string>> contents_;
  std::vector<std::string> paths_;
};

}  // namespace swarm::ctl::compose
