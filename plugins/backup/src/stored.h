// The records that only this plugin reads.
#pragma once

#include <string>

#include "backup/records.h"
#include "kit/standby.h"

namespace swarm::backup {

namespace api = ::swarmd::v1;

// The key of the single record in kSettings and in kRecovery.
inline constexpr const char* kOnlyKey = "cluster";

inline constexpr kit::Records<api::BackupSettings> kSettings(
    {.kind = "swarmd.backup-settings",
     .prefix = "swarm-backup/",
     .description = "See `swarmctl backup enable`.",
     .secret = true});

inline constexpr kit::RecordKind kRecoveryKind = {
    .kind = "swarmd.recovery",
    .prefix = "swarm-recovery-",
    .description = "See `swarmctl backup resume`.",
    .id_of_kind = [](const std::string&) { return std::string(kit::kRecoveryId); }};
inline constexpr kit::Records<api::Recovery> kRecovery(kRecoveryKind);

// Keyed by the DerivedId of the volume's name.
inline constexpr kit::Records<api::LastBackupPolicy> kLastPolicies(
    {.kind = "swarmd.backup-policy",
     .prefix = "swarm-last-backup-policy-",
     .description = "The backup labels of removed services.",
     .max_count = kit::kNoLimit});

inline Result<api::BackupSettings> SettingsOf(const Reader& store) {
  if (auto settings = kSettings.Get(store, kOnlyKey)) return *std::move(settings);
  return Status(Code::kFailedPrecondition,
                "backups are not enabled\nhint: an admin runs `swarmctl backup enable REPOSITORY`");
}

// A cluster is on standby from its recovery from a backup until `swarmctl backup resume`.
inline Status CheckNotOnStandby(const Reader& store) {
  if (!kit::IsOnStandby(store)) return Status::Ok();
  return {Code::kFailedPrecondition,
          "this cluster was recovered, and does not write to the repository yet\nhint: once the "
          "former cluster is gone, run `swarmctl backup resume`"};
}

}  // namespace swarm::backup
