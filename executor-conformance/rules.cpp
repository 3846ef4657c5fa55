#include "rules.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/strings.h"

namespace swarm::conformance {
namespace {

constexpr const char* kProtocolText =
#include "protocol_text.inc"
    ;

// Maps a case to its rules. Each rule is identified by words from its declaration or its comment.
const std::map<std::string, std::vector<std::string>>& RuleKeywordsByCase() {
  static const std::map<std::string, std::vector<std::string>> places = {
      {"Exec_PassesInputOutputAndTheExitCode",
       {"rpc Exec(", "string user = 4", "If it cannot be started"}},
      {"Exec_HasATerminal", {"TerminalSize terminal"}},
      {"DescribesItsNode", {"rpc Describe("}},
      {"RunsATaskToItsEnd", {"rpc Start(", "rpc Wait("}},
      {"TellsTheExitCode", {"rpc Wait(", "int32 exit_code = 3"}},
      {"StepsMayBeRepeated", {"rpc Start(", "int32 pid"}},
      {"AStartThatFailsSaysWhy", {"rpc Prepare(", "rpc Start("}},
      {"AnOperationThatTakesTooLongFails", {"rpc Start("}},
      {"WaitingForWhatWasNeverStartedFails", {"Every call may"}},
      {"ShutdownStopsTheTaskAndMayBeRepeated", {"rpc Signal("}},
      {"WhatDoesNotStopInItsGracePeriodIsKilled", {"rpc Signal(", "int32 exit_code = 3"}},
      {"TerminateDoesNotWaitForTheGracePeriod", {"rpc Signal(", "int32 exit_code = 3"}},
      {"RemoveLeavesNothingAndMayBeRepeated", {"rpc Remove(", "Every call may"}},
      {"CancelEndsTheOperationAndNotTheTask", {"rpc Wait("}},
      {"ManyTasksEndEachInItsOwnWay", {"rpc Wait(", "Every call may"}},
      {"CloseEndsTheOperationUnderWay", {"rpc Wait("}},
      {"ASecondControllerTakesTheTaskOver", {"rpc Start("}},
      {"ATaskOutlivesItsExecutor", {"The program may be killed", "rpc List("}},
      {"AnExitCodeOutlivesTheExecutor", {"The program may be killed"}},
      {"NamesOnlyFieldsAndCallsThatExist", {"string fields", "string calls"}},
      {"ATaskGetsItsEnvironmentAndFolder", {"environment = 7", "working_dir = 8"}},
      {"LinesKeepTheirBytesStreamsAndTimes", {"rpc Logs(", "int64 time", "bytes data = 3"}},
      {"LogsHaveATailAndABeginning", {"uint64 tail", "int64 since"}},
      {"FollowingEndsWithTheTask", {"bool follow", "rpc Signal("}},
      {"AnUnknownTaskHasNoLogs", {"Every call may"}},
      {"ATaskOutlivesAKilledProgram", {"The program may be killed", "rpc Signal("}},
      {"ASignalReachesOnlyTheMainProcess", {"rpc Signal("}},
      {"ARebootEndsTheTasks", {"A reboot ends"}},
      {"ATaskThatHasEndedIsNotStartedAgain", {"rpc Start("}},
      {"ATaskThatNobodyWantsIsFoundAndRemoved", {"rpc List(", "rpc Remove("}},
  };
  return places;
}

// Returns the first line that contains the words, together with the comment that precedes or
// contains that line.
std::string Quote(const std::string& words, bool in_comment) {
  const std::vector<std::string> lines = base::Split(kProtocolText, '\n');
  const auto is_comment = [](const std::string& line) {
    return base::Trim(line).starts_with("// ");
  };
  auto last = std::ranges::find_if(lines, [&](const std::string& line) {
    return is_comment(line) == in_comment && line.contains(words);
  });
  if (last == lines.end()) return "";
  auto first = last;
  while (first != lines.begin() && is_comment(*(first - 1))) --first;
  while (in_comment && is_comment(*(last + 1))) ++last;
  std::string out;
  for (; first <= last; ++first) out.append("    ").append(base::Trim(*first)).append("\n");
  return out;
}

}  // namespace

std::string RuleOf(const std::string& case_name) {
  const auto listed = RuleKeywordsByCase().find(case_name);
  if (listed == RuleKeywordsByCase().end()) {
    // The names of the other cases begin with the name of their call, or equal the name of their
    // field.
    const std::string call = Quote("rpc " + case_name.substr(0, case_name.find('_')) + "(", false);
    return call.empty() ? Quote(" " + case_name + " = ", false) : call;
  }
  std::string out;
  for (const std::string& words : listed->second) {
    std::string quote = Quote(words, false);
    if (quote.empty()) quote = Quote(words, true);
    if (quote.empty()) return "";
    out += quote;
  }
  return out;
}

}  // namespace swarm::conformance
