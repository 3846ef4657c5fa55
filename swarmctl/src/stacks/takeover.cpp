#include "stacks/takeover.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <string_view>
#include <utility>

#include "conditions/node_report.h"
#include "model/service.h"
#include "output/words.h"
#include "registry/pinning.h"
#include "stacks/cluster_state.h"
#include "stacks/mount_facts.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {
namespace {

using ComposeContainer = swarmd::v1::EngineReport::Container;

// The containers that one service has had on one node.
struct Predecessors {
  const std::string& hostname() const { return node->description().hostname(); }

  const pb::Node* node;
  std::vector<const ComposeContainer*> containers = {};
  std::vector<std::string> volumes = {};  // the names of the volumes that its tasks get
};

class TakeoverPlanner {
 public:
  TakeoverPlanner(const swarmd::v1::StackImageFacts& facts, const pb::ListNodesResponse& nodes,
                  bool is_new_stack, convert::Stack* stack)
      : facts_(facts), nodes_(nodes), may_choose_node_(is_new_stack), stack_(*stack) {}

  void Add(const std::string& key, convert::StackService& service) {
    std::vector<Predecessors> found = Find(key, service.spec);
    const auto has_data = [](const Predecessors& one) { return !one.volumes.empty(); };
    if (std::ranges::any_of(found, has_data)) std::erase_if(found, std::not_fn(has_data));
    const auto is_home = [&service](const Predecessors& one) {
      return one.hostname() == model::Of(service.spec).Value(option::kProjectNode);
    };
    const bool is_global = model::Of(service.spec).IsGlobal();
    if (!is_global && std::ranges::any_of(found, is_home))
      std::erase_if(found, std::not_fn(is_home));
    const std::string where = fmt::format("{}: services.{}: ", service.place, key);
    if (found.size() > 1 && has_data(found[0]) && !is_global) {
      return out_.errors.push_back(
          fmt::format("{}it has had anonymous volumes under Docker Compose on both {} and {}\n"
                      "hint: deploy on the node whose data you want to keep",
                      where, found[0].hostname(), found[1].hostname()));
    }
    for (const Predecessors& one : found) {
      if (has_data(one)) Check(where, service.spec, one);
      if (!is_global && (has_data(one) || found.size() == 1)) Place(one, &service.spec);
      Describe(one, is_home(one), service);
    }
  }

  Takeover Finish() && { return std::move(out_); }

 private:
  std::vector<Predecessors> Find(const std::string& key, const pb::ServiceSpec& spec) const {
    std::vector<Predecessors> out;
    for (const swarmd::v1::EngineReport& engine : facts_.engines()) {
      const auto node = std::ranges::find(nodes_.nodes(), engine.node_id(), &pb::Node::id);
      if (node == nodes_.nodes().end()) continue;
      Predecessors found{&*node};
      for (const ComposeContainer& container : engine.containers()) {
        // Compose, too, leaves the volumes of surplus replicas behind.
        if (container.service() != key ||
            (spec.has_replicated() &&
             container.number() > std::max<std::uint64_t>(spec.replicated().replicas(), 1)))
          continue;
        found.containers.push_back(&container);
        for (const auto& [target, name] : container.volumes()) {
          if (TakesVolumeAt(spec, target)) found.volumes.push_back(name);
        }
      }
      if (!found.containers.empty()) out.push_back(std::move(found));
    }
    return out;
  }

  static bool TakesVolumeAt(const pb::ServiceSpec& spec, const std::string& target) {
    const auto mount = model::Of(spec).MountAt(target);
    return !model::Of(spec).IsDisposable() && (!mount || mount->Is(model::Mount::Kind::kAnonymous));
  }

  // Refuses a deployment whose tasks would not get the volumes, or would be their second writers.
  void Check(const std::string& where, const pb::ServiceSpec& spec, const Predecessors& found) {
    const auto running = std::ranges::find(found.containers, true, &ComposeContainer::runs);
    if (running != found.containers.end()) {
      out_.errors.push_back(fmt::format(
          "{}an anonymous volume on node {} is in use by container {} of the Compose project {}\n"
          "hint: run `docker compose -p {} down` on {}, without -v, and deploy again; the stack "
          "then gets the volume",
          where, found.hostname(), (*running)->name(), stack_.name, stack_.name, found.hostname()));
    }
    const model::Service service = model::Of(spec);
    const std::string_view executor =
        service.Get(option::kExecutor)
            .value_or(conditions::DefaultExecutorOf(found.node->description()));
    std::string why;
    if (found.node->spec().availability() != pb::NodeSpec::ACTIVE) {
      why = "that node is not active";
    } else if (!MayRunOn(spec, *found.node)) {
      why = "its placement excludes that node";
    } else if (service.Get(option::kMachine).value_or(found.hostname()) != found.hostname()) {
      why = "its label swarm.machine names another node";
    } else if (!executor.empty() && executor != "docker") {
      why =
          fmt::format("the executor {} would run it, and only docker has these volumes", executor);
    }
    if (why.empty()) return;
    out_.errors.push_back(fmt::format(
        "{}it would start without its data, which Docker Compose has left in anonymous volumes on "
        "node {}, because {}\nhint: change that for the first deployment, or give up the data with "
        "`docker volume rm {}` on {}",
        where, found.hostname(), why, Join(found.volumes, " "), found.hostname()));
  }

