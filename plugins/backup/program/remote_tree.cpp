#include "remote_tree.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/crc32c.h"
#include "base/encoding.h"
#include "base/fd.h"
#include "program.h"
#include "program_protocol.h"

namespace swarm::backup::program {
namespace {

using volumes::kBlockBytes;
using volumes::ListedFile;

constexpr std::int64_t kBatchBytes = std::int64_t{16} << 20;
// A message to a cluster node may have 256 KiB.
constexpr std::size_t kRequestBytes = std::size_t{128} * 1024;
// restic reads two files at a time. Blocks that are still unread after this many batches are
// dropped.
constexpr std::uint64_t kKeptBatches = 4;
// Two reads of unchanged files count as consecutive if at most this many entries lie between them.
constexpr std::size_t kMostFoldersBetween = 16;
// The list of files is stored in pieces, with this many files each on average. File names decide
// where a piece ends, so a change affects only its own piece.
constexpr std::uint32_t kFilesInPiece = 512;

std::string ReadInput(std::int64_t size) {
  std::string data(static_cast<std::size_t>(size), '\0');
  if (std::fread(data.data(), 1, data.size(), stdin) != data.size()) Fail("its input has ended");
  return data;
}

ListedFile Folder(const std::string& name) { return {.name = name, .mode = S_IFDIR | 0700}; }

}  // namespace

RemoteTree::RemoteTree(const std::string& name) : nodes_{{Folder("")}} {
  const std::size_t top = AddNode(0, Folder(name));
  const std::size_t list_folder = AddNode(top, Folder(kListFolder));
  std::vector<std::size_t> folders = {top};
  std::string input;
  for (std::string_view rest;;) {
    ListedFile file;
    std::string_view after = rest;
    if (!Decode(&after, &file)) {
      // Use read(), because fread() would wait for a full buffer: nothing follows the list until
      // the first request.
      input = std::string(rest) + std::string(kBlockBytes, '\0');
      const ssize_t got = read(0, input.data() + rest.size(), kBlockBytes);
      if (got <= 0 || std::ssize(rest) > kBatchBytes)
        Fail("the node's list of files is incomplete");
      rest = std::string_view(input).substr(0, rest.size() + static_cast<std::size_t>(got));
      continue;
    }
    rest = after;
    AddToStoredList(list_folder, file);
    if (file.depth == 0 && data_ != 0) return;
    const bool is_root = file.depth == 1;
    if (file.depth < 1 || file.depth > std::ssize(folders) || is_root != (data_ == 0) ||
        file.size < 0 || (is_root && !S_ISDIR(file.mode)))
      Fail("the node's list of files is damaged");
    folders.resize(static_cast<std::size_t>(file.depth));
    if (is_root) file.name = kDataFolder;
    has_attributes_ = has_attributes_ || !file.attributes.empty();
    const std::size_t node = AddNode(folders.back(), std::move(file));
    if (is_root) data_ = node;
    if (S_ISDIR(nodes_[node].file.mode)) folders.push_back(node);
  }
}

std::size_t RemoteTree::AddNode(std::size_t parent, ListedFile file) {
  std::vector<std::size_t>& siblings = nodes_[parent].children;
  if (file.name.empty() || file.name == "." || file.name == ".." ||
      file.name.find_first_of({'/', '\0'}) != std::string::npos ||
      (!siblings.empty() && nodes_[siblings.back()].file.name >= file.name))
    Fail("the node's list of files is damaged");
  siblings.push_back(nodes_.size());
  nodes_.push_back({std::move(file), parent});
  return nodes_.size() - 1;
}

void RemoteTree::AddToStoredList(std::size_t list_folder, ListedFile file) {
  if (piece_is_full_) {
    const std::size_t piece = AddNode(list_folder, {.name = base::FormatHex(pieces_.size(), 8),
                                                    .mode = S_IFREG | 0600,
                                                    .flags = volumes::kUnsettledFile});
    pieces_[piece] = "";
  }
  // Clear the fields that can differ between backups of an unchanged file.
  file.changed_at = file.flags = file.staged_at = 0;
  if (file.links < 2) file.inode = 0;
  auto& [piece, bytes] = *pieces_.rbegin();
  Encode(file, &bytes);
  nodes_[piece].file.size = std::ssize(bytes);
  // The hash of a file's name decides whether the piece ends here. The modification time is hashed
  // too, because many folders may have entries with the same few names.
  piece_is_full_ =
      base::Crc32c(file.name, static_cast<std::uint32_t>(file.nanos)) % kFilesInPiece == 0;
}

std::optional<std::size_t> RemoteTree::Find(std::size_t folder, const std::string& name) const {
  const std::vector<std::size_t>& children = at(folder).children;
  const auto found = std::ranges::lower_bound(
      children, name, {}, [this](std::size_t node) -> auto& { return nodes_[node].file.name; });
  if (found == children.end() || nodes_[*found].file.name != name) return std::nullopt;
  return *found;
}

std::string RemoteTree::PathOf(std::size_t node) const {
  std::string path = nodes_[node].file.name;
  while ((node = nodes_[node].parent) != data_) path.insert(0, nodes_[node].file.name + "/");
  return path;
}

std::optional<std::string> RemoteTree::Read(std::size_t node, std::int64_t at, std::int64_t size) {
  const std::int64_t end = std::min(at + size, nodes_.at(node).file.size);
  if (at >= end) return "";
  if (const auto piece = pieces_.find(node); piece != pieces_.end())
    return piece->second.substr(static_cast<std::size_t>(at), static_cast<std::size_t>(end - at));
  std::string out;
  while (at < end) {
    const BlockKey key(node, at / kBlockBytes);
    if (!blocks_.contains(key)) Fetch(key);
    const Block& block = blocks_.at(key);
    if (block.answer == volumes::kBlockIsGone) return std::nullopt;
    const auto length =
        static_cast<std::size_t>(std::min(end - at, kBlockBytes - (at % kBlockBytes)));
    block.answer == volumes::kBlockIsZeros
        ? out.append(length, '\0')
        : out.append(block.data, static_cast<std::size_t>(at % kBlockBytes), length);
    at += static_cast<std::int64_t>(length);
    if (at % kBlockBytes == 0 || at == nodes_[node].file.size) blocks_.erase(key);
  }
  return out;
}

// Fetches the block `first`, and the blocks that restic will probably read next.
void RemoteTree::Fetch(BlockKey first) {
  ++batches_;
  std::erase_if(blocks_,
                [this](const auto& block) { return block.second.batch + kKeptBatches < batches_; });
  std::string request;
  std::vector<std::pair<BlockKey, std::int64_t>> wanted;
  std::int64_t bytes = 0;
  const auto has_room = [&] { return bytes < kBatchBytes && request.size() < kRequestBytes; };
  const auto add = [&](std::size_t node, std::int64_t number) {
    const ListedFile& file = nodes_[node].file;
    // Skip the pieces of the stored list. Their nodes lie between those of the volume's files, but
    // their contents are already here.
    if (pieces_.contains(node)) return;
    for (; number * kBlockBytes < file.size && has_room(); ++number) {
      if (!blocks_.try_emplace({node, number}).second) continue;
      Encode(ListedFile{.name = PathOf(node),
                        .size = file.size,
                        .inode = file.inode,
                        .changed_at = file.changed_at,
                        .flags = file.flags,
                        .staged_at = file.staged_at},
             &request);
      volumes::Encode(number, &request);
      wanted.push_back({{node, number}, std::min(kBlockBytes, file.size - (number * kBlockBytes))});
      bytes += wanted.back().second;
    }
  };
  add(first.first, first.second);
  // restic reads an unchanged file if a folder above it was renamed. While such reads continue, the
  // number of prefetched files doubles.
  if ((nodes_[first.first].file.flags & volumes::kChangedFile) == 0) {
    const bool goes_on = first.first <= unchanged_end_ + kMostFoldersBetween;
    unchanged_prefetch_count_ =
        goes_on ? std::min(2 * unchanged_prefetch_count_, nodes_.size()) : 1;
    const std::size_t end = std::min(first.first + unchanged_prefetch_count_, nodes_.size());
    for (unchanged_end_ = first.first + 1; unchanged_end_ < end && has_room(); ++unchanged_end_)
      add(unchanged_end_, 0);
  }
  for (next_prefetch_ = std::max(next_prefetch_, first.first + 1);
       next_prefetch_ < nodes_.size() && has_room(); ++next_prefetch_) {
    if ((nodes_[next_prefetch_].file.flags & volumes::kChangedFile) != 0) add(next_prefetch_, 0);
  }
  if (!base::WriteAll(1, kBlockRequest + base::EncodeBase64(request) + "\n"))
    Fail("swarmd has disconnected");
  for (const auto& [key, size] : wanted) {
    const char answer = ReadInput(1).front();
    if (answer != volumes::kBlockFollows && answer != volumes::kBlockIsZeros &&
        answer != volumes::kBlockIsGone)
      Fail("the node's answer is damaged");
    blocks_[key] = {answer, answer == volumes::kBlockFollows ? ReadInput(size) : "", batches_};
  }
}

}  // namespace swarm::backup::program
