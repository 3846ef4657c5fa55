// The additions of task_output.proto to SwarmKit's messages, and the lines that a query wants.
// Threading: [any].
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "swarm/status.h"
#include "swarmd/v1/task_output.pb.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace swarm::task_output {

using ::swarmd::v1::KeptOutputAccess;
using ::swarmd::v1::LogQuery;
using ::swarmd::v1::RemovedTask;

void Attach(const google::protobuf::Message& addition, google::protobuf::Message* to);
bool ReadAttached(const google::protobuf::Message& from, google::protobuf::Message* addition);
template <class Addition>
std::optional<Addition> Attached(const google::protobuf::Message& from) {
  Addition out;
  return ReadAttached(from, &out) ? std::optional(std::move(out)) : std::nullopt;
}

// What the leader itself tells a client that has sent a query. Every filter passes it.
docker::swarmkit::v1::LogMessage WarningLine(const std::string& text);
bool IsWarning(const docker::swarmkit::v1::LogMessage& line);

// Clients apply it too, because Docker Engines and earlier releases send all lines.
class LineFilter {
 public:
  // The error says what is wrong with the pattern.
  static Result<LineFilter> From(const docker::swarmkit::v1::LogSubscriptionOptions& options);

  bool filters() const { return patterns_ || until_ != 0; }
  bool IsTooLate(std::int64_t time) const { return until_ != 0 && time > until_; }
  bool Matches(std::int64_t time, std::string_view line) const;
  bool Matches(const docker::swarmkit::v1::LogMessage& line) const;
  // Returns whole records of a log file without the first ones that cannot match.
  std::string_view SkipMismatches(std::string_view records) const;

 private:
  struct Patterns;
  std::shared_ptr<const Patterns> patterns_;
  std::int64_t until_ = 0;
};

}  // namespace swarm::task_output
