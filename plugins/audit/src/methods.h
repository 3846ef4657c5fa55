// Decides which methods are recorded, and turns their calls into records.
// Threading: [any].
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "audit/recorder.h"
#include "kit/caller.h"
#include "swarm/rpc.h"
#include "swarm/store.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::audit {

namespace api = ::swarmd::v1;

inline constexpr char kOk[] = "ok";
inline constexpr char kRefused[] = "refused";
inline constexpr char kFailed[] = "failed";

struct MethodRule;

// When a stream gets a record. A stream that ends without an answer is always recorded at its end.
enum class RecordAt : unsigned char {
  kFirstAnswer,  // so that, for example, a shell session is in the log while it is still open
  kEnd,
  kFirstAnswerAndEnd,
};

// The data that the filter keeps of a call. The record is built from it later, on another thread.
struct FinishedCall {
  const MethodRule* rule = nullptr;  // null if the method is recorded only when refused
  std::string method;                // the full name
  access::Caller caller;
  std::string plugin = {};  // the optional plugin that has called its own node
  ViewPtr view;             // the state before the call; may be null
  Payload request;          // for a stream, the first request
  Payload response;         // for a stream, the first response, or the last if recorded at the end
  Status status;
};

// Returns null for a method whose calls are recorded only if they are refused.
const MethodRule* FindRule(std::string_view method);
// Returns whether a record needs the state before the call.
bool NeedsView(const MethodRule& rule);
// Returns whether the method only reads the cluster object, with its join tokens.
bool ReadsTokens(const MethodRule& rule);
// Returns whether the method is a stream whose first request names a task.
bool EntersTask(const MethodRule& rule);
// `rule` may be null.
RecordAt WhenToRecord(const MethodRule* rule);
bool IsRefusal(const Status& status);

// Returns nullopt if the call is not worth a record, such as a node's certificate renewal. The
// record has neither time nor node yet.
std::optional<api::AuditRecord> RecordOf(const FinishedCall& call);
api::AuditRecord RecordOf(const AutomaticChange& change);
// Returns nullopt for a write that changes no spec, and for the plugin's own records.
std::optional<api::AuditRecord> RecordOf(std::string_view plugin, const Event& event);
// Sets `user_kind` and `user` from a text such as "grant:alice".
void SetUser(std::string_view caller, api::AuditRecord* record);

}  // namespace swarm::audit
