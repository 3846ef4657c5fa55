#include "keeper.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "addresses.h"
#include "base/json.h"
#include "engine_client/address.h"
#include "swarm/files.h"

namespace swarm::engine_pool {
namespace {

using std::chrono::seconds;

constexpr Duration kAnswerWithin = seconds(3);
constexpr Duration kBetweenLooks = seconds(3);
// Asking an engine for all that it says of itself costs it something.
constexpr int kWholeLook = 20;
constexpr Duration kLookAgain = seconds(1);
constexpr Duration kLongestPause = seconds(15);
// Without its worker a node counts as down after another fifteen seconds. So an engine that is only
// restarted keeps its tasks.
constexpr Duration kPatience = seconds(4);

// What the cluster shows as the node's address: others could not use a name or a socket. Empty:
// none.
std::string ShownAddress(const std::string& text) {
  const std::string ip = IpOf(text);
  if (ip.empty()) return "";
  const std::string port = text.substr(text.rfind(':'));
  return (ip.find(':') == ip.npos ? ip : "[" + ip + "]") + port;
}

}  // namespace

Keeper::Keeper(Household& household, const pb::Resource& record)
    : household_(household),
      address_(record.annotations().name()),
      claim_(LabelOf(record, kClaim)),
      logger_(household.logger.With("engine", address_)),
      engine_id_(LabelOf(record, kEngine)),
      node_id_(LabelOf(record, kNode)),
      was_node_(!node_id_.empty()) {}

void Keeper::Begin(engine::Reactor* reactor, Duration delay) {
  reactor_ = reactor;
  LookLater(delay);
}

Ledger::Labels Keeper::Report() const {
  if (!heard_) return {};
  const char* state = worker_ == Worker::kReady ? kReady : was_node_ ? kLost : kPending;
  return {{kState, state}, {kReason, why_}, {kEngine, engine_id_}, {kNode, node_id_}};
}

void Keeper::LookLater(Duration delay) {
  const Duration jitter = household_.random.Between(Duration::zero(), delay / 5 + Duration(1));
  timer_ = household_.loop->After(delay + jitter, [this] {
    const auto fired = std::move(timer_);
    Look();
  });
}

// How it is reached may have changed since it answered last.
void Keeper::Look() {
  if (client_) return Ask();
  household_.ledger.GetAccess(address_, claim_,
                              Here([this, look = look_](const Result<Access>& access) {
                                if (look != look_) return;
                                const Status opened = Open(access);
                                opened.ok() ? Ask() : OnFailure(opened);
                              }));
}

Status Keeper::Open(const Result<Access>& access) {
  SWARM_ASSIGN_OR_RETURN(access_, access);
  SWARM_RETURN_IF_ERROR(CheckTrust(address_, access_));
  engine::ClientOptions options;
  SWARM_ASSIGN_OR_RETURN(options.address, engine::ParseAddress(address_));
  if (IsRemote(address_)) options.tls = access_.tls;
  options.connect_timeout = options.call_timeout = kAnswerWithin;
  if (reactor_ == nullptr) return {Code::kResourceExhausted, "there are too many open files"};
  SWARM_ASSIGN_OR_RETURN(client_, reactor_->NewClient(std::move(options)));
  return Status::Ok();
}

void Keeper::StopLooking() {
  ++look_;
  timer_.reset();
  call_.reset();
}

void Keeper::Ask() {
  const bool whole = worker_ == Worker::kNone || failures_ > 0 || ++looks_ >= kWholeLook;
  call_ = client_->Send(engine::Request::Get(whole ? "/info" : "/_ping"),
                        Here([this, whole, look = look_](const engine::Reply& reply) {
                          if (look == look_) OnAnswer(reply, whole);
                        }));
}

void Keeper::OnAnswer(const engine::Reply& reply, bool whole) {
  const Status status = reply.ok() && whole ? OnInfo(reply) : reply.status;
  if (!status.ok()) return OnFailure(status);
  failures_ = 0;
  failing_since_.reset();
  if (worker_ == Worker::kReady && !why_.empty()) Say("");
  if (worker_ == Worker::kNone) return StartWorker();
  LookLater(kBetweenLooks);
}

Status Keeper::OnInfo(const engine::Reply& reply) {
  looks_ = 0;
  SWARM_ASSIGN_OR_RETURN(const nlohmann::json info, reply.Json());
  SWARM_ASSIGN_OR_RETURN(Found found, Examine(info, household_.runtime.clock().Now()));
  const std::string twin = household_.twin(found.id, address_);
  if (!twin.empty()) return IsTwin(twin);
  if (found_ && found_->id != found.id && worker_ != Worker::kNone) {
    logger_.Warn("another engine answers at this address: the node of the former one goes down");
    EndWorker();
  }
  found_ = std::move(found);
  return Status::Ok();
}

void Keeper::OnFailure(const Status& why) {
  ++failures_;
  const SteadyTime now = household_.runtime.clock().SteadyNow();
  if (!failing_since_) failing_since_ = now;
  const bool here = worker_ == Worker::kReady || worker_ == Worker::kEntering;
  if (here && now - *failing_since_ < kPatience) {
    Say(why.message());
    return LookLater(kLookAgain);
  }
  Lose(why);
}

void Keeper::Lose(const Status& why) {
  if (worker_ != Worker::kNone) failures_ = 1;
  EndWorker();
  StopLooking();
  client_.reset();
  Say(why.message());
  const int doublings = std::min(failures_, 10);
  LookLater(std::min(kLookAgain * (1 << doublings), kLongestPause));
}

void Keeper::Say(const std::string& why) {
  heard_ = true;
  if (why_ != why) {
    why_ = why;
    if (!why.empty()) {
      const bool ready = worker_ == Worker::kReady;
      logger_.Warn(ready       ? "an engine does not answer"
                   : was_node_ ? "an engine is lost: its node is down until it is back"
                               : "an engine is no node yet",
                   {{"reason", why}});
    }
  }
  household_.changed(address_);
}

void Keeper::StartWorker() {
  worker_ = Worker::kStarting;
  const Applicant applicant{address_, claim_, found_->id, found_->id == engine_id_ ? node_id_ : "",
                            WorkerFolder()};
  household_.ledger.Admit(
      applicant, [self = shared_from_this()](const Result<Admission>& admission) {
        if (admission.ok() && !self->done_) return self->StartWorkerWith(*admission);
        self->OnWorker(admission.ok() ? Status(Code::kCancelled, "the engine leaves the pool")
                                      : admission.status());
      });
}

// The keeper stays until the worker is there, because that has to end in order.
void Keeper::StartWorkerWith(const Admission& admission) {
  if (!admission.node_id.empty()) {
    engine_id_ = found_->id;
    node_id_ = admission.node_id;
  }
  // Events take the same way as the worker itself, and so never come before it.
  const auto follow = [aside = household_.aside](auto tell) {
    return [aside, tell = std::move(tell)](auto... arguments) mutable {
      aside->Post([tell, ... arguments = std::move(arguments)]() mutable { tell(arguments...); });
    };
  };
  GuestEvents events;
  events.ready = follow(Here([this] { OnReady(); }));
  events.ended = follow(Here([this](const Status& why) { OnWorkerEnded(why); }));
  household_.aside->Post([self = shared_from_this(), options = OptionsFor(admission),
                          events = std::move(events)]() mutable {
    auto started = self->household_.guests.Start(options, std::move(events));
    Loop& loop = *self->household_.loop;
    loop.Post([self = std::move(self), started = std::move(started)]() mutable {
      self->OnWorker(std::move(started));
    });
  });
}

void Keeper::OnWorker(Result<std::unique_ptr<Guest>> started) {
  if (!started.ok()) {
    worker_ = Worker::kNone;
    return done_ ? OnWorkerGone() : OnFailure(started.status());
  }
  guest_ = *std::move(started);
  worker_ = Worker::kEntering;
  if (done_) return EndWorker();
  LookLater(kBetweenLooks);
}

void Keeper::OnReady() {
  if (worker_ != Worker::kEntering) return;
  worker_ = Worker::kReady;
  engine_id_ = found_->id;
  node_id_ = guest_->node_id();
  was_node_ = true;
  logger_.Info("an engine is a node", {{"name", found_->name}, {"node.id", node_id_}});
  Say("");
}

void Keeper::OnWorkerEnded(const Status& why) {
  if (worker_ != Worker::kEntering && worker_ != Worker::kReady) return;
  if (why.code() != Code::kNotFound) return Lose(why);
  // Somebody has removed its node. It would be rude to bring it back at once.
  StopLooking();
  EndWorker();
  Say(kNodeRemoved);
}

void Keeper::EndWorker() {
  if (worker_ != Worker::kEntering && worker_ != Worker::kReady) return;
  worker_ = Worker::kEnding;
  const bool leaves = done_ && farewell_ == Farewell::kRemoval;
  guest_->End(leaves, [self = shared_from_this()]() mutable {
    // Not here, on the worker's own thread.
    Loop& aside = *self->household_.aside;
    aside.Post([self = std::move(self)]() mutable {
      self->guest_.reset();
      Loop& loop = *self->household_.loop;
      loop.Post([self = std::move(self)] { self->OnWorkerGone(); });
    });
  });
}

void Keeper::OnWorkerGone() {
  worker_ = Worker::kNone;
  if (!done_) return;
  client_.reset();
  if (farewell_ == Farewell::kRemoval && !node_id_.empty()) household_.ledger.RemoveNode(node_id_);
  household_.aside->Post([self = shared_from_this(), done = std::exchange(done_, [] {})]() mutable {
    if (self->farewell_ != Farewell::kPause) {
      (void)self->household_.runtime.files().RemoveAll(self->Folder());
    }
    done();
  });
}

void Keeper::End(Farewell farewell, Function<void()> done) {
  farewell_ = farewell;
  done_ = std::move(done);
  StopLooking();
  if (worker_ == Worker::kNone) return OnWorkerGone();
  // Else what is under way comes back here.
  EndWorker();
}

std::string Keeper::WorkerFolder() const {
  std::string name = found_->id;
  std::replace(name.begin(), name.end(), ':', '-');
  std::replace(name.begin(), name.end(), '/', '-');
  return Folder() + "/" + name;
}

GuestOptions Keeper::OptionsFor(const Admission& admission) const {
  nlohmann::json docker = {
      {"use", "docker"}, {"default", true}, {"engine", address_}, {"others_reserve", true}};
  if (access_.tls && IsRemote(address_)) {
    const engine::TlsFiles& files = *access_.tls;
    docker["tls"] = true;
    docker["tls_ca"] = files.ca;
    docker["tls_cert"] = files.cert;
    docker["tls_key"] = files.key;
    docker["tls_name"] = files.server_name;
  }
  for (const auto& [name, value] : access_.docker) {
    const nlohmann::json scalar = base::ParseJson(value);
    docker[name] = scalar.is_number() || scalar.is_boolean() ? scalar : nlohmann::json(value);
  }
  const nlohmann::json config = {
      {"node", {{"hostname", found_->name}, {"state_dir", WorkerFolder()}}},
      // Any address will do: see GuestOptions.
      {"join", {{"address", "the-cluster:1"}, {"token", admission.token}}},
      {"plugins",
       {{"executor", nlohmann::json::array({docker})},
        {"control", nlohmann::json::array()},
        {"components", nlohmann::json::array()}}}};
  GuestOptions options;
  options.config = base::WriteJson(config);
  options.node_id = admission.node_id;
  options.address = ShownAddress(address_);
  return options;
}

}  // namespace swarm::engine_pool
