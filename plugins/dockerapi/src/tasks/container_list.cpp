// GET /containers/json: the containers of the node's engines, and those of tasks.
#include <absl/strings/numbers.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/strings.h"
#include "conditions/task_notes.h"
#include "engines/finder.h"
#include "filters.h"
#include "model/mount.h"
#include "swarm/objects.h"
#include "swarm/task_parts.h"
#include "tasks/container_view.h"

namespace swarm::dockerapi {
namespace {

// `text` has a form such as "80", "80/udp" or "8000-8080/tcp".
bool FitsPort(const std::string& text, std::uint32_t number, const std::string& protocol) {
  const std::vector<std::string> parts = base::Split(text, '/');
  const std::vector<std::string> range = base::Split(parts[0], '-');
  std::uint32_t first = 0;
  std::uint32_t last = 0;
  return absl::SimpleAtoi(range.front(), &first) && absl::SimpleAtoi(range.back(), &last) &&
         number != 0 && first <= number && number <= last &&
         protocol == (parts.size() > 1 ? parts[1] : "tcp");
}

// A name without a tag means the tag "latest". A digest in the service's image is ignored.
bool FitsImage(const std::string& wanted, const std::string& image) {
  const std::string tagged = image.substr(0, image.find('@'));
  return wanted == image || wanted == tagged || wanted + ":latest" == tagged ||
         wanted == tagged + ":latest";
}

// Docker's filters of containers, except `before` and `since`.
class ContainerFilter {
 public:
  explicit ContainerFilter(const Filters& filters) : filters_(filters) {
    for (const std::string& name : filters.Of("name")) names_.emplace_back(name, RE2::Quiet);
  }

  bool Fits(const TaskContainer& one) const {
    return FitsIdentity(one) && FitsState(one) && FitsResources(one);
  }

 private:
  template <class Predicate>
  bool Any(const char* key, Predicate fits) const {
    return !filters_.Has(key) || std::ranges::any_of(filters_.Of(key), fits);
  }

  bool FitsIdentity(const TaskContainer& one) const {
    const auto fits_name = [name = "/" + one.Name()](const RE2& pattern) {
      return RE2::PartialMatch(name, pattern) || RE2::PartialMatch(name.substr(1), pattern);
    };
    return (names_.empty() || std::ranges::any_of(names_, fits_name)) &&
           Any("id",
               [&one](const std::string& id) {
                 return one.id().starts_with(id) ||
                        id == conditions::NoteOf(one.task->annotations(),
                                                 conditions::SlotNote::kHostname);
               }) &&
           (filters_.Fits("node", one.NodeName()) || filters_.Fits("node", one.task->node_id())) &&
           (!filters_.Has("label") || filters_.FitsLabels(one.Labels()));
  }

  bool FitsState(const TaskContainer& one) const {
    const bool exited = one.state() == TaskContainer::State::kExited;
    const std::string code = std::to_string(one.task->status().container().exit_code());
    return filters_.Fits("status", one.StateWord()) && filters_.Fits("health", one.Health()) &&
           filters_.Fits("exited", exited ? code : "");
  }

  bool FitsResources(const TaskContainer& one) const {
    const auto has_port = [&one](bool published) {
      return [&one, published](const std::string& text) {
        return std::ranges::any_of(PortsOf(one), [&](const pb::PortConfig& port) {
          return FitsPort(text, published ? port.published_port() : port.target_port(),
                          ProtocolOf(port));
        });
      };
    };
    const auto has_network = [&one](const std::string& text) {
      return std::ranges::any_of(one.task->networks(), [&text](const pb::NetworkAttachment& use) {
        return Networks::NameOf(use.network()) == text || use.network().id().starts_with(text);
      });
    };
    const auto has_volume = [&one](const std::string& text) {
      return std::ranges::any_of(model::MountsOf(one.spec()), [&text](const model::Mount& mount) {
        return mount.spec().source() == text || mount.spec().target() == text;
      });
    };
    const auto has_image = [&one](const std::string& text) {
      return FitsImage(text, one.spec().image());
    };
    return Any("publish", has_port(true)) && Any("expose", has_port(false)) &&
           Any("network", has_network) && Any("volume", has_volume) && Any("ancestor", has_image);
  }

  const Filters& filters_;
  std::list<RE2> names_;
};

class ContainerListing {
 public:
  ContainerListing(Api& api, const Call& call)
      : api_(api), call_(call), engine_request_(call.request) {
    if (!absl::SimpleAtoi(std::string(call.request.Query("limit")), &limit_)) limit_ = 0;
  }

