// What is known of a service's runs. It is kept in the store, as a resource of its own beside the
// service: it survives changes of leader and of the service, and managers without this plugin, also
// those of Docker Engines, keep it as it is.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cron/zone.h"
#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::schedules {

// The kind of the resources, and the name of the extension that allows them.
inline constexpr char kKind[] = "swarm.schedule";

struct Record {
  // Schedule::text that the rest belongs to.
  std::string schedule;
  // Runs up to this time have been dealt with.
  cron::Time settled;
  // The last run that began. Absent: none has.
  std::optional<cron::Time> last_run;
  // A run waits for the one before to end.
  bool queued = false;

  friend bool operator==(const Record&, const Record&) = default;
};

// Nothing if there is none, or none that can be read.
std::optional<Record> ReadRecord(const Reader& reader, std::string_view service_id);
// Writes nothing if the record is there already.
Status WriteRecord(Transaction& tx, const std::string& service_id, const Record& record);
Status RemoveRecord(Transaction& tx, std::string_view service_id);
// The services that have a record.
std::vector<std::string> RecordedServices(const Reader& reader);

}  // namespace swarm::schedules
