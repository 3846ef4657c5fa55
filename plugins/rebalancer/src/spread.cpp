#include "spread.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "conditions/faults.h"
#include "constraint/eligibility.h"
#include "constraint/spread.h"

namespace swarm::rebalancer {
namespace {

// A node, with the counts that matter for one service.
struct Place {
  Load* load = nullptr;
  std::vector<std::string> groups;  // one per placement preference; nested, the widest first
  std::uint64_t service_tasks = 0;  // tasks of the service
  std::vector<TaskPtr> may_leave;   // oldest first; the last task moves first

  std::tuple<std::uint64_t, std::uint64_t> fullness() const { return {service_tasks, load->tasks}; }
  const std::string& id() const { return load->node->id(); }
};

using GroupSizes = std::map<std::string, std::uint64_t>;

std::vector<std::string> GroupsOf(const pb::Placement& placement, const pb::Node& node) {
  std::vector<std::string> out;
  std::string path;
  for (const std::string& value : constraint::SpreadPathOf(placement, node)) {
    path += value;
    path += '\0';
    out.push_back(path);
  }
  return out;
}

bool Stays(const Task& task, const std::set<std::string>& leaving) {
  return !task.node_id.empty() && task.desired_state <= pb::COMPLETE &&
         !IsTerminal(task.status.state) && !leaving.contains(task.id);
}

// Returns whether both versions of a task add the same load. Most changes of a task are only steps
// towards RUNNING.
bool CountsAlike(const Task& a, const Task& b) {
  return a.node_id == b.node_id && a.spec == b.spec && a.desired_state == b.desired_state &&
         IsTerminal(a.status.state) == IsTerminal(b.status.state);
}

std::uint64_t NonNegative(std::int64_t value) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(value, 0));
}

// Never negative, so that a task without reservations still fits on an overcommitted node.
std::int64_t Remaining(std::int64_t offered, std::uint64_t taken) {
  return static_cast<std::int64_t>(NonNegative(offered) - std::min(NonNegative(offered), taken));
}

bool HasGroups(const pb::Service& service) {
  return service.spec().task().placement().preferences_size() > 0;
}

// A quick check that rules out moves for most services. Returns true if no node has two of the
// service's tasks, and all nodes are equally loaded.
bool IsEven(const pb::Service& service, const Reader& reader, const Loads& loads,
            const Rules& rules) {
  if (HasGroups(service) || loads.gap >= std::max<std::uint64_t>(rules.difference, 2)) return false;
  std::set<std::string_view> nodes;
  bool even = true;
  (void)reader.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const bool counts = task->desired_state <= pb::COMPLETE && !IsTerminal(task->status.state);
    even = !counts || task->node_id.empty() || nodes.insert(task->node_id).second;
    return even;
  });
  return even;
}

bool HasHostPort(const pb::Service& service) {
  const auto& ports = service.spec().endpoint().ports();
  return std::any_of(ports.begin(), ports.end(), [](const pb::PortConfig& port) {
    return port.publish_mode() == pb::PortConfig::HOST && port.published_port() != 0;
  });
}

// Predicts whether the scheduler would accept a node. The scheduler has more filters, and has the
// last word.
class Fit {
 public:
  Fit(const pb::Service& service, const Reader& reader, const Rules& rules)
      : placement_(service.spec().task().placement()),
        reserved_(service.spec().task().resources().reservations()),
        rules_(rules),
        host_port_(HasHostPort(service)),
        eligibility_(service, reader) {}

  bool operator()(const Place& place) const {
    const Load& load = *place.load;
    const bool room =
        placement_.max_replicas() == 0 || place.service_tasks < placement_.max_replicas();
    return rules_.may_take(*load.node) && room && !(host_port_ && place.service_tasks > 0) &&
           reserved_.nano_cpus() <= load.free_cpus &&
           reserved_.memory_bytes() <= load.free_memory && eligibility_.Allows(*load.node) &&
           eligibility_.CanRun(*load.node) &&
           !conditions::RestrictionOf(load.node->description()).avoided;
  }

 private:
  const pb::Placement& placement_;
  const pb::Resources& reserved_;
  const Rules& rules_;
  const bool host_port_;
  const constraint::Eligibility eligibility_;
};

