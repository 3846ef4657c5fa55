#include "support/queries.h"

#include <filesystem>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

namespace swarm::test {
namespace {

Words SplitAtSpaces(const std::string& text) {
  std::istringstream words(text);
  return {std::istream_iterator<std::string>(words), {}};
}

std::string TextAt(const nlohmann::json& object, const std::string& path) {
  const nlohmann::json::json_pointer at(path);
  return object.contains(at) && object.at(at).is_string() ? object.at(at).get<std::string>() : "";
}

// Returns what follows the separator in the first line that begins with the word and has one.
std::string ValueBehind(const std::string& text, const std::string& word,
                        const std::string& separator) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t begin = line.find_first_not_of(' ');
    if (begin == std::string::npos || !line.substr(begin).starts_with(word)) continue;
    const std::size_t at = line.find(separator);
    if (at != std::string::npos) return line.substr(at + separator.size());
  }
  return "";
}

}  // namespace

std::string JoinToken(const Member& manager, const std::string& role) {
  std::istringstream lines(manager.Ctl({"cluster", "inspect", "default"}).out);
  for (std::string line; std::getline(lines, line);) {
    const bool about = line.find(role == "worker" ? "Worker" : "Manager") != std::string::npos;
    const std::size_t token = line.find("SWMTKN-");
    if (about && token != std::string::npos) return line.substr(token);
  }
  return "";
}

std::vector<NodeRow> Nodes(const Member& manager) {
  std::vector<NodeRow> rows;
  const nlohmann::json nodes = manager.Json({"node", "ls"});
  if (!nodes.is_array()) return rows;
  for (const nlohmann::json& node : nodes) {
    NodeRow row;
    row.id = TextAt(node, "/id");
    row.host = TextAt(node, "/description/hostname");
    row.state = TextAt(node, "/status/state");
    row.manager = TextAt(node, "/manager_status/reachability");
    const nlohmann::json::json_pointer leads("/manager_status/leader");
    row.leader = node.contains(leads) && node.at(leads) == true;
    rows.push_back(std::move(row));
  }
  return rows;
}

NodeRow LeaderSeen(const Member& manager) {
  for (const NodeRow& row : Nodes(manager)) {
    if (row.leader) return row;
  }
  return {};
}

std::string NodeColumn(const Member& manager, const std::string& node, const std::string& column) {
  const std::string format = "{{.Name}} {{." + column + "}}";
  std::istringstream lines(manager.Ctl({"node", "ls", "--format", format}).out);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(node + " ")) return line.substr(node.size() + 1);
  }
  return "absent";
}

bool ManagerIs(const Member& manager, const std::string& node, const std::string& status) {
  return Eventually([&] { return NodeColumn(manager, node, "ManagerStatus") == status; }, 120s);
}

std::string NodeField(const Member& manager, const std::string& node, const std::string& word) {
  return ValueBehind(manager.Ctl({"node", "inspect", node}).out, word, ": ");
}

bool NodeIs(const Member& manager, const std::string& node, const std::string& state,
            std::chrono::milliseconds limit) {
  return Eventually([&] { return NodeField(manager, node, "State") == state; }, limit);
}

std::vector<TaskRow> Tasks(const Member& manager, const std::string& service) {
  std::vector<TaskRow> rows;
  std::istringstream lines(manager.Ctl({"task", "ls", "--all"}).out);
  for (std::string line; std::getline(lines, line);) {
    const Words fields = SplitAtSpaces(line);
    if (fields.size() < 4 || fields[0].size() != 25) continue;
    if (!service.empty() && fields[1].substr(0, fields[1].rfind('.')) != service) continue;
    rows.push_back({fields[0], fields[2], fields[3]});
  }
  return rows;
}

std::string TaskField(const Member& manager, const std::string& task, const std::string& word) {
  return ValueBehind(manager.Ctl({"task", "inspect", task}).out, word, " : ");
}

int RunningOn(const Member& manager, const std::string& node) {
  std::istringstream lines(manager.Ctl({"node", "ps", node}).out);
  int running = 0;
  for (std::string line; std::getline(lines, line);) {
    const Words fields = SplitAtSpaces(line);
    running += fields.size() > 3 && fields[3] == "RUNNING";
  }
  return running;
}

int RunningTasks(const Member& manager, const std::string& service) {
  const nlohmann::json tasks = manager.Json({"task", "ls"});
  if (!tasks.is_array()) return -1;
  int running = 0;
  for (const nlohmann::json& task : tasks) {
    running += TextAt(task, "/service_annotations/name") == service &&
               TextAt(task, "/status/state") == "RUNNING" &&
               TextAt(task, "/desired_state") == "RUNNING";
  }
  return running;
}

bool HasService(const Member& manager, const std::string& service) {
  return manager.Ctl({"service", "inspect", service}).code == 0;
}

void RemoveServices(const Member& manager) {
  for (const std::string& id : SplitAtSpaces(manager.Ctl({"service", "ls", "-q"}).out))
    manager.Ctl({"service", "remove", id});
  Eventually([&] { return manager.Ctl({"task", "ls", "--all", "-q"}).out.empty(); });
}

Words InItsTask(const TestNode& node) {
  std::map<std::filesystem::file_time_type, std::string> processes;
  std::error_code gone;
  for (const auto& folder :
       std::filesystem::directory_iterator(node.state() + "/executor-process/tasks", gone)) {
    const Words words = SplitAtSpaces(ReadText(folder.path() / "pid"));
    if (words.size() < 5 || !std::filesystem::exists("/proc/" + words[3] + "/ns/net", gone))
      continue;
    processes[std::filesystem::last_write_time(folder.path() / "pid", gone)] = words[3];
  }
  if (processes.empty()) return {"false"};
  return {"nsenter", "--net", "--mount", "--target", processes.begin()->second};
}

}  // namespace swarm::test
