#include "replicator.h"

#include <algorithm>

#include "swarm/bind.h"
#include "swarm/network.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/audit.calls.h"

namespace swarm::audit {
namespace {

constexpr Duration kLongPollTimeout = std::chrono::seconds(20);
// Under load, the records within this time share one call.
constexpr Duration kCopyPause = std::chrono::milliseconds(50);
constexpr std::size_t kMostWaitingCopies = 64;

}  // namespace

void Replicator::Begin(RecordCopies::Options options) {
  copies_.emplace(context_.runtime().files(), context_.runtime().clock(), std::move(options));
  ticks_.Reset();
  Tick();
}

void Replicator::End() {
  tick_.reset();
  sources_.clear();
  copies_.reset();
  AnswerWaiting();
}

void Replicator::Tick() {
  // The first ticks come in quick succession. A new manager is still learning of the other
  // managers, and must copy their records before any of them leaves.
  tick_ = loop_->After(ticks_.Next(), [this] { Tick(); });
  auto before = std::exchange(sources_, {});
  for (const Member& member : manager_.Members()) {
    if (member.self) continue;
    auto& source = sources_[member.node_id] = before[member.node_id];
    if (source) continue;
    source = std::make_shared<Source>();
    source->node_id = member.node_id;
    Ask(*source);
  }
  std::erase_if(waiting_, [now = context_.runtime().clock().SteadyNow()](Waiting& one) {
    if (now >= one.deadline) one.reply(Payload::Of(api::CopyRecordsResponse()));
    return now >= one.deadline;
  });
}

void Replicator::Ask(Source& source) {
  if (!copies_) return;
  api::CopyRecordsRequest request = copies_->Request();
  for (const Member& member : manager_.Members()) {
    if (member.self || member.reachable) request.add_skipped(member.node_id);
    if (member.node_id != source.node_id || source.channel) continue;
    DialOptions dial;
    dial.server_name = "swarm-manager";
    if (auto channel = context_.network().Dial(member.address, std::move(dial)); channel.ok())
      source.channel = *channel;
  }
  if (!source.channel) return AskAgain(source, {Code::kUnavailable, "it has no address"});
  CallOptions options;
  options.timeout = kLongPollTimeout + std::chrono::seconds(10);
  const auto answered = [this, &source, request](
                            const Result<std::shared_ptr<const api::CopyRecordsResponse>>& answer) {
    if (!answer.ok() || !copies_) return AskAgain(source, answer.status());
    const Status added = copies_->Add(request, **answer);
    if (added.ok()) source.fault.reset();
    if (!added.ok() && !source.fault)
      source.fault =
          context_.logger().Raise("another manager's audit records are not copied",
                                  {{"node.id", source.node_id}, {"error", added.message()}});
    AskAgain(source, added);
  };
  CallUnary(*source.channel, api::AuditPeers::kCopyRecords, std::move(options), request,
            Bind(loop_, std::weak_ptr(sources_.at(source.node_id)), answered));
}

void Replicator::AskAgain(Source& source, const Status& last) {
  last.ok() ? source.retries.Reset() : source.channel.reset();
  source.pause = loop_->After(last.ok() ? kCopyPause : source.retries.Next(),
                              [this, &source] { Ask(source); });
}

void Replicator::Serve(api::CopyRecordsRequest request, UnaryReply reply) {
  if (!copies_) return reply(Status(Code::kUnavailable, "this node is not a manager"));
  auto answer = copies_->Answer(request);
  if (!answer.ok()) return reply(answer.status());
  if (!answer->lines().empty() || waiting_.size() >= kMostWaitingCopies)
    return reply(Payload::Of(*std::move(answer)));
  waiting_.push_back({std::move(request), std::move(reply),
                      context_.runtime().clock().SteadyNow() + kLongPollTimeout});
}

void Replicator::AnswerWaiting() {
  for (Waiting& one : std::exchange(waiting_, {}))
    Serve(std::move(one.request), std::move(one.reply));
}

void Replicator::Search(api::ListRecordsRequest request, std::set<std::string> skipped,
                        Function<void(Result<RecordCopies::Found>)> done) {
  loop_->Post([this, request = std::move(request), skipped = std::move(skipped),
               done = std::move(done)]() mutable {
    if (copies_) Tick();
    copies_ ? done(copies_->Search(request, skipped)) : done(RecordCopies::Found());
  });
}

}  // namespace swarm::audit
