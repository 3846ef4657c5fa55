// Schema of the plugin's section in the YAML file.
#pragma once

#include "options.h"
#include "swarm/settings.h"

namespace swarm::raft {

inline constexpr SettingDescriptor kSettings[] = {
    {"election_timeout", SettingType::kDuration, "1s",
     "Time without a message from the leader after which the managers elect a new one. Heartbeats "
     "are sent ten times as often. Set the same value on all managers. A group that contains "
     "Docker Engines waits at least 3s",
     100'000'000, 600'000'000'000},
    {"pre_vote", SettingType::kBool, "true",
     "Ask the other managers whether an election can be won before starting one. false: always use "
     "SwarmKit's timing, as a group with Docker Engines does"},
    {"heartbeat_tick", SettingType::kInteger, "0",
     "Seconds between heartbeats, like SwarmKit's flag. If this is set, the group always uses "
     "SwarmKit's timing. 0: not set",
     0, 600},
    {"election_tick", SettingType::kInteger, "0",
     "Seconds without a message from the leader after which the managers elect a new one, like "
     "SwarmKit's flag. If this is set, the group always uses SwarmKit's timing. 0: not set",
     0, 6'000},
    {"snapshot_interval", SettingType::kInteger, "-1",
     "Number of log entries after which a snapshot of the store replaces them. A store of more "
     "than 4 MiB may wait longer. 0: never. -1: the value in the cluster object, which is 10000 "
     "unless `docker swarm update --snapshot-interval` changed it",
     -1, 1'000'000'000},
    {"keep_old_snapshots", SettingType::kInteger, "-1",
     "Number of older snapshots to keep for manual recovery. -1: the value in the cluster object, "
     "which is 0 unless `docker swarm update --max-snapshots` changed it",
     -1, 1'000},
    {"log_entries_for_slow_followers", SettingType::kInteger, "-1",
     "Number of log entries before a snapshot to keep, for members that lag behind and clients "
     "that resume a watch. -1: the value in the cluster object, which is 500 unless it was changed",
     -1, 1'000'000'000},
    {"segment_bytes", SettingType::kBytes, "64000000",
     "Size of a log file. Each file is allocated in full. etcd's tools expect the default", 65'536,
     1'073'741'824},
    {"zero_ahead_bytes", SettingType::kBytes, "8MiB",
     "How many bytes of the log file to fill with zeros in advance, which makes commits faster. 0: "
     "none",
     0, 1'073'741'824},
    {"fips", SettingType::kBool, "false",
     "Encrypt the log with Fernet (AES-128) only. This cannot be changed once the log exists"},
};

}  // namespace swarm::raft
