#include "survey.h"

#include <algorithm>
#include <mutex>
#include <utility>

namespace swarm::dockerapi {
namespace {

constexpr Duration kForSilentOnes = std::chrono::seconds(1);

class Round {
 public:
  Round(const std::vector<EnginePtr>& engines, Survey survey,
        Function<void(std::vector<Said>)> done)
      : survey_(std::move(survey)), missing_(engines.size()), done_(std::move(done)) {
    for (const EnginePtr& engine : engines) {
      engine::Reply none;
      none.failure = engine::Failure::kCancelled;
      none.status = Status(Code::kCancelled, "the answer was not needed");
      said_.push_back({engine, std::move(none)});
    }
  }

  void Take(std::size_t i, engine::Reply reply) {
    std::unique_lock lock(mutex_);
    if (missing_ == 0) return;
    said_[i].reply = std::move(reply);
    --missing_;
    if (survey_.enough && survey_.enough(said_[i])) missing_ = 0;
    if (missing_ > 0) return;
    std::vector<Said> said = std::move(said_);
    auto done = std::move(done_);
    lock.unlock();
    done(std::move(said));
  }

 private:
  const Survey survey_;
  std::mutex mutex_;
  std::size_t missing_;  // guarded by mutex_, as below
  std::vector<Said> said_;
  Function<void(std::vector<Said>)> done_;
};

}  // namespace

void AskAll(const std::vector<EnginePtr>& engines,
            const std::function<engine::Request(const Engine&)>& question, Survey survey,
            Function<void(std::vector<Said>)> done) {
  if (engines.empty()) return done({});
  const Duration patience = survey.patience;
  const auto round = std::make_shared<Round>(engines, std::move(survey), std::move(done));
  for (std::size_t i = 0; i < engines.size(); ++i) {
    engine::Request request = question(*engines[i]);
    request.timeout = engines[i]->silent() ? std::min(patience, kForSilentOnes) : patience;
    engines[i]->Ask(std::move(request),
                    [round, i](engine::Reply reply) { round->Take(i, std::move(reply)); });
  }
}

std::future<std::vector<Said>> AskAll(const std::vector<EnginePtr>& engines,
                                      const std::function<engine::Request(const Engine&)>& question,
                                      Survey survey) {
  auto promise = std::make_shared<std::promise<std::vector<Said>>>();
  auto said = promise->get_future();
  AskAll(engines, question, std::move(survey),
         [promise](std::vector<Said> all) { promise->set_value(std::move(all)); });
  return said;
}

}  // namespace swarm::dockerapi
