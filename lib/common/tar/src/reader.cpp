#include "tar/reader.h"

#include <archive.h>
#include <iconv.h>
#include <langinfo.h>

#include <array>
#include <utility>

namespace swarm::tar {

Reader::Reader(unsigned accepted) : archive_(archive_read_new(), archive_read_free) {
  const auto support = [&](unsigned kind, int (*enable)(archive*)) {
    // A warning means that libarchive would decompress by running a program, which might come from
    // the files that are being unpacked.
    if ((accepted & kind) != 0 && !failed_) failed_ = enable(archive_.get()) != ARCHIVE_OK;
  };
  if ((accepted & kRaw) == 0) {
    archive_read_support_format_tar(archive_.get());
    // Otherwise some versions take files whose names begin with "._" for metadata of macOS.
    archive_read_set_format_option(archive_.get(), "tar", "mac-ext", nullptr);
  }
  support(kGzip, archive_read_support_filter_gzip);
  support(kBzip2, archive_read_support_filter_bzip2);
  support(kXz, archive_read_support_filter_xz);
  support(kZstd, archive_read_support_filter_zstd);
  support(kAr, archive_read_support_format_ar);
  support(kRaw, archive_read_support_format_raw);
  support(kEmpty, archive_read_support_format_empty);
}

Reader::Reader(Source source, unsigned accepted) : Reader(accepted) {
  source_ = std::move(source);
  const auto feed = [](archive*, void* from, const void** buffer) -> la_ssize_t {
    const std::optional<std::string_view> bytes = (*static_cast<Source*>(from))();
    if (!bytes) return -1;
    *buffer = bytes->data();
    return std::ssize(*bytes);
  };
  failed_ =
      failed_ || archive_read_open(archive_.get(), &source_, nullptr, feed, nullptr) != ARCHIVE_OK;
}

Reader::Reader(int fd, std::size_t bytes_per_read, unsigned accepted) : Reader(accepted) {
  failed_ = failed_ || archive_read_open_fd(archive_.get(), fd, bytes_per_read) != ARCHIVE_OK;
}

archive_entry* Reader::Next() {
  if (failed_) return nullptr;
  archive_entry* entry = nullptr;
  const int result = archive_read_next_header(archive_.get(), &entry);
  // libarchive warns of names that the locale cannot show, and leaves their bytes as they are.
  warned_ = result == ARCHIVE_WARN;
  if (result == ARCHIVE_OK || warned_) return entry;
  failed_ = result != ARCHIVE_EOF;
  return nullptr;
}

std::optional<Reader::Block> Reader::NextBlock() {
  if (failed_) return std::nullopt;
  const void* data = nullptr;
  std::size_t size = 0;
  la_int64_t offset = 0;
  const int result = archive_read_data_block(archive_.get(), &data, &size, &offset);
  if (result == ARCHIVE_OK) return Block{{static_cast<const char*>(data), size}, offset};
  failed_ = result != ARCHIVE_EOF;
  return std::nullopt;
}

std::size_t Reader::Read(std::span<char> out) {
  const la_ssize_t size = failed_ ? -1 : archive_read_data(archive_.get(), out.data(), out.size());
  failed_ = size < 0;
  return failed_ ? 0 : static_cast<std::size_t>(size);
}

std::string Reader::ReadAll() {
  std::string out;
  std::array<char, 1 << 16> block{};
  while (const std::size_t size = Read(block)) out.append(block.data(), size);
  return out;
}

std::string Reader::Why(std::string_view otherwise) const {
  const char* why = archive_error_string(archive_.get());
  return std::string(why != nullptr ? why : otherwise);
}

bool Reader::HasMalformedPaxHeader() const { return warned_ && Why("").contains("malformed pax"); }

bool Reader::IsPax() const {
  return archive_format(archive_.get()) == ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE;
}

std::int64_t Reader::Position() const { return archive_filter_bytes(archive_.get(), 0); }

std::int64_t Reader::EndMarkBytes() const {
  return Position() - archive_read_header_position(archive_.get());
}

bool LoadCharacterSets() {
  iconv_t converter = iconv_open(nl_langinfo(CODESET), "UTF-8");
  return reinterpret_cast<std::intptr_t>(converter) != -1 && iconv_close(converter) == 0;
}

}  // namespace swarm::tar
