#include "check_runner.h"

#include <dlfcn.h>

#include <chrono>
#include <filesystem>
#include <typeinfo>
#include <utility>

#include "swarm/bind.h"

namespace swarm::controlapi {
namespace {

constexpr Duration kCheckTimeout = std::chrono::seconds(2);

// Returns the file name of the plugin that provides the check. A role does not name its plugin, so
// this looks up the shared object that defines the check's type.
std::string FileOf(const ProblemCheck& check) {
  Dl_info found{};
  if (dladdr(&typeid(check), &found) == 0 || found.dli_fname == nullptr) return "unknown";
  return std::filesystem::path(found.dli_fname).filename();
}

}  // namespace

CheckRunner::CheckRunner(Runtime& runtime, std::shared_ptr<Loop> loop,
                         const std::vector<void*>& checks)
    : runtime_(runtime), loop_(std::move(loop)) {
  for (void* check : checks) checks_.push_back({static_cast<ProblemCheck*>(check)});
}

CheckRunner::~CheckRunner() {
  if (worker_) worker_->Stop();
  for (const Check& check : checks_) {
    if (check.hung_on) check.hung_on->Stop();
  }
}

void CheckRunner::Run(ViewPtr view, WallTime now, Function<void(Results)> done) {
  view_ = std::move(view);
  now_ = now;
  done_ = std::move(done);
  next_ = 0;
  RunNext();
}

void CheckRunner::RunNext() {
  deadline_.reset();
  while (next_ < checks_.size() && checks_[next_].hung_on) ++next_;
  if (next_ == checks_.size()) {
    Results results;
    for (const Check& check : checks_) {
      results.problems.insert(results.problems.end(), check.found.begin(), check.found.end());
      if (check.hung_on) results.hung.push_back(FileOf(*check.check));
    }
    view_.reset();
    return std::exchange(done_, nullptr)(std::move(results));
  }
  const std::size_t index = next_++;
  if (!worker_) worker_ = runtime_.NewLoop("problem-checks", LoopKind::kBlocking);
  auto checked = Bind(loop_, std::weak_ptr(loop_), [this, index](std::vector<Problem> found) {
    OnChecked(index, std::move(found));
  });
  worker_->Post([check = checks_[index].check, view = view_, now = now_,
                 checked = std::move(checked)]() mutable {
    std::vector<Problem> found;
    check->Check(*view, now, &found);
    checked(std::move(found));
  });
  deadline_ = loop_->After(kCheckTimeout, [this, index] {
    const auto fired = std::move(deadline_);
    checks_[index].hung_on = std::move(worker_);
    RunNext();
  });
}

void CheckRunner::OnChecked(std::size_t index, std::vector<Problem> found) {
  Check& check = checks_[index];
  check.found = std::move(found);
  if (!check.hung_on) return RunNext();
  std::exchange(check.hung_on, nullptr)->Stop();
}

}  // namespace swarm::controlapi
