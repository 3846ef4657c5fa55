// What every consensus plugin on lib/log/wal is told: where its log lies and when a snapshot
// replaces it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "swarm/settings.h"
#include "wal/storage.h"

namespace swarm::consensus {

// When a snapshot replaces the log, and how much of the past stays.
struct SnapshotRules {
  std::uint64_t interval = 10'000;  // in log entries; 0: never
  std::uint64_t keep_old = 0;       // snapshots besides the newest
  // Entries from before a snapshot that stay readable.
  std::uint64_t entries_for_slow_followers = 500;
};

struct Options {
  wal::StorageOptions storage;
  std::string node_id;
  std::string address;
  bool force_new_cluster = false;
  // The node has just made the cluster's certificates.
  bool founder = false;
  // A manager of the cluster this node became part of; empty: it begins one.
  std::string join_address;
  // What this manager's own configuration says; absent: the cluster's rules are in force.
  std::optional<std::uint64_t> snapshot_interval;
  std::optional<std::uint64_t> keep_old_snapshots;
  std::optional<std::uint64_t> log_entries_for_slow_followers;

  SnapshotRules RulesIn(const SnapshotRules& cluster) const;
};

std::string StateFolder(const Options& options);

// From a section whose schema has the keys snapshot_interval, keep_old_snapshots,
// log_entries_for_slow_followers (each -1: absent), segment_bytes, zero_ahead_bytes and fips.
Options ReadOptions(const Settings& settings, const NodeInfo& node);

}  // namespace swarm::consensus
