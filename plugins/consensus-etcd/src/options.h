// The plugin's settings.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "swarm/settings.h"
#include "swarm/status.h"

namespace swarm::etcd {

inline constexpr SettingDescriptor kSettings[] = {
    {"endpoints", SettingType::kStringList, nullptr,
     "Client URLs of the members of one etcd cluster: https://host:port or http://host:port"},
    {"prefix", SettingType::kString, "/swarmd/",
     "Prefix of this cluster's keys in etcd. Each cluster needs its own prefix"},
    {"ca_file", SettingType::kString, "",
     "PEM file of the CAs that sign etcd's certificates. Required for https"},
    {"cert_file", SettingType::kString, "",
     "PEM file of a client certificate to show to etcd. Empty: none"},
    {"key_file", SettingType::kString, "", "PEM file of the key of that certificate"},
    {"user", SettingType::kString, "", "User for etcd's authentication. Empty: none"},
    {"password_file", SettingType::kString, "", "File with the password of that user"},
    {"lease_ttl", SettingType::kDuration, "3s",
     "Time after which a leader that has failed or cannot reach etcd is replaced, in whole "
     "seconds. If an etcd member does not respond for a third of this time, the next endpoint is "
     "used",
     1'000'000'000, 600'000'000'000},
    {"request_timeout", SettingType::kDuration, "10s",
     "Time after which a read or write is repeated at the next endpoint", 100'000'000,
     600'000'000'000},
    {"max_request_bytes", SettingType::kBytes, "1.5MiB",
     "The --max-request-bytes of etcd. Entries and snapshots are split into pieces of half this "
     "size",
     16 << 10, 16 << 20},
    {"snapshot_interval", SettingType::kInteger, "10000",
     "Number of log entries after which a snapshot of the store replaces them. A store of more "
     "than 4 MiB may wait longer",
     1, 1'000'000},
    {"log_entries_for_slow_followers", SettingType::kInteger, "500",
     "Number of log entries before a snapshot to keep, for managers that lag behind and clients "
     "that resume a watch",
     0, 1'000'000},
    {"compact", SettingType::kBool, "true",
     "Compact etcd's history after each snapshot. This discards the old revisions of all keys, "
     "also those of other users of that etcd. false: somebody else must compact, or etcd fills up"},
};

struct Options {
  std::vector<std::string> endpoints;
  std::string prefix = "/swarmd/";
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  std::string user;
  std::string password_file;
  Duration lease_ttl = std::chrono::seconds(3);
  Duration request_timeout = std::chrono::seconds(10);
  std::size_t piece_bytes = 768 << 10;
  std::uint64_t snapshot_interval = 10'000;  // 0: never
  std::uint64_t entries_kept = 500;
  bool compact = true;
};

// InvalidArgument names the setting that is wrong.
Result<Options> ReadOptions(const Settings& settings);

}  // namespace swarm::etcd
