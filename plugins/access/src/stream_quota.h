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
  // Gets each message of the client, and says when the stream must end. The stream counts until
  // this is destroyed.
  using Counter = std::function<Status(const Payload& message)>;

  // For a stream to a task or a volume. It fails at the grant's limit.
  Result<Counter> Open(const swarmd::v1::Grant& grant);
  // For an archive of images. Call the result with the bytes that the grant has stored. Measure
  // them only after this call, so that no other archive falls between the two.
  std::function<Counter(double stored)> Load(const std::string& grant, double limit);
  double OpenStreams(const std::string& grant);

 private:
  struct Use {
    double streams = 0;
    double loading = 0;  // bytes of archives that are under way
    double loaded = 0;   // bytes of those that have ended; it only grows
  };

  std::mutex mutex_;
  std::map<std::string, Use> uses_;  // by the grant's name
};

// Asks for the size of the loaded images that belong to the caller, without the one that is named
// `replaced`. `done` runs on any thread.
void MeasureImages(Channel& own, Viewpoint from, std::string replaced,
                   Function<void(Result<double>)> done);

}  // namespace swarm::access
