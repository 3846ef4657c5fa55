#include "rights/records.h"

#include <cstdlib>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "audit/recorder.h"
#include "base/json.h"
#include "base/strings.h"
#include "engines/engines.h"
#include "http/stream.h"
#include "json_message.h"
#include "model/stack.h"
#include "swarm/store.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::dockerapi {
namespace {

using swarmd::v1::AuditRecord;

std::string ObjectKindOf(std::string collection) {
  if (collection == "swarm") return "cluster";
  if (collection == "build" || collection == "commit") return "image";
  if (collection.ends_with('s')) collection.pop_back();
  return collection;
}

// Returns the name of the object that a request such as POST /images/create makes. Other query
// parameters, such as build arguments, may be secret and are not recorded.
std::string NewObjectName(const Request& request) {
  for (const char* key : {"name", "fromImage", "t", "repo"}) {
    if (!request.Query(key).empty()) return std::string(request.Query(key));
  }
  return TextIn(base::ParseJson(request.body), "Name");
}

AuditRecord RecordOf(const access::Caller& caller, const Request& request) {
  AuditRecord record;
  record.set_user(caller.Text());
  record.set_from(caller.address);
  record.set_via("docker");
  record.set_method(request.method + " " + request.path);
  const std::vector<std::string> parts = base::SplitNonEmpty(request.path, "/");
  if (parts.empty()) return record;
  record.set_kind(ObjectKindOf(parts[0]));
  const bool whole_collection =
      parts.size() == 1 || parts[0] == "swarm" || parts[0] == "system" ||
      (parts.size() == 2 && (request.method == "POST" || parts[1] == "json"));
  if (whole_collection) {
    record.set_name(NewObjectName(request));
    return record;
  }
  // The names of images and of a pool's objects have slashes.
  const bool has_action = parts.size() > 2 && request.method != "DELETE";
  record.set_name(
      base::Join(std::span(parts).subspan(1, parts.size() - (has_action ? 2 : 1)), "/"));
  record.set_method(request.method + " /" + parts[0] + "/{id}" +
                    (has_action ? "/" + parts.back() : ""));
  return record;
}

// An engine's errors may quote the request's environment variables, so only their status is
// recorded.
void SetOutcome(int status, AuditRecord* record) {
  const bool refused = status == 401 || status == 403;
  const bool ok = status > 0 && status < 400;
  record->set_outcome(ok ? "ok" : refused ? "refused" : "failed");
  if (ok) return;
  record->set_message(status > 0 ? "HTTP status " + std::to_string(status)
                                 : "the connection ended before the engine answered");
}

// A client's connection that records the status of the response that is written to it.
class RecordingStream final : public http::Stream {
 public:
  RecordingStream(std::shared_ptr<http::Stream> client, audit::Recorder& recorder,
                  AuditRecord record)
      : client_(std::move(client)), recorder_(&recorder), record_(std::move(record)) {}
  ~RecordingStream() override { Record(0); }

  void Read(Function<void(const Result<std::string_view>&)> done) override {
    client_->Read(std::move(done));
  }
  void Write(std::string bytes, Function<void(const Status&)> done) override {
    constexpr std::string_view kVersion = "HTTP/1.1 ";
    if (recorder_ != nullptr) {
      // Skip an interim "100 Continue", and record the status of the final response.
      const std::size_t at = bytes.starts_with("HTTP/1.1 100") ? bytes.find("HTTP/1.", 1) : 0;
      if (at != std::string::npos && at + kVersion.size() < bytes.size()) {
        Record(std::atoi(&bytes[at + kVersion.size()]));
      }
    }
    client_->Write(std::move(bytes), std::move(done));
  }
  void EndWriting() override { client_->EndWriting(); }
  void Finish() override { client_->Finish(); }
  void Close() override { client_->Close(); }

 private:
  void Record(int status) {
    if (recorder_ == nullptr) return;
    SetOutcome(status, &record_);
    std::exchange(recorder_, nullptr)->Record(std::move(record_));
  }

  const std::shared_ptr<http::Stream> client_;
  audit::Recorder* recorder_;  // null once the record has been written
  AuditRecord record_;
};

}  // namespace

bool BypassesRpcTable(const Request& request) {
  const std::string& path = request.path;
  if (request.method == "GET" || request.method == "HEAD") {
    return request.method == "GET" && path.starts_with("/containers/") &&
           (path.ends_with("/archive") || path.ends_with("/export") ||
            path.ends_with("/attach/ws"));
  }
  if (path.starts_with("/swarm/")) return path != "/swarm/update";
  const bool changes_nothing = path == "/auth" || path.starts_with("/session") ||
                               path.ends_with("/resize") || path.ends_with("/wait");
  return path.ends_with("/prune") || (IsForEngines(request) && !changes_nothing);
}

void RecordRequest(audit::Recorder* recorder, const access::Caller& caller, const Request& request,
                   const Response& response) {
  if (recorder == nullptr) return;
  AuditRecord record = RecordOf(caller, request);
  SetOutcome(response.status, &record);
  const Json body = base::ParseJson(response.body);
  if (record.outcome() == "refused") record.set_message(TextIn(body, "message"));
  if (request.path.ends_with("/create")) record.set_id(TextIn(body, "Id"));
  recorder->Record(std::move(record));
}

void RecordTaskCall(const Api& api, const pb::Task& task, const std::string& method,
                    const std::string& message, const Status& outcome) {
  if (api.recorder == nullptr) return;
  // Prefer the service's current labels to the task's: the service may have moved to another stack.
  const Store* store = api.manager.store();
  const auto service =
      store != nullptr ? store->Read()->Get<pb::Service>(task.service_id()) : nullptr;
  const pb::Annotations& about =
      service ? service->spec().annotations() : task.service_annotations();
  AuditRecord record;
  record.set_user(api.caller.Text());
  record.set_from(api.caller.address);
  record.set_via("docker");
  record.set_method(method);
  record.set_kind("task");
  record.set_id(task.id());
  record.set_name(about.name() + "." +
                  (task.slot() != 0 ? std::to_string(task.slot()) : task.node_id()));
  record.set_stack(model::StackOf(about));
  record.set_outcome(outcome.ok() ? "ok" : "failed");
  record.set_message(outcome.ok() ? message : outcome.message());
  api.recorder->Record(std::move(record));
}

void RecordRoute(audit::Recorder* recorder, const access::Caller& caller, const Request& head,
                 http::Route* route) {
  if (route->refusal) return RecordRequest(recorder, caller, head, *route->refusal);
  if (recorder == nullptr || !route->take_over) return;
  route->take_over = [recorder, record = RecordOf(caller, head),
                      next = std::move(route->take_over)](http::HandOver request) {
    request.client = std::make_shared<RecordingStream>(request.client, *recorder, record);
    next(std::move(request));
  };
}

}  // namespace swarm::dockerapi
