// Tells whether a slot's volume still has exactly the files that an image has put there.
//
// The executor creates an empty file, the *record*, beside each new anonymous volume of a slot.
// swarm-container fills the volume and writes "COUNT SUM IMAGE" into the record. swarm-volume
// reports a volume that still matches its record as empty.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <sstream>
#include <string>

namespace swarm::volumes {

inline constexpr const char* kImageFilesEnding = ".image-files";
// A volume with more image files than this counts as modified, because each check of the volume
// visits them all.
inline constexpr std::uint64_t kMaxImageFiles = 100'000;

// Returns "COUNT SUM" over all entries except folders. The result is empty if there are more than
// `max_files`, if time runs out, or if an entry cannot be read. The sum covers the ctime, which a
// task cannot preserve when it writes to a file.
inline std::string FingerprintOf(const std::string& folder,
                                 std::uint64_t max_files = kMaxImageFiles,
                                 bool (*is_late)() = nullptr) {
  std::uint64_t count = 0;
  std::uint64_t sum = 0;
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(folder, error);
  for (; !error && entry != end(entry); entry.increment(error)) {
    struct stat file{};
    if (lstat(entry->path().c_str(), &file) != 0 || (is_late && is_late())) return "";
    if (S_ISDIR(file.st_mode)) continue;
    if (++count > max_files) return "";
    std::string facts = entry->path().native().substr(folder.size());
    for (const std::int64_t fact : {std::int64_t{file.st_size}, file.st_mtim.tv_sec,
                                    file.st_ctim.tv_sec, file.st_ctim.tv_nsec})
      facts += " " + std::to_string(fact);
    sum += std::hash<std::string>()(facts);
  }
  return error ? "" : std::to_string(count) + " " + std::to_string(sum);
}

// `record` is the text of the volume's record.
inline bool HasOnlyImageFiles(const std::string& folder, const std::string& record,
                              bool (*is_late)() = nullptr) {
  std::uint64_t count = 0;
  if (!(std::istringstream(record) >> count)) return false;
  const std::string found = FingerprintOf(folder, count, is_late);
  return !found.empty() && record.starts_with(found + " ");
}

}  // namespace swarm::volumes
