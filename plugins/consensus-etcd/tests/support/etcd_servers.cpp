#include "etcd_servers.h"

#include <signal.h>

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

void EtcdServers::Start(int member) {
  std::vector<std::string> peers;
  peers.reserve(peer_urls_.size());
  for (int at = 0; at < options_.members; ++at) peers.push_back(NameOf(at) + "=" + peer_urls_[at]);
  std::vector<std::string> argv = HostOf(member);
  argv.insert(argv.end(),
              {"etcd", "--name=" + NameOf(member), "--data-dir=" + data_folder(member),
               "--listen-client-urls=" + urls_[member], "--advertise-client-urls=" + urls_[member],
               "--listen-peer-urls=" + peer_urls_[member],
               "--initial-advertise-peer-urls=" + peer_urls_[member],
               "--initial-cluster=" + base::Join(peers, ","), "--pre-vote"});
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
  argv.insert(argv.end(), {"etcdctl", "--endpoints=" + urls_[member], "--command-timeout=30s"});
  if (const std::string& at = options_.certificates; !at.empty()) {
    argv.insert(argv.end(), {"--cacert=" + at + "/ca.pem", "--cert=" + at + "/client.pem",
                             "--key=" + at + "/client-key.pem"});
  }
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  return Execute(argv, {{"ETCDCTL_API", "3"}});
}

}  // namespace swarm::test
