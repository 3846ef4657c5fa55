// Errors as values. Codes are gRPC's, one to one, and go over the wire unchanged.
//
// Retry just the call: kUnavailable. Read again, then write again: kAborted. Do not retry until
// something is fixed: kFailedPrecondition. Where SwarmKit fixes a code or a text, SwarmKit wins.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

#include "swarm/check.h"
#include "swarm/export.h"

namespace swarm {

enum class Code : std::uint8_t {
  kOk = 0,
  kCancelled = 1,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kAlreadyExists = 6,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kAborted = 10,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,
  kDataLoss = 15,
  kUnauthenticated = 16,
};

// Tells errors of one code apart where callers act on the difference. Give the cause where an error
// is made, and ask for it instead of searching the message.
//
// A cause travels with the answer to a call, also through a manager that forwards the call. If the
// peer is a Docker Engine, the rpc layer derives the cause from the peer's text. Causes marked
// "local" describe the files and connections of this process, so they do not travel. The numbers
// are part of the protocol: append new causes.
enum class Cause : std::uint8_t {
  kOther = 0,
  kUnknownAuthority = 1,        // local: the peer's certificate leads to none of the trusted roots
  kCertificateExpired = 2,      // local
  kCertificateNotYetValid = 3,  // local
  kConnectionRefused = 4,       // local
  kNoSuchFile = 5,              // local
  kNoPermission = 6,            // local: the operating system refuses
  kIsDirectory = 7,             // local
  kDiskFull = 8,                // local
  kSequenceConflict = 9,        // the object has changed since it was read
  kNameConflict = 10,
  kTooLarge = 11,  // for one entry of the managers' log
  kNoLeader = 12,
  kNodeRemoved = 13,
  kSafeMode = 14,
  kInUse = 15,
  kUnknownMethod = 16,       // the peer is a Docker Engine, or lacks a plugin
  kNotConnected = 17,        // local: no connection was made, and no other cause says why
  kConnectionLost = 18,      // local: the call may have arrived
  kHandshakeFailed = 19,     // local: the TLS handshake
  kHandshakeTimedOut = 20,   // local
  kCertificateRefused = 21,  // local: the peer does not know the CA of our certificate
  kRootNotYetValid = 22,     // local: the certificate of the cluster's CA
  kPeerUnreachable = 23,     // the answering node cannot reach another node, such as the leader
  kNotServedNow = 24,        // the node starts, stops or no longer leads; no handler has run
  kNotManager = 25,
  kWrongRole = 26,  // the caller's certificate has no role that may call the method
  kMalformedToken = 27,
  kWrongToken = 28,
  kOtherCluster = 29,       // the join token names another CA
  kClonedNode = 30,         // another machine is served as this node
  kOtherLog = 31,           // the two managers have different logs of one cluster
  kMemberRemoved = 32,      // the caller is no longer a member of the managers' group
  kMemberUnreachable = 33,  // the leader cannot connect to a manager that wants to join
  kNodeNotDown = 34,
  kNotAttachable = 35,
  kMissingSecretOrConfig = 36,
  kListTooLong = 37,   // for one message; the caller can ask for it in parts
  kWrongKey = 38,      // the data exists, and was encrypted with another key
  kLocked = 39,        // another program holds a lock on the data
  kNeedsArchive = 40,  // the files cannot be saved one by one, but only as an archive
};

// The cause that stands for a value of `errno`, or kOther.
SWARM_EXPORT Cause CauseOfErrno(int error);

// "NotFound" and so on: gRPC's names as Go prints them.
SWARM_EXPORT std::string_view CodeName(Code code);

class [[nodiscard]] SWARM_EXPORT Status {
 public:
  Status() = default;
  // A message has no trailing full stop and names the object it is about.
  Status(Code code, std::string message, Cause cause = Cause::kOther)
      : code_(code), cause_(cause), message_(std::move(message)) {}

  static Status Ok() { return {}; }

  bool ok() const { return code_ == Code::kOk; }
  Code code() const { return code_; }
  // The cause that was given. A message that equals a text of swarm/store_errors.h implies one.
  Cause cause() const;
  const std::string& message() const { return message_; }

  // "NotFound: service web not found", for logs.
  std::string ToString() const;

  // The same code and cause, with `context` and ": " in front of the message; once per layer. OK
  // stays OK.
  Status WithContext(std::string_view context) const;

  // The same code and cause with another message, for example with a hint after this one.
  Status WithMessage(std::string message) const { return {code_, std::move(message), cause()}; }

  // The cause does not count, so that a comparison still holds when an error gains one.
  friend bool operator==(const Status& a, const Status& b) {
    return a.code_ == b.code_ && a.message_ == b.message_;
  }

 private:
  Code code_ = Code::kOk;
  Cause cause_ = Cause::kOther;
  std::string message_;
};

SWARM_EXPORT std::ostream& operator<<(std::ostream& out, const Status& status);

// A value or the reason why there is none.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(Status status) : status_(std::move(status)) {  // NOLINT: implicit on purpose
    SWARM_CHECK(!status_.ok(), "an OK Result needs a value");
  }
  Result(T value) : value_(std::move(value)) {}  // NOLINT: implicit on purpose

  bool ok() const { return value_.has_value(); }
  explicit operator bool() const { return ok(); }
  const Status& status() const { return status_; }

  T& value() & {
    SWARM_CHECK(ok(), status_.message().c_str());
    return *value_;
  }
  const T& value() const& {
    SWARM_CHECK(ok(), status_.message().c_str());
    return *value_;
  }
  T&& value() && {
    SWARM_CHECK(ok(), status_.message().c_str());
    return std::move(*value_);
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(*this).value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

 private:
  Status status_;
  std::optional<T> value_;
};

}  // namespace swarm

#define SWARM_STATUS_CONCAT_(a, b) a##b
#define SWARM_STATUS_NAME_(a, b) SWARM_STATUS_CONCAT_(a, b)

// Returns from the enclosing function when `expression` (a Status) is not OK.
#define SWARM_RETURN_IF_ERROR(expression)                                                        \
  do {                                                                                           \
    if (::swarm::Status swarm_status_ = (expression); !swarm_status_.ok()) return swarm_status_; \
  } while (false)

// Declares `declaration` from the value of `expression` (a Result), or returns its Status.
#define SWARM_ASSIGN_OR_RETURN(declaration, expression)            \
  auto SWARM_STATUS_NAME_(swarm_result_, __LINE__) = (expression); \
  if (!SWARM_STATUS_NAME_(swarm_result_, __LINE__).ok())           \
    return SWARM_STATUS_NAME_(swarm_result_, __LINE__).status();   \
  declaration = std::move(SWARM_STATUS_NAME_(swarm_result_, __LINE__)).value()
