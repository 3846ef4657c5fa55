#include "plugins_service.h"

#include <utility>

#include "base/strings.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmd/v1/plugins.calls.h"

namespace swarm::executor_external {
namespace {

namespace api = ::swarmd::v1;

// [loop]
api::Plugin StateOf(const Program& program) {
  api::Plugin out;
  out.set_name(program.options().name);
  out.set_role("executor");
  for (const std::string& word : program.options().command) out.add_command(word);
  out.set_ready(program.readiness().ok());
  if (out.ready()) {
    out.set_version(program.description().version());
  } else {
    out.set_error(program.reason());
  }
  out.set_pid(program.pid());
  if (program.pid() != 0) SetTimestamp(program.started_at(), out.mutable_started_at());
  out.set_restarts(program.restarts());
  return out;
}

// Visits the loop of each program in turn.
void Collect(std::vector<std::shared_ptr<Program>> programs, api::ListPluginsResponse list,
             UnaryReply reply) {
  const auto next = static_cast<std::size_t>(list.plugins_size());
  if (next == programs.size()) return reply(Payload::Of(std::move(list)));
  const std::shared_ptr<Loop> loop = programs[next]->loop();
  loop->Post([next, programs = std::move(programs), list = std::move(list),
              reply = std::move(reply)]() mutable {
    *list.add_plugins() = StateOf(*programs[next]);
    Collect(std::move(programs), std::move(list), std::move(reply));
  });
}

// [loop]
void RestartAndReply(Program& program, UnaryReply reply) {
  program.Restart([&program, reply = std::move(reply)](const Status& status) mutable {
    if (!status.ok()) {
      return reply(Status(Code::kFailedPrecondition,
                          status.message() +
                              "\nhint: the node's log has the program's output. The node keeps "
                              "starting it, and its tasks keep running"));
    }
    api::RestartPluginResponse response;
    *response.mutable_plugin() = StateOf(program);
    reply(Payload::Of(std::move(response)));
  });
}

void RestartByName(const Programs& programs, const std::string& name, UnaryReply reply) {
  std::vector<std::string> names;
  for (const std::shared_ptr<Program>& program : programs.All()) {
    names.push_back(program->options().name);
    if (names.back() != name) continue;
    return program->loop()->Post([program, reply = std::move(reply)]() mutable {
      RestartAndReply(*program, std::move(reply));
    });
  }
  reply(Status(Code::kNotFound,
               "plugin " + name + " not found\nhint: " +
                   (names.empty() ? "a node starts its executors once it is in a cluster"
                                  : "this node can restart " + base::Join(names, ", "))));
}

}  // namespace

void Programs::Add(const std::shared_ptr<Program>& program) {
  const std::lock_guard lock(mutex_);
  programs_[program->options().name] = program;
}

std::vector<std::shared_ptr<Program>> Programs::All() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<Program>> all;
  for (const auto& [name, weak] : programs_) {
    if (auto program = weak.lock()) all.push_back(std::move(program));
  }
  return all;
}

Result<std::unique_ptr<PluginsService>> PluginsService::Create(InstanceContext& context) {
  return std::make_unique<PluginsService>(context.router());
}

void PluginsService::Start(Function<void(Status)> done) noexcept {
  const Status registered = Register();
  done(registered.code() == Code::kFailedPrecondition ? Status::Ok() : registered);
}

Status PluginsService::Register() {
  const auto list = [programs = programs_](const CallContextPtr&, const auto&, UnaryReply reply) {
    Collect(programs->All(), {}, std::move(reply));
  };
  const auto restart = [programs = programs_](const CallContextPtr&, const auto& request,
                                              UnaryReply reply) {
    RestartByName(*programs, request->name(), std::move(reply));
  };
  SWARM_ASSIGN_OR_RETURN(list_, RegisterMethod(router_, api::Plugins::kListPlugins, list));
  SWARM_ASSIGN_OR_RETURN(restart_, RegisterMethod(router_, api::Plugins::kRestartPlugin, restart));
  return Status::Ok();
}

void PluginsService::Stop(Function<void()> done) noexcept {
  list_.reset();
  restart_.reset();
  done();
}

}  // namespace swarm::executor_external
