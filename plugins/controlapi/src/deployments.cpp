// Validates a deployment: its writes run in their order, in a transaction that is never stored.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admission/warnings.h"
#include "planned_writes.h"
#include "registrar.h"
#include "registry/reference.h"
#include "reviewed_write.h"
#include "swarm/store_errors.h"
#include "swarmd/v1/deployments.calls.h"
#include "validation/planned_view.h"
#include "validation/writes.h"

namespace swarm::controlapi {
namespace {

// A transaction that writes only to a PlannedView in memory. Like the store, it keeps names unique,
// but it does not compare versions.
class PlannedTransaction final : public Transaction {
 public:
  explicit PlannedTransaction(ViewPtr stored) : view_(std::move(stored)) {}

  validation::PlannedView& view() { return view_; }

  MessagePtr GetMessage(Table table, std::string_view id) const noexcept override {
    return view_.GetMessage(table, id);
  }
  TaskPtr GetTask(std::string_view id) const noexcept override { return view_.GetTask(id); }
  Status FindMessages(Table table, const By& by,
                      Function<bool(const MessagePtr&)> visit) const noexcept override {
    return view_.FindMessages(table, by, std::move(visit));
  }
  Status FindTasks(const By& by, Function<bool(const TaskPtr&)> visit) const noexcept override {
    return view_.FindTasks(by, std::move(visit));
  }
  std::size_t Count(Table table) const noexcept override { return view_.Count(table); }

  Status CreateMessage(Table table,
                       std::shared_ptr<google::protobuf::Message> object) noexcept override {
    bool taken = false;
    const By name = By::Name(validation::AnnotationsOf(table, *object).name());
    SWARM_RETURN_IF_ERROR(view_.FindMessages(table, name, [&taken](const MessagePtr&) {
      taken = true;
      return false;
    }));
    if (taken) return store_errors::Make(store_errors::kNameConflict);
    return UpdateMessage(table, std::move(object));
  }
  Status UpdateMessage(Table table,
                       std::shared_ptr<google::protobuf::Message> object) noexcept override {
    if (table == Table::kService) ReleasePorts(static_cast<pb::Service*>(object.get()));
    view_.Put(table, validation::IdOf(table, *object), object);
    return Status::Ok();
  }
  Status Delete(Table table, std::string_view id) noexcept override {
    if (!view_.GetMessage(table, id)) return store_errors::Make(store_errors::kNotExist);
    view_.Put(table, std::string(id), nullptr);
    return Status::Ok();
  }
  Status CreateTask(std::shared_ptr<Task> /*task*/) noexcept override { return NoTasks(); }
  Status UpdateTask(std::shared_ptr<Task> /*task*/) noexcept override { return NoTasks(); }

 private:
  static Status NoTasks() { return {Code::kInternal, "a deployment writes no tasks"}; }

  // Frees the published ports of the previous spec, so that later writes may take them. In a real
  // deployment the allocator does this, and the deployment waits for it.
  static void ReleasePorts(pb::Service* service) {
    if (!service->has_endpoint()) return;
    std::set<std::pair<std::uint32_t, int>> chosen;
    for (const pb::PortConfig& port : service->previous_spec().endpoint().ports()) {
      chosen.emplace(port.published_port(), port.protocol());
    }
    auto& ports = *service->mutable_endpoint()->mutable_ports();
    const auto was_chosen = [&chosen](const pb::PortConfig& port) {
      return chosen.contains({port.published_port(), port.protocol()});
    };
    ports.erase(std::remove_if(ports.begin(), ports.end(), was_chosen), ports.end());
  }

