// The only place that recognises message texts of SwarmKit, gRPC and Docker Engines. These peers
// send no Cause with an error, so only its text tells what happened.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "swarm/status.h"

namespace swarm::foreign {

// Derives the cause of an error that arrived without a cause. The message may quote a user's text,
// so do not use this for errors of swarmd.
Cause CauseOfText(Code code, std::string_view message);
// Like CauseOfText, but only for the few messages that a user's text cannot imitate. It is safe for
// errors of swarmd, whose plugins may create these errors without a cause.
Cause ImpliedCause(Code code, std::string_view message);

// Known wordings in other programs' messages. The function Says looks for one of them in a text.
enum class Phrase : std::uint8_t {
  kGrpcNotSent,
  kGrpcConnectionLost,
  kGrpcAnswerOfPeer,  // in a call's debug string
  kNetworkUsedByTask,
  kEngineStopping,  // the engine is stopping, or its containerd is unavailable
  kEngineRefusesVersion,
  kEngineAllowsOneNetwork,
  kEngineLacksImage,
  kEngineNamesImage,
  kEngineNamesNetwork,
  kImageUnavailable,  // in the error of a rejected task, from swarmd or an engine
  kProgramMissing,    // in a task's error; from crun, runc or an engine
  kUnhealthy,         // in the error of a task that its health check has ended
  kPullBegins,
  kLayerComplete,
  kCannotEncrypt,  // a leader refuses the session of this node
  kCannotDetach,   // a node of 0.5.0 takes jobs::kDetachProgram for a program
  kNameTaken,      // the refusal of a network has no code for this
};

bool Says(std::string_view text, Phrase phrase);

// Whether an error with Cause::kNodeRemoved is about this node, and not about a forwarding manager.
bool NamesRemovedNode(std::string_view message, std::string_view node_id);
// SwarmKit ends a stream of logs with a warning if some nodes were unreachable. Returns the
// warning's text, or "" for any other error.
std::string_view WarningAtEndOfLogs(std::string_view message);
// Returns the position from which a task's error may quote the content of a secret or config, or
// npos.
std::size_t BeginOfTemplateError(std::string_view error);

}  // namespace swarm::foreign
