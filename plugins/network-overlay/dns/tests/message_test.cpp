#include "dns/message.h"

#include <arpa/nameser.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <resolv.h>

namespace swarm::dns {
namespace {

using testing::SizeIs;

// Builds a query as the C library does.
std::string Ask(const std::string& name, Type type = Type::kAddress) {
  std::string out(512, '\0');
  auto* bytes = reinterpret_cast<unsigned char*>(out.data());
  const int size = res_mkquery(ns_o_query, name.c_str(), ns_c_in, static_cast<int>(type), nullptr,
                               0, nullptr, bytes, static_cast<int>(out.size()));
  out.resize(static_cast<std::size_t>(std::max(size, 0)));
  return out;
}

std::string WithOptions(std::string query, unsigned udp_limit) {
  query[11] = 1;
  const char options[] = {
      0, 0, 41, static_cast<char>(udp_limit >> 8), static_cast<char>(udp_limit), 0, 0, 0, 0, 0, 0};
  return query.append(options, sizeof options);
}

TEST(DnsMessageTest, ParsesQueriesOfTheCLibrary) {
  const auto head = ReadHead(Ask("Web.Example.com"));
  ASSERT_TRUE(head && head->question);
  EXPECT_FALSE(head->is_answer);
  EXPECT_TRUE(head->wants_recursion);
  EXPECT_EQ(head->question->name, "Web.Example.com");
  EXPECT_EQ(head->question->type, Type::kAddress);
  EXPECT_EQ(head->udp_limit, std::nullopt);
  EXPECT_TRUE(Same(*head->question, {"web.example.COM"}));
  EXPECT_FALSE(Same(*head->question, {"web.example.com", Type::kMail}));
}

TEST(DnsMessageTest, ParsesTheClientsUdpLimit) {
  EXPECT_EQ(ReadHead(WithOptions(Ask("web"), 1232))->udp_limit, 1232);
  EXPECT_EQ(ReadHead(WithOptions(Ask("web"), 100))->udp_limit, 512);
}

TEST(DnsMessageTest, ADotWithinALabelDoesNotDivideIt) {
  std::string query = Ask("a.b");
  query.replace(12, 5, std::string("\3a.b\0", 5));
  const auto head = ReadHead(query);
  ASSERT_TRUE(head && head->question);
  EXPECT_EQ(head->question->name, "a\\.b");
  EXPECT_EQ(Write(*head, {}).substr(12, 5), query.substr(12, 5));
}

TEST(DnsMessageTest, SaysWhenAQuestionIsMissingOrBroken) {
  EXPECT_FALSE(ReadHead("short"));
  const std::string query = Ask("web");
  for (std::size_t size = 12; size < query.size(); ++size) {
    const auto head = ReadHead(std::string_view(query).substr(0, size));
    ASSERT_TRUE(head);
    EXPECT_FALSE(head->question) << size;
  }
  std::string loop = query;
  loop.replace(12, 2, "\xC0\x0C");
  EXPECT_FALSE(ReadHead(loop)->question);
}

TEST(DnsMessageTest, AnswersHaveTheRecordsThatFit) {
  const auto head = ReadHead(Ask("web"));
  Reply reply;
  for (int i = 0; i < 100; ++i) {
    reply.records.push_back(*AddressRecord("10.0.0." + std::to_string(i), 5));
  }
  const std::string whole = Write(*head, reply);
  EXPECT_THAT(whole, SizeIs(12 + 9 + 100 * 16));
  EXPECT_EQ(whole.substr(21, 16), std::string("\xC0\x0C\0\1\0\1\0\0\0\5\0\4\x0A\0\0\0", 16));
  EXPECT_FALSE(ReadHead(whole)->truncated);

  const std::string part = Write(*head, reply, 512);
  EXPECT_THAT(part, SizeIs(12 + 9 + 30 * 16));
  EXPECT_EQ(part[7], 30);
  EXPECT_TRUE(ReadHead(part)->truncated);
  EXPECT_EQ(ReadHead(part)->id, head->id);

  const auto extended = ReadHead(WithOptions(Ask("web"), 600));
  EXPECT_THAT(Write(*extended, reply, 600), SizeIs(testing::Le(600)));
}

TEST(DnsMessageTest, ParsesReverseLookupsAndBuildsRecords) {
  EXPECT_EQ(AddressInPointer("7.1.0.10.IN-addr.arpa"), "10.0.1.7");
  for (const char* name :
       {"", "web", ".in-addr.arpa", "1.0.10.in-addr.arpa", "1.2.3.4.5.in-addr.arpa",
        "300.1.0.10.in-addr.arpa", "7.1.0.10.ip6.arpa", "x.1.0.10.in-addr.arpa"}) {
    EXPECT_EQ(AddressInPointer(name), std::nullopt) << name;
  }
  EXPECT_EQ(PointerRecord("web.net", 1)->data, std::string("\3web\3net\0", 9));
  EXPECT_FALSE(PointerRecord(std::string(64, 'x'), 1));
  EXPECT_FALSE(AddressRecord("web", 1));
  EXPECT_EQ(AddressRecord("fd00::1", 1)->type, Type::kAddress6);
  EXPECT_EQ(
      AddressInPointer("7.0.1.0.0.0.A.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.IP6.arpa"),
      "fd00::a00:107");
}

}  // namespace
}  // namespace swarm::dns
