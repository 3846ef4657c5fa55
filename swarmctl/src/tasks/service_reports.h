// The verdicts on the health of services: each service's state, and the reason for it. Normally the
// leader computes them. If the leader is a Docker Engine, the same code runs in swarmctl.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "swarmd/v1/task_lists.pb.h"
#include "task_counts/verdict.h"

namespace swarm::ctl {

// In the inherited Verdict, `service` and `task` are null, and only the counts running, wanted and
// completed are set.
struct ServiceReport : task_counts::Verdict {
  std::string task_id;
  std::string warning;
  std::optional<WallTime> next_run;
};
// By the services' IDs.
using ServiceReports = std::map<std::string, ServiceReport>;

// The objects that the client has fetched. A node that is missing here counts as up.
struct KnownObjects {
  std::vector<const pb::Service*> services;
  std::vector<const pb::Task*> tasks;
  std::vector<const pb::Node*> nodes;
};

// Takes the verdicts and counts that `summary` has, and judges the other services by `known`.
ServiceReports JudgeServices(const KnownObjects& known,
                             const ::swarmd::v1::GetTaskSummaryResponse& summary, WallTime now);
// The result has a report for each of `services`.
Result<ServiceReports> AskForReports(Invocation& run,
                                     const std::vector<const pb::Service*>& services);
Result<ServiceReport> AskForReport(Invocation& run, const pb::Service& service);

// Prints the warnings in the services' reports. After the first few, it only says how many remain.
void PrintWarnings(Invocation& run, const std::vector<const pb::Service*>& services,
                   const ServiceReports& reports);

template <class Objects>
auto PointersTo(const Objects& objects) {
  std::vector<const typename Objects::value_type*> out;
  out.reserve(static_cast<std::size_t>(objects.size()));
  for (const auto& object : objects) out.push_back(&object);
  return out;
}

}  // namespace swarm::ctl
