#include "formats.h"

#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>

#include "settings.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

// rsyslog treats anything after the first 8,096 bytes as a new message with its own header.
constexpr std::size_t kLongestTcpMessage = 8000;

int SeverityOf(const OutputRecord& record) { return record.standard_error ? LOG_ERR : LOG_INFO; }

// Returns 64 hexadecimal digits, like Docker's IDs. They need to be unique only on this machine.
std::string UniqueId(std::uint64_t ordinal) {
  char text[65];
  std::snprintf(text, sizeof text, "%032" PRIx64 "%016x%016" PRIx64,
                static_cast<std::uint64_t>(supervisor::WallNanos()),
                static_cast<unsigned>(getpid()), ordinal);
  return text;
}

// Appends a field in journald's length-prefixed form, in which a value may have any bytes.
void AddField(std::string_view name, std::string_view value, std::string* out) {
  out->append(name).push_back('\n');
  for (int shift = 0; shift < 64; shift += 8)
    out->push_back(static_cast<char>(std::uint64_t{value.size()} >> shift));
  out->append(value).push_back('\n');
}

// Converts a UTC time to local time in the form "Jan  2 15:04:05". That form has no time zone, so
// syslog servers take it for local time.
std::string LocalStamp(std::string_view time) {
  tm parts{};
  strptime(std::string(time).c_str(), "%Y-%m-%dT%T", &parts);
  const time_t seconds = timegm(&parts);
  localtime_r(&seconds, &parts);
  char text[32];
  return {text, strftime(text, sizeof text, "%b %e %T", &parts)};
}

std::string Hostname() {
  char name[256] = {};
  return gethostname(name, sizeof name - 1) == 0 ? name : "-";
}

}  // namespace

JournalFormat::JournalFormat() {
  constexpr std::string_view kPrefix = "field.";
  for (char** entry = environ; *entry != nullptr; ++entry) {
    std::string_view field = *entry;
    if (!field.starts_with(kPrefix)) continue;
    field.remove_prefix(kPrefix.size());
    const std::size_t equals = field.find('=');
    AddField(field.substr(0, equals), field.substr(equals + 1), &constant_fields_);
  }
  AddField("CONTAINER_LOG_EPOCH", UniqueId(0), &constant_fields_);
}

std::string JournalFormat::Message(const OutputRecord& record) {
  std::string out = constant_fields_;
  AddField("MESSAGE", record.text, &out);
  AddField("PRIORITY", std::to_string(SeverityOf(record)), &out);
  AddField("SYSLOG_TIMESTAMP", record.time, &out);
  AddField("CONTAINER_LOG_ORDINAL", std::to_string(++ordinal_), &out);
  LongLine& line = long_lines_[record.standard_error ? 1 : 0];
  if (record.ends_line && line.pieces == 0) return out;
  if (line.pieces++ == 0) line.id = UniqueId(ordinal_);
  AddField("CONTAINER_PARTIAL_ID", line.id, &out);
  AddField("CONTAINER_PARTIAL_ORDINAL", std::to_string(line.pieces), &out);
  AddField("CONTAINER_PARTIAL_LAST", record.ends_line ? "true" : "false", &out);
  if (record.ends_line) {
    line.pieces = 0;
  } else {
    AddField("CONTAINER_PARTIAL_MESSAGE", "true", &out);
  }
  return out;
}

std::string SyslogMessage(const OutputRecord& record) {
  static const std::string format = Setting("syslog-format");
  static const std::string tag = Setting("tag");
  static const std::string host = Hostname();
  static const std::string process = std::to_string(getpid());
  static const int facility = std::atoi(Setting("facility").c_str());
  static const bool tls = Setting("protocol") == "tcp+tls";
  static const bool tcp = tls || Setting("protocol") == "tcp";
  if (record.text.empty()) return {};
  const bool rfc5424 = format.starts_with("rfc5424");
  std::string head = "<" + std::to_string(facility * 8 + SeverityOf(record)) + ">";
  if (rfc5424) {
    head.append("1 ").append(record.time.substr(0, format == "rfc5424micro" ? 26 : 19));
    head += "Z " + host + " " + tag + " " + process + " " + tag + " - ";
  } else {
    head += LocalStamp(record.time) + " " + (format.empty() ? "" : host + " ");
    head += tag + "[" + process + "]: ";
  }
  // Replace NUL and carriage return, because some servers take them for the end of a message.
  std::string text(record.text);
  std::ranges::replace_if(text, [](char c) { return c == '\0' || c == '\r'; }, ' ');
  const std::size_t room = tcp ? kLongestTcpMessage - head.size() - 1 : text.size();
  std::string out;
  for (std::size_t start = 0; start < text.size(); start += room) {
    const std::string_view piece = std::string_view(text).substr(start, room);
    // RFC 5425 puts the length first.
    if (rfc5424 && tls) out.append(std::to_string(head.size() + piece.size() + 1)).push_back(' ');
    out.append(head).append(piece).push_back('\n');
  }
  return out;
}

}  // namespace swarm::executor_oci
