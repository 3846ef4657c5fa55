// Writes audit records as lines of JSON, and filters such lines.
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

// Appends a line of at most kLongestLine bytes, including the newline. Long texts are truncated,
// and changes that do not fit are only counted. Changes of the image, privileges and mounts come
// first. For a successful call, these continue in further lines if they do not fit.
void AppendLine(const api::AuditRecord& record, std::string* out);
// Returns the account whose space in the log the line uses (ShareOf in shares.h).
std::string ShareOfLine(std::string_view line);
// These two functions do not parse the line. TimeOfLine returns zero if the line has no time.
bool IsWholeLine(std::string_view line);
WallTime TimeOfLine(std::string_view line);
// Returns nullopt if the line is damaged.
std::optional<api::AuditRecord> ParseLine(std::string_view line);

// Matches lines against the conditions of a request. It relies on the format of AppendLine instead
// of parsing each line, because a search may go through all files.
class LineFilter {
 public:
  explicit LineFilter(const api::ListRecordsRequest& request);
  // Compares `since` in whole seconds only.
  bool Matches(std::string_view line) const;
  // Returns the record, if it meets all conditions.
  std::optional<api::AuditRecord> Read(std::string_view line) const;

 private:
  bool MatchesUser(std::string_view line) const;
  bool MatchesObject(std::string_view line) const;
  bool IsVisible(std::string_view line) const;

  api::ListRecordsRequest wanted_;  // its texts are escaped as in a line
  std::string since_;
};

}  // namespace swarm::audit
