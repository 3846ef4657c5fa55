// Plans the secrets or the configs of a stack. Their content cannot change, so each new content is
// stored as a "version" under a new name (service/payload_version.h).
#pragma once

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "manager/payloads.h"
#include "model/options.h"
#include "model/stack.h"
#include "service/payload_version.h"
#include "service/validation.h"
#include "stacks/plan.h"
#include "stacks/shipping.h"

namespace swarm::ctl {

// `Kind` is Secrets or Configs. The constructor's arguments must outlive the planner.
template <class Kind>
class PayloadPlanner {
 public:
  using Object = typename Kind::Object;
  using Spec = typename Kind::Spec;

  // Errors and warnings are added to `plan`.
  PayloadPlanner(const std::string& stack, const std::vector<Object>& stored,
                 const std::set<std::string>& same_secrets, WallTime now, Plan* plan)
      : stack_(stack), same_secrets_(same_secrets), now_(now), plan_(*plan) {
    for (const Object& object : stored) {
      by_name_[NameOf(object)] = &object;
      versions_[services::NameInStack(object)].push_back(&object);
      // Earlier releases created versions without labels, so recognise them by their names.
      const std::string& name = NameOf(object);
      const std::size_t dash = name.rfind('-');
      const bool unlabelled =
          name == services::NameInStack(object) && dash != name.npos &&
          name.size() == services::NameOfVersion(name.substr(0, dash), "").size() &&
          name.find_first_not_of("0123456789abcdef", dash + 1) == name.npos;
      if (unlabelled) versions_[name.substr(0, dash)].push_back(&object);
    }
  }

  void Add(const std::string& key, const convert::StackFile& file, PayloadPlan<Object, Spec>* out) {
    if (file.skipped) {
      if (by_name_.contains(file.name)) kept_.insert(by_name_.at(file.name));
      return;
    }
    const std::string where = option::kProjectFile.TextIn(file.labels) != nullptr
                                  ? absl::StrCat(file.place, ": ", key)
                                  : absl::StrCat(file.place, ": ", Kind::kWord, "s.", key);
    std::vector<Object> versions;
    versions.reserve(versions_[file.name].size());
    for (const Object* version : versions_[file.name]) versions.push_back(*version);
    if (file.external) return AddExternal(where, key, file.name, versions);
    const auto [first, fresh] = declared_.try_emplace(file.name, key, &file);
    if (fresh) return AddOwn(where, key, file, versions, out);
    if (first->second.second->data != file.data) {
      Refuse(where, file.name, "has other content under the key " + first->second.first);
    }
    targets_[key] = targets_[first->second.first];
  }

  // Points the service's references at the objects.
  void Link(pb::ServiceSpec* spec) {
    for (auto& use : *Kind::Uses(spec)) Kind::Point(targets_[Kind::NameOf(use)], &use);
  }

  // Returns the stored versions that can be removed. `used` has the IDs that services will refer to
  // after the deployment.
  std::vector<const Object*> Obsolete(const std::set<std::string>& used) {
    std::vector<const Object*> out;
    for (const auto& [name, versions] : versions_) {
      for (const Object* version : versions) {
        // A copied project file is also obsolete once the project no longer has the file.
        const bool shipped = IsProjectFile(version->spec().annotations());
        if (!shipped && !declared_.contains(name)) continue;
        // A replaced version is what keeps an outdated file from bringing its value back.
        const bool kept = kept_.contains(version) || used.contains(version->id()) ||
                          services::IsReplaced(*version);
        if (!kept && model::StackOf(*version) == stack_) out.push_back(version);
      }
    }
    return out;
  }

 private:
  static constexpr bool kIsSecret = std::is_same_v<Kind, Secrets>;

  static Spec SpecFor(const convert::StackFile& file) {
    Spec spec;
    spec.mutable_annotations()->set_name(file.name);
    spec.mutable_annotations()->mutable_labels()->insert(file.labels.begin(), file.labels.end());
    spec.set_data(file.data);
    if (!file.templating.empty()) spec.mutable_templating()->set_name(file.templating);
    if constexpr (kIsSecret) {
      if (file.driver.empty()) return spec;
      spec.mutable_driver()->set_name(file.driver);
      spec.mutable_driver()->mutable_options()->insert(file.driver_options.begin(),
                                                       file.driver_options.end());
    }
    return spec;
  }

