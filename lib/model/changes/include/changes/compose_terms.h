// Describes the changes of an object's specification in the terms of the Compose file. Dry runs,
// histories, the audit log and the web view all use this text.
// Threading: [any].
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "fields/difference.h"

namespace swarm::changes {

// Context that the differences do not contain. Each member may be empty.
struct Hints {
  // Returns the name of the network or node with this ID, or "".
  std::function<std::string(const std::string& id)> name_of = {};
  // The relative paths that the service mounts, such as "./site".
  std::vector<std::string> project_paths = {};
  // The name of the service that has changed. Empty for other objects.
  std::string service = {};
};

// Returns lines such as "image: shop:1 → shop:2", "ports: added 8080:80" and "site/index.html
// changed". Internal labels get no line. A field without a Compose key keeps its name. Differences
// in lists must have the form of fields::Detail::kWholeElements, as they do in audit records.
std::vector<std::string> InComposeTerms(const std::vector<fields::Difference>& differences,
                                        const Hints& hints = {});

// Calls InComposeTerms for the `changes` of an audit record.
template <class Record>
std::vector<std::string> ChangesOfRecord(const Record& record, Hints hints) {
  if (record.kind() == "service") hints.service = record.name();
  std::vector<fields::Difference> differences;
  for (const auto& change : record.changes())
    differences.push_back({change.field(), change.old_value(), change.new_value()});
  return InComposeTerms(differences, hints);
}

}  // namespace swarm::changes
