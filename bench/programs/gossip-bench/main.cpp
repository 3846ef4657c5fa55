// Measures what membership in a large gossip cluster costs. All members run in this process, in
// virtual time.
#include <malloc.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <iomanip>
#include <iostream>
#include <string>

#include "simulated_cluster.h"

namespace {

using namespace std::chrono_literals;
using swarm::Duration;
using swarm::gossip::SimulatedCluster;
using swarm::gossip::SimulatedNetwork;

const std::string kNetwork = "0123456789abcdefghijklmno";

std::uint64_t ResidentBytes() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t all = 0;
  std::uint64_t resident = 0;
  file >> all >> resident;
  return resident * 4096;
}

double Seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

// Adds the two records that a real task's endpoint has.
void AddEndpoint(SimulatedCluster& cluster, int member, int number) {
  std::string id = std::to_string(number);
  id.insert(0, 64 - id.size(), 'e');
  cluster[member].Put(kNetwork, "overlay_peer_table", id, std::string(46, 'p'));
  cluster[member].Put(kNetwork, "endpoint_table", id, std::string(150, 'r'));
}

class Report {
 public:
  explicit Report(SimulatedCluster& cluster) : cluster_(cluster), members_(cluster.size()) {
    std::cout << std::left << std::setw(44) << "" << std::right << std::setw(12) << "virtual s"
              << std::setw(14) << "KB a member" << std::setw(12) << "KB/s"
              << "\n";
  }
  // Runs `step`, and measures until all members agree.
  bool Measure(const std::string& name, const std::function<void()>& step) {
    const auto before = Bytes();
    step();
    const auto took = cluster_.UntilAllAgree(5min);
    std::string why;
    if (!took) (void)cluster_.AllAgree(&why);
    const double kilobytes = static_cast<double>(Bytes() - before) / 1000 / members_;
    std::cout << std::left << std::setw(44) << name << std::right << std::fixed
              << std::setprecision(1) << std::setw(12) << (took ? Seconds(*took) : -1.0)
              << std::setw(14) << kilobytes << std::setw(12) << "" << why << "\n"
              << std::flush;
    return took.has_value();
  }
  void MeasureIdle(const std::string& name, Duration time) {
    const auto before = Bytes();
    cluster_.sim().RunFor(time);
    const double kilobytes = static_cast<double>(Bytes() - before) / 1000 / members_;
    std::cout << std::left << std::setw(44) << name << std::right << std::fixed
              << std::setprecision(1) << std::setw(12) << Seconds(time) << std::setw(14)
              << kilobytes << std::setw(12) << std::setprecision(2) << kilobytes / Seconds(time)
              << "\n"
              << std::flush;
  }

 private:
  std::uint64_t Bytes() const {
    const SimulatedNetwork::Traffic total = cluster_.network().Total();
    return total.packet_bytes + total.stream_bytes;
  }
  SimulatedCluster& cluster_;
  const int members_;
};

}  // namespace

int main(int argc, char** argv) {
  const int members = argc > 1 ? std::atoi(argv[1]) : 200;
  const int endpoints = argc > 2 ? std::atoi(argv[2]) : 5000;
  if (members < 4 || endpoints < 0) {
    std::cerr << "usage: gossip-bench [MEMBERS [ENDPOINTS]]\n";
    return 2;
  }
  SimulatedCluster cluster(1, members);
  std::cout << members << " members, " << endpoints << " endpoints on one network\n";
  Report report(cluster);
  bool good = report.Measure("all start at once", [&] {
    cluster.StartAll();
    for (int i = 0; i < members; ++i) cluster[i].Attach(kNetwork);
  });
  cluster.sim().RunFor(60s);
  malloc_trim(0);
  const std::uint64_t empty = ResidentBytes();
  good &= report.Measure("all endpoints appear at once", [&] {
    for (int i = 0; i < endpoints; ++i) AddEndpoint(cluster, i % members, i);
    for (int i = 0; i < members; ++i) cluster[i]->Spread(kNetwork, 10s, nullptr);
  });
  cluster.sim().RunFor(60s);
  malloc_trim(0);
  const std::uint64_t full = ResidentBytes();
  report.MeasureIdle("nothing changes", 60s);
  good &= report.Measure("one more endpoint, told to all", [&] {
    AddEndpoint(cluster, 3, endpoints);
    cluster[3]->Spread(kNetwork, 10s, nullptr);
  });
  good &= report.Measure("one more endpoint, by gossip alone",
                         [&] { AddEndpoint(cluster, 3, endpoints + 1); });
  good &= report.Measure("halves meet again after a minute apart", [&] {
    cluster.network().Cut([&](const std::string& from, const std::string& to) {
      const std::string& middle = cluster[members / 2].address;
      return (from < middle) != (to < middle);
    });
    cluster.sim().RunFor(60s);
    AddEndpoint(cluster, 3, endpoints + 2);
    AddEndpoint(cluster, members - 1, endpoints + 3);
    cluster.network().Cut(nullptr);
  });
  std::cout << "memory: " << full / members / 1000 << " KB a member, of which "
            << (full - empty) / members / 1000 << " KB are records\n";
  return good ? 0 : 1;
}
