// The routes for the logs of services and tasks.
#include <charconv>
#include <cstdio>
#include <map>

#include "http/transport.h"
#include "swarm/routes.h"
#include "swarm/streams.h"
#include "swarm/times.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

constexpr char kStdout = 1;
constexpr char kStderr = 2;
constexpr char kSystemError = 3;

struct LogFormat {
  bool timestamps = false;
  bool details = false;
  bool frames = true;
};

// Returns a text like "2026-01-02T15:04:05.000000000Z", always with nine digits.
std::string LogTimeText(const google::protobuf::Timestamp& time) {
  std::string text;
  if (!text::AppendTime(time.seconds(), 0, text)) return "";
  char nanos[16];
  std::snprintf(nanos, sizeof nanos, ".%09dZ", time.nanos());
  return text.substr(1, text.size() - 3) + nanos;
}

std::string LogDetails(const pb::LogMessage& message) {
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

// Adds the header that tells clients which stream the content belongs to.
std::string LogFrame(char stream, const std::string& content) {
  const auto size = static_cast<std::uint32_t>(content.size());
  std::string out(1, stream);
  out.append(3, '\0');
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(size >> shift & 0xff);
  return out + content;
}

void AppendLogLine(const pb::LogMessage& message, const LogFormat& format, std::string* out) {
  std::string line;
  if (format.timestamps) line += LogTimeText(message.timestamp()) + " ";
  if (format.details) line += LogDetails(message) + " ";
  line += message.data();
  const bool error = message.stream() == pb::LOG_STREAM_STDERR;
  *out += format.frames ? LogFrame(error ? kStderr : kStdout, line) : line;
}

Status ReadLogOptions(const Request& request, pb::LogSubscriptionOptions* out) {
  if (QueryFlag(request, "stdout")) out->add_streams(pb::LOG_STREAM_STDOUT);
  if (QueryFlag(request, "stderr")) out->add_streams(pb::LOG_STREAM_STDERR);
  if (out->streams().empty()) {
    return {Code::kInvalidArgument, "Bad parameters: you must choose at least one stream"};
  }
  out->set_follow(QueryFlag(request, "follow"));
  SWARM_ASSIGN_OR_RETURN(const auto since, QueryTime(request, "since"));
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

Async<Status> WriteLogs(ClientStream& source, Exchange& client, LogFormat format) {
  for (;;) {
    const auto reply = co_await ReadReply<pb::SubscribeLogsMessage>(source);
    if (reply.ok() && !*reply) co_return Status::Ok();
    std::string piece;
    if (reply.ok()) {
      for (const pb::LogMessage& line : (*reply)->messages()) AppendLogLine(line, format, &piece);
    } else {
      piece = "Error grabbing logs: " + reply.status().message() + "\n";
      if (format.frames) piece = LogFrame(kSystemError, piece);
    }
    if (piece.empty()) continue;
    const bool written = co_await WritePiece(client, std::move(piece));
    if (!written || !reply.ok()) co_return Status::Ok();
  }
}

AsyncResponse StreamLogs(Api& api, const Call& call, pb::SubscribeLogsRequest& subscribe,
                         bool terminal) {
  const Request& request = call.request;
  SWARM_CO_RETURN_IF_ERROR(ReadLogOptions(request, subscribe.mutable_options()));
  SWARM_CO_ASSIGN_OR_RETURN(const auto source,
                            api.manager.Open("Logs/SubscribeLogs", Payload::Of(subscribe)));
  const LogFormat format{QueryFlag(request, "timestamps"), QueryFlag(request, "details"),
                         !terminal};
  const std::string type =
      terminal ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream";
  Async<Status> writer = WriteLogs(*source, *call.exchange, format);
  co_return co_await StreamResponse(api, call, type, std::move(writer));
}

AsyncResponse ServiceLogs(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto service, co_await Find<Services>(api.manager, call.object));
  pb::SubscribeLogsRequest subscribe;
  subscribe.mutable_selector()->add_service_ids(service->id());
  co_return co_await StreamLogs(api, call, subscribe, service->spec().task().container().tty());
}

AsyncResponse TaskLogs(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto task, co_await Find<Tasks>(api.manager, call.object));
  pb::SubscribeLogsRequest subscribe;
  subscribe.mutable_selector()->add_task_ids(task->id());
  co_return co_await StreamLogs(api, call, subscribe, task->spec().container().tty());
}

}  // namespace

Routes LogRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/services/{}/logs", ServiceLogs},
                                      {"GET", "/tasks/{}/logs", TaskLogs}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