// Returns whether the move is good. `sizes` must include all groups of both places.
bool Improves(const Place& from, const Place& to, const GroupSizes& sizes,
              std::uint64_t difference) {
  for (std::size_t level = 0; level < from.groups.size(); ++level) {
    if (from.groups[level] == to.groups[level]) continue;
    const std::uint64_t here = sizes.at(from.groups[level]);
    const std::uint64_t there = sizes.at(to.groups[level]);
    // If the source has exactly one more task, the two groups only swap sizes, so the next level
    // decides.
    if (here != there + 1) return here > there + 1;
  }
  if (from.service_tasks != to.service_tasks + 1) return from.service_tasks > to.service_tasks + 1;
  return from.load->tasks >= to.load->tasks + std::max<std::uint64_t>(difference, 2);
}

struct Fuller {
  bool operator()(const Place* a, const Place* b) const {
    if (a->fullness() != b->fullness()) return a->fullness() > b->fullness();
    return a->id() < b->id();
  }
};
struct Emptier {
  bool operator()(const Place* a, const Place* b) const {
    if (a->fullness() != b->fullness()) return a->fullness() < b->fullness();
    return a->id() < b->id();
  }
};

// The nodes that can give up a task of a service, fullest first, and the nodes that can take such a
// task, emptiest first.
class Places {
 public:
  Places(const pb::Service& service, const Reader& reader, Loads& loads,
         const std::set<std::string>& leaving, const Rules& rules)
      : fits_(service, reader, rules), rules_(rules) {
    for (auto& [id, load] : loads.nodes) {
      Place place;
      place.load = &load;
      place.groups = GroupsOf(service.spec().task().placement(), *load.node);
      places_.emplace(id, std::move(place));
    }
    (void)reader.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
      const auto found = places_.find(task->node_id);
      if (found == places_.end() || !Stays(*task, leaving)) return true;
      Place& place = found->second;
      ++place.service_tasks;
      for (const std::string& group : place.groups) ++sizes_[group];
      if (rules.may_leave(*task)) place.may_leave.push_back(task);
      return true;
    });
    for (auto& [id, place] : places_) {
      std::sort(place.may_leave.begin(), place.may_leave.end(), [](const auto& a, const auto& b) {
        return std::tie(a->created_at, a->id) < std::tie(b->created_at, b->id);
      });
      for (const std::string& group : place.groups) sizes_.try_emplace(group, 0);
      AddCandidate(place);
    }
  }

  // Returns the source and the target of the best move, or nullopt if no move is good.
  std::optional<std::pair<Place*, Place*>> Best() const {
    for (Place* source : sources_) {
      for (Place* target : targets_) {
        if (Improves(*source, *target, sizes_, rules_.difference)) return std::pair(source, target);
        // Without groups, no other pair is further apart than the first.
        if (source->groups.empty()) return std::nullopt;
      }
    }
    return std::nullopt;
  }

  Proposal MakeMove(Place& source, Place& target) {
    RemoveCandidate(source);
    RemoveCandidate(target);
    Proposal made{source.may_leave.back(), target.id()};
    source.may_leave.pop_back();
    const pb::Resources& reserved = made.task->spec->resources().reservations();
    --source.service_tasks;
    --source.load->tasks;
    ++target.service_tasks;
    ++target.load->tasks;
    Load& load = *target.load;
    load.free_cpus = Remaining(load.free_cpus, NonNegative(reserved.nano_cpus()));
    load.free_memory = Remaining(load.free_memory, NonNegative(reserved.memory_bytes()));
    AddCandidate(source);
    AddCandidate(target);
    return made;
  }

 private:
  void AddCandidate(Place& place) {
    if (!place.may_leave.empty()) sources_.insert(&place);
    if (fits_(place)) targets_.insert(&place);
  }
  void RemoveCandidate(Place& place) {
    sources_.erase(&place);
    targets_.erase(&place);
  }

  const Fit fits_;
  const Rules& rules_;
  std::map<std::string_view, Place> places_;
  GroupSizes sizes_;
  std::set<Place*, Fuller> sources_;
  std::set<Place*, Emptier> targets_;
};

}  // namespace

void LoadTable::SetNodes(const Reader& reader) {
  (void)reader.ForEach<pb::Node>(By::All(), [this](const std::shared_ptr<const pb::Node>& node) {
    nodes_[node->id()] = node;
  });
}

void LoadTable::OnEvent(const Event& event) {
  if (event.table == Table::kTask) {
    if (event.change == Change::kUpdate && event.old_task &&
        CountsAlike(*event.old_task, *event.task))
      return;
    if (event.old_task) Count(*event.old_task, -1);
    if (event.change != Change::kRemove) Count(*event.task, 1);
    if (event.change == Change::kRemove && !event.old_task) Count(*event.task, -1);
  } else if (event.table == Table::kNode) {
    auto node = event.Shared<pb::Node>();
    if (event.change == Change::kRemove) {
      nodes_.erase(node->id());
    } else {
      nodes_[node->id()] = node;
    }
  }
}

