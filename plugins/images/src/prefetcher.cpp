#include "prefetcher.h"

#include <cstdint>
#include <set>
#include <utility>

#include "constraint/constraint.h"
#include "constraint/platforms.h"
#include "pin_rules.h"
#include "service/image_renewal.h"

namespace swarm::image_sharing {
namespace {

bool MayNeedAnotherImage(const pb::ServiceSpec& before, const pb::Service& now) {
  const std::string& image = now.spec().task().container().image();
  if (image == before.task().container().image() && !services::RenewsImage(before, now.spec()))
    return false;
  // A prefetch pulls, which would move a tag that the service is to take from the cluster.
  return !PinnedDigest(image).empty() || PullsTag(model::Of(now), now);
}

}  // namespace

std::shared_ptr<const pb::Service> ServiceToPrefetch(const Task& task, const Reader& store) {
  auto service = store.Get<pb::Service>(task.service_id);
  const auto node = store.Get<pb::Node>(task.node_id);
  if (!service || !node || task.status.state != pb::RUNNING ||
      node->spec().availability() != pb::NodeSpec::ACTIVE) {
    return nullptr;
  }
  // The new constraints may be meant to keep the image and its login away from this node.
  const pb::Placement& placement = service->spec().task().placement();
  if (placement.platforms_size() > 0 && !constraint::HasPlatform(placement, *node)) return nullptr;
  const auto constraints = constraint::Parse(placement.constraints());
  return constraints.ok() && constraint::Match(*constraints, *node) ? service : nullptr;
}

void Prefetcher::OnService(const Event& event) {
  if (event.change != Change::kUpdate) return;
  const auto& service = *event.As<pb::Service>();
  const pb::ServiceSpec& spec = service.spec();
  const pb::ServiceSpec& before = event.OldAs<pb::Service>()->spec();
  if (!MayNeedAnotherImage(before, service) || (!spec.has_replicated() && !spec.has_global())) {
    return;
  }
  Forget(service.id());
  std::uint64_t running = 0;
  std::set<std::string> nodes;
  (void)context_.Read()->FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    if (task->desired_state != pb::RUNNING || task->status.state != pb::RUNNING) return true;
    ++running;
    if (directory_.HasReported(task->node_id) && nodes.insert(task->node_id).second)
      waiting_.push_back({service.id(), task->id});
    return true;
  });
  const std::uint64_t parallelism = spec.has_update() ? spec.update().parallelism() : 1;
  // All tasks are updated at once, so prefetching gains nothing.
  if (parallelism == 0 || running <= parallelism) return Forget(service.id());
  SendOrders();
}

void Prefetcher::Forget(const std::string& service_id) {
  std::erase_if(waiting_, [&](const Waiting& next) { return next.service_id == service_id; });
}

void Prefetcher::SendOrders() {
  const ViewPtr view = context_.Read();
  while (under_way_ < kMaxConcurrent && !waiting_.empty()) {
    const TaskPtr task = view->GetTask(waiting_.front().task_id);
    waiting_.pop_front();
    const auto service = task ? ServiceToPrefetch(*task, *view) : nullptr;
    if (!service || task->desired_state != pb::RUNNING) continue;
    const pb::ContainerSpec& container = service->spec().task().container();
    api::ImageOrder order;
    order.mutable_prefetch()->set_task_id(task->id);
    order.mutable_prefetch()->set_image(container.image());
    order.mutable_prefetch()->set_registry_auth(container.pull_options().registry_auth());
    ++under_way_;
    const auto done = [this, service](Code code) {
      --under_way_;
      // Give up only if the service is unchanged: the image or the login may have been corrected.
      const auto now = context_.Read()->Get<pb::Service>(service->id());
      if (code == Code::kNotFound && now &&
          now->spec_version().index() == service->spec_version().index())
        Forget(service->id());
      SendOrders();
    };
    directory_.Send(task->node_id, std::move(order),
                    [later = context_.Bind(done)](const auto& answer) mutable {
                      later(answer.status().code());
                    });
  }
}

}  // namespace swarm::image_sharing
