// This file is not part of the HTTP library. A short-lived program adds it to its own sources, to
// load libcurl and the thirty libraries that it needs only when it makes a request.
#include <curl/curl.h>

#include <cstdarg>

#include "base/lazy_function.h"

namespace swarm::base {

// These functions of libcurl take one more argument: a long, a curl_off_t or a pointer.
template <const Symbol& kSymbol, class Returned, class Handle, class Option>
struct Lazy<kSymbol, Returned(Handle, Option, ...)> {
  static_assert(sizeof(curl_off_t) == sizeof(void*));
  static Returned Call(Handle handle, Option option, ...) {
    static auto* const kFunction =
        reinterpret_cast<Returned (*)(Handle, Option, ...)>(FindSymbol(kSymbol));
    std::va_list rest;
    // va_start on an enum parameter is formally undefined, but libcurl dictates this signature. The
    // enum is as large as an int, so its promotion changes nothing.
    static_assert(sizeof(Option) == sizeof(int));
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wvarargs"
    va_start(rest, option);
#pragma GCC diagnostic pop
    void* value = va_arg(rest, void*);
    va_end(rest);
    return kFunction(handle, option, value);
  }
};

}  // namespace swarm::base

constexpr const char* kCurl = "libcurl.so.4";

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
