// Leads requests about containers and images to their engines.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "destination.h"
#include "engines.h"
#include "finder.h"

namespace swarm::dockerapi {

// Everything of that kind goes to this engine; without one, to the handler.
Guide GuideToOwn(std::optional<Way> own);

// Threading: [any].
class PoolGuide {
 public:
  explicit PoolGuide(Engines& engines) : engines_(engines) {}
  // As a Guide.
  void Show(const Request& request, std::function<void(Destination)> go);

 private:
  using Go = std::function<void(Destination)>;

  void ToContainer(const Request& request, Go go);
  void ToImage(const Request& request, Go go);
  void ToExec(const Request& request, Go go);
  // The one with the fewest containers, as long as it answers: it has what builds left behind.
  void ToBuilder(Go go);
  void ToEach(Go go);

  Engines& engines_;
  std::mutex mutex_;
  std::string builder_;  // its address. Guarded by mutex_
};

}  // namespace swarm::dockerapi
