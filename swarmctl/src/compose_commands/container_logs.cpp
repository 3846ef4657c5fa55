#include "compose_commands/container_logs.h"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <utility>

#include "base/foreign_texts.h"
#include "compose_commands/container_names.h"
#include "output/words.h"
#include "swarm/times.h"
#include "swarmkit/v1/logbroker.calls.h"
#include "swarmkit/v1/watch.calls.h"
#include "task_output/query.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

// For managers without Watch.
constexpr std::chrono::milliseconds kTaskPollInterval(500);
// A task's two streams are timed separately, so their lines may be slightly out of order.
constexpr std::chrono::seconds kSkewOfStreams(1);

bool UsesColours(const Invocation& run, bool wanted) {
  const std::string ansi = run.flags.String("ansi");
  if (!wanted || ansi == "never") return false;
  const auto& columns = run.environment.output_columns;
  return ansi == "always" || (columns && columns() > 0);
}

// Compose leaves the project out of the names that it has made itself.
std::string PrefixName(const model::Workload& service, const std::string& container) {
  const bool is_chosen = service.Has(option::kContainerName);
  const std::string project = service.stack() + "-";
  return !is_chosen && container.starts_with(project) ? container.substr(project.size())
                                                      : container;
}

// `name` is "shop_web.2", or "shop_web" if the service is global.
std::uint64_t NumberOfRemovedTask(const pb::Service& service, std::string_view name) {
  std::uint64_t slot = 0;
  if (const std::size_t dot = name.rfind('.'); dot != name.npos)
    std::from_chars(name.data() + dot + 1, name.data() + name.size(), slot);
  return model::Of(service).IsJob() ? slot + 1 : std::max<std::uint64_t>(slot, 1);
}

bool HasEnded(const pb::Task& task) { return task.status().state() > pb::RUNNING; }

// The leader gives up an ended task in the write that creates its successor.
bool RunsOrIsFollowed(const pb::Task& task) {
  if (!HasEnded(task)) return task.desired_state() <= pb::COMPLETE || !task.node_id().empty();
  const model::Workload service = model::Of(task);
  if (task.desired_state() > pb::COMPLETE) return false;
  if (service.IsJob() && task.status().state() == pb::COMPLETE) return false;
  return service.restart().Follows(task.status().state(), task.status().has_container());
}

// A node that is down does not report that it has stopped a task. Once only such stops remain,
// their tasks count as lost.
void MarkLostTasks(Client& client, std::vector<pb::Task>* tasks) {
  std::vector<pb::Task*> stopping;
  for (pb::Task& task : *tasks) {
    if (!RunsOrIsFollowed(task)) continue;
    if (task.desired_state() <= pb::COMPLETE) return;
    stopping.push_back(&task);
  }
  if (stopping.empty()) return;
  const auto nodes = AllNodes(client);
  if (!nodes.ok()) return;
  for (pb::Task* task : stopping) {
    const auto node = nodes->find(task->node_id());
    if (node == nodes->end() || node->second->status().state() == pb::NodeStatus::DOWN)
      task->mutable_status()->set_state(pb::ORPHANED);
  }
}

// A service that was just created has no task yet.
bool AwaitsFirstTask(const pb::Service& service) {
  const model::Service meaning = model::Of(service);
  return !meaning.IsStopped() && !meaning.IsScheduledJob() &&
         (!service.spec().has_replicated() || service.spec().replicated().replicas() > 0);
}

std::string NanosecondTime(const google::protobuf::Timestamp& time) {
  return fmt::format("{:%FT%T}.{:09}Z", fmt::gmtime(time.seconds()), time.nanos());
}

}  // namespace

ContainerLogs::ContainerLogs(Invocation& run, std::vector<pb::Service> services, Options options)
    : run_(run),
      services_(std::move(services)),
      options_(std::move(options)),
      has_colours_(UsesColours(run, options_.colour)),
      printer_(run, {.beginning = std::bind_front(&ContainerLogs::Beginning, this),
                     .keeps_streams_apart = options_.attached,
                     .ends_all_lines = true}),
      ended_(services_.empty()) {
  for (const std::string& name : options_.neighbours) {
    width_ = std::max(width_, name.size());
    colours_.try_emplace(name, colours_.size());
  }
  if (options_.tail < -1)
    order_.KeepOnlyLastOfReplica(static_cast<std::size_t>(-(options_.tail + 1)));
}

