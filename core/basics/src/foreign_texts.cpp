#include "base/foreign_texts.h"

#include <algorithm>
#include <optional>
#include <string>

#include "swarm/store_errors.h"

namespace swarm::foreign {
namespace {

enum Place : std::uint8_t { kWhole, kStart, kEnd, kAnywhere };

bool Has(std::string_view text, Place place, std::string_view part) {
  if (place == kWhole) return text == part;
  if (place == kAnywhere) return text.contains(part);
  return place == kStart ? text.starts_with(part) : text.ends_with(part);
}

struct CauseText {
  Cause cause;
  Place place;
  std::string_view text;
  // If set, the error must have this status code. Most rows match any code, because Docker Engines
  // use other codes than we do.
  std::optional<Code> code = std::nullopt;

  bool Matches(Code given, std::string_view message) const {
    return code.value_or(given) == given && Has(message, place, text);
  }
};

constexpr CauseText kImpliedCauseTexts[] = {
    {Cause::kSequenceConflict, kWhole, store_errors::kSequenceConflict},
    {Cause::kNameConflict, kWhole, store_errors::kNameConflict},
    {Cause::kTooLarge, kWhole, store_errors::kTooLarge},
    {Cause::kNoLeader, kWhole, store_errors::kLostLeader},
    {Cause::kNoLeader, kStart, "The swarm does not have a leader"},
    {Cause::kUnknownMethod, kStart, "unknown method", Code::kUnimplemented},
    {Cause::kUnknownMethod, kStart, "unknown service", Code::kUnimplemented}};

// The first matching row wins. kWrongKey must not be guessed from a text, because that cause makes
// the node delete a key file.
constexpr CauseText kPeerCauseTexts[] = {
    {Cause::kSequenceConflict, kAnywhere, store_errors::kSequenceConflict},
    {Cause::kNameConflict, kAnywhere, store_errors::kNameConflict},
    {Cause::kTooLarge, kAnywhere, store_errors::kTooLarge},
    {Cause::kNoLeader, kAnywhere, store_errors::kLostLeader},
    {Cause::kNoLeader, kAnywhere, "The swarm does not have a leader"},
    {Cause::kNodeRemoved, kAnywhere, "was removed from swarm"},
    {Cause::kInUse, kAnywhere, " is in use by "},
    {Cause::kInUse, kAnywhere, " is already in use by "},
    {Cause::kInUse, kAnywhere, " is still in use"},
    {Cause::kWrongRole, kAnywhere, "remote certificate not part of OUs", Code::kPermissionDenied},
    {Cause::kWrongToken, kAnywhere, "valid join token is necessary"},
    {Cause::kMemberRemoved, kWhole, "raft: member was removed from the cluster", Code::kNotFound},
    {Cause::kMemberUnreachable, kAnywhere, "prospective new cluster member"},
    {Cause::kNodeNotDown, kAnywhere, "is not down"},
    {Cause::kNotAttachable, kEnd, "not manually attachable", Code::kPermissionDenied},
    {Cause::kMissingSecretOrConfig, kStart, "secret not found: "},
    {Cause::kMissingSecretOrConfig, kStart, "secrets not found: "},
    {Cause::kMissingSecretOrConfig, kStart, "config not found: "},
    {Cause::kMissingSecretOrConfig, kStart, "configs not found: "},
    {Cause::kNotServedNow, kStart, "more than one redirect to leader", Code::kResourceExhausted},
    {Cause::kPeerUnreachable, kStart, "connection error: ", Code::kUnavailable},
    {Cause::kPeerUnreachable, kStart, "transport is closing", Code::kUnavailable},
    {Cause::kPeerUnreachable, kStart, "error reading from server: ", Code::kUnavailable}};

struct PhraseText {
  Phrase phrase;
  Place place;
  std::string_view text;
};

constexpr PhraseText kPhrases[] = {
    {Phrase::kGrpcNotSent, kStart, "failed to connect"},
    {Phrase::kGrpcConnectionLost, kWhole, "Socket closed"},
    {Phrase::kGrpcConnectionLost, kEnd, ":Socket closed"},
    {Phrase::kGrpcConnectionLost, kWhole, "Connection reset by peer"},
    {Phrase::kGrpcConnectionLost, kEnd, ":Connection reset by peer"},
    {Phrase::kGrpcConnectionLost, kWhole, "Broken pipe"},
    {Phrase::kGrpcConnectionLost, kEnd, ":Broken pipe"},
    {Phrase::kGrpcAnswerOfPeer, kAnywhere, "received from peer"},
    {Phrase::kNetworkUsedByTask, kAnywhere, " is in use by task "},
    {Phrase::kEngineStopping, kAnywhere, "containerd.sock"},
    {Phrase::kEngineStopping, kAnywhere, "transport is closing"},
    {Phrase::kEngineStopping, kAnywhere, "context canceled"},
    {Phrase::kEngineStopping, kAnywhere, "shutting down"},
    {Phrase::kEngineRefusesVersion, kStart, "client version"},
    {Phrase::kEngineAllowsOneNetwork, kAnywhere, "cannot be connected to network endpoints"},
    {Phrase::kEngineLacksImage, kAnywhere, "No such image"},
    {Phrase::kEngineNamesImage, kAnywhere, "image"},
    {Phrase::kEngineNamesNetwork, kAnywhere, "network"},
    {Phrase::kImageUnavailable, kStart, "image "},
    {Phrase::kImageUnavailable, kStart, "pulling "},
    {Phrase::kImageUnavailable, kAnywhere, "No such image"},
    {Phrase::kProgramMissing, kAnywhere, "executable file "},
    {Phrase::kProgramMissing, kAnywhere, "exec: \""},
    {Phrase::kUnhealthy, kAnywhere, "unhealthy container"},
    {Phrase::kPullBegins, kStart, "Pulling from"},
    {Phrase::kLayerComplete, kWhole, "Pull complete"},
    {Phrase::kLayerComplete, kWhole, "Already exists"},
    {Phrase::kCannotDetach, kAnywhere, "(detach)"},
    {Phrase::kNameTaken, kAnywhere, store_errors::kNameConflict},
    {Phrase::kNameTaken, kEnd, " already exists"},
    {Phrase::kCannotEncrypt, kAnywhere, " cannot encrypt its overlay traffic: "}};

}  // namespace

Cause ImpliedCause(Code code, std::string_view message) {
  for (const CauseText& row : kImpliedCauseTexts) {
    if (row.Matches(code, message)) return row.cause;
  }
  return Cause::kOther;
}

Cause CauseOfText(Code code, std::string_view message) {
  for (const CauseText& row : kPeerCauseTexts) {
    if (row.Matches(code, message)) return row.cause;
  }
  return ImpliedCause(code, message);
}

bool Says(std::string_view text, Phrase phrase) {
  return std::ranges::any_of(kPhrases, [&](const PhraseText& row) {
    return row.phrase == phrase && Has(text, row.place, row.text);
  });
}

bool NamesRemovedNode(std::string_view message, std::string_view node_id) {
  return Has(message, kAnywhere, "node " + std::string(node_id) + " was removed from swarm");
}

std::string_view WarningAtEndOfLogs(std::string_view message) {
  constexpr std::string_view kPrefix = "warning: ";
  return message.starts_with(kPrefix) ? message.substr(kPrefix.size()) : "";
}

std::size_t BeginOfTemplateError(std::string_view error) {
  const std::size_t colon = error.find(": ", error.find("failed to expand templated "));
  return colon == std::string_view::npos ? colon : colon + 2;
}

}  // namespace swarm::foreign
