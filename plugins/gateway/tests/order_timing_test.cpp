// Tests the timing of orders against a model of Let's Encrypt's limits.
#include "order_timing.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <random>

namespace swarm::gateway {
namespace {

constexpr Millis kStart = 20'000 * kDay;

// A limit as Let's Encrypt describes it.
struct Limit {
  double size;
  Millis refill;
  double tokens = size;
  Millis at = kStart;

  bool Spend(Millis now) {
    tokens = std::min(size, tokens + static_cast<double>(now - at) / static_cast<double>(refill));
    at = now;
    return --tokens >= 0;
  }
};

Bundle BundleValidFor(Millis from, Millis time) { return {"pem", {}, from, from + time}; }

TEST(OrderTimingTest, NoSequenceOfEventsExceedsARateLimit) {
  std::map<std::string, int> seen;
  for (unsigned seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    struct Modelled {
      api::StoredHost stored;
      Limit failures{5, 12 * kMinute};
      Limit certificates{5, 34 * kHour};
    };
    std::vector<Modelled> hosts(seed % 4 == 0 ? 400 : 2);
    Limit orders{300, 36 * kSecond};
    Authority authority{kLetsEncrypt, kStart};
    api::StoredGatewayState account;
    const unsigned failing = random() % 100;
    const unsigned dying = random() % 100;
    const Millis lifetime = seed % 3 == 0 ? kHour : 90 * kDay;
    Millis now = kStart;
    for (int step = 0; step < 600; ++step) {
      if (random() % 10 == 0) authority.enabled_at = now + 1;
      const auto due = [&](const Modelled& one) { return NextOrderAt(authority, one.stored); };
      Modelled& host =
          hosts.size() > 2 ? hosts[step % hosts.size()] : *std::ranges::min_element(hosts, {}, due);
      // Simulate that the host's label is removed until its record is dropped.
      if (hosts.size() == 2 && random() % 50 == 0) {
        now = std::max(now, ForgetAt(host.stored));
        host.stored.Clear();
        ++seen["forgotten"];
      }
      if (NextOrderAt(authority, account) > now) ++seen["waits for the account"];
      now = std::max({now, due(host), NextOrderAt(authority, account)});
      BeginOrder(authority, now, &host.stored, &account);
      ASSERT_TRUE(orders.Spend(now));
      now += random() % (5 * kSecond);
      const bool fails = random() % 100 < failing;
      ASSERT_TRUE(fails ? host.failures.Spend(now) : host.certificates.Spend(now));
      if (random() % 100 < dying) {
        ++seen["cut short"];
      } else if (fails) {
        OrderFailed(authority, "no", 0, now, &host.stored);
        ++seen["failed"];
      } else {
        OrderSucceeded(authority, BundleValidFor(now, lifetime), now, &host.stored);
        ++seen["succeeded"];
      }
    }
  }
  for (const auto& [event, count] : seen) std::cout << event << ": " << count << "\n";
  EXPECT_EQ(seen.size(), 5u);
}

class OneHostTest : public testing::Test {
 protected:
  // Begin and Fail return how long the order had to wait.
  Millis Begin() {
    const Millis wait = std::max<Millis>(0, NextOrderAt(authority_, host_) - now_);
    now_ += wait;
    BeginOrder(authority_, now_, &host_, &account_);
    return wait;
  }
  Millis Fail(Millis refused_until = 0) {
    const Millis wait = Begin();
    OrderFailed(authority_, "no", refused_until, now_, &host_);
    return wait;
  }

  Authority authority_{kLetsEncrypt, kStart};
  Millis now_ = kStart;
  api::StoredHost host_;
  api::StoredGatewayState account_;
};

TEST_F(OneHostTest, APersistentFailureIsRetriedOnceADay) {
  EXPECT_EQ(Fail(), 0);
  EXPECT_EQ(Fail(), kMinute);
  EXPECT_EQ(Fail(), 2 * kMinute);
  for (int i = 0; i < 10; ++i) Fail();
  for (int i = 0; i < 2000; ++i) ASSERT_EQ(Fail(), kDay);
  now_ += kHour;
  authority_.enabled_at = now_;
  EXPECT_EQ(Fail(), 0);
  EXPECT_EQ(Fail(), kDay);
}

TEST_F(OneHostTest, AnOrderWithoutOutcomeIsDueAtOnce) {
  Begin();
  EXPECT_EQ(Begin(), 0);
}

TEST_F(OneHostTest, ARefusalDelaysOnlyOrdersAtTheSameCa) {
  Fail(now_ + 5 * kHour);
  authority_.enabled_at = now_ + 1;
  EXPECT_EQ(NextOrderAt(authority_, host_), now_ + 5 * kHour);
  EXPECT_LE(NextOrderAt({"https://other/dir", now_ + 1}, host_), now_);
}

TEST_F(OneHostTest, RenewalFollowsTheLifetime) {
  authority_.directory = "https://pebble/dir";
  Begin();
  for (const Millis lifetime : {90 * kDay, 6 * kDay, 30 * kSecond}) {
    for (int i = 0; i < 20; ++i) {
      OrderSucceeded(authority_, BundleValidFor(now_, lifetime), now_, &host_);
      ASSERT_EQ(Begin(), lifetime / 3 * 2);
    }
  }
  OrderFailed(authority_, "no", 0, now_, &host_);
  EXPECT_LT(NextOrderAt(authority_, host_), host_.ordered().ends_at());
}

TEST(OrderTimingTest, LetsEncryptGetsNoPrivateNames) {
  for (const char* host : {"a.localhost", "a.test", "a.b.local", "a.internal", "shop"}) {
    EXPECT_FALSE(CanCertify({kLetsEncrypt}, host)) << host;
    EXPECT_TRUE(CanCertify({"https://pebble/dir"}, host)) << host;
  }
  EXPECT_TRUE(CanCertify({kLetsEncrypt}, "test.example.com"));
  EXPECT_FALSE(CanCertify({}, "test.example.com"));
}

}  // namespace
}  // namespace swarm::gateway
