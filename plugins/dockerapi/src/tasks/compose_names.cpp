#include "tasks/compose_names.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "engines/engines.h"
#include "engines/finder.h"
#include "model/compose_view.h"
#include "swarm/times.h"

namespace swarm::dockerapi {
namespace {

// During an update, the old task has the name until the new task is ready.
auto ClaimToName(const TaskContainer& one) {
  return std::tuple(one.task->status().state() == pb::RUNNING,
                    one.state() == TaskContainer::State::kRunning,
                    ToWallTime(one.task->meta().created_at()));
}

std::optional<TaskContainer> FindOwnByComposeName(const Api& api, const std::string& name) {
  // Clients that poll containers use their IDs, which must not cost a search of all tasks.
  if (!AsksAgent(api) || (name.size() >= 12 && !api.own.Containers(name).empty()))
    return std::nullopt;
  std::vector<TaskContainer> named = api.own.Containers();
  std::erase_if(named,
                [&name](const auto& one) { return !model::HasNameInCompose(*one.task, name); });
  if (named.empty()) return std::nullopt;
  const TaskContainer& best = *std::ranges::max_element(named, {}, ClaimToName);
  const auto is_rival = [&best](const TaskContainer& one) {
    return one.state() == TaskContainer::State::kRunning &&
           one.task->service_id() != best.task->service_id();
  };
  return std::ranges::any_of(named, is_rival) ? std::nullopt : std::optional(best);
}

}  // namespace

Async<std::optional<TaskContainer>> FindContainerByComposeName(Api& api, const Request& request) {
  // Compose's own containers are removed by their names, and that must never hit a task.
  if (request.method == "DELETE" || !request.path.starts_with("/containers/"))
    co_return std::nullopt;
  const ObjectPath path = SplitPath(request, "/containers/");
  if (path.action.empty()) co_return std::nullopt;
  std::optional<TaskContainer> found = FindOwnByComposeName(api, path.object);
  if (!found || !api.engines.any()) co_return found;
  const auto on_engine = co_await Locate(api.engines, EngineObject::kContainer, path.object);
  // A name such as "db" may also be the beginning of an ID.
  if (on_engine.ok() && on_engine->name == path.object) co_return std::nullopt;
  co_return found;
}

}  // namespace swarm::dockerapi
