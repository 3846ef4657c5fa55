// Joins the stored list of a volume's files with the contents that `restic dump` prints.
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "base/encoding.h"
#include "base/fd.h"
#include "base/strings.h"
#include "program.h"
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
    if (!tar_) {
      tar_.reset(archive_read_new(), archive_read_free);
      archive_read_support_format_tar(tar_.get());
      archive_read_support_format_empty(tar_.get());
      archive_read_set_format_option(tar_.get(), "tar", "mac-ext", nullptr);
      if (archive_read_open_fd(tar_.get(), output_.get(), kPieceBytes) != ARCHIVE_OK) Abandon();
    }
    for (archive_entry* entry = nullptr;;) {
      const int result = archive_read_next_header(tar_.get(), &entry);
      if (result == ARCHIVE_EOF) return 0;
      if (result < ARCHIVE_WARN) Abandon();
      if (archive_entry_filetype(entry) == AE_IFREG && archive_entry_size(entry) > 0)
        return archive_entry_size(entry);
    }
  }

  template <class Sink>
  void Copy(std::int64_t size, Sink sink) {
    while (size > 0) {
      const std::size_t most = std::min(buffer_.size(), static_cast<std::size_t>(size));
      const ssize_t got = tar_ ? archive_read_data(tar_.get(), buffer_.data(), most)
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
  std::shared_ptr<archive> tar_;
  std::string buffer_ = std::string(kPieceBytes, '\0');
};

class TarWriter {
 public:
  // Chooses the header format for extended attributes. GNU tar reads only the SCHILY format, but
  // libarchive does not decode the names in that format.
  explicit TarWriter(bool for_gnu_tar) {
    archive_write_set_format_pax(tar_.get());
    archive_write_set_format_option(tar_.get(), "pax", "xattrheader",
                                    for_gnu_tar ? "SCHILY" : "LIBARCHIVE");
    archive_write_set_bytes_per_block(tar_.get(), kPieceBytes);
    archive_write_set_bytes_in_last_block(tar_.get(), 1);
    Check(archive_write_open_fd(tar_.get(), 1));
  }

  // Writes the file's header. Returns false for a further hard link, which has no content.
  bool Begin(const std::string& path, const ListedFile& file) {
    const std::shared_ptr<archive_entry> owner(archive_entry_new(), archive_entry_free);
    archive_entry* const entry = owner.get();
    archive_entry_copy_pathname(entry, path.c_str());
    archive_entry_set_mode(entry, static_cast<mode_t>(file.mode));
    archive_entry_set_uid(entry, file.user);
    archive_entry_set_gid(entry, file.group);
    archive_entry_set_mtime(entry, file.seconds, file.nanos);
    const std::string& first =
        file.links > 1 ? first_names_.try_emplace(file.inode, path).first->second : path;
    if (first != path) {
      archive_entry_copy_hardlink(entry, first.c_str());
    } else {
      AddContentFields(file, entry);
    }
    Check(archive_write_header(tar_.get(), entry));
    return first == path;
  }

  void Write(std::string_view data) {
    Check(archive_write_data(tar_.get(), data.data(), data.size()));
  }
  void Close() { Check(archive_write_close(tar_.get())); }

 private:
  static void AddContentFields(const ListedFile& file, archive_entry* entry) {
    archive_entry_set_size(entry, file.size);
    if (S_ISLNK(file.mode)) archive_entry_copy_symlink(entry, file.link_target.c_str());
    std::string_view extents = file.extents;
    for (std::int64_t at = 0, length = 0;
         volumes::Decode(&extents, &at) && volumes::Decode(&extents, &length);)
      archive_entry_sparse_add_entry(entry, at, length);
    const Words fields = base::Split(file.attributes, '\0');
    for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
      const std::string value = base::DecodeBase64(fields[i + 1]).value_or("");
      archive_entry_xattr_add_entry(entry, fields[i].c_str(), value.data(), value.size());
    }
  }

  // libarchive warns of names that are not UTF-8, and leaves their bytes as they are.
  void Check(la_ssize_t result) const {
    if (result >= 0 || result == ARCHIVE_WARN) return;
    const char* why = archive_error_string(tar_.get());
    Fail(std::string("cannot write the archive: ") + (why != nullptr ? why : ""));
  }

  const std::shared_ptr<archive> tar_{archive_write_new(), archive_write_free};
  std::map<std::int64_t, std::string> first_names_;  // the first path of each hard-linked inode
};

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
  TarWriter tar(unwraps_file);
  ForEachFile(list, [&](const std::string& path, const ListedFile& file) {
    if (!IsWithin(path, top) && !IsWithin(top, path)) return;
    const bool needs_content = tar.Begin(path, file);
    if (file.size == 0) return;
    if (is_folder && contents->NextFile() != file.size) contents->Abandon();
    contents->Copy(file.size, [&](std::string_view data) {
      if (needs_content) tar.Write(data);
    });
  });
  if (is_folder && contents->NextFile() != 0) contents->Abandon();
  if (contents) contents->Finish();
  tar.Close();
  return 0;
}

}  // namespace swarm::backup::program