  // Once a task has the volumes, the rules for data keep the service with them.
  void Place(const Predecessors& found, pb::ServiceSpec* spec) {
    const auto home = model::Of(*spec).Get(option::kProjectNode);
    const bool has_data = !found.volumes.empty();
    if (home && may_choose_node_ && (has_data || home->empty())) {
      for (auto& [key, service] : stack_.services) {
        if (!model::Of(service.spec).Has(option::kProjectNode)) continue;
        option::kProjectNode.Set(service.spec.mutable_annotations()->mutable_labels(),
                                 found.hostname());
      }
      may_choose_node_ = !has_data;
    } else if (has_data && home != found.hostname() && nodes_.nodes_size() > 1) {
      option::kMachine.Set(spec->mutable_annotations()->mutable_labels(), found.hostname());
    }
  }

  void Describe(const Predecessors& found, bool is_home, convert::StackService& service) {
    const std::string subject = "service " + service.spec.annotations().name();
    for (const ComposeContainer* container : found.containers) {
      std::vector<std::string> kept;
      for (const auto& [target, name] : container->volumes()) {
        if (TakesVolumeAt(service.spec, target)) {
          kept.push_back("the volume at " + target);
          ++out_.volumes[{service.spec.annotations().name(), target}];
        } else if (!model::Of(service.spec).IsDisposable()) {
          out_.warnings.push_back(fmt::format(
              "{} now has another mount at {}, so the files of container {} stay behind in the "
              "volume {} on node {}",
              subject, target, container->name(), name, found.hostname()));
        }
      }
      std::ranges::sort(kept);
      const bool has_same_tag =
          !container->image_id().empty() &&
          TaggedName(container->image()) == TaggedName(service.spec.task().container().image());
      service.has_compose_image |= has_same_tag && (is_home || nodes_.nodes_size() == 1);
      if (kept.empty()) continue;
      out_.notes.push_back(fmt::format("{} takes over {} from container {} on node {}", subject,
                                       Join(kept, ", "), container->name(), found.hostname()));
    }
  }

  const swarmd::v1::StackImageFacts& facts_;
  const pb::ListNodesResponse& nodes_;
  bool may_choose_node_;
  convert::Stack& stack_;
  Takeover out_;
};

// Returns the service's anonymous volumes that may have files, by their targets.
std::map<std::string, std::vector<const LocalVolume*>> FilledSlotVolumes(
    const ListLocalVolumesResponse& listed, const std::string& service_id) {
  std::map<std::string, std::vector<const LocalVolume*>> out;
  for (const LocalVolume& copy : listed.volumes()) {
    const NodeVolume& volume = copy.volume();
    const bool is_empty =
        copy.state() == LocalVolume::MISSING ||
        (volume.probe().state() == swarmd::v1::FolderProbe::FOLDER && !volume.probe().has_files());
    if (volume.slot().service_id() == service_id && !is_empty)
      out[volume.slot().target()].push_back(&copy);
  }
  return out;
}

}  // namespace

bool HasComposeContainers(const swarmd::v1::StackImageFacts& facts) {
  return std::ranges::any_of(facts.engines(),
                             [](const auto& engine) { return !engine.containers().empty(); });
}

Takeover PlanTakeover(const swarmd::v1::StackImageFacts& facts, const pb::ListNodesResponse& nodes,
                      const pb::ListServicesResponse& stored, convert::Stack* stack) {
  TakeoverPlanner planner(facts, nodes, stored.services().empty(), stack);
  for (auto& [key, service] : stack->services) {
    if (!std::ranges::contains(stored.services(), service.spec.annotations().name(),
                               &NameOf<pb::Service>))
      planner.Add(key, service);
  }
  Takeover out = std::move(planner).Finish();
  for (const std::string& hostname : facts.unanswered()) {
    out.warnings.push_back(fmt::format(
        "the Docker Engine of node {} has not said which images and Compose projects it has",
        hostname));
  }
  return out;
}

void DropWarningsOfTakenVolumes(const Takeover& takeover,
                                const swarmd::v1::ListLocalVolumesResponse& listed,
                                std::vector<swarmd::v1::VolumeNotice>* notices) {
  using swarmd::v1::VolumeNotice;
  std::map<std::string, VolumeNotice> by_removed_service;
  for (const VolumeNotice& notice : *notices) {
    if (notice.kind() == VolumeNotice::CHANGED_MOUNT && !notice.service_id().empty())
      by_removed_service.try_emplace(notice.service_id(), notice);
  }
  for (auto& [id, warning] : by_removed_service) {
    auto left = FilledSlotVolumes(listed, id);
    const auto is_taken = [&takeover, &service = warning.service()](const auto& at_target) {
      const auto taken = takeover.volumes.find({service, at_target.first});
      // With more volumes than Compose had, some replica does leave its files behind.
      return taken != takeover.volumes.end() && std::ssize(at_target.second) <= taken->second;
    };
    if (std::erase_if(left, is_taken) == 0) continue;
    // A notice does not name its volume, so the remaining warnings are written anew.
    std::erase_if(*notices, [&removed = id](const VolumeNotice& notice) {
      return notice.kind() == VolumeNotice::CHANGED_MOUNT && notice.service_id() == removed;
    });
    for (const auto& [target, copies] : left) {
      for (const LocalVolume* copy : copies) {
        warning.set_text(
            fmt::format("it does not get the files of {} in volume {} on node {}, which is "
                        "retained for seven days: see `swarmctl volume copy --help`",
                        target, copy->volume().name(), HostOfCopy(*copy)));
        notices->push_back(warning);
      }
    }
  }
}

}  // namespace swarm::ctl
