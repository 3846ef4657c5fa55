#include "program_rig.h"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <utility>

#include "external_executor.h"
#include "rpc/network.h"
#include "runtime/production.h"
#include "swarm/files.h"
#include "swarm_executor.calls.h"
#include "swarmd/v1/plugins.calls.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_executor_external;

namespace swarm::conformance {
namespace {

namespace api = ::swarmd::v1;
namespace wire = ::swarmd::executor::v1;

Settings SettingsOf(const ProgramSetup& setup) {
  using Map = std::map<std::string, std::string>;
  return Settings({{"command", setup.command},
                   {"environment", Map()},
                   {"timeout", setup.timeout},
                   {"start_timeout", setup.start_timeout},
                   {"state_dir", std::string()},
                   {"labels", Map()},
                   {"cpus", std::int64_t{0}},
                   {"memory", std::int64_t{0}}});
}

// Waits without a timeout, because the plugin has its own timeout for each call.
template <class T, class Begin>
T WaitFor(Begin begin) {
  std::promise<T> promise;
  std::future<T> future = promise.get_future();
  begin([promise = std::move(promise)](T value) mutable { promise.set_value(std::move(value)); });
  return future.get();
}

// Resolves every image name to one image, which is made of the machine's /usr. So no registry is
// needed.
class MachineImage final : public images::Images {
 public:
  explicit MachineImage(const std::string& layer) {
    namespace fs = std::filesystem;
    for (const char* folder : {"/conformance", "/etc", "/tmp"})
      fs::create_directories(layer + folder);
    fs::permissions(layer + "/tmp", fs::perms::all | fs::perms::sticky_bit);
    fs::create_symlink(".", layer + "/usr");
    std::ofstream(layer + kImageFile) << "image\n";
    image_.config.env = {"PATH=/bin:/sbin"};
    image_.layers = {"/usr", layer};
  }

  std::shared_ptr<void> Acquire(
      images::ImageRequest, Function<void(std::string)>,
      Function<void(Result<images::UnpackedImage>)> done) noexcept override {
    done(image_);
    return nullptr;
  }
  void Release(std::string_view) noexcept override {}

