// The resource usage of tasks, services and nodes: the RPC's name, and the figures as text.
#pragma once

#include <cstdint>
#include <string>

#include "cli/command.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::ctl {

// These return texts such as "12.5%" (100% is one CPU) and "64 MiB", or "-" if unknown. With
// `partial`, the text begins with ">=", because some tasks are missing from the sum.
std::string CpuUsageText(const ::swarmd::v1::UsageFigures& usage, bool partial = false);
std::string MemoryUsageText(const ::swarmd::v1::UsageFigures& usage, bool partial = false);

// Returns a text such as "12 GiB", or "-" if unknown.
std::string DiskFreeText(const ::swarmd::v1::NodeUsage& node);

// Returns whether some running tasks of a service or a node were not measured.
template <class Row>
bool IsPartial(const Row& row) {
  return row.measured_tasks() < row.running_tasks();
}

}  // namespace swarm::ctl
