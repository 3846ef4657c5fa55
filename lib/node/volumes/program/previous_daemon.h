// Serves a swarmd of 0.5.0 whose files a package has replaced, until its restart. Only `probe` and
// `note` are served, because the start of a task depends on them. Other work can be repeated later.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/fd.h"
#include "base/strings.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes::program::previous_daemon {

// The arguments are "probe", with paths on the standard input, or "note LIST CHANGE...". A change
// is "+PATH", "?PATH", "-PATH" or "=STACKPATH".
inline std::optional<helper::Request> RequestIn(std::span<const std::string> arguments) {
  if (arguments[0] == "probe")
    return helper::Request{"", helper::Probe{base::SplitNonEmpty(base::ReadAll(0), {"\0", 1})}};
  if (arguments[0] != "note" || arguments.size() < 2) return std::nullopt;
  helper::Note note{arguments[1], {}};
  for (const std::string& change : arguments.subspan(2)) {
    using enum helper::FolderChange::Kind;
    const std::size_t path = change.find('/', 1);
    if (path == std::string::npos) return std::nullopt;
    auto kind = change[0] == '?' ? kAddIfMissing : kAdd;
    if (change[0] == '-') kind = kRemove;
    if (change[0] == '=') kind = kSetStack;
    note.changes.push_back({kind, change.substr(path), change.substr(1, path - 1)});
  }
  return helper::Request{"", std::move(note)};
}

// Returns the line "FLAGS IDENTITY INODE BOOT_ID WRITER...".
inline std::string LineOf(const helper::Finding& found) {
  using enum helper::Finding::State;
  using enum helper::Finding::DatabaseUse;
  if (found.state == kUnknown) return "\n";
  if (found.state == kNoFolder) return "n\n";
  std::string flags = found.state == kFolder ? "d" : "m";
  if (found.has_files) flags += 'f';
  if (found.database) flags += 'b';
  if (found.database_use == kBackup) flags += 'k';
  if (found.database_use == kTopLevel) flags += 'l';
  if (found.database_use == kServed) flags += 'v';
  if (found.shared) flags += 's';
  if (found.temporary) flags += 't';
  std::string line = base::Join(
      {flags, found.identity.empty() ? "-" : found.identity, found.inode, found.boot_id}, " ");
  for (const helper::ForeignWriter& writer : found.foreign_writers)
    line += " " + base::Join({writer.pid, writer.name, writer.container_id}, ":");
  return line + "\n";
}

inline std::string PacketOf(const helper::Outcome& outcome) {
  return static_cast<char>(outcome.code) + outcome.message.substr(0, helper::kLongestMessage);
}

}  // namespace swarm::volumes::program::previous_daemon
