// When a service with a schedule runs next. Threading: [blocking], because of Zone::Find.
#pragma once

#include <optional>

#include "cron/zone.h"
#include "swarm/store.h"

namespace swarm::cron {

// It goes by the record that the plugin `schedules` keeps, which has the leader's time zone. So it
// returns nothing if no leader has followed the schedule, and a past time if none does any more.
std::optional<Time> NextRun(const Reader& reader, const pb::Service& service);

}  // namespace swarm::cron
