#include "transfer.h"

#include <chrono>
#include <utility>

namespace swarm::local_volumes {
namespace {

constexpr Duration kReportInterval = std::chrono::milliseconds(200);
// A stalled pipe must not keep the volume's tasks waiting for ever.
constexpr Duration kIdleTimeout = std::chrono::minutes(10);
// A request to a node may have at most 256 KiB including framing, but a response may carry 256 KiB
// of data alone, so it may need splitting.
constexpr std::size_t kMaxRequestData = std::size_t{255} * 1024;

}  // namespace

Transfer::Transfer(ComponentContext& context, Ends ends, api::VolumeTransfer& progress,
                   Function<void(Status)> done)
    : context_(context), ends_(std::move(ends)), progress_(progress), done_(std::move(done)) {}

void Transfer::Start() {
  WatchProgress();
  if (ends_.target) ReadTarget();
  ReadSource();
}

void Transfer::WatchProgress() {
  idle_timer_ =
      context_.loop().After(kIdleTimeout, OnLoop([this, before = progress_.copied_bytes()] {
                              if (complete_ || progress_.copied_bytes() != before)
                                return WatchProgress();
                              End({Code::kAborted, "no data was transferred for ten minutes"});
                            }));
}

void Transfer::ReadSource() {
  if (ends_.source) {
    return ends_.source->Read(OnLoop([this](const StreamRead& read) { OnSourceRead(read); }));
  }
  ends_.client->Read(OnLoop([this](const std::optional<Payload>& read) { OnClientRead(read); }));
}

void Transfer::OnSourceRead(const StreamRead& read) {
  const auto response = ResponseIn(read);
  if (!response.ok()) return End(response.status());
  if (!*response) {
    if (!source_checksum_) return End({Code::kDataLoss, "the node's archive is incomplete"});
    return ends_.target ? Forward("", true) : End(Status::Ok());
  }
  if ((*response)->end_of_output()) source_checksum_ = (*response)->volume().checksum();
  if ((*response)->data().empty()) return ReadSource();
  Forward((*response)->data(), false);
}

void Transfer::OnClientRead(const std::optional<Payload>& read) {
  if (!read) return End({Code::kCancelled, "the client did not send the whole archive"});
  const auto request = read->As<api::ImportLocalVolumeRequest>();
  if (!request.ok()) return End(request.status());
  Forward((*request)->data(), (*request)->end_of_input());
}

void Transfer::Forward(const std::string& data, bool last) {
  progress_.set_copied_bytes(progress_.copied_bytes() + data.size());
  complete_ = last;
  // A failed send needs no handling here: the target's error or the client's cancellation ends the
  // transfer.
  auto go_on = OnLoop([this](bool sent) {
    if (sent && !complete_) ReadSource();
  });
  if (!ends_.target) {
    api::VolumeTransfer part = progress_;
    part.set_data(data);
    return ends_.client->Send(Payload::Of(std::move(part)), std::move(go_on));
  }
  if (ends_.source && !reporting_ && context_.SteadyNow() >= next_report_) {
    reporting_ = true;
    next_report_ = context_.SteadyNow() + kReportInterval;
    ends_.client->Send(Payload::Of(progress_), OnLoop([this](bool) { reporting_ = false; }));
  }
  const auto request = [&data](std::size_t from, bool ends) {
    api::TaskStreamRequest out;
    out.set_data(data.substr(from, kMaxRequestData));
    out.set_end_of_input(ends);
    return Payload::Of(std::move(out));
  };
  std::size_t at = 0;
  for (; data.size() - at > kMaxRequestData; at += kMaxRequestData) {
    ends_.target->Send(request(at, false), [](bool) {});
  }
  ends_.target->Send(request(at, last), std::move(go_on));
}

void Transfer::ReadTarget() {
  ends_.target->Read(OnLoop([this](const StreamRead& read) {
    const auto response = ResponseIn(read);
    target_is_full_ = response.status().code() == Code::kResourceExhausted;
    if (!response.ok()) return End(response.status());
    if (*response) {
      if ((*response)->end_of_output()) target_checksum_ = (*response)->volume().checksum();
      return ReadTarget();
    }
    const bool same = !ends_.source || source_checksum_ == target_checksum_;
    if (complete_ && target_checksum_ && same) return End(Status::Ok());
    End({Code::kDataLoss, "the archive that arrived differs from the one that was sent"});
  }));
}

void Transfer::End(const Status& status) {
  if (done_) std::exchange(done_, nullptr)(status);
}

}  // namespace swarm::local_volumes
