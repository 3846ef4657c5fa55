#include "consensus/options.h"

namespace swarm::consensus {

SnapshotRules Options::RulesIn(const SnapshotRules& cluster) const {
  return {snapshot_interval.value_or(cluster.interval),
          keep_old_snapshots.value_or(cluster.keep_old),
          log_entries_for_slow_followers.value_or(cluster.entries_for_slow_followers)};
}

std::string StateFolder(const Options& options) {
  return options.storage.directory.substr(0, options.storage.directory.rfind('/'));
}

Options ReadOptions(const Settings& settings, const NodeInfo& node) {
  const auto number = [&settings](std::string_view key) {
    return static_cast<std::uint64_t>(settings.GetInteger(key));
  };
  const auto rule = [&settings](std::string_view key) -> std::optional<std::uint64_t> {
    const std::int64_t value = settings.GetInteger(key);
    if (value < 0) return std::nullopt;
    return static_cast<std::uint64_t>(value);
  };
  Options options;
  options.storage.directory = node.state_dir + "/raft";
  options.storage.key = node.log_key;
  options.storage.pending_key = node.log_key_pending;
  options.storage.fips = settings.GetBool("fips");
  if (options.storage.fips) options.storage.scheme = wal::Scheme::kFernet;
  options.storage.segment_bytes = number("segment_bytes");
  options.storage.zero_ahead_bytes = number("zero_ahead_bytes");
  options.node_id = node.node_id;
  options.address = node.advertise_address;
  options.force_new_cluster = node.force_new_cluster;
  options.founder = !node.root_key_pem.empty();
  options.join_address = node.join_address;
  options.snapshot_interval = rule("snapshot_interval");
  options.keep_old_snapshots = rule("keep_old_snapshots");
  options.log_entries_for_slow_followers = rule("log_entries_for_slow_followers");
  return options;
}

}  // namespace swarm::consensus
