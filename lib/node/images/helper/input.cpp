#include "input.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "system.h"
#include "tar/names.h"

namespace swarm::images::helper {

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
  if (const std::size_t rest = chunk_.size() % tar::kRecordBytes; rest != 0) {
    chunk_ = padded_.assign(chunk_).append(tar::kRecordBytes - rest, '\0');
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
  reader_.emplace([this] { return Feed(); }, tar::kEmpty);
  if (reader_->failed()) FailToRead(*reader_);
}

archive_entry* TarReader::NextEntry() {
  if (std::exchange(has_bogus_size_, false)) OpenAt(Position());
  archive_entry* entry = reader_->Next();
  if (reader_->failed() || reader_->HasMalformedPaxHeader()) FailToRead(*reader_);
  if (entry == nullptr) {
    // Two empty blocks mark the end. libarchive stops at the first, and would drop any later
    // entries.
    if (reader_->EndMarkBytes() == tar::kRecordBytes && Position() < size_) {
      Fail(kHelperBadArchive, "it is damaged: it has an empty block in place of a header");
    }
    return nullptr;
  }
  CheckComplete(Position());
  // Only regular files have content, whatever a header says. libarchive would skip the next entries
  // as if they were this entry's content.
  has_bogus_size_ = archive_entry_size(entry) > 0 && (archive_entry_hardlink(entry) != nullptr ||
                                                      archive_entry_filetype(entry) != AE_IFREG);
  return entry;
}

bool TarReader::NextBlock(std::string_view& bytes, std::int64_t& offset) {
  const auto block = reader_->NextBlock();
  if (reader_->failed()) FailToRead(*reader_);
  if (!block) return false;
  CheckComplete(Position() + std::ssize(block->bytes));
  bytes = block->bytes;
  offset = block->offset;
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
  const auto parts = tar::PartsOf(name, tar::DotDot::kResolve);
  if (!parts) {
    Fail(kHelperBadArchive,
         "the name " + std::string(name).substr(0, 200) + " leads out of the archive");
  }
  std::string out;
  for (const std::string& part : *parts) out.append("/").append(part);
  return out;
}

}  // namespace swarm::images::helper
