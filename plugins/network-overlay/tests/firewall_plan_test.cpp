#include "firewall_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>

#include "iptables_text.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr const char* kName = "swarm1a2b3c4d";

links::FilterTable Table(const std::string& rules) {
  return {"ip", "filter", ParseIptablesRules(rules)};
}

// Returns "CHAIN NUMBER" for each pair of rules to add. NUMBER is that of the following rule.
std::string Places(const std::string& rules) {
  std::string out;
  for (const FirewallRule& rule : PlanFirewall(Table(rules), kName).add) {
    if (rule.from_switch) out += rule.chain + " " + std::to_string(rule.before);
  }
  return out;
}

std::string Pair(const std::string& name) {
  const std::string rest = name + " -m comment --comment swarmd -j ACCEPT\n";
  return "-A FORWARD -o " + rest + "-A FORWARD -i " + rest;
}

TEST(FirewallPlanTest, AddsRulesOnlyWhereForwardedPacketsAreDroppedByDefault) {
  EXPECT_EQ(Places(""), "");
  EXPECT_EQ(Places("-P INPUT DROP\n-P FORWARD ACCEPT\n-A FORWARD -s 10.0.0.1/32 -j DROP\n"), "");
  EXPECT_EQ(Places("-P FORWARD DROP\n-A FORWARD -j ACCEPT\n"), "");
  EXPECT_EQ(Places("-P FORWARD DROP\n-A FORWARD -m limit --limit 1/sec -j ACCEPT\n"), "FORWARD 0");
  EXPECT_EQ(Places("-P FORWARD ACCEPT\n-A FORWARD ! -i eth0 -j DROP\n"
                   "-A FORWARD -m limit --limit 1/sec -j LOG --log-prefix \"-j ACCEPT \"\n"
                   "-A FORWARD -m comment --comment \"the rest\" -j REJECT --reject-with x\n"),
            "FORWARD 2");
  EXPECT_EQ(Places("-P FORWARD ACCEPT\n-N LOGDROP\n-A FORWARD -j LOGDROP\n"
                   "-A LOGDROP -j LOG\n-A LOGDROP -j DROP\n"),
            "FORWARD 1");
}

TEST(FirewallPlanTest, AnOperatorsRuleThatDropsEverythingIsNotBypassed) {
  for (const std::string chain : {"DOCKER-USER", "ufw-user-forward", "FORWARD_direct"}) {
    std::string rules = "-P FORWARD DROP\n-N ";
    rules.append(chain).append("\n-A FORWARD -j ").append(chain);
    EXPECT_EQ(Places(rules.append("\n-A ").append(chain).append(" -j DROP\n")), "FORWARD 0");
  }
}

TEST(FirewallPlanTest, AChainThatOtherHooksMayUseStaysClosed) {
  const std::string rules =
      "-P FORWARD ACCEPT\n-N ALL\n-A FORWARD -j ALL\n-A ALL -i lo -j ACCEPT\n-A ALL -j DROP\n";
  EXPECT_EQ(Places(rules), "");
  EXPECT_THAT(PlanFirewall(Table(rules), kName).closed, ElementsAre("ALL"));
  EXPECT_THAT(PlanFirewall(Table(rules + "-A FORWARD -i swarm+ -j DROP\n"), kName).closed,
              IsEmpty());
}

TEST(FirewallPlanTest, RulesMoveBehindTheOperatorsButNotBehindThoseOfAnotherSwitch) {
  const std::string both = "-P FORWARD DROP\n" + Pair(kName) + Pair("swarm1a2b3c4e");
  FirewallPlan plan = PlanFirewall(Table(both), kName);
  EXPECT_TRUE(plan.add.empty() && plan.remove.empty());
  plan = PlanFirewall(Table(both + "-A FORWARD -i swarm1a2b3c4d -j ACCEPT\n"), kName);
  ASSERT_EQ(plan.remove.size(), 2U);
  EXPECT_EQ(plan.remove[0].handle, 1U);
  EXPECT_EQ(plan.remove[1].handle, 2U);
  EXPECT_EQ(plan.add.size(), 2U);
}

TEST(FirewallPlanTest, RemovesRulesThatAreNotNeeded) {
  const FirewallPlan plan = PlanFirewall(Table("-P FORWARD ACCEPT\n" + Pair(kName)), kName);
  EXPECT_EQ(plan.remove.size(), 2U);
  EXPECT_THAT(plan.add, IsEmpty());
  const std::string twice = "-P FORWARD DROP\n" + Pair(kName) + Pair(kName);
  EXPECT_EQ(PlanFirewall(Table(twice), kName).remove.size(), 2U);
}

TEST(FirewallPlanTest, AnyTextGivesAPlanThatRemovesOnlyRulesOfTheSwitch) {
  constexpr std::array kWords{"\n-A FORWARD", "\n-A a", "\n-A b", "\n-P FORWARD DROP",
                              "\n-N a",       "\n-N b", "-j a",   "-g b",
                              "-j DROP",      "-j",     "!",      "-i",
                              "-o swarm+",    "\"",     "\\",     "--comment",
                              "swarmd",       "+",      "\n",     "-j RETURN"};
  std::mt19937 random(1);
  int with_rules = 0;
  for (int run = 0; run < 5000; ++run) {
    std::string text;
    for (int i = 0; i < 40; ++i) text.append(kWords[random() % kWords.size()]).append(" ");
    const FirewallPlan plan = PlanFirewall(Table(text), kName);
    ASSERT_THAT(plan.remove, IsEmpty()) << text;
    with_rules += plan.add.empty() ? 0 : 1;
  }
  EXPECT_GT(with_rules, 100);
}

}  // namespace
}  // namespace swarm::network_overlay
