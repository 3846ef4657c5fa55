#include "terminals.h"

#include <algorithm>
#include <utility>

#include "base/encoding.h"
#include "base/json.h"
#include "event_stream.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/task_streams.calls.h"
#include "token.h"

namespace swarm::webview {
namespace {

using swarmd::v1::TaskStreamRequest;

constexpr Duration kKeepAlivePeriod = std::chrono::seconds(20);
constexpr std::size_t kLargestInput = std::size_t{64} << 10;

std::string OwnerOf(const access::Caller& caller) { return caller.Text() + " " + caller.serial; }

// Returns whether the body has a size.
bool ReadSize(const Json& body, TaskStreamRequest::TerminalSize* size) {
  const auto read = [&body](const char* name) -> std::uint32_t {
    const auto value = body.find(name);
    if (value == body.end() || !value->is_number_unsigned()) return 0;
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(value->get<std::uint64_t>(), 1000));
  };
  size->set_rows(read("rows"));
  size->set_columns(read("columns"));
  return size->rows() != 0 && size->columns() != 0;
}

}  // namespace

Terminals::Terminals(std::unique_ptr<Random> random, Loop& loop)
    : random_(std::move(random)), loop_(loop) {}

void Terminals::Open(Channel& channel, const access::Caller& caller, const std::string& task_id,
                     const ExchangePtr& exchange) {
  const Json body = base::ParseJson(exchange->request().body);
  const auto command = body.find("command");
  if (command == body.end() || !command->is_array() || command->empty() ||
      !std::all_of(command->begin(), command->end(),
                   [](const Json& word) { return word.is_string(); })) {
    return exchange->Reply(ErrorResponse(400, "command must be a list of strings"));
  }
  TaskStreamRequest request;
  request.set_task_id(task_id);
  TaskStreamRequest::Exec& exec = *request.mutable_exec();
  for (const Json& word : *command) exec.add_command(word.get<std::string>());
  exec.add_env("TERM=xterm");
  exec.set_standard_input(true);
  ReadSize(body, exec.mutable_terminal());
  const auto call = OpenStream(channel, swarmd::v1::TaskStreams::kExec);
  call.Send(std::move(request));

  const std::string id = NewToken(*random_);
  sessions_[id] = {OwnerOf(caller), call.untyped(), exchange};
  if (!timer_) timer_ = loop_.After(kKeepAlivePeriod, [this] { KeepAlive(); });
  SendAsEvents(call.untyped(), exchange, [id](const Payload& payload) -> Result<std::string> {
    SWARM_ASSIGN_OR_RETURN(const auto response, payload.As<swarmd::v1::TaskStreamResponse>());
    std::string events;
    if (response->started()) events += ServerEvent("started", id);
    if (!response->data().empty()) {
      events += ServerEvent("output", base::EncodeBase64(response->data()));
    }
    if (response->end_of_output()) events += ServerEvent("exit", response->exit_code());
    return events;
  });
}

void Terminals::Input(const access::Caller& caller, const std::string& id,
                      const ExchangePtr& exchange) {
  const auto session = sessions_.find(id);
  const bool own = session != sessions_.end() && session->second.owner == OwnerOf(caller);
  const auto call = own ? session->second.call.lock() : nullptr;
  if (!call) return exchange->Reply(ErrorResponse(404, "there is no such terminal"));
  const Json body = base::ParseJson(exchange->request().body);
  TaskStreamRequest request;
  if (!ReadSize(body, request.mutable_resize())) request.clear_resize();
  const auto text = body.find("text");
  if (text != body.end() && text->is_string()) request.set_data(text->get<std::string>());
  if (request.data().size() > kLargestInput || (request.data().empty() && !request.has_resize())) {
    return exchange->Reply(
        ErrorResponse(400, "the request must have a text of up to 64 KiB, or rows and columns"));
  }
  // Allow one pending input at a time. Otherwise input for a command that does not read would pile
  // up.
  const auto& sending = session->second.sending;
  if (sending->exchange(true)) {
    return exchange->Reply(ErrorResponse(409, "the command has not read the previous input yet"));
  }
  call->Send(Payload::Of(std::move(request)), [sending, exchange](bool sent) {
    *sending = false;
    exchange->Reply(sent ? JsonResponse(200, Json::object())
                         : ErrorResponse(404, "the terminal session has ended"));
  });
}

void Terminals::KeepAlive() {
  std::erase_if(sessions_, [](const auto& entry) { return entry.second.call.expired(); });
  for (const auto& [id, session] : sessions_) {
    if (const auto output = session.output.lock()) output->Write(":\n\n", [](bool) {});
  }
  const auto fired = std::move(timer_);
  if (!sessions_.empty()) timer_ = loop_.After(kKeepAlivePeriod, [this] { KeepAlive(); });
}

}  // namespace swarm::webview
