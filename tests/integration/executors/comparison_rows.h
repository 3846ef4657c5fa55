// The table of services that must behave alike on a Docker Engine and under the executor oci.
#pragma once

#include <string>
#include <vector>

#include "image_builder.h"

namespace swarm::test {

// In `keys` and `outside`, $STATE is the folder in which the engine or the executor keeps its
// files.
struct ComparisonRow {
  std::string name;    // of the service
  std::string keys;    // Compose keys, as the inside of a YAML flow mapping
  std::string script;  // runs in the container, which then keeps running
  // A regular expression for the output of `script` and `outside`, or for the task's error. If it
  // is empty, the output must equal that on the engine.
  std::string expected;
  // Runs on the machine after `script`. It has `docker`, and the container's ID in $C.
  std::string outside{};
};

std::vector<ComparisonRow> ComparisonRows();
// Returns only the rows that depend on cgroups.
std::vector<ComparisonRow> ControlGroupRows();
// These return the image's files other than busybox, and the Compose file's sections other than
// `services`. The rows refer to both.
std::vector<images::test::TarEntry> ComparisonFiles();
std::string ComparisonSections();

}  // namespace swarm::test
