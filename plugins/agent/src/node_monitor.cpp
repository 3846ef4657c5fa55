#include "node_monitor.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>

#include "base/status_text.h"
#include "conditions/faults.h"
#include "swarm/bind.h"
#include "swarm/task_networks.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::agent {
namespace {

constexpr Duration kMonitorInterval = std::chrono::seconds(2);

DiskThreshold ReadDiskThreshold(const Settings& settings, const std::string& level) {
  return {static_cast<std::uint64_t>(settings.GetInteger(level + "_disk_percent")),
          static_cast<std::uint64_t>(settings.GetInteger(level + "_disk_space"))};
}

std::vector<std::string> WatchedFolders(InstanceContext& context, const AgentParameters& agent) {
  // A simulated machine has no /proc, and must not depend on the real machine's disks.
  if (!context.runtime().files().Exists("/proc/self")) return {};
  std::vector<std::string> out = context.settings().GetStringList("disk_folders");
  if (!out.empty() || agent.state_dir.empty()) return out;
  // Watch the large folders too, because the operator may have mounted other disks there.
  const std::filesystem::path state = std::filesystem::path(agent.state_dir).parent_path();
  out = {state.string(), (state / "images").string()};
  for (const auto& [name, executor] : agent.executors) out.push_back(state / ("executor-" + name));
  return out;
}

}  // namespace

NodeMonitor::NodeMonitor(InstanceContext& context, const AgentParameters& agent,
                         std::weak_ptr<Loop> loop)
    : context_(context),
      loop_(std::move(loop)),
      plugin_conditions_(dynamic_cast<NodeConditions*>(context.Find<conditions::Registry>())),
      networks_(agent.networks),
      low_(ReadDiskThreshold(context.settings(), "low")),
      full_(ReadDiskThreshold(context.settings(), "full")),
      folders_(WatchedFolders(context, agent)) {}

NodeMonitor::~NodeMonitor() {
  if (sampler_) sampler_->Stop();
}

void NodeMonitor::Start(std::shared_ptr<const TaskWriter> writer,
                        Function<MemoryByService()> memory, Function<void()> changed) {
  memory_ = std::move(memory);
  writer_ = std::move(writer);
  changed_ = std::move(changed);
  if (!folders_.empty()) {
    sampler_ = context_.runtime().NewLoop("agent-disks", LoopKind::kBlocking);
    sampler_->Post([this] {
      for (const std::string& folder : context_.settings().GetStringList("disk_folders")) {
        if (SampleDisk(folder)) continue;
        context_.logger().Warn("A folder of disk_folders is not watched until it exists on a disk",
                               {{"folder", folder}});
      }
    });
  }
  OnTick();
}

void NodeMonitor::Stop() {
  timer_.reset();
  writer_.reset();
  gauges_.clear();
}

void NodeMonitor::OnTick() {
  timer_ = loop_.lock()->After(kMonitorInterval, [this] { OnTick(); });
  if (!sampler_ || std::exchange(sampling_, true)) return Publish();
  auto sampled = Bind(loop_, weak_from_this(),
                      [this](std::vector<DiskSample> disks) { OnSamples(std::move(disks)); });
  sampler_->Post([this, sampled = std::move(sampled)]() mutable {
    std::vector<DiskSample> disks;
    for (const std::string& folder : folders_) {
      if (auto disk = SampleDisk(folder)) disks.push_back(*std::move(disk));
    }
    sampled(std::move(disks));
  });
}

void NodeMonitor::OnSamples(std::vector<DiskSample> disks) {
  sampling_ = false;
  if (!timer_) return;
  // Sort by whole percentages, so that several folders on one disk keep their order.
  std::ranges::stable_sort(disks, {},
                           [](const DiskSample& d) { return d.free / (d.size / 100 + 1); });
  disks_ = std::move(disks);
  Publish();
}

