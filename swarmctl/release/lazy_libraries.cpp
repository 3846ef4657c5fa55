// Loads libcurl and libarchive when one of their functions is first called. Together they need
// forty libraries, which take longer to load than most commands take to run. A function that is
// missing here makes the linker add its library again, which the test of the packages notices.
#include <archive.h>
#include <archive_entry.h>
#include <curl/curl.h>
#include <dlfcn.h>
#include <unistd.h>

#include <cstdarg>
#include <cstdio>

namespace {

struct Symbol {
  const char* library;
  const char* name;
};

void* Find(const Symbol& symbol) {
  void* library = dlopen(symbol.library, RTLD_LAZY);
  if (void* found = library != nullptr ? dlsym(library, symbol.name) : nullptr) return found;
  std::fprintf(stderr, "Error: %s\ninstall the package that has %s\n", dlerror(), symbol.library);
  _exit(1);
}

template <const Symbol& kSymbol, class Signature>
struct Lazy;

template <const Symbol& kSymbol, class Returned, class... Parameters>
struct Lazy<kSymbol, Returned(Parameters...)> {
  static Returned Call(Parameters... arguments) {
    static auto* const kFunction = reinterpret_cast<Returned (*)(Parameters...)>(Find(kSymbol));
    return kFunction(arguments...);
  }
};

// These functions of libcurl take one more argument: a long, a curl_off_t or a pointer.
template <const Symbol& kSymbol, class Returned, class Handle, class Option>
struct Lazy<kSymbol, Returned(Handle, Option, ...)> {
  static_assert(sizeof(curl_off_t) == sizeof(void*));
  static Returned Call(Handle handle, Option option, ...) {
    static auto* const kFunction =
        reinterpret_cast<Returned (*)(Handle, Option, ...)>(Find(kSymbol));
    std::va_list rest;
    va_start(rest, option);
    void* value = va_arg(rest, void*);
    va_end(rest);
    return kFunction(handle, option, value);
  }
};

constexpr const char* kArchive = "libarchive.so.13";
constexpr const char* kCurl = "libcurl.so.4";

}  // namespace

// An indirect function can be defined by its type alone.
#define SWARM_LAZY(library, name)                      \
  constexpr Symbol kSymbol_##name{library, #name};     \
  extern "C" decltype(name)* Resolve_##name() {        \
    return Lazy<kSymbol_##name, decltype(name)>::Call; \
  }                                                    \
  extern "C" decltype(name)(name) __attribute__((ifunc("Resolve_" #name)))

SWARM_LAZY(kArchive, archive_entry_copy_pathname);
SWARM_LAZY(kArchive, archive_entry_copy_symlink);
SWARM_LAZY(kArchive, archive_entry_filetype);
SWARM_LAZY(kArchive, archive_entry_free);
SWARM_LAZY(kArchive, archive_entry_hardlink);
SWARM_LAZY(kArchive, archive_entry_mtime);
SWARM_LAZY(kArchive, archive_entry_new);
SWARM_LAZY(kArchive, archive_entry_pathname);
SWARM_LAZY(kArchive, archive_entry_perm);
SWARM_LAZY(kArchive, archive_entry_set_mode);
SWARM_LAZY(kArchive, archive_entry_set_mtime);
SWARM_LAZY(kArchive, archive_entry_set_size);
SWARM_LAZY(kArchive, archive_entry_size);
SWARM_LAZY(kArchive, archive_entry_symlink);
SWARM_LAZY(kArchive, archive_error_string);
SWARM_LAZY(kArchive, archive_read_data);
SWARM_LAZY(kArchive, archive_read_data_block);
SWARM_LAZY(kArchive, archive_read_free);
SWARM_LAZY(kArchive, archive_read_new);
SWARM_LAZY(kArchive, archive_read_next_header);
SWARM_LAZY(kArchive, archive_read_open);
SWARM_LAZY(kArchive, archive_read_open_FILE);
SWARM_LAZY(kArchive, archive_read_support_filter_bzip2);
SWARM_LAZY(kArchive, archive_read_support_filter_gzip);
SWARM_LAZY(kArchive, archive_read_support_filter_xz);
SWARM_LAZY(kArchive, archive_read_support_filter_zstd);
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
SWARM_LAZY(kCurl, curl_easy_cleanup);
SWARM_LAZY(kCurl, curl_easy_getinfo);
SWARM_LAZY(kCurl, curl_easy_init);
SWARM_LAZY(kCurl, curl_easy_pause);
SWARM_LAZY(kCurl, curl_easy_recv);
SWARM_LAZY(kCurl, curl_easy_send);
SWARM_LAZY(kCurl, curl_easy_setopt);
SWARM_LAZY(kCurl, curl_easy_strerror);
SWARM_LAZY(kCurl, curl_global_init);
SWARM_LAZY(kCurl, curl_multi_add_handle);
SWARM_LAZY(kCurl, curl_multi_assign);
SWARM_LAZY(kCurl, curl_multi_cleanup);
SWARM_LAZY(kCurl, curl_multi_info_read);
SWARM_LAZY(kCurl, curl_multi_init);
SWARM_LAZY(kCurl, curl_multi_perform);
SWARM_LAZY(kCurl, curl_multi_remove_handle);
SWARM_LAZY(kCurl, curl_multi_setopt);
SWARM_LAZY(kCurl, curl_multi_socket_action);
SWARM_LAZY(kCurl, curl_multi_strerror);
SWARM_LAZY(kCurl, curl_slist_append);
SWARM_LAZY(kCurl, curl_slist_free_all);
