#include "site_loader.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "haproxy_config.h"
#include "pki/text_keys.h"

namespace swarm::gateway {
namespace {

// While a certificate is being changed, one of these markers replaces its digest in the map, so
// that the next swarmd can finish the change.
constexpr char kUnused[] = "unused";    // the process may lack the certificate, or not use it
constexpr char kUnknown[] = "unknown";  // the process uses some certificate for the host

// Loading a certificate takes a few milliseconds.
constexpr int kCertificatesPerStep = 100;

}  // namespace

// Sends `command`, and fails unless the answer ends with `ending`. If `ending` is empty, the answer
// must be empty.
Status SiteLoader::Expect(const std::string& command, std::string_view ending) {
  SWARM_ASSIGN_OR_RETURN(std::string answer, ask_(command));
  if (ending.empty() ? answer.empty() : answer.ends_with(ending)) return Status::Ok();
  std::ranges::replace(answer, '\n', ' ');
  return {Code::kInvalidArgument,
          "HAProxy refuses `" + command.substr(0, command.find(" <<")) + "`: " + answer};
}

Status SiteLoader::Read() {
  SWARM_ASSIGN_OR_RETURN(const std::string map, ask_(std::string("show map ") + kMapFile));
  for (const std::string& line : base::SplitNonEmpty(map, "\n")) {
    // The first word is a memory address in HAProxy.
    const auto words = base::Split(line, ' ');
    if (words.size() == 3) entries_[words[1]] = words[2];
  }
  // Abort any certificate transaction that a killed swarmd has left open in HAProxy, because it
  // would block all other transactions.
  SWARM_ASSIGN_OR_RETURN(const std::string names, ask_("show ssl cert"));
  for (const std::string& line : base::SplitNonEmpty(names, "\n")) {
    if (line.starts_with('*'))
      SWARM_RETURN_IF_ERROR(ask_("abort ssl cert " + line.substr(1)).status());
  }
  return Status::Ok();
}

std::string SiteLoader::Get(const std::string& key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? "" : found->second;
}

Status SiteLoader::Put(const std::string& key, const std::string& value) {
  const auto found = entries_.find(key);
  if (found != entries_.end() && found->second == value) return Status::Ok();
  const std::string verb = found == entries_.end() ? "add" : "set";
  SWARM_RETURN_IF_ERROR(Expect(verb + " map " + kMapFile + " " + key + " " + value, ""));
  entries_[key] = value;
  return Status::Ok();
}

Status SiteLoader::Erase(const std::string& key) {
  SWARM_RETURN_IF_ERROR(Expect(std::string("del map ") + kMapFile + " " + key, ""));
  entries_.erase(key);
  return Status::Ok();
}

Result<bool> SiteLoader::Step(const WantedSites& wanted) {
  // Routes come first, so that a client whose handshake succeeds also finds its route.
  const MapEntries routes = EntriesOf(wanted);
  // No request may bypass a password or an address check between two commands. So rules are added
  // before their routes, and a longer path before the shorter path that would otherwise get its
  // requests.
  for (const bool rules : {true, false}) {
    for (auto at = routes.rbegin(); at != routes.rend(); ++at) {
      if (at->first.starts_with(':') == rules) SWARM_RETURN_IF_ERROR(Put(at->first, at->second));
    }
  }
  std::vector<std::string> unwanted;
  for (const auto& [key, value] : entries_) {
    const bool keep = key.starts_with(kCertificateKey)
                          ? wanted.by_host.contains(key.substr(kCertificateKey.size()))
                          : key.starts_with(":process/") || routes.contains(key);
    if (!keep) unwanted.push_back(key);
  }
  std::ranges::stable_partition(unwanted,
                                [](const std::string& key) { return !key.starts_with(':'); });
  for (const std::string& key : unwanted) {
    if (key.starts_with(kCertificateKey)) {
      SWARM_RETURN_IF_ERROR(UnloadCertificate(key.substr(kCertificateKey.size())));
    }
    SWARM_RETURN_IF_ERROR(Erase(key));
  }

  int budget = kCertificatesPerStep;
  for (const auto& [host, site] : wanted.by_host) {
    const std::string digest = pki::Sha256Digest(site.certificate_and_key());
    if (const auto refused = refused_digests_.find(host); refused != refused_digests_.end()) {
      if (refused->second == digest) continue;
      refused_digests_.erase(refused);
      refusals_.erase(host);
    }
    const auto loaded = entries_.find(CertificateKey(host));
    if (loaded != entries_.end() && loaded->second == digest) continue;
    if (budget-- == 0) return false;
    const Status status = LoadCertificate(site, digest);
    if (status.code() != Code::kInvalidArgument) {
      SWARM_RETURN_IF_ERROR(status);
      continue;
    }
    refused_digests_[host] = digest;
    refusals_[host] = status.message();
    SWARM_RETURN_IF_ERROR(ask_("abort ssl cert " + CertificateName(host)).status());
  }
  return true;
}

Status SiteLoader::LoadCertificate(const api::Site& site, const std::string& digest) {
  const std::string key = CertificateKey(site.host());
  const std::string name = CertificateName(site.host());
  const auto known = entries_.find(key);
  const bool first = known == entries_.end() || known->second == kUnused;
  if (first && known != entries_.end()) SWARM_RETURN_IF_ERROR(UnloadCertificate(site.host()));
  SWARM_RETURN_IF_ERROR(Put(key, first ? kUnused : kUnknown));
  if (first) SWARM_RETURN_IF_ERROR(Expect("new ssl cert " + name, "'!"));
  SWARM_RETURN_IF_ERROR(Expect("set ssl cert " + name + " <<\n" + site.certificate_and_key(),
                               "for certificate " + name + "!"));
  SWARM_RETURN_IF_ERROR(Expect("commit ssl cert " + name, "Success!"));
  if (first) {
    // Naming the host as an SNI filter keeps the certificate from serving its other names.
    SWARM_RETURN_IF_ERROR(Expect(std::string("add ssl crt-list ") + kCertificateList + " <<\n" +
                                     name + " " + site.host() + "\n",
                                 "Success!"));
  }
  return Put(key, digest);
}

// HAProxy refuses the `del` commands if the certificate is not in use, which is harmless.
Status SiteLoader::UnloadCertificate(const std::string& host) {
  ++unloaded_;
  refused_digests_.erase(host);
  refusals_.erase(host);
  SWARM_RETURN_IF_ERROR(Put(CertificateKey(host), kUnused));
  const std::string name = CertificateName(host);
  SWARM_RETURN_IF_ERROR(
      ask_(std::string("del ssl crt-list ") + kCertificateList + " " + name).status());
  return ask_("del ssl cert " + name).status();
}

Result<std::map<std::string, RequestCounts>> SiteLoader::Counts() {
  SWARM_ASSIGN_OR_RETURN(const std::string table, ask_(std::string("show table ") + kCounterTable));
  std::map<std::string, RequestCounts> out;
  RequestCounts* counts = nullptr;
  for (const std::string& word : base::SplitNonEmpty(table, " \n")) {
    const char* value = word.c_str() + (word.find('=') + 1);
    if (word.starts_with("key=")) counts = &out[value];
    if (counts == nullptr) continue;
    if (word.starts_with("http_req_cnt=")) counts->requests = std::strtoull(value, nullptr, 10);
    if (word.starts_with("gpc0=")) counts->errors = std::strtoull(value, nullptr, 10);
  }
  return out;
}

}  // namespace swarm::gateway
