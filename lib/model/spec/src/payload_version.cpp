#include "service/payload_version.h"

#include <openssl/sha.h>

#include <algorithm>
#include <functional>
#include <map>

#include "base/encoding.h"
#include "model/options.h"
#include "model/stack.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr std::size_t kDigestBytes = 5;

// The time of the last deployment. Objects without the label are older than all others.
template <class Object>
std::string DeployedAt(const Object& object) {
  return std::string(option::kVersionDeployed.In(object.spec().annotations()).value_or(""));
}

}  // namespace

std::string NameOfVersion(std::string_view name, std::string_view seed) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(seed.data()), seed.size(), digest);
  return std::string(name) + "-" +
         base::EncodeHex({reinterpret_cast<const char*>(digest), kDigestBytes});
}

const std::string& NameInStack(const pb::Annotations& annotations) {
  const std::string& name = annotations.name();
  const std::string* shared = option::kVersionOf.TextIn(annotations.labels());
  if (shared == nullptr || shared->empty()) return name;
  // Reject a suffix with an underscore, which could be the separator after another stack's name.
  const bool is_version =
      name.starts_with(*shared + "-") && name.find('_', shared->size()) == std::string::npos;
  return is_version ? *shared : name;
}

bool IsNameOfVersion(std::string_view candidate, std::string_view name) {
  if (!candidate.starts_with(name)) return false;
  const std::string_view suffix = candidate.substr(name.size());
  return suffix.empty() || (suffix.size() == 1 + (2 * kDigestBytes) && suffix.front() == '-' &&
                            suffix.find_first_not_of("0123456789abcdef", 1) == suffix.npos);
}

bool IsReplaced(const pb::Annotations& annotations) {
  return option::kVersionReplaced.In(annotations).value_or(false);
}

std::size_t RankForName(const pb::Annotations& annotations) {
  const std::string& stack = model::StackOf(annotations);
  const bool in_stack = !stack.empty() && annotations.name().starts_with(stack + "_");
  return in_stack ? stack.size() : std::string::npos;
}

template <class Object>
std::vector<Object> CurrentVersions(const std::vector<Object>& all) {
  const auto rank = [](const Object& object) {
    return std::pair(RankForName(object.spec().annotations()), DeployedAt(object));
  };
  std::map<std::string, const Object*> newest;
  for (const Object& object : all) {
    const Object*& best = newest[NameInStack(object)];
    if (best == nullptr || rank(*best) < rank(object)) best = &object;
  }
  std::vector<Object> out;
  for (const Object& object : all) {
    if (newest.at(NameInStack(object)) != &object) continue;
    out.emplace_back(object).mutable_spec()->mutable_annotations()->set_name(NameInStack(object));
  }
  return out;
}

template <class Object>
std::vector<VersionWrite<Object>> WritesToDeploy(const std::vector<Object>& all,
                                                 const SpecOf<Object>& wanted, WallTime now) {
  const std::string& name = wanted.annotations().name();
  // Earlier releases of swarmctl named a version after its content, and some set no labels.
  const std::string earlier_name = NameOfVersion(name, wanted.data());
  // Ignore objects with a lower RankForName. Their owner could have forged a timestamp that no
  // deployment can exceed.
  const auto is_version = [&](const Object& object) {
    return NameInStack(object) == name &&
           RankForName(object.spec().annotations()) >= RankForName(wanted.annotations());
  };
  std::vector<const Object*> versions;
  std::set<std::string> ids;
  bool name_taken = false;
  for (const Object& object : all) {
    const std::string& own_name = object.spec().annotations().name();
    if (NameInStack(object) == name) ids.insert(own_name + " " + object.id());
    name_taken = name_taken || own_name == name;
    if (is_version(object) || own_name == name || own_name == earlier_name) {
      versions.push_back(&object);
    }
  }
  const auto deployed_at = [&](const Object* object) {
    return is_version(*object) ? DeployedAt(*object) : std::string();
  };
  std::ranges::stable_sort(versions, std::greater(), deployed_at);
  const std::string latest = versions.empty() ? "" : deployed_at(versions.front());
  // A new name is derived from public data only, so a dry run shows the name that will be used.
  std::string seed = latest;
  for (const std::string& id : ids) seed.append(" ").append(id);
  // Clients' clocks differ, so make sure that this timestamp exceeds the previous one.
  std::string stamp = std::to_string(now.time_since_epoch().count());
  if (stamp <= latest) stamp = std::to_string(std::strtoull(latest.c_str(), nullptr, 10) + 1);
  const auto write = [&](const Object* existing, const std::string& own_name) {
    const bool as_version = own_name != name;
    VersionWrite<Object> out{existing, wanted};
    pb::Annotations& annotations = *out.spec.mutable_annotations();
    // A secret or config that has only one version needs no labels.
    if (!as_version && latest.empty()) return out;
    const bool current = existing != nullptr && !latest.empty() && DeployedAt(*existing) == latest;
    option::kVersionDeployed.Set(annotations.mutable_labels(), current ? latest : stamp);
    if (as_version) {
      option::kVersionOf.Set(annotations.mutable_labels(), name);
      annotations.set_name(own_name);
    }
    return out;
  };
  std::vector<VersionWrite<Object>> writes;
  writes.reserve(versions.size() + 1);
  for (const Object* version : versions) {
    writes.push_back(write(version, version->spec().annotations().name()));
  }
  writes.push_back(
      write(nullptr, name_taken || !latest.empty() ? NameOfVersion(name, seed) : name));
  return writes;
}

std::set<std::string> PayloadsInUse(
    const google::protobuf::RepeatedPtrField<pb::Service>& services) {
  std::set<std::string> out;
  for (const pb::Service& service : services) {
    for (const pb::ServiceSpec* spec : {&service.spec(), &service.previous_spec()}) {
      for (const auto& use : spec->task().container().secrets()) out.insert(use.secret_id());
      for (const auto& use : spec->task().container().configs()) out.insert(use.config_id());
    }
  }
  return out;
}

template std::vector<pb::Secret> CurrentVersions(const std::vector<pb::Secret>&);
template std::vector<pb::Config> CurrentVersions(const std::vector<pb::Config>&);
template std::vector<VersionWrite<pb::Secret>> WritesToDeploy(const std::vector<pb::Secret>&,
                                                              const pb::SecretSpec&, WallTime);
template std::vector<VersionWrite<pb::Config>> WritesToDeploy(const std::vector<pb::Config>&,
                                                              const pb::ConfigSpec&, WallTime);

}  // namespace swarm::services
