#include "tar/writer.h"

#include <archive.h>
#include <archive_entry.h>

namespace swarm::tar {

Writer::Writer(Sink sink, std::size_t block_bytes, Format format)
    : sink_(std::move(sink)), archive_(archive_write_new(), archive_write_free) {
  if (format == Format::kGnu) {
    archive_write_set_format_gnutar(archive_.get());
  } else {
    archive_write_set_format_pax(archive_.get());
    archive_write_set_format_option(archive_.get(), "pax", "xattrheader",
                                    format == Format::kPaxForGnuTar ? "SCHILY" : "LIBARCHIVE");
  }
  archive_write_set_bytes_per_block(archive_.get(), static_cast<int>(block_bytes));
  archive_write_set_bytes_in_last_block(archive_.get(), 1);
  const auto pass_on = [](archive*, void* to, const void* bytes, std::size_t size) {
    Sink& open = *static_cast<Sink*>(to);
    if (open && !open({static_cast<const char*>(bytes), size})) open = nullptr;
    return static_cast<la_ssize_t>(size);
  };
  // If this fails, so does every later call.
  archive_write_open(archive_.get(), &sink_, nullptr, pass_on, nullptr);
}

bool Writer::Begin(const Header& header) {
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> owner(archive_entry_new(),
                                                                       archive_entry_free);
  archive_entry* const entry = owner.get();
  archive_entry_copy_pathname(entry, header.path.c_str());
  archive_entry_set_mode(entry, header.mode);
  archive_entry_set_uid(entry, header.user);
  archive_entry_set_gid(entry, header.group);
  archive_entry_set_mtime(entry, header.modified.tv_sec, header.modified.tv_nsec);
  archive_entry_set_rdev(entry, header.device);
  if (!header.original.empty()) {
    archive_entry_copy_hardlink(entry, header.original.c_str());
  } else {
    archive_entry_set_size(entry, S_ISREG(header.mode) ? header.size : 0);
    if (S_ISLNK(header.mode)) archive_entry_copy_symlink(entry, header.link_target.c_str());
    for (const auto& [offset, length] : header.extents)
      archive_entry_sparse_add_entry(entry, offset, length);
    for (const auto& [name, value] : header.attributes)
      archive_entry_xattr_add_entry(entry, name.c_str(), value.data(), value.size());
  }
  // libarchive warns of names that are not UTF-8, and leaves their bytes as they are.
  const int result = archive_write_header(archive_.get(), entry);
  return (result == ARCHIVE_OK || result == ARCHIVE_WARN) && sink_;
}

bool Writer::Write(std::string_view bytes) {
  return archive_write_data(archive_.get(), bytes.data(), bytes.size()) >= 0 && sink_;
}

bool Writer::Close() { return archive_write_close(archive_.get()) == ARCHIVE_OK && sink_; }

std::string Writer::Why() const {
  const char* why = sink_ ? archive_error_string(archive_.get()) : nullptr;
  return why != nullptr ? why : "Write error";
}

}  // namespace swarm::tar
