// Lists the fields in which two specifications differ, for people to read.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarm/store.h"

namespace swarm::rollout {

struct FieldChange {
  std::string field;  // "task.container.env.MODE"
  // Both are fit to be shown: values that may be passwords are "(hidden)".
  std::string before;
  std::string after;

  std::string Text() const { return field + ": " + before + " -> " + after; }
};

// `network_names` maps IDs to names.
std::vector<FieldChange> DiffServices(const pb::ServiceSpec& before, const pb::ServiceSpec& after,
                                      const std::map<std::string, std::string>& network_names);
std::vector<FieldChange> DiffNetworks(const pb::NetworkSpec& before, const pb::NetworkSpec& after);
std::vector<FieldChange> DiffMessages(const google::protobuf::Message& before,
                                      const google::protobuf::Message& after);

// All changes in one line.
std::string ChangesText(const std::vector<FieldChange>& changes);

}  // namespace swarm::rollout
