// Logs of services and tasks, as a stream that lasts as long as the client listens.
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <map>

#include "answers.h"
#include "api.h"
#include "http/transport.h"
#include "objects.h"
#include "pump.h"
#include "swarm/times.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

constexpr char kStdout = 1;
constexpr char kStderr = 2;
constexpr char kSystemError = 3;

struct Look {
  bool timestamps = false;
  bool details = false;
  bool frames = true;
};

// "2026-01-02T15:04:05.000000000Z", always with nine digits.
std::string TimeText(const google::protobuf::Timestamp& time) {
  std::string text;
  if (!text::AppendTime(time.seconds(), 0, text)) return "";
  char nanos[16];
  std::snprintf(nanos, sizeof nanos, ".%09dZ", time.nanos());
  return text.substr(1, text.size() - 3) + nanos;
}

std::string Details(const pb::LogMessage& message) {
  std::map<std::string, std::string> all = {
      {"com.docker.swarm.node.id", message.context().node_id()},
      {"com.docker.swarm.service.id", message.context().service_id()},
      {"com.docker.swarm.task.id", message.context().task_id()}};
  for (const pb::LogAttr& attribute : message.attrs())
    all.emplace(attribute.key(), attribute.value());
  std::string out;
  for (const auto& [key, value] : all) {
    if (!out.empty()) out += ',';
    out += http::Escape(key) + "=" + http::Escape(value);
  }
  return out;
}

// With the header that tells clients where it belongs.
std::string FrameOf(char stream, const std::string& content) {
  const auto size = static_cast<std::uint32_t>(content.size());
  std::string out(1, stream);
  out.append(3, '\0');
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(size >> shift & 0xff);
  return out + content;
}

void AppendLine(const pb::LogMessage& message, const Look& look, std::string* out) {
  std::string line;
  if (look.timestamps) line += TimeText(message.timestamp()) + " ";
  if (look.details) line += Details(message) + " ";
  line += message.data();
  const bool error = message.stream() == pb::LOG_STREAM_STDERR;
  *out += look.frames ? FrameOf(error ? kStderr : kStdout, line) : line;
}

Status ReadOptions(const Request& request, pb::LogSubscriptionOptions* out) {
  if (request.Switch("stdout")) out->add_streams(pb::LOG_STREAM_STDOUT);
  if (request.Switch("stderr")) out->add_streams(pb::LOG_STREAM_STDERR);
  if (out->streams().empty()) {
    return {Code::kInvalidArgument, "Bad parameters: you must choose at least one stream"};
  }
  out->set_follow(request.Switch("follow"));
  SWARM_ASSIGN_OR_RETURN(const auto since, TimeOf(request, "since"));
  if (since) SetTimestamp(*since, out->mutable_since());
  const std::string_view tail = request.Query("tail");
  std::int64_t lines = 0;
  const auto [end, error] = std::from_chars(tail.data(), tail.data() + tail.size(), lines);
  // Other words mean all, as with Docker's server. A negative tail is one more than the lines.
  if (!tail.empty() && error == std::errc() && end == tail.data() + tail.size() && lines >= 0) {
    out->set_tail(-lines - 1);
  }
  return Status::Ok();
}

Status SendLogs(Api& api, const std::shared_ptr<Exchange>& exchange,
                pb::SubscribeLogsRequest subscribe, bool terminal) {
  const Request& request = exchange->request();
  SWARM_RETURN_IF_ERROR(ReadOptions(request, subscribe.mutable_options()));
  const Look look{request.Switch("timestamps"), request.Switch("details"), !terminal};
  const auto tell = [look](const pb::SubscribeLogsMessage& message) {
    std::string out;
    for (const auto& one : message.messages()) AppendLine(one, look, &out);
    return out;
  };
  const auto fail = [terminal](Exchange& client, const Status& why) {
    const std::string words = "Error grabbing logs: " + why.message() + "\n";
    client.Write(terminal ? words : FrameOf(kSystemError, words), [](bool) {});
    client.End();
  };
  return Stream<pb::SubscribeLogsMessage>(
      api.manager, "Logs/SubscribeLogs", std::move(subscribe), exchange,
      terminal ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream",
      {tell, fail});
}

Status ServiceLogs(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, Find<Services>(api.manager, name));
  pb::SubscribeLogsRequest subscribe;
  subscribe.mutable_selector()->add_service_ids(service.id());
  return SendLogs(api, exchange, std::move(subscribe), service.spec().task().container().tty());
}

Status TaskLogs(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, Find<Tasks>(api.manager, name));
  pb::SubscribeLogsRequest subscribe;
  subscribe.mutable_selector()->add_task_ids(task.id());
  return SendLogs(api, exchange, std::move(subscribe), task.spec().container().tty());
}

constexpr Route kOfLogs[] = {{"GET", "/services/", "/logs", nullptr, ServiceLogs},
                             {"GET", "/tasks/", "/logs", nullptr, TaskLogs}};

}  // namespace

const Routes kLogRoutes = kOfLogs;

}  // namespace swarm::dockerapi
