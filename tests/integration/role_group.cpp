#include "role_group.h"

#include <signal.h>

#include <future>
#include <sstream>

namespace swarm::test {

RoleGroup::~RoleGroup() {
  // Together: none is to wait for a leader among those that are gone.
  for (auto& [name, node] : nodes_) {
    if (node->started) node->manager.process().Signal(SIGKILL);
  }
}

bool RoleGroup::Add(const std::string& name, const std::string& role,
                    const std::vector<std::string>& arguments) {
  nodes_[name] = std::make_unique<Node>();
  std::vector<std::string> all = arguments;
  if (first_.empty()) {
    first_ = name;
  } else {
    all.insert(all.end(),
               {"--join-addr", address(first_), "--join-token", JoinToken((*this)[first_], role)});
  }
  nodes_[name]->added_with = all;
  return Start(name, all);
}

bool RoleGroup::StartAsAdded(const std::vector<std::string>& names) {
  std::vector<std::future<bool>> starts;
  for (const std::string& name : names) {
    starts.push_back(std::async(std::launch::async,
                                [this, name] { return Start(name, nodes_.at(name)->added_with); }));
  }
  bool all = true;
  for (auto& start : starts) all = start.get() && all;
  return all;
}

bool RoleGroup::Start(const std::string& name, const std::vector<std::string>& arguments) {
  Node& node = *nodes_.at(name);
  const std::string config = node.manager.folder() / "group.yaml";
  WriteText(config, "plugins:\n  path: [" + BuildDirectory() +
                        "/plugins]\n  consensus: {use: raft}\n  proxy: {use: proxy-raft}\n"
                        "  executor:\n    - " +
                        executor_ + "\n" + lines_);
  node.manager.ListenOn(node.address);
  std::vector<std::string> all = {"--config", config, "--hostname", name};
  all.insert(all.end(), arguments.begin(), arguments.end());
  node.started = true;
  return node.manager.Start(all);
}

bool RoleGroup::Stop(const std::string& name) {
  (*this)[name].process().Signal(SIGTERM);
  return (*this)[name].process().Wait(60s) == 0;
}

void RoleGroup::Kill(const std::string& name) {
  (*this)[name].process().Signal(SIGKILL);
  (*this)[name].process().Wait();
}

Finished RoleGroup::Ctl(const std::string& name, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"--timeout", "20s"});
  return (*this)[name].Ctl(std::move(arguments));
}

std::string RoleGroup::Field(const std::string& through, const std::string& name,
                             const std::string& field) {
  const std::string format = "{{.Name}} {{." + field + "}}";
  std::istringstream lines(Ctl(through, {"node", "ls", "--format", format}).out);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(name + " ")) return line.substr(name.size() + 1);
  }
  return "absent";
}

std::string RoleGroup::StateOf(const std::string& through, const std::string& name) {
  return Field(through, name, "Status");
}

std::string RoleGroup::ManagerStatus(const std::string& through, const std::string& name) {
  return Field(through, name, "ManagerStatus");
}

bool RoleGroup::Shows(const std::string& through, const std::string& name,
                      const std::string& status) {
  return Eventually([&] { return ManagerStatus(through, name) == status; }, 120s);
}

std::string RoleGroup::Leader(const std::string& through) {
  for (const auto& [name, node] : nodes_) {
    if (ManagerStatus(through, name).ends_with(" *")) return name;
  }
  return "";
}

std::string RoleGroup::logs() const {
  std::string all;
  for (const auto& [name, node] : nodes_) {
    all += "\n---- " + name + "\n" + node->manager.log();
  }
  return all;
}

}  // namespace swarm::test
