// The plugin's units on every node. NodeImages owns everything, and the other units delegate to it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "images/archives.h"
#include "images/store.h"
#include "swarm/provides.h"
#include "swarm/worker_duty.h"

namespace swarm::image_sharing {

struct Attachment;
struct NodeContext;
class Exporter;
class OperatorService;
class TaskImages;

// Threading: [any] for the role, else [main].
class NodeImages final : public Provides<images::Images> {
 public:
  static Result<std::unique_ptr<NodeImages>> Create(InstanceContext& context);
  NodeImages(InstanceContext& context, images::StoreOptions options);
  ~NodeImages() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  std::shared_ptr<void> Acquire(
      images::ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<images::UnpackedImage>)> done) noexcept override;
  std::shared_ptr<void> Adopt(const images::ImageRequest& request,
                              const std::string& manifest) noexcept override;
  std::optional<std::vector<std::string>> VolumesOf(
      const std::string& task_id, const std::string& manifest) const noexcept override;
  void Release(std::string_view task_id) noexcept override;

  // Sets how the node reaches its cluster (see uplink.h). `done` runs when the earlier attachment
  // is no longer used.
  void Attach(Attachment attachment, Function<void()> done);
  // [any] Valid between Start and Stop.
  void SetEngine(const std::weak_ptr<images::Engine>& engine);
  // [any] These accessors are valid between Start and Stop.
  Exporter& exporter();
  TaskImages& tasks();
  images::Store& store();
  OperatorService& operators();
  const NodeContext& node_context() const;

 private:
  struct Parts;
  Status Open();

  InstanceContext& context_;
  images::StoreOptions options_;
  std::unique_ptr<Parts> parts_;  // set between Start and Stop
};

Result<NodeImages*> FindNodeImages(InstanceContext& context);

class NodeArchives final : public Provides<images::Archives> {
 public:
  static Result<std::unique_ptr<NodeArchives>> Create(InstanceContext& context);
  explicit NodeArchives(NodeImages& node) : node_(node) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  std::shared_ptr<void> Pin(swarmd::v1::PinImageRequest request,
                            Function<void(swarmd::v1::PinImageResponse)> done) noexcept override;
  void Find(images::ImageRequest request,
            Function<void(Result<images::KnownImage>)> done) noexcept override;
  std::shared_ptr<void> Export(images::ImageRequest request, std::string tag,
                               Function<void(std::string)> progress,
                               Function<void(Result<images::Archive>)> done) noexcept override;
  bool Has(const std::string& digest) const noexcept override;
  void SetEngine(const std::weak_ptr<images::Engine>& engine) noexcept override;

 private:
  NodeImages& node_;
};

// Connects NodeImages to the managers while the node is a worker.
class WorkerLink final : public Provides<WorkerDuty> {
 public:
  static Result<std::unique_ptr<WorkerLink>> Create(InstanceContext& context);
  explicit WorkerLink(NodeImages& node) : node_(node) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { EndDuty(std::move(done)); }
  void BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) noexcept override;
  void EndDuty(Function<void()> done) noexcept override;

 private:
  NodeImages& node_;
};

// Connects NodeImages to the node's own manager while the node is a manager.
class ManagerLink final : public Provides<void> {
 public:
  static Result<std::unique_ptr<ManagerLink>> Create(InstanceContext& context);
  ManagerLink(InstanceContext& context, NodeImages& node) : context_(context), node_(node) {}

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  InstanceContext& context_;
  NodeImages& node_;
};

}  // namespace swarm::image_sharing
