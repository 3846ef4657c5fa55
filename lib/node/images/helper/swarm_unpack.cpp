// swarm-unpack reads archives, so that the image store never parses one. See helper_protocol.h.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "input.h"
#include "layer_stack.h"
#include "layer_writer.h"
#include "pack.h"
#include "progress.h"
#include "system.h"
#include "tar/reader.h"

namespace swarm::images::helper {
namespace {

constexpr std::size_t kMostFilesOfImageArchive = 10'000;

int OpenFolder(const std::string& path) {
  return Check(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), "open", path);
}

// Waits until either file exists. A download writes `partial`, and renames it to `complete`.
int OpenArchive(const std::string& complete, const std::string& partial) {
  do {
    for (const std::string& path : {complete, partial}) {
      if (const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC); file >= 0) return file;
    }
  } while (AwaitDownload());
  return Check(open(complete.c_str(), O_RDONLY | O_CLOEXEC), "open", complete);
}

void UnpackLayer(std::uint64_t reserve, const std::string& folder, const base::Fd& archive) {
  LayerStack stack(folder);
  const base::Fd root(OpenFolder(folder));
  // Libraries load settings and modules at their first use, and after the chroot they would load
  // them from the archive. So use OpenSSL (in Input) and iconv, which libarchive calls, before the
  // chroot.
  Input input(archive.get(), true);
  Check(tar::LoadCharacterSets() ? 0 : -1, "load", "iconv");
  if (fchdir(root.get()) != 0 || chroot(".") != 0) {
    Fail(kHelperCannotWork, "unpacking needs permission to call chroot; run swarmd as root");
  }
  DiskWriter disk(root.get(), reserve);
  TarReader tar(input);
  const std::uint64_t bytes = LayerWriter(stack, disk).WriteAll(tar);
  const std::string digest = input.Digest();
  Check(syncfs(root.get()), "sync", "the layer");
  PrintField(digest);
  PrintField(std::to_string(bytes));
}

// Returns the file's digest. No name in the archive is used as a path, so this needs neither a
// chroot nor root.
std::string StoreFile(TarReader& tar, int folder, DiskWriter& disk, const std::string& name) {
  const base::Fd file(
      Check(openat(folder, "next", O_WRONLY | O_CREAT | O_EXCL, 0600), "store", name));
  Sha256 hash;
  std::string_view block;
  std::int64_t offset = 0;
  for (std::int64_t end = 0; tar.NextBlock(block, offset);
       end += static_cast<std::int64_t>(block.size())) {
    if (offset != end) Fail(kHelperBadArchive, name + " is stored as a sparse file");
    hash.Add(block);
    disk.Write(file.get(), block, name);
  }
  std::string digest = hash.Finish();
  Check(renameat(folder, "next", folder, HexOf(digest).c_str()), "store", name);
  return digest;
}

void Split(std::uint64_t reserve, const std::string& path) {
  const base::Fd folder(OpenFolder(path));
  DiskWriter disk(folder.get(), reserve);
  Input input;
  TarReader tar(input);
  std::size_t count = 0;
  while (archive_entry* entry = tar.NextEntry()) {
    if (++count > kMostFilesOfImageArchive)
      Fail(kHelperBadArchive, "it has too many files for an archive of images");
    const std::string name = CleanPath(archive_entry_pathname(entry));
    const char* hard = archive_entry_hardlink(entry);
    const char* symbolic = archive_entry_symlink(entry);
    std::string value;
    if (hard) {
      value = CleanPath(hard);
    } else if (symbolic) {
      value = CleanPath(
          (symbolic[0] == '/' ? std::string(symbolic) : ParentOf(name) + "/" + symbolic).c_str());
    } else if (archive_entry_filetype(entry) == AE_IFREG) {
      value = StoreFile(tar, folder.get(), disk, name.substr(0, 200));
    } else {
      continue;
    }
    PrintField(hard || symbolic ? "link" : "file");
    PrintField(name);
    PrintField(value);
  }
}

int Run(const std::vector<std::string>& arguments) {
  // Die with the parent, because the image store's next start removes the folder that this process
  // fills.
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  umask(0);
  const std::size_t count = arguments.size();
  const std::string command = count >= 2 ? arguments[0] : "";
  const std::uint64_t reserve = count >= 2 ? std::strtoull(arguments[1].c_str(), nullptr, 10) : 0;
  if (command == "unpack" && count == 5) {
    UnpackLayer(reserve, arguments[2], base::Fd(OpenArchive(arguments[3], arguments[4])));
    // Exit handlers must not run in the layer's root: LeakSanitizer's fails without /proc.
    std::fflush(stdout);
    _exit(0);
  } else if (command == "split" && count == 3) {
    Split(reserve, arguments[2]);
  } else if (command == "pack" && count >= 3) {
    Pack(reserve, arguments[2], std::span(arguments).subspan(3));
  } else {
    std::fputs("swarm-unpack unpacks images for swarmd, which runs it. Do not run it directly.\n",
               stderr);
    return kHelperCannotWork;
  }
  return 0;
}

}  // namespace
}  // namespace swarm::images::helper

int main(int argc, char** argv) { return swarm::images::helper::Run({argv + 1, argv + argc}); }
