#include "reviewed_write.h"

#include <string>
#include <utility>

#include "admission/warnings.h"
#include "kit/caller.h"

namespace swarm::controlapi {
namespace {

struct ReviewedWrite {
  Call call;
  ReviewPtr review;
  std::function<void(Call, ReviewPtr)> attempt;
};

void AttemptWrite(const std::shared_ptr<ReviewedWrite>& write) {
  auto reply = [write](Result<Payload> result) {
    if (result.ok()) {
      return write->call.reply(
          admission::WithWarnings(*std::move(result), write->review->TakeWarnings()));
    }
    if (!write->review->open()) return write->call.reply(std::move(result));
    write->review->Ask([write] {
      // A client that has given up does not expect the change any more.
      if (write->call.context && write->call.context->cancelled()) {
        return write->call.reply(Status(Code::kCancelled, "the call was cancelled"));
      }
      AttemptWrite(write);
    });
  };
  // A Gate::Pass marks a call as being in progress (gate.h). Each attempt gets an empty pass,
  // because `write` holds the call's pass until the last attempt.
  write->attempt({write->call.backend, {}, std::move(reply), write->call.context}, write->review);
}

}  // namespace

ReviewPtr NewReview(const Backend& backend, const CallContext* caller, bool dry_run) {
  const access::Caller who = caller != nullptr ? access::CallerOf(*caller) : access::Caller();
  const std::string text = who.Text();
  admission::User user{text.substr(0, text.find(':')), who.name,
                       std::string(access::RoleName(who.role))};
  return std::make_shared<admission::Review>(backend.gatekeepers().client(), std::move(user),
                                             dry_run);
}

void WriteReviewed(Call call, bool dry_run, std::function<void(Call, ReviewPtr)> attempt) {
  ReviewPtr review = NewReview(*call.backend, call.context.get(), dry_run);
  AttemptWrite(std::make_shared<ReviewedWrite>(
      ReviewedWrite{std::move(call), std::move(review), std::move(attempt)}));
}

}  // namespace swarm::controlapi
