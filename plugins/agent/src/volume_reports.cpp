#include "volume_reports.h"

#include <chrono>
#include <utility>

#include "swarm/rpc_typed.h"
#include "swarmkit/v1/dispatcher.calls.h"

namespace swarm::agent {
namespace {

constexpr Duration kVolumeReportTimeout = std::chrono::seconds(30);

}  // namespace

void VolumeReports::Report(const std::string& volume_id) {
  pending_.insert(volume_id);
  Send();
}

void VolumeReports::Forget(const std::string& volume_id) {
  pending_.erase(volume_id);
  sent_.erase(volume_id);
}

void VolumeReports::Begin(std::shared_ptr<Channel> channel, std::string session_id) {
  generation_ += 1;
  channel_ = std::move(channel);
  session_id_ = std::move(session_id);
  Send();
}

void VolumeReports::End() {
  generation_ += 1;
  channel_.reset();
  retry_.reset();
  if (call_) std::exchange(call_, nullptr)->Cancel();
  pending_.merge(sent_);
  sent_.clear();
}

void VolumeReports::Send() {
  if (!channel_ || retry_ || call_ || pending_.empty()) return;
  sent_.swap(pending_);
  docker::swarmkit::v1::UpdateVolumeStatusRequest request;
  request.set_session_id(session_id_);
  for (const std::string& id : sent_) {
    auto* update = request.add_updates();
    update->set_id(id);
    update->set_unpublished(true);
  }
  CallOptions options;
  options.timeout = kVolumeReportTimeout;
  call_ = CallUnary(
      *channel_, pb::Dispatcher::kUpdateVolumeStatus, std::move(options), std::move(request),
      Bind(weak_loop_, weak_from_this(), [this, generation = generation_](const auto& reply) {
        if (generation_ == generation) OnReply(reply.status());
      }));
}

void VolumeReports::OnReply(const Status& status) {
  call_.reset();
  // A manager that does not implement the call has no cluster volumes either.
  if (status.ok() || status.code() == Code::kUnimplemented) {
    sent_.clear();
    return Send();
  }
  pending_.merge(sent_);
  sent_.clear();
  retry_ = loop_.After(retry_wait_, [this] {
    const auto fired = std::move(retry_);
    Send();
  });
}

}  // namespace swarm::agent
