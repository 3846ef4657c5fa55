#include "units.h"

#include <utility>
#include <vector>

#include "base/plugin_changes.h"
#include "methods.h"
#include "record_service.h"
#include "recording_filter.h"
#include "swarm/bind.h"
#include "swarm/provides.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/audit.calls.h"

namespace swarm::audit {
namespace {

AuditLog::Options LogOptionsOf(const InstanceContext& context,
                               std::function<void()> on_changes = nullptr) {
  const std::string& folder = context.settings().GetString("folder");
  return {folder.empty() ? context.node().state_dir + "/audit" : folder,
          static_cast<std::uint64_t>(context.settings().GetInteger("max_size")),
          context.node().hostname, std::move(on_changes)};
}

class NodeUnit final : public Provides<Recorder> {
 public:
  explicit NodeUnit(InstanceContext& context)
      : context_(context),
        copy_loop_(context.runtime().NewLoop("audit-copies", LoopKind::kBlocking)),
        log_(std::make_shared<AuditLog>(
            context.runtime(), context.logger(), FindMetrics(context),
            LogOptionsOf(context, Bind(copy_loop_, std::weak_ptr(copy_loop_),
                                       [this] { replicator_->AnswerWaiting(); })))),
        // Merging the largest answers takes too long for a shared loop.
        loop_(context.runtime().NewLoop("audit-service", LoopKind::kBlocking)) {}
  ~NodeUnit() override {
    Stop([] {});
  }

  void Start(Function<void(Status)> done) noexcept override { done(Register()); }
  void Stop(Function<void()> done) noexcept override {
    registrations_.clear();
    loop_->Stop();
    copy_loop_->Stop();
    log_->Stop();
    service_.reset();
    replicator_.reset();
    done();
  }

  void Record(api::AuditRecord record) noexcept override {
    if (record.user_kind().empty()) SetUser(std::string(record.user()), &record);
    if (record.from() == "@") record.clear_from();
    log_->Add(std::move(record));
  }
  void RecordChange(AutomaticChange change) noexcept override { log_->Add(std::move(change)); }

  void BeginManaging(const NodeInfo& node, Store& store, Consensus& consensus) {
    manager_->Set(&store, &consensus);
    const AuditLog::Options own = LogOptionsOf(context_);
    const RecordCopies::Options options{own.folder, node.cluster_id, node.node_id,
                                        own.max_bytes / 4 * 3};
    copy_loop_->Post([this, options] { replicator_->Begin(options); });
  }
  void EndManaging() {
    manager_->Set(nullptr, nullptr);
    copy_loop_->Post([this] { replicator_->End(); });
  }

 private:
  Status Register() {
    service_ =
        std::make_shared<RecordService>(loop_, context_.network(), *log_, *manager_, *replicator_);
    const auto copy = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
      replicator_->Serve(*request, std::move(reply));
    };
    SWARM_ASSIGN_OR_RETURN(registrations_.emplace_back(),
                           RegisterMethod(context_.router(), api::AuditPeers::kCopyRecords,
                                          Bind(copy_loop_, std::weak_ptr(replicator_), copy)));
    SWARM_ASSIGN_OR_RETURN(
        auto filter, AddCallFilter(context_.router(), MakeRecordingFilter(log_, manager_, loop_)));
    registrations_.push_back(std::move(filter));
    SWARM_RETURN_IF_ERROR(Serve(api::Audit::kListRecords.path, true));
    return Serve(api::AuditPeers::kReadRecords.path, false);
  }

  Status Serve(std::string_view method, bool ask_others) {
    auto list = Bind(
        loop_, std::weak_ptr(service_),
        [service = service_.get(), ask_others](
            const CallContextPtr&, const std::shared_ptr<const api::ListRecordsRequest>& request,
            UnaryReply reply) { service->List(*request, ask_others, std::move(reply)); });
    SWARM_ASSIGN_OR_RETURN(
        auto registration,
        context_.router().Register(method, MakeUnaryHandler<api::ListRecordsRequest>(list)));
    registrations_.push_back(std::move(registration));
    return Status::Ok();
  }

  InstanceContext& context_;
  const std::shared_ptr<Loop> copy_loop_;
  // Pending calls keep these two objects alive after the unit is destroyed.
  const std::shared_ptr<AuditLog> log_;
  const std::shared_ptr<ManagerLink> manager_ = std::make_shared<ManagerLink>();
  const std::shared_ptr<Loop> loop_;
  std::shared_ptr<Replicator> replicator_ =
      std::make_shared<Replicator>(context_, copy_loop_, *manager_);
  std::shared_ptr<RecordService> service_;
  std::vector<std::unique_ptr<Registration>> registrations_;
};

class PluginChangesUnit final : public Provides<base::PluginChanges> {
 public:
  explicit PluginChangesUnit(Recorder& recorder) : recorder_(recorder) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  void Record(std::string_view plugin, const std::vector<Event>& events) noexcept override {
    for (const Event& event : events) {
      if (auto record = RecordOf(plugin, event)) recorder_.Record(*std::move(record));
    }
  }

 private:
  Recorder& recorder_;
};

class ManagerUnit final : public Provides<void> {
 public:
  ManagerUnit(NodeUnit& unit, const InstanceContext& context, Store& store, Consensus& consensus)
      : unit_(unit), context_(context), store_(store), consensus_(consensus) {}

  void Start(Function<void(Status)> done) noexcept override {
    unit_.BeginManaging(context_.node(), store_, consensus_);
    done(Status::Ok());
  }
  void Stop(Function<void()> done) noexcept override {
    unit_.EndManaging();
    done();
  }

 private:
  NodeUnit& unit_;
  const InstanceContext& context_;
  Store& store_;
  Consensus& consensus_;
};

}  // namespace

Result<std::unique_ptr<Instance>> CreateNodeUnit(InstanceContext& context) {
  return std::unique_ptr<Instance>(std::make_unique<NodeUnit>(context));
}

Result<std::unique_ptr<Instance>> CreatePluginChanges(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Recorder * recorder, context.Require<Recorder>());
  return std::unique_ptr<Instance>(std::make_unique<PluginChangesUnit>(*recorder));
}

Result<std::unique_ptr<Instance>> CreateManagerUnit(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  SWARM_ASSIGN_OR_RETURN(Consensus * consensus, context.Require<Consensus>());
  for (void* provider : context.FindAll(Recorder::kRole)) {
    if (auto* node = dynamic_cast<NodeUnit*>(static_cast<Recorder*>(provider))) {
      return std::unique_ptr<Instance>(
          std::make_unique<ManagerUnit>(*node, context, *store, *consensus));
    }
  }
  return Status(Code::kFailedPrecondition, "the plugin audit is not running on this node");
}

}  // namespace swarm::audit
