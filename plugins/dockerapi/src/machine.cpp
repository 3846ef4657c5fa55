#include "machine.h"

#include <sys/utsname.h>

#include "answers.h"
#include "base/json.h"

namespace swarm::dockerapi {
namespace {

constexpr const char* kOldestVersion = "1.24";

struct Kernel {
  Kernel() { uname(&names); }
  utsname names{};
};

// In the words of images.
std::string Architecture(const Kernel& kernel) {
  const std::string machine = kernel.names.machine;
  if (machine == "x86_64") return "amd64";
  return machine == "aarch64" ? "arm64" : machine;
}

}  // namespace

Answer Complete(Answer answer) {
  answer.headers.emplace_back("Api-Version", kApiVersion);
  answer.headers.emplace_back("Docker-Experimental", "false");
  answer.headers.emplace_back("Ostype", "linux");
  answer.headers.emplace_back("Server", "swarmd (linux)");
  return answer;
}

Answer Pong(std::string_view swarm) {
  Answer out;
  out.body = "OK";
  out.type = "text/plain; charset=utf-8";
  out.headers = {{"Swarm", std::string(swarm)},
                 {"Cache-Control", "no-cache, no-store, must-revalidate"},
                 {"Pragma", "no-cache"}};
  return out;
}

Answer VersionAnswer() {
  const Kernel kernel;
  std::string json;
  {
    ObjectWriter out(json);
    ObjectWriter(out.Key("Platform")).Text("Name", "swarmd");
    {
      std::string& list = out.Key("Components");
      list += '[';
      {
        ObjectWriter component(list);
        component.Text("Name", "swarmd");
        component.Text("Version", SWARM_VERSION);
      }
      list += ']';
    }
    out.Text("Version", SWARM_VERSION);
    out.Text("ApiVersion", kApiVersion);
    out.Text("MinAPIVersion", kOldestVersion);
    out.Text("Os", "linux");
    out.Text("Arch", Architecture(kernel));
    out.Text("KernelVersion", kernel.names.release);
  }
  return Whole(std::move(json));
}

void WriteMachine(const Json& engine, ObjectWriter* out) {
  const Kernel kernel;
  for (const char* count :
       {"Containers", "ContainersRunning", "ContainersPaused", "ContainersStopped", "Images"}) {
    out->Key(count) += std::to_string(AmountIn(engine, count));
  }
  out->Text("Driver", TextIn(engine, "Driver"));
  const Json* plugins = FindField(engine, "Plugins");
  out->Key("Plugins") += plugins != nullptr && plugins->is_object()
                             ? base::WriteJson(*plugins)
                             : R"({"Volume":null,"Network":null,"Authorization":null,"Log":null})";
  out->Text("KernelVersion", kernel.names.release);
  out->Text("OperatingSystem", "Linux");
  out->Text("OSType", "linux");
  out->Text("Architecture", kernel.names.machine);
  out->Key("Labels") += "[]";
  out->Text("ServerVersion", SWARM_VERSION);
}

}  // namespace swarm::dockerapi
