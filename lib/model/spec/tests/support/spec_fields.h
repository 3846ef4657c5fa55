// The fields of ServiceSpec, found by reflection. Flags, Compose files, Docker's JSON and the
// executors each have a test based on this file, so that none of them can miss a new field.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::test {

// Each entry is a path of field names, such as "task.container.mounts.bind_options.propagation". A
// path ends at a scalar, a map, a type of protobuf's own, or a message without fields.
using FieldPaths = std::set<std::string>;

FieldPaths AllSpecFields();

// Returns the fields that differ from their default. Within a list, any entry counts.
FieldPaths FieldsSetIn(const docker::swarmkit::v1::ServiceSpec& spec);

// Changes the field's value: "x" is appended to a text, a number grows by one, a bool is inverted,
// an enum takes its next value, a duration grows by a second, and a map or a list of scalars gets
// another entry. On the way, the first entry of each list is used or created.
void ChangeField(const std::string& path, docker::swarmkit::v1::ServiceSpec* spec);

// `left_out` maps paths to the reason why they are not handled. A path includes the fields below
// it. Fails for a field that is neither handled nor left out, and for a path of `left_out` that is
// not needed.
testing::AssertionResult CoversEveryField(const FieldPaths& handled,
                                          const std::map<std::string, std::string>& left_out);

}  // namespace swarm::test
