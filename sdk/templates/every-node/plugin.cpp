// A feature that runs on every node: each node tells the leader whether it needs a reboot.
#include <kit/every_node.h>
#include <kit/node_streams.h>
#include <kit/reconciler.h>
#include <kit/records.h>
#include <kit/served_methods.h>
#include <swarm/files.h>
#include <swarm/times.h>

#include "example/reboots.calls.h"

namespace example {
namespace {

using namespace swarm;

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr SettingDescriptor kSettings[] = {
    {"file", SettingType::kString, "/run/reboot-required",
     "The machine needs a reboot while this file exists."},
    {"interval", SettingType::kDuration, "1m", "Time between two checks.", kSecond,
     30 * kSecond * 24 * 3600}};

constexpr kit::Records<PendingReboot> kReboots({.kind = "example.reboot",
                                                .prefix = "example.reboot.",
                                                .max_count = 10'000});

// Runs on every node.
class Reporter {
 public:
  explicit Reporter(kit::NodeContext& context) : context_(context) { context.Attach(stream_); }

 private:
  void Report() {
    InstanceContext& host = context_.host();
    RebootReport report;
    report.set_needed(host.runtime().files().Exists(host.settings().GetString("file")));
    stream_.Send(report);
    timer_ = context_.loop()->After(host.settings().GetDuration("interval"), [this] { Report(); });
  }

  kit::NodeContext& context_;
  kit::ManagerStream<RebootReport, RebootQuestion> stream_{
      context_.loop(),
      context_.host().logger(),
      example::Reboots::kReportReboots,
      {},
      [this](const auto& /*question*/) { Report(); }};
  std::unique_ptr<Timer> timer_;
};

// Runs on the leader. It keeps the reports in the store, where the next leader finds them.
class Collector final : public ComponentLogic {
 public:
  Collector(ComponentContext& context, Router& router)
      : context_(context), methods_(context, router) {}

  void Begin(const ViewPtr& view) override {
    reconciler_.EnqueueAll(kReboots.Keys(*view));
    methods_.Add(example::Reboots::kReportReboots, nodes_.Handler());
    methods_.Add(example::Reboots::kListReboots, this, &Collector::List);
    methods_.Add(example::Reboots::kCheckReboots, this, &Collector::Check);
  }
  void OnCommit(const Commit& commit) override {
    for (const Event& event : commit.events) {
      if (event.table == Table::kNode && event.change == Change::kRemove)
        reconciler_.Enqueue(event.As<pb::Node>()->id());
    }
  }

 private:
  void Ask(const std::string& node_id) { nodes_.Send(node_id, RebootQuestion()); }

  void OnReport(const std::string& node_id, const RebootReport& report) {
    needs_reboot_[node_id] = report.needed();
    reconciler_.Enqueue(node_id);
  }

  // Writes only if the record has to change. A node that has not reported keeps its record.
  void Reconcile(const std::string& node_id, kit::Reconciler::Done done) {
    const ViewPtr view = context_.Read();
    const auto node = view->Get<pb::Node>(node_id);
    const bool is_stored = kReboots.Has(*view, node_id);
    if (!node) needs_reboot_.erase(node_id);
    const bool is_needed = node && needs_reboot_.try_emplace(node_id, is_stored).first->second;
    if (is_needed == is_stored) return done(Status::Ok());
    if (!is_needed) {
      return context_.Update([node_id](Transaction& tx) { return kReboots.Remove(tx, node_id); },
                             std::move(done));
    }
    PendingReboot reboot;
    reboot.set_hostname(node->description().hostname());
    SetTimestamp(context_.Now(), reboot.mutable_since());
    context_.Update(
        [node_id, reboot](Transaction& tx) { return kReboots.Put(tx, node_id, reboot); },
        std::move(done));
  }

  void List(const CallContext& /*call*/, const ListRebootsRequest& /*request*/, UnaryReply reply) {
    ListRebootsResponse response;
    for (const auto& record : kReboots.List(*context_.Read()))
      *response.add_reboots() = record.value;
    reply(Payload::Of(std::move(response)));
  }

  void Check(const CallContext& /*call*/, const CheckRebootsRequest& /*request*/,
             UnaryReply reply) {
    CheckRebootsResponse response;
    for (const std::string& node_id : nodes_.Connected()) {
      Ask(node_id);
      response.set_asked(response.asked() + 1);
    }
    reply(Payload::Of(std::move(response)));
  }

  ComponentContext& context_;
  std::map<std::string, bool> needs_reboot_;  // by the node's ID
  kit::Reconciler reconciler_{
      context_, {.name = "reboots"}, std::bind_front(&Collector::Reconcile, this)};
  kit::NodeStreams<RebootReport, RebootQuestion> nodes_{
      context_, std::bind_front(&Collector::Ask, this),
      std::bind_front(&Collector::OnReport, this)};
  kit::ServedMethods methods_;
};

Result<std::unique_ptr<Instance>> CreateCollector(InstanceContext& host) {
  return MakeComponent(host, {"reboots", {Table::kNode}}, [&host](ComponentContext& context) {
    return std::make_unique<Collector>(context, host.router());
  });
}

void FindPendingReboots(const View& view, WallTime /*now*/, std::vector<Problem>* out) {
  for (const auto& record : kReboots.List(view)) {
    out->push_back({.key = ProblemKey("node", record.key, "pending-reboot"),
                    .subject = "Node",
                    .name = record.value.hostname(),
                    .summary = "needs a reboot",
                    .recovery = "no longer needs a reboot",
                    .since = ToWallTime(record.value.since())});
  }
}

Result<std::unique_ptr<Instance>> CreateCheck(InstanceContext& /*host*/) {
  return DeclareProblems(&FindPendingReboots, kReboots.Unreadable());
}

constexpr UnitDescriptor kUnits[] = {
    kit::OnWorkers<Reporter>(),
    kit::OnManagers<Reporter>(),
    {"component/1", Scope::kLeader, "store/1", "", &CreateCollector},
    {ProblemCheck::kRole, Scope::kNode, "", "", &CreateCheck}};

}  // namespace
}  // namespace example

SWARM_PLUGIN(every_node_template) = {SWARM_PLUGIN_HEADER,
                                     "every-node-template",
                                     "0.1.0",
                                     "Finds the nodes that need a reboot",
                                     swarm::Maturity::kAlpha,
                                     example::kSettings,
                                     std::size(example::kSettings),
                                     example::kUnits,
                                     std::size(example::kUnits)};
