#include "input.h"

#include <unistd.h>

#include <algorithm>

#include "system.h"

namespace swarm::images::helper {
namespace {

[[noreturn]] void FailToRead(archive* from) {
  const char* why = archive_error_string(from);
  Fail(kHelperBadArchive,
       std::string("it is no complete tar archive: ") + (why ? why : "it is damaged"));
}

la_ssize_t ReadInput(archive*, void* input, const void** buffer) {
  const std::string_view bytes = static_cast<Input*>(input)->Next();
  *buffer = bytes.data();
  return static_cast<la_ssize_t>(bytes.size());
}

}  // namespace

Input::Input() {
  // Any other result means that libarchive would run a program for the job.
  for (const auto support : {archive_read_support_filter_gzip, archive_read_support_filter_zstd,
                             archive_read_support_filter_bzip2, archive_read_support_filter_xz}) {
    if (support(archive_) != ARCHIVE_OK) {
      Fail(kHelperCannotWork, "libarchive was built without gzip, zstd, bzip2 or xz");
    }
  }
  archive_read_support_format_raw(archive_);
  archive_read_support_format_empty(archive_);
  if (archive_read_open_fd(archive_, STDIN_FILENO, buffer_.size()) != ARCHIVE_OK)
    FailToRead(archive_);
  archive_entry* entry = nullptr;
  const int result = archive_read_next_header(archive_, &entry);
  ended_ = result == ARCHIVE_EOF;
  if (!ended_ && result != ARCHIVE_OK) FailToRead(archive_);
}

std::string_view Input::Next() {
  if (ended_) return {};
  const la_ssize_t size = archive_read_data(archive_, buffer_.data(), buffer_.size());
  if (size < 0) FailToRead(archive_);
  ended_ = size == 0;
  const std::string_view bytes(buffer_.data(), static_cast<std::size_t>(size));
  hash_.Add(bytes);
  return bytes;
}

std::string Input::Digest() {
  // Writers pad an archive to a few blocks. Without a limit, a small blob could keep us busy for
  // long.
  constexpr std::size_t kLongestPadding = 64 << 20;
  for (std::size_t padding = 0; !ended_; padding += Next().size()) {
    if (padding > kLongestPadding)
      Fail(kHelperBadArchive, "too much follows the end of the archive");
  }
  return hash_.Finish();
}

TarReader::TarReader(Input& input) {
  archive_read_support_format_tar(archive_);
  archive_read_support_format_empty(archive_);
  // Otherwise some versions take files whose names begin with "._" for metadata of macOS.
  archive_read_set_format_option(archive_, "tar", "mac-ext", nullptr);
  if (archive_read_open(archive_, &input, nullptr, ReadInput, nullptr) != ARCHIVE_OK)
    FailToRead(archive_);
}

archive_entry* TarReader::NextEntry() {
  archive_entry* entry = nullptr;
  const int result = archive_read_next_header(archive_, &entry);
  if (result == ARCHIVE_EOF) return nullptr;
  // libarchive warns of names that are not ASCII, and leaves their bytes as they are.
  if (result != ARCHIVE_OK && result != ARCHIVE_WARN) FailToRead(archive_);
  return entry;
}

bool TarReader::NextBlock(std::string_view& bytes, std::int64_t& offset) {
  const void* data = nullptr;
  std::size_t size = 0;
  la_int64_t at = 0;
  const int result = archive_read_data_block(archive_, &data, &size, &at);
  if (result == ARCHIVE_EOF) return false;
  if (result != ARCHIVE_OK) FailToRead(archive_);
  bytes = {static_cast<const char*>(data), size};
  offset = at;
  return true;
}

std::vector<std::string> ComponentsOf(std::string_view path) {
  std::vector<std::string> out;
  while (!path.empty()) {
    const std::string_view part = path.substr(0, path.find('/'));
    if (!part.empty() && part != ".") out.emplace_back(part);
    path.remove_prefix(std::min(path.size(), part.size() + 1));
  }
  return out;
}

std::string CleanPath(const char* name) {
  if (name == nullptr) Fail(kHelperBadArchive, "an entry has no name");
  std::string out;
  for (const std::string& part : ComponentsOf(name)) {
    if (part != "..") {
      out.append("/").append(part);
    } else if (out.empty()) {
      Fail(kHelperBadArchive,
           "the name " + std::string(name).substr(0, 200) + " leads out of the archive");
    } else {
      out.resize(out.rfind('/'));
    }
  }
  return out;
}

}  // namespace swarm::images::helper
