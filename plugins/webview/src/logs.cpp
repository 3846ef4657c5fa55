#include "logs.h"

#include <re2/re2.h>

#include <charconv>
#include <utility>

#include "event_stream.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/logbroker.calls.h"
#include "task_output/query.h"

namespace swarm::webview {
namespace {

constexpr std::int64_t kInitialLines = 100;
// The limit for a request with `since` or `until`. It is one line more than the page keeps, so that
// the page can tell that lines are missing.
constexpr std::int64_t kLinesOfPeriod = 2001;
constexpr std::int64_t kLastLines = 10;
constexpr std::size_t kMostFollowedTasks = 100;

Result<std::string> LinesEvent(const StoreHandle& store, const task_output::LineFilter& filter,
                               const Payload& payload) {
  SWARM_ASSIGN_OR_RETURN(const auto message, payload.As<pb::SubscribeLogsMessage>());
  const ViewPtr view = store.Read();
  if (!view) return Status(Code::kUnavailable, "this manager is stopping");
  Json lines = Json::array();
  std::string warnings;
  for (const pb::LogMessage& line : message->messages()) {
    if (task_output::IsWarning(line)) warnings += ServerEvent("warning", Json(line.data()));
    if (task_output::IsWarning(line) || !filter.Matches(line)) continue;
    const auto removed = task_output::Attached<task_output::RemovedTask>(line.context());
    const std::string& id = line.context().task_id();
    const TaskPtr task = view->GetTask(id);
    lines.push_back({{"task", id},
                     {"name", task ? ShortName(*view, *task) : (removed ? removed->name() : id)},
                     {"at", line.timestamp().seconds()},
                     {"nanos", line.timestamp().nanos()},
                     {"error", line.stream() == pb::LOG_STREAM_STDERR},
                     {"text", line.data()}});
  }
  return warnings + ServerEvent("lines", lines);
}

Result<pb::LogSelector> SelectorOf(const Snapshot& cluster, const http::ServerRequest& request) {
  pb::LogSelector selector;
  if (request.query.contains("task")) {
    const TaskPtr task = FindTask(cluster, std::string(request.Query("task")));
    if (!task) return Status(Code::kNotFound, "there is no such task");
    selector.add_task_ids(task->id);
    return selector;
  }
  const auto service = FindService(cluster, std::string(request.Query("service")));
  if (!service) return Status(Code::kNotFound, "there is no such service");
  const task_counts::Counts tasks = VerdictOn(cluster, *service).counts;
  if (!request.Query("search").empty() || tasks.running + tasks.waiting <= kMostFollowedTasks) {
    selector.add_service_ids(service->id());
    return selector;
  }
  (void)cluster.view.FindTasks(By::Service(service->id()), [&](const TaskPtr& task) {
    if (task->status.state == pb::RUNNING) selector.add_task_ids(task->id);
    return std::cmp_less(selector.task_ids_size(), kMostFollowedTasks);
  });
  if (selector.task_ids().empty()) selector.add_service_ids(service->id());
  return selector;
}

// Returns 0 if the request lacks the parameter.
Result<std::uint32_t> SecondsIn(const http::ServerRequest& request, const std::string& name) {
  const std::string_view text = request.Query(name);
  std::uint32_t seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (!text.empty() && (error != std::errc() || end != text.data() + text.size()))
    return Status(Code::kInvalidArgument, name + " must be a time in seconds since 1970");
  return seconds;
}

}  // namespace

void FollowLogs(Channel& channel, std::shared_ptr<const StoreHandle> store, const Snapshot& cluster,
                const ExchangePtr& exchange) {
  const std::string wanted(exchange->request().Query("search"));
  Result<pb::LogSelector> selector = SelectorOf(cluster, exchange->request());
  if (!selector.ok()) return exchange->Reply(ErrorResponse(selector.status()));
  const Result<std::uint32_t> since = SecondsIn(exchange->request(), "since");
  const Result<std::uint32_t> until = SecondsIn(exchange->request(), "until");
  if (!since.ok() || !until.ok())
    return exchange->Reply(ErrorResponse(since.ok() ? until.status() : since.status()));
  const bool partial = !exchange->request().query.contains("task") && !selector->task_ids().empty();
  const std::string begin =
      ServerEvent("begin", {{"tasks", partial ? selector->task_ids_size() : 0}});
  pb::SubscribeLogsRequest request;
  *request.mutable_selector() = *std::move(selector);
  pb::LogSubscriptionOptions& options = *request.mutable_options();
  const bool last = exchange->request().query.contains("last");
  options.set_follow(!last && wanted.empty() && *until == 0);
  const std::int64_t lines = *since == 0 && *until == 0 ? kInitialLines : kLinesOfPeriod;
  // A tail of -N-1 asks for the last N lines.
  if (wanted.empty()) options.set_tail(-(last ? kLastLines : lines) - 1);
  if (*since != 0) options.mutable_since()->set_seconds(*since);
  task_output::LogQuery query;
  query.set_until(std::int64_t{*until} * 1'000'000'000);
  if (!wanted.empty()) query.set_pattern("(?i)" + RE2::QuoteMeta(wanted));
  task_output::Attach(query, &options);
  const auto filter = task_output::LineFilter::From(options);
  if (!filter.ok()) return exchange->Reply(ErrorResponse(filter.status()));
  const auto call = OpenStream(channel, pb::Logs::kSubscribeLogs, {}, std::move(request));
  SendAsEvents(
      call.untyped(), exchange,
      [store = std::move(store), filter = *filter](const Payload& payload) {
        return LinesEvent(*store, filter, payload);
      },
      begin);
}

}  // namespace swarm::webview
