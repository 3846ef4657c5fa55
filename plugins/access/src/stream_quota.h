// Counts the streams that each grant has open at this manager, and the images that it loads.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "swarm/rpc.h"
#include "swarmd/v1/grants.pb.h"
#include "visibility.h"

namespace swarm::access {

// Threading: [any].
class StreamQuota : public std::enable_shared_from_this<StreamQuota> {
 public:
  // Counts one message of the client, and returns an error when the stream must end. The stream
  // counts as open until the Counter is destroyed.
  using Counter = std::function<Status(const Payload& message)>;

  // Counts a stream to a task or a volume. Fails if the grant is at its limit.
  Result<Counter> Open(const swarmd::v1::Grant& grant);
  // Counts the upload of an image archive. Call the returned function with the bytes that the grant
  // has stored. Measure those bytes only after calling Load, so that no concurrent upload is
  // missed.
  std::function<Counter(double stored)> Load(const std::string& grant, double limit);
  double OpenStreams(const std::string& grant);

 private:
  struct Use {
    double streams = 0;
    double loading = 0;  // bytes of archives that are under way
    double loaded = 0;   // bytes of finished uploads; only grows
  };

  std::mutex mutex_;
  std::map<std::string, Use> uses_;  // by the grant's name
};

// Asks for the size of the loaded images that belong to the caller, except the image named
// `replaced`. `done` runs on any thread.
void MeasureImages(Channel& own, Viewpoint from, std::string replaced,
                   Function<void(Result<double>)> done);

}  // namespace swarm::access
