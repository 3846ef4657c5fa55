#include "responses.h"

#include "base/json.h"

namespace swarm::webview {
namespace {

// Only the page's own files may be loaded or run, and no other site may put the page into a frame.
constexpr const char* kContentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' "
    "data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

int HttpStatus(Code code) {
  switch (code) {
    case Code::kInvalidArgument:
      return 400;
    case Code::kUnauthenticated:
      return 401;
    case Code::kPermissionDenied:
      return 403;
    case Code::kNotFound:
      return 404;
    case Code::kUnavailable:
    case Code::kDeadlineExceeded:
      return 503;
    default:
      return 409;
  }
}

}  // namespace

http::Response WithHeaders(http::Response response) {
  response.headers = {{"Content-Security-Policy", kContentSecurityPolicy},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Referrer-Policy", "no-referrer"},
                      {"Cache-Control", "no-store"}};
  return response;
}

http::Response JsonResponse(int status, const Json& json) {
  return WithHeaders({status, base::WriteJson(json), "application/json"});
}

http::Response ErrorResponse(int status, const std::string& message) {
  return JsonResponse(status, {{"error", message}});
}

http::Response ErrorResponse(const Status& error) {
  return ErrorResponse(HttpStatus(error.code()), error.message());
}

http::Response EventStreamHead() { return WithHeaders({200, "", "text/event-stream"}); }

std::string ServerEvent(const char* name, const Json& data) {
  return "event: " + std::string(name) + "\ndata: " + base::WriteJson(data) + "\n\n";
}

}  // namespace swarm::webview
