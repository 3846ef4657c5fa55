#include "node_session.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "swarmd/v1/images.calls.h"

namespace swarm::image_sharing {
namespace {

api::ImageReport InventoryOf(std::vector<images::ImageInfo> all, bool has_engine) {
  // If there are too many images, report the most important ones.
  std::ranges::sort(all, std::greater(), [](const images::ImageInfo& info) {
    return std::pair(info.tasks > 0 || info.loaded_here, info.last_used);
  });
  api::ImageReport report;
  auto* inventory = report.mutable_inventory();
  inventory->set_has_engine(has_engine);
  for (const images::ImageInfo& info : all) {
    if (inventory->images_size() < kMaxImages) *inventory->add_images() = ToImage(info);
  }
  return report;
}

}  // namespace

NodeSession::NodeSession(const NodeContext& context, images::Store& store, Uplink& uplink,
                         Copies& copies)
    : context_(context),
      store_(store),
      uplink_(uplink),
      copies_(copies),
      stream_(context.loop, context.logger, api::ImageCache::kSession,
              {.silence_timeout = kSessionTimeout,
               .on_open = [this] { OnOpen(); },
               .on_end = [this](const Status& why) { uplink_.Report(why); }},
              [this](const auto& order) { OnOrder(order); }) {}

void NodeSession::Restart() {
  const Attachment& place = uplink_.attachment();
  if (place.managers) return stream_.Attach(place.managers, context_.runtime.NewRandom());
  stream_.Attach(place.local);
}

void NodeSession::OnOpen() {
  has_received_keep_order_ = reporting_ = report_again_ = false;
  uplink_.Use(stream_.channel());
  OnImagesChanged();
}

void NodeSession::OnImagesChanged() {
  if (!stream_.channel()) return;
  report_again_ = std::exchange(reporting_, true);
  if (report_again_) return;
  stream_.Send(InventoryOf(store_.List(), !engine_.expired()), [this] {
    reporting_ = false;
    if (report_again_) OnImagesChanged();
  });
}

void NodeSession::SetEngine(std::weak_ptr<images::Engine> engine) {
  engine_ = std::move(engine);
  OnImagesChanged();
}

void NodeSession::OnOrder(const std::shared_ptr<const api::ImageOrder>& order) {
  uplink_.Report(Status::Ok());
  auto done = Replier(order->id());
  switch (order->order_case()) {
    case api::ImageOrder::kRead:
      return context_.disk->Post(
          [this, order, done = std::move(done)]() mutable { done(ReadChunk(order->read())); });
    case api::ImageOrder::kKeep:
      // A Keep order lists the images that a manager must keep for the cluster. Only the session's
      // first Keep order removes names that it does not list. Later removals come as Remove orders.
      if (!std::exchange(has_received_keep_order_, true)) copies_.RemoveWithdrawn(order->keep());
      return copies_.Keep(order->keep());
    case api::ImageOrder::kPull:
      return copies_.Pull(order->pull());
    case api::ImageOrder::kPrefetch: {
      const api::ImageOrder::Prefetch& next = order->prefetch();
      return store_.Prefetch(
          {next.task_id(), next.image(), next.registry_auth()},
          [done = std::move(done)](const Status& status) mutable {
            if (status.ok()) return done(Reply());
            const bool refused =
                status.code() == Code::kUnauthenticated || status.code() == Code::kPermissionDenied;
            done(Status(refused ? Code::kNotFound : status.code(), status.message()));
          });
    }
    case api::ImageOrder::kRemove:
      return RemoveFrom(0, order, {}, AfterEngine(order, std::move(done)));
    case api::ImageOrder::kPrune:
      return store_.Prune(order->prune().all(),
                          [done = AfterEngine(order, std::move(done))](
                              const Result<images::Removed>& removed) mutable {
                            if (!removed.ok()) return done(removed.status());
                            Reply reply;
                            AddRemoved(*removed, reply.mutable_removed());
                            done(std::move(reply));
                          });
    case api::ImageOrder::kAskEngine:
      return AskEngine(order->ask_engine(), std::move(done));
    case api::ImageOrder::ORDER_NOT_SET:
      return done(Status(Code::kUnimplemented, "this node's version does not support the request"));
  }
}

Function<void(Result<NodeSession::Reply>)> NodeSession::Replier(std::uint64_t order) {
  return Bind(context_.loop, stream_.lifetime(), [this, order](Result<Reply> result) {
    if (order == 0) return;
    api::ImageReport report;
    Reply* reply = report.mutable_reply();
    reply->set_code(static_cast<std::uint32_t>(result.status().code()));
    reply->set_error(result.status().message());
    if (result.ok()) *reply = *std::move(result);
    reply->set_order(order);
    stream_.Send(std::move(report));
  });
}

Function<void(Result<NodeSession::Reply>)> NodeSession::AfterEngine(
    std::shared_ptr<const api::ImageOrder> order, Function<void(Result<Reply>)> done) const {
  return [weak = engine_, order = std::move(order),
          done = std::move(done)](Result<Reply> result) mutable {
    const auto engine = weak.lock();
    if (!engine || !result.ok()) return done(std::move(result));
    engine->RemoveImages(*order, [reply = *std::move(result), done = std::move(done)](
                                     const Result<api::RemoveImagesResponse>& more) mutable {
      api::RemoveImagesResponse& removed = *reply.mutable_removed();
      if (more.ok()) {
        const std::uint64_t freed = removed.freed_bytes() + more->freed_bytes();
        removed.MergeFrom(*more);
        removed.set_freed_bytes(freed);
      } else {
        removed.add_warnings(more.status().message());
      }
      done(std::move(reply));
    });
  };
}

void NodeSession::AskEngine(const api::ListImagesRequest& request,
                            Function<void(Result<Reply>)> done) const {
  const auto engine = engine_.lock();
  if (!engine) return done(Reply());
  engine->Describe(request, [done = std::move(done)](Result<api::EngineReport> report) mutable {
    if (!report.ok()) return done(report.status());
    Reply reply;
    *reply.mutable_engine() = *std::move(report);
    done(std::move(reply));
  });
}

Result<NodeSession::Reply> NodeSession::ReadChunk(const api::ImageOrder::Read& read) const {
  // Check that the blob belongs to the image. The leader has checked access to the image, but does
  // not know the image's blobs.
  SWARM_ASSIGN_OR_RETURN(const auto blobs, store_.BlobsOf("image@" + read.image()));
  if (!std::ranges::contains(blobs, read.digest())) {
    return Status(Code::kNotFound, "blob " + read.digest() + " is not part of " + read.image());
  }
  Reply reply;
  SWARM_ASSIGN_OR_RETURN(*reply.mutable_data(),
                         store_.ReadBlob(read.digest(), read.offset(), kChunkBytes));
  return reply;
}

// Removes the images of the order from `index` on. Removal is forced even for leased images,
// because the leader has checked that no service needs the images.
void NodeSession::RemoveFrom(int index, std::shared_ptr<const api::ImageOrder> order, Reply reply,
                             Function<void(Result<Reply>)> done) {
  if (index == order->remove().images_size()) return done(std::move(reply));
  const std::string image = order->remove().images(index);
  store_.Remove(
      image, true,
      context_.OnLoop([this, index, order = std::move(order), reply = std::move(reply),
                       done = std::move(done)](const Result<images::Removed>& removed) mutable {
        if (removed.ok()) {
          AddRemoved(*removed, reply.mutable_removed());
        } else if (removed.status().code() != Code::kNotFound) {
          reply.mutable_removed()->add_warnings(removed.status().message());
        }
        RemoveFrom(index + 1, std::move(order), std::move(reply), std::move(done));
      }));
}

}  // namespace swarm::image_sharing
