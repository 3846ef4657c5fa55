// The routes of /tasks.
#include <optional>
#include <string>
#include <utility>

#include "json_list.h"
#include "swarm/routes.h"
#include "swarm/shapes.h"
#include "swarm/streams.h"
#include "swarm/task_parts.h"
#include "wire_message.h"

namespace swarm::dockerapi {
namespace {

// A list with more bytes than this is streamed, and the client's connection is then closed.
constexpr std::size_t kMaxBufferedListBytes = 8 << 20;
constexpr std::size_t kPieceBytes = 64 << 10;

Result<Filters> TaskFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"id", "name", "label", "service", "node",
                                                  "desired-state", "runtime", "_up-to-date"});
}

bool FitsServiceLabels(const Filters& filters, const WireMessage& task) {
  if (!filters.Has("label")) return true;
  const std::string_view bytes = task.Get(pb::Task::kServiceAnnotationsFieldNumber).bytes;
  pb::Annotations annotations;
  return annotations.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) &&
         filters.FitsLabels(annotations.labels());
}

// Produces the JSON of a task list in pieces. `filters` must outlive this object.
class TaskListText {
 public:
  TaskListText(Manager manager, pb::ListTasksRequest request, const Filters& filters)
      : parts_(std::move(manager), std::move(request)), filters_(filters) {}

  bool ended() const { return ended_; }

  // Returns the next piece. Only the last piece is shorter than `bytes`.
  Async<Result<std::string>> NextPiece(std::size_t bytes) {
    std::string piece = std::exchange(begun_, true) ? "" : "[";
    while (!ended_ && piece.size() < bytes) {
      SWARM_CO_ASSIGN_OR_RETURN(const std::optional<Payload> part, co_await parts_.Next());
      ended_ = !part;
      // Reserve the full size at once, because repeated growth would copy megabytes.
      if (part && piece.size() > kPieceBytes) piece.reserve(bytes);
      if (part) AppendPart(part->Bytes(), piece);
    }
    if (ended_) piece += ']';
    co_return piece;
  }

 private:
  void AppendPart(const std::string& bytes, std::string& json) {
    // The JSON is rarely more than three times as long as the encoded tasks.
    json.reserve(json.size() + bytes.size() * 3);
    const WireMessage listed(bytes);
    for (const WireMessage::Entry& entry : listed.entries()) {
      if (entry.number != pb::ListTasksResponse::kTasksFieldNumber) continue;
      const WireMessage task(entry.bytes);
      if (!FitsServiceLabels(filters_, task)) continue;
      if (std::exchange(has_tasks_, true)) json += ',';
      writer_.Append(task, json);
    }
  }

  TaskParts parts_;
  const Filters& filters_;
  ListItemWriter writer_{*pb::Task::descriptor(), kTaskShape, pb::Task::kSpecFieldNumber};
  bool begun_ = false;
  bool has_tasks_ = false;
  bool ended_ = false;
};

// Prepares each piece while the previous piece is being sent.
Async<Status> WriteTaskList(TaskListText& text, std::string piece, Exchange& client) {
  for (bool last = false; !last;) {
    last = text.ended();
    if (last) piece += '\n';
    const Future<bool> writing = WritePiece(client, std::exchange(piece, ""));
    if (!last) {
      SWARM_CO_ASSIGN_OR_RETURN(piece, co_await text.NextPiece(kPieceBytes));
    }
    const bool written = co_await writing;
    if (!written) break;
  }
  co_return Status::Ok();
}

AsyncResponse ListTasks(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, TaskFilters(call.request));
  pb::ListTasksRequest list;
  auto* wanted = list.mutable_filters();
  SetCommonFilters(filters, wanted);
  for (const std::string& name : filters.Of("service")) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto service, co_await Find<Services>(api.manager, name));
    wanted->add_service_ids(service->id());
  }
  for (const std::string& name : filters.Of("node")) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto node, co_await Find<Nodes>(api.manager, name));
    wanted->add_node_ids(node->id());
  }
  SWARM_CO_RETURN_IF_ERROR(AddEnumFilter(filters, "desired-state", pb::TaskState_descriptor(),
                                         wanted->mutable_desired_states()));
  for (const std::string& runtime : filters.Of("runtime")) wanted->add_runtimes(runtime);
  // Docker hides the tasks of plugins and of attached containers.
  if (!filters.Has("runtime")) wanted->add_runtimes("container");
  wanted->set_up_to_date(filters.Has("_up-to-date"));
  TaskListText text(api.manager, std::move(list), filters);
  SWARM_CO_ASSIGN_OR_RETURN(std::string first, co_await text.NextPiece(kMaxBufferedListBytes));
  if (text.ended()) co_return JsonResponse(std::move(first));
  const std::string type = "application/json";
  Async<Status> writer = WriteTaskList(text, std::move(first), *call.exchange);
  co_return co_await StreamResponse(api, call, type, std::move(writer));
}

AsyncResponse InspectTask(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto task, co_await Find<Tasks>(api.manager, call.object));
  co_return ObjectResponse(*task, kTaskShape);
}

}  // namespace

Routes TaskRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/tasks", ListTasks},
                                      {"GET", "/tasks/{}", InspectTask}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
