#include "container_name.h"

#include <utility>

#include "json_read.h"
#include "model/service.h"
#include "names.h"

namespace swarm::executor_docker {
namespace {

// Of several replicas, the first has the name.
std::string ChosenNameOf(const pb::Task& task) {
  return std::string(task.slot() <= 1 ? model::Of(task).Value(option::kContainerName) : "");
}

// Returns null if the engine has no such container.
Async<nlohmann::json> AskAboutContainer(Link& link, std::string name) {
  engine::Request request = engine::Request::Get("/containers/" + engine::Escape(name) + "/json");
  const engine::Reply reply = co_await link.Ask(std::move(request));
  if (!reply.ok()) co_return nlohmann::json();
  auto body = reply.Json();
  co_return body.ok() ? *std::move(body) : nlohmann::json();
}

Async<bool> RenameContainer(Link& link, std::string id, std::string name) {
  engine::Request request = engine::Request::Post("/containers/" + engine::Escape(id) + "/rename");
  request.query.emplace_back("name", std::move(name));
  const engine::Reply reply = co_await link.Ask(std::move(request));
  co_return reply.ok();
}

}  // namespace

Async<bool> TakeContainerName(Link& link, std::shared_ptr<const pb::Task> task,
                              std::string container_id, bool is_ready) {
  const std::string name = ChosenNameOf(*task);
  if (name.empty()) co_return false;
  const nlohmann::json holder = co_await AskAboutContainer(link, name);
  // The engine also answers with a container whose ID begins with the name.
  if (Text(At(holder, "Name")) == "/" + name) {
    const auto label = [&holder](std::string_view key) {
      return Text(At(At(At(holder, "Config"), "Labels"), std::string(key).c_str()));
    };
    const std::string holder_id = Text(At(holder, "Id"));
    const bool runs = Flag(At(At(holder, "State"), "Running"));
    if (holder_id == container_id || label(kLabelTaskId).empty() ||
        (runs && (!is_ready || label(kLabelServiceName) != task->service_annotations().name())))
      co_return false;
    if (runs) {
      const nlohmann::json own = co_await AskAboutContainer(link, container_id);
      if (Text(At(own, "Created")) < Text(At(holder, "Created"))) co_return false;
    }
    const std::string task_name = label(kLabelTaskName);
    (void)co_await RenameContainer(link, holder_id, task_name);
  }
  co_return co_await RenameContainer(link, container_id, name);
}

Async<bool> GiveUpContainerName(Link& link, std::shared_ptr<const pb::Task> task,
                                std::string container_id) {
  if (ChosenNameOf(*task).empty()) co_return false;
  const std::string task_name = ContainerName(*task);
  co_return co_await RenameContainer(link, container_id, task_name);
}

}  // namespace swarm::executor_docker
