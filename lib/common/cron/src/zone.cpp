#include "cron/zone.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include "base/bundled.h"

namespace swarm::cron {
namespace {

constexpr const char* kDatabase = "/usr/share/zoneinfo";
constexpr std::size_t kLongestName = 64;

// Allows only the characters of the database's names, so that a name cannot point to a file outside
// the database.
bool IsName(std::string_view text) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '+' || c == '/';
  };
  return !text.empty() && text.size() <= kLongestName && text.front() != '/' &&
         std::all_of(text.begin(), text.end(), allowed);
}

// Prefers the machine's database, which gets updates, to the copy that is bundled with swarmd.
std::filesystem::path FileOfZone(std::string_view name) {
  const char* folder = std::getenv("TZDIR");
  std::error_code error;
  if (folder != nullptr && *folder != '\0') return std::filesystem::absolute(folder, error) / name;
  const std::filesystem::path file = std::filesystem::path(kDatabase) / name;
  return exists(file, error) ? file.string() : base::Bundled(file);
}

}  // namespace

Result<Zone> Zone::Find(std::string_view name) {
  if (name == "UTC") return Zone();
  // "localtime" is refused, because it could mean a different zone on each manager.
  const std::string file = IsName(name) && name != "localtime" ? FileOfZone(name) : "";
  // Unknown names must not reach Abseil, because it caches every name that it is asked for.
  std::error_code error;
  const bool known = std::filesystem::is_regular_file(file, error);
  absl::TimeZone zone;
  if (known && absl::LoadTimeZone(file, &zone)) return Zone(std::string(name), zone);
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
