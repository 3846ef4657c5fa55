// What an updater writes into its service: how it stands, and the return to the previous version.
#include <memory>
#include <string>
#include <utility>

#include "conditions/task_status.h"
#include "model/service.h"
#include "service/removed_objects.h"
#include "swarm/times.h"
#include "updater.h"

namespace swarm::orchestrator {
namespace {

using UpdateState = pb::UpdateStatus;

// Mostly, a place is found sooner.
constexpr Duration kPatience = std::chrono::seconds(5);

}  // namespace

void Updater::WriteService(Function<Status(pb::Service&)> edit, std::string rollback_reason) {
  auto shared = std::make_shared<Function<Status(pb::Service&)>>(std::move(edit));
  const audit::Author author = rollback_reason.empty() ? audit::Author() : tools_.author;
  author.Update(
      tools_.context, {id_, "Rollback", std::move(rollback_reason)},
      [id = id_, shared](Transaction& tx) {
        const ServicePtr current = tx.Get<pb::Service>(id);
        if (!current || model::Of(*current).IsStopped()) return Status::Ok();
        auto changed = std::make_shared<pb::Service>(*current);
        SWARM_RETURN_IF_ERROR((*shared)(*changed));
        if (SameContent(*changed, *current)) return Status::Ok();
        return tx.Update(std::move(changed));
      },
      [logger = tools_.context.logger(), id = id_](const Status& status) {
        if (!status.ok()) {
          logger.Warn("cannot store the status of an update",
                      {{"service.id", id}, {"error", status.ToString()}});
        }
      });
}

// Only while the status is the one this update stands for: a user may have changed the service, or
// asked for the previous version, just before.
void Updater::WriteOwn(Function<Status(pb::Service&)> edit, std::string rollback_reason) {
  WriteService(
      [expected = status_, edit = std::move(edit)](pb::Service& service) mutable {
        const bool own = service.has_update_status() && service.update_status().state() == expected;
        return own ? edit(service) : Status::Ok();
      },
      std::move(rollback_reason));
}

void Updater::WriteStarted() {
  status_ = UpdateState::UPDATING;
  WriteService([now = tools_.context.Now()](pb::Service& service) {
    if (service.has_update_status()) return Status::Ok();
    service.mutable_update_status()->set_state(UpdateState::UPDATING);
    service.mutable_update_status()->set_message("update in progress");
    SetTimestamp(now, service.mutable_update_status()->mutable_started_at());
    return Status::Ok();
  });
}

void Updater::WriteCompleted() {
  WriteOwn([now = tools_.context.Now()](pb::Service& service) {
    auto& status = *service.mutable_update_status();
    const bool back = status.state() == UpdateState::ROLLBACK_STARTED;
    if (!back && status.state() != UpdateState::UPDATING) return Status::Ok();
    status.set_state(back ? UpdateState::ROLLBACK_COMPLETED : UpdateState::COMPLETED);
    status.set_message(back ? "rollback completed" : "update completed");
    SetTimestamp(now, status.mutable_completed_at());
    return Status::Ok();
  });
}

void Updater::LookForWaitingLater() {
  if (!std::exchange(will_look_, true)) Later(kPatience, &Updater::TellWhoWaits);
}

void Updater::TellWhoWaits() {
  will_look_ = false;
  const ViewPtr view = tools_.context.Read();
  std::string text;
  for (const auto& [id, active] : waiting_) {
    const TaskPtr task = view->GetTask(id);
    if (!task || !FindsNoNode(*task)) continue;
    const SlotKey& key = active->key;
    text = service_->spec().annotations().name() + "." +
           (key.node_id.empty() ? std::to_string(key.number) : key.node_id) +
           (active->start_first ? " beside the task that it replaces: " : ": ") + task->status.err;
    break;
  }
  WriteOwn([text](pb::Service& service) {
    std::string& message = *service.mutable_update_status()->mutable_message();
    message = conditions::WithWaitingTask(message, text);
    return Status::Ok();
  });
  if (!text.empty()) LookForWaitingLater();
}

void Updater::WritePaused(pb::UpdateStatus::UpdateState state, std::string message) {
  WriteOwn([state, message = std::move(message)](pb::Service& service) {
    service.mutable_update_status()->set_state(state);
    service.mutable_update_status()->set_message(message);
    return Status::Ok();
  });
}

// A rollback to a version that can no longer run would only stop the tasks that still work.
void Updater::RollBackOrPause(const std::string& reason) {
  const ViewPtr view = tools_.context.Read();
  const ServicePtr service = view->Get<pb::Service>(id_);
  const std::string removed =
      service ? services::FirstRemovedObject(service->previous_spec(), *view) : "";
  if (!removed.empty()) {
    return Pause(UpdateState::PAUSED, "update paused" + reason +
                                          "; it cannot be rolled back, because " + removed +
                                          " has been removed");
  }
  WriteRollback(reason);
  Finish();
}

void Updater::WriteRollback(const std::string& reason) {
  WriteOwn(
      [reason](pb::Service& service) {
        auto& status = *service.mutable_update_status();
        if (!service.has_previous_spec()) {
          status.set_state(UpdateState::PAUSED);
          status.set_message("update paused" + reason + "; there is no version to roll back to");
          return Status::Ok();
        }
        status.set_state(UpdateState::ROLLBACK_STARTED);
        status.set_message("update rolled back" + reason);
        service.mutable_spec()->Swap(service.mutable_previous_spec());
        service.clear_previous_spec();
        if (service.has_previous_spec_version()) {
          *service.mutable_spec_version() = service.previous_spec_version();
        } else {
          service.clear_spec_version();
        }
        service.clear_previous_spec_version();
        return Status::Ok();
      },
      "update rolled back" + reason);
}

}  // namespace swarm::orchestrator
