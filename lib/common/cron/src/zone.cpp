#include "cron/zone.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace swarm::cron {
namespace {

constexpr std::string_view kDatabase = "/usr/share/zoneinfo";
constexpr std::size_t kLongestName = 64;

// Names of the database consist of these. So nobody can name another file by one.
bool IsName(std::string_view text) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '+' || c == '/';
  };
  return !text.empty() && text.size() <= kLongestName && text.front() != '/' &&
         std::all_of(text.begin(), text.end(), allowed);
}

// Names that are unknown must not reach the library, because it remembers each that it was asked
// for.
bool IsInDatabase(std::string_view name) {
  const char* folder = std::getenv("TZDIR");
  std::error_code error;
  return std::filesystem::is_regular_file(
      std::filesystem::path(folder != nullptr && *folder != '\0' ? folder : kDatabase) / name,
      error);
}

}  // namespace

Result<Zone> Zone::Find(std::string_view name) {
  if (name == "UTC") return Zone();
  // It would mean another time on each manager.
  const bool known = IsName(name) && name != "localtime" && IsInDatabase(name);
  absl::TimeZone zone;
  if (known && absl::LoadTimeZone(std::string(name), &zone)) return Zone(std::string(name), zone);
  return Status(Code::kInvalidArgument,
                "time zone \"" + std::string(name.substr(0, kLongestName)) +
                    "\" is unknown; use a name such as Europe/Berlin, and install the package "
                    "tzdata on the managers if it is missing");
}

std::string Format(Time time, const Zone& zone) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%S%Ez",
                          absl::FromUnixSeconds(time.time_since_epoch().count()), zone.rules());
}

}  // namespace swarm::cron
