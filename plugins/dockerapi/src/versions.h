// Secrets and configs whose content changes with their stack. `docker stack deploy` sends the new
// content for the old object, which managers refuse. So there is a new object then, and clients
// that ask for the name get the one that was deployed last.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "manager.h"
#include "objects.h"
#include "service/payload_version.h"

namespace swarm::dockerapi {

// Of such an object: the name that the stack gives it, and when it was deployed last.
inline constexpr const char* kVersionOf = "swarm.version-of";
inline constexpr const char* kDeployed = "swarm.version-deployed";

template <class Object>
std::string LabelOf(const Object& object, const char* name) {
  const auto& labels = object.spec().annotations().labels();
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

template <class Object>
std::string NameInStack(const Object& object) {
  const std::string base = LabelOf(object, kVersionOf);
  return base.empty() ? object.spec().annotations().name() : base;
}

// One object for each name, with that name.
template <class Object>
std::vector<Object> OnlyCurrent(const std::vector<Object>& all) {
  std::map<std::string, const Object*> newest;
  for (const Object& object : all) {
    const Object*& best = newest[NameInStack(object)];
    if (best == nullptr || LabelOf(*best, kDeployed) < LabelOf(object, kDeployed)) best = &object;
  }
  std::vector<Object> out;
  for (const Object& object : all) {
    if (newest.at(NameInStack(object)) != &object) continue;
    out.push_back(object);
    out.back().mutable_spec()->mutable_annotations()->set_name(NameInStack(object));
  }
  return out;
}

// `Calls`: as in payloads.cpp.
template <class Calls>
class Versions {
 public:
  using Object = ObjectOf<Calls>;
  using Spec = std::decay_t<decltype(std::declval<Object&>().spec())>;

  Versions(Manager& manager, WallTime now)
      : manager_(manager), now_(std::to_string(now.time_since_epoch().count())) {}

  // Makes the object with this content the one that the stack's name stands for.
  Status Deploy(const Spec& wanted) {
    SWARM_ASSIGN_OR_RETURN(const std::vector<Object> all, Of(wanted.annotations().name()));
    const std::string name = services::NameOfVersion(wanted.annotations().name(), wanted.data());
    const auto there = std::find_if(all.begin(), all.end(), [&name](const Object& object) {
      return object.spec().annotations().name() == name;
    });
    Spec spec = wanted;
    auto& labels = *spec.mutable_annotations()->mutable_labels();
    labels[kDeployed] = now_;
    if (there == all.end()) {
      // Perhaps it is the first one's content again.
      for (const Object& object : all) {
        if (LabelOf(object, kVersionOf).empty() && Update(object, spec).ok()) return TidyUp(all);
      }
    }
    labels[kVersionOf] = wanted.annotations().name();
    spec.mutable_annotations()->set_name(name);
    if (there != all.end()) {
      SWARM_RETURN_IF_ERROR(IsCurrent(*there, all) ? Status::Ok() : Update(*there, spec));
      return TidyUp(all);
    }
    typename Calls::CreateRequest create;
    *create.mutable_spec() = std::move(spec);
    SWARM_RETURN_IF_ERROR(
        manager_.Call<typename Calls::CreateResponse>(Method("Create"), create).status());
    return TidyUp(all);
  }

  // Whether there are several of this name.
  Result<bool> Any(const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(const std::vector<Object> all, Of(name));
    return std::any_of(all.begin(), all.end(),
                       [](const Object& object) { return !LabelOf(object, kVersionOf).empty(); });
  }

 private:
  static std::string Method(const char* verb) { return verb + std::string(Calls::kName); }

  Result<std::vector<Object>> Of(const std::string& name) {
    typename Calls::ListRequest list;
    list.mutable_filters()->add_name_prefixes(name);
    SWARM_ASSIGN_OR_RETURN(const auto listed, List<Calls>(manager_, list));
    std::vector<Object> out;
    for (const Object& object : Calls::Listed(*listed)) {
      if (NameInStack(object) == name) out.push_back(object);
    }
    return out;
  }

  static bool IsCurrent(const Object& object, const std::vector<Object>& all) {
    return std::none_of(all.begin(), all.end(), [&object](const Object& other) {
      return LabelOf(object, kDeployed) < LabelOf(other, kDeployed);
    });
  }

  Status Update(const Object& object, const Spec& spec) {
    typename Calls::UpdateRequest update;
    *Calls::Prepare(object.id(), &update) = object.meta().version();
    *update.mutable_spec() = spec;
    return manager_.Call<typename Calls::UpdateResponse>(Method("Update"), update).status();
  }

  // Removes what no service uses, or could go back to. What was replaced just now is still in use.
  Status TidyUp(const std::vector<Object>& all) {
    SWARM_ASSIGN_OR_RETURN(const auto services, List<Services>(manager_, {}));
    std::set<std::string> used;
    for (const pb::Service& service : services->services()) {
      for (const pb::ServiceSpec* spec : {&service.spec(), &service.previous_spec()}) {
        for (const auto& use : spec->task().container().secrets()) used.insert(use.secret_id());
        for (const auto& use : spec->task().container().configs()) used.insert(use.config_id());
      }
    }
    for (const Object& object : all) {
      if (used.contains(object.id()) || IsCurrent(object, all)) continue;
      typename Calls::RemoveRequest remove;
      Calls::Name(object.id(), &remove);
      (void)manager_.Call<typename Calls::RemoveResponse>(Method("Remove"), remove);
    }
    return Status::Ok();
  }

  Manager& manager_;
  const std::string now_;
};

}  // namespace swarm::dockerapi
