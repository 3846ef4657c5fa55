#include "manager/client.h"

#include <algorithm>
#include <iterator>

#include "base/long_lists.h"
#include "manager/adapter.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

std::optional<SteadyTime> Deadline(const ClientOptions& options) {
  if (!options.timeout) return std::nullopt;
  return options.clock() + *options.timeout;
}

// The parts of a list, one behind the other, are the list.
Result<Payload> JoinParts(Result<Answers> parts) {
  if (!parts.ok()) return parts.status();
  for (std::string bytes;;) {
    SWARM_ASSIGN_OR_RETURN(const std::optional<Payload> part, parts->Next());
    if (!part) return Payload::FromBytes(std::move(bytes));
    bytes += part->Bytes();
  }
}

}  // namespace

Mailbox<Answers::Message>& Answers::Asked() {
  if (!next_) {
    next_ = std::make_shared<Mailbox<Message>>();
    stream_->Read([box = next_](Message message) { box->Put(std::move(message)); });
  }
  return *next_;
}

Answers::Message Answers::Next() {
  Message out = Asked().Take();
  next_.reset();
  if (!out.ok() && reword_) return reword_(out.status());
  return out;
}

Client::Client(Connect connect, ClientOptions options)
    : connect_(std::move(connect)), options_(std::move(options)), deadline_(Deadline(options_)) {}

Status Client::Reach() {
  if (channel_) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(channel_, connect_());
  return Status::Ok();
}

std::optional<Duration> Client::TimeLeft() const {
  if (!deadline_) return std::nullopt;
  return std::max(Duration(0), Duration(*deadline_ - options_.clock()));
}

void Client::RestartTimeout() { deadline_ = Deadline(options_); }

void Client::SetTimeout(std::optional<Duration> timeout) {
  options_.timeout = timeout;
  RestartTimeout();
}

void Client::ExtendTimeout(Duration more) {
  if (deadline_) *deadline_ += more;
}

CallOptions Client::Options() const {
  CallOptions out;
  out.timeout = TimeLeft();
  return out;
}

Result<Payload> Client::Wait(const std::string& method, Payload request) {
  SWARM_RETURN_IF_ERROR(Reach());
  const auto call = [&](CallOptions options) {
    const auto box = std::make_shared<Mailbox<Result<Payload>>>();
    channel_->Call(method, std::move(options), request,
                   [box](Result<Payload> reply) { box->Put(std::move(reply)); });
    return box->Take();
  };
  if (method == pb::Control::kListTasks.path) {
    CallOptions options = Options();
    options.metadata.emplace(base::kReadsPartsKey, "true");
    Result<Payload> list = call(std::move(options));
    if (!base::IsReferralToParts(list.status())) return list;
    list = JoinParts(Open(swarmd::v1::TaskLists::kListTasksInParts.path, request));
    // A Docker Engine that follows passes the referral on, but cannot follow it.
    if (!IsLacking(list.status())) return list;
  }
  Result<Payload> reply = call(Options());
  if (!reply.ok()) return Adapt(*this, method, reply.status());
  return reply;
}

Result<Answers> Client::Open(const std::string& method, Payload request, Metadata metadata) {
  SWARM_RETURN_IF_ERROR(Reach());
  CallOptions options = Options();
  options.metadata = std::move(metadata);
  auto stream = channel_->Open(method, std::move(options));
  stream->Send(std::move(request), [](bool) {});
  stream->CloseSend();
  return Answers(std::move(stream),
                 [this, method](const Status& error) { return ExplainLack(*this, method, error); });
}

Result<std::shared_ptr<ClientStream>> Client::OpenStream(const std::string& method) {
  SWARM_RETURN_IF_ERROR(Reach());
  return channel_->Open(method, Options());
}

std::string Client::NodeName(const std::string& id) {
  if (!options_.resolve_names || id.empty()) return id;
  const auto [entry, fresh] = names_.try_emplace("node " + id, id);
  if (!fresh) return entry->second;
  pb::GetNodeRequest request;
  request.set_node_id(id);
  const auto response = Call(pb::Control::kGetNode, request);
  if (!response.ok()) return id;
  const pb::Node& node = response->node();
  if (!node.spec().annotations().name().empty()) {
    entry->second = node.spec().annotations().name();
  } else if (node.has_description()) {
    entry->second = node.description().hostname();
  }
  return entry->second;
}

std::string Client::ServiceName(const std::string& id) {
  if (!options_.resolve_names || id.empty()) return id;
  const auto [entry, fresh] = names_.try_emplace("service " + id, id);
  if (!fresh) return entry->second;
  pb::GetServiceRequest request;
  request.set_service_id(id);
  const auto response = Call(pb::Control::kGetService, request);
  if (response.ok()) entry->second = response->service().spec().annotations().name();
  return entry->second;
}

std::string Client::TaskName(const std::string& id) {
  if (!options_.resolve_names || id.empty()) return id;
  const auto known = names_.find("task " + id);
  if (known != names_.end()) return known->second;
  pb::GetTaskRequest request;
  request.set_task_id(id);
  const auto response = Call(pb::Control::kGetTask, request);
  return names_["task " + id] = response.ok() ? NameTask(response->task()) : id;
}

void Client::NameTasks(std::vector<pb::Task> tasks) {
  if (!options_.resolve_names) return;
  const auto created = [](const pb::Task& t) {
    return std::pair(t.meta().created_at().seconds(), t.meta().created_at().nanos());
  };
  std::stable_sort(tasks.begin(), tasks.end(), [&created](const pb::Task& a, const pb::Task& b) {
    return created(a) > created(b);
  });
  for (const pb::Task& task : tasks) {
    // Who has a name keeps it.
    const auto [name, fresh] = names_.try_emplace("task " + task.id());
    if (fresh) name->second = NameTask(task);
  }
}

std::string Client::NameTask(const pb::Task& task) {
  constexpr std::size_t kEnoughOfId = 12;
  const std::string name = ServiceName(task.service_id()) + "." + std::to_string(task.slot());
  // Tasks of global services are told apart by their nodes.
  const std::string place = name + (task.slot() == 0 ? "@" + task.node_id() : "");
  if (taken_.insert(place).second) return name;
  return name + "." + task.id().substr(0, kEnoughOfId);
}

Result<std::vector<pb::Task>> ListTasks(Client& client,
                                        const pb::ListTasksRequest::Filters& filters) {
  pb::ListTasksRequest request;
  *request.mutable_filters() = filters;
  SWARM_ASSIGN_OR_RETURN(auto found, client.Call(pb::Control::kListTasks, request));
  return std::vector<pb::Task>(std::make_move_iterator(found.mutable_tasks()->begin()),
                               std::make_move_iterator(found.mutable_tasks()->end()));
}

}  // namespace swarm::ctl
