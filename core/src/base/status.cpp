#include "swarm/status.h"

#include <array>
#include <cerrno>

#include "base/foreign_texts.h"

namespace swarm {

Cause CauseOfErrno(int error) {
  switch (error) {
    case ECONNREFUSED:
      return Cause::kConnectionRefused;
    case ENOENT:
      return Cause::kNoSuchFile;
    case EACCES:
    case EPERM:
      return Cause::kNoPermission;
    case EISDIR:
      return Cause::kIsDirectory;
    case ENOSPC:
    case EDQUOT:
      return Cause::kDiskFull;
    default:
      return Cause::kOther;
  }
}

Cause Status::cause() const {
  return cause_ != Cause::kOther || ok() ? cause_ : foreign::ImpliedCause(code_, message_);
}

std::string_view CodeName(Code code) {
  static constexpr std::array<std::string_view, 17> kNames = {
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  const auto at = static_cast<std::size_t>(code);
  return at < kNames.size() ? kNames[at] : "Unknown";
}

std::string Status::ToString() const {
  if (ok()) return "OK";
  std::string out(CodeName(code_));
  out += ": ";
  out += message_;
  return out;
}

Status Status::WithContext(std::string_view context) const {
  if (ok()) return *this;
  std::string text(context);
  text += ": ";
  text += message_;
  return WithMessage(std::move(text));
}

std::ostream& operator<<(std::ostream& out, const Status& status) {
  return out << status.ToString();
}

}  // namespace swarm
