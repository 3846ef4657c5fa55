#include "replaced_versions.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>

#include "model/stack.h"
#include "service/payload_version.h"

namespace swarm::controlapi {
namespace {

const std::string& TargetOf(const pb::SecretReference& use) { return use.secret_id(); }
const std::string& TargetOf(const pb::ConfigReference& use) { return use.config_id(); }

void PointAt(const pb::Secret& object, pb::SecretReference* use) {
  use->set_secret_id(object.id());
  use->set_secret_name(object.spec().annotations().name());
}
void PointAt(const pb::Config& object, pb::ConfigReference* use) {
  use->set_config_id(object.id());
  use->set_config_name(object.spec().annotations().name());
}

// Returns null if there is none. A successor is in the same stack, because the caller's rights were
// checked for the replaced version.
template <class Object>
Result<std::shared_ptr<const Object>> SuccessorOf(const Object& replaced, const Reader& reader) {
  const std::string& name = services::NameInStack(replaced);
  SWARM_ASSIGN_OR_RETURN(const auto similar, reader.Find<Object>(By::NamePrefix(name)));
  std::vector<Object> versions;
  for (const auto& one : similar) {
    if (services::NameInStack(*one) == name && !services::IsReplaced(*one) &&
        model::StackOf(*one) == model::StackOf(replaced))
      versions.push_back(*one);
  }
  if (versions.empty()) return std::shared_ptr<const Object>();
  return reader.Get<Object>(services::CurrentVersions(versions).front().id());
}

template <class Object, class Uses>
Status Follow(const char* kind, const Uses& stored, const Reader& reader, Uses* uses,
              std::vector<std::string>* warnings) {
  for (auto& use : *uses) {
    const auto object = reader.Get<Object>(TargetOf(use));
    const auto is_same = [&use](const auto& other) { return TargetOf(other) == TargetOf(use); };
    if (!object || !services::IsReplaced(*object) || std::ranges::any_of(stored, is_same)) continue;
    const std::string& name = services::NameInStack(*object);
    SWARM_ASSIGN_OR_RETURN(const auto successor, SuccessorOf(*object, reader));
    if (!successor) {
      return {Code::kFailedPrecondition,
              fmt::format("{0} {1} has only a value that was replaced; give it a new one with "
                          "`swarmctl {0} update {1}`",
                          kind, name)};
    }
    PointAt(*successor, &use);
    warnings->push_back(
        fmt::format("{} {} has been updated, so the service gets its present value", kind, name));
  }
  return Status::Ok();
}

}  // namespace

Result<std::vector<std::string>> FollowReplacements(const pb::ServiceSpec* stored,
                                                    const Reader& reader, pb::ServiceSpec* spec) {
  std::vector<std::string> warnings;
  if (!spec->task().has_container()) return warnings;
  const pb::ContainerSpec& before =
      stored != nullptr ? stored->task().container() : pb::ContainerSpec::default_instance();
  pb::ContainerSpec& container = *spec->mutable_task()->mutable_container();
  SWARM_RETURN_IF_ERROR(Follow<pb::Secret>("secret", before.secrets(), reader,
                                           container.mutable_secrets(), &warnings));
  SWARM_RETURN_IF_ERROR(Follow<pb::Config>("config", before.configs(), reader,
                                           container.mutable_configs(), &warnings));
  return warnings;
}

}  // namespace swarm::controlapi
