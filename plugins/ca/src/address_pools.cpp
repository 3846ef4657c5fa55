#include "address_pools.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

#include "base/ip_address.h"

namespace swarm::ca {
namespace {

using base::IpPrefix;

// This file lists the routes of all tables, including the machine's own addresses.
constexpr std::string_view kRoutesFile = "/proc/net/fib_trie";
// Enough for about 50,000 routes. The file is sorted by address, so the routes in 10.0.0.0/8 are
// read even on a router that has more.
constexpr std::size_t kMostRouteBytes = std::size_t{4} << 20;
// Shorter prefixes are default routes, which VPNs also write as 0.0.0.0/1 and 128.0.0.0/1.
constexpr int kShortestRoutePrefix = 8;

std::string ReadRoutesFile(FileSystem& files) {
  const auto file = files.Open(kRoutesFile, {});
  std::string text;
  while (file.ok() && text.size() < kMostRouteBytes) {
    const auto part = (*file)->Read(text.size(), kMostRouteBytes - text.size());
    if (!part.ok() || part->empty()) break;
    text += *part;
  }
  return text;
}

// A line "|-- 10.0.0.0" is followed by one line such as "/24 link UNICAST" for each route there.
std::vector<IpPrefix> RoutesIn(std::string_view fib_trie) {
  std::vector<IpPrefix> routes;
  std::istringstream lines{std::string(fib_trie)};
  std::string destination;
  for (std::string line; std::getline(lines, line);) {
    std::string first;
    std::string second;
    std::string type;
    std::istringstream(line) >> first >> second >> type;
    if (first == "|--") destination = second;
    if (!first.starts_with('/') || (type != "UNICAST" && type != "LOCAL")) continue;
    const auto route = IpPrefix::Parse(destination + first);
    if (route && route->bits >= kShortestRoutePrefix) routes.push_back(*route);
  }
  return routes;
}

// Returns the lowest free part of `block` whose prefix is not longer than `longest`.
std::optional<IpPrefix> FreePart(const IpPrefix& block, int longest,
                                 const std::vector<IpPrefix>& routes) {
  if (block.bits > longest) return std::nullopt;
  if (std::ranges::none_of(routes, [&](const IpPrefix& route) { return block.Overlaps(route); })) {
    return block;
  }
  const int bits = block.bits + 1;
  if (auto lower = FreePart({block.address, bits}, longest, routes)) return lower;
  return FreePart({block.address.number() | 1U << (32 - bits), bits}, longest, routes);
}

}  // namespace

Result<AddressPools> ConfiguredPools(const Settings& settings) {
  return CombinePools({settings.GetStringList("default_address_pools"),
                       static_cast<std::uint32_t>(settings.GetInteger("subnet_size"))},
                      {{}, 0});
}

Result<AddressPools> CombinePools(const AddressPools& configured, AddressPools wanted) {
  const std::string source = wanted.pools.empty() ? "default_address_pools" : "--default-addr-pool";
  const char* size_name = wanted.pools.empty() && wanted.subnet_size == 0
                              ? "subnet_size"
                              : "--default-addr-pool-mask-length";
  if (wanted.pools.empty()) wanted.pools = configured.pools;
  if (wanted.subnet_size == 0) wanted.subnet_size = configured.subnet_size;
  // An automatically chosen pool may be as small as a /16.
  if (wanted.subnet_size > 29 || (wanted.subnet_size < 16 && wanted.pools.empty())) {
    return Status(Code::kInvalidArgument, "networks cannot have subnets of /" +
                                              std::to_string(wanted.subnet_size) + ": set " +
                                              size_name + " to a number from 16 to 29");
  }
  for (const std::string& text : wanted.pools) {
    const auto pool = IpPrefix::Parse(text);
    if (pool && !pool->address.ipv6() && std::cmp_less_equal(pool->bits, wanted.subnet_size))
      continue;
    std::string why = source;
    why += ": \"" + text + "\" is not an IPv4 subnet large enough for a /" +
           std::to_string(wanted.subnet_size) + "; write one such as 10.20.0.0/16, or change " +
           size_name;
    return Status(Code::kInvalidArgument, std::move(why));
  }
  return wanted;
}

// Prefers a /12, which has 4,096 networks. Such a large block also avoids the neighbours of a used
// subnet, which the machine may reach by its default route.
std::optional<std::string> FreePool(std::string_view fib_trie) {
  constexpr std::array<std::string_view, 3> kPrivate = {kUsualPool, "172.16.0.0/12",
                                                        "192.168.0.0/16"};
  const std::vector<IpPrefix> routes = RoutesIn(fib_trie);
  for (const int longest : {12, 16}) {
    for (const std::string_view range : kPrivate) {
      if (const auto part = FreePart(*IpPrefix::Parse(range), longest, routes)) {
        return part->ToString();
      }
    }
  }
  return std::nullopt;
}

AddressPools ChoosePools(AddressPools configured, FileSystem& files, const Logger& logger) {
  if (!configured.pools.empty()) return configured;
  const std::string pool = FreePool(ReadRoutesFile(files)).value_or("");
  if (pool.empty()) {
    logger.Warn(
        "this machine has routes into every private range, so overlay networks may overlap "
        "addresses that tasks need to reach: create them with --subnet",
        {{"pool", std::string(kUsualPool)}});
  } else if (pool != kUsualPool) {
    logger.Info("this machine has routes into 10.0.0.0/8, so networks get subnets of another pool",
                {{"pool", pool}});
    configured.pools = {pool};
  }
  return configured;
}

}  // namespace swarm::ca
