// `extends`: a service that begins as a copy of another.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "compose/context.h"
#include "compose/files.h"

namespace swarm::ctl::compose {

// Resolves `extends` for the files of one scope. Each file that they refer to is parsed only once.
class Extender {
 public:
  Extender(const Scope& scope, Files* files, Context* context)
      : scope_(scope), files_(files), context_(context) {}

  // Replaces `extends` in all services of a document in long form.
  Status Apply(Node* services);

 private:
  struct Service {
    Node* node = nullptr;
    // The services of another file are converted to long form only when they are extended.
    bool in_long_form = false;
    bool in_progress = false;  // true while its base is resolved, to detect cycles
  };
  struct ServiceSet {
    Scope scope;
    std::vector<Node> documents;
    std::unordered_map<std::string, Service> services;
  };

  Result<ServiceSet*> Load(const Node& path);
  Status Resolve(const std::string& name, ServiceSet* set, std::size_t depth);

  const Scope& scope_;
  Files* const files_;
  Context* const context_;
  std::map<std::string, ServiceSet> loaded_;
};

}  // namespace swarm::ctl::compose
