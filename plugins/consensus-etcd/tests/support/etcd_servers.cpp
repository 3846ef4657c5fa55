#include "etcd_servers.h"

#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <utility>

#include "base/strings.h"
#include "support/ports.h"

namespace swarm::test {

EtcdServers::EtcdServers(EtcdOptions options)
    : options_(std::move(options)), processes_(options_.members) {
  const std::string scheme = options_.certificates.empty() ? "http://" : "https://";
  for (int member = 0; member < options_.members; ++member) {
    const auto address = [&](const char* port) {
      return options_.lan != nullptr ? options_.lan->Ip(options_.first_host + member) + port
                                     : FreeAddress();
    };
    urls_.push_back(scheme + address(":2379"));
    peer_urls_.push_back("http://" + address(":2380"));
  }
  for (int member = 0; member < options_.members; ++member) Start(member);
  if (AwaitHealth()) return;
  throw std::runtime_error("etcd does not start (tools/setup --tests installs it):\n" +
                           ReadText(data_folder(0) + ".log"));
}

std::vector<std::string> EtcdServers::HostOf(int member) const {
  if (options_.lan == nullptr) return {};
  return options_.lan->On(options_.first_host + member);
}

std::string EtcdServers::Program(const std::string& name) {
  const char* which = std::getenv("SWARM_TEST_ETCD");
  if (which == nullptr) return name;
  static const Finished where =
      Execute({SourceDirectory() + "/tools/fetch/other-etcd", which, "--where"});
  if (where.code != 0) throw std::runtime_error(where.err);
  return std::string(base::Trim(where.out)) + "/" + name;
}

std::string EtcdServers::InitialCluster(int member) const {
  std::vector<std::string> peers;
  for (int at = 0; at < options_.members; ++at) {
    if (at == member || !alone_.contains(member))
      peers.push_back(NameOf(at) + "=" + peer_urls_[at]);
  }
  return "--initial-cluster=" + base::Join(peers, ",");
}

void EtcdServers::Start(int member) {
  std::vector<std::string> argv = HostOf(member);
  argv.insert(argv.end(),
              {Program("etcd"), "--name=" + NameOf(member), "--data-dir=" + data_folder(member),
               "--listen-client-urls=" + urls_[member], "--advertise-client-urls=" + urls_[member],
               "--listen-peer-urls=" + peer_urls_[member],
               "--initial-advertise-peer-urls=" + peer_urls_[member], InitialCluster(member),
               "--pre-vote"});
  if (const std::string& at = options_.certificates; !at.empty()) {
    argv.insert(argv.end(),
                {"--cert-file=" + at + "/server.pem", "--key-file=" + at + "/server-key.pem",
                 "--trusted-ca-file=" + at + "/ca.pem", "--client-cert-auth"});
  }
  argv.insert(argv.end(), options_.flags.begin(), options_.flags.end());
  processes_[member] = std::make_unique<Process>(argv, data_folder(member) + ".log");
}

void EtcdServers::Kill(int member) {
  process(member).Signal(SIGKILL);
  process(member).Wait();
}

void EtcdServers::Reinstall(int member, const std::string& snapshot) {
  if (process(member).running()) Kill(member);
  std::filesystem::remove_all(data_folder(member));
  alone_.insert(member);
  if (!snapshot.empty()) RestoreData(member, snapshot);
  Start(member);
}

void EtcdServers::Restore(const std::string& snapshot) {
  for (int member = 0; member < options_.members; ++member) {
    if (process(member).running()) Kill(member);
    std::filesystem::remove_all(data_folder(member));
    RestoreData(member, snapshot);
  }
  for (int member = 0; member < options_.members; ++member) Start(member);
}

void EtcdServers::RestoreData(int member, const std::string& snapshot) {
  // The command has moved to etcdutl, which 3.4 lacks.
  const bool old = Execute({Program("etcd"), "--version"}).out.starts_with("etcd Version: 3.4.");
  const Finished restored = Execute(
      {Program(old ? "etcdctl" : "etcdutl"), "snapshot", "restore", snapshot,
       "--name=" + NameOf(member), "--data-dir=" + data_folder(member), InitialCluster(member),
       "--initial-cluster-token=restored", "--initial-advertise-peer-urls=" + peer_urls_[member]});
  if (restored.code != 0) throw std::runtime_error(restored.err);
}

std::string EtcdServers::StartProxy() {
  const std::string address = FreeAddress();
  proxy_ = std::make_unique<Process>(
      std::vector<std::string>{Program("etcd"), "grpc-proxy", "start", "--listen-addr=" + address,
                               "--advertise-client-url=" + address,
                               "--endpoints=" + base::Join(urls_, ","),
                               "--data-dir=" + folder_ / "proxy"},
      folder_ / "proxy.log");
  const auto answers = [&] {
    const Finished health =
        Execute({Program("etcdctl"), "--endpoints=" + address, "endpoint", "health"});
    return health.code == 0 || health.err.contains("user name is empty");
  };
  if (!Eventually(answers, 60s)) throw std::runtime_error(ReadText(folder_ / "proxy.log"));
  return "http://" + address;
}

bool EtcdServers::AwaitHealth() const {
  for (int member = 0; member < options_.members; ++member) {
    const auto healthy = [&] { return Ctl({"endpoint", "health"}, member).code == 0; };
    if (!Eventually(healthy, 60s)) return false;
  }
  return true;
}

int EtcdServers::Leader() const {
  for (int member = 0; member < options_.members; ++member) {
    // The columns after the size say whether it leads, and whether it is a learner.
    if (Ctl({"endpoint", "status"}, member).out.find(", true, ") != std::string::npos)
      return member;
  }
  return -1;
}

std::string EtcdServers::Consensus(const std::string& more) const {
  return "consensus: {use: etcd, endpoints: [\"" + base::Join(urls_, "\", \"") + "\"]" +
         (more.empty() ? "" : ", " + more) + "}";
}

Finished EtcdServers::Ctl(const std::vector<std::string>& arguments, int member) const {
  std::vector<std::string> argv = HostOf(member);
  argv.insert(argv.end(),
              {Program("etcdctl"), "--endpoints=" + urls_[member], "--command-timeout=30s"});
  if (const std::string& at = options_.certificates; !at.empty()) {
    argv.insert(argv.end(), {"--cacert=" + at + "/ca.pem", "--cert=" + at + "/client.pem",
                             "--key=" + at + "/client-key.pem"});
  }
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  return Execute(argv, {{"ETCDCTL_API", "3"}});
}

}  // namespace swarm::test
