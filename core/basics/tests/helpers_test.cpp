#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "base/encoding.h"
#include "base/fair_queue.h"
#include "base/hang_detector.h"
#include "base/host_port.h"
#include "base/ip_address.h"
#include "base/strings.h"
#include "swarm/backoff.h"

namespace swarm::base {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

TEST(HangDetectorTest, ABusyThreadIsNotHung) {
  HangDetector detector;
  for (int look = 0; look < 3 * HangDetector::kLooks; ++look)
    EXPECT_EQ(detector.Look({gettid()}), HangDetector::Verdict::kWorking);
}

// Returns the items of the next turns. Each turn is charged with its class's size.
std::string TakeTurns(FairQueue<char>& queue, int turns) {
  std::string out;
  for (; turns > 0 && !queue.empty(); --turns) {
    const auto turn = queue.Pop();
    queue.Charge(*turn, turn->of.least);
    out += turn->item;
  }
  return out;
}

TEST(FairQueueTest, SmallAndLargeItemsGetEqualSharesOfTheWork) {
  FairQueue<char> queue;
  for (const char large : std::string("ABC")) queue.Push(large, 8);
  for (const char small : std::string("abcdefgh")) queue.Push(small, 2);
  EXPECT_EQ(TakeTurns(queue, 20), "aAbcdeBfghC");
}

TEST(FairQueueTest, AnEmptyClassEarnsNoCredit) {
  FairQueue<char> queue;
  for (const char large : std::string("ABCDEF")) queue.Push(large, 8);
  EXPECT_EQ(TakeTurns(queue, 4), "ABCD");
  for (const char small : std::string("abcdefgh")) queue.Push(small, 2);
  EXPECT_EQ(TakeTurns(queue, 20), "abcdeEfghF");
}

TEST(FairQueueTest, IneligibleClassesKeepTheirItems) {
  FairQueue<char> queue;
  queue.Push('a', 2);
  EXPECT_FALSE(queue.Pop([](std::uint64_t size) { return size > 2; }));
  EXPECT_EQ(TakeTurns(queue, 1), "a");
}

TEST(StringsTest, CaseAndTrimAffectOnlyAscii) {
  EXPECT_EQ(ToLower("Ab\xC4Z"), "ab\xC4z");
  EXPECT_EQ(ToUpper("aB\xE4z"), "AB\xE4Z");
  EXPECT_TRUE(EqualsIgnoreCase("Host", "hOST"));
  EXPECT_FALSE(EqualsIgnoreCase("Host", "Hosts"));
  EXPECT_EQ(Trim(" \t\va b\r\n"), "a b");
  EXPECT_EQ(Trim(" "), "");
}

TEST(StringsTest, OnlySplitNonEmptyDropsEmptyParts) {
  EXPECT_THAT(Split("a,,b,", ','), ElementsAre("a", "", "b", ""));
  EXPECT_THAT(Split({}, ','), ElementsAre(""));
  EXPECT_THAT(SplitNonEmpty(" a\t b ", " \t"), ElementsAre("a", "b"));
  EXPECT_EQ(Join({"", "a", ""}, ", "), ", a, ");
  EXPECT_EQ(Join(std::vector<std::string_view>(), ","), "");
}

TEST(EncodingTest, Base64HasTwoAlphabets) {
  EXPECT_EQ(EncodeBase64("\xfb\xff"), "+/8=");
  EXPECT_EQ(EncodeBase64Url("\xfb\xff"), "-_8=");
  EXPECT_EQ(DecodeBase64("+/\r\n8="), "\xfb\xff");
  for (const char* text : {"+/8=", "+/8", "-_8=", "-_8"}) {
    EXPECT_EQ(DecodeAnyBase64(text), "\xfb\xff") << text;
  }
  for (const char* text : {"+/8", "-_8=", "+/9=", "+/8."}) EXPECT_FALSE(DecodeBase64(text)) << text;
  for (const char* text : {"A", "A*AA", "AA=A"}) EXPECT_FALSE(DecodeAnyBase64(text)) << text;
}

TEST(EncodingTest, Hex) {
  EXPECT_EQ(EncodeHex("\x01\xfe"), "01fe");
  EXPECT_EQ(FormatHex(0), "0");
  EXPECT_EQ(FormatHex(0xab, 4), "00ab");
  EXPECT_EQ(FormatHex(UINT64_MAX, 4), "ffffffffffffffff");
  EXPECT_EQ(ParseHex("00aB"), 0xabU);
  for (const char* text : {"", "0x1", "-1", "g", "10000000000000000"}) {
    EXPECT_FALSE(ParseHex(text)) << text;
  }
}

TEST(BackoffTest, DoublesUpToTheLongestDelay) {
  Backoff backoff(1s, 5s);
  for (const auto delay : {1s, 2s, 4s, 5s, 5s}) EXPECT_EQ(backoff.Next(), delay);
  EXPECT_EQ(backoff.failures(), 5);
  backoff.Reset();
  EXPECT_EQ(backoff.Next(), 1s);
  EXPECT_EQ(Backoff(9s, 5s).At(0), 5s);
  EXPECT_EQ(Backoff(0s, 5s).At(INT64_MAX), 0s);
  EXPECT_EQ(Backoff(1ns, Backoff::Delay::max()).At(INT64_MAX), Backoff::Delay::max());
}

TEST(HostPortTest, SplitsAnyTextAndParsesOnlyWholeAddresses) {
  const struct {
    const char* text;
    const char* host;
    const char* port;
    bool whole;
  } rows[] = {{"a:80", "a", "80", true},       {":0", "", "0", true},
              {"[::1]:80", "::1", "80", true}, {"a:65536", "a", "65536", false},
              {"a:+1", "a", "+1", false},      {"a:", "a", "", false},
              {"a", "a", "", false},           {"[::1]", "::1", "", false},
              {"::1", "::1", "", false},       {"[::1:80", "[::1:80", "", false}};
  for (const auto& row : rows) {
    const HostPort parts = HostPort::Split(row.text);
    EXPECT_EQ(parts.host, row.host) << row.text;
    EXPECT_EQ(parts.port, row.port) << row.text;
    EXPECT_EQ(HostPort::Parse(row.text).has_value(), row.whole) << row.text;
    EXPECT_TRUE(!row.whole || parts.ToString() == row.text) << row.text;
  }
}

TEST(IpPrefixTest, ContainsOnlyAddressesOfItsFamily) {
  const IpPrefix subnet = IpPrefix::Parse("10.0.0.5/23").value();
  EXPECT_TRUE(subnet.Contains(IpAddress::Parse("10.0.1.255").value()));
  EXPECT_FALSE(subnet.Contains(IpAddress::Parse("10.0.2.0").value()));
  EXPECT_FALSE(IpPrefix::Parse("::/0")->Contains(subnet.address));
}

}  // namespace
}  // namespace swarm::base
