// What tasks, services and nodes use: the call for it, and its figures as text.
#pragma once

#include <cstdint>
#include <string>

#include "cli/command.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::ctl {

inline constexpr char kGetUsage[] = "/swarmd.v1.Usage/GetUsage";

// "12.5%", where 100% is one processor, and "64 MiB". What is unknown is "-". `partial`: some tasks
// are missing from the sum, which ">=" shows.
std::string CpuUsageText(const ::swarmd::v1::UsageFigures& usage, bool partial = false);
std::string MemoryUsageText(const ::swarmd::v1::UsageFigures& usage, bool partial = false);

// "12 GiB", or "-".
std::string DiskFreeText(const ::swarmd::v1::NodeUsage& node);

// Of a service or a node.
template <class Row>
bool IsPartial(const Row& row) {
  return row.measured_tasks() < row.running_tasks();
}

Command StatsCommand();

}  // namespace swarm::ctl
