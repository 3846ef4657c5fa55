#include "task_link/checks.h"

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

namespace swarm::task_link {
namespace {

constexpr std::uint32_t kMaxUint16 = std::numeric_limits<std::uint16_t>::max();

Status Invalid(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

Status CheckNoNul(std::string_view what, const std::string& text) {
  if (!text.contains('\0')) return Status::Ok();
  return Invalid(std::string(what) + " must not contain a NUL byte");
}

Status CheckSize(const Request::TerminalSize& size) {
  if (size.rows() <= kMaxUint16 && size.columns() <= kMaxUint16) return Status::Ok();
  return Invalid("a terminal can have at most 65535 rows and columns");
}

Status CheckExec(const Request::Exec& exec) {
  if (exec.command().empty() || exec.command(0).empty()) return Invalid("no command was given");
  for (const std::string& word : exec.command()) {
    SWARM_RETURN_IF_ERROR(CheckNoNul("the command", word));
  }
  for (const std::string& variable : exec.env()) {
    SWARM_RETURN_IF_ERROR(CheckNoNul("a variable", variable));
    const auto equal = variable.find('=');
    if (equal == 0 || equal == std::string::npos) return Invalid("write a variable as NAME=VALUE");
  }
  SWARM_RETURN_IF_ERROR(CheckNoNul("the user", exec.user()));
  SWARM_RETURN_IF_ERROR(CheckNoNul("the working directory", exec.working_dir()));
  if (!exec.working_dir().empty() && !exec.working_dir().starts_with('/')) {
    return Invalid("the working directory must be an absolute path");
  }
  return CheckSize(exec.terminal());
}

Status CheckPath(const Request::Path& path) {
  return path.path().empty() ? Invalid("no path was given") : CheckNoNul("the path", path.path());
}

Status CheckVolumeRequest(const ::swarmd::v1::NodeVolumeRequest& request) {
  if (request.action() == ::swarmd::v1::NodeVolumeRequest::LIST ||
      request.action() == ::swarmd::v1::NodeVolumeRequest::PROBE) {
    return Status::Ok();
  }
  const std::string& name = request.volume().name();
  return name.empty() ? Invalid("no volume was named") : CheckNoNul("a volume's name", name);
}

}  // namespace

Result<std::shared_ptr<const Request>> ParseRequest(const Payload& payload) {
  if (payload.ByteSize() > kMaxMessageBytes) {
    return Invalid("a request must not be larger than 256 KiB");
  }
  return payload.As<Request>();
}

bool TakesInput(const Request& first) {
  return first.exec().standard_input() || first.has_copy_in() || first.has_forward() ||
         first.volume().action() == ::swarmd::v1::NodeVolumeRequest::IMPORT ||
         first.volume().action() == ::swarmd::v1::NodeVolumeRequest::PATCH;
}

Status CheckFirstRequest(const Request& request, Request::StartCase kind) {
  if (kind != Request::kVolume && request.task_id().empty())
    return Invalid("the first request must have the task's ID");
  if (request.start_case() != kind) {
    return Invalid("the first request must have the start that belongs to its method");
  }
  if (!request.data().empty() || request.has_resize() || request.end_of_input()) {
    return Invalid("the first request must not have input");
  }
  if (request.has_volume()) return CheckVolumeRequest(request.volume());
  if (request.has_exec()) return CheckExec(request.exec());
  if (request.has_signal()) {
    const std::uint32_t number = request.signal().number();
    return number == 0 || number > 64 ? Invalid("the signal must be from 1 to 64") : Status::Ok();
  }
  if (request.has_list_processes()) return Status::Ok();
  if (request.has_stat_path()) return CheckPath(request.stat_path());
  if (request.has_copy_in()) return CheckPath(request.copy_in());
  if (request.has_copy_out()) return CheckPath(request.copy_out());
  const std::uint32_t port = request.forward().port();
  return port == 0 || port > kMaxUint16 ? Invalid("the port must be from 1 to 65535")
                                        : Status::Ok();
}

Status CheckLaterRequest(const Request& request, bool takes_input) {
  if (!request.task_id().empty() || request.start_case() != Request::START_NOT_SET) {
    return Invalid("only the first request may name a task or start something");
  }
  if (!takes_input && !request.data().empty()) {
    return Invalid("this call takes no input, or its input has ended");
  }
  return CheckSize(request.resize());
}

}  // namespace swarm::task_link