 private:
  images::UnpackedImage image_;
};

executor_external::Program& ProgramOf(Executor& executor) {
  return *dynamic_cast<executor_external::ExternalExecutor&>(executor).program();
}

}  // namespace

std::vector<std::string> Output::texts() const {
  std::vector<std::string> out;
  out.reserve(lines.size());
  for (const LogLine& line : lines) out.push_back(line.data);
  return out;
}

ProgramRig::ProgramRig(ProgramSetup setup)
    : setup_(std::move(setup)),
      runtime_(MakeRuntime()),
      network_(rpc::MakeNetwork({})),
      folder_("/tmp/swarm-program-XXXXXX"),  // short enough for a socket
      context_(*runtime_) {
  SWARM_CHECK(mkdtemp(folder_.data()) != nullptr, "a folder can be made in /tmp");
  parameters_.state_dir = folder_ + "/executor-tested";
  parameters_.networks = &networks_;
  images_ = std::make_unique<MachineImage>(folder_ + "/image");
  context_.Provide(images::Images::kRole, *images_);
  context_.log = setup_.log;
  context_.values = SettingsOf(setup_);
  context_.network_part = network_.get();
  context_.router_part = &router_;
  context_.instance_parameters = &parameters_;
  Open();
}

ProgramRig::~ProgramRig() {
  Close();
  EXPECT_EQ(runtime_->files().RemoveAll(folder_), Status::Ok());
}

void ProgramRig::Open() {
  const UnitDescriptor* units = swarm_plugin_executor_external.units;
  service_ = *units[1].create(context_);
  context_.roles[units[1].role] = {service_->role()};
  executor_ = *units[0].create(context_);
  for (Instance* instance : {service_.get(), executor_.get()}) {
    EXPECT_EQ(WaitFor<Status>([instance](auto done) { instance->Start(std::move(done)); }),
              Status::Ok());
  }
}

void ProgramRig::Close() {
  for (Instance* instance : {executor_.get(), service_.get()}) {
    WaitFor<bool>([instance](auto done) {
      instance->Stop([done = std::move(done)]() mutable { done(true); });
    });
  }
  executor_.reset();
  service_.reset();
}

bool ProgramRig::RestartAfter(const std::function<void()>& meanwhile) {
  Close();
  meanwhile();
  Open();
  EXPECT_EQ(Describe().status(), Status::Ok());
  return true;
}

void ProgramRig::Shell(pb::ContainerSpec& container, const std::string& script) const {
  container.set_image(setup_.image);
  container.add_command("sh");
  container.add_command("-c");
  container.add_args(script);
}

void ProgramRig::ExitWith(pb::ContainerSpec& container, int code) {
  Shell(container, "exit " + std::to_string(code));
}

void ProgramRig::IgnoreStop(pb::ContainerSpec& container) {
  // Make SIGWINCH the stop signal, because processes ignore it by default. A shell that traps
  // SIGTERM would be unreliable, because the signal could arrive before the trap is set.
  RunForever(container);
  container.set_stop_signal("SIGWINCH");
}

void ProgramRig::FailToStart(pb::ContainerSpec& container) {
  container.set_image(setup_.image);
  container.add_command("/no/such/program");
}

Result<pb::NodeDescription> ProgramRig::Describe() {
  return WaitFor<Result<pb::NodeDescription>>(
      [this](auto done) { executor().Describe(std::move(done)); });
}

wire::Description ProgramRig::ProgramDescription() {
  executor_external::Program& program = ProgramOf(executor());
  return WaitFor<wire::Description>([&program](auto done) {
    program.loop()->Post(
        [&program, done = std::move(done)]() mutable { done(program.description()); });
  });
}

Result<wire::HealthResult> ProgramRig::CheckHealth(const std::string& task_id,
                                                   const std::string& script, Duration timeout) {
  executor_external::Program& program = ProgramOf(executor());
  wire::HealthRequest request;
  request.set_id(task_id);
  for (const std::string& word : {std::string("sh"), std::string("-c"), script})
    request.add_command(word);
  return WaitFor<Result<wire::HealthResult>>([&](auto done) {
    program.loop()->Post([&, done = std::move(done)]() mutable {
      program.Call(wire::Executor::kCheckHealth, request, timeout, std::move(done));
    });
  });
}

Result<Payload> ProgramRig::CallPlugins(const std::string& method, Payload request) {
  const auto call = std::make_shared<fakes::MemoryCall>(method, Identity(), Listener::kLocal);
  return WaitFor<Result<Payload>>(
      [&](auto done) { router_.Call(call, std::move(request), std::move(done)); });
}

api::Plugin ProgramRig::State() {
  return (*CallPlugins(api::Plugins::kListPlugins.path, {})->As<api::ListPluginsResponse>())
      ->plugins(0);
}

Status ProgramRig::Replace() {
  api::RestartPluginRequest request;
  request.set_name("tested");
  return CallPlugins(api::Plugins::kRestartPlugin.path, Payload::Of(std::move(request))).status();
}

bool ProgramRig::SignalAndAwaitNext(int signal) {
  const api::Plugin before = State();
  if (before.pid() <= 0 || kill(-before.pid(), signal) != 0) return false;
  return AskUntil([&] {
    const api::Plugin now = State();
    return now.ready() && now.restarts() > before.restarts();
  });
}

std::shared_ptr<void> ProgramRig::Read(Controller& task, bool follow, std::int64_t tail,
                                       std::int64_t since, const std::shared_ptr<Output>& output) {
  return dynamic_cast<LogSource&>(task).Logs(
      follow, tail, since,
      [this, output](LogLine line) { Note([&] { output->lines.push_back(std::move(line)); }); },
      [this, output](Status status) { Note([&] { output->end = std::move(status); }); });
}

Output ProgramRig::ReadAll(Controller& task, std::int64_t tail, std::int64_t since) {
  const auto output = std::make_shared<Output>();
  const auto reading = Read(task, false, tail, since, output);
  EXPECT_TRUE(Until([&output] { return output->end.has_value(); })) << "Logs did not end";
  Output copy;
  Note([&] { copy = *output; });
  return copy;
}

ExecutorFactory FactoryOf(const ProgramSetup& setup) {
  return {"program", [setup] {
            auto rig = std::make_unique<ProgramRig>(setup);
            EXPECT_EQ(rig->Describe().status(), Status::Ok());
            return rig;
          }};
}

}  // namespace swarm::conformance
