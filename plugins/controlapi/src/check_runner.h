// Runs the problem checks of plugins, so that a hung check blocks nothing else.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "swarm/problems.h"
#include "swarm/runtime.h"

namespace swarm::controlapi {

class CheckRunner {
 public:
  struct Results {
    std::vector<Problem> problems;  // a hung check contributes its previous results
    std::vector<std::string> hung;  // the files of the plugins whose checks hang
  };

  CheckRunner(Runtime& runtime, std::shared_ptr<Loop> loop, const std::vector<void*>& checks);
  CheckRunner(const CheckRunner&) = delete;
  CheckRunner& operator=(const CheckRunner&) = delete;
  // [blocking] Waits for the checks that have begun. Stop the loop first.
  ~CheckRunner();

  // One run at a time.
  void Run(ViewPtr view, WallTime now, Function<void(Results)> done);

 private:
  struct Check {
    ProblemCheck* check = nullptr;
    std::vector<Problem> found = {};
    std::unique_ptr<Loop> hung_on = nullptr;  // the loop of a hung check, until it returns
  };

  void RunNext();
  void OnChecked(std::size_t index, std::vector<Problem> found);

  Runtime& runtime_;
  const std::shared_ptr<Loop> loop_;
  std::vector<Check> checks_;
  std::unique_ptr<Loop> worker_;
  // The members below belong to the current run.
  ViewPtr view_;
  WallTime now_;
  std::size_t next_ = 0;
  std::unique_ptr<Timer> deadline_;
  Function<void(Results)> done_;
};

}  // namespace swarm::controlapi
