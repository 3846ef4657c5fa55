// The routes for the logs of services and tasks.
#include "swarm/logs.h"

#include <charconv>
#include <chrono>
#include <map>

#include "base/time_text.h"
#include "kit/http.h"
#include "swarm/routes.h"
#include "swarm/streams.h"
#include "swarm/times.h"
#include "swarmkit/v1/logbroker.calls.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kLogEndInterval = std::chrono::seconds(1);

struct LogFormat {
  bool timestamps = false;
  bool details = false;
  bool frames = true;
  std::optional<WallTime> until = {};
};

struct LogProgress {
  bool waiting = false;  // true while waiting for the next message, not for the client
  std::uint64_t messages = 0;
  bool over = false;  // the subscription has been cancelled because nothing more can come
};

// Returns a text like "2026-01-02T15:04:05.000000000Z", always with nine digits.
std::string LogTimeText(const google::protobuf::Timestamp& time) {
  return base::TimeText(time.seconds(), time.nanos(), base::Fraction::kNineDigits);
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

void AppendLogLine(const pb::LogMessage& message, const LogFormat& format, std::string* out) {
  if (format.until && ToWallTime(message.timestamp()) > *format.until) return;
  std::string line;
  if (format.timestamps) line += LogTimeText(message.timestamp()) + " ";
  if (format.details) line += LogDetails(message) + " ";
  line += message.data();
  const bool error = message.stream() == pb::LOG_STREAM_STDERR;
  *out += format.frames ? OutputFrame(error ? OutputStream::kStderr : OutputStream::kStdout, line)
                        : line;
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
  // Non-numeric values mean all lines, as in Docker. SwarmKit encodes the last N lines as -N-1.
  if (!tail.empty() && error == std::errc() && end == tail.data() + tail.size() && lines >= 0) {
    out->set_tail(-lines - 1);
  }
  return Status::Ok();
}

template <class Lines>
Async<Status> WriteLogs(std::shared_ptr<ClientStream> call, Exchange& client, LogFormat format,
                        LogProgress& progress) {
  const TypedStream<pb::SubscribeLogsRequest, Lines> source(std::move(call));
  for (;;) {
    progress.waiting = true;
    const auto reply = co_await ReadNext(source);
    progress.waiting = false;
    ++progress.messages;
    if (reply.ok() ? !*reply : progress.over) co_return Status::Ok();
    std::string piece;
    if (reply.ok()) {
      for (const pb::LogMessage& line : (*reply)->messages()) AppendLogLine(line, format, &piece);
    } else {
      piece = "Error grabbing logs: " + reply.status().message() + "\n";
      if (format.frames) piece = OutputFrame(OutputStream::kSystemError, piece);
    }
    if (piece.empty()) continue;
    const bool written = co_await WritePiece(client, std::move(piece));
    if (!written || !reply.ok()) co_return Status::Ok();
  }
}

Async<bool> TaskHasEnded(Api& api, const std::string& id, bool own) {
  if (own) {
    const std::optional<TaskContainer> container = FindOwnTask(api, id);
    co_return !container || container->task->status().state() > pb::RUNNING;
  }
  const auto task = co_await Find<Tasks>(api.manager, id);
  co_return task.ok() ? (*task)->status().state() > pb::RUNNING
                      : task.status().code() == Code::kNotFound;
}

Result<std::shared_ptr<ClientStream>> OpenLogs(Api& api, const pb::SubscribeLogsRequest& subscribe,
                                               bool own) {
  if (!own) {
    SWARM_ASSIGN_OR_RETURN(const auto call, api.manager.Open(pb::Logs::kSubscribeLogs, subscribe));
    return call.untyped();
  }
  pb::SubscriptionMessage what;
  *what.mutable_selector() = subscribe.selector();
  *what.mutable_options() = subscribe.options();
  return api.own.tasks->OpenLogs(what);
}

// Ends the stream once the task has stopped and no more logs arrive, as Docker does for a
// container. The log broker itself would follow the task forever.
Async<Status> EndLogsWithTask(Api& api, std::string task_id, bool own,
                              std::optional<WallTime> until, ClientStream& source,
                              LogProgress& progress) {
  for (bool ended = false;;) {
    const std::uint64_t before = progress.messages;
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kLogEndInterval));
    if (!progress.waiting || progress.messages != before) continue;
    if (ended) break;
    ended = co_await TaskHasEnded(api, task_id, own);
    ended |= until && *until < api.clock.Now();
  }
  progress.over = true;
  source.Cancel();
  co_return Status::Ok();
}

// `container` is the task if the client has asked for it as a container, and otherwise null.
AsyncResponse StreamLogs(Api& api, const Call& call, pb::SubscribeLogsRequest& subscribe,
                         bool terminal, const pb::Task* container = nullptr) {
  const Request& request = call.request;
  SWARM_CO_RETURN_IF_ERROR(ReadLogOptions(request, subscribe.mutable_options()));
  LogFormat format{QueryFlag(request, "timestamps"), QueryFlag(request, "details"), !terminal};
  if (container != nullptr) {
    SWARM_CO_ASSIGN_OR_RETURN(format.until, QueryTime(request, "until"));
    if (container->status().state() > pb::RUNNING) subscribe.mutable_options()->set_follow(false);
  }
  const bool own = container != nullptr && FindOwnTask(api, container->id());
  SWARM_CO_ASSIGN_OR_RETURN(const auto source, OpenLogs(api, subscribe, own));
  LogProgress progress;
  std::optional<Async<Status>> ending;
  if (container != nullptr && subscribe.options().follow()) {
    ending.emplace(EndLogsWithTask(api, container->id(), own, format.until, *source, progress))
        .Start(api.scope);
  }
  const std::string type = OutputType(terminal);
  const auto write_logs =
      own ? &WriteLogs<pb::PublishLogsMessage> : &WriteLogs<pb::SubscribeLogsMessage>;
  Async<Status> writer = write_logs(source, *call.exchange, format, progress);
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

AsyncResponse StreamContainerLogs(Api& api, const Call& call, const pb::Task& task) {
  pb::SubscribeLogsRequest subscribe;
  subscribe.mutable_selector()->add_task_ids(task.id());
  co_return co_await StreamLogs(api, call, subscribe, task.spec().container().tty(), &task);
}

Routes LogRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/services/{}/logs", ServiceLogs},
                                      {"GET", "/tasks/{}/logs", TaskLogs}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