  AsyncResponse Run() {
    SWARM_CO_RETURN_IF_ERROR(ReadFilters());
    SWARM_CO_RETURN_IF_ERROR(co_await ReadAgeBounds());
    Async<Status> tasks = AddTasks();
    tasks.Start(api_.scope);
    Response engine_response = JsonResponse("[]");
    if (AsksEngines()) {
      const Call call{engine_request_, call_.exchange, ""};
      const Route& self = ContainerListRoutes().front();
      Result<Response> answer = co_await PassToRouteAfter(api_, call, self);
      if (!answer.ok()) co_return EngineFailure(answer.status());
      engine_response = *std::move(answer);
      if (engine_response.status != 200) co_return engine_response;
    }
    const Status listed = co_await tasks;
    // If the tasks cannot be listed, as without a leader, a node with engines still lists the
    // engines' containers and its own tasks. An oversized list is always an error.
    if (!listed.ok() && row_bytes_ > kMostRowBytes) co_return listed;
    if (!listed.ok() && !api_.engines.any()) co_return WithAdvice(listed);
    if (!listed.ok()) {
      rows_.clear();
      if (AsksAgent(api_)) (void)AddOwnTasks();
    }
    if (rows_.empty() && !bounded_by_task_) co_return engine_response;
    co_return Merge(base::ParseJson(engine_response.body));
  }

 private:
  // All rows are held in memory for sorting, so their size is limited.
  static constexpr std::size_t kMostRowBytes = 256 << 20;

  struct Row {
    std::int64_t created;
    std::string json;
  };

  Status ReadFilters() {
    const std::string_view text = call_.request.Query("filters");
    // With engines, accept any key and let the engines validate the filters.
    SWARM_ASSIGN_OR_RETURN(
        filters_,
        api_.engines.any()
            ? Filters::Read(text, {})
            : Filters::Read(text, {"ancestor", "before", "exited", "expose", "health", "id",
                                   "is-task", "isolation", "label", "name", "network", "node",
                                   "publish", "since", "status", "volume"}));
    // Only a pool knows the filter `node`. A single engine would refuse it.
    if (api_.engines.only_own() && filters_.Has("node")) HideFromEngines("node");
    return Status::Ok();
  }

  void HideFromEngines(const char* key) {
    Json filters = base::ParseJson(engine_request_.Query("filters"));
    filters.erase(key);
    engine_request_.query.erase("filters");
    engine_request_.query.emplace("filters", base::WriteJson(filters));
  }

  // If the node's own engine is the only engine, words its failure as for the requests that are
  // passed straight to that engine. Otherwise returns `status` unchanged.
  Status EngineFailure(const Status& status) const {
    if (!api_.engines.only_own()) return status;
    const std::string& socket = api_.engines.own()->endpoint().address.path;
    return {Code::kUnavailable,
            "the engine at " + socket + " does not answer: " + status.message()};
  }

  bool AsksEngines() const {
    if (!api_.engines.only_own()) return api_.engines.any();
    return !filters_.Has("node") || CountNamesOfThisNode() > 0;
  }

  std::size_t CountNamesOfThisNode() const {
    const auto& names = filters_.Of("node");
    if (const auto node = api_.own.node())
      return names.count(Nodes::NameOf(*node)) + names.count(node->id());
    return names.count(api_.manager.self().hostname) + names.count(api_.manager.self().node_id);
  }

  bool AsksLeader() const {
    if (!filters_.Has("node")) return ShowsAllNodes(api_);
    return !AsksAgent(api_) || !api_.own.node() ||
           CountNamesOfThisNode() < filters_.Of("node").size();
  }

  // Adds a hint on how to list this node's containers. Returning only those instead of the error
  // would make a reverse proxy drop its other routes.
  Status WithAdvice(const Status& failure) const {
    const auto node = api_.own.node();
    if (!node || !AsksAgent(api_)) return failure;
    return {failure.code(), failure.message() + "\n`docker ps --filter node=" +
                                Nodes::NameOf(*node) + "` lists the containers of this node"};
  }

  // Reads the filters `before` and `since`, which name a container of a task or of an engine.
  Async<Status> ReadAgeBounds() {
    for (int round = 0; round < 2; ++round) {
      const char* key = round == 0 ? "before" : "since";
      if (!filters_.Has(key)) continue;
      const std::string name = *filters_.Of(key).begin();
      std::int64_t& bound = round == 0 ? before_ : since_;
      const auto on_engine = co_await Locate(api_.engines, EngineObject::kContainer, name);
      if (on_engine.ok()) {
        const std::string created = TextIn(base::ParseJson(on_engine->json), "Created");
        const WallTime time = ParseFilterTime(created, WallTime()).value_or(WallTime());
        bound = time.time_since_epoch() / std::chrono::seconds(1);
        continue;
      }
      const auto task = co_await FindTaskContainer(api_, name);
      if (!task.ok()) co_return on_engine.status();
      bound = task->task->meta().created_at().seconds();
      bounded_by_task_ = true;
      HideFromEngines(key);
      if (engine_request_.query.erase("limit") > 0 && limit_ > 0) {
        engine_request_.query.erase("all");
        engine_request_.query.emplace("all", "1");
      }
    }
    co_return Status::Ok();
  }

