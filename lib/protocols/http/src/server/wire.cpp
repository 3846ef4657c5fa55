#include "http/wire.h"

#include <algorithm>
#include <array>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <charconv>
#include <limits>

#include <boost/version.hpp>
#include "base/strings.h"

namespace swarm::http {
namespace {

namespace beast = boost::beast;

template <bool kIsRequest>
class BeastParser final : public Parser, private beast::http::basic_parser<kIsRequest> {
 public:
  BeastParser(std::uint32_t largest_head, bool without_body) : largest_head_(largest_head) {
    this->header_limit(largest_head);
    this->body_limit(std::numeric_limits<std::uint64_t>::max());
    this->skip(without_body);
  }

  State ReadHead(std::string* input) override { return ReadWhile(State::kInHead, input); }
  State Read(std::string* input) override {
    ReadHead(input);
    return ReadWhile(State::kInBody, input);
  }
  State ReadEnd() override {
    if (state_ == State::kInHead) return state_ = State::kMalformed;
    if (state_ != State::kInBody) return state_;
    beast::error_code error;
    this->put_eof(error);
    return state_ = error ? State::kMalformed : State::kDone;
  }

 private:
  using Text = beast::string_view;
  using Error = beast::error_code;

  State ReadWhile(State state, std::string* input) {
    std::size_t used = 0;
    Error error;
    while (state_ == state && !error && used < input->size()) {
      used += this->put(boost::asio::buffer(*input) + used, error);
      if (error == beast::http::error::need_more) {
        // Beast does not limit the size of a chunk's header or of a trailer, so limit it here.
        if (input->size() - used > largest_head_) state_ = State::kHeadTooLarge;
      } else if (error) {
        state_ =
            error == beast::http::error::header_limit ? State::kHeadTooLarge : State::kMalformed;
      } else if (this->is_header_done()) {
        if (state_ == State::kInHead) FinishHead();
        state_ = this->is_done() ? State::kDone : State::kInBody;
      }
    }
    input->erase(0, used);
    return state_;
  }

  void FinishHead() {
    head.keep_alive = this->keep_alive();
    if (const auto length = this->content_length()) head.content_length = *length;
  }

  void on_request_impl(beast::http::verb, Text method, Text target, int version, Error&) override {
    head.method = std::string(method);
    head.target = std::string(target);
    head.version = version;
  }
  void on_response_impl(int status, Text, int version, Error&) override {
    head.status = status;
    head.version = version;
  }
  void on_field_impl(beast::http::field, Text name, Text value, Error& error) override {
    // Sum the sizes here. Beast's own limit applies to each call of put, so it misses a large head
    // that arrives in pieces.
    head_size_ += name.size() + value.size();
    if (head_size_ > largest_head_) error = beast::http::error::header_limit;
    if (state_ == State::kInHead) head.headers.emplace_back(std::string(name), std::string(value));
  }

#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(beast::http::field field, Text name, Text value,
                             Error& error) override {
    on_field_impl(field, name, value, error);
  }
#endif
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Error&) override {}
  std::size_t on_body_impl(Text bytes, Error&) override {
    body.append(bytes.data(), bytes.size());
    return bytes.size();
  }
  void on_chunk_header_impl(std::uint64_t, Text, Error&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, Text bytes, Error& error) override {
    return on_body_impl(bytes, error);
  }
  void on_finish_impl(Error&) override {}

  const std::size_t largest_head_;
  std::size_t head_size_ = 0;
  State state_ = State::kInHead;
};

const char* VersionText(int version) { return version >= 11 ? "HTTP/1.1" : "HTTP/1.0"; }

void AppendHeader(std::string_view name, std::string_view value, std::string* out) {
  out->append(name).append(": ");
  // A line break in a value would begin another header.
  for (const char c : value) out->push_back(c == '\r' || c == '\n' ? ' ' : c);
  out->append("\r\n");
}

}  // namespace

std::string_view MessageHead::Find(std::string_view name) const {
  for (const auto& [written, value] : headers) {
    if (base::EqualsIgnoreCase(written, name)) return value;
  }
  return {};
}

void MessageHead::Erase(std::string_view name) {
  std::erase_if(headers,
                [name](const auto& one) { return base::EqualsIgnoreCase(one.first, name); });
}

std::unique_ptr<Parser> Parser::Make(Kind kind, std::uint32_t largest_head) {
  if (kind == Kind::kRequest) return std::make_unique<BeastParser<true>>(largest_head, false);
  return std::make_unique<BeastParser<false>>(largest_head, kind == Kind::kResponseToHead);
}

std::string FormatRequestHead(const MessageHead& request) {
  std::string out =
      request.method + " " + request.target + " " + VersionText(request.version) + "\r\n";
  for (const auto& [name, value] : request.headers) AppendHeader(name, value, &out);
  return out + "\r\n";
}

std::string FormatResponseHead(const Response& response, const MessageHead& request,
                               std::optional<std::uint64_t> length) {
  MessageHead head;
  if (!response.type.empty()) head.headers.emplace_back("Content-Type", response.type);
  for (const auto& [name, value] : response.headers) {
    head.Erase(name);
    head.headers.emplace_back(name, value);
  }
  const auto reason = beast::http::obsolete_reason(
      beast::http::int_to_status(static_cast<unsigned>(response.status)));
  std::string out = std::string(VersionText(request.version)) + " " +
                    std::to_string(response.status) + " " + std::string(reason) + "\r\n";
  for (const auto& [name, value] : head.headers) AppendHeader(name, value, &out);
  const bool modern = request.version >= 11;
  if (request.keep_alive != modern) {
    AppendHeader("Connection", request.keep_alive ? "keep-alive" : "close", &out);
  }
  if (length) AppendHeader("Content-Length", std::to_string(*length), &out);
  if (!length && modern) AppendHeader("Transfer-Encoding", "chunked", &out);
  return out + "\r\n";
}

std::string FormatChunk(std::string_view bytes) {
  std::array<char, 16> size{};
  std::string out(size.begin(), std::to_chars(size.begin(), size.end(), bytes.size(), 16).ptr);
  out.reserve(out.size() + bytes.size() + 4);
  out.append("\r\n").append(bytes).append("\r\n");
  return out;
}

}  // namespace swarm::http
