// Collects and validates the headers of one request. nghttp2's own checks are off, because they
// refuse the socket path that gRPC's clients send as :authority. This class checks all headers that
// the server uses instead.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "swarm/export.h"
#include "swarm/rpc.h"

namespace swarm::http2 {

class SWARM_EXPORT RequestHead {
 public:
  // The limit for all names and values together, as in gRPC.
  static constexpr std::size_t kMaxBytes = 16 << 10;

  // Returns false once the headers exceed kMaxBytes.
  bool Add(std::string_view name, std::string_view value);
  // Call it after all headers are added. Returns InvalidArgument, naming the header, if a header
  // breaks the rules of HTTP/2.
  Status Check() const;

  std::string path;
  std::string method;
  std::string content_type;
  std::string timeout;
  Metadata metadata;  // without gRPC's own headers

 private:
  void AddPseudo(std::string_view name, std::string_view value);
  void AddRegular(std::string_view name, std::string_view value);
  void Refuse(std::string_view name, std::string_view why);

  std::size_t bytes_ = 0;
  bool has_regular_header_ = false;  // a header that is not a pseudo header has arrived
  std::string first_violation_;
};

}  // namespace swarm::http2
