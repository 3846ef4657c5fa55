// Stores owners for names that no deployer has claimed, such as an administrator's volumes and
// those from before an upgrade. Also removes the records of volumes and images that are gone.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "grant_table.h"
#include "owner_table.h"

namespace swarm::access {

struct OwnerChanges {
  std::vector<Owner> missing;
  std::vector<std::string> obsolete;  // the IDs of owner records to remove
};

// In a cluster without deployers, `missing` is always empty.
OwnerChanges DueOwnerChanges(const Reader& store, WallTime now);

// Runs on every manager, since the leader may be a Docker Engine. Threading: [loop].
class OwnerUpkeep final : public std::enable_shared_from_this<OwnerUpkeep> {
 public:
  OwnerUpkeep(const Clock& clock, std::shared_ptr<Loop> loop, std::shared_ptr<GrantTable> table,
              std::shared_ptr<Channel> own);

  // [any]
  void Start();
  // [main] Call it after the loop has stopped.
  void Stop();

 private:
  void Wait();
  void WriteNext();

  const Clock& clock_;
  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<GrantTable> table_;
  std::shared_ptr<Channel> own_channel_;
  std::unique_ptr<Timer> timer_;
  OwnerChanges due_;
};

}  // namespace swarm::access
