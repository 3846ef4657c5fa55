#include "node_session.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace swarm::image_sharing {
namespace {

constexpr Duration kUnsupportedBackoff = std::chrono::seconds(20);

api::ImageReport InventoryOf(std::vector<images::ImageInfo> all) {
  // If there are too many, the leader hears of those that matter most.
  std::ranges::sort(all, std::greater(), [](const images::ImageInfo& info) {
    return std::pair(info.tasks > 0 || info.loaded_here, info.last_used);
  });
  api::ImageReport report;
  auto* inventory = report.mutable_inventory();
  for (const images::ImageInfo& info : all) {
    if (inventory->images_size() < kMaxImages) *inventory->add_images() = ToImage(info);
  }
  return report;
}

}  // namespace

void NodeSession::Close() {
  ++generation_;
  stream_.reset();
  timer_.reset();
  established_ = had_keep_ = reporting_ = report_again_ = false;
}

void NodeSession::Restart() {
  Close();
  if (!uplink_.attached()) return;
  Channel* channel = uplink_.channel();
  if (channel == nullptr) return Fail({Code::kUnavailable, "no manager is known"});
  stream_ = channel->Open(kSessionMethod, {});
  OnImagesChanged();
  ReadNext();
}

void NodeSession::Fail(const Status& why) {
  context_.logger.Debug("the session for images has ended", {{"error", why.message()}});
  Close();
  uplink_.Report(why);
  const Duration delay = why.code() == Code::kUnimplemented ? kUnsupportedBackoff : backoff_.Next();
  timer_ = context_.loop->After(random_->Between(delay / 2, delay), [this] { Restart(); });
}

void NodeSession::Verify() {
  if (!stream_) return;
  uplink_.Call<api::CheckLeasesResponse>(kCheckLeasesMethod, api::CheckLeasesRequest(),
                                         std::chrono::seconds(1),
                                         [this, generation = generation_](const auto& answer) {
                                           if (!answer.ok() && generation == generation_)
                                             Fail(answer.status());
                                         });
}

void NodeSession::OnImagesChanged() {
  if (!stream_) return;
  report_again_ = std::exchange(reporting_, true);
  if (report_again_) return;
  stream_->Send(Payload::Of(InventoryOf(store_.List())),
                context_.OnLoop([this, generation = generation_](bool) {
                  if (generation != generation_) return;
                  reporting_ = false;
                  if (report_again_) OnImagesChanged();
                }));
}

void NodeSession::ReadNext() {
  timer_ = context_.loop->After(
      kSessionTimeout, [this] { Fail({Code::kDeadlineExceeded, "the leader is silent"}); });
  stream_->Read(context_.OnLoop(
      [this, generation = generation_](const Result<std::optional<Payload>>& message) {
        if (generation == generation_) OnMessage(message);
      }));
}

void NodeSession::OnMessage(const Result<std::optional<Payload>>& message) {
  if (!message.ok()) return Fail(message.status());
  if (!*message) return Fail({Code::kUnavailable, "the leader has ended it"});
  const auto order = (*message)->As<api::ImageOrder>();
  if (!order.ok()) return Fail(order.status());
  if (!std::exchange(established_, true)) {
    backoff_.Reset();
    uplink_.Report(Status::Ok());
  }
  OnOrder(*order);
  ReadNext();
}

void NodeSession::OnOrder(const std::shared_ptr<const api::ImageOrder>& order) {
  auto done = Replier(order->id());
  switch (order->order_case()) {
    case api::ImageOrder::kRead:
      return context_.disk->Post(
          [this, order, done = std::move(done)]() mutable { done(ReadChunk(order->read())); });
    case api::ImageOrder::kKeep:
      // Later removals come with orders of their own.
      if (!std::exchange(had_keep_, true)) copies_.RemoveWithdrawn(order->keep());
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
      return RemoveFrom(0, order, {}, std::move(done));
    case api::ImageOrder::kPrune:
      return store_.Prune(order->prune().all(),
                          [done = std::move(done)](const Result<images::Removed>& removed) mutable {
                            if (!removed.ok()) return done(removed.status());
                            Reply reply;
                            AddRemoved(*removed, reply.mutable_removed());
                            done(std::move(reply));
                          });
    case api::ImageOrder::ORDER_NOT_SET:
      return done(Status(Code::kUnimplemented, "this node's version does not know the order"));
  }
}

Function<void(Result<NodeSession::Reply>)> NodeSession::Replier(std::uint64_t order) {
  return context_.OnLoop([this, order, generation = generation_](Result<Reply> result) {
    if (order == 0 || generation != generation_) return;
    api::ImageReport report;
    Reply* reply = report.mutable_reply();
    reply->set_code(static_cast<std::uint32_t>(result.status().code()));
    reply->set_error(result.status().message());
    if (result.ok()) *reply = *std::move(result);
    reply->set_order(order);
    stream_->Send(Payload::Of(std::move(report)), [](bool) {});
  });
}

Result<NodeSession::Reply> NodeSession::ReadChunk(const api::ImageOrder::Read& read) const {
  // The leader has checked the right to the image, and knows nothing of its blobs.
  SWARM_ASSIGN_OR_RETURN(const auto blobs, store_.BlobsOf("image@" + read.image()));
  if (std::ranges::find(blobs, read.digest()) == blobs.end()) {
    return Status(Code::kNotFound, "blob " + read.digest() + " is no part of " + read.image());
  }
  Reply reply;
  SWARM_ASSIGN_OR_RETURN(*reply.mutable_data(),
                         store_.ReadBlob(read.digest(), read.offset(), kChunkBytes));
  return reply;
}

// The leader has seen to it that no service needs them, so a lease does not stand in the way.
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
