// When a service with a schedule runs next. Threading: [blocking], because of Zone::Find.
#pragma once

#include <optional>

#include "cron/zone.h"
#include "swarm/store.h"

namespace swarm::cron {

// Reads the record that the plugin `schedules` keeps in the store, because that record has the
// leader's time zone. Returns nothing if no leader has run the schedule yet, and a past time if no
// leader runs the schedule any more.
std::optional<Time> NextRun(const Reader& reader, const pb::Service& service);

}  // namespace swarm::cron
