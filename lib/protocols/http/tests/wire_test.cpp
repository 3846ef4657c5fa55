#include "http/wire.h"

#include <gtest/gtest.h>

#include <random>

namespace swarm::http {
namespace {

using State = Parser::State;

constexpr std::string_view kChunkedRequest =
    "POST /a?b HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
    "3\r\none\r\n4\r\n two\r\n0\r\nTrailer: t\r\n\r\n";

State ReadInPieces(Parser& parser, std::string_view bytes, std::size_t size) {
  std::string input;
  State state = State::kInHead;
  for (std::size_t at = 0; at < bytes.size(); at += size) {
    input += bytes.substr(at, size);
    state = parser.Read(&input);
  }
  return state;
}

TEST(WireTest, AMessageMayComeInAnyPieces) {
  for (std::size_t size = 1; size <= kChunkedRequest.size(); ++size) {
    const auto parser = Parser::Make(Parser::Kind::kRequest, 1000);
    ASSERT_EQ(ReadInPieces(*parser, kChunkedRequest, size), State::kDone) << size;
    EXPECT_EQ(parser->body, "one two");
    EXPECT_EQ(FormatRequestHead(parser->head),
              kChunkedRequest.substr(0, kChunkedRequest.find("3\r\n")));
  }
}

TEST(WireTest, HeadsAndChunkHeadersHaveALimit) {
  std::string many = "GET / HTTP/1.1\r\n";
  for (int i = 0; i < 200; ++i) many += "Name: value\r\n";
  const std::string chunk =
      "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;" + std::string(2000, 'x');
  for (const std::string& bytes : {many, chunk}) {
    for (const std::size_t size : {1, 13, 5000}) {
      EXPECT_EQ(ReadInPieces(*Parser::Make(Parser::Kind::kRequest, 1000), bytes, size),
                State::kHeadTooLarge);
    }
  }
}

TEST(WireTest, OnlyAResponseWithoutALengthEndsWithItsConnection) {
  for (const bool length : {false, true}) {
    const auto parser = Parser::Make(Parser::Kind::kResponse, 1000);
    std::string input =
        length ? "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab" : "HTTP/1.1 200 OK\r\n\r\nab";
    EXPECT_EQ(parser->Read(&input), State::kInBody);
    EXPECT_EQ(parser->ReadEnd(), length ? State::kMalformed : State::kDone);
  }
}

TEST(WireTest, LineBreaksInAHeaderValueBecomeSpaces) {
  EXPECT_EQ(FormatResponseHead({404, "", "a", {{"content-type", "b\r\nc: d"}}}, {}, 2),
            "HTTP/1.1 404 Not Found\r\ncontent-type: b  c: d\r\nConnection: close\r\n"
            "Content-Length: 2\r\n\r\n");
}

TEST(WireTest, AMutatedMessagesBodyIsSmallerThanItsInput) {
  std::mt19937 random(1);
  int whole = 0;
  for (int i = 0; i < 5000; ++i) {
    std::string bytes(kChunkedRequest);
    bytes[random() % bytes.size()] = static_cast<char>(random());
    bytes.insert(random() % bytes.size(), bytes.substr(random() % bytes.size(), random() % 4));
    const auto parser = Parser::Make(Parser::Kind::kRequest, 100);
    whole += ReadInPieces(*parser, bytes, 1 + random() % 50) == State::kDone;
    ASSERT_LT(parser->body.size(), bytes.size());
  }
  EXPECT_GT(whole, 0);
}

}  // namespace
}  // namespace swarm::http
