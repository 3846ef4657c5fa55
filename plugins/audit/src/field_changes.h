// Computes the field changes that an audit record lists.
// Threading: [any].
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "fields/difference.h"
#include "model/options.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::audit {

namespace api = ::swarmd::v1;

inline bool GivesPrivileges(std::string_view label) {
  return label == option::kPrivileged.key || label == option::kDevices.key ||
         label == option::kGpus.key || label == option::kDockerSocket.key ||
         label == option::kPrivilegedHooks.key || label == option::kExecutor.key;
}

// Returns whether the field decides what a service runs, or what its tasks can reach.
inline bool IsEssential(std::string_view field) {
  for (const std::string_view labels : {"annotations.labels.", "task.container.labels."}) {
    if (field.starts_with(labels)) return GivesPrivileges(field.substr(labels.size()));
  }
  constexpr std::array<std::string_view, 8> kPrefixes = {"task.container.image",
                                                         "task.container.mounts",
                                                         "task.container.capability_",
                                                         "task.container.privileges",
                                                         "task.container.secrets",
                                                         "task.generic",
                                                         "task.networks",
                                                         "networks"};
  return std::ranges::any_of(kPrefixes,
                             [field](std::string_view one) { return field.starts_with(one); });
}

// Adds the fields in which two messages of one type differ to the record. `before` is null for an
// object that is new. `prefix` is put before each field's name.
inline void AddChanges(const google::protobuf::Message* before,
                       const google::protobuf::Message& after, const std::string& prefix,
                       api::AuditRecord* record) {
  for (auto& difference : fields::Compare(before, after, fields::Detail::kWholeElements)) {
    api::FieldChange* change = record->add_changes();
    change->set_field(prefix + difference.field);
    change->set_old_value(std::move(difference.before));
    change->set_new_value(std::move(difference.after));
  }
}

}  // namespace swarm::audit
