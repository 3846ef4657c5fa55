#include "support/member.h"

#include <gtest/gtest.h>

#include <iostream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <sstream>

#include "support/docker_engine.h"
#include "support/queries.h"

namespace swarm::test {
namespace {

// Prints a failed command's errors, because the callers return only a bool.
bool Succeeded(const Finished& finished) {
  if (finished.code != 0) std::cerr << finished.err;
  return finished.code == 0;
}

// Adds `key: value` to the map `plugins`, unless the YAML text has that key. The text is edited
// instead of parsed, because some tests give a faulty one.
void AddPluginSection(std::string& yaml, const std::string& key, const std::string& value) {
  if (yaml.contains(" " + key + ":") || yaml.contains("{" + key + ":")) return;
  const std::string entry = key + ": " + value;
  const std::string flow = "plugins: {";
  const std::string block = "plugins:\n";
  // Keys such as csi_plugins end alike, so only the beginning of a line counts.
  const std::string lines = "\n" + yaml;
  if (const std::size_t at = lines.find("\n" + flow); at != std::string::npos) {
    yaml.insert(at + flow.size(), entry + ", ");
  } else if (const std::size_t line = lines.find("\n" + block); line != std::string::npos) {
    yaml.insert(line + block.size(), "  " + entry + "\n");
  } else {
    yaml += "\n" + block + "  " + entry + "\n";
  }
}

}  // namespace

Words operator+(Words first, const Words& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::string Good(const Finished& finished) {
  EXPECT_EQ(finished.code, 0) << finished.out << finished.err;
  return finished.out;
}

std::string Shell(const Words& place, const std::string& script) {
  SCOPED_TRACE(script);
  return Good(Execute(place + Words{"sh", "-c", script}));
}

Finished Swarmctl(const std::string& socket, const Words& arguments) {
  return Execute(Words{BuildDirectory() + "/bin/swarmctl", "--socket", socket} + arguments);
}

Words Member::CtlLine() const {
  if (!ctl_program_.empty()) return Words{ctl_program_} + ctl_flags_;
  return Words{BuildDirectory() + "/bin/swarmctl", "--socket", socket()} + ctl_flags_;
}

Finished Member::Ctl(const Words& arguments) const { return Execute(CtlLine() + arguments); }

std::string Member::GoodCtl(const Words& arguments) const {
  const Finished done = Ctl(arguments);
  EXPECT_EQ(done.code, 0) << "swarmctl " << testing::PrintToString(arguments) << "\n"
                          << done.out << done.err << log();
  return done.out;
}

nlohmann::json Member::Json(const Words& arguments) const {
  return nlohmann::json::parse(Ctl(arguments + Words{"--format", "json"}).out, nullptr, false);
}

std::string Member::GoodDocker(const Words& arguments) {
  const Finished done = Docker(arguments);
  EXPECT_EQ(done.code, 0) << "docker " << testing::PrintToString(arguments) << "\n"
                          << done.out << done.err << log();
  return done.out;
}

HttpAnswer Member::Api(const std::string& method, const std::string& path,
                       const std::string& body) const {
  Words curl = {"curl", "-sg", "--noproxy", "*", "-w", "%{stderr}%{http_code}"};
  curl.insert(curl.end(), {"--unix-socket", docker_socket(), "-X", method});
  if (!body.empty())
    curl.insert(curl.end(), {"-H", "Content-Type: application/json", "--data-raw", body});
  const Finished done = Execute(curl + Words{"http://localhost" + path});
  return {done.code == 0 ? std::stoi(done.err) : 0, done.out};
}

TestNode::TestNode(std::string state) : state_(std::move(state)) { address_ = "127.0.0.1:0"; }

TestNode::~TestNode() {
  if (!process_ || !process_->running()) return;
  // Tasks outlive their node by design, so they are removed first.
  std::istringstream ids(Ctl({"service", "ls", "-q"}).out);
  for (std::string id; ids >> id;) Ctl({"service", "remove", id});
  Eventually([&] { return TasksIn("RUNNING") == 0; }, 20s);
  End();
}

void TestNode::End() {
  if (!started()) return;
  process_->Signal(SIGTERM);
  if (process_->Wait(10s) >= 0) return;
  process_->Signal(SIGKILL);
  process_->Wait();
}

bool TestNode::Start(const Words& flags) { return StartAndInit(config_, flags); }
bool TestNode::StartWithConfig(const std::string& yaml) { return StartAndInit(yaml, {}); }

bool TestNode::StartAndInit(const std::string& yaml, const Words& flags) {
  const bool is_new = !has_run_;
  const Outcome outcome = Run(yaml, flags);
  if (outcome == Outcome::kOutside && is_new) return Succeeded(Swarmctl(socket(), {"init"}));
  return outcome == Outcome::kReady;
}

std::string TestNode::Complete(std::string yaml) const {
  AddPluginSection(yaml, "executor", "[{use: process, default: true}]");
  if (host_.empty()) {
    AddPluginSection(yaml, "network", "{use: none}");
    AddPluginSection(yaml, "control",
                     R"([{use: defaults}, {use: webview, listen: "127.0.0.1:0"}])");
  }
  if (!omits_version_ && !("\n" + yaml).contains("\nversion: ")) yaml += "\nversion: 3\n";
  return yaml;
}

TestNode::Outcome TestNode::Run(const std::string& yaml, const Words& flags) {
  const std::string file = folder_ / "swarmd.yaml";
  WriteText(file, Complete(yaml));
  const std::size_t from = log().size();
  Words argv = host_ + prefix_;
  argv.insert(argv.end(),
              {BuildDirectory() + "/bin/swarmd", "--config", file, "--state-dir", state(),
               "--listen-control-api", socket(), "--listen-remote-api", address_});
  if (!name_.empty()) argv.insert(argv.end(), {"--hostname", name_});
  process_ = std::make_unique<Process>(argv + flags, log_path());
  const auto says = [&](const char* text) { return log().find(text, from) != std::string::npos; };
  Eventually([&] { return says("node is ready") || says("waiting ") || !running(); }, 60s);
  if (!running()) return Outcome::kNotReady;
  has_run_ = true;
  if (says("node is ready")) return Outcome::kReady;
  return says("waiting to be told which cluster") ? Outcome::kOutside : Outcome::kNotReady;
}

bool TestNode::Launch(const Words& flags) {
  Run(config_, flags);
  return running();
}

bool TestNode::CreateCluster() {
  return (running() || Launch(entry_flags_)) && Succeeded(Swarmctl(socket(), {"init"}));
}

bool TestNode::Join(const std::string& address, const std::string& token) {
  return (running() || Launch(entry_flags_)) &&
         Succeeded(Swarmctl(socket(), {"join", address, token}));
}

bool TestNode::Stop() {
  process_->Signal(SIGTERM);
  return process_->Wait(60s) == 0;
}

void TestNode::Kill() {
  process_->Signal(SIGKILL);
  process_->Wait();
}

Finished TestNode::Docker(const Words& arguments) {
  // Use the docker client of the same release as the node's engine.
  if (engine_ != nullptr) return engine_->DockerAt("unix://" + docker_socket(), arguments);
  return Execute(Words{"docker"} + arguments, DockerEnvironment());
}

std::map<std::string, std::string> TestNode::DockerEnvironment() const {
  return {{"DOCKER_CONFIG", folder_ / "docker"}, {"DOCKER_HOST", "unix://" + docker_socket()}};
}

std::string TestNode::NodeId() {
  for (const NodeRow& row : Nodes(*this)) {
    if (row.host == name_) return row.id;
  }
  return "";
}

int TestNode::TasksIn(const std::string& state) const {
  std::istringstream lines(Ctl({"task", "ls"}).out);
  int count = 0;
  for (std::string line; std::getline(lines, line);) {
    // The fourth column is the observed state, followed by its age. The desired state comes before
    // it.
    std::istringstream words(line);
    const Words fields{std::istream_iterator<std::string>(words), {}};
    if (fields.size() > 3 && fields[3] == state) ++count;
  }
  return count;
}

TestEngine::TestEngine(std::string name, DockerEngine& engine) : engine_(engine) {
  name_ = std::move(name);
  address_ = engine.ip() + ":2377";
  ctl_flags_ = {"--timeout", "30s"};
}

bool TestEngine::CreateCluster() {
  return (running() || Start()) && Succeeded(Docker({"swarm", "init", "--advertise-addr",
                                                     engine_.ip(), "--listen-addr", address_}));
}

bool TestEngine::Join(const std::string& address, const std::string& token) {
  return (running() || Start()) &&
         Succeeded(Docker({"swarm", "join", "--advertise-addr", engine_.ip(), "--listen-addr",
                           address_, "--token", token, address}));
}

bool TestEngine::Start() { return engine_.Start(std::exchange(flags_, {})); }

bool TestEngine::Stop() {
  engine_.Stop();  // throws if the engine goes on running
  return true;
}

void TestEngine::Kill() { engine_.Kill(); }
bool TestEngine::running() { return engine_.running(); }
Finished TestEngine::Docker(const Words& arguments) { return engine_.Docker(arguments); }

std::string TestEngine::Info(const std::string& format) {
  const std::string out = Docker({"info", "--format", format}).out;
  return out.substr(0, out.find('\n'));
}

Words TestEngine::OnItsHost() const { return engine_.OnItsHost(); }
std::string TestEngine::socket() const { return engine_.exec_root() + "/swarm/control.sock"; }
std::string TestEngine::docker_socket() const { return engine_.socket(); }
std::string TestEngine::state() const { return engine_.folder() + "/data/swarm"; }
std::string TestEngine::log() const { return engine_.log(); }

}  // namespace swarm::test
