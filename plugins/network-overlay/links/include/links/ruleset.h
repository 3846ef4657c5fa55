// Reads nftables over netlink. Unlike `nft list`, this fetches no elements of sets, and does not
// depend on how rules of iptables are printed. It does not depend on the core, so small programs
// can use it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace swarm::links {

class NetlinkSocket;

// kDrop stands for rejecting too.
enum class Verdict { kNone, kAccept, kDrop, kJump, kGoto, kReturn };

struct FilterRule {
  std::uint64_t handle = 0;
  Verdict verdict = Verdict::kNone;
  std::string target = {};  // the chain of kJump and kGoto
  // The names that the interfaces must have; a prefix ends with "*".
  std::string iifname = {};
  std::string oifname = {};
  // Whether the rule has conditions other than the interface names and a rate limit.
  bool other_matches = false;
  bool limited = false;  // the rule has a rate limit
  bool counts = false;   // the rule has a counter
  std::string comment = {};
};

struct FilterChain {
  std::string name;
  bool forward_hook = false;
  bool policy_drop = false;
  std::vector<FilterRule> rules = {};
};

struct FilterTable {
  std::string family;  // "ip", "ip6" or "inet"
  std::string name;
  std::vector<FilterChain> chains = {};
};

// Reads the namespace in which it is first used. Threading: one user at a time.
class Ruleset {
 public:
  Ruleset();
  ~Ruleset();

  // Returns a number that changes with every transaction, or 0 if it cannot be read.
  std::uint32_t Generation();
  // Returns 0 if there is no such table. A table that is recreated gets a new handle.
  std::uint64_t TableHandle(const std::string& name, bool ipv6);
  // Returns the IP tables without their chains. On failure, returns nothing and sets errno.
  std::optional<std::vector<FilterTable>> Tables();
  // Returns the tables with a chain at the hook `forward`. On failure, returns nothing and sets
  // errno.
  std::optional<std::vector<FilterTable>> ForwardingTables();

 private:
  // Returns the kernel's errno.
  using Reader = int (*)(NetlinkSocket&, std::vector<FilterTable>&);
  // Runs `reader`, and retries if a transaction changed the ruleset meanwhile.
  std::optional<std::vector<FilterTable>> Read(Reader reader);
  NetlinkSocket* Socket();

  std::unique_ptr<NetlinkSocket> socket_;
};

}  // namespace swarm::links
