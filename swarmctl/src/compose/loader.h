// Merges the documents of a project, with the projects that they include.
#pragma once

#include <string>
#include <vector>

#include "compose/context.h"
#include "compose/files.h"

namespace swarm::ctl::compose {

class Loader {
 public:
  Loader(Files* files, Context* context) : files_(files), context_(context) {}

  // Returns one tree in long form, without tags, `include` and `extends`.
  Result<Node> Load(std::vector<Node> documents, const Scope& scope);

 private:
  Result<Node> LoadIncluded(const Node& include, const Scope& outer);
  void Import(Node included, Node* document);

  Files* const files_;
  Context* const context_;
  // The first file of each project that is being included.
  std::vector<std::string> including_;
};

}  // namespace swarm::ctl::compose
