// What a leader or a node of release 0.5.0 needs from the code for volumes.
// Threading: [any]; pure functions.
//
// In that release, the report of a SNAPSHOT, an INDEX or a CHECKSUM is a line of words. The two
// kinds of snapshots begin with the pause, and an INDEX goes on with `changed_since`. The volumes
// follow. NodeVolumeRequest.reads_report can go with this file.
#pragma once

#include <cstdint>
#include <optional>
#include <sstream>
#include <string>

#include "swarmd/v1/node_volumes.pb.h"

namespace swarm::volumes::previous_release {

using Request = ::swarmd::v1::NodeVolumeRequest;

// For a leader that has not set `reads_report`.
inline std::string LineOf(Request::Action action, const ::swarmd::v1::VolumeReport& report) {
  std::ostringstream line;
  if (action != Request::CHECKSUM) line << report.pause_ms();
  if (action == Request::INDEX) line << ' ' << report.changed_since();
  for (const auto& volume : report.volumes()) {
    if (action == Request::INDEX) line << ' ';
    line << volume.checksum() << ' ' << volume.file_bytes() << ' ' << volume.disk_bytes();
    if (action == Request::INDEX)
      line << ' ' << volume.staged_bytes() << ' ' << volume.longest_path();
  }
  return line.str() + "\n";
}

// Returns nothing unless `output` is a whole line. An encoded message never is, because it begins
// with a byte that is no digit.
inline std::optional<::swarmd::v1::VolumeReport> ReportInLine(Request::Action action,
                                                              const std::string& output) {
  if (!output.ends_with('\n') || output.find_first_of("0123456789abcdef") != 0) return std::nullopt;
  std::istringstream line(output);
  const auto number = [&line] {
    std::uint64_t value = 0;
    line >> value;
    return value;
  };
  ::swarmd::v1::VolumeReport report;
  if (action != Request::CHECKSUM) report.set_pause_ms(static_cast<std::uint32_t>(number()));
  if (action == Request::INDEX) report.set_changed_since(static_cast<std::int64_t>(number()));
  while (line && !(line >> std::ws).eof()) {
    auto& volume = *report.add_volumes();
    line >> *volume.mutable_checksum();
    volume.set_file_bytes(number());
    volume.set_disk_bytes(number());
    if (action != Request::INDEX) continue;
    volume.set_staged_bytes(number());
    volume.set_longest_path(number());
  }
  return line ? std::optional(report) : std::nullopt;
}

}  // namespace swarm::volumes::previous_release
