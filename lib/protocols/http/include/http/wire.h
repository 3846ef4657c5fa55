// Reads and writes the messages of HTTP/1.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace swarm::http {

struct MessageHead {
  std::string method;  // of a request
  std::string target;  // of a request
  int status = 0;      // of a response
  int version = 11;    // 11 for HTTP/1.1, 10 for HTTP/1.0
  bool keep_alive = false;
  std::optional<std::uint64_t> content_length;
  HeaderList headers;  // as they were written

  // These ignore the case of the name. Find returns an empty text if there is no such header.
  std::string_view Find(std::string_view name) const;
  void Erase(std::string_view name);
};

// Reads one message, whose bytes may come in any pieces.
class Parser {
 public:
  enum class Kind : unsigned char { kRequest, kResponse, kResponseToHead };
  enum class State : unsigned char { kInHead, kInBody, kDone, kHeadTooLarge, kMalformed };

  static std::unique_ptr<Parser> Make(Kind kind, std::uint32_t largest_head);
  virtual ~Parser() = default;

  // These remove from `input` what they have used. ReadHead leaves the body there.
  virtual State ReadHead(std::string* input) = 0;
  virtual State Read(std::string* input) = 0;
  // Call it when the connection has ended, which ends a response that has no length.
  virtual State ReadEnd() = 0;

  MessageHead head;
  // The body received so far. The caller may move it out, and must limit its size.
  std::string body;
};

std::string FormatRequestHead(const MessageHead& request);
// Returns the head of a response to `request`. Without a length, the body is sent in chunks, or for
// HTTP/1.0 until the connection ends.
std::string FormatResponseHead(const Response& response, const MessageHead& request,
                               std::optional<std::uint64_t> length);
// An empty chunk ends a body.
std::string FormatChunk(std::string_view bytes);

}  // namespace swarm::http
