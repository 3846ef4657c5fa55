#include "tasks/hostnames.h"

#include <string>
#include <string_view>
#include <utility>

#include "base/json.h"
#include "conditions/task_notes.h"
#include "engines/finder.h"
#include "slots/hostname.h"
#include "swarm/times.h"

namespace swarm::dockerapi {
namespace {

std::optional<TaskContainer> FindByHostname(const Api& api, std::string_view hostname) {
  if (!AsksAgent(api) || hostname.size() != slots::kDefaultHostnameLength) return std::nullopt;
  std::optional<TaskContainer> newest;
  for (TaskContainer& one : api.own.Containers(hostname)) {
    if (conditions::NoteOf(one.task->annotations(), conditions::SlotNote::kHostname) != hostname ||
        one.task->status().state() > pb::RUNNING)
      continue;
    if (!newest ||
        ToWallTime(newest->task->meta().created_at()) < ToWallTime(one.task->meta().created_at()))
      newest = std::move(one);
  }
  return newest;
}

// Replaces the hostname in a text such as "container:NAME" or "NAME:ro" by its heir's ID. Returns
// whether the text has changed.
bool ReplaceHostnameWithId(const Api& api, std::string_view prefix, Json* value) {
  auto* text = value->get_ptr<std::string*>();
  if (text == nullptr || !text->starts_with(prefix)) return false;
  const std::string rest = text->substr(prefix.size());
  const std::string hostname = rest.substr(0, rest.find(':'));
  const std::optional<TaskContainer> heir = FindByHostname(api, hostname);
  if (heir) text->replace(prefix.size(), hostname.size(), heir->id());
  return heir.has_value();
}

bool ReplaceHostnamesInHostConfig(const Api& api, Json* config) {
  bool changed = false;
  for (const char* key : {"NetworkMode", "PidMode", "IpcMode"}) {
    if (config->contains(key))
      changed |= ReplaceHostnameWithId(api, "container:", &config->at(key));
  }
  if (!config->contains("VolumesFrom")) return changed;
  for (Json& source : config->at("VolumesFrom")) changed |= ReplaceHostnameWithId(api, "", &source);
  return changed;
}

}  // namespace

std::optional<TaskContainer> FindContainerByHostnameInPath(const Api& api, const Request& request) {
  // A script that removes exited containers by their short IDs must not hit the heir.
  if (request.method == "DELETE" || !request.path.starts_with("/containers/")) return std::nullopt;
  return FindByHostname(api, SplitPath(request, "/containers/").object);
}

Request WithIdInPath(Request request, const TaskContainer& container) {
  request.path = "/containers/" + container.id() + SplitPath(request, "/containers/").action;
  return request;
}

std::optional<Request> WithIdsForHostnames(const Api& api, const Request& request) {
  const std::string& path = request.path;
  if (const std::optional<TaskContainer> heir = FindContainerByHostnameInPath(api, request))
    return WithIdInPath(request, *heir);
  const bool creates = path == "/containers/create";
  if (!creates && !path.ends_with("/connect") && !path.ends_with("/disconnect"))
    return std::nullopt;
  Json body = base::ParseJson(request.body);
  const auto found = body.find(creates ? "HostConfig" : "Container");
  if (found == body.end() || !(creates ? ReplaceHostnamesInHostConfig(api, &*found)
                                       : ReplaceHostnameWithId(api, "", &*found)))
    return std::nullopt;
  Request by_id = request;
  by_id.body = base::WriteJson(body);
  return by_id;
}

}  // namespace swarm::dockerapi
