#include "core.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "container_keys.h"
#include "describe.h"
#include "names.h"
#include "swarm/task.h"
#include "task_io/messages.h"

namespace swarm::executor_docker {

StepResult Fail(std::string text) { return StepResult::Failed({Code::kUnknown, std::move(text)}); }

StepResult FailureOf(const engine::Reply& reply, const std::string& context) {
  if (reply.engine_down()) {
    // Whatever it was that went wrong, what runs here is not to blame.
    return StepResult::Retry({Code::kUnavailable, reply.status.message()});
  }
  const std::string& text =
      reply.engine_message.empty() ? reply.status.message() : reply.engine_message;
  return StepResult::Failed({reply.status.code(), context.empty() ? text : context + ": " + text});
}

StepResult LookFailure(const engine::Reply& reply) {
  StepResult out = FailureOf(reply, "inspecting container failed");
  out.temporary = true;
  return out;
}

Core::Core(Parts parts)
    : parts_(std::move(parts)),
      random_(parts_.runtime.NewRandom()),
      loop_(parts_.runtime.NewLoop("executor-docker", LoopKind::kShared)),
      scope_(loop_, parts_.log),
      pump_(parts_.runtime) {}

Core::~Core() { Stop(); }

void Core::Start(engine::Client& client) {
  link_ = std::make_unique<Link>(client, scope_);
  volumes_ = std::make_unique<EngineVolumes>(parts_.runtime, loop_, pump_, *link_,
                                             parts_.options.engine.address.local(),
                                             parts_.machine.state_dir);
  if (!parts_.machine.state_dir.empty()) {
    added_ =
        std::make_unique<AddedImages>(*link_, parts_.runtime, parts_.log, parts_.machine.state_dir);
    compose_ = std::make_unique<ComposeContainers>(*link_, parts_.runtime, parts_.log,
                                                   parts_.machine.state_dir);
  }
  puller_ = std::make_unique<Puller>(*link_, parts_.log, parts_.options, parts_.machine.registries,
                                     added_.get());
  if (parts_.machine.archives != nullptr) {
    images_ = std::make_shared<EngineImages>(*parts_.machine.archives, *link_, compose_.get(),
                                             added_.get());
    parts_.machine.archives->SetEngine(images_);
    loader_ = std::make_unique<ImageLoader>(*parts_.machine.archives, *link_, parts_.runtime,
                                            added_.get());
  }
  events_ = std::make_unique<EventStream>(EventStream::Parts{
      *link_, parts_.log, parts_.options, *random_,
      [this](const std::string& task_id, const std::string& action) { OnChanged(task_id, action); },
      [this] { OnConnected(); },
      [this] {
        compare_.Run(CompareAll(), [](bool) {});
        if (!look_around_.busy()) look_around_.Run(LookAround(), [](bool) {});
      }});
  loop_->Post([this] { events_->Begin(); });
}

void Core::Stop() {
  loop_->Stop();
  pump_.Stop();
  if (events_) events_->End();
  scope_.Close();
  clean_up_.Cancel();
  compare_.Cancel();
  look_around_.Cancel();
  late_sweep_.Cancel();
  compare_timer_.reset();
  for (auto& [id, handle] : std::exchange(handles_, {})) {
    handle->operation.Cancel();
    handle->stopping_again.Cancel();
  }
  images_.reset();
  compose_.reset();
  loader_.reset();
  added_.reset();
}

Result<RunningContainer> Core::Running(const Handle& handle, RunState state) {
  if (!handle.looked) {
    return Status(Code::kUnavailable, "the engine has not yet said whether the task is running");
  }
  if (!handle.status || handle.seen != state) return task_io::NotRunning();
  const engine::ClientOptions& engine = parts_.options.engine;
  return RunningContainer{&link_->client(),
                          engine,
                          handle.status->container_id(),
                          handle.status->pid(),
                          engine.address.local() ? parts_.machine.proc : "",
                          base::FormatHex(random_->Next(), 16)};
}

void Core::Add(const HandlePtr& handle) {
  handles_.emplace(handle->task_id, handle);
  volumes_->NoteMounts(handle->task);
  handle->ended = IsTerminal(handle->task->status().state());
  if (handle->ended) CompareSoon();
}

void Core::Forget(Handle& handle) {
  const auto [first, last] = handles_.equal_range(handle.task_id);
  const auto found = std::find_if(
      first, last, [&handle](const auto& entry) { return entry.second.get() == &handle; });
  if (found == last) return;
  handle.stopping_again.Cancel();
  if (handle.removal == Removal::kBegun) unfinished_[handle.task_id] = found->second;
  handles_.erase(found);
  BeginCleanUp();
}

// --- operations ---

Async<StepResult> Core::Persist(Handle& handle, Step step, Patience patience) {
  handle.ended = false;
  while (true) {
    StepResult result = co_await (this->*step)(handle);
    const bool away = result.temporary && result.status.code() == Code::kUnavailable;
    if (!away) {
      handle.told = false;
      const bool waited = step == &Core::Wait;
      const bool stopped = step == &Core::Shutdown || step == &Core::Terminate;
      handle.ended =
          !result.temporary && step != &Core::Remove && (waited || stopped || !result.status.ok());
      // The container may have been started again while the engine was asked about its end.
      if (handle.ended && waited && handle.changed.raised()) CompareSoon();
      co_return result;
    }
    const bool waits =
        patience == Patience::kWaits || (patience == Patience::kTells && handle.told);
    if (!waits) {
      handle.told = true;
      co_return result;
    }
    co_await events_->Reachable();
  }
}

Async<Look> Core::Inspect(Handle& handle) {
  Look look;
  if (handle.container_id.empty()) {
    engine::Request list = engine::Request::Get("/containers/json");
    list.query.emplace_back("all", "1");
    list.query.emplace_back(
        "filters",
        engine::Filters({{"label", {std::string(kLabelTaskId) + "=" + handle.task_id}}}));
    look.reply = co_await link_->Ask(std::move(list));
    if (!look.reply.ok()) co_return look;
    auto body = look.reply.Json();
    auto rows =
        body.ok() ? ParseContainerList(*body) : Result<std::vector<ContainerRow>>(body.status());
    if (!rows.ok()) {
      look.reply.failure = engine::Failure::kGarbage;
      look.reply.status = rows.status();
      co_return look;
    }
    if (rows->empty()) {
      Record(handle, nullptr);
      co_return look;
    }
    handle.container_id = rows->front().id;
  }
  handle.changed.Clear();
  engine::Request one =
      engine::Request::Get("/containers/" + engine::Escape(handle.container_id) + "/json");
  look.reply = co_await link_->Ask(std::move(one));
  if (look.reply.failure == engine::Failure::kNotFound) {
    look.reply = {};
    Record(handle, nullptr);
    co_return look;
  }
  if (!look.reply.ok()) co_return look;
  auto body = look.reply.Json();
  auto view = body.ok() ? ParseContainer(*body) : Result<ContainerView>(body.status());
  if (!view.ok()) {
    look.reply.failure = engine::Failure::kGarbage;
    look.reply.status = view.status();
    co_return look;
  }
  look.view = *std::move(view);
  unmarked_networks_.insert(look.view->unmarked_networks.begin(),
                            look.view->unmarked_networks.end());
  volumes_->NoteContainer(handle.task, look.view->volumes);
  Record(handle, &*look.view);
  co_return look;
}

// An engine that shuts down ends its containers first, so that their replacements come just then.
// On the connections it has it would go on making containers, fail to start them, which would count
// against the task, and leave them half made. To new connections it is away.
Async<engine::Reply> Core::Make(engine::Request request) {
  request.fresh = true;
  engine::Reply reply = co_await link_->Ask(std::move(request));
  if (reply.failure != engine::Failure::kServerError || reply.engine_down()) co_return reply;
  // It may have begun to shut down meanwhile: then what it says is no reason to give up the task.
  engine::Request ping = engine::Request::Get("/_ping");
  ping.fresh = true;
  const engine::Reply there = co_await link_->Ask(std::move(ping));
  if (there.engine_down()) reply.status = Status(Code::kUnavailable, reply.status.message());
  co_return reply;
}

// --- what the engine tells ---

void Core::OnChanged(const std::string& task_id, const std::string& action) {
  const auto [first, last] = handles_.equal_range(task_id);
  for (auto entry = first; entry != last; ++entry) {
    if (action == "kill") entry->second->signalled = true;
    entry->second->changed.Raise();
    if (action == "start" && entry->second->ended) CompareSoon();
  }
}

void Core::OnConnected() {
  for (auto& [id, handle] : handles_) {
    handle->lost_engine = handle->seen == RunState::kRunning;
    handle->changed.Raise();
    if (handle->ended) CompareSoon();
  }
  BeginCleanUp();
  if (!look_around_.busy()) look_around_.Run(LookAround(), [](bool) {});
}

// --- the node ---

Async<Result<pb::NodeDescription>> Core::AskDescription() {
  engine::Request ask_info = engine::Request::Get("/info");
  ask_info.timeout = kDescribeTimeout;
  const engine::Reply info = co_await link_->Ask(std::move(ask_info));
  if (!info.ok()) {
    // A busy engine is slow to describe itself, but runs tasks.
    if (events_->connected()) {
      engine::Request ping = engine::Request::Get("/_ping");
      ping.fresh = true;
      ping.timeout = kDescribeTimeout;
      const engine::Reply there = co_await link_->Ask(std::move(ping));
      if (there.ok()) co_return info.status;
    }
    co_return Status(Code::kUnavailable, info.status.message());
  }
  const auto info_body = info.Json();
  if (!info_body.ok()) co_return info_body.status();
  engine::Request ask_plugins = engine::Request::Get("/plugins");
  ask_plugins.timeout = kDescribeTimeout;
  const engine::Reply plugins = co_await link_->Ask(std::move(ask_plugins));
  nlohmann::json plugins_body;
  if (auto parsed = plugins.ok() ? plugins.Json() : Result<nlohmann::json>(plugins.status);
      parsed.ok()) {
    plugins_body = *std::move(parsed);
  } else {
    parts_.log.Debug("the engine does not list its plugins",
                     {{"error", parsed.status().message()}});
  }
  pb::NodeDescription out = DescriptionOf(*info_body, plugins_body);
  DescribeOffers(*info_body, client().version().value_or(engine::ApiVersion()), &out);
  if (!parts_.options.hostname.empty()) out.set_hostname(parts_.options.hostname);
  Reserved others;
  if (parts_.options.others_reserve) others = co_await AskOthers();
  Reduce(others, parts_.options.overcommit, out.mutable_resources());
  co_return out;
}

void Core::Describe(Function<void(Result<pb::NodeDescription>)> done) {
  scope_.Spawn(AskDescription(), std::move(done));
}

}  // namespace swarm::executor_docker