  void Refuse(const std::string& where, const std::string& name, const std::string& text) {
    plan_.errors.push_back(absl::StrCat(where, ": ", Kind::kWord, " ", name, " ", text));
  }
  void Warn(const std::string& where, const std::string& name, const std::string& text) {
    plan_.warnings.push_back(absl::StrCat(where, ": ", Kind::kWord, " ", name, " ", text));
  }

  void Use(const std::string& key, const std::string& id, const std::string& name) {
    targets_[key].set_id(id);
    targets_[key].mutable_spec()->mutable_annotations()->set_name(name);
  }
  void Use(const std::string& key, const Object* stored) {
    kept_.insert(stored);
    Use(key, stored->id(), NameOf(*stored));
  }

  // Resolves an external object. If another stack has deployed several versions under that name, it
  // takes the version that was deployed last, as Docker's client does.
  void AddExternal(const std::string& where, const std::string& key, const std::string& name,
                   const std::vector<Object>& versions) {
    for (const Object& current : services::CurrentVersions(versions)) {
      if (NameOf(current) != name) continue;
      for (const Object* version : versions_[name]) {
        if (version->id() == current.id()) return Use(key, version);
      }
    }
    if (const auto named = by_name_.find(name); named != by_name_.end()) {
      return Use(key, named->second);
    }
    Refuse(where, name,
           "is external and does not exist; create it first. If it exists, a deployer needs the "
           "permission " +
               std::string(Kind::kWord) + ":" + name);
  }

  // The drivers count as content, because they decide what a task reads.
  bool HasContent(const Object& stored, Spec wanted) const {
    if (kIsSecret ? !same_secrets_.contains(stored.id()) : stored.spec().data() != wanted.data())
      return false;
    *wanted.mutable_annotations() = stored.spec().annotations();
    wanted.set_data(stored.spec().data());
    return DiffMessages(stored.spec(), wanted).empty();
  }

  void AddOwn(const std::string& where, const std::string& key, const convert::StackFile& file,
              const std::vector<Object>& versions, PayloadPlan<Object, Spec>* out) {
    auto writes = services::WritesToDeploy(versions, SpecFor(file), now_);
    auto& write = *std::ranges::find_if(writes, [&](const auto& one) {
      return one.existing == nullptr || HasContent(*one.existing, one.spec);
    });
    const std::string name = write.spec.annotations().name();
    if (write.existing != nullptr) {
      const Object* stored = by_name_.at(name);
      if (services::IsReplaced(*stored)) {
        Refuse(where, file.name,
               absl::StrCat("has a value here that `swarmctl ", Kind::kWord,
                            " update` has replaced; give it the new value, or mark it with "
                            "`external: true` and this `name`"));
      }
      Use(key, stored);
      if (NeedsLabels(where, *stored, write.spec)) {
        out->writes.push_back({where, stored, std::move(write.spec)});
      }
      return;
    }
    bool ours = false;
    for (const Object& version : versions) ours = ours || model::StackOf(version) == stack_;
    if (!ours && by_name_.contains(file.name)) {
      Refuse(where, file.name,
             absl::StrCat("exists with other content and belongs to ",
                          OwnerText(*by_name_.at(file.name)),
                          "; mark it with `external: true`, or choose another name"));
    }
    Status valid = services::CheckSecretName(name);
    if (valid.ok() && file.driver.empty()) {
      valid =
          kIsSecret ? services::CheckSecretData(file.data) : services::CheckConfigData(file.data);
    }
    if (!valid.ok()) Refuse(where, name, "cannot be created: " + valid.message());
    Use(key, PlaceholderId(Kind::kWord, name), name);
    out->writes.push_back({where, nullptr, std::move(write.spec)});
  }

  bool NeedsLabels(const std::string& where, const Object& stored, const Spec& wanted) {
    if (model::StackOf(stored) != stack_) {
      Warn(where, NameOf(stored),
           absl::StrCat("belongs to ", OwnerText(stored),
                        ", and is used as it is; mark it with `external: true`"));
      return false;
    }
    return !DiffMessages(stored.spec().annotations(), wanted.annotations()).empty();
  }

  const std::string& stack_;
  const std::set<std::string>& same_secrets_;
  const WallTime now_;
  Plan& plan_;
  std::map<std::string, const Object*> by_name_;
  // The stored versions of each object, by its name in the Compose files.
  std::map<std::string, std::vector<const Object*>> versions_;
  // The first key and declaration of each name that is the stack's own.
  std::map<std::string, std::pair<std::string, const convert::StackFile*>> declared_;
  std::map<std::string, Object> targets_;  // the ID and name for each key
  std::set<const Object*> kept_;           // the stored objects that the files refer to
};

}  // namespace swarm::ctl
