#include "base/oom_score.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include "base/fd.h"
#include "base/strings.h"

namespace swarm::base {
namespace {

// How far swarmd's oom_score_adj is below that of a task. With this gap, swarmd is killed before a
// task only if swarmd uses half of the memory. The packaged systemd unit has the same number.
constexpr std::int64_t kScoreAdvantage = 500;
constexpr std::int64_t kMaxOomScore = 1000;

std::string ReadProcFile(const std::string& process, const std::string& file) {
  const Fd in(open(("/proc/" + process + "/" + file).c_str(), O_RDONLY | O_CLOEXEC));
  return in ? ReadAll(in.get()) : "";
}

std::int64_t OwnOomScore() {
  return std::strtoll(ReadProcFile("self", "oom_score_adj").c_str(), nullptr, 10);
}

void SetOomScore(const std::string& process, std::int64_t score) {
  const Fd out(open(("/proc/" + process + "/oom_score_adj").c_str(), O_WRONLY | O_CLOEXEC));
  if (out) (void)WriteAll(out.get(), std::to_string(score));
}

// Sets the parent's score first, so that a child that starts after the list is read inherits the
// new value.
void SetOomScoreOfTree(const std::string& process, std::int64_t score) {
  SetOomScore(process, score);
  const std::string children = ReadProcFile(process, "task/" + process + "/children");
  for (const std::string& child : SplitNonEmpty(children, " ")) SetOomScoreOfTree(child, score);
}

}  // namespace

void ProtectFromOomKiller() {
  if (OwnOomScore() == 0) SetOomScore("self", -kScoreAdvantage);
}

std::int64_t TaskOomScore(std::int64_t requested) {
  if (requested < -kMaxOomScore || requested > kMaxOomScore)
    return requested;  // out of range: pass it on, so that the kernel refuses it
  return std::min(requested + std::max<std::int64_t>(OwnOomScore() + kScoreAdvantage, 0),
                  kMaxOomScore);
}

void UnprotectFromOomKiller(pid_t child) {
  if (child > 0) SetOomScoreOfTree(std::to_string(child), TaskOomScore(0));
}

}  // namespace swarm::base
