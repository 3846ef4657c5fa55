#include "log_subscription.h"

#include <algorithm>
#include <utility>

#include "task_output/folder.h"

namespace swarm::agent {
namespace {

constexpr std::size_t kMessageBytes = 64 << 10;

}  // namespace

LogSubscription::LogSubscription(Parts parts, const pb::SubscriptionMessage& message)
    : parts_(std::move(parts)),
      message_(message),
      request_(LogRequest::From(message.options())),
      services_(message.selector().service_ids().begin(), message.selector().service_ids().end()),
      tasks_(message.selector().task_ids().begin(), message.selector().task_ids().end()),
      room_(std::make_shared<LogRoom>(parts_.options.log_buffer)) {
  const auto& nodes = message.selector().node_ids();
  whole_node_ = std::find(nodes.begin(), nodes.end(), parts_.node_id) != nodes.end();
}

LogSubscription::~LogSubscription() { Close(); }

bool LogSubscription::MaySelect(const std::string& id) const {
  return whole_node_ || !services_.empty() || tasks_.contains(id);
}

bool LogSubscription::Selects(const LogTask& task) const {
  return whole_node_ || tasks_.contains(task.id) || services_.contains(task.service_id);
}

void LogSubscription::Begin(std::shared_ptr<ClientStream> stream) {
  stream_ = std::move(stream);
  AwaitReply();
  OutputArchive* const archive = task_output::Attached<task_output::LogQuery>(message_.options())
                                     ? parts_.tasks.archive()
                                     : nullptr;
  std::deque<OutputScan::Source> present;
  for (const std::string& id : parts_.tasks.TaskIds()) {
    if (!MaySelect(id)) continue;
    const auto task = parts_.tasks.FindTask(id);
    if (!task || !Selects(*task)) continue;
    const auto* folder = dynamic_cast<task_output::OutputFolder*>(task->source);
    if (archive != nullptr && folder != nullptr && !request_.follow) {
      present.insert(task->state > pb::RUNNING ? present.begin() : present.end(),
                     {ContextOf(id, task->service_id), folder->OutputPath()});
    } else {
      Add(*task, task->state < pb::STARTING);
    }
  }
  if (archive != nullptr)
    scan_ = archive->BeginScan(message_, parts_.node_id, request_, std::move(present));
  Pump();
}

void LogSubscription::Add(const LogTask& task, bool early) {
  auto reader = std::make_shared<LogReader>(
      LogReader::Parts{parts_.loop, parts_.weak_loop, parts_.log, parts_.options, parts_.tasks,
                       request_, room_, [this, id = task.id] { OnNews(id); }},
      task.id, task.service_id, early);
  readers_[task.id] = reader;
  reader->Look();
}

LogReader* LogSubscription::Find(const std::string& id) const {
  const auto found = readers_.find(id);
  return found == readers_.end() ? nullptr : found->second.get();
}

void LogSubscription::OnTask(const std::string& id) {
  if (!stream_ || closing_) return;
  if (LogReader* reader = Find(id)) return reader->Look();
  if (!request_.follow || !MaySelect(id)) return;
  const auto task = parts_.tasks.FindTask(id);
  if (task && task->source && Selects(*task)) Add(*task, true);
}

void LogSubscription::OnTaskGoing(const std::string& id) {
  const auto found = readers_.find(id);
  if (found == readers_.end()) return;
  found->second->Release();
  if (found->second->ended()) readers_.erase(found);
  OnNews(id);
}

void LogSubscription::OnNews(const std::string& id) {
  if (!stream_) return;
  if (in_ready_.insert(id).second) ready_.push_back(id);
  Pump();
}

void LogSubscription::Pump() {
  if (!stream_ || busy_ || closing_) return;
  if (scan_) return ContinueScan();
  pb::PublishLogsMessage message = NextMessage();
  if (message.messages().empty()) {
    if (!FeedStarved()) FinishIfDone();
    return;
  }
  Send(std::move(message));
}

void LogSubscription::ContinueScan() {
  busy_ = true;
  const auto scanned = [this](pb::PublishLogsMessage message, bool ended) {
    if (ended) scan_.reset();
    // The first message tells the leader that this node works on it.
    if (!stream_ || (std::exchange(scan_begun_, true) && message.messages().empty()))
      return OnSent(true);
    message.set_subscription_id(message_.id());
    Send(std::move(message));
  };
  parts_.tasks.archive()->Continue(scan_, Bind(parts_.weak_loop, weak_from_this(), scanned));
}

void LogSubscription::Send(pb::PublishLogsMessage message) {
  busy_ = true;
  stream_->Send(Payload::Of(std::move(message)),
                Bind(parts_.weak_loop, weak_from_this(), [this](bool sent) { OnSent(sent); }));
}

pb::PublishLogsMessage LogSubscription::NextMessage() {
  pb::PublishLogsMessage out;
  out.set_subscription_id(message_.id());
  std::size_t bytes = 0;
  while (!ready_.empty() && bytes < kMessageBytes) {
    const std::string id = std::move(ready_.front());
    ready_.pop_front();
    in_ready_.erase(id);
    const auto found = readers_.find(id);
    if (found == readers_.end()) continue;
    const std::shared_ptr<LogReader> reader = found->second;
    std::vector<LogLine> lines = reader->Take(kMessageBytes - bytes);
    const pb::LogContext context = ContextOf(id, reader->service_id());
    for (LogLine& line : lines) {
      bytes += line.data.size() + sizeof(LogLine);
      AddLogLine(context, std::move(line), &out);
    }
    if (reader->ended() && reader->released()) readers_.erase(id);
    // There may be more of it; the others come first.
    if (!lines.empty() && in_ready_.insert(id).second) ready_.push_back(id);
  }
  return out;
}

pb::LogContext LogSubscription::ContextOf(const std::string& task_id,
                                          const std::string& service_id) const {
  pb::LogContext out;
  out.set_service_id(service_id);
  out.set_node_id(parts_.node_id);
  out.set_task_id(task_id);
  return out;
}

void LogSubscription::OnSent(bool sent) {
  busy_ = false;
  if (!stream_ || !sent) return;  // not sent: the reply says why
  FeedStarved();
  Pump();
}

bool LogSubscription::FeedStarved() {
  std::vector<std::shared_ptr<LogReader>> starved;
  for (const auto& [id, reader] : readers_) {
    if (reader->starved()) starved.push_back(reader);
  }
  for (const auto& reader : starved) reader->Look();
  return !starved.empty();
}

void LogSubscription::FinishIfDone() {
  if (!stream_ || busy_ || closing_ || request_.follow) return;
  const auto ended = [](const auto& entry) { return entry.second->ended(); };
  if (!std::all_of(readers_.begin(), readers_.end(), ended)) return;
  closing_ = true;
  pb::PublishLogsMessage last;
  last.set_subscription_id(message_.id());
  last.set_close(true);
  stream_->Send(Payload::Of(std::move(last)), [](bool) {});
  stream_->CloseSend();
}

void LogSubscription::AwaitReply() {
  stream_->Read(
      Bind(parts_.weak_loop, weak_from_this(),
           [this](const Result<std::optional<Payload>>& read) { OnReply(read.status()); }));
}

void LogSubscription::OnReply(const Status& status) {
  if (!stream_) return;
  // A client or a leader that went meanwhile is nothing to worry about.
  if (status.code() == Code::kPermissionDenied || status.code() == Code::kInvalidArgument) {
    parts_.log.Warn("The manager refuses logs", {{"error", status.ToString()}});
  } else if (!status.ok()) {
    parts_.log.Debug("Publishing logs has ended",
                     {{"subscription", message_.id()}, {"error", status.ToString()}});
  }
  Close();
  parts_.ended(status);
}

void LogSubscription::Close() {
  for (const auto& [id, reader] : std::exchange(readers_, {})) reader->Release();
  ready_.clear();
  in_ready_.clear();
  if (stream_) std::exchange(stream_, nullptr)->Cancel();
}

}  // namespace swarm::agent
