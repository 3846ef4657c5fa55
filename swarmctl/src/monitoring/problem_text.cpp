#include "monitoring/problem_text.h"

#include <climits>

#include "kit/text.h"
#include "output/display.h"
#include "output/output.h"
#include "output/words.h"

namespace swarm::ctl {

std::vector<std::string> LinesOfProblem(const swarmd::v1::ListedProblem& problem, std::size_t width,
                                        WallTime now) {
  std::vector<std::string> out;
  for (const std::string& line : Split(ToUpper(problem.severity()) + "  " + problem.text(), '\n')) {
    WrapReason((out.empty() ? "" : "    ") + Escaped(line),
               width == 0 ? INT_MAX : static_cast<int>(width), &out);
  }
  const auto when = [now](const google::protobuf::Timestamp& time) {
    return kit::DateText(ToWallTime(time)) + " (" + RelativeTime(time, now) + ")";
  };
  if (problem.has_since()) out.push_back("  since  " + when(problem.since()));
  if (problem.release() != 0) {
    out.push_back(Escaped("  after  release " + std::to_string(problem.release()) + " of " +
                          problem.stack() +
                          (problem.released_by().empty() ? "" : " by " + problem.released_by()) +
                          ", " + when(problem.released_at())));
  }
  if (!problem.command().empty()) out.push_back("  next   " + Escaped(problem.command()));
  return out;
}

}  // namespace swarm::ctl
