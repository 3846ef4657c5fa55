// What messages and errors may contain.
#include <gmock/gmock.h>

#include <algorithm>
#include <random>
#include <string>

#include "base/json.h"
#include "gotext/runes.h"
#include "message.h"
#include "webhook.h"

namespace swarm::notify {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(TextsTest, LiteralEscapesMentionsAndMarkup) {
  EXPECT_EQ(Literal("<!channel> @everyone `*a*`\n&lt;"), "`‹!channel› ＠everyone '*a*' ＆lt;`");
  EXPECT_EQ(Literal(""), "` `");
  EXPECT_EQ(Literal("äöü", 2), "`äö…`");
}

TEST(TextsTest, RandomTextsGiveValidRequestsAndRandomUrlsAreChecked) {
  std::mt19937 random(1);
  const std::vector<std::string> parts = {"`",  "<",  "@", "\n", "\xff",    "\xe2\x80\xae",
                                          "\"", "\\", "ä", "[",  "http://", ":",
                                          "/",  "]",  "a", "80", {0}};
  int accepted = 0;
  for (int run = 0; run < 5000; ++run) {
    std::string input;
    for (auto count = random() % 12; count > 0; --count) input += parts[random() % parts.size()];
    const std::string text = Literal(input);
    EXPECT_TRUE(gotext::IsUtf8(text));
    EXPECT_EQ(std::ranges::count(text, '`'), 2);
    EXPECT_EQ(text.find_first_of("<@\n"), text.npos);
    const std::string url = "http://" + input;
    EXPECT_EQ(base::ParseJson(WebhookRequest(url, text).body), nlohmann::json({{"text", text}}));
    if (CheckUrl(url).ok()) ++accepted;
  }
  EXPECT_GT(accepted, 100);
}

TEST(TextsTest, ALongMessageBeginsWithWhatIsUrgentAndCountsTheRest) {
  News news;
  for (int i = 0; i < 1000; ++i) {
    news.begun.push_back(std::make_shared<Alert>(Alert{"k", "Service", std::string(900, 'x')}));
    news.ended[std::to_string(i)] = {std::string(900, 'y'), "has recovered"};
  }
  news.begun.push_back(std::make_shared<Alert>(Alert{"k", "Node", "is down", "", {}, true}));
  const std::string text = MessageText("heading", news);
  EXPECT_LE(text.size(), kLongestMessage);
  EXPECT_THAT(text, testing::StartsWith("heading\n🔴 Node is down\n"));
  EXPECT_THAT(text, HasSubstr("🔴 and 999 more"));
  EXPECT_THAT(text, HasSubstr("🟢 and 1000 more"));
}

TEST(TextsTest, UrlsAreChecked) {
  for (const char* good : {"https://a.example/x?y=1", "http://u:p@a:8065", "http://[::1]:80/x"}) {
    EXPECT_TRUE(CheckUrl(good).ok()) << good;
  }
  for (const std::string& bad : std::vector<std::string>{
           "", "a.example/hunter2", "file:///hunter2", "https:///hunter2", "http://a:0/hunter2",
           "http://a:hunter2", "http://a/hunter2\nb", "http://a/" + std::string(2048, 'x')}) {
    EXPECT_EQ(CheckUrl(bad).code(), Code::kInvalidArgument) << bad;
    EXPECT_THAT(CheckUrl(bad).message(), Not(HasSubstr("hunter2")));
  }
}

TEST(TextsTest, OnlyLoopbackIsReachedWithoutTheProxy) {
  EXPECT_TRUE(WebhookRequest("http://[::1]:80/x", "").direct);
  EXPECT_FALSE(WebhookRequest("http://localhost@chat.example/x", "").direct);
}

TEST(TextsTest, AnErrorHasNoPartOfTheUrl) {
  const std::string url = "https://me:pw@Hunter2.example:8443/hunter2";
  EXPECT_EQ(DeliveryError(url, Status(Code::kUnavailable, "no name matches 'hunter2.example'")),
            "no answer: no name matches (host)");
  EXPECT_THAT(DeliveryError(url, http::Reply{404, {}, "Cannot POST /hunter2"}),
              testing::AllOf(HasSubstr("404"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(DeliveryError(url, http::Reply{302, {}, ""}), HasSubstr("redirects"));
  EXPECT_EQ(DeliveryError(url, http::Reply{204, {}, ""}), "");
}

}  // namespace
}  // namespace swarm::notify
