// Loads libarchive when one of its functions is first called. If a function is missing from this
// file, the package test fails.
#include <archive.h>
#include <archive_entry.h>

#include "base/lazy_function.h"

constexpr const char* kArchive = "libarchive.so.13";

SWARM_LAZY(kArchive, archive_entry_copy_hardlink);
SWARM_LAZY(kArchive, archive_entry_copy_pathname);
SWARM_LAZY(kArchive, archive_entry_copy_symlink);
SWARM_LAZY(kArchive, archive_entry_filetype);
SWARM_LAZY(kArchive, archive_entry_free);
SWARM_LAZY(kArchive, archive_entry_hardlink);
SWARM_LAZY(kArchive, archive_entry_mtime);
SWARM_LAZY(kArchive, archive_entry_new);
SWARM_LAZY(kArchive, archive_entry_pathname);
SWARM_LAZY(kArchive, archive_entry_perm);
SWARM_LAZY(kArchive, archive_entry_set_gid);
SWARM_LAZY(kArchive, archive_entry_set_mode);
SWARM_LAZY(kArchive, archive_entry_set_mtime);
SWARM_LAZY(kArchive, archive_entry_set_rdev);
SWARM_LAZY(kArchive, archive_entry_set_size);
SWARM_LAZY(kArchive, archive_entry_set_uid);
SWARM_LAZY(kArchive, archive_entry_size);
SWARM_LAZY(kArchive, archive_entry_sparse_add_entry);
SWARM_LAZY(kArchive, archive_entry_symlink);
SWARM_LAZY(kArchive, archive_entry_xattr_add_entry);
SWARM_LAZY(kArchive, archive_error_string);
SWARM_LAZY(kArchive, archive_filter_bytes);
SWARM_LAZY(kArchive, archive_format);
SWARM_LAZY(kArchive, archive_read_data);
SWARM_LAZY(kArchive, archive_read_data_block);
SWARM_LAZY(kArchive, archive_read_free);
SWARM_LAZY(kArchive, archive_read_header_position);
SWARM_LAZY(kArchive, archive_read_new);
SWARM_LAZY(kArchive, archive_read_next_header);
SWARM_LAZY(kArchive, archive_read_open);
SWARM_LAZY(kArchive, archive_read_open_fd);
SWARM_LAZY(kArchive, archive_read_set_format_option);
SWARM_LAZY(kArchive, archive_read_support_filter_bzip2);
SWARM_LAZY(kArchive, archive_read_support_filter_gzip);
SWARM_LAZY(kArchive, archive_read_support_filter_xz);
SWARM_LAZY(kArchive, archive_read_support_filter_zstd);
SWARM_LAZY(kArchive, archive_read_support_format_ar);
SWARM_LAZY(kArchive, archive_read_support_format_empty);
SWARM_LAZY(kArchive, archive_read_support_format_raw);
SWARM_LAZY(kArchive, archive_read_support_format_tar);
SWARM_LAZY(kArchive, archive_write_close);
SWARM_LAZY(kArchive, archive_write_data);
SWARM_LAZY(kArchive, archive_write_free);
SWARM_LAZY(kArchive, archive_write_header);
SWARM_LAZY(kArchive, archive_write_new);
SWARM_LAZY(kArchive, archive_write_open);
SWARM_LAZY(kArchive, archive_write_set_bytes_in_last_block);
SWARM_LAZY(kArchive, archive_write_set_bytes_per_block);
SWARM_LAZY(kArchive, archive_write_set_format_gnutar);
SWARM_LAZY(kArchive, archive_write_set_format_option);
SWARM_LAZY(kArchive, archive_write_set_format_pax);
