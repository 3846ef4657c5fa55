// Blobs by their digests. A file in blobs/ is complete, checked and durable; one in partial/ is the
// beginning of a download.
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
#include "registry/client.h"
#include "sha256.h"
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
  // Of the blob, or of what has arrived of it.
  std::uint64_t BytesOf(std::string_view digest) const;

  Result<std::string> Read(std::string_view digest, std::uint64_t offset, std::size_t size) const;
  // A whole manifest or configuration. DataLoss as for Verify.
  Result<std::string> ReadDocument(const std::string& digest) const;
  // DataLoss if the disk has changed the blob. It is then removed, so that it is fetched again.
  Status Verify(const std::string& digest, const std::stop_token& stop) const;
  // Syncs a file on the store's disk whose digest has been checked, and makes it a blob.
  Status Adopt(const std::string& path, std::string_view digest) const;
  // Removes all others, and returns their bytes.
  std::uint64_t KeepOnly(const std::set<std::string>& digests) const;

 private:
  Disk& disk_;
};

// A blob on its way in. Only one may exist for a digest at a time. Threading: [blocking].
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

  // Why the disk took no more.
  Status error();
  // Whether a source has sent more than the limit.
  bool overflowed();
  // Makes it a blob. DataLoss if the digest differs; the download then begins anew.
  Status Commit();
  // Takes no more bytes, although a transfer may still hold this object.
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
