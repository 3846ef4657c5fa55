#include "transfer.h"

#include <chrono>

namespace swarm::local_volumes {
namespace {

constexpr Duration kReportInterval = std::chrono::milliseconds(200);
// A stalled pipe must not keep the volume's tasks waiting for ever.
constexpr Duration kIdleTimeout = std::chrono::minutes(10);
// A request to a node may have at most 256 KiB including framing, but a response may carry 256 KiB
// of data alone, so it may need splitting.
constexpr std::size_t kMaxRequestData = std::size_t{255} * 1024;

}  // namespace

Async<Status> Transfer::Run() {
  // The first of the three to end decides the outcome.
  const Future<Status> ended;
  AsyncSlot watchdog(scope_), target(scope_), source(scope_);
  watchdog.Run(WatchProgress(), ended.Callback());
  if (ends_.target) target.Run(ReadTarget(), ended.Callback());
  source.Run(ends_.source ? ReadSource() : ReadClient(), ended.Callback());
  co_return co_await ended;
}

Async<Status> Transfer::WatchProgress() {
  while (true) {
    const auto before = progress_.copied_bytes();
    (void)co_await Pause(scope_, kIdleTimeout);
    if (!complete_ && progress_.copied_bytes() == before)
      co_return {Code::kAborted, "no data was transferred for ten minutes"};
  }
}

Async<Status> Transfer::ReadSource() {
  while (true) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto response, co_await ReadNext(ends_.source));
    if (!response) break;
    if (response->end_of_output()) source_checksum_ = response->volume().checksum();
    if (!response->data().empty()) co_await Forward(response->data(), false);
  }
  if (!source_checksum_) co_return {Code::kDataLoss, "the node's archive is incomplete"};
  if (ends_.target) co_await Forward("", true);
  co_return Status::Ok();
}

Async<Status> Transfer::ReadClient() {
  while (true) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto request,
                              co_await ReadNext<api::ImportLocalVolumeRequest>(*ends_.client));
    if (!request) co_return {Code::kCancelled, "the client did not send the whole archive"};
    co_await Forward(request->data(), request->end_of_input());
  }
}

Async<Status> Transfer::ReadTarget() {
  std::optional<std::uint32_t> checksum;
  while (true) {
    const auto response = co_await ReadNext(ends_.target);
    target_is_full_ = response.status().code() == Code::kResourceExhausted;
    SWARM_CO_RETURN_IF_ERROR(response.status());
    if (!*response) break;
    if ((*response)->end_of_output()) checksum = (*response)->volume().checksum();
  }
  if (complete_ && checksum && (!ends_.source || source_checksum_ == checksum))
    co_return Status::Ok();
  co_return {Code::kDataLoss, "the archive that arrived differs from the one that was sent"};
}

Future<bool> Transfer::Forward(const std::string& data, bool last) {
  progress_.set_copied_bytes(progress_.copied_bytes() + data.size());
  complete_ = last;
  Future<bool> wants_more;
  // Bind makes a fast transfer give way to the loop's other callbacks.
  auto on_sent = context_.Bind([last, resume = wants_more.Callback()](bool sent) {
    if (sent && !last) resume(true);
  });
  if (!ends_.target) {
    api::VolumeTransfer part = progress_;
    part.set_data(data);
    ends_.client->Send(Payload::Of(std::move(part)), std::move(on_sent));
    return wants_more;
  }
  if (ends_.source && (!report_ || report_->ready()) && context_.SteadyNow() >= next_report_) {
    next_report_ = context_.SteadyNow() + kReportInterval;
    report_.emplace(SendNext(*ends_.client, progress_));
  }
  const auto request = [&data](std::size_t from, bool ends) {
    api::TaskStreamRequest out;
    out.set_data(data.substr(from, kMaxRequestData));
    out.set_end_of_input(ends);
    return out;
  };
  std::size_t at = 0;
  for (; data.size() - at > kMaxRequestData; at += kMaxRequestData)
    ends_.target.Send(request(at, false));
  ends_.target.Send(request(at, last), std::move(on_sent));
  return wants_more;
}

}  // namespace swarm::local_volumes
