#include "errors.h"

#include <cerrno>
#include <system_error>

namespace swarm::links {
namespace {

Code CodeOf(int error) {
  switch (error) {
    case EPERM:
    case EACCES:
    case EROFS:
      return Code::kPermissionDenied;
    case EEXIST:
      return Code::kAlreadyExists;
    case ENOENT:
    case ENODEV:
    case ESRCH:
    case EADDRNOTAVAIL:
      return Code::kNotFound;
    case EMFILE:
    case ENFILE:
    case ENOMEM:
    case ENOBUFS:
    case ENOSPC:
    case EXFULL:
      return Code::kResourceExhausted;
    case EOPNOTSUPP:
    case EAFNOSUPPORT:
    case EPROTONOSUPPORT:
      return Code::kUnimplemented;
    default:
      return Code::kFailedPrecondition;
  }
}

}  // namespace

Status KernelError(int error, const std::string& what) {
  return {CodeOf(error), "cannot " + what + ": " + std::generic_category().message(error)};
}

}  // namespace swarm::links
