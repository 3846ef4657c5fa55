// Joins the stored list of a volume's files with the contents that `restic dump` prints.
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <optional>

#include "base/encoding.h"
#include "base/fd.h"
#include "base/strings.h"
#include "program.h"
#include "tar/reader.h"
#include "tar/writer.h"
#include "volumes/file_list.h"

namespace swarm::backup::program {
namespace {

using volumes::ListedFile;

constexpr std::size_t kPieceBytes = std::size_t{128} * 1024;

// The output of `restic dump`, which is a tar archive for a folder and the content for a file.
class Dump {
 public:
  Dump(Words restic, const std::string& snapshot, const std::string& path) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) Fail("cannot start restic");
    output_.Reset(ends[0]);
    const base::Fd its_output(ends[1]);
    fcntl(ends[0], F_SETPIPE_SZ, 1 << 20);
    restic.insert(restic.end(), {"dump", "--no-lock", "--", snapshot, path});
    restic_ = StartRestic(restic, "", its_output.get());
  }

  // Advances to the next file that is not empty, and returns its size, or 0 at the end.
  std::int64_t NextFile() {
    if (!tar_) tar_.emplace(output_.get(), kPieceBytes, tar::kEmpty);
    while (archive_entry* entry = tar_->Next()) {
      if (archive_entry_filetype(entry) == AE_IFREG && archive_entry_size(entry) > 0)
        return archive_entry_size(entry);
    }
    if (tar_->failed()) Abandon();
    return 0;
  }

  template <class Sink>
  void Copy(std::int64_t size, Sink sink) {
    while (size > 0) {
      const std::size_t most = std::min(buffer_.size(), static_cast<std::size_t>(size));
      const ssize_t got = tar_ ? static_cast<ssize_t>(tar_->Read({buffer_.data(), most}))
                               : read(output_.get(), buffer_.data(), most);
      if (got <= 0) Abandon();
      sink(std::string_view(buffer_.data(), static_cast<std::size_t>(got)));
      size -= got;
    }
  }

  // If restic has failed, this process exits with restic's code, and swarmd reads restic's message.
  void Finish() {
    while (read(output_.get(), buffer_.data(), buffer_.size()) > 0) {
    }
    if (const int code = AwaitRestic(restic_)) _exit(code);
  }

  [[noreturn]] void Abandon() {
    Finish();
    Fail("the files of the backup do not match its list of files");
  }

 private:
  pid_t restic_ = 0;
  base::Fd output_;
  std::optional<tar::Reader> tar_;
  std::string buffer_ = std::string(kPieceBytes, '\0');
};

tar::Header HeaderOf(const std::string& path, const ListedFile& file) {
  tar::Header header{.path = path,
                     .mode = static_cast<mode_t>(file.mode),
                     .size = file.size,
                     .user = file.user,
                     .group = file.group,
                     .modified = {file.seconds, file.nanos},
                     .link_target = file.link_target};
  std::string_view extents = file.extents;
  for (std::int64_t at = 0, length = 0;
       volumes::Decode(&extents, &at) && volumes::Decode(&extents, &length);)
    header.extents.emplace_back(at, length);
  const Words fields = base::Split(file.attributes, '\0');
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2)
    header.attributes.emplace_back(fields[i], base::DecodeBase64(fields[i + 1]).value_or(""));
  return header;
}

// Calls `visit` with each file and its path, such as "./a/b".
template <class Visit>
void ForEachFile(std::string_view list, Visit visit) {
  Words names;
  for (ListedFile file;; visit(base::Join(names, "/"), file)) {
    if (!Decode(&list, &file) || file.depth < 0 || file.depth > std::ssize(names) + 1)
      Fail("the backup's list of files is damaged");
    if (file.depth == 0) return;
    names.resize(static_cast<std::size_t>(file.depth));
    names.back() = file.name;
  }
}

bool IsWithin(const std::string& inner, const std::string& outer) {
  return inner.starts_with(outer) && (inner.size() == outer.size() || inner[outer.size()] == '/');
}

}  // namespace

int WriteArchive(const std::string& snapshot, const std::string& part, bool unwraps_file,
                 const Words& restic) {
  const std::string suffix = part.empty() ? "" : "/" + part;
  const std::string data_path = std::string("/") + kDataFolder + suffix;
  Dump pieces(restic, snapshot, std::string("/") + kListFolder);
  // Start the dump of the contents beside that of the list, so that both restic processes derive
  // the key concurrently. For a `part`, wait for the list, because restic would complain if the
  // part does not exist.
  std::optional<Dump> contents;
  if (part.empty()) contents.emplace(restic, snapshot, data_path);
  std::string list;
  while (const std::int64_t size = pieces.NextFile())
    pieces.Copy(size, [&list](std::string_view data) { list += data; });
  pieces.Finish();

  const std::string top = "." + suffix;
  std::optional<ListedFile> top_file;
  ForEachFile(list, [&](const std::string& path, const ListedFile& file) {
    if (path == top) top_file = file;
  });
  if (!top_file) {
    Fail("the backup has no " + part + "; name a path within the volume, such as uploads/a.jpg");
  }
  const bool is_folder = S_ISDIR(top_file->mode);
  if (!contents && (is_folder || top_file->size > 0)) contents.emplace(restic, snapshot, data_path);
  if (unwraps_file && S_ISREG(top_file->mode)) {
    const auto print = [](std::string_view data) { (void)base::WriteAll(1, data); };
    if (contents) contents->Copy(top_file->size, print);
    if (contents) contents->Finish();
    return 0;
  }
  tar::Writer out([](std::string_view data) { return base::WriteAll(1, data); }, kPieceBytes,
                  unwraps_file ? tar::Format::kPaxForGnuTar : tar::Format::kPaxForLibarchive);
  const auto check = [&out](bool written) {
    if (!written) Fail("cannot write the archive: " + out.Why());
  };
  std::map<std::int64_t, std::string> first_names;  // the first path of each hard-linked inode
  ForEachFile(list, [&](const std::string& path, const ListedFile& file) {
    if (!IsWithin(path, top) && !IsWithin(top, path)) return;
    tar::Header header = HeaderOf(path, file);
    if (file.links > 1) {
      const std::string& first = first_names.try_emplace(file.inode, path).first->second;
      if (first != path) header.original = first;
    }
    check(out.Begin(header));
    if (file.size == 0) return;
    if (is_folder && contents->NextFile() != file.size) contents->Abandon();
    contents->Copy(file.size, [&](std::string_view data) {
      if (header.original.empty()) check(out.Write(data));
    });
  });
  if (is_folder && contents->NextFile() != 0) contents->Abandon();
  if (contents) contents->Finish();
  check(out.Close());
  return 0;
}

}  // namespace swarm::backup::program