void LoadTable::Count(const Task& task, int sign) {
  if (task.node_id.empty() || IsTerminal(task.status.state)) return;
  const pb::Resources& reserved = task.spec->resources().reservations();
  Used& used = used_[task.node_id];
  if (Stays(task, {})) {
    used.tasks += static_cast<std::uint64_t>(sign);
    const auto service_tasks = used.by_service.try_emplace(task.service_id).first;
    service_tasks->second += static_cast<std::uint64_t>(sign);
    if (service_tasks->second == 0) used.by_service.erase(service_tasks);
  }
  used.cpus += static_cast<std::uint64_t>(sign) * NonNegative(reserved.nano_cpus());
  used.memory += static_cast<std::uint64_t>(sign) * NonNegative(reserved.memory_bytes());
}

std::optional<Load> LoadTable::Of(const std::string& node_id) const {
  const auto node = nodes_.find(node_id);
  if (node == nodes_.end()) return std::nullopt;
  const auto found = used_.find(node_id);
  const auto& resources = node->second->description().resources();
  Load load{node->second, 0, resources.nano_cpus(), resources.memory_bytes()};
  if (found == used_.end()) return load;
  const Used& used = found->second;
  load.tasks = used.tasks;
  load.free_cpus = Remaining(load.free_cpus, used.cpus);
  load.free_memory = Remaining(load.free_memory, used.memory);
  return load;
}

std::uint64_t LoadTable::TasksOf(const std::string& service_id, const std::string& node_id) const {
  const auto used = used_.find(node_id);
  if (used == used_.end()) return 0;
  const auto service_tasks = used->second.by_service.find(service_id);
  return service_tasks == used->second.by_service.end() ? 0 : service_tasks->second;
}

Loads LoadTable::Now(const Reader& reader, const std::set<std::string>& leaving) const {
  Loads out;
  for (const auto& [id, node] : nodes_) out.nodes.emplace(id, *Of(id));
  for (const std::string& id : leaving) {
    const TaskPtr task = reader.GetTask(id);
    if (!task || !Stays(*task, {})) continue;
    const auto node = out.nodes.find(task->node_id);
    if (node != out.nodes.end() && node->second.tasks > 0) --node->second.tasks;
  }
  std::uint64_t least = out.nodes.empty() ? 0 : out.nodes.begin()->second.tasks;
  std::uint64_t most = least;
  for (const auto& [id, load] : out.nodes) {
    least = std::min(least, load.tasks);
    most = std::max(most, load.tasks);
  }
  out.gap = most - least;
  return out;
}

std::vector<Proposal> FindMoves(const pb::Service& service, const Reader& reader, Loads& loads,
                                const std::set<std::string>& leaving, const Rules& rules) {
  std::vector<Proposal> moves;
  if (IsEven(service, reader, loads, rules)) return moves;
  Places places(service, reader, loads, leaving, rules);
  while (const auto best = places.Best()) {
    moves.push_back(places.MakeMove(*best->first, *best->second));
    if (HasGroups(service)) break;
  }
  return moves;
}

std::optional<Proposal> Confirm(const Proposal& planned, const pb::Service& service,
                                const Reader& reader, const LoadTable& loads,
                                const std::set<std::string>& leaving, const Rules& rules) {
  if (HasGroups(service)) {
    Loads now = loads.Now(reader, leaving);
    auto moves = FindMoves(service, reader, now, leaving, rules);
    return moves.empty() ? std::nullopt : std::optional(std::move(moves.front()));
  }
  const TaskPtr task = reader.GetTask(planned.task->id);
  if (!task || task->node_id != planned.task->node_id || !rules.may_leave(*task)) {
    return std::nullopt;
  }
  auto from = loads.Of(task->node_id);
  auto to = loads.Of(planned.to);
  if (!from || !to) return std::nullopt;
  Place source{&*from, {}, loads.TasksOf(service.id(), task->node_id), {}};
  Place target{&*to, {}, loads.TasksOf(service.id(), planned.to), {}};
  for (const std::string& id : leaving) {
    const TaskPtr other = reader.GetTask(id);
    if (!other || !Stays(*other, {})) continue;
    for (Place* place : {&source, &target}) {
      if (place->id() != other->node_id) continue;
      --place->load->tasks;
      if (other->service_id == service.id()) --place->service_tasks;
    }
  }
  const bool good = Fit(service, reader, rules)(target) &&
                    Improves(source, target, GroupSizes(), rules.difference);
  return good ? std::optional(Proposal{task, planned.to}) : std::nullopt;
}

}  // namespace swarm::rebalancer