Result<std::vector<pb::Task>> ContainerLogs::Step(Duration patience) {
  if (ended_) return std::vector<pb::Task>();
  if (!lines_) SWARM_RETURN_IF_ERROR(Begin());
  if (ended_) return std::vector<pb::Task>();
  if (!options_.follow || lines_->Wait(patience)) {
    SWARM_ASSIGN_OR_RETURN(const bool more, Read(*lines_));
    ended_ = !more;
    read_at_ = run_.environment.steady();
  }
  const SteadyTime now = run_.environment.steady();
  if (options_.follow && (now - read_at_ > kEndOfHistory || now - began_at_ > kMostHistory))
    sorts_ = false;
  if (!sorts_ || ended_) PrintHeldLines();
  std::vector<pb::Task> exited;
  if (options_.follow && !sorts_ && !ended_) {
    if (TasksMayHaveChanged()) SWARM_RETURN_IF_ERROR(LookAtTasks());
    SWARM_ASSIGN_OR_RETURN(exited, ReportExits());
    ended_ = !has_work_ || (options_.until && run_.environment.now() > *options_.until);
  }
  if (ended_) printer_.EndLines();
  return exited;
}

Status ContainerLogs::Begin() {
  pb::LogSelector selector;
  pb::WatchRequest watch;
  for (const pb::Service& service : services_) {
    selector.add_service_ids(service.id());
    auto* entry = watch.add_entries();
    entry->set_kind("task");
    entry->set_action(static_cast<pb::WatchActionKind>(
        pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
    entry->add_filters()->set_service_id(service.id());
  }
  if (options_.follow) {
    auto* nodes = watch.add_entries();
    nodes->set_kind("node");
    nodes->set_action(pb::WATCH_ACTION_UPDATE);
    auto changes = run_.client.Open(pb::Watch::kWatch, std::move(watch));
    if (changes.ok()) changes_.emplace(*std::move(changes));
  }
  SWARM_RETURN_IF_ERROR(LookAtTasks());
  std::erase_if(exited_, [this](const pb::Task& task) {
    return !options_.attached || ToWallTime(task.status().timestamp()) < options_.since;
  });
  const bool is_over = options_.until && *options_.until < run_.now;
  if (options_.follow && !options_.attached && (!has_work_ || is_over)) {
    SWARM_ASSIGN_OR_RETURN(Answers all, Subscribe(selector, false, options_.tail, options_.since));
    for (bool more = true; more;) {
      SWARM_ASSIGN_OR_RETURN(more, Read(all));
    }
    PrintHeldLines();
    printer_.EndLines();
    ended_ = true;
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(Answers lines,
                         Subscribe(selector, options_.follow, options_.tail, options_.since));
  lines_.emplace(std::move(lines));
  began_at_ = read_at_ = run_.environment.steady();
  // As in Compose, only the lines of one container need to be in order while they are followed.
  sorts_ = !options_.follow || (!options_.attached && std::ranges::any_of(writers_, [](auto& one) {
    return one.second.is_shown && one.second.replica.is_old;
  }));
  // The exit code of `up` may stand for tests, so it must not be 0 just because a reader has gone.
  if (!options_.attached) run_.EndWithReader();
  return Status::Ok();
}

Result<Answers> ContainerLogs::Subscribe(pb::LogSelector selector, bool follow, std::int64_t tail,
                                         std::optional<WallTime> since) {
  pb::SubscribeLogsRequest request;
  *request.mutable_selector() = std::move(selector);
  request.mutable_options()->set_follow(follow);
  request.mutable_options()->set_tail(tail);
  if (since) SetTimestamp(*since, request.mutable_options()->mutable_since());
  task_output::LogQuery query;
  if (options_.until && !follow) query.set_until(options_.until->time_since_epoch().count());
  task_output::Attach(query, request.mutable_options());
  return run_.client.Open(pb::Logs::kSubscribeLogs, std::move(request));
}

Result<bool> ContainerLogs::Read(Answers& answers, Positions* skipped) {
  const auto next = answers.Next();
  if (!next.ok()) {
    // A task that has no node yet is one of the reasons, and Compose shows the other logs then.
    const std::string_view warning = foreign::WarningAtEndOfLogs(next.status().message());
    PrintHeldLines();
    printer_.EndLines();
    if (warning.empty()) return next.status().WithContext("cannot read the logs");
    run_.Warn(warning);
    return false;
  }
  if (!*next) return false;
  SWARM_ASSIGN_OR_RETURN(const auto batch, (*next)->As<pb::SubscribeLogsMessage>());
  for (const pb::LogMessage& message : batch->messages()) {
    if (task_output::IsWarning(message)) {
      run_.Warn(message.data());
      continue;
    }
    const Writer* writer = WriterOf(message.context());
    const WallTime time = ToWallTime(message.timestamp());
    if (!writer || !writer->is_shown || writer->is_complete) continue;
    if (options_.until && time > *options_.until) continue;
    if (skipped != nullptr) {
      Position& done = (*skipped)[SourceOf(message)];
      if (time < done.time) continue;
      if (time == done.time && done.messages > 0) {
        --done.messages;
        continue;
      }
    } else if (options_.follow) {
      Position& position = positions_[SourceOf(message)];
      position = {time, time == position.time ? position.messages + 1 : 1};
    }
    if (!order_.Add(message, writer->replica)) PrintHeldLines();
  }
  return true;
}

const ContainerLogs::Writer* ContainerLogs::WriterOf(const pb::LogContext& context) {
  const std::string& id = context.task_id();
  if (const auto known = writers_.find(id); known != writers_.end()) return &known->second;
  const auto service = std::ranges::find(services_, context.service_id(), &pb::Service::id);
  if (service == services_.end()) return nullptr;
  const auto removed = task_output::Attached<task_output::RemovedTask>(context);
  // A new task's first line can come before the news of that task.
  if (!removed && LookAtTasks().ok() && writers_.contains(id)) return &writers_[id];
  const std::uint64_t number = removed ? NumberOfRemovedTask(*service, removed->name()) : 1;
  const std::string container = ContainerName(service->spec(), number);
  const bool exists = std::ranges::any_of(
      writers_, [&container](const auto& one) { return one.second.replica.replica == container; });
  return &(writers_[id] = {.name = PrefixName(model::Of(*service), container),
                           .replica = {container, removed.has_value()},
                           .is_shown = (!removed || (exists && !recreated_.contains(container))) &&
                                       !options_.silent.contains(service->id()) &&
                                       (options_.index == 0 || options_.index == number)});
}

void ContainerLogs::PrintHeldLines() {
  const std::vector<pb::LogMessage> messages = order_.Take();
  if (!messages.empty() || !run_.err.empty()) printer_.Print(messages);
}

std::string ContainerLogs::Beginning(const pb::LogMessage& message) {
  std::string out;
  if (options_.prefix) {
    const std::string& name = writers_[message.context().task_id()].name;
    out = Coloured(name, fmt::format("{:{}} | ", Escaped(name), width_ + 1));
  }
  if (options_.timestamps) out += NanosecondTime(message.timestamp()) + " ";
  return out;
}

std::string ContainerLogs::Coloured(const std::string& name, const std::string& text) {
  constexpr std::array kColours = {"36", "33", "32", "35", "34"};
  if (!has_colours_) return text;
  const std::size_t index = colours_.try_emplace(name, colours_.size()).first->second;
  const bool is_bold = index / kColours.size() % 2 == 1;
  return fmt::format("\x1b[{}{}m{}\x1b[0m", kColours[index % kColours.size()], is_bold ? ";1" : "",
                     text);
}

Status ContainerLogs::LookAtTasks() {
  SWARM_ASSIGN_OR_RETURN(std::vector<pb::Task> tasks, TasksOfServices(run_.client, services_));
  if (options_.follow) MarkLostTasks(run_.client, &tasks);
  const bool is_first_look = writers_.empty();
  looked_at_ = run_.environment.steady();
  if (is_first_look && !options_.attached) {
    outlasts_stops_ = std::ranges::any_of(ContainersOf(services_, tasks), [](const auto& one) {
      return !RunsOrIsFollowed(one.task());
    });
  }
  has_work_ = std::ranges::any_of(tasks, RunsOrIsFollowed) || (outlasts_stops_ && !tasks.empty()) ||
              (is_first_look && std::ranges::any_of(services_, [&tasks](const pb::Service& one) {
                 return AwaitsFirstTask(one) &&
                        !std::ranges::contains(tasks, one.id(), &pb::Task::service_id);
               }));
  for (const pb::Task& task : tasks) {
    if (HasEnded(task) && seen_ended_.insert(task.id()).second) exited_.push_back(task);
  }
  NoteWriters(tasks);
  return Status::Ok();
}

void ContainerLogs::NoteWriters(const std::vector<pb::Task>& tasks) {
  // Compose's logs end with their container, so those of earlier definitions are not shown.
  std::map<std::string, bool> is_old;
  for (const ComposeContainer& container : ContainersOf(services_, tasks)) {
    if (container.was_recreated) recreated_.insert(container.name);
    for (const pb::Task& task : container.tasks)
      is_old[task.id()] = &task != &container.task() && HasEnded(task);
  }
  for (const pb::Task& task : tasks) {
    if (writers_.contains(task.id())) continue;
    const std::string container = ContainerName(task);
    const auto present = is_old.find(task.id());
    const bool counts = lines_ || present != is_old.end() || !HasEnded(task);
    Writer& writer = writers_[task.id()];
    writer.name = PrefixName(model::Of(task), container);
    writer.replica = {container, !lines_ && present != is_old.end() && present->second};
    writer.is_shown = counts && !options_.silent.contains(task.service_id()) &&
                      (options_.index == 0 || options_.index == model::NumberInCompose(task));
    if (writer.is_shown) width_ = std::max(width_, writer.name.size());
  }
}

bool ContainerLogs::TasksMayHaveChanged() {
  bool changed = false;
  while (changes_ && changes_->Wait(Duration::zero())) {
    const auto next = changes_->Next();
    if (!next.ok() || !*next) changes_.reset();
    changed = true;
  }
  return changed || (!changes_ && run_.environment.steady() - looked_at_ > kTaskPollInterval);
}

Result<std::vector<pb::Task>> ContainerLogs::ReportExits() {
  std::vector<pb::Task> out;
  while (!exited_.empty()) {
    const auto first = std::ranges::min_element(
        exited_, {}, [](const pb::Task& task) { return ToWallTime(task.status().timestamp()); });
    const pb::Task task = std::move(*first);
    exited_.erase(first);
    Writer& writer = writers_[task.id()];
    // A task that was given up before it started had no container.
    const bool has_run = task.status().has_container() || task.status().state() != pb::SHUTDOWN;
    if (!has_run || (!writer.is_shown && !options_.silent.contains(task.service_id()))) continue;
    if (writer.is_shown) {
      SWARM_RETURN_IF_ERROR(ReadRestOf(task));
      writer.is_complete = true;
      printer_.EndLines();
      PrintExit(writer.name, task.status());
    }
    out.push_back(task);
  }
  return out;
}

void ContainerLogs::PrintExit(const std::string& name, const pb::TaskStatus& status) {
  if (status.state() == pb::ORPHANED) {
    run_.Warn(name + " may still run, because its node is down");
  } else if (HasFailedToStart(status)) {
    run_.Warn(fmt::format("{} could not start: {}", name, status.err()));
  } else {
    const std::string line =
        fmt::format("{} exited with code {}", Escaped(name), status.container().exit_code());
    run_.out.AppendRaw(Coloured(name, line) + "\n");
  }
  run_.Flush();
}

// A stream that follows does not tell when a task's last line has come, but a second request does.
Status ContainerLogs::ReadRestOf(const pb::Task& task) {
  if (!task.status().has_container() || task.status().state() == pb::ORPHANED) return Status::Ok();
  Positions printed;
  std::optional<WallTime> since;
  for (const pb::LogStream stream : {pb::LOG_STREAM_STDOUT, pb::LOG_STREAM_STDERR}) {
    pb::LogMessage sample;
    sample.mutable_context()->set_task_id(task.id());
    sample.set_stream(stream);
    auto position = positions_.extract(SourceOf(sample));
    if (!position) continue;
    since = std::max<std::optional<WallTime>>(since, position.mapped().time - kSkewOfStreams);
    printed.insert(std::move(position));
  }
  // The lines that --tail has left out may have the same time as those that it has shown.
  if (options_.tail != 0) since = std::max<std::optional<WallTime>>(since, run_.now);
  pb::LogSelector selector;
  selector.add_task_ids(task.id());
  SWARM_ASSIGN_OR_RETURN(Answers rest,
                         Subscribe(std::move(selector), false, 0, std::max(since, options_.since)));
  for (bool more = true; more;) {
    SWARM_ASSIGN_OR_RETURN(more, Read(rest, &printed));
  }
  PrintHeldLines();
  return Status::Ok();
}

}  // namespace swarm::ctl