  bool FitsAge(std::int64_t created) const { return since_ < created && created < before_; }

  Async<Status> AddTasks() {
    if (!filters_.FitsFlag("is-task", true)) co_return Status::Ok();
    if (!AsksLeader()) co_return AddOwnTasks();
    if (!api_.manager.active()) co_return NotManager(api_);
    Manager manager = ManagerForContainers(api_);
    SWARM_CO_ASSIGN_OR_RETURN(const auto listed_nodes, co_await ListAll<Nodes>(manager));
    for (const pb::Node& node : listed_nodes->nodes()) {
      nodes_.emplace(node.id(), ObjectPtr<Nodes>(listed_nodes, &node));
    }
    const ContainerFilter filter(filters_);
    TaskParts parts(manager, pb::ListTasksRequest());
    for (;;) {
      SWARM_CO_ASSIGN_OR_RETURN(const std::optional<Payload> part, co_await parts.Next());
      if (!part) co_return Status::Ok();
      SWARM_CO_RETURN_IF_ERROR(AddPart(*part, filter));
    }
  }

  Status AddOwnTasks() {
    SWARM_RETURN_IF_ERROR(CheckAgentRuns(api_));
    std::vector<TaskContainer> containers = api_.own.Containers();
    for (TaskContainer& one : containers) one = WithStoredMeta(api_, one);
    return AddRows(containers, ContainerFilter(filters_));
  }

  Status AddPart(const Payload& part, const ContainerFilter& filter) {
    SWARM_ASSIGN_OR_RETURN(const auto tasks, part.As<pb::ListTasksResponse>());
    std::vector<TaskContainer> containers;
    for (const pb::Task& task : tasks->tasks()) {
      containers.push_back(
          api_.own.WithImage({ObjectPtr<Tasks>(tasks, &task), nodes_[task.node_id()]}));
    }
    return AddRows(containers, filter);
  }

  Status AddRows(const std::vector<TaskContainer>& containers, const ContainerFilter& filter) {
    const bool all = QueryFlag(call_.request, "all") || limit_ > 0 || filters_.Has("status");
    const ShownTasks shown(api_);
    const WallTime now = api_.clock.Now();
    for (const TaskContainer& one : containers) {
      const std::int64_t created = one.task->meta().created_at().seconds();
      if (!shown.Contains(*one.task) || !FitsAge(created)) continue;
      if ((!all && one.state() != TaskContainer::State::kRunning) || !filter.Fits(one)) continue;
      Row& row = rows_[one.id()];
      row = {created, ""};
      AppendListedContainer(one, now, row.json);
      row_bytes_ += row.json.size();
    }
    if (row_bytes_ <= kMostRowBytes) return Status::Ok();
    return {Code::kResourceExhausted,
            "the list of containers has more than 256 MiB, which is the limit; filter it, or list "
            "tasks with `docker service ps`"};
  }

  Response Merge(const Json& engine_response) {
    std::vector<Row> rows;
    for (const Json& container : engine_response) {
      // Do not list a container twice. Several nodes may share one engine, so the engine may also
      // list another node's task.
      rows_.erase(TextIn(container, "Id"));
      const std::int64_t created = NumberIn(container, "Created");
      if (!bounded_by_task_ || FitsAge(created))
        rows.push_back({created, base::WriteJson(container)});
    }
    rows.reserve(rows.size() + rows_.size());
    for (auto& entry : rows_) rows.push_back(std::move(entry.second));
    std::ranges::stable_sort(rows, std::greater(), &Row::created);
    if (limit_ > 0) rows.resize(std::min(rows.size(), static_cast<std::size_t>(limit_)));
    std::string json;
    {
      ArrayWriter out(json);
      for (const Row& row : rows) out.Next() += row.json;
    }
    return JsonResponse(std::move(json));
  }

  Api& api_;
  const Call& call_;
  Request engine_request_;
  Filters filters_;
  int limit_ = 0;
  // The bounds on the creation time, in seconds since 1970.
  std::int64_t before_ = std::numeric_limits<std::int64_t>::max();
  std::int64_t since_ = std::numeric_limits<std::int64_t>::min();
  bool bounded_by_task_ = false;     // a bound comes from a task, so Merge must apply it
  std::map<std::string, Row> rows_;  // the tasks' rows, by container ID
  std::size_t row_bytes_ = 0;
  std::map<std::string, ObjectPtr<Nodes>> nodes_;
};

AsyncResponse ListAllContainers(Api& api, const Call& call) {
  ContainerListing listing(api, call);
  co_return co_await listing.Run();
}

}  // namespace

Routes ContainerListRoutes() {
  static constexpr Route kRoutes[] = {
      {"GET", "/containers/json", ListAllContainers, Needs::kAnyNode, ShowsTasks}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
