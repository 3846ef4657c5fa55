#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>

#include "base/foreign_texts.h"
#include "base/host_port.h"
#include "conditions/node_status.h"
#include "core.h"
#include "swarm/task_networks.h"

namespace swarm::agent {
namespace {

using google::protobuf::util::MessageDifferencer;

// A manager that starts together with its agent serves it after a moment.
constexpr Duration kStart = std::chrono::seconds(5);

}  // namespace

void Core::Connect(Duration delay) {
  connect_timer_ = parts_.loop.After(delay, [this] {
    auto fired = std::move(connect_timer_);
    OpenSession();
  });
}

void Core::OpenSession() {
  auto channel = parts_.parameters.managers->Select();
  if (!channel) return OnSessionEnd({Code::kUnavailable, "no manager is known"});
  session_ = std::make_shared<Session>(Session::Parts{
      parts_.loop, parts_.weak_loop, parts_.log, parts_.options, std::move(channel),
      [this](const pb::SessionMessage& message) { OnMessage(message); }, [this] { OnRegistered(); },
      [this](const pb::AssignmentsMessage& message) { worker_->Apply(message); },
      [this](const Status& why) { OnSessionEnd(why); }});
  offered_ = description_;
  session_->Open(*offered_, session_id_);
}

void Core::OnRegistered() {
  registered_ = true;
  worker_->SetConnected(true);
  backoff_ = Duration::zero();
  session_id_ = session_->id();
  writer_->SetRefusedAs("");
  parts_.parameters.managers->Report(session_->channel(), true);
  reporter_->Begin(session_->channel(), session_id_, [this](const Status& why) {
    if (session_) session_->Fail(why);
  });
  volume_reports_->Begin(session_->channel(), session_id_);
  // A new manager may have missed what the last one was told.
  worker_->ReportWhatWasMissed();
  logs_->Begin(session_->channel());
  streams_->Begin(session_->channel());
  usage_->Begin(session_->channel());
  if (parts_.search) parts_.search->OnSession();
  if (parts_.parameters.events) parts_.parameters.events->OnSession();
  OfferAnew();
}

void Core::WatchMachines() {
  auto* machines = dynamic_cast<attachment::SilentMachines*>(parts_.parameters.networks);
  if (machines == nullptr) return;
  machine_watcher_ = std::make_shared<attachment::SilentMachines::Watcher>(
      Bind(parts_.weak_loop, weak_from_this(),
           [this](const attachment::SilentMachine& machine) { OnSilentMachine(machine); }));
  machines->WatchMachines(machine_watcher_);
}

// A machine that is off closes no connection, and the session may lead to it or through it.
void Core::OnSilentMachine(const attachment::SilentMachine& machine) {
  if (machine.confirmed) return;
  for (const Peer& manager : managers_) {
    if (base::HostOf(manager.address) != machine.address) continue;
    parts_.parameters.managers->ReportRemote(manager, false);
    if (session_) session_->Verify();
  }
}

void Core::OnSessionEnd(const Status& why) {
  if (stopped_) return;
  // A leader in safe mode has answered, and wants no task to be started.
  worker_->SetConnected(why.cause() == Cause::kSafeMode);
  registered_ = false;
  reporter_->End();
  volume_reports_->End();
  logs_->End();
  streams_->End();
  usage_->End();
  if (auto session = std::exchange(session_, nullptr)) {
    parts_.parameters.managers->Report(session->channel(), false);
    // The session is still on the stack.
    parts_.loop.Post([session = std::move(session)] {});
  }
  backoff_ =
      std::min(parts_.options.backoff_initial + 2 * backoff_, parts_.options.backoff_maximum);
  if (parts_.search) parts_.search->OnSessionEnd(why);
  if (parts_.parameters.events) parts_.parameters.events->OnSessionEnd(why);
  Duration delay = random_->Between(Duration::zero(), backoff_);
  const bool starting = session_id_.empty() &&
                        parts_.runtime.clock().SteadyNow() < begun_ + kStart &&
                        (why.code() == Code::kUnimplemented || why.code() == Code::kUnavailable);
  const std::vector<LogField> fields = {
      {"error", why.ToString()},
      {"retry_in_ms", std::to_string(delay / std::chrono::milliseconds(1))}};
  if (starting) {
    parts_.log.Debug("The session with the manager has ended", fields);
  } else {
    parts_.log.Notice("The session with the manager has ended", fields);
  }
  if (why.cause() == Cause::kNodeRemoved &&
      foreign::NamesRemovedNode(why.message(), parts_.parameters.node_id)) {
    EndAllTasks("This node was removed from the cluster: stopping its tasks");
  } else if (why.cause() == Cause::kClonedNode) {
    session_id_ = conditions::RefusedCloneSession();
    writer_->SetRefusedAs(parts_.parameters.node_id);
    EndAllTasks(
        "Another machine has connected with this node's identity: stopping the tasks on this "
        "machine");
  }
  Connect(delay);
}

// No manager will name them to this machine again, and they run elsewhere.
void Core::EndAllTasks(const std::string& why) {
  AnnounceDeparture();
  if (worker_->task_count() == 0) return;
  parts_.log.Warn(why);
  pb::AssignmentsMessage none;
  none.set_type(pb::AssignmentsMessage::COMPLETE);
  worker_->Apply(none);
}

// The manager has done nothing wrong, so there is no backoff, and requests for logs continue.
void Core::OfferAnew() {
  if (MessageDifferencer::Equals(*offered_, *description_)) return;
  registered_ = false;
  reporter_->End();
  volume_reports_->End();
  streams_->End();
  usage_->End();
  if (auto session = std::exchange(session_, nullptr)) {
    session->Close();
    // The session may be still on the stack.
    parts_.loop.Post([session = std::move(session)] {});
  }
  Connect(Duration::zero());
}

void Core::OnMessage(const pb::SessionMessage& message) {
  OnManagers(message);
  OnNode(message);
  OnKeys(message);
}

void Core::OnManagers(const pb::SessionMessage& message) {
  std::vector<Peer> managers;
  for (const auto& weighted : message.managers()) {
    if (weighted.peer().addr().empty()) continue;
    managers.push_back({weighted.peer().node_id(), weighted.peer().addr()});
  }
  if (managers.empty() || managers == managers_) return;
  managers_ = managers;
  if (parts_.parameters.networks) {
    std::vector<std::string> addresses;
    for (const Peer& manager : managers) addresses.push_back(manager.address);
    parts_.parameters.networks->SetManagers(addresses);
  }
  parts_.parameters.managers->SetManagers(std::move(managers));
  streams_->OnManagersChanged();
}

void Core::OnNode(const pb::SessionMessage& message) {
  AgentEvents* events = parts_.parameters.events.get();
  if (message.has_node()) {
    pb::Node plain = message.node();
    plain.clear_status();
    plain.clear_meta();
    if (!MessageDifferencer::Equals(plain, node_)) {
      node_ = std::move(plain);
      ConfigureAll(message.node());
      if (events) events->OnNode(message.node());
    }
  }
  if (!message.rootca().empty() && message.rootca() != roots_) {
    roots_ = message.rootca();
    if (events) events->OnRootCa(roots_);
  }
}

void Core::OnKeys(const pb::SessionMessage& message) {
  std::vector<std::uint64_t> times;
  bool news = false;
  for (const auto& key : message.network_bootstrap_keys()) {
    times.push_back(key.lamport_time());
    news |= std::find(key_times_.begin(), key_times_.end(), times.back()) == key_times_.end();
  }
  if (!news) return;
  key_times_ = std::move(times);
  const auto& keys = message.network_bootstrap_keys();
  for (auto& [name, executor] : parts_.parameters.executors) {
    executor->SetNetworkKeys({keys.begin(), keys.end()});
  }
  if (parts_.parameters.networks) {
    parts_.parameters.networks->SetNetworkKeys({keys.begin(), keys.end()});
  }
}

}  // namespace swarm::agent
