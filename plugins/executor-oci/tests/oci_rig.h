// The OCI executor with a real runtime. Its images are folders, of which the first has busybox.
#pragma once

#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "fakes/task_networks.h"
#include "oci_executor.h"
#include "task_fixture.h"

namespace swarm::executor_oci {

// Every name resolves to `image`. Threading: [any], but set the public members between operations.
class FakeImages final : public images::Images {
 public:
  std::shared_ptr<void> Acquire(
      images::ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<images::UnpackedImage>)> done) noexcept override {
    {
      const std::lock_guard lock(mutex_);
      if (failure.ok()) leases_.insert(request.task_id);
    }
    progress("pulling " + request.image);
    if (!failure.ok()) {
      done(failure);
    } else if (!hangs) {
      done(image);
    }
    return std::make_shared<int>();
  }
  std::optional<std::vector<std::string>> VolumesOf(const std::string&,
                                                    const std::string&) const noexcept override {
    if (!failure.ok()) return std::nullopt;
    return image.config.volumes;
  }
  void Release(std::string_view task_id) noexcept override {
    const std::lock_guard lock(mutex_);
    leases_.erase(std::string(task_id));
  }
  std::size_t leases() {
    const std::lock_guard lock(mutex_);
    return leases_.size();
  }

  images::UnpackedImage image;
  Status failure;
  bool hangs = false;

 private:
  std::mutex mutex_;
  std::set<std::string> leases_;
};

inline void WriteText(const std::filesystem::path& path, const std::string& text) {
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path) << text;
}

class OciRig final : public supervisor::SupervisedRig {
 public:
  explicit OciRig(OciOptions options = {})
      : SupervisedRig(NewFolder()), options_(std::move(options)) {
    Place(&options_.common);
    options_.runtime_dir = folder() + "/run";
    options_.common.rules.networks = &networks;
    options_.common.rules.capabilities = *supervisor::ParseCapabilities(
        {"CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "MKNOD", "NET_RAW", "SETGID", "SETUID"});
    const std::string base = AddLayer();
    std::filesystem::create_directories(base + "/bin");
    std::filesystem::copy_file("/bin/busybox", base + "/bin/busybox");
    for (const char* name : {"sh", "sleep"})
      std::filesystem::create_symlink("busybox", base + "/bin/" + name);
    WriteText(base + "/etc/passwd", "root:x:0:0::/root:/bin/sh\nweb:x:33:44::/srv:/bin/sh\n");
    WriteText(base + "/etc/group", "root:x:0:\nweb:x:44:\nlogs:x:55:web\naudio:x:29:\n");
    Open();
  }
  ~OciRig() override { Close(); }

  // Returns the folder of a new, empty layer on top of the image.
  std::string AddLayer() {
    const std::string layer =
        folder() + "/layers/a,b:" + std::to_string(images.image.layers.size());
    std::filesystem::create_directories(layer);
    return images.image.layers.emplace_back(layer);
  }
  // Changes take effect after Restart.
  OciOptions& options() { return options_; }
  const Status& usable() { return static_cast<OciExecutor&>(executor()).usable(); }

  // A container's first process gets only the signals that it handles, so these tasks have an init.
  void RunForever(pb::ContainerSpec& container) override {
    SupervisedRig::RunForever(container);
    container.set_image("busybox");
    container.mutable_init()->set_value(true);
  }
  void ExitWith(pb::ContainerSpec& container, int code) override {
    SupervisedRig::ExitWith(container, code);
    container.set_image("busybox");
  }
  void FailToStart(pb::ContainerSpec& container) override {
    SupervisedRig::FailToStart(container);
    container.set_image("busybox");
  }

  FakeImages images;
  fakes::FakeTaskNetworks networks;

 private:
  std::unique_ptr<supervisor::ExecutorBase> MakeExecutor() override {
    return std::make_unique<OciExecutor>(runtime(), Logger(), images, options_);
  }
  OciOptions options_;
};

class OciFixture : public supervisor::TaskFixture<OciRig, OciOptions> {
 protected:
  explicit OciFixture(OciOptions options = {}) : TaskFixture(std::move(options)) {
    container().set_image("busybox");
  }
  void SetUp() override { SWARM_NEEDS(CAP_SYS_ADMIN); }

  images::ImageConfig& config() { return rig_.images.image.config; }
  pb::Mount& AddMount(pb::Mount::Type type, const std::string& source, const std::string& target) {
    pb::Mount& mount = *container().add_mounts();
    mount.set_type(type);
    mount.set_source(source);
    mount.set_target(target);
    return mount;
  }
  void Label(const std::string& key, const std::string& value) {
    (*container().mutable_labels())[key] = value;
  }
  // Removes the task, so that the test can run another one with the same specification.
  void Forget() {
    EXPECT_TRUE(Run(&Controller::Remove).status.ok());
    Close();
    container().clear_command();
    container().clear_args();
  }
  // Returns the error of a script that is refused, cannot start, or fails.
  std::string FailureOf(const std::string& script) {
    OciRig::Shell(container(), script);
    const Status made = TryMake();
    if (made.ok()) return RunToEnd().status.message();
    container().clear_command();
    container().clear_args();
    return made.message();
  }
};

// The same cases for each runtime.
class RuntimeFixture : public OciFixture, public testing::WithParamInterface<const char*> {
 protected:
  RuntimeFixture() : OciFixture(WithRuntime(GetParam())) {}
  static OciOptions WithRuntime(const char* runtime) {
    OciOptions options;
    options.runtime = runtime;
    return options;
  }
};
#define SWARM_WITH_EACH_RUNTIME(suite)                                       \
  INSTANTIATE_TEST_SUITE_P(Runtimes, suite, testing::Values("crun", "runc"), \
                           [](const auto& info) { return std::string(info.param); })

}  // namespace swarm::executor_oci
