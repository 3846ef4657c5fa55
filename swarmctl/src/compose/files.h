// Access to the files of a project.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "compose/context.h"
#include "compose/project.h"
#include "variables/stored.h"

namespace swarm::ctl::compose {

// Reads each file once, and counts each use of it against the budget. `place` is where a file is
// named; `place.source` is empty for a file that is named on the command line.
class Files {
 public:
  Files(const Sources& sources, Context* context) : sources_(sources), context_(context) {}

  // From now on, the stored variables of an env file are added to it, or stand in for it. `folder`
  // is the project's.
  void UseStored(std::map<std::string, variables::Variables> stored, const std::string& folder);
  // Returns the path from the project's folder.
  std::string InProject(const std::string& path) const;
  // Returns null if nothing is stored for the file.
  const variables::Variables* StoredFor(const std::string& path) const;

  bool Exists(const std::string& path);
  // Whether the env file exists, or has stored variables.
  bool HasVariables(const std::string& path) { return StoredFor(path) != nullptr || Exists(path); }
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

  void WarnOfDifferences(const std::string& file, const variables::Variables& local,
                         const variables::Variables& stored);

  const Sources& sources_;
  Context* const context_;
  std::map<std::string, Result<std::string>> contents_;
  std::vector<std::string> paths_;
  std::map<std::string, variables::Variables> stored_;
  std::string folder_;
};

// The warning that a local file has other values for stored variables.
std::string StaleText(const std::string& file, const std::vector<std::string>& names);

}  // namespace swarm::ctl::compose
