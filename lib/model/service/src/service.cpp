#include "model/service.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "kit/caller.h"
#include "model/lenders.h"
#include "model/namespaces.h"

namespace swarm::model {

const std::string* StackLabelIn(const option::Labels& labels) {
  static constexpr option::Declaration kStack{.key = access::kStackLabel};
  return kStack.TextIn(labels);
}

const std::string& StackOf(const option::Labels& labels) {
  static constinit const std::string none;
  const std::string* stack = StackLabelIn(labels);
  return stack != nullptr ? *stack : none;
}

void SetStack(const std::string& stack, option::Labels* labels) {
  (*labels)[access::kStackLabel] = stack;
}

Workload Of(const Task& task) {
  return {
      task.service_annotations ? *task.service_annotations : pb::Annotations::default_instance(),
      task.spec ? *task.spec : pb::TaskSpec::default_instance(),
      task.extras && task.extras->has_job_iteration};
}

std::string ProjectPathValue(std::string_view node_id, std::string_view source) {
  return fmt::format("{}:{}", node_id, source);
}

std::optional<ProjectPath> ParseProjectPath(std::string_view value) {
  const std::size_t colon = value.find(":/");
  if (colon == std::string_view::npos) return std::nullopt;
  return ProjectPath{std::string(value.substr(0, colon)), CleanPath(value.substr(colon + 1))};
}

const std::string& Workload::deployed_stack() const {
  return StackOf(IsOneOff() ? pb::Annotations::default_instance() : *annotations_);
}

Restart Workload::restart() const {
  Restart out = RestartOf(*task_);
  out.may_complete = Value(option::kMayComplete);
  out.runs_once = out.when == Restart::When::kAlways && Value(option::kRunOnce);
  return out;
}

bool Workload::KeepsUnhealthyTask(bool is_last_attempt) const {
  const Restart policy = restart();
  return Value(option::kMayStartUnhealthy) &&
         (policy.never() || policy.runs_once || is_last_attempt);
}

std::optional<Mount> Workload::MountAt(std::string_view target) const {
  const std::vector<Mount> mounts = Mounts();
  const auto found = std::ranges::find(mounts, CleanPath(target), &Mount::target);
  return found != mounts.end() ? std::optional(*found) : std::nullopt;
}

bool Workload::HasMounts() const { return !container().mounts().empty(); }

bool Workload::HasMount(Mount::Kind kind) const {
  return std::ranges::contains(Mounts(), kind, &Mount::kind);
}

bool Workload::WritesData() const { return std::ranges::any_of(Mounts(), &Mount::WritesData); }

bool Workload::WritesSameDataAs(const Workload& other) const {
  for (const Mount& ours : Mounts()) {
    for (const Mount& theirs : other.Mounts()) {
      const std::string a = ours.DataKey();
      const std::string b = theirs.DataKey();
      if (!ours.writable() || !theirs.writable() || a.empty() || b.empty()) continue;
      if (IsWithin(a, b) || IsWithin(b, a)) return true;
    }
  }
  return false;
}

bool Workload::DataAllowsTwoTasks() const {
  return std::ranges::none_of(Mounts(), [this](const Mount& mount) {
    return mount.Is(Mount::Kind::kCluster) ||
           (mount.writable() && !mount.Is(Mount::Kind::kMemory) && !IsDisposable());
  });
}

std::chrono::milliseconds Workload::max_pause() const {
  using std::chrono::milliseconds;
  return std::max(std::chrono::ceil<milliseconds>(Value(option::kBackupMaxPause)), milliseconds(1));
}

bool Workload::IsPathOfProject(const Mount& mount, std::string_view node_id) const {
  const std::string place = ProjectPathValue(node_id, mount.spec().source());
  return std::ranges::any_of(annotations_->labels(), [&](const auto& label) {
    return option::kProjectPath.Covers(label.first) &&
           (node_id.empty() ? label.second.ends_with(place) : label.second == place);
  });
}

std::vector<ProjectPath> Workload::ProjectPaths() const {
  std::vector<ProjectPath> out;
  for (const auto& [member, value] : MembersOf(option::kProjectPath)) {
    if (auto place = ParseProjectPath(value)) out.push_back(*std::move(place));
  }
  return out;
}

const std::string* Workload::TextOf(const option::Declaration& wanted) const {
  if ((wanted.places & option::kService) != 0) {
    if (const std::string* text = wanted.TextIn(annotations_->labels())) return text;
  }
  return (wanted.places & option::kContainer) != 0 ? wanted.TextIn(container().labels()) : nullptr;
}

std::map<std::string, std::string> Workload::MembersOf(const option::Declaration& prefix) const {
  auto members = prefix.MembersIn(annotations_->labels());
  if ((prefix.places & option::kContainer) != 0)
    members.merge(prefix.MembersIn(container().labels()));
  return members;
}

std::string Feature::ComposeKey() const {
  const std::string_view key = option->derived.compose_key;
  return key == "{}" ? label.substr(option->key.size()) : std::string(key);
}

std::vector<Feature> Workload::Features() const {
  std::vector<Feature> out;
  for (const auto& [place, labels] : {std::pair(option::kService, &annotations_->labels()),
                                      std::pair(option::kContainer, &container().labels())}) {
    for (const auto& [label, value] : *labels) {
      if (!label.starts_with(option::kPrefix) || value.empty() || value == "false") continue;
      const option::Declaration* one = option::Find(label);
      // `:z` means nothing without SELinux, and where it is on, ignoring it opens nothing. So it
      // must not move a service away from the files that it mounts on a Docker Engine.
      if (one == &option::kContainerKey &&
          std::string_view(label).substr(one->key.size()).starts_with("selinux."))
        continue;
      if (one != nullptr && !one->executors.empty() && (one->places & place) != 0)
        out.push_back({one, label});
    }
  }
  std::ranges::sort(out, {}, &Feature::label);
  out.erase(std::ranges::unique(out).begin(), out.end());
  return out;
}

const std::string& KnownFeatures() {
  static const std::string keys = [] {
    std::string out;
    for (const option::Declaration* one : option::All()) {
      if (!one->executors.empty()) out.append(out.empty() ? "" : ",").append(one->key);
    }
    return out;
  }();
  return keys;
}

bool Service::IsPerNode() const {
  const pb::Placement& placement = task().placement();
  return IsGlobal() || placement.max_replicas() > 0 || !placement.preferences().empty();
}

bool Service::HasHostPort() const {
  return std::ranges::contains(spec_->endpoint().ports(), pb::PortConfig::HOST,
                               &pb::PortConfig::publish_mode);
}

bool Service::HasVisitors() const {
  return !spec_->endpoint().ports().empty() || !Value(option::kDomain).empty();
}

bool Service::HoldsSomethingAlone() const {
  const auto keys = MembersOf(option::kContainerKey);
  if (keys.contains("cdi_devices") || keys.contains("device_cgroup_rules")) return true;
  // The anonymous volumes of a lender are not among the mounts.
  const auto lenders = LendersOf(*this);
  if (!lenders.ok() || !std::ranges::all_of(*lenders, &Lender::read_only)) return true;
  return !DataAllowsTwoTasks() || HasHostPort() || !Value(option::kDevices).empty() ||
         !Value(option::kGpus).empty() || !AllowsOverlap(*this);
}

bool Service::MovesWithoutGap() const {
  return Has(option::kProjectNode) && spec_->replicated().replicas() == 1 && MayOverlap();
}

bool Service::HasSameOptionsForNodes(const Service& other) const {
  // A change of the containers' labels replaces the tasks anyway.
  const auto text = [](const option::Declaration* one, const Service& service) {
    const std::string* found = one->TextIn(service.annotations().labels());
    return found != nullptr ? std::string_view(*found) : "";
  };
  return std::ranges::all_of(option::All(), [&](const option::Declaration* one) {
    if (!one->replaces_tasks) return true;
    if (!one->IsPrefix()) return text(one, *this) == text(one, other);
    return one->MembersIn(annotations().labels()) == one->MembersIn(other.annotations().labels());
  });
}

}  // namespace swarm::model
