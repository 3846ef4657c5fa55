#include "decompressor.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <unistd.h>
#include <zstd.h>

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "progress.h"
#include "system.h"
#include "tar/reader.h"

namespace swarm::images::helper {
namespace {

constexpr std::size_t kMagicBytes = 4;
constexpr std::string_view kGzipMagic = "\x1f\x8b\x08";
// Allows zstd windows of up to 512 MiB, as Docker does. libarchive is not used for zstd, because
// its limit of 128 MiB cannot be raised.
constexpr int kLargestZstdWindowLog = 29;

// A zstd stream may also begin with a skippable frame.
bool IsZstd(std::string_view bytes) {
  return bytes.starts_with("\x28\xb5\x2f\xfd") ||
         (bytes.size() >= kMagicBytes && (bytes[0] & 0xf0) == 0x50 &&
          bytes.substr(1).starts_with("\x2a\x4d\x18"));
}

class CompressedFile {
 public:
  CompressedFile(int file, bool grows) : file_(file), grows_(grows) {}

  // Returns the bytes not yet consumed. There are fewer than `least` only at the end of the file.
  std::string_view Peek(std::size_t least = 1) {
    while (end_ - begin_ < least) {
      std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
      end_ -= std::exchange(begin_, 0);
      const auto size = static_cast<int>(read(file_, &buffer_[end_], buffer_.size() - end_));
      end_ += static_cast<std::size_t>(Check(size, "read", "the archive"));
      if (size > 0) continue;
      if (!grows_) break;
      grows_ = AwaitDownload();
    }
    return {buffer_.data() + begin_, end_ - begin_};
  }
  void Consume(std::size_t bytes) { begin_ += bytes; }

 private:
  int file_;
  bool grows_;
  std::vector<char> buffer_ = std::vector<char>(256 << 10);
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

// ISA-L is about three times as fast as zlib, and unlike libdeflate it needs no whole file.
class Gzip final : public Decompressor {
 public:
  explicit Gzip(CompressedFile file) : file_(std::move(file)) {}

  std::size_t Read(std::span<char> out) override {
    std::size_t filled = 0;
    while (filled < out.size() && (in_member_ || BeginMember())) {
      state_.next_out = reinterpret_cast<std::uint8_t*>(&out[filled]);
      state_.avail_out = static_cast<std::uint32_t>(out.size() - filled);
      const bool ended = file_.Peek().empty();
      if (Step([this] { return isal_inflate(&state_); }) != ISAL_DECOMP_OK) Damaged();
      const std::size_t before = std::exchange(filled, out.size() - state_.avail_out);
      in_member_ = state_.block_state != ISAL_BLOCK_FINISH;
      if (in_member_ && ended && filled == before) CutOff();
      crc_ = crc32_gzip_refl(crc_, reinterpret_cast<std::uint8_t*>(&out[before]), filled - before);
      size_ += static_cast<std::uint32_t>(filled - before);
      if (!in_member_) CheckTrailer();
    }
    return filled;
  }

 private:
  [[noreturn]] static void Damaged() { Fail(kHelperBadArchive, "its gzip data is damaged"); }
  [[noreturn]] static void CutOff() { Fail(kHelperBadArchive, "its gzip data is truncated"); }

  template <class Call>
  int Step(Call call) {
    const std::string_view bytes = file_.Peek();
    // ISA-L does not write to the input, so the const_cast is safe.
    state_.next_in = reinterpret_cast<std::uint8_t*>(const_cast<char*>(bytes.data()));
    state_.avail_in = static_cast<std::uint32_t>(bytes.size());
    const int result = call();
    file_.Consume(bytes.size() - state_.avail_in);
    return result;
  }

  // Reads the header of the next gzip member (a file may hold several compressed streams in a row).
  // Returns false if no member follows. Other data after the last member is ignored, as gzip does.
  bool BeginMember() {
    if (!file_.Peek(kGzipMagic.size()).starts_with(kGzipMagic)) return false;
    isal_inflate_init(&state_);
    // isal_inflate could read the header too, but forgets its flags if it arrives in several parts.
    isal_gzip_header header{};
    int result = ISAL_END_INPUT;
    while (result == ISAL_END_INPUT) {
      if (file_.Peek().empty()) CutOff();
      result = Step([&] { return isal_read_gzip_header(&state_, &header); });
    }
    if (result != ISAL_DECOMP_OK) Damaged();
    crc_ = size_ = 0;
    return true;
  }

