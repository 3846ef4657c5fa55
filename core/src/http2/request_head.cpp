#include "http2/request_head.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>

namespace swarm::http2 {
namespace {

// These headers exist only in HTTP/1.1 (RFC 9113, 8.2.2).
constexpr std::array<std::string_view, 5> kHttp1OnlyHeaders = {
    "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"};

const std::uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}

// gRPC's own headers, which handlers have no use for.
bool IsReserved(std::string_view name) {
  return name == "te" || name == "host" || name == "user-agent" || name.starts_with("grpc-") ||
         name.ends_with("-bin");
}

}  // namespace

bool RequestHead::Add(std::string_view name, std::string_view value) {
  bytes_ += name.size() + value.size();
  if (bytes_ > kMaxBytes) return false;
  if (nghttp2_check_header_name(Bytes(name), name.size()) == 0) {
    Refuse("", "has a name with invalid characters");
  } else if (name.starts_with(':')) {
    AddPseudo(name, value);
  } else {
    AddRegular(name, value);
  }
  return true;
}

void RequestHead::AddPseudo(std::string_view name, std::string_view value) {
  if (has_regular_header_) return Refuse(name, "comes after others that it must precede");
  // These two headers play no part in routing a call.
  if (name == ":authority" || name == ":scheme") return;
  if (name != ":path" && name != ":method") return Refuse(name, "is not known");
  std::string& mine = name == ":path" ? path : method;
  if (!mine.empty()) return Refuse(name, "comes twice");
  mine = value;
}

void RequestHead::AddRegular(std::string_view name, std::string_view value) {
  has_regular_header_ = true;
  if (std::find(kHttp1OnlyHeaders.begin(), kHttp1OnlyHeaders.end(), name) !=
      kHttp1OnlyHeaders.end()) {
    return Refuse(name, "does not exist in HTTP/2");
  }
  if (nghttp2_check_header_value(Bytes(value), value.size()) == 0) return;
  if (name == "content-type") {
    content_type = value;
  } else if (name == "grpc-timeout") {
    timeout = value;
  } else if (!IsReserved(name)) {
    metadata.emplace(name, value);
  }
}

void RequestHead::Refuse(std::string_view name, std::string_view why) {
  if (!first_violation_.empty()) return;
  first_violation_ = "malformed request: ";
  first_violation_.append(name.empty() ? "a header" : name).append(" ").append(why);
}

Status RequestHead::Check() const {
  if (!first_violation_.empty()) return {Code::kInvalidArgument, first_violation_};
  if (method.empty() || nghttp2_check_method(Bytes(method), method.size()) == 0) {
    return {Code::kInvalidArgument, "malformed request: :method is missing or not a word"};
  }
  if (!path.starts_with('/') || nghttp2_check_path(Bytes(path), path.size()) == 0) {
    return {Code::kInvalidArgument, "malformed request: :path must be /SERVICE/METHOD"};
  }
  return Status::Ok();
}

}  // namespace swarm::http2