void NodeMonitor::Publish() {
  conditions::Messages found = JudgeDisks(disks_, low_, full_, own_conditions_);
  if (std::string why = writer_->Stall(); !why.empty()) {
    found.emplace(conditions::kDiskStalled, std::move(why));
  }
  AddLowMemory(&found);
  for (auto& [name, message] : found) {
    // Keep a condition's first message, because each change of the node's description makes the
    // agent open a new session with its manager.
    const auto held = own_conditions_.extract(name);
    message = held ? held.mapped() : base::StatusText(message, conditions::kLongestMessage);
    if (!held)
      context_.logger().Notice("A node fault was detected",
                               {{"condition", name}, {"reason", message}});
  }
  for (const auto& [name, message] : std::exchange(own_conditions_, found)) {
    context_.logger().Info("A node fault has cleared", {{"condition", name}});
  }
  if (plugin_conditions_ != nullptr) found.merge(plugin_conditions_->Read());
  published_ = std::move(found);
  conditions::Faults own = OwnFaults();
  conditions::Messages of_networks = NetworkFaults();
  const bool changed = own != own_faults_ || of_networks != network_faults_;
  own_faults_ = std::move(own);
  network_faults_ = std::move(of_networks);
  SetGauges();
  if (!changed) return;
  if (plugin_conditions_ != nullptr) plugin_conditions_->SetOwnFaults(own_faults_);
  changed_();
}

void NodeMonitor::AddLowMemory(conditions::Messages* found) {
  FileSystem& files = context_.runtime().files();
  const std::string name(conditions::kLowMemory);
  std::string why =
      JudgeMemory(TightestMemory(files, SampleMachine(files)), own_conditions_.contains(name));
  if (why.empty()) return largest_service_.clear();
  const std::string former = largest_service_;
  largest_service_ = LargestService(memory_(), former);
  if (!largest_service_.empty())
    why += ". The service " + largest_service_ + " uses the most memory";
  if (largest_service_ != former)
    own_conditions_.erase(name);  // so that the new message replaces the first
  found->emplace(name, std::move(why));
}

conditions::Faults NodeMonitor::OwnFaults() const {
  constexpr std::size_t kMaxLoggedFaults = 8;
  conditions::Faults out;
  for (const LoggedFault& fault : context_.logger().Faults()) {
    if (out.size() == kMaxLoggedFaults) break;
    out[{conditions::FaultKind::kLogged, fault.module}] =
        base::StatusText(fault.text, conditions::kLongestMessage);
  }
  for (const auto& [name, message] : published_)
    out[{conditions::FaultKind::kCondition, name}] = message;
  return out;
}

conditions::Messages NodeMonitor::NetworkFaults() const {
  pb::NodeDescription description;
  if (networks_ != nullptr) networks_->Describe(&description);
  return conditions::UrgentNetworkFacts(description);
}

void NodeMonitor::SetGauges() {
  Metrics& metrics = FindMetrics(context_);
  if (!metrics.shown()) return;
  // A gauge is exported only while a pointer to it exists, so keep the old pointers until the end.
  const auto previous = std::exchange(gauges_, {});
  const auto set = [&](MetricName name, std::uint64_t value) {
    gauges_.emplace_back(metrics.GetGauge(std::move(name)))->Set(static_cast<double>(value));
  };
  for (const std::string_view name : conditions::kNames) {
    // Only the leader can detect a cloned node, that is, two machines with one node ID.
    if (name == conditions::kCloned) continue;
    set({"swarm_node_condition",
         "1 if this node has the fault",
         {{"condition", std::string(name)}}},
        published_.count(name));
  }
  if (disks_.empty()) return;
  const DiskSample& disk = disks_.front();
  set({"swarm_disk_size_bytes", "Size of this node's fullest disk"}, disk.size);
  set({"swarm_disk_free_bytes", "Free space of this node's fullest disk"}, disk.free);
  if (disk.inodes == 0) return;
  set({"swarm_disk_free_inodes", "Free inodes of this node's fullest disk"}, disk.free_inodes);
}

void NodeMonitor::Describe(pb::NodeDescription* description) const {
  conditions::Clear(conditions::FaultKind::kCondition, description);
  conditions::Clear(conditions::FaultKind::kLogged, description);
  for (const auto& [fault, message] : own_faults_) conditions::Set(fault, message, description);
}

void NodeMonitor::Report(::swarmd::v1::UsageReport* report) const {
  report->mutable_conditions()->insert(published_.begin(), published_.end());
  if (disks_.empty()) return;
  const DiskSample& disk = disks_.front();
  ::swarmd::v1::DiskSpace* out = report->mutable_disk();
  out->set_path(base::StatusText(disk.path));
  out->set_size_bytes(disk.size);
  out->set_free_bytes(disk.free);
  out->set_inodes(disk.inodes);
  out->set_free_inodes(disk.free_inodes);
}

}  // namespace swarm::agent
