#include "ties.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "claims.h"
#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "model/service.h"
#include "volumes/expectation.h"

namespace swarm::local_volumes {
namespace {

// Returns the names of the volumes and folders that all tasks of the service need on one node.
// `written` has the folders that any service writes.
std::set<std::string> TiesOf(const ServicePtr& service, const Ties& ties,
                             const std::set<std::string>& written) {
  std::set<std::string> out;
  if (model::Of(*service).IsPerNode() || model::Of(*service).IsDisposable()) return out;
  for (const VolumeMount& mount : MountsOf(service)) {
    if (mount.templated()) continue;
    if (!mount.is_folder() && mount.binds_to_node) out.insert(mount.name);
    if (!mount.is_folder() || !ties.IsOnOneNode(mount.name)) continue;
    for (const std::string& path : written) {
      if (model::IsWithin(path, mount.name) || model::IsWithin(mount.name, path)) out.insert(path);
    }
  }
  return out;
}

bool HasSeveralServices(const Group& group) {
  return std::ranges::any_of(group, [&group](const ServicePtr& member) {
    return ServiceName(*member) != ServiceName(*group.front());
  });
}

// Narrows down the nodes, preference by preference. A preference that no remaining node meets is
// ignored.
class GroupChoice {
 public:
  GroupChoice(const Reader& store, const Ties& ties, const Group& group, std::vector<NodePtr> nodes)
      : store_(store), ties_(ties), group_(group), nodes_(std::move(nodes)) {}

  std::vector<NodePtr> Choose() && {
    for (const ServicePtr& member : group_) {
      for (const VolumeMount& mount : MountsOf(member)) {
        if (!mount.templated()) FollowData(mount);
      }
    }
    for (const ServicePtr& member : group_) {
      Keep([&member](const pb::Node& node) { return Allows(member->spec().task(), node); });
      const constraint::ExecutorNeed need(member->spec().task(), &member->spec().annotations());
      Keep([&need](const pb::Node& node) {
        return need.LackOn(node) == constraint::ExecutorNeed::Lack::kNone;
      });
    }
    return std::move(nodes_);
  }

 private:
  void Keep(const std::function<bool(const pb::Node&)>& preference) {
    KeepIfAny(preference, &nodes_);
  }

  void FollowData(const VolumeMount& mount) {
    if (!mount.is_folder()) {
      const Copies copies = mount.binds_to_node && HasSeveralServices(group_)
                                ? RankedCopies(store_, mount.name)
                                : Copies();
      if (!copies.empty())
        Keep([&](const pb::Node& node) { return node.id() == copies[0].node_id(); });
      return;
    }
    const NodeProbes& probes = ties_.ProbesOf(mount.name);
    // A node without a probe may have the path too, so it stays a candidate.
    const auto follow = [&](const std::function<bool(const FolderProbe&)>& has) {
      if (std::ranges::none_of(probes, has, &NodeProbes::value_type::second)) return;
      Keep([&](const pb::Node& node) {
        return !probes.contains(node.id()) || has(probes.at(node.id()));
      });
    };
    follow([&mount](const FolderProbe& probe) {
      return probe.state() == FolderProbe::NO_FOLDER ||
             (mount.must_exist() && probe.state() == FolderProbe::FOLDER);
    });
    for (const Copy& copy : FindCopies(store_, Named(mount.name))) {
      if (!IsCurrent(copy))
        Keep([&copy](const pb::Node& node) { return node.id() != copy.node_id(); });
    }
    follow([](const FolderProbe& probe) { return probe.has_files() || probe.shared(); });
  }

