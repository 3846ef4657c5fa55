// Stores blobs by their digests. A file in blobs/ is complete, verified and durable. A file in
// partial/ is an unfinished download.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>

#include "disk.h"
#include "images/sha256.h"
#include "registry/client.h"
#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::images {

// Threading: [blocking]. Digests must have passed registry::IsDigest.
class Blobs {
 public:
  explicit Blobs(Disk& disk) : disk_(disk) {}

  std::string Path(std::string_view digest) const { return disk_.Path("blobs", HexOf(digest)); }
  std::string PartialPath(std::string_view digest) const {
    return disk_.Path("partial", HexOf(digest));
  }
  bool Has(std::string_view digest) const { return SizeOfFile(Path(digest)).has_value(); }
  // Returns the size of the blob, or of its partial download.
  std::uint64_t BytesOf(std::string_view digest) const;

  Result<std::string> Read(std::string_view digest, std::uint64_t offset, std::size_t size) const;
  // Returns a whole manifest or configuration. Handles corruption as Verify does.
  Result<std::string> ReadDocument(const std::string& digest) const;
  // Returns DataLoss if the blob is corrupt, and then removes it so that it is fetched again.
  Status Verify(const std::string& digest, const std::stop_token& stop) const;
  // Syncs the file and makes it a blob. The file must be on the store's disk, and already verified.
  Status Adopt(const std::string& path, std::string_view digest) const;
  // Removes all blobs that are not in `digests`, and returns the bytes freed.
  std::uint64_t KeepOnly(const std::set<std::string>& digests) const;

 private:
  Disk& disk_;
};

// A blob that is being downloaded. Only one such object may exist for a digest at a time.
// Threading: [blocking].
class IncomingBlob final : public registry::Sink {
 public:
  // Continues the partial file, if there is one. The blob has at most `limit` bytes.
  static Result<std::shared_ptr<IncomingBlob>> Open(Disk& disk, std::string digest,
                                                    std::uint64_t limit, std::stop_token stop);
  IncomingBlob(Disk& disk, std::string digest, std::uint64_t limit, std::stop_token stop)
      : disk_(disk), digest_(std::move(digest)), limit_(limit), stop_(std::move(stop)) {}

  std::uint64_t size() override;
  bool Take(std::uint64_t offset, std::string_view bytes) override;
  bool Wanted() override { return !stop_.stop_requested(); }

  // Returns the disk error that made Take fail, if any.
  Status error();
  // Whether a source has sent more than the limit.
  bool overflowed();
  // Turns the download into a blob. Returns DataLoss if the digest differs; the download then
  // starts over.
  Status Commit();
  // Refuses further bytes. A transfer may still hold this object.
  void Close();

 private:
  Disk& disk_;
  const std::string digest_;
  const std::uint64_t limit_;
  const std::stop_token stop_;
  std::mutex mutex_;  // guards what follows
  std::unique_ptr<File> file_;
  Sha256 hash_;
  std::uint64_t size_ = 0;
  bool overflowed_ = false;
  Status error_;
};

}  // namespace swarm::images
