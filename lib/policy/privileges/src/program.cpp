#include <google/protobuf/util/message_differencer.h>

#include <map>
#include <string>
#include <tuple>

#include "model/service.h"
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

// Returns the options that decide what the container runs, on which files, and how it is confined.
// It leaves out limits, and keys that need a permission of their own.
auto OptionsOfProgram(const pb::ServiceSpec& spec) {
  const model::Service service = model::Of(spec);
  std::map<std::string, std::string> keys = service.MembersOf(option::kContainerKey);
  std::erase_if(keys, [](const auto& member) {
    const std::string kind = member.first.substr(0, member.first.find('.'));
    return kind != "entrypoint" && kind != "runtime" && kind != "annotations" &&
           kind != "apparmor" && kind != "systempaths" && kind != "userns_mode" &&
           kind != "selinux";
  });
  return std::tuple(
      keys, service.MembersOf(option::kCopy), std::string(service.Value(option::kVolumesFrom)),
      std::string(service.Value(option::kJoinNetwork)),
      std::string(service.Value(option::kJoinPid)), std::string(service.Value(option::kJoinIpc)));
}

bool IsSameTask(const pb::TaskSpec& a, const pb::TaskSpec& b) {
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

}  // namespace

bool IsSameProgram(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  return IsSameTask(a.task(), b.task()) && OptionsOfProgram(a) == OptionsOfProgram(b);
}

}  // namespace swarm::privileges