  const Reader& store_;
  const Ties& ties_;
  const Group& group_;
  std::vector<NodePtr> nodes_;
};

}  // namespace

const NodeProbes& Ties::ProbesOf(const std::string& path) const {
  static const NodeProbes kNone;
  const auto found = probes.find(path);
  return found == probes.end() ? kNone : found->second;
}

bool Ties::IsOnOneNode(const std::string& path) const {
  const NodeProbes& all = ProbesOf(path);
  int with_files = 0;
  for (const auto& [node, probe] : all) {
    const bool same_folder_as_first_node =
        node != all.begin()->first && volumes::SeeSameFiles(probe, all.begin()->second);
    if (same_folder_as_first_node || probe.shared() || probe.state() == FolderProbe::NO_FOLDER)
      return false;
    if (probe.has_files()) ++with_files;
  }
  return !all.empty() && with_files < 2;
}

void FindGroups(const std::vector<ServicePtr>& services, Ties* ties) {
  for (const auto& [path, probes] : ties->probes) {
    const auto differ = [](const auto& a, const auto& b) {
      return a.second.state() != b.second.state() || a.second.has_files() != b.second.has_files() ||
             a.second.shared() != b.second.shared();
    };
    if (std::ranges::adjacent_find(probes, differ) != probes.end()) ties->uneven.insert(path);
  }
  std::set<std::string> written;
  for (const ServicePtr& service : services) {
    for (const VolumeMount& mount : MountsOf(service)) {
      if (mount.is_folder() && mount.binds_to_node && ties->IsOnOneNode(mount.name))
        written.insert(mount.name);
    }
  }
  std::map<std::string, Group> versions;                  // by service name
  std::map<std::string, std::set<std::string>> needed;    // the ties, by service name
  std::map<std::string, std::vector<std::string>> users;  // service names, by tie
  for (const ServicePtr& service : services) {
    versions[ServiceName(*service)].push_back(service);
    for (const std::string& tie : TiesOf(service, *ties, written)) {
      needed[ServiceName(*service)].insert(tie);
      users[tie].push_back(ServiceName(*service));
    }
  }
  for (const auto& [first, unused] : needed) {
    const auto group = std::make_shared<Group>();
    for (std::vector<std::string> open = {first}; !open.empty();) {
      const std::string name = std::move(open.back());
      open.pop_back();
      if (!ties->groups.emplace(name, group).second) continue;
      group->insert(group->end(), versions[name].begin(), versions[name].end());
      for (const std::string& tie : needed.at(name)) {
        for (std::string& user : std::exchange(users[tie], {})) open.push_back(std::move(user));
      }
    }
  }
}

void KeepIfAny(const std::function<bool(const pb::Node&)>& preference,
               std::vector<NodePtr>* nodes) {
  std::vector<NodePtr> kept = *nodes;
  std::erase_if(kept, [&preference](const NodePtr& node) { return !preference(*node); });
  if (!kept.empty()) *nodes = std::move(kept);
}

void KeepNodesWithTasks(const Reader& store, const Group& group, const std::string& except_task,
                        std::vector<NodePtr>* nodes) {
  std::set<std::string> taken;
  for (const ServicePtr& member : group) {
    const ServicePtr stored = FindService(store, ServiceName(*member));
    if (!stored) continue;
    (void)store.FindTasks(By::Service(stored->id()), [&](const TaskPtr& task) {
      const bool counts = task->id != except_task && IsWanted(*task) && IsOnNode(*task);
      if (counts) taken.insert(task->node_id);
      return !counts;
    });
  }
  KeepIfAny([&taken](const pb::Node& node) { return taken.contains(node.id()); }, nodes);
}

std::vector<NodePtr> NodesForServices(const Reader& store, const Ties& ties, const Group& group) {
  auto nodes = store.Find<pb::Node>(By::All()).value();
  std::erase_if(nodes,
                [&](const NodePtr& node) { return StateOfNode(store, node->id()) != Copy::READY; });
  return GroupChoice(store, ties, group, std::move(nodes)).Choose();
}

std::vector<NodePtr> AvailableNodes(const Reader& store, const Task& task) {
  auto nodes = store.Find<pb::Node>(By::All()).value();
  const auto constraints = constraint::Parse(task.spec->placement().constraints());
  std::erase_if(nodes, [&](const NodePtr& node) {
    return StateOfNode(store, node->id()) != Copy::READY ||
           (constraints.ok() && !constraint::Match(*constraints, *node));
  });
  return nodes;
}

std::vector<std::string> NodesOfGroup(const Reader& store, const Ties& ties, const Task& task,
                                      const ServicePtr& service) {
  const auto found = ties.groups.find(ServiceName(*service));
  const Group group = found == ties.groups.end() ? Group{service} : *found->second;
  const auto is_uneven = [&ties](const VolumeMount& mount) {
    return ties.uneven.contains(mount.name);
  };
  const bool is_free =
      !HasSeveralServices(group) && std::ranges::none_of(MountsOf(service), is_uneven);
  if (is_free || model::Of(*service).IsPerNode()) return {};
  const std::vector<NodePtr> all = AvailableNodes(store, task);
  std::vector<NodePtr> nodes = GroupChoice(store, ties, group, all).Choose();
  if (HasSeveralServices(group)) KeepNodesWithTasks(store, group, task.id, &nodes);
  std::vector<std::string> out;
  for (const NodePtr& node : nodes) {
    if (nodes.size() < all.size()) out.push_back(node->id());
  }
  return out;
}

}  // namespace swarm::local_volumes
