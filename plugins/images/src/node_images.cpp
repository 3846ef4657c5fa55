#include "node_images.h"

#include "copies.h"
#include "exporter.h"
#include "lease_collector.h"
#include "node_session.h"
#include "operator_service.h"
#include "options.h"
#include "registry/node_settings.h"
#include "swarm/gateway.h"
#include "swarmd/v1/images.calls.h"
#include "task_images.h"

namespace swarm::image_sharing {

Result<NodeImages*> FindNodeImages(InstanceContext& context) {
  for (void* provider : context.FindAll(images::Images::kRole)) {
    auto* own = dynamic_cast<NodeImages*>(static_cast<images::Images*>(provider));
    if (own != nullptr) return own;
  }
  return Status(Code::kFailedPrecondition, "the plugin's unit for images/1 is missing");
}

struct NodeImages::Parts {
  // The parts that use the image store, and so must be destroyed before it.
  struct Users {
    Users(Parts& parts, InstanceContext& host)
        : copies(parts.context, *parts.store, host.settings().GetBool("copy_pulled")),
          session(parts.context, *parts.store, parts.uplink, copies),
          leases(parts.context, *parts.store, parts.uplink),
          exporter(parts.context, *parts.store, parts.uplink),
          tasks(parts.context, *parts.store, parts.uplink,
                host.settings().GetString("pull") == "always"),
          operators(parts.context, *parts.store, parts.uplink),
          handlers(host.router()) {}

    Copies copies;
    NodeSession session;
    LeaseCollector leases;
    Exporter exporter;
    TaskImages tasks;
    OperatorService operators;
    Handlers handlers;
  };

  explicit Parts(InstanceContext& host) : context(host.runtime(), host.logger()), uplink(context) {}
  ~Parts() {
    context.loop->Stop();
    context.disk->Stop();
  }

  NodeContext context;
  Uplink uplink;
  std::unique_ptr<images::Store> store;
  std::unique_ptr<Users> users;
  // Used only on the loop. Null until `users` is complete.
  NodeSession* session = nullptr;
};

Result<std::unique_ptr<NodeImages>> NodeImages::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(auto options, ReadOptions(context.settings(), context.node().state_dir));
  options.registries = context.Find<registry::NodeSettings>();
  return std::make_unique<NodeImages>(context, std::move(options));
}

NodeImages::NodeImages(InstanceContext& context, images::StoreOptions options)
    : context_(context), options_(std::move(options)) {}

NodeImages::~NodeImages() = default;

void NodeImages::Start(Function<void(Status)> done) noexcept { done(Open()); }

Status NodeImages::Open() {
  auto parts = std::make_unique<Parts>(context_);
  Parts* raw = parts.get();
  options_.peers = &parts->uplink;
  options_.on_change = parts->context.OnLoop([raw] {
    if (raw->session != nullptr) raw->session->OnImagesChanged();
  });
  options_.log = [logger = context_.logger()](const std::string& text) { logger.Info(text); };
  SWARM_ASSIGN_OR_RETURN(parts->store,
                         images::Store::Open(context_.runtime(), std::move(options_)));
  parts->users = std::make_unique<Parts::Users>(*parts, context_);
  parts->context.loop->Post([raw] {
    raw->session = &raw->users->session;
    raw->users->leases.Schedule();
  });
  SWARM_RETURN_IF_ERROR(parts->users->operators.Register(parts->users->handlers));
  // Register a handler and drop it at once: an RPC service that has had a handler answers
  // Unavailable instead of Unimplemented. A new leader whose unit has not started yet is then not
  // mistaken for a leader without this plugin.
  SWARM_RETURN_IF_ERROR(
      Handlers(context_.router()).Add(api::ImageCache::kSession, [](const ServerStreamPtr&) {}));
  parts_ = std::move(parts);
  return Status::Ok();
}

void NodeImages::Stop(Function<void()> done) noexcept {
  parts_.reset();
  done();
}

