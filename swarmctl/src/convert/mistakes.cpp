// Keys that contradict each other. Compose refuses them too, because any reading would be a guess.
#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>

#include "convert/conversion.h"
#include "model/paths.h"
#include "services/service_flags.h"

namespace swarm::ctl::convert {
namespace {

bool HasValue(const Fields& key) {
  return !key.text().empty() || !key.items().empty() || !key.entries().empty();
}

// Fails if more than one of the keys has a value. `path` names `map`.
Status CheckAtMostOne(const Fields& map, const std::string& path,
                      std::initializer_list<const char*> keys) {
  const char* first = nullptr;
  for (const char* key : keys) {
    if (!HasValue(map[key])) continue;
    if (first != nullptr) {
      return map[key].Error(
          fmt::format("{} has both {} and {}; remove one of them", path, first, key));
    }
    first = key;
  }
  return Status::Ok();
}

Status CheckLimitsAgree(const Fields& service, const std::string& path) {
  using Amount = std::int64_t (*)(const Fields&);
  constexpr Amount kBytes = [](const Fields& key) { return key.size(); };
  constexpr Amount kCount = [](const Fields& key) { return key.integer(); };
  constexpr Amount kCpus = [](const Fields& key) -> std::int64_t {
    const auto nanos = ParseNanoCpus(key.text());
    return nanos.ok() ? *nanos : 0;
  };
  struct Twins {
    const char* key;
    const char* group;
    const char* inner;
    Amount amount;
  };
  for (const auto& [key, group, inner, amount] :
       {Twins{"cpus", "limits", "cpus", kCpus}, Twins{"mem_limit", "limits", "memory", kBytes},
        Twins{"mem_reservation", "reservations", "memory", kBytes},
        Twins{"pids_limit", "limits", "pids", kCount}}) {
    const Fields twin = service["deploy"]["resources"][group][inner];
    if (!twin || amount(service[key]) == 0 || amount(service[key]) == amount(twin)) continue;
    return service[key].Error(fmt::format(
        "{}.{} differs from deploy.resources.{}.{}; remove one of them", path, key, group, inner));
  }
  return Status::Ok();
}

Status CheckVariableNames(const Fields& variables) {
  for (const config::Entry& entry : variables.entries()) {
    if (!entry.key.ends_with(' ') && !entry.key.ends_with('\t')) continue;
    return {Code::kInvalidArgument,
            fmt::format("{}: the name \"{}\" ends with a space; write NAME=value without spaces",
                        entry.place.ToString(), entry.key)};
  }
  return Status::Ok();
}

Status CheckBuildKeys(const Fields& service, const std::string& path) {
  const Fields build = service["build"];
  SWARM_RETURN_IF_ERROR(
      CheckAtMostOne(build, path + ".build", {"dockerfile", "dockerfile_inline"}));
  const auto built = build["platforms"].items();
  const Fields platform = service["platform"];
  if (HasValue(platform) && !built.empty() &&
      !std::ranges::contains(built, platform.text(), &config::Node::scalar)) {
    return platform.Error(
        fmt::format("{}.build.platforms lacks {}; add it", path, platform.text()));
  }
  return CheckVariableNames(build["args"]);
}

Status CheckTmpfsTargets(const Fields& service, const std::string& path) {
  std::set<std::string> targets;
  for (const config::Node& mount : service["volumes"].items())
    targets.insert(model::CleanPath(Fields(mount)["target"].text()));
  for (const config::Node& item : service["tmpfs"].items()) {
    const std::string target = model::CleanPath(item.scalar.substr(0, item.scalar.find(':')));
    if (!targets.contains(target)) continue;
    return Fields(item).Error(
        fmt::format("{} has {} under both tmpfs and volumes; remove one of them", path, target));
  }
  return Status::Ok();
}

Status CheckServiceKeys(const Fields& service, const std::string& path) {
  SWARM_RETURN_IF_ERROR(CheckLimitsAgree(service, path));
  SWARM_RETURN_IF_ERROR(CheckVariableNames(service["environment"]));
  SWARM_RETURN_IF_ERROR(CheckBuildKeys(service, path));
  SWARM_RETURN_IF_ERROR(CheckTmpfsTargets(service, path));
  for (const Fields& list :
       {service["gpus"], service["deploy"]["resources"]["reservations"]["devices"]}) {
    for (const config::Node& item : list.items()) {
      SWARM_RETURN_IF_ERROR(
          CheckAtMostOne(Fields(item), "a device of " + path, {"count", "device_ids"}));
    }
  }
  const auto test = service["healthcheck"]["test"].items();
  if (test.empty() || test[0].scalar == "CMD" || test[0].scalar == "CMD-SHELL" ||
      test[0].scalar == "NONE")
    return Status::Ok();
  return Fields(test[0]).Error(path + ".healthcheck.test must begin with CMD, CMD-SHELL or NONE");
}

}  // namespace

Status CheckForMistakes(const Fields& root) {
  for (const config::Entry& service : root["services"].entries())
    SWARM_RETURN_IF_ERROR(CheckServiceKeys(Fields(service.value), "services." + service.key));
  for (const config::Entry& entry : root["volumes"].entries()) {
    const Fields volume(entry.value);
    if (!volume["external"].flag()) continue;
    for (const char* key : {"driver", "driver_opts", "labels"})
      SWARM_RETURN_IF_ERROR(CheckAtMostOne(volume, "volumes." + entry.key, {"external", key}));
  }
  for (const std::string kind : {"secrets", "configs"}) {
    for (const config::Entry& entry : root[kind].entries()) {
      SWARM_RETURN_IF_ERROR(CheckAtMostOne(Fields(entry.value), kind + "." + entry.key,
                                           {"file", "environment", "content"}));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
