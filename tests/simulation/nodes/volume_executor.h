// The executor `rows`: its containers append numbered rows to volumes that are kept in memory. Each
// operation takes a random time. Volumes survive a power cut, and containers survive a restart of
// swarmd.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "swarm/plugin.h"

namespace swarm::nodes {

struct RowContainer {
  std::vector<std::string> volumes;
  bool writes = false;
};

struct RowHost {
  std::map<std::string, std::set<int>> volumes;
  std::map<std::string, RowContainer> running;  // by task
  bool full = false;                            // imports fail
};

// The volumes and containers of all machines. Only one instance may exist at a time.
class RowHosts {
 public:
  RowHosts();
  ~RowHosts();

  void Start(const std::string& hostname, const std::string& task_id, const RowContainer& started);
  // Every running writer commits a row.
  void Write();

  std::map<std::string, RowHost> hosts;  // by hostname
  std::set<int> committed;
  int starts = 0;
  int second_writers = 0;       // concurrent writers on one machine
  int diverging_writers = 0;    // concurrent writers on different machines
  int starts_without_rows = 0;  // containers that started without the committed rows
};

const PluginDescriptor& RowExecutorPlugin();

}  // namespace swarm::nodes
