#include "supervisor/network_files.h"

#include <sys/utsname.h>

#include <algorithm>
#include <sstream>
#include <string_view>

#include "conditions/task_notes.h"
#include "model/service.h"
#include "slots/hostname.h"

namespace swarm::supervisor {
namespace {

constexpr std::string_view kHostGateway = "host-gateway";

using Words = std::vector<std::string>;

// The parts of a resolv.conf that are used. All other lines are dropped.
struct Resolver {
  Words servers;
  Words search;
  Words options;
};

Resolver ParseResolvConf(const std::string& text) {
  Resolver out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string key;
    words >> key;
    Words values;
    for (std::string word; words >> word;) values.push_back(word);
    if (key == "nameserver" && !values.empty()) out.servers.push_back(values.front());
    if (key == "search" || key == "domain") out.search = values;
    if (key == "options") out.options.insert(out.options.end(), values.begin(), values.end());
  }
  return out;
}

std::string NameOfOption(const std::string& option) { return option.substr(0, option.find(':')); }

std::string Line(const std::string& key, const Words& words) {
  if (words.empty()) return "";
  std::string out = key;
  for (const std::string& word : words) out += " " + word;
  return out + "\n";
}

}  // namespace

std::string HostnameOf(const pb::Task& task) {
  const std::string& wanted = task.spec().container().hostname();
  if (!wanted.empty()) return wanted;
  utsname machine{};
  if (model::Of(task).MembersOf(option::kContainerKey)["uts"] == "host" && uname(&machine) == 0)
    return machine.nodename;
  const std::string inherited =
      conditions::NoteOf(task.annotations(), conditions::SlotNote::kHostname);
  return inherited.empty() ? task.id().substr(0, slots::kDefaultHostnameLength) : inherited;
}

std::string HostsFile(const pb::Task& task, const std::vector<std::string>& addresses,
                      std::string host_address) {
  for (const pb::NetworkAttachment& use : task.networks()) {
    if (use.network().spec().annotations().name() == "host") host_address = "127.0.0.1";
  }
  std::string out =
      "127.0.0.1\tlocalhost\n"
      "::1\tlocalhost ip6-localhost ip6-loopback\n"
      "fe00::0\tip6-localnet\n"
      "ff00::0\tip6-mcastprefix\n"
      "ff02::1\tip6-allnodes\n"
      "ff02::2\tip6-allrouters\n";
  // The entries already have the syntax of the file: "10.0.0.1 name".
  for (const std::string& host : task.spec().container().hosts()) {
    if (host.substr(0, host.find_first_of(" \t")) != kHostGateway) {
      out += host + "\n";
    } else if (!host_address.empty()) {
      out += host_address + host.substr(kHostGateway.size()) + "\n";
    }
  }
  const std::string domain = model::Of(task).MembersOf(option::kContainerKey)["domainname"];
  const std::string name = HostnameOf(task) + (domain.empty() ? "" : "." + domain);
  // Add the short hostname too, so that a program can resolve it.
  const std::string first = name.substr(0, name.find('.'));
  for (const std::string& address : addresses) {
    out += address.substr(0, address.find('/')) + "\t" + name;
    out += first == name ? "\n" : " " + first + "\n";
  }
  return out;
}

std::string ResolvConf(const pb::ContainerSpec::DNSConfig& service, const std::string& networks,
                       const std::string& machine) {
  Resolver out = ParseResolvConf(networks.empty() ? machine : networks);
  if (networks.empty() && !service.nameservers().empty()) {
    out.servers.assign(service.nameservers().begin(), service.nameservers().end());
  }
  if (!service.search().empty())
    out.search.assign(service.search().begin(), service.search().end());
  for (const std::string& option : service.options()) {
    std::erase_if(out.options, [name = NameOfOption(option)](const std::string& known) {
      return NameOfOption(known) == name;
    });
    out.options.push_back(option);
  }
  std::string text;
  for (const std::string& server : out.servers) text += "nameserver " + server + "\n";
  // A single dot means no search domains, as in a Docker Engine.
  if (out.search != Words{"."}) text += Line("search", out.search);
  return text + Line("options", out.options);
}

}  // namespace swarm::supervisor
