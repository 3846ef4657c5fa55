// Attaches the extensions of task_output.proto to SwarmKit's messages, and filters log lines by a
// query.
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

// Returns a log line that carries a warning from the leader to a client that has sent a query. Such
// a line passes every filter.
docker::swarmkit::v1::LogMessage WarningLine(const std::string& text);
bool IsWarning(const docker::swarmkit::v1::LogMessage& line);

// Selects log lines. Clients apply the filter too, because Docker Engines send all lines.
class LineFilter {
 public:
  // The error says what is wrong with the pattern.
  static Result<LineFilter> From(const docker::swarmkit::v1::LogSubscriptionOptions& options);

  bool filters() const { return patterns_ || until_ != 0; }
  bool IsTooLate(std::int64_t time) const { return until_ != 0 && time > until_; }
  bool Matches(std::int64_t time, std::string_view line) const;
  bool Matches(const docker::swarmkit::v1::LogMessage& line) const;
  // Given whole records of a log file, drops the leading records that cannot match.
  std::string_view SkipMismatches(std::string_view records) const;

 private:
  struct Patterns;
  std::shared_ptr<const Patterns> patterns_;
  std::int64_t until_ = 0;
};

}  // namespace swarm::task_output
