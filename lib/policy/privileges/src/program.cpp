#include <google/protobuf/util/message_differencer.h>

#include "privileges/grant.h"

namespace swarm::privileges {
namespace {

// Keeps only the fields that decide what the container does. Capabilities are checked separately.
void KeepProgramFields(pb::ContainerSpec* spec) {
  spec->clear_labels();
  spec->clear_pull_options();
  spec->clear_stop_grace_period();
  spec->clear_stop_signal();
  spec->clear_pidslimit();
  spec->clear_ulimits();
  spec->clear_capability_add();
  spec->clear_capability_drop();
}

}  // namespace

bool IsSameProgram(const pb::TaskSpec& a, const pb::TaskSpec& b) {
  if (a.runtime_case() != b.runtime_case()) return false;
  if (!a.has_container()) {
    return google::protobuf::util::MessageDifferencer::Equals(a.generic(), b.generic());
  }
  pb::ContainerSpec first = a.container();
  pb::ContainerSpec second = b.container();
  KeepProgramFields(&first);
  KeepProgramFields(&second);
  return google::protobuf::util::MessageDifferencer::Equals(first, second);
}

}  // namespace swarm::privileges
