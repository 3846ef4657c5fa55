#include "notifier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "kit/caller.h"
#include "kit/standby.h"
#include "kit/text.h"
#include "message.h"
#include "swarm/times.h"
#include "swarmd/v1/notifications.calls.h"
#include "webhook.h"

namespace swarm::notify {
namespace {

constexpr Duration kCheckInterval = std::chrono::seconds(2);

Status CheckReceiverName(const std::string& name) { return kit::CheckName(name, "a webhook's"); }

Status NoSuchReceiver(const std::string& name) {
  return {Code::kNotFound,
          "there is no webhook " + name + "\nhint: `swarmctl notify ls` lists them"};
}

// The ID is random, so that a webhook that is re-created under the same name inherits no state.
Status CreateReceiver(Transaction& tx, const std::string& id, const api::StoredReceiver& receiver) {
  const std::string& name = receiver.receiver().name();
  if (!kReceivers.Has(tx, name)) return kReceivers.Put(tx, name, receiver, {.id = id});
  return {Code::kAlreadyExists,
          "the webhook " + name +
              " exists already\nhint: to replace it, first run `swarmctl notify rm " + name + "`"};
}

Status RemoveReceiver(Transaction& tx, const std::string& name) {
  return kReceivers.Has(tx, name) ? kReceivers.Remove(tx, name) : NoSuchReceiver(name);
}

}  // namespace

void FindFailingReceivers(const View& view, WallTime /*now*/, std::vector<Problem>* out) {
  for (const auto& [name, id, stored] : kReceivers.List(view)) {
    const api::Receiver& receiver = stored.receiver();
    if (!receiver.failing() || !CheckReceiverName(name).ok()) continue;
    // Omit the error: it can name the webhook's host, which only admins may see.
    out->push_back({.key = ProblemKey("receiver", id, "failing"),
                    .subject = "The webhook",
                    .name = name,
                    .summary = "does not accept notifications, so problems are not reported",
                    .recovery = "accepts notifications again",
                    .notify_after = std::chrono::minutes(15),
                    .since = ToWallTime(receiver.last_error_at()),
                    .command = "swarmctl notify test " + name});
  }
}

Notifier::Notifier(ComponentContext& context, InstanceContext& host,
                   std::unique_ptr<http::Transport> transport)
    : context_(context),
      heading_("swarmd on " + Literal(host.node().hostname) + ":"),
      problems_(host.Find<Problems>()),
      transport_(std::move(transport)),
      methods_(context, host.router()) {}

void Notifier::Begin(const ViewPtr& /*view*/) {
  LoadReceivers();
  methods_.Add(api::Notifications::kAddReceiver, this, &Notifier::Add);
  methods_.Add(api::Notifications::kListReceivers, this, &Notifier::List);
  methods_.Add(api::Notifications::kTestReceiver, this, &Notifier::Test);
  methods_.Add(api::Notifications::kRemoveReceiver, this, &Notifier::Remove);
}

void Notifier::OnCommit(const Commit& commit) {
  if (!kReceivers.Changed(commit).empty()) LoadReceivers();
}

Status Notifier::Add(const CallContext& call, const api::AddReceiverRequest& request,
                     UnaryReply& reply) {
  SWARM_RETURN_IF_ERROR(CheckReceiverName(request.name()));
  SWARM_RETURN_IF_ERROR(CheckUrl(request.url()));
  api::StoredReceiver stored;
  stored.set_url(request.url());
  api::Receiver& public_info = *stored.mutable_receiver();
  public_info.set_name(request.name());
  public_info.set_created_by(access::CallerOf(call).Text());
  SetTimestamp(context_.Now(), public_info.mutable_created_at());
  WriteAndAnswer(
      [id = context_.NewId(), stored](Transaction& tx) { return CreateReceiver(tx, id, stored); },
      public_info, std::move(reply));
  return Status::Ok();
}

Status Notifier::Remove(const CallContext& /*call*/, const api::ReceiverRequest& request,
                        UnaryReply& reply) {
  SWARM_RETURN_IF_ERROR(CheckReceiverName(request.name()));
  api::Receiver answer;
  answer.set_name(request.name());
  WriteAndAnswer([name = request.name()](Transaction& tx) { return RemoveReceiver(tx, name); },
                 std::move(answer), std::move(reply));
  return Status::Ok();
}

void Notifier::WriteAndAnswer(TransactionFn write, api::Receiver answer, UnaryReply reply) {
  context_.Update(std::move(write), [this, answer = std::move(answer),
                                     reply = std::move(reply)](const Status& written) mutable {
    if (!written.ok()) return reply(written);
    // Reload now, because the client's next call may come before the commit's event.
    LoadReceivers();
    reply(Payload::Of(std::move(answer)));
  });
}

Status Notifier::List(const CallContext& /*call*/, const api::ListReceiversRequest& /*request*/,
                      UnaryReply& reply) {
  api::ListReceiversResponse response;
  for (const auto& [id, receiver] : receivers_) {
    api::Receiver& public_info = *response.add_receivers() = receiver.public_info;
    public_info.set_waiting(receiver.outbox.waiting());
  }
  reply(Payload::Of(std::move(response)));
  return Status::Ok();
}

Status Notifier::Test(const CallContext& /*call*/, const api::ReceiverRequest& request,
                      UnaryReply& reply) {
  const std::string& name = request.name();
  SWARM_RETURN_IF_ERROR(CheckReceiverName(name));
  const auto found = std::ranges::find_if(
      receivers_, [&name](const auto& one) { return one.second.public_info.name() == name; });
  if (found == receivers_.end()) return NoSuchReceiver(name);
  if (std::exchange(found->second.testing, true)) {
    return {Code::kFailedPrecondition,
            "a test of the webhook " + name + " is in progress: try again in a few seconds"};
  }
  Post(found->first, heading_ + "\nThis is a test of the webhook " + Literal(name) + ".",
       [name, reply = std::move(reply)](Receiver* receiver, Duration /*retry_after*/) mutable {
         if (receiver == nullptr) return reply(NoSuchReceiver(name));
         receiver->testing = false;
         if (receiver->public_info.failing()) {
           return reply(Status(Code::kFailedPrecondition,
                               "the webhook " + name + " did not accept the leader's message: " +
                                   receiver->public_info.last_error()));
         }
         receiver->outbox.Reachable();
         reply(Payload::Of(api::Receiver(receiver->public_info)));
       });
  return Status::Ok();
}

void Notifier::LoadReceivers() {
  const ViewPtr view = context_.Read();
  std::erase_if(receivers_,
                [&view](const auto& one) { return !view->Get<pb::Resource>(one.first); });
  for (const auto& [name, id, stored] : kReceivers.List(*view)) {
    if (receivers_.contains(id) || receivers_.size() >= kMaxReceivers ||
        name != stored.receiver().name())
      continue;
    ReportedAlerts reported;
    for (const auto& [key, alert] : stored.reported()) {
      reported[key] = {alert.subject(), alert.recovery()};
    }
    receivers_.emplace(id, Receiver{stored.receiver(), stored.url(), Outbox(std::move(reported))});
  }
  if (receivers_.empty()) {
    watch_.reset();
  } else if (!watch_) {
    BeginWatching();
  }
}

void Notifier::BeginWatching() {
  watch_ = std::make_shared<ProblemWatch>();
  for (const auto& [id, receiver] : receivers_) {
    for (const auto& one : receiver.outbox.reported()) watch_->alerts.Resume(one.first);
  }
  if (problems_ != nullptr) return Tick();
  context_.logger().Error(
      "webhooks get no notifications, because no plugin lists the cluster's problems: add "
      "controlapi to plugins.control");
}

void Notifier::Tick() {
  problems_->List(
      context_.Bind(Bind(std::weak_ptr(watch_), std::bind_front(&Notifier::OnProblems, this))));
}

void Notifier::OnProblems(ProblemList list) {
  watch_->timer = context_.loop().After(kCheckInterval, [this] { Tick(); });
  const ViewPtr view = context_.Read();
  // A cluster that was recovered from a backup sends nothing while on standby, because the original
  // cluster may still use the same webhooks.
  if (kit::IsOnStandby(*view)) return;
  Findings findings{{}, std::move(list.undecided), list.may_lack_checks};
  for (const Problem& problem : list.problems) findings.alerts.push_back(AlertOf(problem));
  const SteadyTime now = context_.SteadyNow();
  const Firing firing = watch_->alerts.Step(std::move(findings), now);
  for (auto& [id, receiver] : receivers_) {
    if (auto news = receiver.outbox.Step(firing, now)) Deliver(id, *std::move(news), *view);
  }
}

void Notifier::Deliver(const std::string& id, News news, const View& view) {
  for (auto& [key, ended] : news.ended) ended.recovery = RecoveryText(view, key, ended.recovery);
  const std::string text = MessageText(heading_, news, context_.Now());
  Post(id, text, [this, news = std::move(news)](Receiver* receiver, Duration retry_after) {
    if (receiver == nullptr) return;
    if (receiver->public_info.failing())
      return receiver->outbox.Failed(retry_after, context_.SteadyNow());
    receiver->outbox.Delivered(news, context_.SteadyNow());
  });
}

void Notifier::Post(const std::string& id, const std::string& text,
                    Function<void(Receiver*, Duration)> done) {
  auto answered = [this, id, done = std::move(done)](const Result<http::Reply>& reply) mutable {
    const auto found = receivers_.find(id);
    if (found == receivers_.end()) return done(nullptr, Duration());
    Receiver& receiver = found->second;
    Record(DeliveryError(receiver.url, reply), &receiver);
    done(&receiver, reply.ok() ? reply->retry_after : Duration());
    if (std::exchange(receiver.unsaved, false)) saver_.Enqueue(id);
  };
  transport_->Send(WebhookRequest(receivers_.at(id).url, text), context_.Bind(std::move(answered)));
}

// Records the result of a delivery. `error` is empty after a success. Only the first error of a
// series is logged and stored, so a dead webhook does not fill the log.
void Notifier::Record(const std::string& error, Receiver* receiver) {
  api::Receiver& public_info = receiver->public_info;
  const bool failed = !error.empty();
  if (failed && !public_info.failing()) {
    context_.logger().Warn("a webhook does not accept notifications: see `swarmctl notify ls`",
                           {{"receiver", public_info.name()}, {"error", error}});
  }
  if (!failed || !public_info.failing()) receiver->unsaved = true;
  public_info.set_failing(failed);
  if (failed) public_info.set_last_error(error);
  SetTimestamp(context_.Now(), failed ? public_info.mutable_last_error_at()
                                      : public_info.mutable_last_delivery_at());
}

void Notifier::Save(const std::string& id, kit::Reconciler::Done done) {
  if (!receivers_.contains(id)) return done({});
  const Receiver* receiver = &receivers_.at(id);
  api::StoredReceiver stored;
  *stored.mutable_receiver() = receiver->public_info;
  stored.set_url(receiver->url);
  for (const auto& [key, reported] : receiver->outbox.reported()) {
    api::StoredReceiver::Alert& alert = (*stored.mutable_reported())[key];
    alert.set_subject(reported.subject);
    alert.set_recovery(reported.recovery);
  }
  context_.Update(
      [id, stored = std::move(stored)](Transaction& tx) {
        return tx.Get<pb::Resource>(id) ? kReceivers.Put(tx, stored.receiver().name(), stored)
                                        : Status::Ok();
      },
      std::move(done));
}

}  // namespace swarm::notify