  // Checks the member's checksum and size. ISA-L could do that itself if crc_flag were set. But
  // with that flag, versions before 2.32 end a member too early on arm64 if a block ends just
  // behind the output buffer.
  void CheckTrailer() {
    // ISA-L has buffered up to 64 bits of input. Skip those that pad the last block to a whole
    // byte; the trailer begins after them.
    std::uint64_t trailer = 0;
    for (int byte = 0; byte < 8; ++byte) {
      std::uint8_t next = 0;
      if (byte < state_.read_in_length / 8) {
        next =
            static_cast<std::uint8_t>(state_.read_in >> ((state_.read_in_length % 8) + (8 * byte)));
      } else {
        if (file_.Peek().empty()) CutOff();
        next = static_cast<std::uint8_t>(file_.Peek().front());
        file_.Consume(1);
      }
      trailer |= std::uint64_t{next} << (8 * byte);
    }
    if (trailer != ((std::uint64_t{size_} << 32) | crc_)) Damaged();
  }

  CompressedFile file_;
  inflate_state state_{};
  bool in_member_ = false;
  // The checksum and size of the member's content so far.
  std::uint32_t crc_ = 0;
  std::uint32_t size_ = 0;
};

class Zstd final : public Decompressor {
 public:
  explicit Zstd(CompressedFile file) : file_(std::move(file)) {
    if (!context_) Fail(kHelperCannotWork, "no memory is left");
    ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kLargestZstdWindowLog);
  }

  std::size_t Read(std::span<char> out) override {
    ZSTD_outBuffer to{out.data(), out.size(), 0};
    while (to.pos < to.size) {
      const std::string_view bytes = file_.Peek();
      if (bytes.empty() && !in_frame_) break;
      ZSTD_inBuffer from{bytes.data(), bytes.size(), 0};
      const std::size_t before = to.pos;
      const std::size_t result = ZSTD_decompressStream(context_.get(), &to, &from);
      if (ZSTD_isError(result) != 0) {
        Fail(kHelperBadArchive,
             std::string("its zstd data cannot be read: ") + ZSTD_getErrorName(result));
      }
      file_.Consume(from.pos);
      in_frame_ = result != 0;
      if (in_frame_ && bytes.empty() && to.pos == before)
        Fail(kHelperBadArchive, "its zstd data is truncated");
    }
    return to.pos;
  }

 private:
  CompressedFile file_;
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(),
                                                                      ZSTD_freeDCtx};
  bool in_frame_ = false;
};

// bzip2, xz, or no compression.
class OtherFormat final : public Decompressor {
 public:
  explicit OtherFormat(CompressedFile file) : file_(std::move(file)) {
    empty_ = reader_.Next() == nullptr;
    if (reader_.failed()) FailToRead(reader_);
  }

  std::size_t Read(std::span<char> out) override {
    const std::size_t size = empty_ ? 0 : reader_.Read(out);
    if (reader_.failed()) FailToRead(reader_);
    return size;
  }

 private:
  std::string_view Feed() {
    const std::string_view bytes = file_.Peek();
    file_.Consume(bytes.size());
    return bytes;
  }

  CompressedFile file_;
  tar::Reader reader_{[this] { return Feed(); }, tar::kRaw | tar::kEmpty | tar::kBzip2 | tar::kXz};
  bool empty_ = false;
};

}  // namespace

bool HasZstd(int file) {
  std::string magic(kMagicBytes, '\0');
  return pread(file, magic.data(), magic.size(), 0) == std::ssize(magic) && IsZstd(magic);
}

std::unique_ptr<Decompressor> Decompressor::Open(int file, bool grows) {
  CompressedFile compressed(file, grows);
  const std::string_view first = compressed.Peek(kMagicBytes);
  if (first.starts_with(kGzipMagic)) return std::make_unique<Gzip>(std::move(compressed));
  if (IsZstd(first)) return std::make_unique<Zstd>(std::move(compressed));
  return std::make_unique<OtherFormat>(std::move(compressed));
}

}  // namespace swarm::images::helper
