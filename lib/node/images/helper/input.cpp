#include "input.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "system.h"

namespace swarm::images::helper {
namespace {

constexpr std::size_t kTarBlock = 512;

}  // namespace

std::string_view Input::Next() {
  if (ended_) return {};
  const std::string_view bytes(buffer_.data(), decompressor_->Read(buffer_));
  ended_ = bytes.empty();
  hash_.Add(bytes);
  return bytes;
}

std::string Input::Digest() {
  // Writers pad an archive to a few blocks. Without a limit, a small compressed blob could expand
  // to endless padding.
  constexpr std::size_t kLongestPadding = 64 << 20;
  for (std::size_t padding = 0; !ended_; padding += Next().size()) {
    if (padding > kLongestPadding)
      Fail(kHelperBadArchive, "too much follows the end of the archive");
  }
  return hash_.Finish();
}

// Pads the input to whole blocks for libarchive, because some tar writers stop at the last file's
// last byte.
std::string_view TarReader::Feed() {
  if (!replay_.empty()) return std::exchange(replay_, {});
  chunk_start_ += static_cast<std::int64_t>(chunk_.size());
  chunk_ = input_.Next();
  size_ += static_cast<std::int64_t>(chunk_.size());
  if (const std::size_t rest = chunk_.size() % kTarBlock; rest != 0) {
    chunk_ = padded_.assign(chunk_).append(kTarBlock - rest, '\0');
  }
  return chunk_;
}

void TarReader::CheckComplete(std::int64_t end) const {
  if (end > size_)
    Fail(kHelperBadArchive, "it is not a complete tar archive: its last entry is cut off");
}

void TarReader::OpenAt(std::int64_t position) {
  if (position < chunk_start_) Fail(kHelperCannotWork, "libarchive has read beyond a header");
  replay_ = chunk_.substr(static_cast<std::size_t>(position - chunk_start_));
  start_ = position;
  archive_read_free(std::exchange(archive_, archive_read_new()));
  const auto feed = [](archive*, void* self, const void** buffer) {
    const std::string_view bytes = static_cast<TarReader*>(self)->Feed();
    *buffer = bytes.data();
    return static_cast<la_ssize_t>(bytes.size());
  };
  archive_read_support_format_tar(archive_);
  archive_read_support_format_empty(archive_);
  // Turn off "mac-ext". With it, some versions of libarchive treat files whose names begin with
  // "._" as metadata of macOS.
  archive_read_set_format_option(archive_, "tar", "mac-ext", nullptr);
  if (archive_read_open(archive_, this, nullptr, feed, nullptr) != ARCHIVE_OK) FailToRead(archive_);
}

archive_entry* TarReader::NextEntry() {
  if (std::exchange(has_bogus_size_, false)) OpenAt(Position());
  archive_entry* entry = nullptr;
  const int result = archive_read_next_header(archive_, &entry);
  if (result == ARCHIVE_EOF) {
    // Two empty blocks mark the end. libarchive stops at the first, and would drop any later
    // entries.
    const std::int64_t mark = Position() - start_ - archive_read_header_position(archive_);
    if (mark == static_cast<std::int64_t>(kTarBlock) && Position() < size_) {
      Fail(kHelperBadArchive, "it is damaged: it has an empty block in place of a header");
    }
    return nullptr;
  }
  // libarchive warns of names that are not ASCII, and leaves their bytes as they are.
  if (result != ARCHIVE_OK && result != ARCHIVE_WARN) FailToRead(archive_);
  // libarchive also only warns when it drops a pax header, and with it the entry's name.
  const char* warning = result == ARCHIVE_WARN ? archive_error_string(archive_) : nullptr;
  if (warning != nullptr && std::strstr(warning, "malformed pax") != nullptr) FailToRead(archive_);
  CheckComplete(Position());
  // Only regular files have content, whatever a header says. libarchive would skip the next entries
  // as if they were this entry's content.
  has_bogus_size_ = archive_entry_size(entry) > 0 && (archive_entry_hardlink(entry) != nullptr ||
                                                      archive_entry_filetype(entry) != AE_IFREG);
  return entry;
}

bool TarReader::NextBlock(std::string_view& bytes, std::int64_t& offset) {
  const void* data = nullptr;
  std::size_t size = 0;
  la_int64_t at = 0;
  const int result = archive_read_data_block(archive_, &data, &size, &at);
  if (result == ARCHIVE_EOF) return false;
  if (result != ARCHIVE_OK) FailToRead(archive_);
  CheckComplete(Position() + static_cast<std::int64_t>(size));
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