  validation::PlannedView view_;
};

template <class Request>
Status TryWithinLimits(const Trial& trial, const Request& request) {
  SWARM_RETURN_IF_ERROR(CheckFieldLimits(request, Registrar::NameIn(request)));
  return Try(trial, request);
}

Status TryWrite(const Trial& trial, const validation::Write& write) {
  using validation::Write;
  if (write.has_refusal()) return validation::StatusOf(write.refusal());
  switch (write.request_case()) {
    case Write::kCreateNetwork:
      return TryWithinLimits(trial, write.create_network());
    case Write::kCreateSecret:
      return TryWithinLimits(trial, write.create_secret());
    case Write::kUpdateSecret:
      return TryWithinLimits(trial, write.update_secret());
    case Write::kCreateConfig:
      return TryWithinLimits(trial, write.create_config());
    case Write::kUpdateConfig:
      return TryWithinLimits(trial, write.update_config());
    case Write::kCreateService:
      return TryWithinLimits(trial, write.create_service());
    case Write::kUpdateService:
      return TryWithinLimits(trial, write.update_service());
    case Write::kRemoveService:
      return TryWithinLimits(trial, write.remove_service());
    case Write::kLoadImage:
      return registry::ParseReference(write.load_image()).status();
    case Write::REQUEST_NOT_SET:
      break;
  }
  return Status::Ok();
}

// One validation under way.
struct Validation {
  const Backend& backend;
  CallContextPtr call;  // may be null
  std::shared_ptr<const validation::Request> request;
  UnaryReply reply;
  PlannedTransaction tx{backend.store().Read()};
  ReviewPtr review = NewReview(backend, call.get(), true);
  validation::Response response = {};
  std::vector<std::string> warnings = {};
  int next = 0;
};

void ValidateBatch(std::unique_ptr<Validation> job);

void PostNextBatch(std::unique_ptr<Validation> job) {
  const Backend& backend = job->backend;
  backend.Aside([job = std::move(job)]() mutable { ValidateBatch(std::move(job)); });
}

// Checks a batch of writes and then posts itself again, because other reads wait for the same
// threads.
void ValidateBatch(std::unique_ptr<Validation> job) {
  constexpr int kWritesPerBatch = 20;
  constexpr std::size_t kMostWarnings = 200;
  if (job->call && job->call->cancelled()) {
    return job->reply(Status(Code::kCancelled, "the call was cancelled"));
  }
  for (int turn = 0; turn < kWritesPerBatch; ++turn, ++job->next) {
    if (job->next == job->request->writes_size() ||
        job->response.refusals_size() == validation::kMaxRefusals) {
      return job->reply(
          admission::WithWarnings(Payload::Of(std::move(job->response)), job->warnings));
    }
    const validation::Write& write = job->request->writes(job->next);
    const Status verdict =
        TryWrite({job->backend, job->call.get(), write.id(), job->tx, *job->review}, write);
    if (const ReviewPtr review = job->review; review->open()) {
      return review->Ask([job = std::move(job)]() mutable { PostNextBatch(std::move(job)); });
    }
    for (std::string& warning : job->review->TakeWarnings()) {
      if (job->warnings.size() < kMostWarnings) job->warnings.push_back(std::move(warning));
    }
    if (verdict.ok()) continue;
    *job->response.add_refusals() = validation::RefusalOf(job->next, verdict);
    job->tx.view().PutStandIn(write);
  }
  PostNextBatch(std::move(job));
}

void ValidateDeployment(const Backend& backend, const CallContextPtr& call,
                        std::shared_ptr<const validation::Request> request, UnaryReply reply) {
  if (const Status bad = validation::CheckRequest(*request); !bad.ok()) return reply(bad);
  std::unique_ptr<Validation> job(
      new Validation{backend, call, std::move(request), std::move(reply)});
  PostNextBatch(std::move(job));
}

// Only collects the refusals, because the plugin `access` has already checked the writes.
Result<Payload> CheckRights(const Backend& /*backend*/, const validation::Request& request) {
  SWARM_RETURN_IF_ERROR(validation::CheckRequest(request));
  validation::Response response;
  for (const validation::Write& write : request.writes()) {
    if (write.has_refusal()) *response.add_refusals() = write.refusal();
  }
  return Payload::Of(std::move(response));
}

}  // namespace

void RegisterDeployments(Registrar& registrar) {
  registrar.Read(swarmd::v1::Deployments::kValidateDeployment, ValidateDeployment);
  registrar.Here(swarmd::v1::Deployments::kCheckRights, CheckRights);
}

}  // namespace swarm::controlapi