std::shared_ptr<void> NodeImages::Acquire(
    images::ImageRequest request, Function<void(std::string)> progress,
    Function<void(Result<images::UnpackedImage>)> done) noexcept {
  return tasks().Acquire(std::move(request), std::move(progress), std::move(done));
}

std::shared_ptr<void> NodeImages::Adopt(const images::ImageRequest& request,
                                        const std::string& manifest) noexcept {
  return tasks().Adopt(request, manifest);
}

std::optional<std::vector<std::string>> NodeImages::VolumesOf(
    const std::string& task_id, const std::string& manifest) const noexcept {
  return parts_->store->VolumesOf(task_id, manifest);
}

void NodeImages::Release(std::string_view task_id) noexcept { parts_->store->Release(task_id); }

Exporter& NodeImages::exporter() { return parts_->users->exporter; }
TaskImages& NodeImages::tasks() { return parts_->users->tasks; }
images::Store& NodeImages::store() { return *parts_->store; }
OperatorService& NodeImages::operators() { return parts_->users->operators; }
const NodeContext& NodeImages::node_context() const { return parts_->context; }

void NodeImages::Attach(Attachment attachment, Function<void()> done) {
  if (!parts_) return done();
  parts_->context.loop->Post(
      [parts = parts_.get(), attachment = std::move(attachment), done = std::move(done)]() mutable {
        if (attachment.managers) parts->users->copies.DropAll();
        parts->uplink.Attach(std::move(attachment));
        parts->session->Restart();
        done();
      });
}

void NodeImages::SetEngine(const std::weak_ptr<images::Engine>& engine) {
  parts_->context.loop->Post([parts = parts_.get(), engine] { parts->session->SetEngine(engine); });
}

Result<std::unique_ptr<NodeArchives>> NodeArchives::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(NodeImages * node, FindNodeImages(context));
  return std::make_unique<NodeArchives>(*node);
}

std::shared_ptr<void> NodeArchives::Pin(api::PinImageRequest request,
                                        Function<void(api::PinImageResponse)> done) noexcept {
  return node_.tasks().Pin(std::move(request), std::move(done));
}

void NodeArchives::Find(images::ImageRequest request,
                        Function<void(Result<images::KnownImage>)> done) noexcept {
  node_.exporter().Find(std::move(request), std::move(done));
}

std::shared_ptr<void> NodeArchives::Export(images::ImageRequest request, std::string tag,
                                           Function<void(std::string)> progress,
                                           Function<void(Result<images::Archive>)> done) noexcept {
  return node_.exporter().Export(std::move(request), std::move(tag), std::move(progress),
                                 std::move(done));
}

bool NodeArchives::Has(const std::string& digest) const noexcept {
  return node_.store().Find("image@" + digest).ok();
}

void NodeArchives::SetEngine(const std::weak_ptr<images::Engine>& engine) noexcept {
  node_.SetEngine(engine);
}

Result<std::unique_ptr<WorkerLink>> WorkerLink::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(NodeImages * node, FindNodeImages(context));
  return std::make_unique<WorkerLink>(*node);
}

void WorkerLink::BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) noexcept {
  node_.Attach({node.node_id, std::move(managers), nullptr}, [] {});
}

void WorkerLink::EndDuty(Function<void()> done) noexcept { node_.Attach({}, std::move(done)); }

Result<std::unique_ptr<ManagerLink>> ManagerLink::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(NodeImages * node, FindNodeImages(context));
  return std::make_unique<ManagerLink>(context, *node);
}

void ManagerLink::Start(Function<void(Status)> done) noexcept {
  Gateway* gateway = FindGateway(context_);
  node_.Attach({context_.node().node_id, nullptr, gateway ? gateway->OpenChannel() : nullptr},
               [done = std::move(done)]() mutable { done(Status::Ok()); });
}

void ManagerLink::Stop(Function<void()> done) noexcept { node_.Attach({}, std::move(done)); }

}  // namespace swarm::image_sharing
