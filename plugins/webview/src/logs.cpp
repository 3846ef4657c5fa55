#include "logs.h"

#include <utility>

#include "base/json.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace swarm::webview {
namespace {

namespace pb = ::docker::swarmkit::v1;
using Json = nlohmann::json;

constexpr std::int64_t kLinesBefore = 100;

std::string ServerEvent(const char* name, const Json& data) {
  return "event: " + std::string(name) + "\ndata: " + base::WriteJson(data) + "\n\n";
}

class LogPump : public std::enable_shared_from_this<LogPump> {
 public:
  LogPump(std::shared_ptr<ClientStream> source, std::shared_ptr<http::Exchange> exchange)
      : source_(std::move(source)), exchange_(std::move(exchange)) {}

  void Begin() {
    exchange_->OnGone([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->source_->Cancel();
    });
    exchange_->Begin({200, "", "text/event-stream", {{"Cache-Control", "no-store"}}});
    Next();
  }

 private:
  // A client that reads slowly has the tasks' output read slowly, so no memory fills up.
  void Next() {
    source_->Read([self = shared_from_this()](Result<std::optional<Payload>> read) {
      if (!read.ok() || !*read) return self->End(read.status());
      const auto message = (*read)->As<pb::SubscribeLogsMessage>();
      if (!message.ok()) return self->End(message.status());
      self->exchange_->Write(ServerEvent("lines", Lines(**message)), [self](bool sent) {
        if (sent) self->Next();
      });
    });
  }

  static Json Lines(const pb::SubscribeLogsMessage& message) {
    Json lines = Json::array();
    for (const pb::LogMessage& line : message.messages()) {
      lines.push_back({{"task", line.context().task_id()},
                       {"at", line.timestamp().seconds()},
                       {"error", line.stream() == pb::LOG_STREAM_STDERR},
                       {"text", line.data()}});
    }
    return lines;
  }

  void End(const Status& why) {
    exchange_->Write(ServerEvent("end", why.ok() ? "" : why.message()), [](bool) {});
    exchange_->End();
  }

  const std::shared_ptr<ClientStream> source_;
  const std::shared_ptr<http::Exchange> exchange_;
};

}  // namespace

void FollowLogs(Channel& channel, const std::string& service_id,
                const std::shared_ptr<http::Exchange>& exchange) {
  pb::SubscribeLogsRequest request;
  request.mutable_selector()->add_service_ids(service_id);
  request.mutable_options()->set_follow(true);
  // One more, since -1 stands for no lines.
  request.mutable_options()->set_tail(-kLinesBefore - 1);
  auto stream = channel.Open("/docker.swarmkit.v1.Logs/SubscribeLogs", {});
  stream->Send(Payload::Of(std::move(request)), [](bool) {});
  stream->CloseSend();
  std::make_shared<LogPump>(std::move(stream), exchange)->Begin();
}

}  // namespace swarm::webview
