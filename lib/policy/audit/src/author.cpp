#include "audit/author.h"

#include <google/protobuf/util/message_differencer.h>

#include <memory>
#include <utility>

#include "audit/recorder.h"

namespace swarm::audit {

bool ChangesAnything(const AutomaticChange& change) {
  if (!change.before || !change.after || change.before == change.after) return false;
  return change.before->job_status().job_iteration().index() !=
             change.after->job_status().job_iteration().index() ||
         !google::protobuf::util::MessageDifferencer::Equals(change.before->spec(),
                                                             change.after->spec());
}

Author::Author(InstanceContext& host, std::string plugin)
    : recorder_(host.Find<Recorder>()), plugin_(std::move(plugin)) {}

void Author::Update(ComponentContext& context, Action action, TransactionFn fn,
                    Function<void(Status)> done) const {
  if (recorder_ == nullptr) return context.Update(std::move(fn), std::move(done));
  const auto change = std::make_shared<AutomaticChange>(
      AutomaticChange{plugin_, std::move(action.name), std::move(action.reason), nullptr, nullptr});
  context.Update(
      [change, id = std::move(action.service_id), fn = std::move(fn)](Transaction& tx) mutable {
        change->before = tx.Get<pb::Service>(id);
        Status status = fn(tx);
        change->after = tx.Get<pb::Service>(id);
        return status;
      },
      [change, recorder = recorder_, done = std::move(done)](const Status& status) mutable {
        if (status.ok() && ChangesAnything(*change)) recorder->RecordChange(*change);
        done(status);
      });
}

}  // namespace swarm::audit
