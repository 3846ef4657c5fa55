#include "server_queue.h"

#include <algorithm>
#include <utility>

#include "gotext/gotext.h"
#include "messages.h"
#include "swarm/bind.h"
#include "swarm/times.h"

namespace swarm::admission_http {

http::Options TransportOptions(const swarmd::v1::AdmissionServer& server) {
  http::Options out;
  out.name = "admission";
  // A resource that was written directly, not through this plugin, may hold any value.
  out.timeout = std::clamp(ToDuration(server.timeout()), admission::kShortestTimeout,
                           admission::kLongestTimeout);
  out.most_at_once = kMaxRequestsInFlight;
  out.more_authorities = server.tls_ca();
  // With `tls_ca`, trust only that CA: an empty file takes the place of the machine's trusted CAs.
  if (!server.tls_ca().empty()) out.authorities = "/dev/null";
  return out;
}

ServerQueue::ServerQueue(std::shared_ptr<Loop> loop, Logger logger,
                         swarmd::v1::AdmissionServer server,
                         std::unique_ptr<http::Transport> transport)
    : loop_(std::move(loop)),
      logger_(std::move(logger)),
      server_(std::move(server)),
      timeout_(TransportOptions(server_).timeout),
      transport_(std::move(transport)) {}

void ServerQueue::Ask(std::shared_ptr<const admission::Question> question,
                      Function<void(admission::Answer)> done) {
  if (entries_.size() >= kMaxQuestions) return done(Overloaded());
  const std::uint64_t number = ++last_number_;
  const bool waits = requests_in_flight_ >= kMaxRequestsInFlight;
  auto deadline = loop_->After(
      timeout_, Bind(weak_from_this(), [this, number, waits] { TimeOut(number, waits); }));
  entries_.emplace(number, Entry{std::move(question), std::move(done), std::move(deadline)});
  SendWaiting();
}

// Overload is a refusal, not a server failure, so that a flood of requests cannot bypass the
// server.
admission::Answer ServerQueue::Overloaded() const {
  return {.verdict = {Code::kResourceExhausted, "too many changes wait for the admission server " +
                                                    server_.name() + "; try again later"}};
}

void ServerQueue::TimeOut(std::uint64_t number, bool has_waited) {
  // A question that waited in the queue did not give the server its full timeout, so blame the
  // overload, unless the server is already known not to answer.
  if (has_waited && !server_unresponsive_) return End(number, Overloaded());
  server_unresponsive_ = true;
  const std::string why = "no answer within " + gotext::FormatDuration(timeout_);
  RecordOutcome(why);
  End(number, {.failure = why, .silent = true});
}

void ServerQueue::SendWaiting() {
  while (requests_in_flight_ < kMaxRequestsInFlight) {
    const auto next = entries_.upper_bound(last_sent_);
    if (next == entries_.end()) return;
    last_sent_ = next->first;
    Send(next->first, *next->second.question);
  }
}

void ServerQueue::Send(std::uint64_t number, const admission::Question& question) {
  auto body = BodyOf(question);
  if (!body.ok()) return End(number, {.verdict = body.status()});
  http::Request request{
      "POST", server_.url(), {{"Content-Type", "application/json"}}, *std::move(body)};
  request.follow_redirects = false;
  request.direct = true;
  ++requests_in_flight_;
  auto answered = [this, number,
                   service = question.spec.annotations().name()](const Result<http::Reply>& reply) {
    --requests_in_flight_;
    // Ignore a timeout here. The question's own timer, which began earlier, reports it.
    if (entries_.contains(number) && reply.status().code() != Code::kDeadlineExceeded) {
      admission::Answer answer = AnswerOf(server_.name(), service, reply);
      answer.silent = server_unresponsive_ = !reply.ok();
      RecordOutcome(answer.failure);
      End(number, std::move(answer));
    }
    SendWaiting();
  };
  transport_->Send(std::move(request), Bind(loop_, weak_from_this(), std::move(answered)));
}

void ServerQueue::End(std::uint64_t number, admission::Answer answer) {
  if (auto entry = entries_.extract(number)) entry.mapped().done(std::move(answer));
}

void ServerQueue::EndAll(const Status& why) {
  while (!entries_.empty()) End(entries_.begin()->first, {.verdict = why});
}

// Only the first error of a series is logged, so that a dead server does not flood the log.
void ServerQueue::RecordOutcome(const std::string& failure) {
  if (failure.empty()) {
    failing_.reset();
  } else if (!failing_) {
    failing_ = logger_.Raise("an admission server is failing: see `swarmctl admission ls`",
                             {{"server", server_.name()}, {"error", failure}});
  }
  // Clear the fault after a minute. Only the next question shows whether the server is back, and
  // that may come days later.
  if (failing_)
    forget_failure_ = loop_->After(std::chrono::minutes(1), [this] { failing_.reset(); });
  server_.set_state(failure.empty() ? "ok" : "failing");
  if (!failure.empty()) server_.set_last_error(failure);
}

}  // namespace swarm::admission_http
