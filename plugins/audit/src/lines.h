// Records as lines of JSON, and the search for some of them.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::audit {

namespace api = ::swarmd::v1;

inline constexpr std::size_t kLongestLine = std::size_t{16} * 1024;
inline constexpr char kLost[] = "lost";

// Appends a line with its end, of at most kLongestLine bytes. Long texts are cut, and changes that
// do not fit are counted. The image, privileges and mounts come first. If those of a call that
// succeeded do not fit, they go on in further lines.
void AppendLine(const api::AuditRecord& record, std::string* out);
// ShareOf for the line's user.
std::string ShareOfLine(std::string_view line);
// These two do not parse the line. The time is zero if there is none.
bool IsWholeLine(std::string_view line);
WallTime TimeOfLine(std::string_view line);
// Nothing if the line is damaged.
std::optional<api::AuditRecord> ParseLine(std::string_view line);

// The conditions of a request. It reads lines as AppendLine writes them without parsing them,
// because a search may go through all files.
class LineFilter {
 public:
  explicit LineFilter(const api::ListRecordsRequest& request);
  // It compares `since` in whole seconds only.
  bool Matches(std::string_view line) const;
  // The record, if it meets all conditions.
  std::optional<api::AuditRecord> Read(std::string_view line) const;

 private:
  bool MatchesUser(std::string_view line) const;
  bool MatchesObject(std::string_view line) const;
  bool IsVisible(std::string_view line) const;

  api::ListRecordsRequest wanted_;  // its texts are written as in a line
  std::string since_;
};

}  // namespace swarm::audit
