// A real etcd cluster for one test.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "support/cut_network.h"
#include "support/process.h"

namespace swarm::test {

struct EtcdOptions {
  int members = 1;
  std::vector<std::string> flags{};  // further flags of etcd
  // A folder of MakeCertificates. etcd then speaks TLS, and demands a client certificate.
  std::string certificates{};
  // The members run on the hosts of this network from `first_host` on. If null, they use the
  // loopback.
  CutNetwork* lan = nullptr;
  int first_host = 0;
};

class EtcdServers {
 public:
  // Starts the members and waits until they work. Throws with their logs if they do not.
  explicit EtcdServers(EtcdOptions options = {});

  // Returns the path of etcd, etcdctl or etcdutl: the installed program, or the version in
  // tools/fetch/other-etcd that SWARM_TEST_ETCD names.
  static std::string Program(const std::string& name);

  // Starts a member that was killed, on the data that it has.
  void Start(int member);
  void Kill(int member);
  // Kills a member, and starts it as a cluster of its own: empty, or with that snapshot.
  void Reinstall(int member, const std::string& snapshot = "");
  // Kills all members, and starts them from that snapshot as a cluster with another id.
  void Restore(const std::string& snapshot);
  // Starts etcd's gRPC proxy in front of the members on the loopback, and returns its URL.
  std::string StartProxy();
  Process& process(int member) { return *processes_.at(member); }
  // Waits until every member answers a linearizable read.
  bool AwaitHealth() const;
  // Returns the member that leads etcd, or -1.
  int Leader() const;

  const std::vector<std::string>& urls() const { return urls_; }
  // The line for NodeOptions::plugins. `more` are further keys, as "lease_ttl: 2s".
  std::string Consensus(const std::string& more = "") const;
  // Runs etcdctl against one member.
  Finished Ctl(const std::vector<std::string>& arguments, int member = 0) const;
  std::string data_folder(int member) const { return folder_ / NameOf(member); }

 private:
  static std::string NameOf(int member) { return "etcd" + std::to_string(member); }
  void RestoreData(int member, const std::string& snapshot);
  std::string InitialCluster(int member) const;
  std::vector<std::string> HostOf(int member) const;

  const EtcdOptions options_;
  TemporaryFolder folder_;
  std::vector<std::string> urls_;
  std::vector<std::string> peer_urls_;
  std::vector<std::unique_ptr<Process>> processes_;
  std::set<int> alone_;
  std::unique_ptr<Process> proxy_;
};

}  // namespace swarm::test
